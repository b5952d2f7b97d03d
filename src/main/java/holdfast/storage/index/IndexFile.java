package holdfast.storage.index;

import holdfast.chat.model.ConversationId;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The writing connection to `index.db`, which can be rebuilt from the main file's rows. Its
/// commits are not synced: after a power failure it lacks the latest ones, and the rows after its
/// merge point are merged again.
public final class IndexFile implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(IndexFile.class);
  private static final int CACHE_KIB = 16 * 1024;

  /// The write-ahead log is copied into the file when it is longer than this. It is copied in one
  /// piece, which occupies a processor for that time.
  private static final long WAL_PAGES_MAX = (2L << 20) / Schema.PAGE_BYTES;

  /// The approximate number of pages that one merge of words writes. It is more if the list of a
  /// single word is longer, because a list is not split.
  private static final int WORDS_PAGES = 2;

  /// The number of segments of similar size that are merged into one. With more, searches read more
  /// segments; with fewer, words are written more often (FTS5, `usermerge`).
  private static final int WORDS_SEGMENTS = 8;

  /// From this number of segments on, FTS5 merges all of them at once, regardless of waiting
  /// threads. That never happens if merging keeps up, because the size with the most segments is
  /// merged next (FTS5, `crisismerge`).
  private static final int WORDS_SEGMENTS_MAX = 32;

  /// If a merge changed fewer rows than this, there was nothing to merge (FTS5, `merge`).
  private static final long WORDS_MERGED_MIN = 2;

  private final Path file;
  private final Sqlite sqlite;
  private final PreparedQuery mergeWords;

  private IndexFile(Path file, Sqlite sqlite) {
    this.file = file;
    this.sqlite = sqlite;
    // FTS5 would merge whenever words are added, as much as it considers right. Here it merges a
    // little at a time.
    configureWords(sqlite, "automerge", 0);
    configureWords(sqlite, "usermerge", WORDS_SEGMENTS);
    configureWords(sqlite, "crisismerge", WORDS_SEGMENTS_MAX);
    mergeWords =
        sqlite.prepare(
            "INSERT INTO message_words(message_words, rank) VALUES ('merge', %d)"
                .formatted(WORDS_PAGES));
  }

  private static void configureWords(Sqlite sqlite, String option, int value) {
    sqlite.run(
        "INSERT INTO message_words(message_words, rank) VALUES ('%s', %d)"
            .formatted(option, value));
  }

  /// Opens the index of the directory `memberKey`, whose main file has applied everything up to
  /// `appliedId`. An older version is upgraded. The index is replaced by an empty one if it is
  /// missing or damaged, belongs to another program, version or directory, or is ahead of the main
  /// file.
  public static IndexFile open(DataDirectory directory, String memberKey, long appliedId)
      throws IOException, StoreException {
    Path file = directory.index();
    if (Files.exists(file)) {
      Optional<String> useless = whyUseless(file, memberKey, appliedId);
      if (useless.isEmpty()) {
        Sqlite sqlite = openToWrite(file);
        Schema.INDEX.upgrade(sqlite, file);
        // Messages lost by a power failure or a restored database come again, possibly with other
        // content.
        sqlite.run(
            "UPDATE merge_point SET searched_id = min(searched_id, %d)".formatted(appliedId));
        sqlite.run("DELETE FROM request_block WHERE last_id > " + appliedId);
        return new IndexFile(file, sqlite);
      }
      log.warn("{} {}: rebuilding it from the messages", file, useless.get());
    }
    return create(file, memberKey);
  }

  /// Creates an empty index, replacing any existing one.
  public static IndexFile create(Path file, String memberKey) throws IOException {
    DataDirectory.delete(file);
    DataDirectory.create(file);
    Sqlite sqlite = openToWrite(file);
    sqlite.run("BEGIN IMMEDIATE");
    Schema.INDEX.create(sqlite);
    sqlite
        .prepare("INSERT INTO merge_point(one, id, member_key, searched_id) VALUES (1, 0, ?, 0)")
        .set(1, memberKey)
        .update();
    sqlite.run("COMMIT");
    return new IndexFile(file, sqlite);
  }

  private static Sqlite openToWrite(Path file) {
    return Sqlite.open(file, CACHE_KIB, "journal_mode=WAL", "synchronous=NORMAL");
  }

  private static Optional<String> whyUseless(Path file, String memberKey, long appliedId) {
    try (Sqlite sqlite = Sqlite.openToRead(file, CACHE_KIB)) {
      Schema.INDEX.verifyKnown(sqlite, file);
      String madeFor =
          sqlite
              .prepare("SELECT member_key FROM merge_point")
              .first(row -> row.getString(1))
              .orElse("");
      if (!madeFor.equals(memberKey)) {
        return Optional.of("belongs to another data directory");
      }
      return sqlite.number("SELECT id FROM merge_point") > appliedId
          ? Optional.of("is ahead of the messages after a power failure")
          : Optional.empty();
    } catch (StoreException e) {
      return Optional.of("is of a newer version or another program");
    } catch (DiskFailedException e) {
      // An unreadable index is replaced. If the disk is at fault, creating the new one will fail,
      // too.
      return Optional.of("cannot be read (" + e.getMessage() + ")");
    }
  }

  Path file() {
    return file;
  }

  /// Everything up to this id is merged.
  long mergePoint() {
    return sqlite.query("SELECT id FROM merge_point").number();
  }

  /// The id of this message according to the index.
  Optional<Long> idOf(ConversationId conversation, long seq) {
    List<Long> found = new ArrayList<>();
    sqlite
        .query(
            "SELECT first_seq, ids FROM message_index WHERE low = ? AND high = ? AND first_seq <= ?"
                + " ORDER BY first_seq DESC LIMIT 1")
        .with(conversation.low(), conversation.high(), seq)
        .visit(row -> {
          PackedIds.unpack(row.getBytes(2), row.getLong(1), seq, seq, found);
          return true;
        });
    return found.stream().findFirst();
  }

  /// Everything up to this id is in the full-text index.
  long searchedId() {
    return sqlite.query("SELECT searched_id FROM merge_point").number();
  }

  /// Sets the words of a message; an empty text removes them.
  void putWords(long message, String words) {
    if (words.isEmpty()) {
      sqlite.query("DELETE FROM message_words WHERE rowid = ?").with(message).update();
    } else {
      sqlite
          .query("INSERT OR REPLACE INTO message_words(rowid, words) VALUES (?, ?)")
          .set(1, message)
          .set(2, words)
          .update();
    }
  }

  /// Forgets where the messages of a conversation are that were purged, up to `seq`. Some before it
  /// stay: ids are packed.
  void dropMessages(ConversationId conversation, long seq) {
    sqlite
        .query(
            "DELETE FROM message_index WHERE low = ?1 AND high = ?2 AND first_seq <"
                + " (SELECT max(first_seq) FROM message_index"
                + " WHERE low = ?1 AND high = ?2 AND first_seq <= ?3)")
        .with(conversation.low(), conversation.high(), seq)
        .update();
  }

  /// Moves the point up to which all messages are searchable. Called at the end of the transaction
  /// that adds their words, because FTS5 then writes the collected words as a new segment.
  void moveSearchedId(long upToId) {
    sqlite.query("UPDATE merge_point SET searched_id = ?").with(upToId).update();
  }

  /// Merges some of the segments created by adding words, so that a search reads fewer. Returns
  /// false if there was nothing to merge.
  boolean mergeWords() {
    PreparedQuery changesEver = sqlite.query("SELECT total_changes()");
    long before = changesEver.number();
    mergeWords.update();
    return changesEver.number() - before >= WORDS_MERGED_MIN;
  }

  /// Stores a block of requests, and deletes all but the newest `blocksKept`.
  void putRequests(RequestBlock block, int blocksKept) {
    inTransaction(() -> {
      sqlite
          .query(
              "INSERT OR REPLACE INTO request_block(last_id, after_id, checksum, requests)"
                  + " VALUES (?, ?, ?, ?)")
          .with(block.lastId(), block.afterId(), block.checksum())
          .set(4, block.bytes())
          .update();
      sqlite
          .query(
              "DELETE FROM request_block WHERE last_id <= (SELECT last_id FROM request_block"
                  + " ORDER BY last_id DESC LIMIT 1 OFFSET ?)")
          .with(blocksKept)
          .update();
    });
  }

  /// The ranges of the newest blocks, at most `count`, newest first.
  List<RequestBlock.Span> requestSpans(int count) {
    return sqlite
        .query("SELECT after_id, last_id FROM request_block ORDER BY last_id DESC LIMIT ?")
        .with(count)
        .list(row -> new RequestBlock.Span(row.getLong(1), row.getLong(2)));
  }

  /// Runs `work` in a transaction, which is rolled back if it throws.
  void inTransaction(Runnable work) {
    sqlite.begin();
    try {
      work.run();
      sqlite.run("COMMIT");
    } catch (RuntimeException e) {
      sqlite.rollBack();
      throw e;
    }
  }

  /// Merges a full memtable in one transaction and moves the merge point to `upToId`. Rows are
  /// written in the order of the index, so that each of its pages is written once. Calls `breathe`
  /// wherever the work can be interrupted.
  void merge(Memtable memtable, long upToId, Runnable breathe) {
    inTransaction(() -> {
      for (Map.Entry<ConversationId, Memtable.Run> entry : memtable.sortedRuns().entrySet()) {
        addRun(entry.getKey(), entry.getValue());
        breathe.run();
      }
      for (Map.Entry<Long, Set<ConversationId>> entry : memtable.sortedStarted().entrySet()) {
        List<ConversationId> sorted = entry.getValue().stream().sorted().toList();
        for (ConversationId conversation : sorted) {
          sqlite
              .query("INSERT INTO account_conversation(account, low, high) VALUES (?, ?, ?)")
              .with(entry.getKey(), conversation.low(), conversation.high())
              .update();
          breathe.run();
        }
      }
      for (Map.Entry<Memtable.ReadKey, Long> entry : memtable.sortedReads().entrySet()) {
        Memtable.ReadKey key = entry.getKey();
        sqlite
            .query(
                "INSERT INTO read_position(account, low, high, seq) VALUES (?, ?, ?, ?)"
                    + " ON CONFLICT DO UPDATE SET seq = max(seq, excluded.seq)")
            .with(
                key.account(),
                key.conversation().low(),
                key.conversation().high(),
                entry.getValue())
            .update();
        breathe.run();
      }
      sqlite.query("UPDATE merge_point SET id = ?").with(upToId).update();
    });
  }

  private void addRun(ConversationId conversation, Memtable.Run run) {
    for (int from = 0; from < run.count(); from += PackedIds.IDS_MAX) {
      int count = Math.min(PackedIds.IDS_MAX, run.count() - from);
      sqlite
          .query("INSERT INTO message_index(low, high, first_seq, ids) VALUES (?, ?, ?, ?)")
          .with(conversation.low(), conversation.high(), run.firstSeq() + from)
          .set(4, PackedIds.pack(run.ids(), from, count))
          .update();
    }
    sqlite
        .query("INSERT OR REPLACE INTO head(low, high, last_seq, last_id) VALUES (?, ?, ?, ?)")
        .with(conversation.low(), conversation.high(), run.lastSeq(), run.lastId())
        .update();
  }

  /// Copies the write-ahead log into the file if it is long, and returns whether it was. This is
  /// the only writer, so SQLite then reuses the log from its beginning.
  boolean checkpointIfLong() {
    Sqlite.WalState wal = sqlite.checkpoint(Sqlite.CheckpointMode.NOOP);
    boolean isLong = wal.pages() > WAL_PAGES_MAX;
    if (isLong) {
      sqlite.checkpoint(Sqlite.CheckpointMode.PASSIVE);
    }
    return isLong;
  }

  /// If `failure` reports that the index at `file` is damaged, deletes the file, so that the next
  /// start rebuilds it. Open connections continue to use it until then.
  public static void condemnIfDamaged(Path file, DiskFailedException failure) {
    if (failure.damagedFile().equals(Optional.of(file))) {
      try {
        DataDirectory.delete(file);
        log.warn("{} is damaged: the next start will rebuild it", file);
      } catch (IOException e) {
        log.error("{} is damaged and cannot be deleted: delete it before the next start", file, e);
      }
    }
  }

  @Override
  public void close() {
    sqlite.close();
  }

  /// The ids of consecutive messages of one conversation, as stored in a row of the index: eight
  /// bytes each, big-endian. The seq of the first one is in another column. The rows of a
  /// conversation have no gaps and never change.
  static final class PackedIds {
    /// The maximum number of ids in one row, which a look-up of a single id must read.
    static final int IDS_MAX = 128;

    private PackedIds() {}

    /// Packs `count` ids, starting with `ids[from]`.
    static byte[] pack(long[] ids, int from, int count) {
      ByteBuffer packed = ByteBuffer.allocate(count * Long.BYTES);
      for (int i = from; i < from + count; i++) {
        packed.putLong(ids[i]);
      }
      return packed.array();
    }

    /// Adds to `found` the ids of the messages `from` to `to` (seqs) that are in the row starting
    /// with `firstSeq`.
    static void unpack(byte[] packed, long firstSeq, long from, long to, List<Long> found) {
      ByteBuffer ids = ByteBuffer.wrap(packed);
      long lastSeq = firstSeq + packed.length / Long.BYTES - 1;
      for (long seq = Math.max(from, firstSeq); seq <= Math.min(to, lastSeq); seq++) {
        found.add(ids.getLong((int) (seq - firstSeq) * Long.BYTES));
      }
    }
  }
}
