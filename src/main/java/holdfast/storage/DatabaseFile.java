package holdfast.storage;

import holdfast.chat.RunningDigest;
import holdfast.storage.log.LogFiles;
import holdfast.storage.log.LogRepair;
import holdfast.storage.snapshot.DatabaseTrust;
import holdfast.storage.snapshot.SnapshotState;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Checks `holdfast.db` at the start. A database that is missing, damaged or older than the log is
/// replaced by an empty one: the log fills it again if it has all entries, or else a snapshot does.
public final class DatabaseFile {
  private static final Logger log = LoggerFactory.getLogger(DatabaseFile.class);
  private static final int CACHE_KIB = 1024;

  /// A database up to this size is read completely at each start. Damage in a larger one is found
  /// in the background.
  private static final long CHECKED_BYTES_MAX = 32L << 20;

  /// A file with this suffix says that a running server found its database damaged.
  private static final String CONDEMNED = "-damaged";

  // The database header: sqlite.org/fileformat.html, §1.3.
  private static final int HEADER_BYTES = 100;
  private static final int WRITE_VERSION_AT = 18;
  private static final int WRITE_VERSION_MAX = 2;
  private static final int SCHEMA_FORMAT_AT = 44;
  private static final int SCHEMA_FORMAT_MAX = 4;

  private DatabaseFile() {}

  /// Has the next start put the database aside, if `failure` says that it is damaged. Returns
  /// whether it will.
  public static boolean condemnIfDamaged(DiskFailedException failure) {
    Path file = failure.damagedFile().orElse(Path.of(""));
    if (!file.endsWith(DataDirectory.MAIN)) {
      return false;
    }
    try {
      Files.writeString(DataDirectory.besides(file, CONDEMNED), failure.getMessage());
      return true;
    } catch (IOException e) {
      failure.addSuppressed(e);
      return false;
    }
  }

  /// Refuses a database without a log: its server has lost its votes.
  static void requireNone(DataDirectory data) throws IOException, StoreException {
    if (Files.exists(data.main()) && Files.size(data.main()) > 0) {
      try (Sqlite main = Sqlite.openUntouched(data.main(), CACHE_KIB)) {
        Schema.MAIN.verifyKnown(main, data.main());
      } catch (DiskFailedException e) {
        log.debug("the database is damaged, too", e);
      }
    } else if (!Files.exists(DataDirectory.besides(data.main(), "-wal"))) {
      return;
    }
    throw DataDirectory.damaged(data.file(DataDirectory.LOG), "it is missing");
  }

  /// Leaves a readable database of the present version, without a write-ahead log.
  static void prepare(DataDirectory data) throws IOException, StoreException {
    Path condemned = DataDirectory.besides(data.main(), CONDEMNED);
    if (Files.exists(condemned)) {
      replace(data, "is damaged (%s)".formatted(Files.readString(condemned)));
      Files.delete(condemned);
    } else if (!Files.exists(data.main())) {
      replace(data, "is missing");
    }
    try {
      createOrCheck(data);
    } catch (DiskFailedException e) {
      if (e.damagedFile().isEmpty()) {
        throw e;
      }
      replace(data, "is damaged (%s)".formatted(e.getMessage().replace(data.main() + ": ", "")));
      createOrCheck(data);
    }
  }

  private static void createOrCheck(DataDirectory data) throws IOException, StoreException {
    checkHeader(data.main());
    try (Sqlite main = Sqlite.open(data.main(), CACHE_KIB, "synchronous=FULL")) {
      if (Schema.isEmpty(main)) {
        main.run("PRAGMA page_size=" + Schema.PAGE_BYTES);
        main.inTransaction(() -> {
          Schema.MAIN.create(main);
          main.prepare("INSERT INTO state(one, running_digest) VALUES (1, ?)")
              .set(1, new byte[RunningDigest.BYTES])
              .update();
        });
      }
      Schema.MAIN.upgrade(main, data.main());
      if (Files.size(data.main()) <= CHECKED_BYTES_MAX) {
        main.checkPages();
      }
      SnapshotState _ = SnapshotState.of(main);
      main.run("PRAGMA journal_mode=WAL");
    }
  }

  /// SQLite reports damage to these fields as a read-only file or an unsupported format.
  private static void checkHeader(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      ByteBuffer header = ByteBuffer.wrap(Arrays.copyOf(in.readNBytes(HEADER_BYTES), HEADER_BYTES));
      if (Byte.toUnsignedInt(header.get(WRITE_VERSION_AT)) > WRITE_VERSION_MAX
          || Integer.toUnsignedLong(header.getInt(SCHEMA_FORMAT_AT)) > SCHEMA_FORMAT_MAX) {
        throw new DiskFailedException(file, "its header is invalid");
      }
    }
  }

  /// What the prepared database has applied.
  static LogRepair.Applied applied(DataDirectory data) {
    try (Sqlite main = Sqlite.openToRead(data.main(), CACHE_KIB)) {
      SnapshotState state = SnapshotState.of(main);
      return new LogRepair.Applied(
          new LogFiles.Cluster(state.clusterId(), state.keySalt()), state.position());
    }
  }

  /// Replaces a database that the log cannot bring up to date.
  ///
  /// @throws StoreException if the database has more than the log, which has then lost entries
  static void matchTo(LogFiles entries, DataDirectory data) throws IOException, StoreException {
    SnapshotState state;
    try (Sqlite main = Sqlite.openToRead(data.main(), CACHE_KIB)) {
      state = SnapshotState.of(main);
    }
    if (state.position().index() == 0) {
      return;
    }
    if (!List.of("", state.clusterId()).contains(entries.cluster().id())) {
      replace(data, "belongs to another cluster");
    } else if (state.position().index() < entries.start().index()) {
      replace(data, "is older than the log");
    } else if (!entries.has(state.position())) {
      throw DataDirectory.damaged(
          data.file(DataDirectory.LOG),
          "it lacks entry %s, which the database has".formatted(state.position()));
    } else {
      return;
    }
    createOrCheck(data);
  }

  /// Puts what is left of the database aside, and creates an empty file.
  private static void replace(DataDirectory data, String reason) throws IOException {
    Path aside = data.file(DataDirectory.DAMAGED + System.currentTimeMillis() + ".db");
    for (String suffix : List.of("-wal", "-journal", "")) {
      Path file = DataDirectory.besides(data.main(), suffix);
      if (Files.exists(file)) {
        Files.move(file, DataDirectory.besides(aside, suffix));
        log.warn("{} {}: moved {} to {}{}", data.main(), reason, file.getFileName(), aside, suffix);
      }
    }
    DataDirectory.delete(data.main());
    DataDirectory.delete(data.search());
    new DatabaseTrust(data).clearDamage();
    DataDirectory.create(data.main());
    data.sync();
  }
}
