package holdfast.command;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.util.Processes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// setup_distributed.sh and the launcher in a temporary directory, with a fake java and a fake
/// Maven that print their arguments.
final class SetupScriptTest {
  private static final String LAUNCHER = "project/src/main/launcher/holdfast";

  private static final List<String> TOOLS =
      List.of(
          ("bash basename cat chmod cp cut date dirname env find flock ln mkdir mktemp mv ps readlink"
                  + " rm sed sh sleep touch")
              .split(" ", -1));

  @TempDir Path temp;

  private record Result(int status, String out) {}

  @BeforeEach
  void copyTheScript() throws IOException {
    Files.createDirectories(temp.resolve("project/src/main"));
    Files.createDirectories(temp.resolve("project/target"));
    Files.createDirectories(temp.resolve("elsewhere"));
    Files.writeString(temp.resolve("project/pom.xml"), "<project/>");
    program("project/setup_distributed.sh", Files.readString(Path.of("setup_distributed.sh")));
    program(LAUNCHER, Files.readString(Path.of("src/main/launcher/holdfast")));
    jdk("jdk", "25.0.1");
    jdk("old", "17.0.2");
    // A fake Maven that creates the jar slowly, so that simultaneous starts overlap.
    program(
        "bin/mvn",
        """
        #!/bin/sh
        echo "JAVA_HOME=$JAVA_HOME mvn $*" >> "$BUILDS"
        sleep 0.5
        for argument; do case $argument in */pom.xml) touch "${argument%pom.xml}target/holdfast.jar" ;; esac; done
        """);
  }

  private void jdk(String name, String version) throws IOException {
    program(name + "/bin/java", "#!/bin/sh\necho \"" + name + ": $*\"\n");
    program(name + "/bin/javac", "#!/bin/sh\n");
    Files.writeString(temp.resolve(name + "/release"), "JAVA_VERSION=\"" + version + "\"\n");
  }

  private void program(String path, String text) throws IOException {
    Path file = temp.resolve(path);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
    assertTrue(file.toFile().setExecutable(true));
  }

  /// Leaves a current jar without a start-up cache, as `mvn verify` does.
  private Path isBuiltByMaven() throws IOException {
    Path jar = Files.writeString(temp.resolve("project/target/holdfast.jar"), "");
    return Files.setLastModifiedTime(jar, FileTime.from(Instant.now().plusSeconds(60)));
  }

  /// Leaves a current jar that needs no further rehearsal.
  private void isBuilt() throws IOException {
    FileTime built = Files.getLastModifiedTime(isBuiltByMaven());
    Path marker = Files.writeString(temp.resolve("project/target/holdfast.aot.failed"), "");
    Files.setLastModifiedTime(marker, built);
  }

  private Process start(Map<String, String> environment, String... arguments) throws IOException {
    return startAs("project/setup_distributed.sh", environment, arguments);
  }

  private Process startAs(String script, Map<String, String> environment, String... arguments)
      throws IOException {
    List<String> command = new ArrayList<>(List.of(temp.resolve(script).toString()));
    command.addAll(List.of(arguments));
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.directory(temp.resolve("elsewhere").toFile());
    builder.redirectErrorStream(true);
    Map<String, String> variables = new TreeMap<>(environment);
    variables.putIfAbsent("JAVA_HOME", temp.resolve("jdk").toString());
    variables.putIfAbsent("PATH", temp.resolve("bin") + ":/usr/bin:/bin");
    variables.put("BUILDS", temp.resolve("builds").toString());
    builder.environment().remove("HOLDFAST_JAVA_OPTS");
    builder.environment().putAll(variables);
    return Processes.start(builder);
  }

  private static Result finish(Process process) throws IOException, InterruptedException {
    String out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return new Result(process.waitFor(), out);
  }

  private Result run(String... arguments) throws IOException, InterruptedException {
    return finish(start(Map.of(), arguments));
  }

  /// Returns the arguments of the fake java after `-jar`.
  private String arguments(Result result) {
    assertEquals(0, result.status(), result.out());
    return result
        .out()
        .strip()
        .replaceAll(".*-jar .+?/holdfast.jar ", "")
        .replace(temp.toString(), "~");
  }

  @Test
  void numberRunsServerOfDefaultFile() throws Exception {
    isBuilt();
    assertEquals("server 3 --config ~/project/servers.properties", arguments(run("3")));
  }

  @Test
  void optionsMayPrecedeOrFollowCommand() throws Exception {
    isBuilt();
    assertEquals(
        "server 3 --config my.properties --set a=b",
        arguments(run("--config", "my.properties", "--set", "a=b", "3")));
    assertEquals(
        "up --config=my.properties --set a=b",
        arguments(run("--set", "a=b", "up", "--config=my.properties")));
    assertEquals(
        "status --json --set a=b --config ~/project/servers.properties",
        arguments(run("status", "--json", "--set", "a=b")));
  }

  @Test
  void optionsOfTheLauncherStayBeforeTheEndOfOptions() throws Exception {
    isBuilt();
    assertEquals(
        "user --config ~/project/servers.properties announce -- -5 --config",
        arguments(run("user", "announce", "--", "-5", "--config")));
    assertEquals(
        "user --config my.properties announce -- -5",
        arguments(run("--config", "my.properties", "user", "announce", "--", "-5")));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"kill-two-of-five", "kill-two-of-three", "split-brain", "replace-all-machines"})
  void drillHasHelpWithoutABuildAndRunsThroughTheLauncher(String name) throws Exception {
    String script = "test-scripts/" + name + ".sh";
    program("project/" + script, Files.readString(Path.of(script)));
    Result help = finish(startAs("project/" + script, Map.of(), "--help"));
    assertEquals(0, help.status());
    assertTrue(help.out().contains(script + " [ROUNDS]"), help.out());
    assertTrue(Files.notExists(temp.resolve("builds")));
    isBuilt();
    assertEquals(
        "drill " + name + " 2 --config ~/project/servers.properties",
        arguments(finish(startAs("project/" + script, Map.of(), "2"))));
  }

  @Test
  void benchHasNoDefaultFile() throws Exception {
    isBuilt();
    assertEquals("bench", arguments(run("bench")));
    assertEquals("bench --config=my.properties", arguments(run("bench", "--config=my.properties")));
  }

  @Test
  void scriptWorksThroughSymbolicLink() throws Exception {
    isBuilt();
    Files.createSymbolicLink(
        temp.resolve("elsewhere/holdfast"), Path.of("../project/setup_distributed.sh"));
    assertEquals(
        "status --config ~/project/servers.properties",
        arguments(finish(startAs("elsewhere/holdfast", Map.of(), "status"))));
  }

  /// A package has the launcher, the jar and a Java runtime in one directory, a link on the PATH,
  /// and a link to the configuration.
  @Test
  void packagedLauncherUsesOwnRuntimeAndLinkedConfiguration() throws Exception {
    program("package/holdfast", Files.readString(Path.of("src/main/launcher/holdfast")));
    jdk("package/runtime", "25.0.1");
    Files.createDirectory(temp.resolve("etc"));
    Files.writeString(temp.resolve("etc/servers.properties"), "");
    Files.createSymbolicLink(
        temp.resolve("package/servers.properties"), Path.of("../etc/servers.properties"));
    Files.createSymbolicLink(temp.resolve("bin/holdfast"), Path.of("../package/holdfast"));
    Result result = finish(startAs("bin/holdfast", Map.of(), "--set", "a=b", "2"));
    assertTrue(result.out().startsWith("package/runtime: "), result.out());
    assertTrue(result.out().contains(" -Dholdfast.program=holdfast "), result.out());
    assertEquals("server 2 --set a=b --config ~/etc/servers.properties", arguments(result));
  }

  @Test
  void tooOldJavaIsSkipped() throws Exception {
    isBuilt();
    Result result =
        finish(
            start(
                Map.of(
                    "JAVA_HOME",
                    temp.resolve("old").toString(),
                    "PATH",
                    temp.resolve("jdk/bin") + ":/usr/bin:/bin"),
                "status"));
    assertTrue(result.out().startsWith("jdk: "), result.out());
  }

  @Test
  void serversOfOneHostShareHalfOfItsMemory() throws Exception {
    isBuilt();
    Path config = temp.resolve("two-here.properties");
    Files.writeString(config, "server.1=a:1:2\nserver.2=b:1:2\nserver.3=b:3:4\n#server.4=b:5:6\n");
    Result result = finish(start(Map.of(), "status", "--config", config.toString()));
    assertTrue(result.out().contains(" -XX:MaxRAMPercentage=25 "), result.out());
  }

  @Test
  void javaOptsVariableReplacesTuningFlags() throws Exception {
    isBuilt();
    Result result = finish(start(Map.of("HOLDFAST_JAVA_OPTS", "-Xmx2g -XX:+UseZGC"), "status"));
    assertTrue(result.out().startsWith("jdk: -Xmx2g -XX:+UseZGC -XX:+ExitOnOut"), result.out());
  }

  @Test
  void simultaneousStartsBuildOnce() throws Exception {
    List<Process> starts = new ArrayList<>();
    for (int i = 1; i <= 5; i++) {
      starts.add(start(Map.of(), Integer.toString(i)));
    }
    for (Process process : starts) {
      assertEquals(0, finish(process).status());
    }
    List<String> builds = Files.readAllLines(temp.resolve("builds"));
    assertEquals(1, builds.size(), builds::toString);
    assertTrue(builds.getFirst().startsWith("JAVA_HOME=" + temp.resolve("jdk") + " mvn "));
  }

  @Test
  void buildDoesNothingWithCurrentJar() throws Exception {
    isBuilt();
    assertEquals(new Result(0, ""), run("build"));
    assertTrue(Files.notExists(temp.resolve("builds")));
  }

  @Test
  void firstUpAfterMavenRecordsTheStartUpCache() throws Exception {
    program(
        "jdk/bin/java",
        """
        #!/bin/sh
        for argument; do case $argument in -XX:AOTCacheOutput=*) cache=${argument#*=} ;; esac; done
        if [ -n "$cache" ]; then echo cache > "$cache"; touch -t 209901010000 "$cache"; fi
        echo "jdk: $*"
        """);
    isBuiltByMaven();
    assertFalse(run("status").out().contains("Rehearsing"));
    assertFalse(run("3").out().contains("Rehearsing"));
    String first = run("up").out();
    assertTrue(first.contains("Rehearsing") && first.contains("-XX:AOTCache="), first);
    String second = run("up").out();
    assertTrue(!second.contains("Rehearsing") && second.contains("-XX:AOTCache="), second);
    assertTrue(Files.notExists(temp.resolve("builds")));
  }

  @Test
  void failedRehearsalIsNotRetried() throws Exception {
    isBuiltByMaven();
    Result first = run("up");
    assertEquals(0, first.status());
    assertTrue(first.out().contains("holdfast.aot.log"), first.out());
    assertFalse(run("up").out().contains("Rehearsing"));
  }

  @Test
  void changedSourceTriggersBuild() throws Exception {
    isBuilt();
    changeASource();
    assertEquals(0, run("build").status());
    assertEquals(1, Files.readAllLines(temp.resolve("builds")).size());
  }

  /// Returns the jar that the fake java was started with.
  private static Path jar(Result result) {
    assertEquals(0, result.status(), result.out());
    return Path.of(result.out().strip().replaceAll("(?s).*-jar (.+?/holdfast.jar) .*", "$1"));
  }

  private void changeASource() throws IOException {
    Path source = Files.writeString(temp.resolve("project/src/main/A.java"), "");
    Files.setLastModifiedTime(source, FileTime.from(Instant.now().plusSeconds(120)));
  }

  @Test
  void onlyCommandsThatStartServersBuild() throws Exception {
    isBuilt();
    Path started = jar(run("up"));
    changeASource();
    for (String verb : List.of("status", "chat", "down", "health", "add", "restore")) {
      assertEquals(started, jar(run(verb)), verb);
    }
    assertTrue(Files.notExists(temp.resolve("builds")));
    run("3");
    assertEquals(1, Files.readAllLines(temp.resolve("builds")).size());
  }

  @Test
  void runningServerKeepsItsJar() throws Exception {
    isBuilt();
    Path target = temp.resolve("project/target");
    Files.writeString(target.resolve("holdfast.jar"), "old", StandardOpenOption.WRITE);
    Path cache = Files.writeString(target.resolve("holdfast.aot"), "old cache");
    Files.setLastModifiedTime(cache, FileTime.from(Instant.now().plusSeconds(90)));
    Result server = run("3");
    Path jar = jar(server);
    Path learnt = jar.resolveSibling("holdfast.aot");
    assertTrue(server.out().contains("-XX:AOTCache=" + learnt + " "), server.out());
    // Maven overwrites the jar in place.
    Files.writeString(target.resolve("holdfast.jar"), "new", StandardOpenOption.WRITE);
    assertEquals("old", Files.readString(jar));
    assertNotEquals(jar, jar(run("4")));
    // `mvn clean` deletes the directory.
    Files.delete(cache);
    Files.delete(target.resolve("holdfast.aot.failed"));
    Files.delete(target.resolve("holdfast.jar"));
    Files.delete(target);
    assertEquals("old", Files.readString(jar));
    assertEquals("old cache", Files.readString(learnt));
    assertEquals("new", Files.readString(jar(run("status"))));
    assertTrue(Files.notExists(temp.resolve("builds")));
  }

  @Test
  void unusedJarCopyIsRemoved() throws Exception {
    Path unused = programOfAnHourAgo("20260101-000000-1");
    Path used = programOfAnHourAgo("20260101-000000-2");
    Process user =
        Processes.start(
            new ProcessBuilder(
                "sh", "-c", "read line", "-jar", used.resolve("holdfast.jar").toString()));
    try {
      isBuilt();
      Path now = jar(run("3"));
      assertTrue(Files.notExists(unused));
      assertTrue(Files.exists(used));
      assertTrue(Files.exists(now));
    } finally {
      user.destroyForcibly();
    }
  }

  private Path programOfAnHourAgo(String name) throws IOException {
    Path program = Files.createDirectories(temp.resolve("project/.programs").resolve(name));
    Files.writeString(program.resolve("holdfast.jar"), name);
    Files.setLastModifiedTime(program, FileTime.from(Instant.now().minusSeconds(3600)));
    return program;
  }

  @Test
  void failedBuildStartsNothing() throws Exception {
    program("bin/mvn", "#!/bin/sh\necho broken\nexit 1\n");
    Result result = run("status");
    assertEquals(1, result.status());
    assertTrue(result.out().contains("broken"), result.out());
    assertTrue(result.out().endsWith("the build failed (see the output above)\n"), result.out());
  }

  /// Returns a PATH with the tools that the scripts need, and no Maven.
  private String pathWithoutMaven() throws IOException {
    for (String tool : TOOLS) {
      Path real = Path.of("/usr/bin", tool);
      if (Files.exists(real)) {
        program("tools/" + tool, "#!/bin/sh\nexec " + real + " \"$@\"\n");
      }
    }
    return temp.resolve("tools").toString();
  }

  @Test
  void missingMavenIsNamedWithTheCommandThatInstallsIt() throws Exception {
    Result result = finish(start(Map.of("PATH", pathWithoutMaven()), "status"));
    assertEquals(1, result.status());
    assertMentions(result.out(), "Maven 3.10", "sdk install maven");
  }

  /// With CDPATH, `cd` prints where it goes, and may go elsewhere.
  @Test
  void cdpathHasNoEffect() throws Exception {
    isBuilt();
    Map<String, String> environment = Map.of("CDPATH", temp + ":" + temp.resolve("elsewhere"));
    Files.createDirectories(temp.resolve("elsewhere/project"));
    ProcessBuilder shell =
        new ProcessBuilder("bash", "project/setup_distributed.sh", "3")
            .directory(temp.toFile())
            .redirectErrorStream(true);
    shell.environment().putAll(environment);
    shell.environment().put("JAVA_HOME", temp.resolve("jdk").toString());
    assertEquals(
        "server 3 --config ~/project/servers.properties",
        arguments(finish(Processes.start(shell))));
  }

  @Test
  void helpNeedsNoBuildAndMissingCommandIsUsageError() throws Exception {
    assertEquals(0, run("help").status());
    assertTrue(run("--help").out().contains("./setup_distributed.sh up"));
    assertEquals(2, run().status());
    assertEquals(2, run("--confg", "x", "up").status());
    assertEquals(2, run("--set").status());
    assertTrue(Files.notExists(temp.resolve("builds")));
  }
}
