package holdfast.storage;

import holdfast.chat.SearchQuery;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Timelines;
import holdfast.storage.chat.ChatRows;
import holdfast.storage.chat.ConversationReads;
import holdfast.storage.chat.ExportReads;
import holdfast.storage.chat.ExportReads.ExportPage;
import holdfast.storage.chat.FileRows;
import holdfast.storage.chat.ListReads;
import holdfast.storage.chat.MissedEventsScan;
import holdfast.storage.chat.MissedEventsScan.MissedEvents;
import holdfast.storage.chat.PushReads;
import holdfast.storage.chat.SearchReads;
import holdfast.storage.chat.SearchReads.SearchPage;
import holdfast.storage.index.IndexFile;
import holdfast.storage.index.IndexRows;
import holdfast.storage.index.Memtable;
import holdfast.storage.index.MemtableList;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.Sqlite;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// The read-only connections of one reading thread, one to each database file, with their prepared
/// statements.
final class ReadConnection implements AutoCloseable {
  private static final int MAIN_CACHE_KIB = 8 * 1024;
  private static final int INDEX_CACHE_KIB = 8 * 1024;

  private final Sqlite main;
  private final Sqlite index;
  private final MemtableList memtableList;
  private final PreparedQuery beginMain;
  private final PreparedQuery beginIndex;
  private final PreparedQuery endMain;
  private final PreparedQuery endIndex;
  private final ChatRows rows;
  private final IndexRows indexRows;
  private final ConversationReads conversations;
  private final ListReads lists;
  private final MissedEventsScan missed;
  private final SearchReads search;
  private final ExportReads export;
  private final FileRows files;
  private final PushReads push;

  ReadConnection(DataDirectory directory, MemtableList memtableList, int rowsPerConversation) {
    this.memtableList = memtableList;
    main = Sqlite.openToRead(directory.main(), MAIN_CACHE_KIB);
    index = Sqlite.openToRead(directory.index(), INDEX_CACHE_KIB);
    beginMain = main.prepare("BEGIN");
    beginIndex = index.prepare("BEGIN");
    endMain = main.prepare("COMMIT");
    endIndex = index.prepare("COMMIT");
    rows = new ChatRows(main);
    indexRows = new IndexRows(index);
    conversations = new ConversationReads(main, rows, indexRows, beginMain, endMain);
    lists = new ListReads(main);
    missed = new MissedEventsScan(main, rows, rowsPerConversation);
    search = new SearchReads(main, index, rows);
    export = new ExportReads(main);
    files = new FileRows(main);
    push = new PushReads(main);
  }

  /// Rows of the main file by key. Each look-up is one statement, so it needs no snapshot.
  ChatRows rows() {
    return rows;
  }

  /// Reads a consistent state of memtables, index and main file. They are taken in that order, for
  /// the reasons given in `MemtableList`.
  <T> T snapshot(Function<ConversationReads, T> work) {
    try {
      Optional<T> done = Optional.empty();
      while (done.isEmpty()) {
        List<Memtable> memtables = memtableList.tables();
        done =
            PreparedQuery.inTransaction(
                beginIndex,
                endIndex,
                () ->
                    indexIsBehind(memtables)
                        ? Optional.of(work.apply(conversations.withTail(memtables)))
                        : Optional.empty());
      }
      return done.get();
    } catch (DiskFailedException e) {
      IndexFile.condemnIfDamaged(index.file(), e);
      throw e;
    }
  }

  /// Starts the index's snapshot, and returns whether it is older than everything that may still be
  /// added to `memtables`. If this thread was suspended long enough between the two for the last
  /// memtable to be merged, the index has newer rows of a conversation than `memtables`, and rows
  /// in between would be missing.
  private boolean indexIsBehind(List<Memtable> memtables) {
    indexRows.fixSnapshot();
    return memtableList.tables().contains(memtables.getLast());
  }

  /// See `Reads.search`. The main file comes last, so that it has everything that the index refers
  /// to.
  SearchPage search(
      long account,
      SearchQuery query,
      Optional<ConversationId> conversation,
      long before,
      int limit) {
    try {
      return PreparedQuery.inTransaction(
          beginIndex,
          endIndex,
          () -> {
            indexRows.fixSnapshot();
            return PreparedQuery.inTransaction(
                beginMain,
                endMain,
                () -> search.search(account, query, conversation, before, limit));
          });
    } catch (DiskFailedException e) {
      IndexFile.condemnIfDamaged(index.file(), e);
      throw e;
    }
  }

  /// Searches the events that an account has missed, in one snapshot.
  MissedEvents missed(
      long account, long afterId, int afterPart, long upToId, int limit, Timelines timelines) {
    return snapshot(reads ->
        PreparedQuery.inTransaction(
            beginMain,
            endMain,
            () -> missed.scan(reads, account, afterId, afterPart, upToId, limit, timelines)));
  }

  /// See `Reads.exported`. Reads one snapshot of the main file.
  ExportPage exported(long account, long afterId, int limit) {
    return PreparedQuery.inTransaction(
        beginMain, endMain, () -> export.exported(account, afterId, limit));
  }

  FileRows files() {
    return files;
  }

  PushReads push() {
    return push;
  }

  ListReads lists() {
    return lists;
  }

  @Override
  public void close() {
    try (main) {
      index.close();
    }
  }
}
