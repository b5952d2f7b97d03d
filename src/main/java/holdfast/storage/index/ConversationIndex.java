package holdfast.storage.index;

import holdfast.chat.model.ConversationId;
import holdfast.chat.model.ExpiredPrefix;
import holdfast.storage.index.Memtable.Row;
import holdfast.storage.index.Memtable.Run;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.RawRow;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.Tables;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Finds messages by conversation and seq, and stores read positions.
///
/// An SQL index would write a random page for each message. Instead, new index rows are collected
/// in a memtable. When that memtable is full, a second memtable starts filling. Each time the
/// writer adds a row to the second memtable, it also merges a few rows of the first into the
/// database, in the same transaction. This bounds both memory and the work per message, and nothing
/// has to wait for a merge.
///
/// The *merge point* is the command id up to which the index in the database is complete. Some
/// later rows may have been merged, too. At startup, the messages and read marks after the merge
/// point are indexed again. After a clean shutdown, nothing needs to be indexed again.
///
/// Only the writer thread may call the methods of this class, except for `read` and `corruption`.
public final class ConversationIndex {
  private static final Logger log = LoggerFactory.getLogger(ConversationIndex.class);

  /// The rate at which the full memtable is merged, relative to the rate at which the next memtable
  /// fills. With a value of 2, merging is complete when the next memtable is half full.
  private static final int MERGE_PACE = 2;

  /// The limit on the combined size of both memtables while `build` runs, as measured by
  /// `Memtable.weight`.
  private static final int BUILD_WEIGHT_MAX = 524_288;

  /// The number of messages and read marks that are indexed per transaction at startup.
  private static final int LOAD_ROWS = 8_192;

  /// Indexing at startup logs its progress after this many transactions.
  private static final int LOAD_REPORT_STEPS = 128;

  /// Indexing at startup runs a checkpoint when the write-ahead log is longer than this.
  private static final long LOAD_WAL_PAGES_MAX = (16L << 20) / Schema.PAGE_BYTES;

  private final Sqlite main;
  private final int tableWeightMax;
  private final IndexCorruption corruption;

  /// The current pair of memtables. The pair is replaced only between transactions, once `older` is
  /// completely merged and that merge is committed.
  private volatile Memtables memtables = new Memtables(new Memtable(), 0, new Memtable());

  /// The rows of the `older` memtable that have been merged in the open transaction.
  private final List<Row> merged = new ArrayList<>();

  /// The memtable that is full and being merged (`older`), and the memtable that receives new rows
  /// (`filling`).
  ///
  /// @param olderRows the number of unmerged rows in `older` when it became full
  private record Memtables(Memtable older, int olderRows, Memtable filling) {}

  /// A message or a read mark.
  private record Stored(
      long id,
      ConversationId conversation,
      long seq,
      long account,
      boolean isMessage,
      long replyTo,
      long replyToSeq,
      boolean broadcast) {}

  private ConversationIndex(Sqlite main, int weightMax) {
    this.main = main;
    tableWeightMax = weightMax / 2;
    corruption = new IndexCorruption(main.file());
  }

  /// Opens the index, and indexes the rows after its merge point. In a restored database, this
  /// means indexing every message.
  ///
  /// @param main the write connection, with no open transaction
  /// @param weightMax the combined weight limit of both memtables (see `Memtable.weight`)
  public static ConversationIndex open(Sqlite main, int weightMax) {
    ConversationIndex index = new ConversationIndex(main, weightMax);
    index.load(() -> {});
    return index;
  }

  /// Builds the index of a database copy from scratch, so that this need not happen at startup.
  ///
  /// @param beforeStep called regularly; it may throw an exception to abort the build
  public static void build(Sqlite copy, Runnable beforeStep) {
    copy.inTransaction(() -> {
      Tables.names(Schema.versionOf(copy), Tables.Kind.LOCAL)
          .forEach(table -> copy.run("DELETE FROM " + table));
      copy.run("INSERT INTO merge_point VALUES (1, 0)");
    });
    new ConversationIndex(copy, BUILD_WEIGHT_MAX).load(beforeStep);
  }

  private void load(Runnable beforeStep) {
    long appliedId = main.number("SELECT applied_id FROM state");
    long mergePoint = main.number("SELECT coalesce(max(id), 0) FROM merge_point");
    List<Map.Entry<ConversationId, ExpiredPrefix>> expired =
        new ExpiredRows(main).prefixesAfter(mergePoint);
    if (!expired.isEmpty()) {
      main.inTransaction(() -> expired.forEach(one -> skipExpired(one.getKey(), one.getValue())));
    }
    List<Stored> rows = storedAfter(mergePoint);
    for (int step = 1; !rows.isEmpty(); step++) {
      List<Stored> added = rows;
      long lastId = rows.getLast().id;
      if (lastId > appliedId) {
        throw new DiskFailedException(
            main.file(),
            "a message or read mark has id %d, which is greater than the last applied id %d"
                .formatted(lastId, appliedId));
      }
      beforeStep.run();
      main.inTransaction(() -> added.forEach(this::reindex));
      committed();
      if (main.checkpoint(Sqlite.CheckpointMode.NOOP).pages() > LOAD_WAL_PAGES_MAX) {
        main.checkpoint(Sqlite.CheckpointMode.PASSIVE);
      }
      if (step % LOAD_REPORT_STEPS == 0) {
        log.info("{}: indexing messages, at id {} of {}", main.file(), lastId, appliedId);
      }
      rows = storedAfter(lastId);
    }
    // If many rows were indexed, write them to the database now. An idle server would never merge
    // them, and would have to read them again at every startup.
    if (memtables.filling.weight() > LOAD_ROWS) {
      beforeStep.run();
      mergeAll();
    }
  }

  /// Indexes the last message of a prefix that expired before it was merged. The conversation then
  /// continues after it, even if it has no message left. The memtables must be empty.
  private void skipExpired(ConversationId conversation, ExpiredPrefix prefix) {
    if (rows().lastSeq(conversation) < prefix.seq()) {
      dropBefore(conversation, prefix.seq());
      insert(
          conversation,
          prefix.seq(),
          ByteBuffer.allocate(Long.BYTES).putLong(prefix.message()).array());
      listDirect(conversation);
    }
  }

  /// Writes both memtables to the database. No transaction may be open.
  ///
  /// Storing the index entries also helps to detect corruption. A stored entry is an independent
  /// record of a message's conversation and seq, so it can reveal a corrupt `message` row. An entry
  /// that was not stored is rebuilt from that row at startup, and would just repeat the corruption.
  public void mergeAll() {
    if (memtables.older.weight() + memtables.filling.weight() == 0) {
      return;
    }
    main.inTransaction(() -> {
      mergeDownTo(memtables.older, 0);
      if (memtables.filling.weight() > 0) {
        mergeDownTo(memtables.filling, 0);
      }
    });
    merged.clear();
    memtables = new Memtables(new Memtable(), 0, new Memtable());
  }

  /// Returns the next batch of messages and read marks after `id`. The tables are in log order, so
  /// SQLite merges them without sorting.
  private List<Stored> storedAfter(long id) {
    return main.query(
            """
            SELECT id, low, high, seq, sender, 1, reply_to, reply_to_seq, %s FROM message WHERE id > ?1
            UNION ALL %s
            ORDER BY id LIMIT ?2
            """
                .formatted(
                    ReplyIndex.broadcastColumn(main),
                    new ClearedRows(main)
                        .allMarks(
                            "SELECT id, low, high, seq, account, 0, 0, 0, 0 FROM %s WHERE id > ?1")))
        .with(id, Math.min(LOAD_ROWS, tableWeightMax))
        .list(row -> RawRow.read(row, ConversationIndex::stored));
  }

  private static Stored stored(RawRow row) throws SQLException {
    // Only a reply needs its last columns.
    long replyToSeq = row.integer(8);
    return new Stored(
        row.integer(1),
        new ConversationId(row.integer(2), row.integer(3)),
        row.integer(4),
        row.integer(5),
        row.integer(6) != 0,
        replyToSeq == 0 ? 0 : row.integer(7),
        replyToSeq,
        replyToSeq != 0 && row.integer(9) != 0);
  }

  /// Indexes a row at startup. A message normally has the next seq of its conversation. There are
  /// two legitimate exceptions: the message is already in the index, or the messages before it have
  /// been purged. Any other seq means that the row is corrupt, and it must not get into the index.
  private void reindex(Stored row) {
    ConversationId conversation = row.conversation;
    new ReplyIndex(main)
        .add(conversation, row.seq, row.replyTo, row.replyToSeq, row.account, row.broadcast);
    long lastSeq = rows().lastSeq(conversation);
    if (!row.isMessage
        || (row.seq <= lastSeq && rows().ids(conversation, row.seq, row.seq).contains(row.id))) {
      addMark(row.id, row.account, conversation, row.seq);
      return;
    }
    if (row.seq != lastSeq + 1) {
      if (row.seq <= lastSeq
          || memtables.filling.run(conversation, row.id).isPresent()
          || !hasEnded(main, conversation.low(), conversation.high())) {
        throw new DiskFailedException(
            main.file(),
            "message %d of conversation (%d, %d) is out of sequence: it follows message %d"
                .formatted(row.seq, conversation.low(), conversation.high(), lastSeq));
      }
      dropBefore(conversation, row.seq);
      listDirect(conversation);
    }
    addMessage(row.id, row.account, conversation, row.seq);
  }

  /// Returns whether a conversation has ended: its room is closed, or both of its accounts are
  /// deleted. Only then may its oldest messages have been purged.
  public static boolean hasEnded(Sqlite main, long low, long high) {
    return main.query(
                """
                SELECT iif(?1 = 0, EXISTS (SELECT 1 FROM room WHERE id = ?2 AND closed > 0),
                  EXISTS (SELECT 1 FROM account WHERE id = ?1 AND deleted > 0)
                    AND EXISTS (SELECT 1 FROM account WHERE id = ?2 AND deleted > 0))
                """)
            .with(low, high)
            .number()
        != 0;
  }

  /// Adds a message, which also moves its sender's read position.
  public void addMessage(long id, long sender, ConversationId conversation, long seq) {
    if (seq == 1) {
      listDirect(conversation);
    }
    memtables.filling.addMessage(id, conversation, seq);
    addMark(id, sender, conversation, seq);
  }

  private void listDirect(ConversationId conversation) {
    if (!conversation.isRoom()) {
      main.query("INSERT OR IGNORE INTO account_conversation VALUES (?1, ?1, ?2), (?2, ?1, ?2)")
          .with(conversation.low(), conversation.high())
          .update();
    }
  }

  /// Moves a read position. Also writes some rows of the full memtable to the database, so that
  /// merging keeps the pace set by `MERGE_PACE`.
  public void addMark(long id, long account, ConversationId conversation, long seq) {
    Memtables now = memtables;
    now.filling.addPosition(id, account, conversation, seq);
    long due = now.olderRows * now.filling.weight() * MERGE_PACE / tableWeightMax;
    mergeDownTo(now.older, Math.max(0, now.olderRows - due));
  }

  private void mergeDownTo(Memtable from, long rowsLeft) {
    while (from.unmerged.size() > rowsLeft) {
      merged.add(from.unmerged.removeFirst());
      merge(from, merged.getLast());
      if (from.unmerged.isEmpty()) {
        main.query("UPDATE merge_point SET id = ?").with(from.lastId()).update();
      }
    }
  }

  private void merge(Memtable from, Row row) {
    ConversationId conversation = row.conversation();
    if (row.account() != 0) {
      long seq = from.readSeq(row.account(), conversation, Long.MAX_VALUE);
      main.query(
              "INSERT INTO read_position VALUES (?1, ?2, ?3, ?4)"
                  + " ON CONFLICT DO UPDATE SET seq = ?4 WHERE seq < ?4")
          .with(conversation.low(), conversation.high(), row.account(), seq)
          .update();
      return;
    }
    Optional<Run> run = from.run(conversation, Long.MAX_VALUE);
    int count = Math.min(Memtable.ROW_IDS_MAX, run.map(Run::count).orElse(0) - row.offset());
    if (count > 0) {
      ByteBuffer ids = ByteBuffer.allocate(count * Long.BYTES);
      ids.asLongBuffer().put(run.orElseThrow().ids(), row.offset(), count);
      long lastSeq = run.orElseThrow().firstSeq() + row.offset() + count - 1;
      insert(conversation, lastSeq, ids.array());
    }
  }

  private void insert(ConversationId conversation, long lastSeq, byte[] ids) {
    main.query("INSERT INTO message_index VALUES (?, ?, ?, ?)")
        .with(conversation.low(), conversation.high(), lastSeq)
        .set(4, ids)
        .update();
  }

  /// Removes a conversation's purged messages, those before `seq`, from the index. The ids of some
  /// purged messages may remain, because they share an index row with later messages or are still
  /// in a memtable.
  public void dropBefore(ConversationId conversation, long seq) {
    main.query("DELETE FROM message_index WHERE low = ? AND high = ? AND last_seq < ?")
        .with(conversation.low(), conversation.high(), seq)
        .update();
  }

  /// Called after the open transaction has been committed.
  public void committed() {
    merged.clear();
    Memtable filling = memtables.filling;
    filling.committed();
    if (filling.weight() >= tableWeightMax) {
      memtables = new Memtables(filling, filling.unmerged.size(), new Memtable());
    }
  }

  /// Called after the open transaction has been rolled back.
  public void rolledBack() {
    memtables.older.unmerged.addAll(merged);
    merged.clear();
    memtables.filling.rolledBack();
  }

  /// Returns the index as the writer sees it, including its open transaction. Do not keep the
  /// result across writes.
  public IndexRows rows() {
    return new IndexRows(main, memtables.older, memtables.filling, Long.MAX_VALUE, corruption);
  }

  /// Returns what is known about corruption of this database's indexes. Thread-safe.
  public IndexCorruption corruption() {
    return corruption;
  }

  /// Runs `work` in one read transaction of `reader`. Thread-safe.
  ///
  /// The transaction is restarted if the memtables were replaced just as it began. Without the
  /// restart, some index rows could be missing from both the memtables and the transaction's view
  /// of the database.
  public <T> T read(Sqlite reader, Function<IndexRows, T> work) {
    Optional<T> done = Optional.empty();
    while (done.isEmpty()) {
      Memtables seen = memtables;
      done =
          reader.inSnapshot(() -> {
            long appliedId = reader.query("SELECT applied_id FROM state").number();
            return seen.equals(memtables)
                ? Optional.of(
                    work.apply(
                        new IndexRows(reader, seen.older, seen.filling, appliedId, corruption)))
                : Optional.empty();
          });
    }
    return done.get();
  }
}
