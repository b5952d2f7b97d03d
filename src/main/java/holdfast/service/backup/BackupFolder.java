package holdfast.service.backup;

import holdfast.chat.model.StoredFile;
import holdfast.config.ServerConfig.BackupConfig;
import holdfast.storage.BackupFiles;
import holdfast.storage.BackupFiles.Origin;
import holdfast.storage.FileDirectory;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.util.OwnerOnly;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.DateTimeException;
import java.time.Instant;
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
import java.util.stream.Stream;

/// The folder of the backups made by the clock. Their names tell when they were begun, so that the
/// newest one is found after a restart, and by other servers that share the folder.
///
/// A backup's name ends with `.incomplete.backup` until `files/` has every file that it names. So
/// that state survives a crash, and operators and other servers see it.
final class BackupFolder {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd-HHmmss", Locale.ROOT).withZone(ZoneOffset.UTC);

  private static final String SUFFIX = ".backup";
  private static final String INCOMPLETE_SUFFIX = ".incomplete" + SUFFIX;

  private final Path folder;
  private final String prefix;
  private final int keep;

  /// Caches the origin of each backup, because the directory is listed every minute.
  private final Map<Backup, Optional<Origin>> origins = new HashMap<>();

  /// A daily backup.
  record Backup(Path file, Instant begun, boolean isComplete) {}

  BackupFolder(BackupConfig config, String clusterName) {
    this.folder = config.folder();
    this.prefix = clusterName + "-";
    this.keep = config.keep();
  }

  /// Names a backup that begins at `time`. It has no files yet.
  Backup begin(Instant time) {
    return new Backup(file(time, INCOMPLETE_SUFFIX), time, false);
  }

  /// The file of `backup` once it is complete.
  Path completeName(Backup backup) {
    return file(backup.begun(), SUFFIX);
  }

  private Path file(Instant time, String suffix) {
    return folder.resolve(prefix + TIME.format(time) + suffix);
  }

  /// The file to which `server` copies the database before it is verified.
  Path draft(String server) {
    return folder.resolve(prefix + "server-" + server + ".part");
  }

  /// Refuses a folder that is another one for this process than for the operator.
  void checkVisible() throws IOException {
    Optional<String> refusal = SystemdMounts.ofThisProcess().refusal(folder);
    if (refusal.isPresent()) {
      throw new IOException(refusal.get());
    }
  }

  /// Creates the folder if only itself is missing: more would hide that a disk is not mounted.
  void create() throws IOException {
    checkVisible();
    if (!Files.isDirectory(folder)) {
      try {
        OwnerOnly.createDirectory(folder);
      } catch (AccessDeniedException e) {
        throw new IOException(
            "%s is missing, and %s may not create it: `sudo install -d -o %2$s %1$s`"
                .formatted(folder, System.getProperty("user.name")),
            e);
      }
    }
  }

  /// Measures the space for a backup of the server in `dataDirectory`.
  BackupSpace space(Path dataDirectory) throws IOException {
    return BackupSpace.measure(dataDirectory, folder);
  }

  Path path() {
    return folder;
  }

  /// Adds the files that an incomplete backup names to `files/`, which all backups of the folder
  /// share, and renames the backup if it has them all. Returns how many it still lacks.
  int complete(Backup backup, FileDirectory uploads, long reserveBytes) throws IOException {
    List<StoredFile> named = BackupFiles.namedBy(backup.file());
    int missing =
        BackupFiles.collect(named, List.of(uploads), FileDirectory.in(folder), reserveBytes).size();
    if (missing == 0) {
      Files.move(backup.file(), completeName(backup), StandardCopyOption.ATOMIC_MOVE);
      DataDirectory.sync(folder);
    }
    return missing;
  }

  /// Deletes all but the newest backups, and then the files that no backup names. Incomplete
  /// backups that were made again do not count, so that they do not displace those of earlier days.
  /// The newest complete backup always stays.
  ///
  /// So does the newest complete backup of every other cluster that has accounts. After the loss of
  /// the data disk, a new installation would otherwise replace the last good backup with empty
  /// ones.
  ///
  /// @param due when the newest backup was due
  void prune(Instant due, String clusterId) throws IOException {
    int kept = 0;
    boolean hasComplete = false;
    Set<String> clustersSeen = new HashSet<>(Set.of(clusterId));
    for (Backup backup : newestFirst()) {
      Optional<Origin> origin = BackupFiles.originOf(backup.file()).filter(Origin::hasAccounts);
      if (backup.isComplete() && origin.isPresent() && clustersSeen.add(origin.get().clusterId())) {
        continue;
      }
      boolean isRepeated = kept > 0 && !backup.isComplete() && !backup.begun().isBefore(due);
      boolean isNewestComplete = backup.isComplete() && !hasComplete;
      if (!isNewestComplete && (isRepeated || kept >= keep)) {
        Files.deleteIfExists(backup.file());
      } else {
        kept++;
        hasComplete |= backup.isComplete();
      }
    }
    BackupFiles.prune(FileDirectory.in(folder), usersOfFiles());
  }

  /// The backups that may use `files/`: also those of other clusters, and those made by hand. One
  /// that belongs to another user is left out if it has a folder of its own.
  private List<Path> usersOfFiles() throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files
          .filter(file -> file.toString().endsWith(SUFFIX))
          .filter(file -> Files.isReadable(file) || !hasOwnFiles(file))
          .toList();
    }
  }

  private static boolean hasOwnFiles(Path backup) {
    return Files.isDirectory(BackupFiles.beside(backup).folder());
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

  /// Returns the daily backups that have this cluster's name.
  List<Backup> newestFirst() throws IOException {
    if (!Files.isDirectory(folder)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(folder)) {
      return files
          .flatMap(file -> parse(file).stream())
          .sorted(Comparator.comparing(Backup::begun).thenComparing(Backup::isComplete).reversed())
          .toList();
    }
  }

  private Optional<Backup> parse(Path file) {
    String name = file.getFileName().toString();
    boolean isComplete = !name.endsWith(INCOMPLETE_SUFFIX);
    int end = name.length() - (isComplete ? SUFFIX : INCOMPLETE_SUFFIX).length();
    if (!name.startsWith(prefix) || !name.endsWith(SUFFIX) || end < prefix.length()) {
      return Optional.empty();
    }
    try {
      LocalDateTime begun = LocalDateTime.parse(name.substring(prefix.length(), end), TIME);
      return Optional.of(new Backup(file, begun.toInstant(ZoneOffset.UTC), isComplete));
    } catch (DateTimeException e) {
      // Ignores a file that the schedule did not create.
      return Optional.empty();
    }
  }
}
