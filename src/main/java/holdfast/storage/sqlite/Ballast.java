package holdfast.storage.sqlite;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A file in the data directory that only takes up room. A server that finds its disk full when it
/// starts deletes it, and can then open its database, answer reads, and say what is wrong.
public final class Ballast {
  private static final Logger log = LoggerFactory.getLogger(Ballast.class);
  private static final String FILE = "ballast";

  /// Opening takes some pages of the write-ahead log and the shared-memory file.
  private static final int BYTES = 8 << 20;

  private static final int STEP_BYTES = 64 << 10;

  /// At most this fraction of the free space is taken: one part in eight.
  private static final int SHARE_MAX = 8;

  private Ballast() {}

  /// Creates the file if there is none and the disk has room enough.
  public static void create(Path directory) {
    Path file = directory.resolve(FILE);
    try {
      if (Files.exists(file)
          || Files.getFileStore(directory).getUsableSpace() / SHARE_MAX < BYTES) {
        return;
      }
      DataDirectory.create(file);
      try (OutputStream out = Files.newOutputStream(file)) {
        for (int written = 0; written < BYTES; written += STEP_BYTES) {
          out.write(new byte[STEP_BYTES]);
        }
      }
    } catch (IOException e) {
      log.debug("no room is kept for a start on a full disk", e);
      drop(directory);
    }
  }

  /// Deletes the file. Returns false if there was none.
  public static boolean drop(Path directory) {
    try {
      return Files.deleteIfExists(directory.resolve(FILE));
    } catch (IOException e) {
      log.warn("{} cannot be deleted: {}", directory.resolve(FILE), e.toString());
      return false;
    }
  }
}
