package holdfast.command;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.config.Enrollment;
import holdfast.protocol.TestServers;
import holdfast.replication.log.ServerId;
import holdfast.storage.restore.DirectorySummary;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.util.Directories;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests `join` for each state of server 2's machine against each kind of line. Only server 1 runs,
/// so there is no quorum. A second cluster with the same secret stands for the one before a
/// restore.
@Tag("slow")
final class JoinTableTest {
  private static final String SECRET = "generated-" + "5".repeat(64);

  @TempDir private static Path current;
  @TempDir private static Path replaced;
  private static TestServers servers;

  @TempDir private Path directory;

  private final StringWriter printed = new StringWriter();

  enum Machine {
    EMPTY,
    MEMBER,
    REPLACED,
    RESTORED,
    CORRUPT_MEMBER,
    CORRUPT_REPLACED,
    UNREADABLE,
    FOREIGN,
    MOVED,
    ROTATED
  }

  enum Line {
    CURRENT,
    MOVE,
    WITHOUT_ID,
    OLD_CLUSTER,
    OLD_ADDRESS,
    OLD_SECRET,
    OTHER_SERVER,
    UNANSWERED
  }

  enum Outcome {
    CONFIGURED,
    RENAMED,
    STARTED,
    REJECTED,
    IN_USE
  }

  @BeforeAll
  static void start() throws Exception {
    try (TestServers old = TestServers.start(replaced, 1)) {
      old.newUser("old");
      String config = "--config=" + replaced.resolve("servers.properties");
      String backup = replaced.resolve("backup").toString();
      assertEquals(0, HoldfastCommand.commandLine().execute("backup", backup, config));
    }
    servers = TestServers.start(current, 2, "cluster.secret=" + SECRET);
    servers.newUser("anna");
    servers.server(2).close();
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # machine,        line,       if stopped, if running
          EMPTY,            CURRENT,    CONFIGURED, IN_USE
          EMPTY,            MOVE,       REJECTED,   REJECTED
          EMPTY,            UNANSWERED, CONFIGURED, IN_USE
          MEMBER,           CURRENT,    STARTED,    STARTED
          MEMBER,           WITHOUT_ID, STARTED,    STARTED
          MEMBER,           MOVE,       STARTED,    STARTED
          RESTORED,         CURRENT,    STARTED,    STARTED
          REPLACED,         CURRENT,    RENAMED,    IN_USE
          REPLACED,         WITHOUT_ID, REJECTED,   REJECTED
          REPLACED,         MOVE,       REJECTED,   REJECTED
          CORRUPT_MEMBER,   CURRENT,    STARTED,    STARTED
          CORRUPT_REPLACED, CURRENT,    RENAMED,    IN_USE
          UNREADABLE,       CURRENT,    REJECTED,   REJECTED
          FOREIGN,          CURRENT,    REJECTED,   REJECTED
          MOVED,            MOVE,       CONFIGURED, IN_USE
          ROTATED,          CURRENT,    REJECTED,   REJECTED
          """)
  void theOutcomeFollowsFromTheMachineAndTheLine(
      Machine machine, Line line, Outcome stopped, Outcome running) throws Exception {
    prepare(machine);
    try (DataDirectory _ = DataDirectory.lock(own())) {
      expect(running, line);
    }
    expect(stopped, line);
    if (stopped != Outcome.REJECTED && line != Line.UNANSWERED) {
      expect(Outcome.STARTED, line);
    }
  }

  @ParameterizedTest
  @CsvSource({"EMPTY", "MEMBER", "REPLACED", "RESTORED", "UNREADABLE"})
  void aWrongOrUnconfirmedLineChangesNothing(Machine machine) throws Exception {
    prepare(machine);
    for (Line line :
        List.of(Line.OLD_CLUSTER, Line.OLD_ADDRESS, Line.OLD_SECRET, Line.OTHER_SERVER)) {
      try (DataDirectory _ = DataDirectory.lock(own())) {
        expect(Outcome.REJECTED, line);
      }
      expect(Outcome.REJECTED, line);
      assertMentions(printed.toString(), line == Line.OTHER_SERVER ? "move 1" : "outdated");
    }
    if (machine != Machine.EMPTY) {
      expect(Outcome.REJECTED, Line.UNANSWERED);
      assertMentions(printed.toString(), "start server 1");
    }
  }

  /// Here the running server stands for an old machine that has returned.
  @Test
  void aMachineDoesNotReturnToAClusterThatItHasLeft() throws Exception {
    prepare(Machine.REPLACED);
    copy(current.resolve("data/server-2"), own().resolveSibling("server-2.old-1"));
    expect(Outcome.REJECTED, Line.CURRENT);
  }

  /// Here, too. This machine never had the old cluster's data.
  @Test
  void aReplacedClusterCannotConfirmItsLineToARestoredMachine() throws Exception {
    Files.writeString(directory.resolve("cluster.secret"), SECRET);
    Files.writeString(file(), "server.2=127.0.0.1:5:6\n");
    String source = replaced.resolve("backup").toString();
    String[] restore = {"restore", source, "--yes", "--members=file", "--config=" + file()};
    assertEquals(0, HoldfastCommand.commandLine().execute(restore));
    expect(Outcome.REJECTED, Line.CURRENT);
    assertMentions(printed.toString(), "outdated");
  }

  @Test
  void aMemberWithoutDataGetsTheCurrentServers() throws Exception {
    Files.writeString(directory.resolve("cluster.secret"), SECRET);
    Files.writeString(file(), lines().replace("server.1=", "server.7="));
    expect(Outcome.CONFIGURED, Line.CURRENT);
  }

  @Test
  void afterARestoreAMemberGetsTheCurrentServersAndKeepsItsSettings() throws Exception {
    prepare(Machine.REPLACED);
    Files.writeString(file(), Files.readString(file()).replace("server.1=", "server.7="));
    expect(Outcome.RENAMED, Line.CURRENT);
    assertMentions(Files.readString(file()), "server.1=", "log.keep=512MiB");
  }

  private Path file() {
    return directory.resolve("servers.properties");
  }

  private Path own() {
    return directory.resolve("data/server-2");
  }

  private static String lines() throws Exception {
    return Files.readString(current.resolve("servers.properties"));
  }

  private void prepare(Machine machine) throws Exception {
    Files.createDirectories(own().getParent());
    Path old = replaced.resolve("data/server-1");
    switch (machine) {
      case EMPTY, UNREADABLE -> Files.createDirectory(own());
      case REPLACED, CORRUPT_REPLACED, FOREIGN -> copy(old, own());
      case MEMBER, RESTORED, CORRUPT_MEMBER, MOVED, ROTATED ->
          copy(current.resolve("data/server-2"), own());
    }
    if (machine == Machine.RESTORED) {
      copy(old, own().resolveSibling("server-2.old-1"));
    }
    if (List.of(Machine.UNREADABLE, Machine.CORRUPT_MEMBER, Machine.CORRUPT_REPLACED)
        .contains(machine)) {
      Files.writeString(own().resolve("holdfast.db"), "not a database".repeat(100));
    }
    if (List.of(Machine.EMPTY, Machine.FOREIGN, Machine.MOVED).contains(machine)) {
      Files.writeString(file(), "server.1=127.0.0.1:5:6\n");
    } else {
      Files.writeString(file(), lines() + "log.keep=512MiB\n");
      String newer = machine == Machine.ROTATED ? "the next secret of this cluster\nold: " : "";
      Files.writeString(directory.resolve("cluster.secret"), newer + SECRET);
    }
  }

  private static Enrollment enrollment(Line line) throws Exception {
    Path source =
        (line == Line.OLD_CLUSTER ? replaced : current)
            .resolve("data/server-" + (line == Line.OLD_CLUSTER ? 1 : 2));
    String changed = line == Line.OLD_ADDRESS ? "2" : line == Line.UNANSWERED ? "1" : "none";
    return new Enrollment(
        new ServerId(line == Line.OTHER_SERVER ? 1 : 2),
        line == Line.MOVE,
        line == Line.OLD_SECRET ? SECRET.replace('5', '4') : SECRET,
        lines().replaceAll("(server\\." + changed + ")=.*", "$1=127.0.0.1:1:2")
            + "log.keep=300MiB\n",
        DirectorySummary.inspect(source)
            .map(DirectorySummary::clusterId)
            .filter(_ -> line != Line.WITHOUT_ID));
  }

  private void expect(Outcome outcome, Line line) throws Exception {
    Map<Path, Integer> before = contents(directory);
    Map<Path, Integer> data = contents(own());
    Enrollment enrollment = enrollment(line);
    Duration timeout = line == Line.UNANSWERED ? Duration.ZERO : Duration.ofMinutes(1);
    printed.getBuffer().setLength(0);
    int status =
        JoinCommandTest.join(file(), timeout, printed, enrollment.line(), "--set=local.server=2");
    String message = line + ": " + printed;
    assertEquals(
        outcome == Outcome.REJECTED ? 4 : outcome == Outcome.IN_USE ? 3 : 0, status, message);
    assertEquals(status == 0, message.contains("launched"), message);
    switch (outcome) {
      case STARTED, REJECTED, IN_USE -> assertEquals(before, contents(directory), message);
      case CONFIGURED -> {
        assertEquals(enrollment.file(), Files.readString(file()));
        assertEquals(data, contents(own()));
      }
      case RENAMED -> {
        assertFalse(Files.exists(own()));
        Path renamed = Directories.list(own().getParent()).getFirst();
        assertTrue(renamed.toString().startsWith(own() + ".old-"), message);
        assertEquals(data, contents(renamed));
      }
    }
  }

  /// Returns a hash of each file, except those that SQLite creates even to read.
  private static Map<Path, Integer> contents(Path root) throws Exception {
    Map<Path, Integer> hashes = new TreeMap<>();
    try (Stream<Path> all = Files.exists(root) ? Files.walk(root) : Stream.empty()) {
      for (Path one : all.filter(Files::isRegularFile).toList()) {
        if (!one.getFileName().toString().matches("lock|.*-(shm|wal)")) {
          hashes.put(root.relativize(one), Arrays.hashCode(Files.readAllBytes(one)));
        }
      }
    }
    return hashes;
  }

  private static void copy(Path from, Path to) throws Exception {
    try (Stream<Path> all = Files.walk(from)) {
      for (Path one : all.toList()) {
        Files.copy(one, to.resolve(from.relativize(one)));
      }
    }
  }
}
