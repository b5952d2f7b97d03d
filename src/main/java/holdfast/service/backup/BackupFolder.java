package holdfast.service.backup;

import holdfast.config.ServerConfig.BackupConfig;
import holdfast.storage.BackupFiles;
import holdfast.storage.FileDirectory;
import holdfast.util.OwnerOnly;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/// The folder of the backups made by the clock. Their names tell when they were begun, so that the
/// newest one is found after a restart, and by other servers that share the folder.
final class BackupFolder {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd-HHmmss", Locale.ROOT).withZone(ZoneOffset.UTC);

  private static final String SUFFIX = ".backup";

  private final Path folder;
  private final String prefix;
  private final int keep;

  /// A backup.
  private record Found(Path file, Instant begun) {}

  BackupFolder(BackupConfig config, String clusterName) {
    this.folder = config.folder();
    this.prefix = clusterName + "-";
    this.keep = config.keep();
  }

  /// The file of a backup that begins at `time`.
  Path file(Instant time) {
    return folder.resolve(prefix + TIME.format(time) + SUFFIX);
  }

  /// The file of a backup that is not complete yet.
  Path draft(String server) {
    return folder.resolve(prefix + "server-" + server + ".part");
  }

  /// When the newest backup was begun.
  Optional<Instant> newest() throws IOException {
    return newestFirst().stream().map(Found::begun).findFirst();
  }

  /// Creates the folder if only itself is missing: more would hide that a disk is not mounted.
  void create() throws IOException {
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

  /// Deletes all but the newest backups.
  void prune() throws IOException {
    for (Found old : newestFirst().stream().skip(keep).toList()) {
      Files.deleteIfExists(old.file());
    }
  }

  /// Adds the uploaded files that `backup` names to `files/`, which all backups of the folder
  /// share, and deletes those that no backup names any more. Returns how many `uploads` lacks.
  int addUploads(Path backup, FileDirectory uploads) throws IOException {
    FileDirectory kept = FileDirectory.in(folder);
    int missing = BackupFiles.collect(BackupFiles.namedBy(backup), List.of(uploads), kept).size();
    try (Stream<Path> files = Files.list(folder)) {
      // Also those of other clusters, and those that were made by hand.
      BackupFiles.prune(kept, files.filter(file -> file.toString().endsWith(SUFFIX)).toList());
    }
    return missing;
  }

  private List<Found> newestFirst() throws IOException {
    if (!Files.isDirectory(folder)) {
      return List.of();
    }
    List<Found> all = new ArrayList<>();
    try (Stream<Path> files = Files.list(folder)) {
      files.forEach(file -> begun(file).ifPresent(time -> all.add(new Found(file, time))));
    }
    all.sort((a, b) -> b.begun().compareTo(a.begun()));
    return all;
  }

  private Optional<Instant> begun(Path file) {
    String name = file.getFileName().toString();
    if (!name.startsWith(prefix)
        || !name.endsWith(SUFFIX)
        || name.length() < prefix.length() + SUFFIX.length()) {
      return Optional.empty();
    }
    String time = name.substring(prefix.length(), name.length() - SUFFIX.length());
    try {
      return Optional.of(LocalDateTime.parse(time, TIME).toInstant(ZoneOffset.UTC));
    } catch (DateTimeException e) {
      // Somebody else's file.
      return Optional.empty();
    }
  }
}
