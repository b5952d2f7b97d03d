package holdfast.operate.status;

import holdfast.api.OkPayload;
import holdfast.api.ServerStats;
import holdfast.api.ServerStatus;
import holdfast.config.ServerConfig;
import holdfast.util.Disks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Produces the lines that `status` prints about daily backups. The lines are advice, not warnings,
/// so they trigger no alert.
final class BackupSummary {
  private BackupSummary() {}

  static List<String> lines(ServerConfig config, OkPayload.Status status, Instant now) {
    List<ServerStats> stats =
        status.servers().stream().flatMap(server -> server.vitals().stream()).toList();
    Optional<Long> newest =
        stats.stream().flatMap(server -> server.lastBackup().stream()).max(Long::compare);
    String holders =
        status.servers().stream()
            .filter(server -> server.vitals().flatMap(ServerStats::lastBackup).equals(newest))
            .map(ServerStatus::host)
            .distinct()
            .collect(Collectors.joining(", "));
    List<String> lines = new ArrayList<>();
    if (newest.isEmpty() && status.servers().size() == 1 && !stats.isEmpty()) {
      lines.add(
          "daily backups are off, and this server has the only copy of the data: set backup.dir");
    }
    newest
        .filter(time -> time > 0)
        .map(time -> Math.max(0, Duration.between(Instant.ofEpochMilli(time), now).toHours()))
        .map(hours -> hours == 0 ? "less than an hour" : hours + " h")
        .ifPresent(age ->
            lines.add("the last daily backup is %s old, and is on %s".formatted(age, holders)));
    config
        .backups()
        .map(ServerConfig.BackupConfig::directory)
        .filter(directory -> isCalm(status) && isOnDataDisk(config, directory))
        .ifPresent(_ ->
            lines.add("backups are on the same disk as the data: copy them, or set backup.dir"));
    return lines;
  }

  /// Returns true if `status` has nothing urgent to say.
  private static boolean isCalm(OkPayload.Status status) {
    return status.warning().isEmpty()
        && status.primary().isPresent()
        && status.servers().stream().allMatch(ServerStatus::up);
  }

  /// Returns true if `directory` is on the same disk as the servers' data. Returns false if this
  /// machine has no data directory, or if the disks cannot be examined.
  private static boolean isOnDataDisk(ServerConfig config, Path directory) {
    try {
      if (!Files.isDirectory(config.dataDir())) {
        return false;
      }
      // Examine a server's own directory rather than its parent `data.dir`, because the server's
      // directory may be a separate mount point.
      List<Path> data =
          config.servers().stream()
              .map(server -> config.directory(server.id()))
              .filter(Files::isDirectory)
              .toList();
      return Disks.isSameDisk(data.isEmpty() ? config.dataDir() : data.getFirst(), directory);
    } catch (IOException e) {
      return false;
    }
  }
}
