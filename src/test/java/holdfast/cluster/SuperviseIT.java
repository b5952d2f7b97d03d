package holdfast.cluster;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.util.Processes;
import holdfast.util.Programs;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/// Tests that `supervise` tells a crash from a stop by another command. A paused supervisor stands
/// for one that polls at the worst moment.
@Tag("slow")
final class SuperviseIT {
  /// Runs its arguments, and prints the exit status. It adopts their orphans
  /// (PR_SET_CHILD_SUBREAPER) and never reaps them, like `sleep infinity` as the first process of a
  /// container.
  private static final String WITHOUT_REAPER =
      """
      import ctypes, subprocess, sys
      assert ctypes.CDLL(None).prctl(36, 1, 0, 0, 0) == 0
      print(subprocess.call(sys.argv[1:], stdout=sys.stderr), flush=True)
      sys.stdin.read()
      """;

  private final List<Process> adopters = new ArrayList<>();
  private ServerProcesses servers;
  private Process supervisor;

  @AfterEach
  void endProcesses() throws Exception {
    if (supervisor != null) {
      supervisor.destroyForcibly().waitFor();
    }
    serverProcesses().forEach(ProcessHandle::destroyForcibly);
    adopters.forEach(Process::destroyForcibly);
    servers.close();
  }

  @Test
  void restartedServerIsSupervisedUntilDown() throws Exception {
    servers = ServerProcesses.create(1);
    supervise();
    Commands.ok(servers, "restart");
    awaitRunning(1);
    crashAndAwaitRestart(1);
    Commands.ok(servers, "restart");
    Commands.ok(servers, "down");
    assertAllStayDown();
  }

  @EnabledOnOs(OS.LINUX)
  @Test
  void serverThatIsNeverReapedCountsAsExited() throws Exception {
    servers = ServerProcesses.create(1);
    runWithoutReaper("up");
    assertFalse(runWithoutReaper("restart").contains("kill"));
    runWithoutReaper("down");
    runWithoutReaper("up");
    supervise();
    crashAndAwaitRestart(1);
    supervisor.destroy();
    assertAllStayDown();
  }

  @EnabledOnOs(OS.LINUX)
  @Test
  void crashedServerIsRestartedAfterAnUpdateOfTheJdk() throws Exception {
    servers = ServerProcesses.create(1);
    Path jdk = linkedJdk();
    ProcessBuilder command = Commands.start(servers, "supervise");
    command.command().set(0, jdk.resolve("bin/java").toString());
    supervisor = Processes.start(command.redirectOutput(logFile().toFile()));
    awaitRunning(1);
    // The helper of another version refuses to work. A missing one has the same effect.
    Files.delete(jdk.resolve("lib/jspawnhelper"));
    crashAndAwaitRestart(1);
    String[] flags = ProcessHandle.of(pid(1)).orElseThrow().info().arguments().orElseThrow();
    assertFalse(String.join(" ", flags).contains("launchMechanism"));
    supervisor.destroy();
    assertAllStayDown();
  }

  @Tag("nightly")
  @Test
  void restartAndCrashBetweenTwoPollsIsACrash() throws Exception {
    up(1);
    supervise();
    signal("STOP", supervisor.pid());
    Commands.ok(servers, "restart");
    long pid = crash(1);
    signal("CONT", supervisor.pid());
    awaitRestart(1, pid);
    signal("STOP", supervisor.pid());
    Commands.ok(servers, "restart");
    Commands.ok(servers, "down");
    signal("CONT", supervisor.pid());
    assertAllStayDown();
  }

  @Tag("nightly")
  @Test
  void crashIsRepairedWhileRestartWaitsForThatServer() throws Exception {
    up(3);
    supervise();
    signal("STOP", supervisor.pid());
    crash(3);
    Path output = servers.workDirectory().resolve("restart.log");
    Process restart =
        Processes.start(Commands.start(servers, "restart").redirectOutput(output.toFile()));
    ServerProcesses.await("restart waits", () -> Files.readString(output).contains("waiting"));
    signal("CONT", supervisor.pid());
    assertEquals(0, restart.waitFor());
    crashAndAwaitRestart(1);
    supervisor.destroy();
    assertAllStayDown();
  }

  @Tag("nightly")
  @Test
  void downIsFinalAlthoughOneServerHasToBeKilled() throws Exception {
    servers = ServerProcesses.create(3, ServerProcesses.LONG_ELECTION_TIMEOUT);
    Commands.ok(servers, "up", "2", "3", "--wait=0");
    supervise();
    signal("STOP", pid(1));
    assertEquals(1, Commands.run(servers, "down").status());
    assertAllStayDown();
  }

  @Tag("nightly")
  @Test
  void downIsFinalForAServerThatWaitsForItsRestart() throws Exception {
    servers = ServerProcesses.create(1);
    try (var _ = new ServerSocket(servers.clientPort(1), 1, InetAddress.getLoopbackAddress())) {
      startSupervisor();
      ServerProcesses.await("a long back-off", () -> log().contains("restarting in 8 s"));
      signal("STOP", supervisor.pid());
    }
    Commands.ok(servers, "down");
    ServerFailureIT.deleteRecursively(servers.directory(1).getParent());
    signal("CONT", supervisor.pid());
    assertAllStayDown();
  }

  @Tag("nightly")
  @Test
  void upThatFailsDoesNotEndTheSupervision() throws Exception {
    up(1);
    supervise();
    signal("STOP", supervisor.pid());
    crash(1);
    Path log = servers.directory(1).resolve("log");
    Path moved = Files.move(log, servers.workDirectory().resolve("moved-log"));
    Commands.Result up = Commands.run(servers, "up");
    assertTrue(up.text().contains("failed to start, exit status"), up.text());
    Files.move(moved, log, StandardCopyOption.REPLACE_EXISTING);
    signal("CONT", supervisor.pid());
    Commands.ok(servers, "health", "1", "--wait", "1m");
    servers.passed();
  }

  @Tag("nightly")
  @Test
  void stopForARestoreIsFinal() throws Exception {
    up(1);
    supervise("--replace-after", "10s");
    Commands.ok(servers, "backup", "monday.backup");
    signal("STOP", supervisor.pid());
    Commands.ok(servers, "restore", "monday.backup", "--yes");
    signal("CONT", supervisor.pid());
    assertAllStayDown();
  }

  @Tag("nightly")
  @Test
  void restoreIsFinalForAServerThatHasCrashed() throws Exception {
    servers = ServerProcesses.create(1);
    supervise();
    Commands.ok(servers, "backup", "monday.backup");
    signal("STOP", supervisor.pid());
    crash(1);
    Commands.ok(servers, "restore", "monday.backup", "--yes");
    signal("CONT", supervisor.pid());
    assertAllStayDown();
  }

  @Tag("nightly")
  @Test
  void downIsFinalAlthoughTheDataIsThenDeleted() throws Exception {
    up(3);
    supervise("--replace-after", "10s");
    signal("STOP", pid(1));
    // The others have long exited when `down` kills server 1.
    assertEquals(1, Commands.run(servers, "down").status());
    ServerFailureIT.deleteRecursively(servers.directory(1).getParent());
    assertAllStayDown();
    assertFalse(log().contains("WARN"), log());
    assertFalse(Files.exists(servers.directory(1).getParent()));
  }

  @Tag("nightly")
  @Test
  void adoptedServerThatLosesItsDirectoryIsGivenUpWithAWarning() throws Exception {
    up(1);
    supervise("--replace-after", "10s");
    signal("STOP", supervisor.pid());
    crash(1);
    ServerFailureIT.deleteRecursively(servers.directory(1));
    signal("CONT", supervisor.pid());
    assertAllStayDown();
    assertMentions(log(), "WARN", "server 1", "replace");
    assertFalse(Files.exists(servers.directory(1)));
  }

  @Tag("nightly")
  @Test
  void unrelatedProcessInThePidFileIsNeitherAdoptedNorTakenForTheServer() throws Exception {
    servers = ServerProcesses.create(1);
    supervise();
    Path file = servers.directory(1).resolve("pid");
    long unrelated = ProcessHandle.current().pid();
    signal("STOP", supervisor.pid());
    crash(1);
    Files.writeString(file, unrelated + "\n");
    signal("CONT", supervisor.pid());
    awaitRestart(1, unrelated);
    // An `up` that lost the race for the directory leaves the pid of its own process.
    Files.writeString(file, "999999999\n");
    supervisor.destroy();
    assertAllStayDown();
  }

  private void up(int count) throws Exception {
    servers = ServerProcesses.create(count, ServerProcesses.LONG_ELECTION_TIMEOUT);
    Commands.ok(servers, "up");
  }

  /// Runs a command that must succeed, and returns its output.
  private String runWithoutReaper(String verb) throws IOException {
    List<String> command = new ArrayList<>(Commands.start(servers, verb).command());
    command.addAll(0, List.of(Programs.require("python3").toString(), "-c", WITHOUT_REAPER));
    Path output = servers.workDirectory().resolve(verb + ".log");
    Process adopter = Processes.start(new ProcessBuilder(command).redirectError(output.toFile()));
    adopters.add(adopter);
    assertEquals("0", adopter.inputReader().readLine(), Files.readString(output));
    return Files.readString(output);
  }

  /// Returns a JDK of links to this one. The files from which Java derives its home are copies.
  private Path linkedJdk() throws IOException {
    Path home = Path.of(System.getProperty("java.home"));
    Path jdk = servers.workDirectory().resolve("jdk");
    try (Stream<Path> files = Files.walk(home)) {
      for (Path file : files.toList()) {
        Path copy = jdk.resolve(home.relativize(file));
        if (Files.isDirectory(file, LinkOption.NOFOLLOW_LINKS)
            || Stream.of("bin/java", "libjli.so", "libjvm.so").anyMatch(file::endsWith)) {
          Files.copy(file, copy);
        } else {
          Files.createSymbolicLink(copy, file);
        }
      }
    }
    return jdk;
  }

  private void startSupervisor(String... options) throws IOException {
    List<String> words = new ArrayList<>(List.of("supervise"));
    words.addAll(List.of(options));
    supervisor =
        Processes.start(
            Commands.start(servers, words.toArray(String[]::new))
                .redirectOutput(logFile().toFile()));
  }

  /// Starts the supervisor, and waits until it watches a ready cluster.
  private void supervise(String... options) throws Exception {
    startSupervisor(options);
    for (int number : servers.all()) {
      awaitRunning(number);
    }
    Commands.ok(servers, "health", "1", "--wait", "2m");
  }

  /// Waits until the supervisor knows the process in the pid file.
  private void awaitRunning(int number) throws InterruptedException {
    ServerProcesses.await(
        "server %d is supervised".formatted(number), () -> log().contains("pid " + pid(number)));
  }

  private long crash(int number) throws IOException {
    ProcessHandle process = ProcessHandle.of(pid(number)).orElseThrow();
    process.destroyForcibly();
    // The child of a paused supervisor stays a zombie, which has no command.
    Awaitility.await().until(() -> process.info().command().isEmpty());
    return process.pid();
  }

  private void crashAndAwaitRestart(int number) throws Exception {
    awaitRestart(number, crash(number));
  }

  private void awaitRestart(int number, long crashed) throws Exception {
    ServerProcesses.await("server %d restarts".formatted(number), () -> pid(number) != crashed);
    awaitRunning(number);
    Commands.ok(servers, "health", "" + number, "--wait", "2m");
  }

  private void assertAllStayDown() throws Exception {
    assertTrue(supervisor.waitFor(ServerProcesses.TIMEOUT_SECONDS, TimeUnit.SECONDS), log());
    assertEquals(0, supervisor.exitValue(), log());
    assertEquals(List.of(), serverProcesses(), log());
    servers.passed();
  }

  /// Returns the servers of this test, whichever command has started them.
  private List<ProcessHandle> serverProcesses() {
    String file = servers.file(1).toAbsolutePath().toString();
    return ProcessHandle.allProcesses()
        .filter(one ->
            List.of(one.info().arguments().orElse(new String[0]))
                .containsAll(List.of("server", file)))
        .toList();
  }

  private static void signal(String name, long pid) throws Exception {
    assertEquals(0, Processes.start(new ProcessBuilder("kill", "-" + name, "" + pid)).waitFor());
  }

  private long pid(int number) throws IOException {
    return Long.parseLong(Files.readString(servers.directory(number).resolve("pid")).strip());
  }

  private Path logFile() {
    return servers.workDirectory().resolve("supervise.log");
  }

  private String log() throws IOException {
    return Files.readString(logFile());
  }
}
