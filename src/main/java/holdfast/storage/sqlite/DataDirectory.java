package holdfast.storage.sqlite;

import holdfast.storage.sqlite.StoreException.Kind;
import holdfast.util.DurableFiles;
import holdfast.util.FileOwner;
import holdfast.util.OwnerOnly;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A server's data directory, locked by this process while it is open. Only the owner can access
/// the directories and files that it creates.
public final class DataDirectory implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(DataDirectory.class);

  public static final String MAIN = "holdfast.db";
  public static final String LOG = "log";

  /// The file name prefix of quarantined databases.
  public static final String QUARANTINE_PREFIX = "damaged-";

  /// Preallocation may use at most one eighth of the free space.
  private static final int FREE_SPACE_DIVISOR = 8;

  /// The size of each write during preallocation: one page. The kernel would cache larger writes in
  /// larger units, and every small change would then write a whole unit back to disk.
  private static final int PREALLOCATION_STEP_BYTES = 4_096;

  private static final int PID_BYTES_MAX = 20;

  /// The number of attempts to take the lock. One attempt is not enough, because another process
  /// may hold the lock for a moment just to test whether it is free.
  private static final int LOCK_ATTEMPTS = 10;

  private static final long LOCK_RETRY_NANOS = 5_000_000;

  /// The directories that this process has open. This set is checked before the lock file is
  /// opened, because closing any descriptor of a file releases the process's lock on it (POSIX).
  private static final Set<Path> OPEN_IN_THIS_PROCESS = ConcurrentHashMap.newKeySet();

  private final Path directory;
  private final FileChannel lockFile;

  private DataDirectory(Path directory, FileChannel lockFile) {
    this.directory = directory;
    this.lockFile = lockFile;
  }

  /// Locks the directory for a server. Fails if the current OS user is not allowed to run a server
  /// in this directory.
  public static DataDirectory lockForServer(Path directory) throws IOException, StoreException {
    Optional<String> rejection = FileOwner.accessProblem(directory);
    if (rejection.isPresent()) {
      throw new StoreException(Kind.DISK, rejection.get());
    }
    return lock(directory);
  }

  /// Creates the directory if it is missing, and locks it for this process.
  public static DataDirectory lock(Path path) throws StoreException {
    try {
      makeDirectory(path);
      Path directory = path.toRealPath();
      if (!OPEN_IN_THIS_PROCESS.add(directory)) {
        throw inUseError(directory, ownProcess());
      }
      try {
        return new DataDirectory(directory, lockFile(directory));
      } catch (IOException | StoreException e) {
        OPEN_IN_THIS_PROCESS.remove(directory);
        throw e;
      }
    } catch (IOException e) {
      throw new StoreException(
          Kind.DISK, "cannot use data directory %s: %s".formatted(path, FileOwner.describe(e)), e);
    }
  }

  private static void makeDirectory(Path path) throws IOException {
    if (Files.isDirectory(path)) {
      OwnerOnly.closeToOthers(path);
      return;
    }
    Path parent = path.toAbsolutePath().getParent();
    OwnerOnly.createDirectories(path);
    if (parent != null) {
      DurableFiles.sync(parent);
    }
  }

  private static FileChannel lockFile(Path directory) throws IOException, StoreException {
    Path file = directory.resolve("lock");
    create(file);
    FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE);
    try {
      FileLock lock = channel.tryLock();
      for (int attempts = 1; lock == null && attempts < LOCK_ATTEMPTS; attempts++) {
        LockSupport.parkNanos(LOCK_RETRY_NANOS);
        lock = channel.tryLock();
      }
      if (lock == null) {
        throw inUseError(directory, readLockHolder(channel));
      }
      channel.truncate(0);
      String pid = Long.toString(ProcessHandle.current().pid());
      channel.write(ByteBuffer.wrap(pid.getBytes(StandardCharsets.US_ASCII)), 0);
      return channel;
    } catch (IOException | StoreException e) {
      channel.close();
      throw e;
    }
  }

  private static LockHolder ownProcess() {
    return new LockHolder(OptionalLong.of(ProcessHandle.current().pid()));
  }

  private static LockHolder readLockHolder(FileChannel channel) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(PID_BYTES_MAX);
    channel.read(bytes, 0);
    String text = new String(bytes.array(), 0, bytes.position(), StandardCharsets.US_ASCII);
    return new LockHolder(
        text.matches("[0-9]+") ? OptionalLong.of(Long.parseLong(text)) : OptionalLong.empty());
  }

  /// Returns whether any process has locked `directory`. Does not modify the directory.
  public static boolean isLocked(Path directory) throws IOException {
    return lockHolder(directory).isPresent();
  }

  /// Returns the process that has locked `directory`, if any. Does not modify the directory.
  static Optional<LockHolder> lockHolder(Path directory) throws IOException {
    Path file = directory.resolve("lock");
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    if (OPEN_IN_THIS_PROCESS.contains(directory.toRealPath())) {
      return Optional.of(ownProcess());
    }
    try (FileChannel channel =
            FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE);
        FileLock lock = channel.tryLock()) {
      return lock == null ? Optional.of(readLockHolder(channel)) : Optional.empty();
    }
  }

  private static StoreException inUseError(Path directory, LockHolder holder) {
    return new StoreException(
        Kind.IN_USE,
        "data directory %s is in use by %s: stop that server first, or set a different data.dir for this server"
            .formatted(directory, holder));
  }

  public Path directory() {
    return directory;
  }

  public Path file(String name) {
    return directory.resolve(name);
  }

  public Path main() {
    return file(MAIN);
  }

  public Path search() {
    return file("search.db");
  }

  /// Returns the exception to throw when the server cannot start because `file` is corrupt. The
  /// file is left unchanged.
  public static StoreException corruptionError(Path file, String reason) {
    return new StoreException(
        Kind.REJECTED,
        "%s is missing or corrupt (%s): this server may have lost a vote that it cast in an election, so it cannot safely continue. Do not delete its data directory. See `status`, and \"A disk is lost\" in REFERENCE.md"
            .formatted(file, reason));
  }

  /// Deletes a database file together with SQLite's companion files. Works while the file is open.
  public static void delete(Path database) throws IOException {
    // Delete the database first: SQLite ignores a write-ahead log without a database, but a
    // database without its write-ahead log is corrupt.
    for (String suffix : new String[] {"", "-wal", "-shm", "-journal"}) {
      Files.deleteIfExists(withSuffix(database, suffix));
    }
  }

  /// Creates an empty file that only its owner can access. SQLite's companion files inherit the
  /// permissions.
  public static void create(Path file) throws IOException {
    OwnerOnly.createFile(file);
  }

  /// Preallocates the empty write-ahead log of `main()` by writing `bytes` zeros to it. SQLite
  /// still treats the log as empty. Does nothing if this would use too much of the free space. A
  /// failure is only logged, because it affects nothing but performance.
  public void preallocateWal(long bytes) {
    if (bytes == 0) {
      return;
    }
    Path wal = withSuffix(main(), "-wal");
    try (FileChannel walFile = FileChannel.open(wal, StandardOpenOption.WRITE)) {
      boolean hasSpace = Files.getFileStore(wal).getUsableSpace() / FREE_SPACE_DIVISOR > bytes;
      if (walFile.size() > 0 || !hasSpace) {
        return;
      }
      try {
        ByteBuffer zeros = ByteBuffer.allocate(PREALLOCATION_STEP_BYTES);
        for (long at = 0; at < bytes; at += zeros.capacity()) {
          walFile.write(zeros.clear(), at);
        }
        walFile.force(true);
      } catch (IOException e) {
        walFile.truncate(0);
        throw e;
      }
    } catch (IOException e) {
      log.warn("cannot preallocate {}, so writes may be slower: {}", wal, e.toString());
    }
  }

  /// Makes the creation and deletion of files in the directory durable.
  public void sync() throws IOException {
    DurableFiles.sync(directory);
  }

  @Override
  public void close() {
    try {
      lockFile.close();
    } catch (IOException e) {
      // The lock is released when the process exits, at the latest.
    } finally {
      OPEN_IN_THIS_PROCESS.remove(directory);
    }
  }

  /// Returns the path of `file` with `suffix` appended, which is how SQLite names its companion
  /// files.
  public static Path withSuffix(Path file, String suffix) {
    return file.resolveSibling(file.getFileName() + suffix);
  }
}
