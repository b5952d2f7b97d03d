package holdfast.server;

import holdfast.storage.sqlite.DataDirectory;
import holdfast.util.OwnerOnly;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A file in the data directory of a server that was removed from its cluster. Without it the
/// server would go on after its next start if nobody is there to refuse it (survivor rule 13).
final class RemovalNote {
  private static final Logger log = LoggerFactory.getLogger(RemovalNote.class);
  private static final String FILE = "removed";

  private RemovalNote() {}

  /// @param sentence what the others said
  static void write(Path directory, String sentence) {
    Path file = directory.resolve(FILE);
    try {
      if (!Files.exists(file)) {
        OwnerOnly.createFile(file);
      }
      Files.writeString(file, sentence + "\n");
      try (FileChannel written = FileChannel.open(file, StandardOpenOption.WRITE)) {
        written.force(true);
      }
      DataDirectory.sync(directory);
    } catch (IOException e) {
      log.warn("{} cannot be written: do not start this server again: {}", file, e.toString());
    }
  }

  /// What the others said, if the server of this directory was removed.
  static Optional<String> read(Path directory) throws IOException {
    Path file = directory.resolve(FILE);
    return Files.exists(file) ? Optional.of(Files.readString(file).strip()) : Optional.empty();
  }
}
