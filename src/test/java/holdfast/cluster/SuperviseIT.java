package holdfast.cluster;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import holdfast.util.Directories;
import holdfast.util.Processes;
import holdfast.util.Programs;
import holdfast.util.RootSafe;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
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

/// Tests `supervise` together with the other commands that start and stop servers.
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
    // The path of the socket is longer than a socket address.
    Path data = servers.workDirectory().resolve("d".repeat(120));
    Files.createSymbolicLink(data, Files.createDirectories(servers.directory(1).getParent()));
    Files.writeString(
        servers.file(1),
        "data.dir="
            + data
            + "\n"
            + Files.readString(servers.file(1)).replaceAll("(?m)^data\\.dir=.*", ""));
    supervise();
    Path build = Files.copy(TestJvm.JAR, servers.workDirectory().resolve("holdfast-new.jar"));
    Commands.okWith(build, servers, "restart", "--set", "log.format=json");
    assertEquals(supervisor.toHandle(), process(1).parent().orElseThrow());
    crashAndAwaitRestart(1);
    assertMentions(log(), "exit status 137");
    assertMentions(
        process(1).info().commandLine().orElseThrow(), build.toString(), "log.format=json");
    assertEquals(3, Commands.run(servers, "supervise").status());
    assertEquals("server 1 stopped\n", Commands.ok(servers, "down"));
    assertAllStayDown();
    assertEquals(List.of(), sockets());
  }

  @Test
  void adoptedServerStaysDownAfterSigtermUntilUp() throws Exception {
    servers = ServerProcesses.create(2, ServerProcesses.LONG_ELECTION_TIMEOUT);
    Commands.ok(servers, "up");
    supervise();
    crashAndAwaitRestart(2);
    process(1).destroy();
    ServerProcesses.await("it stays down", () -> log().contains("server 1 was shut down"));
    Commands.ok(servers, "up", "1");
    crashAndAwaitRestart(1);
    supervisor.destroy();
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
  void restartGivesItsOptionsToAServerThatHasCrashed() throws Exception {
    up(3);
    supervise();
    try (var _ = crashAndTakePort(3)) {
      ServerProcesses.await("a long back-off", () -> log().contains("restarting in 8 s"));
    }
    Commands.ok(servers, "restart", "--set", "log.format=json");
    for (int number : servers.all()) {
      assertMentions(process(number).info().commandLine().orElseThrow(), "log.format=json");
    }
    supervisor.destroy();
    assertAllStayDown();
  }

  @Tag("nightly")
  @Test
  void supervisorThatIsStoppedDuringARestartLeavesNoServer() throws Exception {
    up(3);
    supervise();
    Process restart =
        Processes.start(
            Commands.start(servers, "restart").redirectOutput(ProcessBuilder.Redirect.DISCARD));
    try {
      ServerProcesses.await("the first server stops", () -> log().contains(" stopped"));
      supervisor.destroy();
      assertTrue(restart.waitFor(ServerProcesses.TIMEOUT_SECONDS, TimeUnit.SECONDS));
      assertEquals(1, restart.exitValue());
    } finally {
      restart.destroyForcibly();
    }
    assertAllStayDown();
  }

  @Tag("nightly")
  @Test
  void commandsWorkAfterTheSupervisorWasKilled() throws Exception {
    servers = ServerProcesses.create(1);
    supervise();
    supervisor.destroyForcibly().waitFor();
    assertEquals(1, sockets().size());
    assertEquals("server 1 stopped\n", Commands.ok(servers, "down"));
    assertEquals(List.of(), serverProcesses());
    assertEquals(List.of(), sockets());
    servers.passed();
  }

  @Tag("nightly")
  @Test
  void downIsFinalAlthoughTheSupervisorIsSuspended() throws Exception {
    up(1);
    supervise();
    signal("STOP", supervisor.pid());
    assertMentions(Commands.ok(servers, "down"), "warning", "server 1 stopped");
    signal("CONT", supervisor.pid());
    assertAllStayDown();
  }

  @Tag("nightly")
  @Test
  void invalidRequestDoesNotEndTheSupervision() throws Exception {
    servers = ServerProcesses.create(1);
    supervise();
    var address =
        UnixDomainSocketAddress.of(
            Path.of("").toAbsolutePath().relativize(sockets().getFirst().toAbsolutePath()));
    for (String request :
        List.of("", "{\"verb\":\"DANCE\"}", "{\"verb\":\"START\",\"pid\":1,\"ids\":[]}")) {
      try (SocketChannel channel = SocketChannel.open(address)) {
        channel.write(ByteBuffer.wrap(request.getBytes(StandardCharsets.UTF_8)));
      }
    }
    try (var _ = SocketChannel.open(address)) {
      Commands.ok(servers, "down");
    }
    assertAllStayDown();
  }

  @Tag("nightly")
  @Test
  void eachSupervisorKeepsItsOwnServers() throws Exception {
    servers = ServerProcesses.create(2, ServerProcesses.LONG_ELECTION_TIMEOUT);
    Process other =
        Processes.start(
            Commands.start(servers, "supervise", "2")
                .redirectOutput(ProcessBuilder.Redirect.DISCARD));
    adopters.add(other);
    startSupervisor("1");
    servers.awaitPrimary();
    Commands.ok(servers, "restart");
    assertEquals(supervisor.toHandle(), process(1).parent().orElseThrow());
    assertEquals(other.toHandle(), process(2).parent().orElseThrow());
    Commands.ok(servers, "down");
    assertEquals(0, other.waitFor());
    assertAllStayDown();
  }

  @Tag("nightly")
  @Test
  void serverOfATerminalIsLeftAlone() throws Exception {
    servers = ServerProcesses.create(2, ServerProcesses.LONG_ELECTION_TIMEOUT);
    servers.start(2);
    Commands.ok(servers, "up", "1");
    startSupervisor("--replace-after", "10s");
    ServerProcesses.await("it is noticed", () -> log().contains("server 2 is left alone"));
    servers.kill(2);
    Commands.ok(servers, "down", "1");
    assertAllStayDown();
    assertFalse(log().contains("server 2 is running"), log());
  }

  @Tag("nightly")
  @Test
  void rootMayAskAndTheServerKeepsItsOwner() throws Exception {
    assumeTrue(RootSafe.isRoot(), "not root");
    servers = ServerProcesses.create(1);
    Path work = Files.createTempDirectory(Path.of("/tmp"), "holdfast-owner");
    try {
      Files.setPosixFilePermissions(work, PosixFilePermissions.fromString("rwxrwxrwx"));
      Path jar = Files.copy(TestJvm.JAR, work.resolve("holdfast.jar"));
      Path file =
          Files.writeString(
              work.resolve("servers.properties"),
              "server.1=127.0.0.1:%d:%d\nweb.address=off\nhttp.address=off\n"
                  .formatted(servers.clientPort(1), servers.peerPort(1)));
      supervisor =
          Processes.start(as("nobody", jar, file, "supervise").redirectOutput(logFile().toFile()));
      servers.awaitPrimary();

      // Even without the protection of the file modes, another user is rejected.
      Path data = work.resolve("data");
      Files.createFile(data.resolve("operator.lock"));
      for (Path one : Stream.concat(Stream.of(data), Directories.list(data).stream()).toList()) {
        if (!one.endsWith("cluster.secret") && !one.endsWith("server-1")) {
          Files.setPosixFilePermissions(one, PosixFilePermissions.fromString("rwxrwxrwx"));
        }
      }
      assertEquals(1, Processes.start(as("daemon", jar, file, "down")).waitFor());
      assertMentions(log(), "rejected", "daemon");

      Path hidden =
          Files.copy(jar, Files.createTempDirectory(work, "root").resolve("holdfast.jar"));
      assertEquals(1, Processes.start(as("root", hidden, file, "restart")).waitFor());
      assertFalse(log().contains("server 1 stopped"), log());

      ProcessBuilder restart = as("root", jar, file, "restart");
      restart.environment().put("ONLY_FOR_ROOT", "1");
      assertEquals(0, Processes.start(restart).waitFor(), log());
      Path process = Path.of("/proc", Files.readString(data.resolve("server-1/pid")).strip());
      assertEquals("nobody", Files.getOwner(process).getName());
      assertFalse(Files.readString(process.resolve("environ")).contains("ONLY_FOR_ROOT"));
      assertEquals(0, Processes.start(as("root", jar, file, "down")).waitFor());
      assertAllStayDown();
    } finally {
      supervisor.destroy();
      supervisor.waitFor();
      Directories.deleteRecursively(work);
    }
  }

  private static ProcessBuilder as(String user, Path jar, Path file, String verb) {
    List<String> command = TestJvm.commandOf(jar);
    String setpriv = Programs.require("setpriv").toString();
    command.addAll(0, List.of(setpriv, "--reuid", user, "--regid", "65534", "--clear-groups"));
    command.addAll(List.of(verb, "--config", file.toString()));
    return new ProcessBuilder(command)
        .directory(file.getParent().toFile())
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.DISCARD);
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
      ServerFailureIT.deleteRecursively(servers.directory(1).getParent());
      Commands.ok(servers, "down");
    }
    assertAllStayDown();
  }

  @Tag("nightly")
  @Test
  void rejectedServerIsSupervisedAgainAfterUp() throws Exception {
    up(3);
    supervise();
    Commands.ok(servers, "down", "3");
    Path log = servers.directory(3).resolve("log");
    Path moved = Files.move(log, servers.workDirectory().resolve("moved-log"));
    Commands.Result up = Commands.run(servers, "up", "3");
    assertEquals(4, up.status(), up.text());
    assertMentions(up.text(), "failed to start, exit status 4");
    if (Files.exists(log)) {
      ServerFailureIT.deleteRecursively(log);
    }
    Files.move(moved, log);
    Commands.ok(servers, "up", "3");
    crashAndAwaitRestart(3);
    supervisor.destroy();
    assertAllStayDown();
  }

  @Tag("nightly")
  @Test
  void stopForARestoreIsFinal() throws Exception {
    up(1);
    supervise("--replace-after", "10s");
    Commands.ok(servers, "backup", "monday.backup");
    Commands.ok(servers, "restore", "monday.backup", "--yes");
    assertAllStayDown();
  }

  @Tag("nightly")
  @Test
  void restoreIsFinalForAServerThatHasCrashed() throws Exception {
    servers = ServerProcesses.create(1);
    supervise();
    Commands.ok(servers, "backup", "monday.backup");
    try (var _ = crashAndTakePort(1)) {
      Commands.ok(servers, "restore", "monday.backup", "--yes");
    }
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
  void adoptedServerThatLosesItsDirectoryIsReplaced() throws Exception {
    up(3);
    supervise("--replace-after", "10s");
    crashAndDeleteDirectory(3);
    servers.awaitVoters(List.of(1, 2, 4), List.of(1, 2));
    supervisor.destroy();
    assertAllStayDown();
  }

  @Tag("nightly")
  @Test
  void downCallsOffAReplacement() throws Exception {
    up(3);
    supervise("--replace-after", "10m");
    crashAndDeleteDirectory(3);
    ServerProcesses.await("it is rejected", () -> log().contains("exit status 4"));
    assertMentions(Commands.ok(servers, "down", "3"), "server 3");
    Commands.ok(servers, "down", "1", "2");
    assertAllStayDown();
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

  private void crashAndDeleteDirectory(int number) throws Exception {
    signal("STOP", supervisor.pid());
    crash(number);
    ServerFailureIT.deleteRecursively(servers.directory(number));
    signal("CONT", supervisor.pid());
  }

  /// Keeps a server from restarting until the result is closed.
  private ServerSocket crashAndTakePort(int number) throws Exception {
    signal("STOP", supervisor.pid());
    crash(number);
    ServerSocket socket =
        Awaitility.await()
            .ignoreExceptions()
            .until(
                () ->
                    new ServerSocket(servers.peerPort(number), 1, InetAddress.getLoopbackAddress()),
                _ -> true);
    signal("CONT", supervisor.pid());
    return socket;
  }

  private List<Path> sockets() throws IOException {
    return Directories.list(servers.directory(1).getParent()).stream()
        .filter(file -> file.toString().endsWith(".sock"))
        .toList();
  }

  private ProcessHandle process(int number) throws IOException {
    return ProcessHandle.of(pid(number)).orElseThrow();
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
