package holdfast.service.backup;

import holdfast.util.Disks;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Detects the directories that a systemd unit replaces for this process. `PrivateTmp` mounts
/// temporary directories on `/tmp` and `/var/tmp`, and `ProtectHome` mounts an inaccessible
/// directory on `/home`.
///
/// @param mountInfo the lines of `/proc/self/mountinfo`; see proc_pid_mountinfo(5)
record SystemdMounts(List<String> mountInfo) {
  /// Index of the `root` field: the path of the mounted directory within its source file system.
  private static final int ROOT_FIELD = 3;

  private static final int MOUNT_POINT_FIELD = 4;

  private static final String ADVICE =
      "set backup.dir to a directory such as /var/backups/holdfast";

  /// Reads the mounts of this process. The list is empty on systems other than Linux.
  static SystemdMounts ofThisProcess() throws IOException {
    Path file = Path.of("/proc/self/mountinfo");
    return new SystemdMounts(
        Files.isReadable(file)
            ? new String(Files.readAllBytes(file), StandardCharsets.UTF_8).lines().toList()
            : List.of());
  }

  /// Returns the reason why backups cannot be kept in `directory`, or empty if they can.
  Optional<String> problem(Path directory) throws IOException {
    String root = mountedRoot(Disks.nearestExisting(directory).toRealPath());
    if (root.contains("/systemd-private-")) {
      return Optional.of(
          "systemd deletes %s when the service stops (PrivateTmp); %s"
              .formatted(directory, ADVICE));
    }
    if (root.contains("/systemd/inaccessible/")) {
      return Optional.of(
          "systemd hides %s from the service (ProtectHome); %s".formatted(directory, ADVICE));
    }
    return Optional.empty();
  }

  /// Returns the root of the innermost mount that contains `path`. If several mounts share a mount
  /// point, the last one wins.
  private String mountedRoot(Path path) {
    String innermost = "";
    String root = "";
    for (String line : mountInfo) {
      String[] fields = line.split(" ", -1);
      String point = fields[MOUNT_POINT_FIELD];
      boolean contains = (path + "/").startsWith(point + "/");
      if (contains && point.length() >= innermost.length()) {
        innermost = point;
        root = fields[ROOT_FIELD];
      }
    }
    return root;
  }
}
