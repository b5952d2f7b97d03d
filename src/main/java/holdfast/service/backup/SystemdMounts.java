package holdfast.service.backup;

import holdfast.util.Disks;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Recognizes the folders that a systemd unit replaces for this process: `PrivateTmp` mounts
/// temporary ones on `/tmp` and `/var/tmp`, and `ProtectHome` an inaccessible one on `/home`.
///
/// @param mountInfo the lines of `/proc/self/mountinfo`; see proc_pid_mountinfo(5)
record SystemdMounts(List<String> mountInfo) {
  /// The field with the mounted folder's path in its own file system.
  private static final int ROOT_FIELD = 3;

  private static final int MOUNT_POINT_FIELD = 4;

  private static final String ADVICE = "set backup.dir to a folder such as /var/backups/holdfast";

  /// Reads the mounts of this process. Without Linux there are none.
  static SystemdMounts ofThisProcess() throws IOException {
    Path file = Path.of("/proc/self/mountinfo");
    return new SystemdMounts(
        Files.isReadable(file)
            ? new String(Files.readAllBytes(file), StandardCharsets.UTF_8).lines().toList()
            : List.of());
  }

  /// Returns why backups cannot be kept in `folder`, or empty.
  Optional<String> refusal(Path folder) throws IOException {
    String root = mountedRoot(Disks.nearestExisting(folder).toRealPath());
    if (root.contains("/systemd-private-")) {
      return Optional.of(
          "systemd deletes %s when the service stops (PrivateTmp): %s".formatted(folder, ADVICE));
    }
    if (root.contains("/systemd/inaccessible/")) {
      return Optional.of(
          "systemd hides %s from the service (ProtectHome): %s".formatted(folder, ADVICE));
    }
    return Optional.empty();
  }

  /// The root of the innermost mount that contains `path`. Of several on one point, the last
  /// counts.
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
