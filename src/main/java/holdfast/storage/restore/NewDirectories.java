package holdfast.storage.restore;

import holdfast.storage.log.LogFiles;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.StoreException;
import holdfast.util.Directories;
import holdfast.util.DurableFiles;
import holdfast.util.FileOwner;
import holdfast.util.OwnerOnly;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Replaces the data directories of an old cluster with those of a new cluster. The new directories
/// are first written to `restore-unfinished`. Renaming that directory to `restore-ready` commits
/// the replacement. From then on, each server installs its new directory at its next startup,
/// unless `install` has already been called.
///
/// An interruption at any point therefore leaves either the old cluster or the new cluster. It
/// never leaves an empty data directory, which would make the server start as if it were new.
public final class NewDirectories {
  private static final String UNFINISHED = "restore-unfinished";
  private static final String READY = "restore-ready";
  private static final String WORK = "work";
  private static final String OLD = ".old-";
  private static final DateTimeFormatter STAMP =
      DateTimeFormatter.ofPattern("uuuuMMdd-HHmmss").withZone(ZoneOffset.UTC);

  private final Path dataDir;

  private NewDirectories(Path dataDir) {
    this.dataDir = dataDir;
  }

  /// Creates the staging directory, and deletes the leftovers of an interrupted restore. If an
  /// earlier restore was committed, the caller must first `install` the data directories that it
  /// prepared. Any that are still not installed are deleted here, on the assumption that their
  /// servers no longer exist.
  ///
  /// @param dataDir the parent of the servers' data directories
  public static NewDirectories begin(Path dataDir) throws IOException {
    NewDirectories created = new NewDirectories(dataDir);
    created.discard();
    Directories.deleteRecursively(dataDir.resolve(READY));
    OwnerOnly.createDirectories(dataDir);
    OwnerOnly.createDirectory(created.staging());
    FileOwner.inherit(created.staging());
    Files.createDirectory(created.work());
    DurableFiles.sync(dataDir);
    return created;
  }

  private Path staging() {
    return dataDir.resolve(UNFINISHED);
  }

  /// Returns a directory for temporary files.
  public Path work() {
    return staging().resolve(WORK);
  }

  /// Writes the new database and log of a server.
  ///
  /// @param directory the server's data directory, which is not changed yet
  public void add(Path directory, StateFile stateFile, DirectorySeeder.NewCluster cluster)
      throws IOException, StoreException {
    Path seeded = staging().resolve(directory.getFileName());
    DirectorySeeder.seed(stateFile, seeded, cluster);
    FileOwner.inherit(seeded);
  }

  /// Commits the replacement of the old directories.
  public void commit() throws IOException {
    Directories.deleteRecursively(work());
    DurableFiles.sync(staging());
    Files.move(staging(), dataDir.resolve(READY), StandardCopyOption.ATOMIC_MOVE);
    DurableFiles.sync(dataDir);
  }

  /// Deletes the new databases, unless they are committed.
  public void discard() throws IOException {
    Directories.deleteRecursively(staging());
  }

  /// Moves the new log and database of a committed restore into `directory`, in which no server may
  /// be running. If `directory` already has a log or a database, the whole directory is renamed
  /// first, and its new path is returned.
  public static synchronized Optional<Path> install(Path directory, Instant now)
      throws IOException {
    Path seeded = directory.resolveSibling(READY).resolve(directory.getFileName());
    Path added = seeded.resolve(DataDirectory.MAIN);
    if (!Files.exists(added)) {
      return Optional.empty();
    }
    Path ready = seeded.getParent();
    Path lockFile = ready.resolve("lock");
    DataDirectory.create(lockFile);
    Optional<Path> renamed = Optional.empty();
    try (FileChannel lock = FileChannel.open(lockFile, StandardOpenOption.WRITE)) {
      lock.lock();
      if (!Files.exists(added)) {
        return Optional.empty();
      }
      // The log is moved before the database. So if the new log is no longer in the staging
      // directory, an earlier attempt was interrupted after moving it, and `directory` holds no old
      // data.
      boolean isUntouched = LogFiles.existsIn(seeded);
      if (isUntouched && isUsed(directory)) {
        renamed = Optional.of(freeName(directory, OLD, now));
        Files.move(directory, renamed.get());
        DurableFiles.sync(ready.getParent());
      }
      if (!Files.isDirectory(directory)) {
        OwnerOnly.createDirectory(directory);
        FileOwner.inherit(directory);
      }
      if (isUntouched) {
        Files.move(seeded.resolve(DataDirectory.LOG), directory.resolve(DataDirectory.LOG));
        DurableFiles.sync(directory);
      }
      Files.move(added, directory.resolve(DataDirectory.MAIN), StandardCopyOption.ATOMIC_MOVE);
      DurableFiles.sync(directory);
      DurableFiles.sync(ready.getParent());
      Files.delete(seeded);
      if (Directories.list(ready).stream().allMatch(lockFile::equals)) {
        Files.delete(lockFile);
        Files.delete(ready);
      }
    }
    return renamed;
  }

  /// Returns an unused path for `directory`: its name, followed by `label` and the time.
  public static Path freeName(Path directory, String label, Instant now) {
    String name = directory.getFileName() + label + STAMP.format(now);
    Path free = directory.resolveSibling(name);
    for (int number = 2; Files.exists(free); number++) {
      free = directory.resolveSibling(name + "-" + number);
    }
    return free;
  }

  private static boolean isUsed(Path directory) {
    return Stream.of(DataDirectory.LOG, DataDirectory.MAIN, DataDirectory.MAIN + "-wal")
        .map(directory::resolve)
        .anyMatch(Files::exists);
  }

  /// Returns the earlier contents of `directory` that were renamed, the oldest first.
  public static List<Path> renamed(Path directory) throws IOException {
    Path parent = directory.toAbsolutePath().getParent();
    if (!Files.isDirectory(parent)) {
      return List.of();
    }
    return Directories.list(parent).stream()
        .filter(one -> one.getFileName().toString().startsWith(directory.getFileName() + OLD))
        .sorted()
        .toList();
  }

  /// Looks for signs that `directory` is empty by mistake: an unfinished restore next to it, or an
  /// old data directory that a restore has renamed. Returns a description with advice for the
  /// operator.
  public static Optional<String> describeNearbyData(Path directory) throws IOException {
    if (Files.exists(directory.resolveSibling(UNFINISHED))) {
      return Optional.of(
          "an interrupted `restore` in %s: run it again"
              .formatted(directory.resolveSibling(UNFINISHED)));
    }
    List<Path> old = renamed(directory).stream().filter(DirectorySummary::hasData).toList();
    return old.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "older data in %s: to use it, stop the server and rename it to %s"
                .formatted(
                    directory.resolveSibling(old.getLast().getFileName()),
                    directory.getFileName()));
  }
}
