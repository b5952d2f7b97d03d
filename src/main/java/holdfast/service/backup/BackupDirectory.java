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
import java.time.DateTimeException;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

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

  private final Path directory;
  private final String prefix;
  private final int keep;
  private final InstantSource clock;

  /// The cluster that each backup was taken from. It is cached because the directory is listed
  /// every minute.
  private final Map<Backup, Optional<Origin>> origins = new HashMap<>();

  /// A daily backup.
  record Backup(Path file, Instant startTime, boolean isComplete) {}

  BackupDirectory(BackupConfig config, String clusterName, InstantSource clock) {
    this.clock = clock;
    this.directory = config.directory();
    this.prefix = clusterName + "-";
    this.keep = config.keep();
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

  /// Deletes all but the newest `keep` backups, and then the files that no backup refers to. Also
  /// deletes incomplete backups that a later attempt has superseded, so that they do not displace
  /// the backups of earlier days.
  ///
  /// The newest complete backup of this cluster is always kept. So is the newest complete backup of
  /// every other cluster that has accounts. This protects an operator who reinstalls after losing
  /// the data disk: the empty backups of the new cluster would otherwise displace the last good
  /// backup of the old cluster. A backup that cannot be read is kept too, because it may be such a
  /// backup.
  ///
  /// @param due when the newest backup was due
  void prune(Instant due, String clusterId) throws IOException {
    int kept = 0;
    boolean hasComplete = false;
    Set<String> clustersSeen = new HashSet<>(Set.of(clusterId));
    for (Backup backup : newestFirst()) {
      if (!canRead(backup.file())) {
        continue;
      }
      Optional<Origin> origin = BackupFiles.originOf(backup.file()).filter(Origin::hasAccounts);
      if (backup.isComplete() && origin.isPresent() && clustersSeen.add(origin.get().clusterId())) {
        continue;
      }
      boolean isSuperseded = kept > 0 && !backup.isComplete() && !backup.startTime().isBefore(due);
      boolean isNewestComplete = backup.isComplete() && !hasComplete;
      if (!isNewestComplete && (isSuperseded || kept >= keep)) {
        Files.deleteIfExists(backup.file());
        Files.deleteIfExists(BackupChecksum.fileOf(backup.file()));
      } else {
        kept++;
        hasComplete |= backup.isComplete();
      }
    }
    BackupFiles.prune(FileDirectory.in(directory), usersOfFiles());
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

  /// Returns the daily backups, except those that were taken from another cluster of the same name.
  List<Backup> newestFirst(String clusterId) throws IOException {
    List<Backup> all = newestFirst();
    origins.keySet().retainAll(all);
    return all.stream()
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
        .sorted(
            Comparator.comparing(Backup::startTime).thenComparing(Backup::isComplete).reversed())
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
