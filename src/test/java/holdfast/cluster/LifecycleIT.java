package holdfast.cluster;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import holdfast.protocol.FreePorts;
import holdfast.protocol.RawClient;
import holdfast.util.Processes;
import holdfast.util.Programs;
import holdfast.util.RootSafe;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests the commands that start, monitor and stop servers, including servers that other tools have
/// started.
@Tag("slow")
final class LifecycleIT {
  private static final String PUBLIC_URL = "--set=web.url=https://chat.example.org";

  @Test
  void upAndDownIgnoreServersStartedByOthers() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.create(2, ServerProcesses.LONG_ELECTION_TIMEOUT)) {
      // Start the server directly, as systemd would.
      servers.start(1);
      ServerProcesses.await("server 1 responds", () -> servers.hello(1).isPresent());
      String up = Commands.ok(servers, "up");
      assertTrue(up.contains("server 1 is already running: process "), up);
      assertTrue(up.contains("the cluster is ready"), up);
      Commands.Result down = Commands.run(servers, "down");
      assertEquals(1, down.status(), down.text());
      assertTrue(down.text().contains("server 1 is still running: process "), down.text());
      assertTrue(down.text().contains("server 2 stopped"), down.text());
      assertTrue(servers.isAlive(1));
      servers.passed();
    }
  }

  @Test
  void newClusterThatOnlyLacksOtherMachinesIsNoFailure() throws Exception {
    try (ServerProcesses servers = ServerProcesses.create(2)) {
      String here = "--set=local.server=1";
      try {
        String up = Commands.ok(servers, "up", here);
        assertMentions(up, "server 2 on 127.0.0.1", "not ready yet");
        assertFalse(up.contains("does not answer"), up);
        String web = "--set=web.address=127.0.0.1:" + FreePorts.take(1).getFirst();
        String open = Commands.ok(servers, "open", here, web, "--set=web.url=http://localhost");
        assertMentions(open, "already running", "not ready yet");
        assertEquals(1, Commands.run(servers, "up", here, "--wait=1").status());
        assertMentions(Commands.ok(servers, "up", "--set=local.server=2"), "cluster is ready");
      } finally {
        Commands.ok(servers, "down");
      }
      servers.passed();
    }
  }

  @Test
  void openPrintsOneInvitationForATrialUntilItIsRevoked() throws Exception {
    String web = "web.address=127.0.0.1:" + FreePorts.take(1).getFirst();
    try (ServerProcesses servers = ServerProcesses.create(1, web)) {
      try {
        Commands.ok(servers, "up");
        assertEquals("OK", signUp(servers, "ann", ""));
        Commands.ok(servers, "down");
        String code = invitation(servers);
        assertEquals("OK", signUp(servers, "bob", ",'invite_code':'%s'".formatted(code)));
        assertEquals(code, invitation(servers));
        try (RawClient operator = servers.operator(1)) {
          assertEquals(1, operator.ok("ALL_INVITE_CODES", "{}").path("codes").size());
          operator.ok("ISSUE_INVITE_CODE", "{'invite_code':'%s','uses':0}".formatted(code));
        }
        assertNotEquals(code, invitation(servers));
        assertMentions(Commands.ok(servers, "status"), "user invite");
        Commands.ok(servers, "registration", "open");
        assertFalse(Commands.ok(servers, "open", PUBLIC_URL).contains("/#/join/"));
      } finally {
        Commands.ok(servers, "down");
      }
      servers.passed();
    }
  }

  private static String invitation(ServerProcesses servers) throws Exception {
    String printed = Commands.ok(servers, "open", PUBLIC_URL);
    Matcher link = Pattern.compile("https://chat.example.org/#/join/(\\S+)").matcher(printed);
    assertTrue(link.find(), printed);
    assertMentions(printed, "/register NAME " + link.group(1));
    return link.group(1);
  }

  /// Returns the type of the response.
  private static String signUp(ServerProcesses servers, String name, String more)
      throws IOException {
    try (RawClient client = RawClient.connect(servers.clientPort(1))) {
      String payload = "{'username':'%s','password':'correct horse'%s}".formatted(name, more);
      return client.ask("REGISTER", payload).path("type").asString();
    }
  }

  @Test
  void rootStopsNoServerForARestartThatItMayNotComplete() throws Exception {
    assumeTrue(RootSafe.isRoot(), "not root");
    try (ServerProcesses servers =
        ServerProcesses.create(2, ServerProcesses.LONG_ELECTION_TIMEOUT)) {
      try {
        // `open` restarts the servers of a new cluster with `down` and `up`.
        String here = "--set=local.server=1";
        Commands.ok(servers, "up", here);
        setOwner(servers.directory(1), "nobody");
        assertStopsNothing(servers, List.of(1), "open", here);
        Commands.ok(servers, "up", "2");
        assertStopsNothing(servers, List.of(1, 2), "restart");
        Commands.ok(servers, "restart", "2");
      } finally {
        Commands.ok(servers, "down");
      }
      servers.passed();
    }
  }

  private static void setOwner(Path file, String user) throws IOException {
    Files.setOwner(
        file, file.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName(user));
  }

  private static void assertStopsNothing(
      ServerProcesses servers, List<Integer> running, String... words) throws Exception {
    List<ProcessHandle> processes = new ArrayList<>();
    for (int number : running) {
      String pid = Files.readString(servers.directory(number).resolve("pid")).strip();
      processes.add(ProcessHandle.of(Long.parseLong(pid)).orElseThrow());
    }
    Commands.Result result = Commands.run(servers, words);
    assertEquals(1, result.status(), result.text());
    assertMentions(result.text(), "server-1", "sudo -u nobody");
    assertFalse(result.text().contains("server 1 stopped"), result.text());
    assertTrue(processes.stream().allMatch(ProcessHandle::isAlive), result.text());
  }

  @Test
  void upDoesNotMistakeAnotherClusterForItsOwn() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.create(1, ServerProcesses.LONG_ELECTION_TIMEOUT)) {
      servers.start(1);
      servers.awaitPrimary();
      String elsewhere = "data.dir=" + servers.directory(1).resolveSibling("elsewhere");
      Commands.Result up = Commands.run(servers, "up", "--set", elsewhere);
      assertEquals(3, up.status(), up.text());
      assertTrue(up.text().contains("is taken by another program"), up.text());
      assertFalse(up.text().contains("ready"), up.text());
      servers.passed();
    }
  }

  @Test
  void removeAndUpSayToDeleteTheLineOfARemovedServer() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.create(2, ServerProcesses.LONG_ELECTION_TIMEOUT)) {
      servers.startAll();
      servers.awaitPrimary();
      assertMentions(Commands.ok(servers, "remove", "2", "--yes"), "line server.2");
      assertEquals(4, servers.awaitExit(2));
      assertMentions(servers.logText(2), "line server.2");
      assertMentions(Commands.run(servers, "up", "2").text(), "line server.2");
      servers.passed();
    }
  }

  @Tag("nightly")
  @Test
  void serverListedOnlyInTheConfigFileIsNotAMember() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.createWithSpares(1, 2, ServerProcesses.LONG_ELECTION_TIMEOUT)) {
      servers.start(1);
      servers.awaitPrimary();
      String line =
          "server.2=127.0.0.1:%d:%d\n".formatted(servers.clientPort(2), servers.peerPort(2));
      Files.writeString(servers.file(1), line + Files.readString(servers.file(1)));
      Commands.Result up = Commands.run(servers, "up", "2");
      assertEquals(4, up.status(), up.text());
      assertTrue(up.text().contains("server 2 is in the config file but not a member"), up.text());
      String address = "127.0.0.1:%d:%d".formatted(servers.clientPort(2), servers.peerPort(2));
      assertTrue(up.text().contains("add 2 " + address), up.text());
      assertFalse(Files.exists(servers.directory(2).resolve("pid")));
      Commands.ok(servers, "add", "2", address);
      assertRemovalAsksAtATerminal(servers);
      Commands.ok(servers, "up", "2");
      Commands.ok(servers, "down", "2");
      servers.passed();
    }
  }

  /// Cancels the removal of learner 2, and removes another learner with `--yes`.
  private static void assertRemovalAsksAtATerminal(ServerProcesses servers) throws Exception {
    Programs.require("tmux");
    try (TerminalSession terminal = atTerminal(servers, "remove", "2")) {
      terminal.await("Type yes");
      terminal.line("no");
      terminal.await("ended with 1");
    }
    Commands.ok(servers, "add", "3", "127.0.0.3");
    try (TerminalSession terminal = atTerminal(servers, "remove", "3", "--yes")) {
      assertMentions(String.join("\n", terminal.await("ended with 0")), "one copy");
    }
  }

  private static TerminalSession atTerminal(ServerProcesses servers, String... words)
      throws Exception {
    List<String> command = Commands.start(servers, words).command();
    return TerminalSession.start(
        servers.workDirectory(), 200, 40, servers.environmentOfCommands(), command);
  }

  @Tag("nightly")
  @Test
  void statusFindsAPrimaryThatIsNotInTheConfigFile() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.create(3, ServerProcesses.LONG_ELECTION_TIMEOUT)) {
      servers.startAll();
      int backup = servers.awaitPrimary() % 3 + 1;
      List<String> lines = Files.readAllLines(servers.file(1));
      Files.write(
          servers.file(1),
          lines.stream().filter(line -> line.startsWith("server." + backup + "=")).toList());
      String status = Commands.ok(servers, "status");
      assertTrue(status.contains("is primary; quorum 2 of 3"), status);
      servers.passed();
    }
  }

  /// Returns whether this process ignores SIGHUP, in which case its child processes do too.
  private static boolean ignoresSighup() throws IOException {
    Path status = Path.of("/proc/self/status");
    return Files.exists(status)
        && Files.readAllLines(status).stream()
            .filter(line -> line.startsWith("SigIgn:"))
            .anyMatch(line -> (Long.parseUnsignedLong(line.substring(7).strip(), 16) & 1) != 0);
  }

  /// The status must be nonzero because systemd does not restart a service that exits with status
  /// 0.
  @Test
  void sighupStopsAServerGracefullyWithANonzeroStatus() throws Exception {
    assumeFalse(ignoresSighup(), "these tests run under nohup, and so would the server");
    try (ServerProcesses servers = ServerProcesses.create(1)) {
      servers.start(1);
      servers.awaitPrimary();
      servers.signal(1, "HUP");
      assertEquals(129, servers.awaitExit(1));
      assertTrue(servers.logText(1).contains("server 1 has stopped"));
      servers.passed();
    }
  }

  /// The server could keep writing to its open files, but the data would be lost at the next
  /// restart.
  @Test
  void removedDataDirectoryStopsTheServer() throws Exception {
    try (ServerProcesses servers = ServerProcesses.create(1)) {
      servers.start(1);
      servers.awaitPrimary();
      ServerFailureIT.deleteRecursively(servers.directory(1));
      assertEquals(1, servers.awaitExit(1));
      assertTrue(servers.logText(1).contains("removed or replaced"));
      servers.passed();
    }
  }

  @Tag("nightly")
  @Test
  void superviseWaitsUntilTheHostNameResolves() throws Exception {
    try (ServerProcesses servers = ServerProcesses.create(1, "cluster.secret=sixteen characters")) {
      Path hosts =
          Files.writeString(servers.workDirectory().resolve("hosts"), "127.0.0.1 another\n");
      Path file = servers.file(1);
      Files.writeString(file, Files.readString(file).replace("127.0.0.1", "alpha"));
      Path log = servers.workDirectory().resolve("supervise.log");
      ProcessBuilder command = Commands.start(servers, "supervise").redirectOutput(log.toFile());
      command.environment().put("JDK_JAVA_OPTIONS", "-Djdk.net.hosts.file=" + hosts);
      Process supervisor = Processes.start(command);
      try {
        ServerProcesses.await(
            "the log names the reason for waiting",
            () -> Files.readString(log).contains("cannot resolve the host name alpha"));
        Files.writeString(hosts, "127.0.0.1 alpha\n");
        servers.awaitPrimary();
      } finally {
        supervisor.destroy();
        assertTrue(supervisor.waitFor(ServerProcesses.TIMEOUT_SECONDS, TimeUnit.SECONDS));
      }
      assertEquals(0, supervisor.exitValue());
      servers.passed();
    }
  }
}
