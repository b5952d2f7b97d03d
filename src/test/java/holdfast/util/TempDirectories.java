package holdfast.util;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDirFactory;

/// Creates `@TempDir` directories in memory, if the machine has a suitable file system. On a disk,
/// fsync takes most of a test's time. Tests with real processes (`*IT`) always use the disk.
public final class TempDirectories implements TempDirFactory {
  private static final Path MEMORY = Path.of("/dev/shm");

  /// Several times the space that the tests use when they run in parallel.
  private static final long FREE_BYTES_MIN = 6L << 30;

  private static final Path DISK = Path.of(System.getProperty("java.io.tmpdir"));
  private static final Path FASTEST = isSuitable(MEMORY) ? MEMORY : DISK;

  @Override
  public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext context)
      throws IOException {
    boolean startsProcesses = context.getRequiredTestClass().getName().endsWith("IT");
    return Files.createTempDirectory(startsProcesses ? DISK : FASTEST, "junit-");
  }

  /// Creates a directory that outlives a test class. The caller must delete it.
  public static Path create(String prefix) throws IOException {
    return Files.createTempDirectory(FASTEST, prefix);
  }

  /// Returns whether `directory` has enough space, and allows scripts to run.
  private static boolean isSuitable(Path directory) {
    try {
      Path probe = Files.createTempFile(directory, "junit-", ".probe");
      boolean runsScripts = probe.toFile().setExecutable(true) && Files.isExecutable(probe);
      Files.delete(probe);
      return runsScripts && Files.getFileStore(directory).getUsableSpace() >= FREE_BYTES_MIN;
    } catch (IOException e) {
      return false;
    }
  }
}
