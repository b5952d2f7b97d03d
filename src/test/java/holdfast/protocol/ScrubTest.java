package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.command.HoldfastCommand;
import holdfast.node.log.Applier;
import holdfast.node.repair.Scrubber;
import holdfast.protocol.TestServers.ServerRole;
import holdfast.protocol.TestServers.TestUser;
import holdfast.replication.log.ServerId;
import holdfast.server.Server;
import holdfast.storage.RawSql;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.RandomAccessFile;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import tools.jackson.databind.JsonNode;

/// Tests that the scrubber detects rows that were corrupted on disk and repairs them from the
/// majority, without false alarms.
@Tag("slow")
@Order(1)
final class ScrubTest {
  private static final Scrubber.Settings OFTEN =
      new Scrubber.Settings(Duration.ZERO, Duration.ofMillis(300), 0);

  private static final Scrubber.Settings ON_CHECK =
      new Scrubber.Settings(Duration.ofDays(1), Duration.ofDays(1), 0);

  /// Enough messages to fill more than one slice.
  private static final int MESSAGES = 48;

  private static final String FILLER = "\ud83d\ude00".repeat(8_000);

  private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);

  @TempDir private Path tempDir;
  private TestServers servers;
  private TestUser alice;

  private void start(Scrubber.Settings scrub, String... settings) throws Exception {
    servers = TestServers.startWithScrub(tempDir, 3, scrub, settings);
    alice = servers.newUser("alice");
    try (RawClient client = servers.as(alice, 1)) {
      for (int seq = 1; seq <= MESSAGES; seq++) {
        String text = seq == 1 || seq == MESSAGES ? "original" : FILLER;
        client.ok("SEND", "{'to':'@%s','text':'%s'}".formatted(alice.name(), text));
        client.discardEvents();
      }
    }
  }

  @AfterEach
  void stop() {
    servers.close();
  }

  @Test
  void checkTriggersTheRepairOfABackup() throws Exception {
    start(ON_CHECK);
    int backup = servers.backup();
    forge(backup, MESSAGES);
    CompletableFuture<Integer> exit = exit(backup);
    checkUntil("a snapshot", exit::isDone);
    install(backup, exit);
    assertEquals(List.of("original", "original", "original"), texts(MESSAGES));
    await("the end of the warning").until(() -> !warning().contains("differ"));
  }

  @Test
  void corruptPrimaryHandsOverAndIsRepaired() throws Exception {
    start(OFTEN);
    int primary = servers.primary();
    forge(primary, 1);
    install(primary, exit(primary));
    assertEquals(List.of("original", "original", "original"), texts(1));
  }

  @Test
  void pageThatSqliteReportsAsCorruptIsRepaired() throws Exception {
    start(OFTEN);
    int backup = servers.backup();
    servers.server(backup).close();
    // Enlarge the database, because a small one is verified completely at startup.
    RawSql.change(database(backup), "CREATE TABLE filler AS SELECT zeroblob(40000000)");
    long offset =
        Long.parseLong(
            value(
                backup,
                "SELECT (rootpage - 1) * page_size FROM sqlite_master, pragma_page_size"
                    + " WHERE name = 'saved'"));
    try (RandomAccessFile file = new RandomAccessFile(database(backup).toFile(), "rw")) {
      file.seek(offset);
      file.writeLong(-1);
    }
    servers.restart(backup);
    install(backup, exit(backup));
    assertEquals("0", value(backup, "SELECT count(*) FROM saved"));
  }

  @Test
  void corruptIndexIsRebuiltFromRowsThatTheOthersConfirm() throws Exception {
    start(new Scrubber.Settings(Duration.ZERO, Duration.ofDays(1), 0));
    int backup = servers.backup();
    texts(MESSAGES);
    servers.server(backup).close();
    RawSql.change(database(backup), "UPDATE message_index SET last_seq = last_seq + 1");
    servers.restart(backup);
    install(backup, exit(backup));
    try (RawClient operator = servers.operator(backup)) {
      assertEquals(0, operator.ok("CHECK", "{}").path("faults").size());
    }
    assertFalse(Files.exists(fileOf(backup, "replaced.db")), "a snapshot was installed");
  }

  /// Each slice has a majority, but a snapshot of the primary would spread the primary's
  /// corruption.
  @Test
  void twoOfThreeWithDifferentCorruptionAreReportedAndNotRepaired() throws Exception {
    start(ON_CHECK);
    int primary = servers.primary();
    int backup = primary % 3 + 1;
    forge(backup, 1);
    forge(primary, MESSAGES);
    List<CompletableFuture<Integer>> exits = List.of(exit(1), exit(2), exit(3));
    checkUntil("the warning", () -> warning().contains("no majority shows"));
    long rounds = rounds(Scrubber.Counts::differing);
    checkUntil("more rounds", () -> rounds(Scrubber.Counts::differing) > rounds + 1);
    assertFalse(exits.stream().anyMatch(CompletableFuture::isDone), "nothing is replaced");
    assertEquals(1, texts(1).stream().filter("forged"::equals).count());
    assertEquals(1, texts(MESSAGES).stream().filter("forged"::equals).count());
  }

  /// The state of the third server while another server is corrupt.
  enum ThirdServer {
    AWAY,
    BEHIND,
    WITHOUT_DATABASE,
    REPLACED
  }

  @Tag("nightly")
  @Test
  void suspectedPrimaryNeitherStopsWritesNorOverwritesCorrectRows() throws Exception {
    corruptOneAndStopThird(ServerRole.PRIMARY, ThirdServer.BEHIND);
  }

  @Tag("nightly")
  @ParameterizedTest
  @CsvSource({
    "PRIMARY, AWAY",
    "PRIMARY, WITHOUT_DATABASE",
    "PRIMARY, REPLACED",
    "BACKUP, AWAY",
    "BACKUP, BEHIND",
    "BACKUP, WITHOUT_DATABASE",
    "BACKUP, REPLACED"
  })
  void clusterRecoversWithOneCorruptAndOneMissingServer(ServerRole corrupt, ThirdServer third)
      throws Exception {
    corruptOneAndStopThird(corrupt, third);
  }

  private void corruptOneAndStopThird(ServerRole role, ThirdServer state) throws Exception {
    start(OFTEN, "log.keep=1MiB");
    int primary = servers.primary();
    int backup = primary % 3 + 1;
    int corrupt = role == ServerRole.PRIMARY ? primary : backup;
    int intact = primary + backup - corrupt;
    int third = 6 - primary - backup;
    takeDown(third, state);
    forge(corrupt, 1);
    await("the warning").until(() -> warning().contains("no majority shows"));
    if (state == ThirdServer.REPLACED) {
      servers.replace(third);
      third = 4;
    } else {
      servers.restart(third);
    }
    if (state != ThirdServer.AWAY) {
      install(third, exit(third));
      assertEquals(state == ThirdServer.BEHIND, Files.exists(fileOf(third, "behind.db")));
      await("a third voter in sync").until(() -> status().path("failures_tolerated").asInt() == 1);
      long rounds = rounds(Scrubber.Counts::differing);
      await("rounds with the copy").until(() -> rounds(Scrubber.Counts::differing) > rounds + 2);
      assertTrue(warning().contains("no majority shows"), "an unconfirmed snapshot must not vote");
      acceptIntactDatabase(intact, corrupt);
    }
    List<Integer> members = List.of(corrupt, intact, third);
    repairUntil(
        members,
        () -> members.stream().noneMatch(n -> Files.exists(fileOf(n, "snapshot.unverified"))));
    assertFalse(Files.exists(fileOf(third, "behind.db")));
    assertTrue(Files.exists(fileOf(corrupt, "replaced.db")));
    assertFalse(Files.exists(fileOf(intact, "replaced.db")));
  }

  /// Stops a server. Unless its state is `AWAY`, it cannot catch up from the log afterwards.
  private void takeDown(int number, ThirdServer state) throws Exception {
    await("a compaction").until(() -> !Files.exists(fileOf(number, "log/0000000001")));
    assertEquals(List.of("original", "original", "original"), texts(MESSAGES));
    servers.server(number).close();
    if (state == ThirdServer.WITHOUT_DATABASE) {
      Files.delete(database(number));
    }
    if (state == ThirdServer.BEHIND) {
      Path newest;
      try (Stream<Path> files = Files.list(fileOf(servers.primary(), "log"))) {
        newest = files.max(Comparator.naturalOrder()).orElseThrow();
      }
      try (RawClient client = servers.as(alice, servers.primary())) {
        for (int i = 0; i < MESSAGES; i++) {
          client.ok("SEND", "{'to':'@%s','text':'%s'}".formatted(alice.name(), FILLER));
          client.discardEvents();
        }
      }
      await("a compaction").until(() -> !Files.exists(newest));
    }
  }

  /// Follows the advice of the warning: inspects the differing row, and accepts the intact
  /// database.
  private void acceptIntactDatabase(int intact, int corrupt) throws Exception {
    String row = "table message, row " + value(intact, "SELECT id FROM message WHERE seq = 1");
    String named = run(1, "check");
    assertTrue(named.contains(row) && !named.contains("forged"), named);
    String shown = run(1, "check", "--show");
    assertTrue(shown.matches("(?s).*%d[ and\\d]*: text = 'forged'.*".formatted(corrupt)), shown);
    assertTrue(shown.matches("(?s).*%d[ and\\d]*: text = 'original'.*".formatted(intact)), shown);
    run(0, "check", "--accept=" + intact, "--yes");
  }

  /// Restarts servers as they receive snapshots, until all have the correct row and `isDone`
  /// returns true.
  private void repairUntil(List<Integer> members, Callable<Boolean> isDone) throws Exception {
    Map<Integer, CompletableFuture<Integer>> exits = new HashMap<>();
    await("the repair")
        .until(() -> {
          boolean areCorrect = true;
          for (int number : members) {
            if (exits.computeIfAbsent(number, this::exit).isDone()) {
              install(number, exits.remove(number));
            }
            areCorrect &=
                value(number, "SELECT text FROM message WHERE seq = 1").equals("original");
          }
          return areCorrect && isDone.call();
        });
  }

  /// A snapshot of this primary would get an index that confirms the wrong conversation, or could
  /// not be indexed at all.
  @ParameterizedTest
  @ValueSource(strings = {"high = high + 1", "seq = seq + 64"})
  void primaryWhoseIndexContradictsARowLetsAnotherServerSendTheSnapshot(String flip)
      throws Exception {
    start(ON_CHECK, "log.keep=1MiB");
    TestUser bob = servers.newUser("bob");
    int primary = servers.primary();
    int intact = primary % 3 + 1;
    int lost = intact % 3 + 1;
    try (RawClient client = servers.as(bob, primary)) {
      client.ok("SEND", "{'to':'@%s','text':'secret'}".formatted(bob.name()));
    }
    String position =
        "SELECT max(low || ' ' || high || ' ' || seq) FROM message WHERE text = 'secret'";
    await("the message")
        .until(() -> value(primary, position) != null && value(intact, position) != null);
    takeDown(lost, ThirdServer.WITHOUT_DATABASE);
    change(primary, "UPDATE message SET %s WHERE text = 'secret'".formatted(flip));
    servers.restart(lost);
    install(lost, exit(lost));
    assertEquals(value(intact, position), value(lost, position));
  }

  @Test
  void invalidRowOnAllServersMarksNoDatabaseAsCorrupt() throws Exception {
    start(ON_CHECK);
    for (int number = 1; number <= 3; number++) {
      change(number, "UPDATE message SET notice = 99 WHERE seq = " + MESSAGES);
    }
    await("one tolerated failure").until(() -> status().path("failures_tolerated").asInt() == 1);
    int primary = servers.primary();
    try (RawClient client = servers.as(alice, primary)) {
      JsonNode reply = client.ask("HISTORY", "{'conversation':'@%s'}".formatted(alice.name()));
      assertEquals("ERROR", reply.path("type").asString());
      assertFalse(Files.exists(fileOf(primary, "holdfast.db-damaged")));
      assertFalse(Files.exists(fileOf(primary, "holdfast.db-suspected")));
      client.ok("HISTORY", "{'conversation':'@%s','before':2}".formatted(alice.name()));
    }
  }

  @Test
  void corruptLastDatabaseIsCopiedOnlyAfterTheOperatorAcceptsIt() throws Exception {
    start(OFTEN, "log.keep=1MiB");
    int corrupt = servers.backup();
    int lost = corrupt % 3 + 1;
    await("a compaction").until(() -> !Files.exists(fileOf(lost, "log/0000000001")));
    assertEquals(List.of("original", "original", "original"), texts(MESSAGES));
    forge(corrupt, 1);
    await("the mark").until(() -> Files.exists(fileOf(corrupt, "holdfast.db-untrusted")));
    servers.closeAll();
    // Simulate that the other servers stopped before their snapshot was complete.
    Files.deleteIfExists(fileOf(corrupt, "snapshot-ready.db"));
    Files.delete(database(lost));
    servers.restart(corrupt);
    servers.restart(lost);
    CompletableFuture<Integer> exit = exit(lost);
    try (RawClient operator = servers.operator(corrupt)) {
      await("the advice")
          .until(
              () -> operator.ok("STATUS", "{}").toString().contains("`check --accept " + corrupt));
    }
    try (RawClient client = servers.as(alice, corrupt)) {
      client.ok("SEND", "{'to':'@%s','text':'writes go on'}".formatted(alice.name()));
    }
    assertFalse(exit.isDone());
    run(0, "check", "--accept=" + corrupt, "--yes");
    install(lost, exit);
    assertEquals("forged", value(lost, "SELECT text FROM message WHERE seq = 1"));
  }

  @Test
  void differingRunningDigestTriggersAScrub() throws Exception {
    start(ON_CHECK);
    int backup = servers.backup();
    servers.server(backup).close();
    RawSql.change(database(backup), "UPDATE state SET running_digest = zeroblob(32)");
    servers.restart(backup);
    CompletableFuture<Integer> exit = exit(backup);
    try (RawClient client = servers.as(alice, servers.primary())) {
      for (int sent = 0; sent < Applier.DIGEST_INTERVAL; sent += MESSAGES) {
        List<String> requests = new ArrayList<>();
        for (int i = 0; i < MESSAGES; i++) {
          requests.add(client.send("SEND", "{'to':'@%s','text':'a'}".formatted(alice.name())));
        }
        for (String request : requests) {
          assertEquals("OK", client.reply(request).path("type").asString());
        }
        client.discardEvents();
      }
    }
    install(backup, exit);
  }

  @Test
  void unconfirmedSnapshotDoesNotOutvoteAServerThatWasDown() throws Exception {
    start(ON_CHECK, "log.keep=1MiB");
    await("a compaction").until(() -> !Files.exists(database(3).resolveSibling("log/0000000001")));
    assertEquals(List.of("original", "original", "original"), texts(MESSAGES));
    forge(1, 1);
    servers.closeAll();
    Files.delete(database(3));
    servers.restart(1);
    servers.restart(3);
    install(3, exit(3));
    servers.restart(2);
    checkUntil("the warning", () -> warning().contains("no majority shows"));
    assertEquals(List.of("forged", "original", "forged"), texts(1));
  }

  @Test
  void scrubsRaiseNoFalseAlarmUnderContinuousWrites() throws Exception {
    start(OFTEN);
    AtomicBoolean isOver = new AtomicBoolean();
    FutureTask<Integer> writer = new FutureTask<>(() -> writeUntil(isOver));
    Thread.startVirtualThread(writer);
    try {
      long rounds = rounds(Scrubber.Counts::equal);
      await("rounds").until(() -> rounds(Scrubber.Counts::equal) > rounds + 3);
    } finally {
      isOver.set(true);
    }
    assertNotEquals(0, writer.get());
    assertEquals(0, rounds(Scrubber.Counts::differing));
  }

  /// Sends pipelined writes that change messages, reactions and a small table. Ignores rejections,
  /// and returns the number of successful writes.
  private int writeUntil(AtomicBoolean isOver) throws IOException {
    String conversation = "'conversation':'@%s'".formatted(alice.name());
    int done = 0;
    try (RawClient client = servers.as(alice, servers.backup())) {
      for (int i = 0; done == 0 || !isOver.get(); i++) {
        List<String> requests =
            List.of(
                client.send("SEND", "{'to':'@%s','text':'new'}".formatted(alice.name())),
                client.send("EDIT", "{%s,'seq':1,'text':'edit %d'}".formatted(conversation, i)),
                client.send(
                    "REACT",
                    "{%s,'seq':2,'emoji':'+','remove':%b}".formatted(conversation, i % 2 == 1)),
                client.send("DELETE", "{%s,'seq':%d}".formatted(conversation, i + 3)),
                client.send("SET_PREFERENCE", "{'name':'a','value':'%d'}".formatted(i % 2)));
        for (String request : requests) {
          done += client.reply(request).path("type").asString().equals("OK") ? 1 : 0;
        }
        client.discardEvents();
      }
    }
    return done;
  }

  // ---- the servers

  private long rounds(ToLongFunction<Scrubber.Counts> result) {
    return IntStream.rangeClosed(1, servers.size())
        .mapToLong(number -> result.applyAsLong(servers.server(number).scrubs()))
        .sum();
  }

  /// Sends CHECK to the primary until `condition` holds. One CHECK is not enough, because an
  /// election aborts a scrub.
  private void checkUntil(String what, Callable<Boolean> condition) throws Exception {
    await(what)
        .pollInterval(CHECK_INTERVAL)
        .until(() -> {
          try (RawClient operator = servers.operator(servers.primary())) {
            operator.ask("CHECK", "{}");
          }
          return condition.call();
        });
  }

  private JsonNode status() throws Exception {
    try (RawClient client = servers.operator(servers.primary())) {
      return client.ok("STATUS", "{}");
    }
  }

  private String warning() throws Exception {
    return status().path("warning").asString("");
  }

  /// Runs a command that must exit with `status`, and returns its output.
  private String run(int status, String... arguments) {
    StringWriter printed = new StringWriter();
    CommandLine line = HoldfastCommand.commandLine();
    line.setOut(new PrintWriter(printed, true));
    line.setErr(new PrintWriter(printed, true));
    List<String> all = new ArrayList<>(List.of(arguments));
    all.add("--config=" + servers.config().file());
    assertEquals(status, line.execute(all.toArray(String[]::new)), printed::toString);
    return printed.toString();
  }

  private CompletableFuture<Integer> exit(int number) {
    Server server = servers.server(number);
    CompletableFuture<Integer> exit = new CompletableFuture<>();
    Thread.startVirtualThread(new FutureTask<>(() -> exit.complete(server.awaitExit())));
    return exit;
  }

  /// Waits until the server has a snapshot, and restarts it.
  private void install(int number, CompletableFuture<Integer> exit) throws Exception {
    await("a snapshot").until(exit::isDone);
    assertEquals(Server.RESTART, exit.get());
    servers.server(number).close();
    servers.restart(number);
  }

  // ---- their databases

  private Path database(int number) {
    return servers.config().directory(new ServerId(number)).resolve("holdfast.db");
  }

  private Path fileOf(int number, String name) {
    return database(number).resolveSibling(name);
  }

  private Connection connect(int number) throws SQLException {
    return DriverManager.getConnection(
        "jdbc:sqlite:%s?busy_timeout=%d".formatted(database(number), RawClient.TIMEOUT_MS));
  }

  private void forge(int number, int seq) throws Exception {
    change(number, "UPDATE message SET text = 'forged' WHERE seq = " + seq);
  }

  /// Updates a message directly in the database file, as soon as the server has stored it.
  private void change(int number, String update) throws Exception {
    await("the message").until(() -> RawSql.change(database(number), update) == 1);
  }

  /// Returns the text of message `seq` on each server.
  private List<String> texts(int seq) throws Exception {
    String query = "SELECT coalesce(max(text), '') FROM message WHERE seq = " + seq;
    Callable<List<String>> all = () -> List.of(value(1, query), value(2, query), value(3, query));
    await("the message").until(() -> !all.call().contains(""));
    return all.call();
  }

  private String value(int number, String query) throws SQLException {
    try (Connection connection = connect(number);
        Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(query)) {
      row.next();
      return row.getString(1);
    }
  }
}
