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

/// The writing connection to `search.db`, the full-text index. The file may be deleted while the
/// server is stopped. Its commits are not synced: what a power failure takes is indexed again.
public final class SearchFile implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(SearchFile.class);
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

  private final Sqlite sqlite;

  private SearchFile(Sqlite sqlite) {
    this.sqlite = sqlite;
  }

  /// Opens the file of the directory `memberKey`, whose database has applied everything up to
  /// `appliedId`. Replaces it by an empty one if it is missing or damaged, or belongs to another
  /// program, version or directory.
  public static SearchFile open(Path file, String memberKey, long appliedId) throws IOException {
    if (Files.exists(file)) {
      try {
        return openExisting(file, memberKey, appliedId);
      } catch (StoreException | DiskFailedException e) {
        // If the disk is at fault, creating the new one will fail, too.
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
        throw StoreException.refused(file + " belongs to another version or data directory");
      }
      Schema.SEARCH.checkDefinitions(sqlite);
      if (file.toFile().length() <= Sqlite.CHECKED_BYTES_MAX) {
        sqlite.checkPages();
      }
      // Messages that a power failure took come again, possibly with other content.
      sqlite.query("UPDATE searched SET id = ?1 WHERE id > ?1").with(appliedId).update();
      return new SearchFile(sqlite);
    } catch (StoreException | RuntimeException e) {
      sqlite.close();
      throw e;
    }
  }

  private static void create(Sqlite sqlite, String memberKey) {
    Schema.SEARCH.create(sqlite);
    sqlite.query("INSERT INTO searched VALUES (1, 0, ?)").set(1, memberKey).update();
    // FTS5 would merge whenever words are added, as much as it considers right. Here it merges a
    // little at a time.
    command(sqlite, "automerge", 0);
    command(sqlite, "usermerge", WORDS_SEGMENTS);
    command(sqlite, "crisismerge", WORDS_SEGMENTS_MAX);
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

  /// Everything up to this id is in the full-text index.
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

  /// Moves the point up to which all messages are searchable. Called at the end of the transaction
  /// that adds their words, because FTS5 then writes the collected words as a new segment.
  void moveSearchedId(long upToId) {
    sqlite.query("UPDATE searched SET id = ?").with(upToId).update();
  }

  /// Merges some of the segments created by adding words, so that a search reads fewer. Returns
  /// false if there was nothing to merge.
  boolean mergeWords() {
    PreparedQuery changesEver = sqlite.query("SELECT total_changes()");
    long before = changesEver.number();
    command(sqlite, "merge", WORDS_PAGES);
    return changesEver.number() - before >= WORDS_MERGED_MIN;
  }

  void inTransaction(Runnable work) {
    sqlite.inTransaction(work);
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
}
