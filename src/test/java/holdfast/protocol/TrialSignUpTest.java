package holdfast.protocol;

import static holdfast.util.Facts.assertMentions;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.config.ServerConfig;
import holdfast.replication.log.ServerId;
import holdfast.server.Server;
import holdfast.util.Processes;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests who may sign up while no registration mode is chosen. With `web.url`, clients of the web
/// port count as outsiders.
@Tag("slow")
final class TrialSignUpTest {
  private static final String PUBLIC = "web.url=https://chat.example.org";
  private static final String CODE = "kibomu-tasole-refina";

  @TempDir private Path directory;
  private ServerConfig config;

  private Server restart(String... more) throws Exception {
    List<String> ports =
        List.of("http.address=off", "web.address=127.0.0.1:" + FreePorts.take(1).getFirst());
    config =
        ServerConfig.load(
            directory.resolve("servers.properties"),
            Map.of(),
            Stream.concat(ports.stream(), Stream.of(more)).toList());
    Server server =
        Processes.withoutForks(() -> Server.start(config, new ServerId(1), TestServers.CHEAP));
    await().until(server::isServing);
    return server;
  }

  private RawClient local() throws Exception {
    return RawClient.connect(config.servers().getFirst().clientPort());
  }

  private RawClient outsider() throws Exception {
    int port = config.web().address().orElseThrow().port().orElseThrow();
    return RawClient.connectByWebFrom("127.0.0.1", "http://127.0.0.1:" + port);
  }

  @Test
  void trialAdmitsOutsidersOnlyWithAnInvitationUntilAModeIsChosen() throws Exception {
    // An earlier run on the network, without accounts, decides nothing.
    TestServers.start(directory, 1, PUBLIC).close();
    try (Server _ = restart();
        RawClient browser = outsider()) {
      browser.ok("REGISTER", TestServers.credentials("ann"));
    }
    try (Server _ = restart(PUBLIC);
        RawClient local = local();
        RawClient outsider = outsider()) {
      String bob = TestServers.credentials("bob");
      assertMentions(
          outsider.error("INVITE_CODE_NEEDED", "REGISTER", bob).toString(), "`user invite`");
      local.ok("REGISTER", TestServers.credentials("carol"));
      assertEquals("team", outsider.ok("HELLO", "{}").path("registration").asString());
      local.asOperator(config, 1).ok("ISSUE_INVITE_CODE", "{'invite_code':'%s'}".formatted(CODE));
      outsider.ok(
          "REGISTER",
          "{'username':'bob','password':'correct horse','invite_code':'%s'}".formatted(CODE));
      String dave = TestServers.credentials("dave");
      outsider.error("INVITE_CODE_NEEDED", "REGISTER", dave);
      local.ok("SET_REGISTRATION", "{'registration':'open'}");
      outsider.ok("REGISTER", dave);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"REGISTER", "CREATE_ACCOUNT"})
  void clusterThatGetsItsFirstAccountOnTheNetworkAdmitsEveryone(String first) throws Exception {
    TestServers.start(directory, 1).close();
    try (Server _ = restart(PUBLIC);
        RawClient local = local()) {
      local.asOperator(config, 1).ok(first, TestServers.credentials("teacher"));
    }
    try (Server _ = restart(PUBLIC);
        RawClient outsider = outsider()) {
      outsider.ok("REGISTER", TestServers.credentials("pupil"));
      assertEquals("open", outsider.ok("STATUS", "{}").path("sign_up").asString());
    }
  }
}
