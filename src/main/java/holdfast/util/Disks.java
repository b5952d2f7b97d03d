package holdfast.util;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Finds out which disk holds a path.
public final class Disks {
  private Disks() {}

  /// Returns true if both paths are on the same file system or block device. Bind mounts and Btrfs
  /// subvolumes of one device count as the same disk; its partitions do not. A path that does not
  /// exist yet is on the disk of its nearest existing ancestor.
  public static boolean isSameDisk(Path first, Path second) throws IOException {
    Path one = nearestExisting(first);
    Path other = nearestExisting(second);
    if (Files.getAttribute(one, "unix:dev").equals(Files.getAttribute(other, "unix:dev"))) {
      return true;
    }
    String device = Files.getFileStore(one).name();
    return device.startsWith("/dev/") && device.equals(Files.getFileStore(other).name());
  }

  /// Returns `path` if it exists, and otherwise its nearest existing ancestor. The result is
  /// absolute.
  public static Path nearestExisting(Path path) {
    Path existing = path.toAbsolutePath();
    while (!Files.exists(existing) && existing.getParent() != null) {
      existing = existing.getParent();
    }
    return existing;
  }
}
