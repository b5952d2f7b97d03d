package holdfast.storage.sqlite;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A file in the data directory that only reserves disk space. If the disk is full at startup, the
/// server deletes this file. It can then open its database, serve reads and report the problem.
public final class Ballast {
  private static final Logger log = LoggerFactory.getLogger(Ballast.class);
  private static final String FILE = "ballast";

  /// The size of the file. It covers what SQLite writes when it opens the database: the
  /// shared-memory file and part of the write-ahead log.
  private static final int BYTES = 8 << 20;

  private static final int STEP_BYTES = 64 << 10;

  /// The file may use at most one eighth of the free space.
  private static final int FREE_SPACE_DIVISOR = 8;

  private Ballast() {}

  /// Creates the file if it does not exist and the disk has enough free space.
  public static void create(Path directory) {
    Path file = directory.resolve(FILE);
    try {
      if (Files.exists(file)
          || Files.getFileStore(directory).getUsableSpace() / FREE_SPACE_DIVISOR < BYTES) {
        return;
      }
      DataDirectory.create(file);
      try (OutputStream out = Files.newOutputStream(file)) {
        for (int written = 0; written < BYTES; written += STEP_BYTES) {
          out.write(new byte[STEP_BYTES]);
        }
      }
    } catch (IOException e) {
      log.debug("cannot create the ballast file", e);
      delete(directory);
    }
  }

  /// Deletes the file. Returns false if there was none.
  public static boolean delete(Path directory) {
    try {
      return Files.deleteIfExists(directory.resolve(FILE));
    } catch (IOException e) {
      log.warn("cannot delete {}: {}", directory.resolve(FILE), e.toString());
      return false;
    }
  }
}
