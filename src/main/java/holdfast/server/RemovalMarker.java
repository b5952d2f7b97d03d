package holdfast.server;

import holdfast.config.ServerConfig;
import holdfast.replication.log.ServerId;
import holdfast.util.DurableFiles;
import holdfast.util.OwnerOnly;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A marker file in the data directory of a server that was removed from its cluster. It keeps the
/// server from starting again. Without the marker, the server would resume serving after a restart
/// unless another server were running to reject it (DESIGN, rule 38).
final class RemovalMarker {
  private static final Logger log = LoggerFactory.getLogger(RemovalMarker.class);
  private static final String FILE = "removed";

  private RemovalMarker() {}

  /// Says what is left to do on the machine of the removed server `id`.
  static String advice(ServerConfig config, ServerId id) {
    return "Delete the line server.%s from %s, or `up` keeps starting this server; see \"Add and remove servers\" in OPERATING.md"
        .formatted(id, config.file());
  }

  /// Writes the marker file into `directory`.
  ///
  /// @param message the message with which the cluster rejected this server
  static void write(Path directory, String message) {
    Path file = directory.resolve(FILE);
    try {
      if (!Files.exists(file)) {
        OwnerOnly.createFile(file);
      }
      Files.writeString(file, message + "\n");
      DurableFiles.sync(file);
      DurableFiles.sync(directory);
    } catch (IOException e) {
      log.warn(
          "cannot write {} ({}), which marks this server as removed from the cluster; do not restart this server",
          file,
          e.toString());
    }
  }

  /// Returns the message with which the cluster rejected the server that owns `directory`. Returns
  /// empty if the directory has no marker file.
  static Optional<String> read(Path directory) throws IOException {
    Path file = directory.resolve(FILE);
    return Files.exists(file) ? Optional.of(Files.readString(file).strip()) : Optional.empty();
  }
}
