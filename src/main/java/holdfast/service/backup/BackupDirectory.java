package holdfast.service.backup;

import holdfast.chat.model.StoredFile;
import holdfast.config.ServerConfig.BackupConfig;
import holdfast.storage.BackupFiles;
import holdfast.storage.BackupFiles.Origin;
import holdfast.storage.FileDirectory;
import holdfast.storage.restore.BackupChecksum;
import holdfast.util.Directories;
import holdfast.util.OwnerOnly;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The directory of the daily backups. A backup's file name contains its start time, so that the
/// newest backup can be found after a restart, and by other servers that share the directory.
///
/// The name ends with `.incomplete.backup` until `files/` contains every file that the backup
/// refers to. Keeping this state in the file name means that it survives a crash, and that
/// operators and other servers can see it.
final class BackupDirectory {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd-HHmmss", Locale.ROOT).withZone(ZoneOffset.UTC);

  private static final String SUFFIX = ".backup";
  private static final String INCOMPLETE_SUFFIX = ".incomplete" + SUFFIX;

  /// Names an empty file, whose time is when the last skipped backup that displaced another was
  /// due. Without it, each restart and each server that shares the directory would delete one more.
  private static final String SKIPPED = "skipped";

  /// Each day verifies about this many bytes of the attached files, or more if it would otherwise
  /// take over `VERIFY_DAYS_MAX` to verify them all.
  private static final long VERIFY_BYTES_PER_DAY = 256L << 20;

  private static final int VERIFY_DAYS_MAX = 30;

  private static final Logger log = LoggerFactory.getLogger(BackupDirectory.class);

  private final Path directory;
  private final String prefix;
  private final InstantSource clock;

  /// The cluster that each backup was taken from. It is cached because the directory is listed
  /// every minute.
  private final Map<Backup, Optional<Origin>> origins = new HashMap<>();

  /// The result for each backup that was compared with its checksum since `verifiedDue`. It is
  /// cached for a day because a failed deletion is retried every minute.
  private final Map<Backup, BackupChecksum> verified = new HashMap<>();

  private long verifiedDue;

  /// A daily backup.
  record Backup(Path file, Instant startTime, boolean isComplete) {
    static final Comparator<Backup> NEWEST_FIRST =
        Comparator.comparing(Backup::startTime).thenComparing(Backup::isComplete).reversed();
  }

  /// The disk space that the backups take, in bytes.
  ///
  /// @param heldBytes what deleting all of them would free
  /// @param deletedBytes the part of it for files that the server no longer has
  record Usage(long heldBytes, long deletedBytes) {}

  BackupDirectory(BackupConfig config, String clusterName, InstantSource clock) {
    this.clock = clock;
    this.directory = config.directory();
    this.prefix = clusterName + "-";
  }

  /// Returns a new, incomplete backup that starts at `time`. Creates no file.
  Backup begin(Instant time) {
    return new Backup(file(time, INCOMPLETE_SUFFIX), time, false);
  }

  /// Returns the path that `backup` will have once it is complete.
  Path completePath(Backup backup) {
    return file(backup.startTime(), SUFFIX);
  }

  private Path file(Instant time, String suffix) {
    return directory.resolve(prefix + TIME.format(time) + suffix);
  }

  /// Returns the temporary file to which `server` copies the database before it is verified.
  Path temporaryFile(String server) {
    return directory.resolve(prefix + "server-" + server + ".part");
  }

  /// Throws if systemd hides the backup directory from this process, or replaces it with a private
  /// temporary directory.
  void checkVisible() throws IOException {
    Optional<String> problem = SystemdMounts.ofThisProcess().problem(directory);
    if (problem.isPresent()) {
      throw new IOException(problem.get());
    }
  }

  /// Creates the directory, but not its parents: a missing parent may mean that a disk is not
  /// mounted.
  void create() throws IOException {
    checkVisible();
    if (!Files.isDirectory(directory)) {
      try {
        OwnerOnly.createDirectory(directory);
      } catch (AccessDeniedException e) {
        throw new IOException(
            "%s does not exist, and user %s may not create it: run `sudo install -d -m 700 -o %2$s %1$s`"
                .formatted(directory, System.getProperty("user.name")),
            e);
      }
    }
  }

  /// Measures the space for a backup of the server in `dataDirectory`.
  BackupSpace space(Path dataDirectory) throws IOException {
    return BackupSpace.measure(dataDirectory, directory);
  }

  Path path() {
    return directory;
  }

  /// Copies the files that an incomplete backup refers to into `files/`, which all backups in the
  /// directory share. Renames the backup if it is then complete. Returns the number of files still
  /// missing.
  int complete(Backup backup, FileDirectory uploads, long reserveBytes) throws IOException {
    List<StoredFile> named = BackupFiles.referencedBy(backup.file());
    FileDirectory target = FileDirectory.in(directory);
    long bytesToCopy = target.linkAll(uploads, named);
    // A partial copy would use up the space without completing the backup.
    if (bytesToCopy > 0 && bytesToCopy + reserveBytes > directory.toFile().getUsableSpace()) {
      throw new IOException(
          "no space left for %d MiB of attached files in %s: at least %d MiB must remain free on that disk"
              .formatted(Math.ceilDiv(bytesToCopy, 1 << 20), directory, reserveBytes >> 20));
    }
    int missing = BackupFiles.collect(named, List.of(uploads), target, reserveBytes).size();
    if (missing == 0) {
      BackupChecksum.rename(backup.file(), completePath(backup));
    }
    return missing;
  }

  /// Replaces the hard links to `uploads` by copies, as far as they leave `reserveBytes` free.
  /// Returns the files that are still linked. No other server may use this directory.
  List<StoredFile> separateFrom(FileDirectory uploads, long reserveBytes) throws IOException {
    FileDirectory files = FileDirectory.in(directory);
    files.deletePartialFiles();
    return files.separateFrom(uploads, reserveBytes);
  }

  Usage usage(FileDirectory uploads) throws IOException {
    FileDirectory files = FileDirectory.in(directory);
    long held = newestFirst().stream().mapToLong(backup -> backup.file().toFile().length()).sum();
    long deleted = 0;
    for (StoredFile file : files.listAll()) {
      held += files.isLinked(uploads, file) ? 0 : file.size();
      deleted += uploads.has(file) ? 0 : file.size();
    }
    return new Usage(held, deleted);
  }

  /// Deletes the backups that have expired, and then the files that no backup refers to. See
  /// [BackupExpiry#expired].
  void prune(BackupExpiry expiry, BackupExpiry.Elsewhere elsewhere, boolean isSkipped)
      throws IOException {
    long now = clock.millis();
    FileTime due = FileTime.fromMillis(expiry.schedule().due(now));
    if (due.toMillis() != verifiedDue) {
      verifiedDue = due.toMillis();
      // `inspect` verifies only the newest backup, so an older corrupt one would be forgotten.
      List<Backup> corrupt = newestFirst().stream().filter(this::isCorrupt).toList();
      verified.clear();
      corrupt.forEach(backup -> verified.put(backup, compare(backup)));
    }
    List<BackupExpiry.Stored> stored = inspect(expiry.clusterId());
    Path marker = directory.resolve("." + prefix + SKIPPED);
    boolean makesRoom =
        isSkipped && !(Files.exists(marker) && Files.getLastModifiedTime(marker).equals(due));
    List<Backup> expired = expiry.expired(stored, elsewhere, now, makesRoom);
    for (Backup backup : expired) {
      Files.deleteIfExists(backup.file());
      Files.deleteIfExists(BackupChecksum.fileOf(backup.file()));
    }
    if (makesRoom && !expired.isEmpty()) {
      Files.setLastModifiedTime(Files.write(marker, new byte[0]), due);
    }
    // List the files first: a server that shares the directory adds them after their backup.
    FileDirectory files = FileDirectory.in(directory);
    List<StoredFile> present = files.listAll();
    if (!present.isEmpty()) {
      BackupFiles.prune(files, present, usersOfFiles());
    }
  }

  /// Lists the backups, and verifies the newest complete one of each cluster, because expiry may
  /// keep only that one. If it is corrupt, it counts as unreadable, and the next is verified.
  private List<BackupExpiry.Stored> inspect(String clusterId) throws IOException {
    List<BackupExpiry.Stored> stored = new ArrayList<>();
    Set<String> clustersWithIntactBackup = new HashSet<>();
    for (Backup backup : newestFirst()) {
      Optional<Origin> origin = BackupFiles.originOf(backup.file());
      String cluster = origin.map(Origin::clusterId).orElse(clusterId);
      boolean isReadable = canRead(backup.file());
      if (isReadable && backup.isComplete() && !clustersWithIntactBackup.contains(cluster)) {
        isReadable = !checksum(backup).failed();
        if (isReadable) {
          clustersWithIntactBackup.add(cluster);
        }
      }
      stored.add(new BackupExpiry.Stored(backup, isReadable, origin));
    }
    return stored;
  }

  private BackupChecksum checksum(Backup backup) {
    return verified.computeIfAbsent(backup, BackupDirectory::compare);
  }

  private static BackupChecksum compare(Backup backup) {
    BackupChecksum checksum = BackupChecksum.compare(backup.file());
    if (checksum.failed()) {
      log.warn("daily backup: {}", checksum.text());
    }
    return checksum;
  }

  private boolean isCorrupt(Backup backup) {
    return verified.containsKey(backup)
        && verified.get(backup).result() == BackupChecksum.Result.MISMATCH;
  }

  /// Compares the complete backups with their checksums, unless `prune` has done so today.
  void verifyAll() throws IOException {
    for (Backup backup : newestFirst()) {
      if (backup.isComplete() && canRead(backup.file())) {
        var _ = checksum(backup);
      }
    }
  }

  /// Returns the backups that were found to be corrupt and still exist, newest first.
  List<Path> corrupt() throws IOException {
    return newestFirst().stream().filter(this::isCorrupt).map(Backup::file).toList();
  }

  /// Verifies today's share of the files that `backup` refers to, and marks corrupt ones, so that
  /// [#complete] replaces them. All backups share one copy of a file, which would stay corrupt.
  /// Returns the corrupt files.
  List<StoredFile> verifyFiles(Backup backup) throws IOException {
    List<StoredFile> corrupt = new ArrayList<>();
    FileDirectory files = FileDirectory.in(directory);
    List<StoredFile> all = BackupFiles.referencedBy(backup.file());
    long bytes = all.stream().mapToLong(StoredFile::size).sum();
    int days = Math.clamp(Math.ceilDiv(bytes, VERIFY_BYTES_PER_DAY), 1, VERIFY_DAYS_MAX);
    long today = clock.millis() / BackupSchedule.DAY_MS;
    for (StoredFile file : all) {
      if ((today + file.id().hashCode()) % days == 0
          && !files.isIntact(file)
          && files.markCorrupt(file)) {
        log.warn("daily backup: {} is corrupt; check the disk", files.path(file));
        corrupt.add(file);
      }
    }
    return corrupt;
  }

  private static boolean canRead(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      int _ = in.read();
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /// Returns all backups that may refer to the shared directory `files/`, including manual backups
  /// and the backups of other clusters. A backup that cannot be read is included too, unless it has
  /// its own directory for attached files.
  private List<Path> usersOfFiles() throws IOException {
    return Directories.list(directory).stream()
        .filter(file -> file.toString().endsWith(SUFFIX))
        .filter(file -> Files.isReadable(file) || !hasOwnFiles(file))
        .toList();
  }

  private static boolean hasOwnFiles(Path backup) {
    return Files.isDirectory(BackupFiles.beside(backup).root());
  }

  /// Returns the daily backups, except those that were taken from another cluster of the same name,
  /// and those that were found to be corrupt. Other servers must not rely on either.
  List<Backup> newestFirst(String clusterId) throws IOException {
    List<Backup> all = newestFirst();
    origins.keySet().retainAll(all);
    return all.stream()
        .filter(backup -> !isCorrupt(backup))
        .filter(backup ->
            origins
                .computeIfAbsent(backup, _ -> BackupFiles.originOf(backup.file()))
                .map(origin -> origin.clusterId().equals(clusterId))
                .orElse(true))
        .toList();
  }

  /// Returns the daily backups that have this cluster's name, newest first. Omits those that are
  /// dated in the future (see `BackupSchedule.isFuture`).
  List<Backup> newestFirst() throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    return Directories.list(directory).stream()
        .flatMap(file -> parse(file).stream())
        .filter(
            backup -> !BackupSchedule.isFuture(backup.startTime().toEpochMilli(), clock.millis()))
        .sorted(Backup.NEWEST_FIRST)
        .toList();
  }

  private Optional<Backup> parse(Path file) {
    String name = file.getFileName().toString();
    boolean isComplete = !name.endsWith(INCOMPLETE_SUFFIX);
    int end = name.length() - (isComplete ? SUFFIX : INCOMPLETE_SUFFIX).length();
    if (!name.startsWith(prefix) || !name.endsWith(SUFFIX) || end < prefix.length()) {
      return Optional.empty();
    }
    try {
      LocalDateTime startTime = LocalDateTime.parse(name.substring(prefix.length(), end), TIME);
      return Optional.of(new Backup(file, startTime.toInstant(ZoneOffset.UTC), isComplete));
    } catch (DateTimeException e) {
      // Ignore a file that the schedule did not create.
      return Optional.empty();
    }
  }
}
