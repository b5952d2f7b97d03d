package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.node.repair.Scrubber;
import holdfast.operate.Poll;
import holdfast.protocol.TestServers.Person;
import holdfast.replication.log.ServerId;
import holdfast.server.Server;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Rows that change on a disk are found and repaired from the majority, and nothing else is.
@Timeout(300)
final class ScrubTest {
  private static final Scrubber.Settings OFTEN =
      new Scrubber.Settings(Duration.ZERO, Duration.ofMillis(300), 0);

  private static final Scrubber.Settings ON_CHECK =
      new Scrubber.Settings(Duration.ofDays(1), Duration.ofDays(1), 0);

  /// These fill more than one slice.
  private static final int MESSAGES = 48;

  private static final String FILLER = "\ud83d\ude00".repeat(8_000);

  @TempDir private Path folder;
  private TestServers servers;
  private Person alice;

  private void start(Scrubber.Settings scrub, String... sets) throws Exception {
    servers = TestServers.startWithScrub(folder, 3, scrub, sets);
    alice = servers.person("alice");
    try (RawClient client = servers.as(alice, 1)) {
      for (int seq = 1; seq <= MESSAGES; seq++) {
        String text = seq == 1 || seq == MESSAGES ? "original" : FILLER;
        client.ok("SEND", "{'to':'@%s','text':'%s'}".formatted(alice.name(), text));
        client.forgetEvents();
      }
    }
  }

  @AfterEach
  void stop() {
    servers.close();
  }

  @Test
  void checkLeadsToTheRepairOfABackup() throws Exception {
    start(ON_CHECK);
    int backup = servers.backup();
    forge(backup, MESSAGES);
    CompletableFuture<Integer> exit = exit(backup);
    checkUntil("a snapshot", exit::isDone);
    install(backup, exit);
    assertEquals(List.of("original", "original", "original"), texts(MESSAGES));
    await("the end of the warning", () -> !warning().contains("differ"));
  }

  @Test
  void damagedPrimaryHandsOverAndIsRepaired() throws Exception {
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
    // A start reads a small database completely.
    try (Connection connection = connect(backup);
        Statement statement = connection.createStatement()) {
      statement.execute("CREATE TABLE filler AS SELECT zeroblob(40000000)");
    }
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

  /// Each slice has a majority, but a snapshot of the primary would spread its damage.
  @Test
  void twoOfThreeWithDifferentDamageAreReportedAndNotRepaired() throws Exception {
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

  @Test
  void aDamagedPrimarySendsNoCopyThatWouldMakeItTheMajority() throws Exception {
    start(ON_CHECK, "log.keep=1MiB");
    int primary = servers.primary();
    // Not server 1: `servers.primary()` asks it, and without a database it names none.
    int lost = primary == 3 ? 2 : 3;
    Path first = database(lost).resolveSibling("log/0000000001");
    await("a compaction", () -> !Files.exists(first));
    forge(primary, 1);
    servers.server(lost).close();
    Files.delete(database(lost));
    servers.restart(lost);
    CompletableFuture<Integer> exit = exit(lost);
    await("the warning", () -> warning().contains("no majority shows"));
    assertFalse(exit.isDone());
  }

  @Test
  void aCopyThatWasNeverComparedDoesNotOutvoteAServerThatWasAway() throws Exception {
    start(ON_CHECK, "log.keep=1MiB");
    await("a compaction", () -> !Files.exists(database(3).resolveSibling("log/0000000001")));
    assertEquals(List.of("original", "original", "original"), texts(MESSAGES));
    forge(1, 1);
    servers.endAll();
    Files.delete(database(3));
    servers.restart(1);
    servers.restart(3);
    install(3, exit(3));
    servers.restart(2);
    checkUntil("the warning", () -> warning().contains("no majority shows"));
    assertEquals(List.of("forged", "original", "forged"), texts(1));
  }

  @Test
  void roundsEndWithoutAlarmUnderConstantChanges() throws Exception {
    start(OFTEN);
    AtomicBoolean isOver = new AtomicBoolean();
    FutureTask<Integer> writer = new FutureTask<>(() -> writeUntil(isOver));
    Thread.startVirtualThread(writer);
    try {
      long rounds = rounds(Scrubber.Counts::equal);
      await("rounds", () -> rounds(Scrubber.Counts::equal) > rounds + 3);
    } finally {
      isOver.set(true);
    }
    assertNotEquals(0, writer.get());
    assertEquals(0, rounds(Scrubber.Counts::differing));
  }

  /// Changes messages, reactions and a small table, many at a time. Refusals do not matter.
  private int writeUntil(AtomicBoolean isOver) throws IOException {
    String there = "'conversation':'@%s'".formatted(alice.name());
    int done = 0;
    try (RawClient client = servers.as(alice, servers.backup())) {
      for (int i = 0; done == 0 || !isOver.get(); i++) {
        List<String> requests =
            List.of(
                client.send("SEND", "{'to':'@%s','text':'new'}".formatted(alice.name())),
                client.send("EDIT", "{%s,'seq':1,'text':'edit %d'}".formatted(there, i)),
                client.send(
                    "REACT", "{%s,'seq':2,'emoji':'+','remove':%b}".formatted(there, i % 2 == 1)),
                client.send("DELETE", "{%s,'seq':%d}".formatted(there, i + 3)),
                client.send("SET_PREFERENCE", "{'name':'a','value':'%d'}".formatted(i % 2)));
        for (String request : requests) {
          done += client.reply(request).path("type").asString().equals("OK") ? 1 : 0;
        }
        client.forgetEvents();
      }
    }
    return done;
  }

  // ---- the servers

  private long rounds(ToLongFunction<Scrubber.Counts> result) {
    return IntStream.rangeClosed(1, 3)
        .mapToLong(number -> result.applyAsLong(servers.server(number).scrubs()))
        .sum();
  }

  /// Asks the primary for checks until `condition` holds. An election ends a round.
  private void checkUntil(String what, Callable<Boolean> condition) throws Exception {
    await(
        what,
        () -> {
          try (RawClient operator = servers.operator(servers.primary())) {
            operator.ask("CHECK", "{}");
          }
          return condition.call();
        });
  }

  private String warning() throws Exception {
    try (RawClient client = servers.operator(servers.primary())) {
      return client.ok("STATUS", "{}").path("warning").asString("");
    }
  }

  private CompletableFuture<Integer> exit(int number) {
    Server server = servers.server(number);
    CompletableFuture<Integer> exit = new CompletableFuture<>();
    Thread.startVirtualThread(new FutureTask<>(() -> exit.complete(server.awaitExit())));
    return exit;
  }

  /// Waits until the server has a snapshot, and restarts it.
  private void install(int number, CompletableFuture<Integer> exit) throws Exception {
    await("a snapshot", exit::isDone);
    assertEquals(Server.RESTART, exit.get());
    servers.server(number).close();
    servers.restart(number);
  }

  private static void await(String what, Callable<Boolean> condition) throws Exception {
    Optional<Boolean> met =
        Poll.until(
            Duration.ofMillis(2L * RawClient.PATIENCE_MS),
            () -> Optional.of(condition.call()).filter(holds -> holds));
    assertTrue(met.isPresent(), "timed out waiting for " + what);
  }

  // ---- their databases

  private Path database(int number) {
    return servers.config().directory(new ServerId(number)).resolve("holdfast.db");
  }

  private Connection connect(int number) throws SQLException {
    return DriverManager.getConnection(
        "jdbc:sqlite:%s?busy_timeout=%d".formatted(database(number), RawClient.PATIENCE_MS));
  }

  /// Changes a text behind the server's back, as soon as it has the message.
  private void forge(int number, int seq) throws Exception {
    try (Connection connection = connect(number);
        Statement statement = connection.createStatement()) {
      String update = "UPDATE message SET text = 'forged' WHERE seq = " + seq;
      await("the message", () -> statement.executeUpdate(update) == 1);
    }
  }

  /// The text of a message on each server.
  private List<String> texts(int seq) throws Exception {
    String query = "SELECT coalesce(max(text), '') FROM message WHERE seq = " + seq;
    Callable<List<String>> all = () -> List.of(value(1, query), value(2, query), value(3, query));
    await("the message", () -> !all.call().contains(""));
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
