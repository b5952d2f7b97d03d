package holdfast.storage.snapshot;

import holdfast.chat.model.EntryId;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.SnapshotPart;
import holdfast.storage.index.ClearedRows;
import holdfast.storage.index.ConversationIndex;
import holdfast.storage.index.IndexRows;
import holdfast.storage.log.LogFiles;
import holdfast.storage.log.LogSummary;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.Pacer;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.RawRow;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.SpareSpace;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.Tables;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;

/// Reads the applied state of a running server in parts. Each part has its own short read
/// transaction, so that the write-ahead log does not grow. Nothing is written to disk, except for a
/// large `SnapshotTail`.
///
/// - Nearly all rows are append-only. They are sent in the order of the commands that created them,
///   which is the same on every server.
/// - Messages and reactions can change. If one changes after it was sent, it is sent again together
///   with its row of `message_change`.
/// - Old requests and read marks are cleared. If that happens after they were sent, the receiver is
///   told to delete them (`ClearedRanges`).
/// - The last few rows and the small tables form the *tail*, which is read in a single transaction.
///
/// The snapshot is aborted if a message contradicts the conversation index (`RowVerifier`). It
/// starts over if the schema is migrated.
///
/// A snapshot carries the `LogSummary` up to its last command. If servers may have to move to a
/// later timeline, it also carries the log entries themselves. Not thread-safe, except for
/// `releaseSpace`.
final class SnapshotSource implements SnapshotStore.Source {
  private static final int CACHE_KIB = 4 * 1024;

  /// The maximum number of steps in a part; see `readStep`. Each part costs a round trip and a
  /// transaction on both sides, so fewer parts make a copy faster.
  private static final int STEPS_MAX = 5;

  /// How much a part may exceed the size of its steps without being compressed, in percent of one
  /// step. With more, a part in base64 could exceed the limits that `SnapshotStore` promises.
  private static final int SLACK_PERCENT = 45;

  /// The size of one chunk of the snapshot's tail (see `Tail`), as a multiple of `partBytes`.
  private static final int CHUNK_TABLES = 2;

  // Chunk numbers wrap around at `CHUNK_NUMBERS`, long before they could overflow.
  private static final int CHUNK_NUMBERS = 1 << 30;
  private static final int CHUNK_GAP_MAX = 1 << 24;

  /// While clients are writing, the source pauses after each read. The pause lasts this many times
  /// as long as the read did. The factor is high because sending and storing the part also take
  /// work, which is not measured and may happen on this machine.
  private static final int PAUSE_FACTOR = 5;

  /// A value that is lower than every key. Keys that are part of a digest may be negative.
  private static final long NO_KEY = Long.MIN_VALUE;

  // The columns of table `message` that hold a message's conversation and seq.
  private static final int LOW_COLUMN = 2;
  private static final int HIGH_COLUMN = 3;
  private static final int SEQ_COLUMN = 4;

  private final Path directory;
  private final Consumer<SnapshotSource> onClosed;
  private final SpareSpace space;
  private final long term;
  private final Sqlite sqlite;
  private final boolean withLog;
  private final long tableBytes;
  private final long bytes;
  private final LogFiles log;
  private final ConversationIndex index;
  private final RowVerifier verifier;
  private final Pacer pacer;
  private final CompressionChoice compression = new CompressionChoice();

  /// The results of `rowsOf`, by table.
  private final Map<String, PreparedQuery> ranges = new HashMap<>();

  /// When the last part was returned.
  private long returnedNanos = System.nanoTime();

  /// The target number of bytes that each table contributes to a step of the current part.
  private long partBytes;

  /// The maximum number of steps in the current part.
  private int steps;

  private volatile Optional<Tail> tail = Optional.empty();

  /// The tail of the snapshot: its last rows, which are read in one transaction and sent in chunks.
  ///
  /// @param from the receiver's cursor before the tail
  /// @param begins whether the tail is also the first part of the snapshot
  /// @param base the cursors between chunks differ from this one only in their chunk number, which
  ///   counts up from that of `base`; see `firstChunkNumber`
  /// @param end the cursor after the last chunk
  private record Tail(
      String from,
      boolean begins,
      SnapshotCursor base,
      SnapshotCursor end,
      LogPosition position,
      SnapshotTail chunks) {

    /// Returns the number of the chunk that follows `cursor`, or empty if the cursor is not within
    /// this tail.
    Optional<Integer> after(String reached, SnapshotCursor cursor) {
      int size = chunks.size();
      if (size > 0 && reached.equals(from)) {
        return Optional.of(0);
      }
      int received = cursor.chunk() - base.chunk();
      return received > 0 && received < size && base.atChunk(cursor.chunk()).equals(cursor)
          ? Optional.of(received)
          : Optional.empty();
    }
  }

  /// A part that has been read but not yet packed. Packing happens after the read transaction has
  /// ended, to keep the transaction short.
  private interface Unpacked {
    SnapshotPart pack(boolean compress);
  }

  /// The applied state that the open transaction sees.
  private record AppliedPoint(long index, long id, String digest) {}

  /// @param term this server's term, which is stored in cursors together with its member key
  /// @param withLog whether the snapshot includes the log up to the last applied command
  /// @param tableBytes the maximum size of each table's rows in a step; the rows of one command are
  ///   never split
  SnapshotSource(
      DataDirectory data,
      SpareSpace space,
      LogFiles log,
      ConversationIndex index,
      long term,
      boolean withLog,
      long tableBytes,
      Consumer<SnapshotSource> onClosed) {
    this.withLog = withLog;
    this.tableBytes = tableBytes;
    this.directory = data.directory();
    this.onClosed = onClosed;
    this.space = space;
    this.log = log;
    this.index = index;
    this.verifier = new RowVerifier(data.main());
    this.term = term;
    sqlite = Sqlite.openQueryOnly(data.main(), CACHE_KIB);
    pacer = new Pacer(sqlite, PAUSE_FACTOR);
    long pages = sqlite.number("PRAGMA page_count") - sqlite.number("PRAGMA freelist_count");
    bytes = pages * Schema.PAGE_BYTES + (withLog ? log.bytes() : 0);
  }

  /// Returns the tables that the open transaction sees. A migration may add some.
  private List<String> tables(Tables.Kind... kinds) {
    return Tables.names(Schema.versionOf(sqlite), kinds);
  }

  /// Returns the query for a table's rows after one key and up to another.
  private PreparedQuery rowsOf(String table) {
    return ranges.computeIfAbsent(
        table,
        _ ->
            sqlite.prepare(
                "SELECT * FROM %1$s WHERE %2$s > ? AND %2$s <= ? ORDER BY %2$s"
                    .formatted(table, Tables.keyOf(table))));
  }

  @Override
  public Optional<LogPosition> position() {
    return tail.map(Tail::position);
  }

  @Override
  public Optional<SnapshotPart> next(String reached, boolean continues, long wantedBytes) {
    partBytes = Math.min(tableBytes, wantedBytes);
    steps = Math.clamp(wantedBytes / SnapshotStore.PART_BYTES, 1, STEPS_MAX);
    SnapshotCursor asked = SnapshotCursor.parse(reached);
    SnapshotCursor cursor = continues && asked.withLog() == withLog ? asked : SnapshotCursor.START;
    Optional<Integer> chunk = tail.flatMap(t -> t.after(reached, cursor));
    if (chunk.isPresent()) {
      return Optional.of(chunk(tail.orElseThrow(), chunk.get(), reached));
    }
    dropTail();
    long startNanos = System.nanoTime();
    Optional<Unpacked> read = readOrReport(reached, cursor);
    boolean compress =
        compression.shouldCompress(startNanos - returnedNanos, System.nanoTime() - startNanos);
    try {
      pacer.afterStep(startNanos);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    Optional<SnapshotPart> part = read.map(unpacked -> unpacked.pack(compress));
    returnedNanos = System.nanoTime();
    return part;
  }

  /// Reads a part in one transaction. If the database turns out to be corrupt, reports that to
  /// `IndexCorruption`, so that another server takes over sending the snapshot.
  private Optional<Unpacked> readOrReport(String reached, SnapshotCursor cursor) {
    try {
      return index.read(sqlite, indexed -> read(reached, cursor, indexed));
    } catch (DiskFailedException e) {
      index.corruption().onFailure(e);
      throw e;
    }
  }

  private Optional<Unpacked> read(String reached, SnapshotCursor asked, IndexRows indexed) {
    AppliedPoint now =
        sqlite
            .query("SELECT applied_index, applied_id, running_digest FROM state")
            .first(row ->
                new AppliedPoint(
                    row.getLong(1), row.getLong(2), HexFormat.of().formatHex(row.getBytes(3))))
            .orElseThrow();
    if (now.index() < asked.readIndex()) {
      return Optional.empty();
    }
    int schema = Schema.versionOf(sqlite);
    SnapshotCursor cursor = asked.schema() == schema ? asked : SnapshotCursor.START;
    boolean begins = cursor.equals(SnapshotCursor.START);
    long begunId = begins ? now.id() : cursor.begunId();
    RowBatch rows = new RowBatch(schema);
    // Make the receiver delete its rows after the cursor. It has such rows if an earlier transfer
    // of the tail was interrupted.
    appendedTables().forEach(table -> rows.deleteAfter(table, cursor.id()));
    rows.deleteAfter("copied_log", EntryId.indexOf(cursor.id()));
    long clearedHere = new ClearedRows(sqlite).prefix().upTo();
    long cleared = ClearedRanges.add(rows, sqlite, cursor, clearedHere);
    long bytesMax = steps * partBytes + partBytes * SLACK_PERCENT / 100;
    long upTo = cursor.id();
    int step = 0;
    do {
      long end = readStep(rows, indexed, cursor.id(), begunId, upTo, now.id());
      // Only the first step may exceed the limit, and is then compressed.
      upTo = (step == 0 || rows.bytes() <= bytesMax) ? end : upTo;
      rows.truncateAfter(upTo);
      step++;
    } while (upTo < now.id() && step < steps && rows.bytes() + rows.bytes() / step <= bytesMax);
    SnapshotCursor to =
        new SnapshotCursor(
            log.memberKey(),
            term,
            schema,
            begunId,
            upTo,
            now.index(),
            now.digest(),
            withLog,
            0,
            cleared);
    if (upTo < now.id() || cleared < clearedHere) {
      return Optional.of(
          compress -> part(reached, to, begins, false, rows.packed(compress ? 0 : bytesMax)));
    }
    LogPosition position = SnapshotState.of(sqlite).position();
    SnapshotTail chunks = new SnapshotTail(directory, space);
    SnapshotCursor base = to.atId(cursor.id()).atChunk(firstChunkNumber(asked));
    Tail made = new Tail(reached, begins, base, to, position, chunks);
    tail = Optional.of(made);
    addSmallTables(chunks, rows, log.summary(position.index()));
    return Optional.of(_ -> chunk(made, 0, reached));
  }

  /// Returns the tables whose rows are sent in the order of the commands.
  private List<String> appendedTables() {
    return tables(Tables.Kind.BY_MESSAGE, Tables.Kind.APPEND_ONLY, Tables.Kind.CLEARED);
  }

  /// Adds the changes of the commands after the id `after`, until one table has contributed
  /// `partBytes`. Returns the id up to which they are complete; later ones must be removed. Reading
  /// in steps limits how many rows of the other tables are read in vain.
  ///
  /// @param sent earlier parts had the messages up to this id
  /// @param begunId see [SnapshotCursor]
  private long readStep(
      RowBatch rows, IndexRows indexed, long sent, long begunId, long after, long appliedId) {
    long upTo = appliedId;
    for (String table : appendedTables()) {
      upTo = append(rows, indexed, table, rowsOf(table).with(after, upTo), upTo);
    }
    upTo = resendChanged(rows, indexed, sent, Math.max(begunId, after), upTo);
    return withLog ? appendLog(rows, EntryId.indexOf(after), upTo) : upTo;
  }

  /// Returns the number from which the chunks of a new tail are counted. An earlier tail of the
  /// same state may have been cut into other chunks, so its cursors must not match the new tail.
  /// The numbers therefore begin at a random distance after the one that the receiver has reached.
  private static int firstChunkNumber(SnapshotCursor reached) {
    int gap = ThreadLocalRandom.current().nextInt(CHUNK_GAP_MAX);
    return Math.floorMod(reached.chunk() + gap, CHUNK_NUMBERS);
  }

  /// Adds a table's rows to the batch until the size limit is reached, without splitting the rows
  /// of one command. Returns the id of the last command added, or `upTo` if all rows fit.
  private long append(
      RowBatch rows, IndexRows indexed, String table, PreparedQuery query, long upTo) {
    long enough = rows.bytes() + partBytes;
    long[] last = {NO_KEY};
    boolean[] cut = {false};
    RawRow.Reader<Boolean> adder =
        row -> {
          long id = row.integer(1);
          cut[0] = id != last[0] && rows.bytes() > enough;
          if (!cut[0]) {
            last[0] = id;
            add(rows, indexed, table, id, row);
          }
          return !cut[0];
        };
    query.visit(row -> RawRow.read(row, adder));
    return cut[0] ? last[0] : upTo;
  }

  /// Adds `row` to the batch. A row of the table `message` is verified against the index first.
  ///
  /// @param id the id of the command that created or changed the row
  private void add(RowBatch rows, IndexRows indexed, String table, long id, RawRow row)
      throws SQLException {
    if (table.equals("message")) {
      verifier.verify(
          indexed,
          row.integer(1),
          row.integer(LOW_COLUMN),
          row.integer(HIGH_COLUMN),
          row.integer(SEQ_COLUMN));
    }
    rows.add(table, id, row);
  }

  /// Adds to `rows` the log entries after index `copied`, which is the receiver's last entry. If
  /// this server has already compacted some of those entries away, the receiver's log would have a
  /// gap. The batch then first tells the receiver to delete the entries that it has. Returns the id
  /// of the last added entry, or `upTo` if no entry was added.
  private long appendLog(RowBatch rows, long copied, long upTo) {
    long last = EntryId.indexOf(upTo);
    long after = copied;
    List<LogEntry> entries = List.of();
    while (entries.isEmpty() && (after = Math.max(after, log.start().index())) < last) {
      entries = log.read(after + 1, (int) Math.min(last - after, Integer.MAX_VALUE), partBytes);
    }
    if (after > copied) {
      rows.deleteAfter("copied_log", NO_KEY);
    }
    long id = upTo;
    for (LogEntry entry : entries) {
      id = EntryId.of(entry.term(), entry.index());
      rows.add("copied_log", id, entry.index(), entry.term(), entry.command());
    }
    return id;
  }

  /// Adds the messages that have changed since they were sent. Returns the id of the last command
  /// whose changes were added, or `upTo` if all changes fit.
  ///
  /// @param sent the receiver has the messages up to this id
  /// @param after only changes by commands after this id are considered
  private long resendChanged(RowBatch rows, IndexRows indexed, long sent, long after, long upTo) {
    long enough = rows.bytes() + partBytes;
    Set<Long> resent = new HashSet<>();
    long[] last = {NO_KEY};
    boolean[] cut = {false};
    sqlite
        .query(
            "SELECT id, message FROM message_change WHERE id > ? AND id <= ? AND message <= ?"
                + " ORDER BY id")
        .with(after, upTo, sent)
        .visit(row -> {
          long id = row.getLong(1);
          cut[0] = id != last[0] && rows.bytes() > enough;
          if (!cut[0]) {
            last[0] = id;
            if (resent.add(row.getLong(2))) {
              resend(rows, indexed, id, row.getLong(2));
            }
          }
          return !cut[0];
        });
    return cut[0] ? last[0] : upTo;
  }

  private void resend(RowBatch rows, IndexRows indexed, long change, long id) {
    List<String> tables = tables(Tables.Kind.BY_MESSAGE);
    tables.forEach(table -> rows.delete(table, change, id));
    for (String table : tables) {
      sqlite
          .query("SELECT * FROM " + table + " WHERE " + Tables.keyOf(table) + " = ?")
          .with(id)
          .visit(row -> {
            RawRow.accept(row, raw -> add(rows, indexed, table, change, raw));
            return true;
          });
    }
  }

  /// Adds the chunks of the tail: first the rows in the batch `first`, then the tables that are
  /// copied as a whole, and finally the log summary.
  private void addSmallTables(SnapshotTail chunks, RowBatch first, LogSummary summary) {
    RowBatch[] rows = {first};
    tables(Tables.Kind.MUTABLE)
        .forEach(table -> {
          rows[0].deleteAfter(table, NO_KEY);
          sqlite
              .query("SELECT * FROM " + table)
              .visit(row -> {
                RawRow.accept(row, raw -> rows[0].add(table, 0, raw));
                if (rows[0].bytes() > CHUNK_TABLES * partBytes) {
                  chunks.add(rows[0].compressed());
                  rows[0] = new RowBatch(Schema.versionOf(sqlite));
                }
                return true;
              });
        });
    rows[0].deleteAfter("copied_summary", NO_KEY);
    rows[0].add("copied_summary", 0, 1, summary.encode());
    chunks.add(rows[0].compressed());
  }

  private SnapshotPart chunk(Tail of, int number, String reached) {
    int next = number + 1;
    boolean last = next == of.chunks().size();
    SnapshotCursor to = last ? of.end() : of.base().atChunk(of.base().chunk() + next);
    return part(reached, to, number == 0 && of.begins(), last, of.chunks().chunk(number));
  }

  private SnapshotPart part(
      String reached, SnapshotCursor to, boolean begins, boolean last, byte[] rows) {
    return new SnapshotPart(reached, to.toString(), begins ? to.schema() : 0, last, bytes, rows);
  }

  /// Frees the disk space used by the buffered last rows of the snapshot (`Tail`). Thread-safe.
  void releaseSpace() {
    tail.filter(t -> t.chunks().isOnDisk()).ifPresent(t -> t.chunks().close());
  }

  private void dropTail() {
    tail.ifPresent(t -> t.chunks().close());
    tail = Optional.empty();
  }

  @Override
  public void close() {
    onClosed.accept(this);
    dropTail();
    sqlite.close();
  }
}
