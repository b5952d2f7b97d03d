package holdfast.server;

import holdfast.util.Directories;
import holdfast.util.DurableFiles;
import holdfast.util.OwnerOnly;
import holdfast.wire.peer.PeerIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;

/// An empty file in the data directory of a server whose cluster a restore has replaced. It keeps
/// the server from starting, even while the restored cluster is down. Its name ends with that
/// cluster's id. Reviving the server renames the file, and that cluster then cannot retire it
/// again.
public final class RetirementMarker {
  private static final String RETIRED = "retired-by-";
  private static final String REVIVED = "revived-after-";

  private RetirementMarker() {}

  /// Says why a retired server does not run, and what to do.
  static String message(String successor) {
    return "a restore has replaced its cluster by %s, so it is retired. Its data is unchanged. Run the join line that the restore printed for this machine. To keep the old cluster instead, run `restore --revive`"
        .formatted(PeerIdentity.nameOf(successor));
  }

  static void write(Path directory, String successor) throws IOException {
    OwnerOnly.createFile(file(directory, RETIRED, successor));
    DurableFiles.sync(directory);
  }

  /// Returns the id of the cluster that has retired the server that owns `directory`.
  static Optional<String> read(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return Optional.empty();
    }
    return Directories.list(directory).stream()
        .map(file -> file.getFileName().toString())
        .filter(name -> name.startsWith(RETIRED))
        .map(name -> name.substring(RETIRED.length()))
        .findFirst();
  }

  /// Lets the server that owns `directory` start again. Returns false if it is not retired.
  public static boolean revive(Path directory) throws IOException {
    Optional<String> successor = read(directory);
    if (successor.isPresent()) {
      Files.move(
          file(directory, RETIRED, successor.get()),
          file(directory, REVIVED, successor.get()),
          StandardCopyOption.ATOMIC_MOVE);
      DurableFiles.sync(directory);
    }
    return successor.isPresent();
  }

  /// Returns whether `successor` has retired the server that owns `directory`.
  public static boolean isRetired(Path directory, String successor) {
    return Files.exists(file(directory, RETIRED, successor));
  }

  /// Returns whether an operator has chosen the cluster in `directory` over `successor`.
  public static boolean isRevived(Path directory, String successor) {
    return Files.exists(file(directory, REVIVED, successor));
  }

  /// The id comes from another server, so only its hex digits are used.
  private static Path file(Path directory, String prefix, String successor) {
    return directory.resolve(prefix + successor.replaceAll("[^0-9a-f]", ""));
  }
}
