package holdfast.service.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Uses the mounts of the packaged systemd unit, relocated under a temporary directory.
final class SystemdMountsTest {
  @TempDir Path root;

  private SystemdMounts mounts;

  @BeforeEach
  void mount() throws IOException {
    mounts =
        new SystemdMounts(
            List.of(
                "410 380 254:1 / / rw,relatime shared:201 master:1 - ext4 /dev/vda1 rw",
                line("/", "home"),
                line("/systemd/inaccessible/dir", "home"),
                line("/srv/backups", "var/tmp/bound"),
                line("/var/tmp/systemd-private-5e1f-holdfast.service-Xq3/tmp", "var/tmp")));
  }

  private String line(String mounted, String point) throws IOException {
    return "420 410 254:1 %s %s rw,relatime shared:210 - ext4 /dev/vda1 rw"
        .formatted(mounted, Files.createDirectories(root.resolve(point)).toRealPath());
  }

  private Optional<String> problem(String directory) throws IOException {
    return mounts.problem(root.resolve(directory));
  }

  @Test
  void privateTemporaryDirectoryIsRejectedEvenBehindASymlink() throws IOException {
    assertTrue(problem("var/tmp/backups").orElseThrow().contains("PrivateTmp"));
    Files.createSymbolicLink(root.resolve("link"), root.resolve("var/tmp"));
    assertTrue(problem("link/backups").orElseThrow().contains("PrivateTmp"));
  }

  @Test
  void hiddenDirectoryIsRejected() throws IOException {
    assertTrue(problem("home/anna/backups").orElseThrow().contains("ProtectHome"));
  }

  @Test
  void otherDirectoriesAndBindMountsAreAccepted() throws IOException {
    Files.createDirectory(root.resolve("homework"));
    assertEquals(Optional.empty(), problem("homework"));
    assertEquals(Optional.empty(), problem("var/tmp/bound/backups"));
  }
}
