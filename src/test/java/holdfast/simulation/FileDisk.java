package holdfast.simulation;

import holdfast.chat.ChatState;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Membership;
import holdfast.replication.log.RollbackState;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.StoredLog;
import holdfast.storage.SqliteStore;
import holdfast.storage.StoreSettings;
import holdfast.storage.rescue.RescuedWrites;
import holdfast.storage.snapshot.SnapshotStore;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.StoreException;
import holdfast.storage.sqlite.Tables;
import holdfast.wire.CommandCodec;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/// A disk backed by the real `SqliteStore`. After a crash, the server continues with a copy of the
/// files that omits unsynced data. The in-memory superclass is the model that says what must
/// survive.
final class FileDisk extends Disk {
  private static final StoreSettings SETTINGS =
      new StoreSettings(1_000_000, 6 << 10)
          .withCommitDelay(Duration.ofHours(1))
          .withClock(InstantSource.fixed(Instant.EPOCH), false);
  private static final Path TEMPORARY =
      Files.isDirectory(Path.of("/dev/shm"))
          ? Path.of("/dev/shm")
          : Path.of(System.getProperty("java.io.tmpdir"));

  private final Server server;
  private final RandomGenerator random;
  private final Path root;
  private int lives;
  private SqliteStore store;
  private boolean isOpen;

  /// The length of the database's write-ahead log when it was last synced.
  private long walSynced;

  FileDisk(World world, Server server, RandomGenerator random) {
    super("", world, server);
    this.server = server;
    this.random = random;
    try {
      this.root = Files.createTempDirectory(TEMPORARY, "holdfast-simulation-");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    openStore();
  }

  private Path directory() {
    return root.resolve(Integer.toString(lives));
  }

  private Path wal() {
    return directory().resolve("holdfast.db-wal");
  }

  private void openStore() {
    CommandCodec codec = new CommandCodec();
    try {
      store = SqliteStore.open(directory(), SETTINGS, codec, codec);
      isOpen = true;
      walSynced = Files.size(wal());
    } catch (StoreException e) {
      throw new IllegalStateException(e);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  void open() {
    Optional<Object> snapshot = inode("snapshot-ready.db");
    if (!isOpen) {
      openStore();
    }
    // An installation renames the snapshot, which keeps its inode.
    boolean hasInstalled = snapshot.isPresent() && snapshot.equals(inode("holdfast.db"));
    adopt(store, store.storedLog(server.configured()), hasInstalled);
  }

  private Optional<Object> inode(String name) {
    Path file = directory().resolve(name);
    try {
      return Files.exists(file)
          ? Optional.of(Files.getAttribute(file, "fileKey"))
          : Optional.empty();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  void crash(RandomGenerator unused) {
    Path before = directory();
    lives++;
    try (Stream<Path> files = Files.walk(before)) {
      Files.createDirectories(directory().resolve("log"));
      for (Path file : files.filter(FileDisk::survives).toList()) {
        Files.copy(file, directory().resolve(before.relativize(file)));
      }
      try (RandomAccessFile copy = new RandomAccessFile(wal().toFile(), "rw")) {
        copy.setLength(random.nextLong(walSynced, copy.length() + 1));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    isOpen = false;
    store.close();
    delete(before);
  }

  /// Whether `file` survives a crash. A start rebuilds the search index and the runtime files.
  private static boolean survives(Path file) {
    String name = file.getFileName().toString();
    return Files.isRegularFile(file)
        && !name.equals("lock")
        && !name.endsWith("-shm")
        && !name.startsWith("search.db");
  }

  @Override
  void close() {
    isOpen = false;
    store.close();
  }

  @Override
  void discard() {
    if (isOpen) {
      close();
    }
    delete(root);
  }

  private static void delete(Path directory) {
    try (Stream<Path> files = Files.walk(directory)) {
      files.sorted(Comparator.reverseOrder()).forEach(file -> file.toFile().delete());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  // ---- steps

  @Override
  public void begin() {
    super.begin();
    store.begin();
  }

  /// Saves the step either before or after the simulated fsync, so that a crash during the fsync
  /// may or may not preserve it.
  @Override
  public void save(Optional<HardState> hardState, List<LogEntry> entries, long commitIndex) {
    requireSpace();
    boolean early = random.nextBoolean();
    if (early) {
      store.save(hardState, entries, commitIndex);
    }
    super.save(hardState, entries, commitIndex);
    if (!early) {
      store.save(hardState, entries, commitIndex);
    }
  }

  @Override
  public void setApplied(long index, long id, byte[] runningDigest) {
    super.setApplied(index, id, runningDigest);
    store.setApplied(index, id, runningDigest);
  }

  @Override
  public void announceApplied() {
    store.announceApplied();
  }

  @Override
  public void commit() {
    requireSpace();
    store.commit();
    super.commit();
  }

  @Override
  public void rollback() {
    store.rollback();
    super.rollback();
  }

  @Override
  public Optional<LogPosition> compact(long upToIndex, long keepBytes) {
    Optional<LogPosition> start = store.compact(upToIndex, keepBytes);
    start.ifPresent(position -> {
      removeUpTo(position.index());
      walSynced = wal().toFile().length();
    });
    return start;
  }

  // ---- queries

  @Override
  public String memberKey() {
    return store.memberKey();
  }

  @Override
  public Optional<String> clusterId() {
    return store.clusterId();
  }

  @Override
  public ChatState chat() {
    return store.chat();
  }

  /// Returns all replicated rows with their column names, except for the `state` table, which is
  /// written only on commit.
  @Override
  List<Object> contents() {
    List<Object> contents = new ArrayList<>();
    for (String table : Tables.replicated(Schema.versionOf(store.main))) {
      if (!table.equals("state")) {
        contents.add(store.main.query("SELECT * FROM " + table).list(FileDisk::valuesOf));
      }
    }
    return contents;
  }

  private static Map<String, String> valuesOf(ResultSet row) throws SQLException {
    Map<String, String> values = new HashMap<>();
    for (int i = 1; i <= row.getMetaData().getColumnCount(); i++) {
      values.put(row.getMetaData().getColumnName(i), row.getString(i));
    }
    return values;
  }

  @Override
  public StoredLog storedLog(Membership configured) {
    return store.storedLog(configured);
  }

  @Override
  public RollbackState rollbackState() {
    return store.rollbackState();
  }

  @Override
  public void saveRollbackState(RollbackState state) {
    store.saveRollbackState(state);
  }

  @Override
  public Map<ServerId, LogPosition> seenPositions() {
    return store.seenPositions();
  }

  @Override
  public void saveSeenPositions(Map<ServerId, LogPosition> positions) {
    store.saveSeenPositions(positions);
  }

  @Override
  public long appliedIndex() {
    return store.appliedIndex();
  }

  @Override
  public long appliedId() {
    return store.appliedId();
  }

  @Override
  public long committedIndex() {
    return store.committedIndex();
  }

  @Override
  public byte[] runningDigest() {
    return store.runningDigest();
  }

  @Override
  public long logBytes() {
    return store.logBytes();
  }

  @Override
  public long logBytesSinceFreeze() {
    return store.logBytesSinceFreeze();
  }

  @Override
  public List<LogEntry> read(long fromIndex, int entriesMax, long bytesMax) {
    return store.read(fromIndex, entriesMax, bytesMax);
  }

  @Override
  public SnapshotStore snapshots() {
    return store.snapshots();
  }

  @Override
  public RescuedWrites rescuedWrites() {
    return store.rescuedWrites();
  }
}
