package holdfast.storage.index;

import holdfast.chat.model.ConversationId;
import holdfast.storage.index.Memtable.MemtableRow;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.Sqlite;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Completes the index from the main file's rows at the start: a few rows after a crash, all rows
/// if the index was lost.
public final class IndexRebuild {
  private static final Logger log = LoggerFactory.getLogger(IndexRebuild.class);

  /// The range of ids read in one step, which limits its memory. Each id has at most one row to
  /// merge.
  static final long STEP_IDS = 262_144;

  /// The number of messages at either end of the merged range that are checked before an index is
  /// trusted.
  static final int SAMPLE = 256;

  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(2);

  private final Path file;
  private final Runnable beforeStep;
  private final PreparedQuery oldest;
  private final PreparedQuery newest;
  private final PreparedQuery nextId;
  private final PreparedQuery messages;
  private final PreparedQuery marks;

  public IndexRebuild(Sqlite main) {
    this(main, () -> {});
  }

  /// @param beforeStep called regularly; an exception ends the work
  public IndexRebuild(Sqlite main, Runnable beforeStep) {
    this.file = main.file();
    this.beforeStep = beforeStep;
    // A power failure may bring back purged messages, whose places are already forgotten.
    String sample =
        """
        SELECT id, low, high, seq, sender FROM message WHERE id <= ?
          AND NOT (low = 0 AND high IN (SELECT id FROM room WHERE closed > 0))
          AND NOT (low > 0 AND low IN (SELECT id FROM account WHERE deleted > 0)
            AND high IN (SELECT id FROM account WHERE deleted > 0))
        ORDER BY id
        """;
    oldest = main.prepare(sample + "LIMIT " + SAMPLE);
    newest = main.prepare(sample + "DESC LIMIT " + SAMPLE);
    // Ids have gaps between timelines.
    nextId =
        main.prepare(
            "SELECT coalesce(min(id), 0) FROM (SELECT min(id) AS id FROM message WHERE id > ?"
                + " UNION ALL SELECT min(id) AS id FROM mark WHERE id > ?)");
    messages =
        main.prepare(
            "SELECT id, low, high, seq, sender FROM message WHERE id BETWEEN ? AND ? ORDER BY id");
    marks =
        main.prepare(
            "SELECT id, low, high, seq, account FROM mark WHERE id BETWEEN ? AND ? ORDER BY id");
  }

  /// Merges everything up to `appliedId` and returns the index. Closes it if that fails.
  public IndexFile caughtUp(IndexFile index, long appliedId) {
    try {
      checkSample(index);
      catchUp(index, appliedId);
      return index;
    } catch (RuntimeException e) {
      index.close();
      throw e;
    }
  }

  /// Checks a sample, because an intact database can still lack messages that it reports as merged.
  private void checkSample(IndexFile index) {
    long merged = index.mergePoint();
    for (PreparedQuery query : List.of(oldest, newest)) {
      for (MemtableRow.Sent sent : query.with(merged).list(IndexRebuild::sent)) {
        if (!index.idOf(sent.conversation(), sent.seq()).equals(Optional.of(sent.id()))) {
          throw new DiskFailedException(
              index.file(), "message %d is missing although it was merged".formatted(sent.id()));
        }
      }
    }
  }

  private static MemtableRow.Sent sent(ResultSet row) throws SQLException {
    return new MemtableRow.Sent(
        row.getLong(1),
        new ConversationId(row.getLong(2), row.getLong(3)),
        row.getLong(4),
        row.getLong(5));
  }

  private void catchUp(IndexFile index, long appliedId) {
    long begun = System.nanoTime();
    long reported = begun;
    long rows = 0;
    long from = nextIdAfter(index.mergePoint());
    while (from != 0) {
      if (from > appliedId) {
        throw new DiskFailedException(
            file, "row %d is stored, but only %d is applied".formatted(from, appliedId));
      }
      beforeStep.run();
      long to = Math.min(from + STEP_IDS - 1, appliedId);
      Memtable memtable = new Memtable();
      read(from, to).forEach(memtable::add);
      index.merge(memtable, to, () -> {});
      index.checkpointIfLong();
      rows += memtable.size();
      if (System.nanoTime() - reported > REPORT_INTERVAL.toNanos()) {
        reported = System.nanoTime();
        log.info(
            "{}: merged {} messages and read marks, at id {} of {}",
            index.file(),
            rows,
            to,
            appliedId);
      }
      from = nextIdAfter(to);
    }
    if (reported != begun) {
      log.info("{}: complete", index.file());
    }
  }

  private long nextIdAfter(long id) {
    return nextId.with(id, id).number();
  }

  /// The rows in this range, messages first. The order does not matter, because a memtable keeps
  /// the higher of two read positions.
  private List<MemtableRow> read(long from, long to) {
    List<MemtableRow> rows = new ArrayList<>(messages.with(from, to).list(IndexRebuild::sent));
    marks
        .with(from, to)
        .visit(row ->
            rows.add(
                new MemtableRow.Read(
                    row.getLong(1),
                    new ConversationId(row.getLong(2), row.getLong(3)),
                    row.getLong(4),
                    row.getLong(5))));
    return rows;
  }
}
