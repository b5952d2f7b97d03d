package holdfast.storage.index;

import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The write connection to `search.db`, the full-text index. The file may be deleted while the
/// server is stopped. Its commits are not fsynced: anything lost in a power failure is indexed
/// again.
public final class SearchFile implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(SearchFile.class);
  private static final int CACHE_KIB = 16 * 1024;

  /// A checkpoint runs when the write-ahead log is longer than this. The limit is low because a
  /// checkpoint cannot be throttled.
  private static final long WAL_PAGES_MAX = (2L << 20) / Schema.PAGE_BYTES;

  /// The approximate number of pages that one segment merge writes. It writes more if the posting
  /// list of a single word is longer, because a list is never split.
  private static final int MERGE_PAGES = 2;

  /// The number of similarly sized segments that are merged at a time (FTS5, `usermerge`). A higher
  /// value makes searches read more segments. A lower value rewrites each word more often.
  private static final int MERGE_SEGMENTS = 8;

  /// When a level has this many segments, FTS5 merges all of them at once, without throttling
  /// (FTS5, `crisismerge`). As long as the indexer keeps up, no level reaches this limit, because
  /// the fullest level is always merged first.
  private static final int SEGMENTS_MAX = 32;

  /// A `merge` command that changes fewer rows than this had nothing to merge (see the FTS5
  /// documentation).
  private static final long MERGE_CHANGES_MIN = 2;

  private final Sqlite sqlite;

  private SearchFile(Sqlite sqlite) {
    this.sqlite = sqlite;
  }

  /// Opens the search index. Replaces it with an empty one if it is missing or corrupt, has a
  /// different schema version, or belongs to another program or data directory.
  ///
  /// @param memberKey the identity of the data directory
  /// @param appliedId the id of the last command that the main database has applied
  public static SearchFile open(Path file, String memberKey, long appliedId) throws IOException {
    if (Files.exists(file)) {
      try {
        return openExisting(file, memberKey, appliedId);
      } catch (StoreException | DiskFailedException e) {
        // If the disk has failed, creating the new file will fail, too.
        log.warn("rebuilding the search index: {}", e.getMessage());
      }
    }
    DataDirectory.delete(file);
    DataDirectory.create(file);
    Sqlite sqlite = openToWrite(file);
    try {
      sqlite.inTransaction(() -> create(sqlite, memberKey));
      return new SearchFile(sqlite);
    } catch (RuntimeException e) {
      sqlite.close();
      throw e;
    }
  }

  private static SearchFile openExisting(Path file, String memberKey, long appliedId)
      throws StoreException {
    Sqlite sqlite = openToWrite(file);
    try {
      if (sqlite.number("PRAGMA user_version") != Schema.SEARCH.version()
          || sqlite
                  .query("SELECT count(*) FROM searched WHERE member_key = ?")
                  .set(1, memberKey)
                  .number()
              == 0) {
        throw StoreException.rejected(
            file + " has a different schema version, or belongs to another data directory");
      }
      Schema.SEARCH.checkDefinitions(sqlite);
      if (file.toFile().length() <= Sqlite.CHECKED_BYTES_MAX) {
        sqlite.checkPages();
      }
      // After a power failure, the index may be ahead of the main database. Index the messages
      // after `appliedId` again, because their content may differ when they are reapplied.
      sqlite
          .query("UPDATE searched SET id = ?1, has_removed = 1 WHERE id > ?1")
          .with(appliedId)
          .update();
      return new SearchFile(sqlite);
    } catch (StoreException | RuntimeException e) {
      sqlite.close();
      throw e;
    }
  }

  private static void create(Sqlite sqlite, String memberKey) {
    Schema.SEARCH.create(sqlite);
    sqlite
        .query("INSERT INTO searched(one, id, member_key) VALUES (1, 0, ?)")
        .set(1, memberKey)
        .update();
    // By default, FTS5 merges whenever words are added, for as long as it sees fit. The indexer
    // merges in small steps instead.
    command(sqlite, "automerge", 0);
    command(sqlite, "usermerge", MERGE_SEGMENTS);
    command(sqlite, "crisismerge", SEGMENTS_MAX);
  }

  private static void command(Sqlite sqlite, String name, int value) {
    sqlite
        .query("INSERT INTO message_words(message_words, rank) VALUES (?, ?)")
        .set(1, name)
        .set(2, value)
        .update();
  }

  private static Sqlite openToWrite(Path file) {
    return Sqlite.open(file, CACHE_KIB, "journal_mode=WAL", "synchronous=NORMAL");
  }

  Path file() {
    return sqlite.file();
  }

  /// Returns the id up to which all commands are indexed.
  long searchedId() {
    return sqlite.query("SELECT id FROM searched").number();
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

  /// Records that the words of a message were replaced or removed. FTS5 only marks them as deleted,
  /// and keeps them until their segment is merged.
  void markRemovedWords() {
    sqlite.query("UPDATE searched SET has_removed = 1").update();
  }

  boolean hasRemovedWords() {
    return sqlite.query("SELECT has_removed FROM searched").number() != 0;
  }

  /// Starts to merge all segments into one, which omits the removed words. [#mergeSegments]
  /// continues the merge, even after a restart.
  void eraseRemovedWords() {
    sqlite.inTransaction(() -> {
      command(sqlite, "merge", -MERGE_PAGES);
      sqlite.query("UPDATE searched SET has_removed = 0").update();
    });
  }

  /// See `Sqlite.tryTruncateWal`.
  boolean tryTruncateWal() {
    return sqlite.tryTruncateWal();
  }

  /// Returns the size of the pages in use.
  long bytes() {
    long pages = sqlite.number("PRAGMA page_count") - sqlite.number("PRAGMA freelist_count");
    return pages * Schema.PAGE_BYTES;
  }

  /// Advances the id up to which all messages are searchable. Call it last in the transaction that
  /// adds their words, because it makes FTS5 flush the buffered words as a new segment.
  void moveSearchedId(long upToId) {
    sqlite.query("UPDATE searched SET id = ?").with(upToId).update();
  }

  /// Merges some of the segments created by adding words, so that searches read fewer segments.
  /// Returns false if there was nothing to merge.
  boolean mergeSegments() {
    PreparedQuery totalChanges = sqlite.query("SELECT total_changes()");
    long before = totalChanges.number();
    command(sqlite, "merge", MERGE_PAGES);
    return totalChanges.number() - before >= MERGE_CHANGES_MIN;
  }

  void inTransaction(Runnable work) {
    sqlite.inTransaction(work);
  }

  /// Runs a checkpoint if the write-ahead log is long. No other connection writes to this file, so
  /// the checkpoint can reach the end of the log, and SQLite can reset it.
  void checkpointIfLong() {
    if (sqlite.checkpoint(Sqlite.CheckpointMode.NOOP).pages() > WAL_PAGES_MAX) {
      sqlite.checkpoint(Sqlite.CheckpointMode.PASSIVE);
    }
  }

  /// Deletes the index at `file` if `failure` reports it as corrupt, so that the next startup
  /// rebuilds the index. Until then, open connections continue to use the deleted file.
  public static void deleteIfCorrupt(Path file, DiskFailedException failure) {
    if (failure.corruptFile().equals(Optional.of(file))) {
      try {
        DataDirectory.delete(file);
        log.warn("{} is corrupt and will be rebuilt at the next startup", file);
      } catch (IOException e) {
        log.error(
            "{} is corrupt and cannot be deleted: delete it manually before restarting", file, e);
      }
    }
  }

  @Override
  public void close() {
    sqlite.close();
  }
}
