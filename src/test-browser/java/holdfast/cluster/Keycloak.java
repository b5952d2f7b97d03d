package holdfast.cluster;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.FreePorts;
import holdfast.util.Processes;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/// A real Keycloak in a process of its own, with the realm `company`. Its users are anna, ben and
/// carol in the group `staff`, and mallory in the group `suppliers`.
final class Keycloak implements AutoCloseable {
  /// The password of all users, and of the administrator.
  static final String PASSWORD = "keycloak-password";

  /// The first start builds the server and its database, which takes minutes on a busy machine.
  private static final Duration START_TIMEOUT = Duration.ofMinutes(10);

  private static final String REALM =
      """
      {"realm": "company", "enabled": true, "groups": [{"name": "staff"}, {"name": "suppliers"}],
       "users": [%s, %s, %s, %s]}
      """
          .formatted(
              user("anna", "staff"),
              user("ben", "staff"),
              user("carol", "staff"),
              user("mallory", "suppliers"));

  private final Path home;
  private final Path directory;
  private final int port = FreePorts.take(1).getFirst();
  private final Process process;

  /// @param home a freshly unpacked distribution
  /// @param directory the working directory of commands
  Keycloak(Path home, Path directory) throws IOException {
    this.home = home;
    this.directory = directory;
    Files.writeString(
        Files.createDirectories(home.resolve("data/import")).resolve("company-realm.json"), REALM);
    process =
        Processes.start(
            command("exec kc.sh start-dev --import-realm --http-host=127.0.0.1 --http-port=" + port)
                .redirectOutput(log().toFile()));
  }

  private static String user(String name, String group) {
    return """
    {"id": "id-%1$s", "username": "%1$s.k", "enabled": true, "firstName": "%1$s", "lastName": "K",
     "email": "%1$s@example.org", "groups": ["/%2$s"],
     "credentials": [{"type": "password", "value": "%3$s"}]}
    """
        .formatted(name, group, PASSWORD);
  }

  private Path log() {
    return home.resolveSibling("keycloak.log");
  }

  private ProcessBuilder command(String script) {
    ProcessBuilder builder = new ProcessBuilder("bash", "-euc", script);
    builder
        .environment()
        .putAll(
            Map.of(
                "PATH",
                home.resolve("bin") + File.pathSeparator + System.getenv("PATH"),
                "JAVA_HOME",
                System.getProperty("java.home"),
                "JAVA_OPTS_APPEND",
                "-Xmx900m -XX:TieredStopAtLevel=1",
                "KC_OPTS",
                "-XX:TieredStopAtLevel=1 -Duser.home=" + directory,
                "KC_BOOTSTRAP_ADMIN_USERNAME",
                "admin",
                "KC_BOOTSTRAP_ADMIN_PASSWORD",
                PASSWORD,
                "KC_CLI_PASSWORD",
                PASSWORD));
    return builder.directory(directory.toFile()).redirectErrorStream(true);
  }

  String url() {
    return "http://127.0.0.1:" + port;
  }

  void awaitReady() throws IOException {
    await()
        .atMost(START_TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .until(() -> !process.isAlive() || Files.readString(log()).contains("Listening on"));
    assertTrue(process.isAlive(), Files.readString(log()));
  }

  /// Runs a shell script that can use `kcadm.sh`.
  void run(String script) throws IOException, InterruptedException {
    Process shell = Processes.start(command(script));
    String output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(0, shell.waitFor(), output);
  }

  @Override
  public void close() {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly();
  }
}
