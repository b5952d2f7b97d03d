package holdfast.command;

import static holdfast.util.Facts.assertMentions;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.config.Enrollment;
import holdfast.protocol.FreePorts;
import holdfast.protocol.RawClient;
import holdfast.protocol.TestServers;
import holdfast.storage.restore.DirectorySummary;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/// Commands that change servers and users, with servers in this process.
final class MembersCommandTest {
  @TempDir private Path directory;

  private final StringWriter printed = new StringWriter();

  /// Runs a command and returns its exit status. `printed` holds its output.
  private int run(String... arguments) {
    printed.getBuffer().setLength(0);
    CommandLine line = HoldfastCommand.commandLine();
    line.setOut(new PrintWriter(printed, true));
    line.setErr(new PrintWriter(printed, true));
    List<String> all = new ArrayList<>(List.of(arguments));
    all.add("--config=" + directory.resolve("servers.properties"));
    return line.execute(all.toArray(String[]::new));
  }

  /// A restore keeps the secret, so only the id tells `join` that a machine's data is outdated.
  @Test
  void theLineOfAddNamesTheCluster() throws Exception {
    try (TestServers servers = TestServers.start(directory, 1)) {
      servers.newUser("anna");
      assertEquals(0, run("add", "2", "127.0.0.2", "--set=local.server=1"), printed::toString);
      Enrollment line =
          Enrollment.parse(printed.toString().replaceAll("(?s).*echo (\\S+) .*", "$1"));
      assertEquals(
          DirectorySummary.inspect(directory.resolve("data/server-1")).orElseThrow().clusterId(),
          line.cluster().orElseThrow());
      assertEquals(Files.readString(directory.resolve("servers.properties")), line.file());

      // The address was mistyped. The server has never run, so it has no directory to move.
      assertEquals(4, run("add", "2", "127.0.0.3", "--set=local.server=1"), printed::toString);
      assertMentions(printed.toString(), "move");
      assertEquals(0, run("move", "2", "127.0.0.3", "--set=local.server=1"), printed::toString);
      assertFalse(
          Enrollment.parse(printed.toString().replaceAll("(?s).*echo (\\S+) .*", "$1")).isMoved());
    }
  }

  @Test
  void addedServerIsLearnerAndJoinCommandIsPrinted() throws Exception {
    try (TestServers servers = TestServers.start(directory, 1)) {
      assertEquals(1, servers.primary());
      assertEquals(4, run("add", "2", "10.0.0.2:8091:8081"), printed::toString);
      assertTrue(
          printed.toString().contains("reachable only from this machine"), printed::toString);
      List<Integer> ports = FreePorts.take(2);
      String there = "127.0.0.1:%d:%d".formatted(ports.get(0), ports.get(1));
      assertEquals(0, run("add", "2", there), printed::toString);
      assertTrue(
          printed
              .toString()
              .endsWith(
                  "\n  holdfast up 2 --config " + directory.resolve("servers.properties") + "\n"),
          printed::toString);
      assertEquals(0, run("status"), printed::toString);
      assertTrue(printed.toString().contains("; quorum 1 of 1; "), printed::toString);
    }
  }

  @Test
  void addTakesTheMembersFromTheClusterAndNotFromAnOutdatedFile() throws Exception {
    try (TestServers servers = TestServers.start(directory, 3)) {
      servers.primary();
      Path file = directory.resolve("servers.properties");
      String current = Files.readString(file);
      Files.writeString(file, current.replaceAll("server\\.3=.*", "server.9=127.0.0.9:1:2"));
      assertEquals(0, run("add", "4", "127.0.0.4"), printed::toString);
      String lines = Files.readString(file);
      assertTrue(lines.lines().toList().containsAll(current.lines().toList()), lines);
      assertMentions(lines, "server.4=127.0.0.4:" + servers.port(1) + ":");
      assertFalse(lines.contains("server.9"), lines);
    }
  }

  @Test
  void statusReportsSecretMismatch() throws Exception {
    try (TestServers servers =
        TestServers.start(directory, 1, "cluster.secret=the secret of the servers")) {
      assertEquals(1, servers.primary());
      Path file = directory.resolve("servers.properties");
      Files.writeString(file, Files.readString(file) + "\ncluster.secret=another one, mistyped\n");
      assertEquals(1, run("status"), printed::toString);
      assertMentions(printed.toString(), "server 1", "secret", file.toString(), "cluster.secret");
    }
  }

  @Test
  void moveToAnotherMachineNamesTheDataDirectoryAndTheFilesToCopy() throws Exception {
    try (TestServers servers = TestServers.start(directory, 3, "cluster.secret=0123456789abcdef")) {
      int moving = servers.backup();
      servers.server(moving).close();
      Path file = directory.resolve("servers.properties");
      Files.writeString(
          file,
          Files.readString(file).replaceAll("data.dir=.*", "")
              + "\ncluster.secret=0123456789abcdef"
              + "\ndata.dir=/var/lib/holdfast\noidc.issuer=https://a\noidc.client=c\noidc.allow=any\noidc.secret.file=s\n");
      assertEquals(0, run("move", "" + moving, "192.0.2.9:8091:8081"), printed::toString);
      for (String expected : List.of("/var/lib/holdfast/server-" + moving, "oidc.secret.file")) {
        assertTrue(printed.toString().contains(expected), printed::toString);
      }
    }
  }

  @Test
  void claimLinkStartsWithWebUrlAndStatusNotesOpenRegistration() throws Exception {
    try (TestServers servers =
        TestServers.start(
            directory,
            1,
            "web.address=127.0.0.1:0",
            "web.url=https://chat.example.org",
            "web.servers=https://s{N}.example.org")) {
      Files.writeString(
          directory.resolve("servers.properties"),
          "\nweb.url=https://chat.example.org\n",
          StandardOpenOption.APPEND);
      try (RawClient operator = servers.operator(1)) {
        operator.ok("IMPORT_ACCOUNT", "{'source':1,'item':1,'username':'anna'}");
      }
      assertEquals(0, run("user", "claim", "anna"), printed::toString);
      assertTrue(printed.toString().startsWith("https://chat.example.org/#/claim/anna/"));

      assertEquals(0, run("user", "invite"), printed::toString);
      List<String> lines = printed.toString().lines().toList();
      assertEquals("https://chat.example.org/#/join/" + lines.get(0), lines.get(1));

      assertEquals(0, run("status"), printed::toString);
      assertMentions(printed.toString(), "https://chat.example.org", "note: everybody can sign up");
      assertEquals(0, run("registration", "invite"), printed::toString);
      await().until(() -> run("status") == 0 && !printed.toString().contains("note:"));
    }
  }

  @Test
  void inviteWarnsOnlyWhileRegistrationIsClosed() throws Exception {
    try (TestServers servers = TestServers.start(directory, 1)) {
      assertEquals(1, servers.primary());
      assertEquals(0, run("registration", "closed"), printed::toString);
      // HELLO reports the mode from the server's view, which is published after the response.
      await().until(() -> run("user", "invite") == 0 && printed.toString().contains("closed"));
      assertMentions(printed.toString(), "holdfast registration team");

      assertEquals(0, run("registration", "invite"), printed::toString);
      await().until(() -> run("user", "invite") == 0 && !printed.toString().contains("closed"));
    }
  }

  @Test
  void everyRejectionHasTheSameExitStatus() throws Exception {
    try (TestServers servers = TestServers.start(directory, 1)) {
      assertEquals(1, servers.primary());
      assertEquals(0, run("user", "create", "ann"), printed::toString);
      assertEquals(4, run("user", "create", "ann"), printed::toString);
      assertEquals(4, run("user", "disable", "nobody"), printed::toString);
      assertEquals(4, run("user", "invite", "--external", "#nowhere"), printed::toString);
      assertEquals(4, run("room", "add", "#nowhere", "ann"), printed::toString);
      assertMentions(printed.toString(), "#nowhere");
    }
  }

  @Test
  void serverMovedWithinItsMachineIsStartedWithUp() throws Exception {
    try (TestServers servers = TestServers.start(directory, 3)) {
      int moving = servers.backup();
      servers.server(moving).close();
      List<Integer> ports = FreePorts.take(2);
      String there = "127.0.0.1:%d:%d".formatted(ports.get(0), ports.get(1));
      assertEquals(0, run("move", "" + moving, there), printed::toString);
      Path file = directory.resolve("servers.properties");
      assertTrue(
          printed.toString().endsWith("\n  holdfast up %d --config %s\n".formatted(moving, file)),
          printed::toString);
      assertTrue(Files.readString(file).contains("server.%d=%s\n".formatted(moving, there)));

      // It never returns, and blocks the promotion of a new server.
      await().until(() -> run("status") == 0 && printed.toString().contains("replace " + moving));
      assertEquals(0, run("add", "4", "127.0.0.4"), printed::toString);
      assertMentions(printed.toString(), "no server may fail", "remove " + moving);
      assertEquals(0, run("remove", "" + moving), printed::toString);
      assertFalse(printed.toString().contains("warning"), printed::toString);
    }
  }

  @Test
  void serverIsReplacedMovedAndRemoved() throws Exception {
    try (TestServers servers = TestServers.start(directory, 3)) {
      String primary = Integer.toString(servers.primary());
      int gone = servers.backup();
      List<Integer> ports = FreePorts.take(3);
      String there = "127.0.0.1:%d:%d".formatted(ports.get(0), ports.get(1));
      assertEquals(4, run("remove", "9"));
      assertEquals("holdfast: rejected: server 9 is not a member\n", printed.toString());
      assertEquals(4, run("replace", primary, "--by", primary, there), printed::toString);
      assertEquals(4, run("replace", "" + gone, "--by", primary, there), printed::toString);
      assertEquals(0, run("status"), printed::toString);
      assertMentions(printed.toString(), "quorum 2 of 3");

      Path file = directory.resolve("servers.properties");
      Files.writeString(
          file,
          Files.readString(file)
              + "\nweb.url=https://chat.example.org\nweb.servers=https://s{N}.example.org\n");
      assertEquals(0, run("replace", "" + gone, "--by", "4", there), printed::toString);
      assertMentions(
          printed.toString(),
          "warning",
          "add M",
          "remove " + gone,
          "quorum 2 of 2; no server may fail");
      assertMentions(printed.toString(), "DNS", "chat.example.org", "s" + gone + ".example.org");
      assertMentions(printed.toString(), "DNS", "chat.example.org", "s4.example.org");
      assertTrue(
          printed.toString().endsWith(":\n  holdfast up 4 --config " + file + "\n"),
          printed::toString);
      assertFalse(printed.toString().contains("server." + gone), "the line is deleted already");
      String lines = Files.readString(file);
      assertTrue(lines.contains("server.4=" + there + "\n"), lines);
      assertFalse(lines.contains("server." + gone + "="), lines);
      servers.server(gone).close();
      // The servers update their status a few times per second.
      await()
          .pollInterval(Duration.ofMillis(100))
          .until(() -> {
            assertEquals(0, run("status"), printed::toString);
            return printed.toString().lines().anyMatch(row -> row.matches(" 4 .* DOWN .*"));
          });

      assertEquals(0, run("replace", "" + gone, "--by", "4", there), "it can be resumed");

      String elsewhere = "127.0.0.1:%d:%d".formatted(ports.get(0), ports.get(2));
      assertEquals(0, run("move", "4", elsewhere), printed::toString);
      assertTrue(
          printed.toString().endsWith("\n  holdfast up 4 --config " + file + "\n"),
          printed::toString);
      assertEquals(0, run("remove", "4"), printed::toString);
      assertMentions(printed.toString(), "DNS", "chat.example.org", "s4.example.org");
      assertEquals(0, run("remove", "4"), printed::toString);
      assertEquals(4, run("move", "4", elsewhere), printed::toString);

      assertEquals(0, run("add", "5", elsewhere), printed::toString);
      lines = Files.readString(file);
      assertTrue(lines.contains("server.5=" + elsewhere + "\n"), lines);
      assertFalse(lines.contains("server.4="), "it was removed, and had this address");

      // The primary hands over first, and may exit before it responds.
      assertEquals(0, run("remove", primary), printed::toString);
      assertMentions(printed.toString(), "one copy", "quorum 1 of 1");
    }
  }
}
