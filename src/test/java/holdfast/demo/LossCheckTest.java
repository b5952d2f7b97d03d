package holdfast.demo;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import holdfast.replication.log.ServerId;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks that the comparison detects each kind of fault.
final class LossCheckTest {
  private static final long ALICE = 3;
  private static final long APPLIED = 10;

  @TempDir Path temp;

  private final SortedMap<ServerId, Path> files = new TreeMap<>();

  private record Row(long id, long seq, String text) {}

  private void database(int id, Row... rows) throws SQLException {
    database(id, APPLIED, rows);
  }

  private void database(int id, long applied, Row... rows) throws SQLException {
    Path file = temp.resolve(id + ".db");
    files.put(new ServerId(id), file);
    try (Connection database = DriverManager.getConnection("jdbc:sqlite:" + file);
        Statement statement = database.createStatement()) {
      // Only the tables and columns that the comparison reads.
      statement.execute("CREATE TABLE state(applied_index INTEGER)");
      statement.execute("INSERT INTO state VALUES (" + applied + ")");
      statement.execute("CREATE TABLE account(id INTEGER PRIMARY KEY, username TEXT)");
      statement.execute("INSERT INTO account VALUES (" + ALICE + ", 'alice')");
      statement.execute(
          "CREATE TABLE message(id INTEGER PRIMARY KEY, low INTEGER, high INTEGER, seq INTEGER,"
              + " sender INTEGER, time INTEGER, text TEXT)");
      try (PreparedStatement insert =
          database.prepareStatement("INSERT INTO message VALUES (?, 3, 4, ?, ?, 1000, ?)")) {
        for (Row row : rows) {
          insert.setLong(1, row.id());
          insert.setLong(2, row.seq());
          insert.setLong(3, ALICE);
          insert.setString(4, row.text());
          insert.execute();
        }
      }
    }
  }

  private List<String> faults(LossCheck.Acknowledged... acknowledged) throws SQLException {
    return LossCheck.compare(files, List.of(acknowledged)).faults();
  }

  private static LossCheck.Acknowledged acknowledged(String text, long seq) {
    return new LossCheck.Acknowledged("alice", text, seq);
  }

  @Test
  void equalDatabasesWithAllMessagesHaveNoFaults() throws SQLException {
    for (int id = 1; id <= 3; id++) {
      database(id, new Row(7, 1, "a"), new Row(9, 2, "b"));
    }
    LossCheck.Report report =
        LossCheck.compare(files, List.of(acknowledged("a", 1), acknowledged("b", 2)));
    assertEquals(List.of(), report.faults());
    assertEquals(2, report.messages());
    assertEquals(3, report.digests().size());
    assertEquals(1, report.digests().values().stream().distinct().count());
  }

  @Test
  void unacknowledgedMessageIsNoFault() throws SQLException {
    database(1, new Row(7, 1, "a"), new Row(9, 2, "b"));
    assertEquals(List.of(), faults(acknowledged("a", 1)));
  }

  @Test
  void missingMessageIsDetected() throws SQLException {
    database(1, new Row(7, 1, "a"));
    assertEquals(
        List.of("acknowledged but missing: 'b', seq 2"),
        faults(acknowledged("a", 1), acknowledged("b", 2)));
  }

  @Test
  void duplicateMessageIsDetected() throws SQLException {
    database(1, new Row(7, 1, "a"), new Row(8, 2, "a"));
    assertEquals("duplicate: 'a', seq 1 and 2", faults().getFirst());
  }

  @Test
  void reorderedMessageIsDetected() throws SQLException {
    database(1, new Row(7, 1, "b"), new Row(8, 2, "a"));
    assertEquals(
        List.of(
            "out of order: 'b' was acknowledged with seq 1 and is stored with seq 1; the sender's previous message has seq 2"),
        faults(acknowledged("a", 2), acknowledged("b", 1)));
  }

  @Test
  void changedSeqIsDetected() throws SQLException {
    database(1, new Row(7, 1, "a"));
    assertEquals(
        List.of(
            "out of order: 'a' was acknowledged with seq 5 and is stored with seq 1; the sender's previous message has seq 0"),
        faults(acknowledged("a", 5)));
  }

  @Test
  void gapInSeqsIsDetected() throws SQLException {
    database(1, new Row(7, 1, "a"), new Row(8, 3, "b"));
    assertEquals(List.of("gap: 'b' has seq 3, not 2"), faults());
  }

  @Test
  void messageMissingOnOneServerIsDetected() throws SQLException {
    database(1, new Row(7, 1, "a"), new Row(8, 2, "b"));
    database(2, new Row(7, 1, "a"));
    assertEquals(
        List.of(
            "servers 1 and 2 differ: they have 2 and 1 messages, and only the first 1 are equal"),
        faults());
  }

  @Test
  void differentMessageIdIsDetected() throws SQLException {
    database(1, new Row(7, 1, "a"));
    database(2, new Row(8, 1, "a"));
    LossCheck.Report report = LossCheck.compare(files, List.of());
    assertEquals(1, report.faults().size());
    assertNotEquals(report.digests().get(new ServerId(1)), report.digests().get(new ServerId(2)));
  }

  @Test
  void laggingServerIsDetected() throws SQLException {
    database(1, APPLIED);
    database(2, APPLIED + 1);
    assertMentions(faults(), "not caught up", "[10, 11]");
  }

  @Test
  void missingMessageIsReportedAfterTimeout() throws Exception {
    database(1, new Row(7, 1, "a"));
    LossCheck.Report report =
        settled(Duration.ofMillis(50), acknowledged("a", 1), acknowledged("b", 2));
    assertEquals(List.of("acknowledged but missing: 'b', seq 2"), report.faults());
  }

  @Test
  void comparisonWaitsForLaggingServer() throws Exception {
    Row first = new Row(7, 1, "a");
    Row second = new Row(8, 2, "b");
    database(1, first, second);
    database(2, APPLIED - 1, first);
    FutureTask<LossCheck.Report> report =
        new FutureTask<>(
            () -> settled(Duration.ofMinutes(1), acknowledged("a", 1), acknowledged("b", 2)));
    Thread.ofPlatform().start(report);
    try (Connection database =
            DriverManager.getConnection("jdbc:sqlite:" + files.get(new ServerId(2)));
        Statement statement = database.createStatement()) {
      statement.execute("INSERT INTO message VALUES (8, 3, 4, 2, " + ALICE + ", 1000, 'b')");
      statement.execute("UPDATE state SET applied_index = " + APPLIED);
    }
    assertEquals(List.of(), report.get().faults());
  }

  private LossCheck.Report settled(Duration timeout, LossCheck.Acknowledged... acknowledged)
      throws Exception {
    return LossCheck.compareSettled(files, List.of(acknowledged), timeout);
  }
}
