package holdfast.storage;

import holdfast.chat.Command.WriteCodec;
import holdfast.chat.RunningDigest;
import holdfast.replication.log.Membership.MembershipReader;
import holdfast.storage.log.RedoRecovery;
import holdfast.storage.snapshot.SnapshotInstall;
import holdfast.storage.snapshot.Snapshots;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskCondition;
import holdfast.storage.sqlite.DiskCondition.Ballast;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.MainFile;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.SpareRoom;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import holdfast.storage.sqlite.StoreException.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The opened files of a data directory: the directory is locked, the database has every step of
/// the redo log, and a received snapshot is installed.
///
/// @param main the connection that writes
/// @param toClose everything that is open, the last one first
record StoreFiles(
    DataDirectory data,
    MainFile mainFile,
    Sqlite main,
    String memberKey,
    Deque<AutoCloseable> toClose) {
  private static final Logger log = LoggerFactory.getLogger(StoreFiles.class);
  private static final int MAIN_CACHE_KIB = 16 * 1024;

  /// Makes a store of opened files.
  @FunctionalInterface
  interface Use {
    SqliteStore with(StoreFiles files) throws IOException, StoreException;
  }

  /// Opens the directory, or creates it if it is missing. Closes everything if `use` fails.
  static SqliteStore open(Path directory, MembershipReader memberships, WriteCodec writes, Use use)
      throws StoreException {
    SqliteStore store;
    try {
      store = tryOpen(directory, memberships, writes, use);
    } catch (StoreException e) {
      if (!isFull(directory, e)) {
        throw e;
      }
      if (!Ballast.drop(directory)) {
        throw new StoreException(
            Kind.DISK,
            "the disk of data directory %s is full: make room, and start the server again (%s)"
                .formatted(directory, e.getCause().getMessage()),
            e);
      }
      store = tryOpen(directory, memberships, writes, use);
    }
    Ballast.create(directory);
    return store;
  }

  /// Whether the directory could not be opened because its disk, or a quota, is full.
  static boolean isFull(Path directory, StoreException failure) {
    return failure.getCause() instanceof DiskFullException
        || (failure.getCause() instanceof IOException cause
            && DiskCondition.isFull(directory, cause));
  }

  private static SqliteStore tryOpen(
      Path directory, MembershipReader memberships, WriteCodec writes, Use use)
      throws StoreException {
    Deque<AutoCloseable> opened = new ArrayDeque<>();
    boolean complete = false;
    try {
      DataDirectory data = DataDirectory.lockOwn(directory);
      opened.push(data);
      SqliteStore store = use.with(open(data, memberships, writes, opened));
      complete = true;
      return store;
    } catch (DiskFailedException e) {
      if (e.damagedFile().isPresent()) {
        throw DataDirectory.damaged(e.damagedFile().get(), e.getMessage());
      }
      throw unusable(directory, e);
    } catch (DiskFullException | IOException e) {
      throw unusable(directory, e);
    } finally {
      if (!complete) {
        closeAll(opened);
      }
    }
  }

  private static StoreException unusable(Path directory, Exception cause) {
    return new StoreException(
        Kind.DISK,
        "data directory %s cannot be used: %s".formatted(directory, cause.getMessage()),
        cause);
  }

  private static StoreFiles open(
      DataDirectory data,
      MembershipReader memberships,
      WriteCodec writes,
      Deque<AutoCloseable> opened)
      throws StoreException, IOException {
    Snapshots.tidy(data, new SpareRoom(data.directory()));
    data.prepareMain();
    try (Sqlite main = Sqlite.open(data.main(), MAIN_CACHE_KIB)) {
      MainTables.prepare(data, main);
      RedoRecovery.run(data, main, memberships);
    }
    SnapshotInstall.runIfReady(data, writes);
    MainFile file = data.mainFile();
    opened.push(file);
    Sqlite main = Sqlite.open(data.main(), MAIN_CACHE_KIB);
    opened.push(main);
    return new StoreFiles(data, file, main, MainTables.prepare(data, main), opened);
  }

  static void closeAll(Deque<AutoCloseable> opened) {
    while (!opened.isEmpty()) {
      try {
        opened.pop().close();
      } catch (Exception e) {
        // The others must still be closed, the lock last.
        log.warn("failed to close a part of the data directory", e);
      }
    }
  }

  /// Creates and upgrades the tables of `holdfast.db`.
  private static final class MainTables {
    private MainTables() {}

    /// Creates the tables of a new database, or upgrades those of an old version. Returns the
    /// member key.
    static String prepare(DataDirectory data, Sqlite main) throws StoreException, IOException {
      if (Schema.isEmpty(main)) {
        main.run("PRAGMA page_size=" + Schema.PAGE_BYTES);
        // One transaction, so that a crash leaves either a directory with an identity or an empty
        // one.
        main.run("PRAGMA synchronous=FULL");
        main.run("BEGIN IMMEDIATE");
        Schema.MAIN.create(main);
        insertFirstRows(main);
        main.run("COMMIT");
        data.sync();
      } else {
        main.run("PRAGMA synchronous=FULL");
        Schema.MAIN.upgrade(main, data.main());
      }
      main.run("PRAGMA journal_mode=WAL");
      return main.prepare("SELECT member_key FROM identity")
          .first(row -> row.getString(1))
          .orElseThrow(
              () -> new DiskFailedException(data.main(), "the directory has no member key"));
    }

    private static void insertFirstRows(Sqlite main) {
      main.prepare("INSERT INTO identity VALUES (1, ?)")
          .set(1, DataDirectory.newMemberKey())
          .update();
      main.run("INSERT INTO hard_state VALUES (1, 0, 0)");
      main.run("INSERT INTO log_start VALUES (1, 0, 0)");
      main.prepare(
              "INSERT INTO state(one, applied_index, applied_id, running_digest, time, cluster_id,"
                  + " token_key) VALUES (1, 0, 0, ?, 0, '', x'')")
          .set(1, new byte[RunningDigest.BYTES])
          .update();
    }
  }
}
