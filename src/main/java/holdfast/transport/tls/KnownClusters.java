package holdfast.transport.tls;

import holdfast.util.TextFile;
import holdfast.util.UserDirectories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;

/// The file in which a user's clients pin the key of each cluster, like ssh's `known_hosts`. Each
/// line has an address and one or two fingerprints. The last line for an address wins. Thread-safe.
public final class KnownClusters {
  private static final String FILE = "known_clusters";

  private final Path file;

  public KnownClusters(Path file) {
    this.file = file;
  }

  /// Returns the current user's file, `$XDG_CONFIG_HOME/holdfast/known_clusters`, which is under
  /// `~/.config` by default.
  public static KnownClusters ofUser(Map<String, String> environment) {
    return new KnownClusters(UserDirectories.config(environment).resolve(FILE));
  }

  public Path file() {
    return file;
  }

  /// Returns the key fingerprints on the most recent line for any of `addresses`. A line has two
  /// fingerprints while the cluster rotates its secret.
  synchronized List<String> keys(List<String> addresses) throws IOException {
    List<String> last = List.of();
    for (String line : lines()) {
      List<String> words = List.of(line.strip().split("\\s+", -1));
      if (words.size() >= 2 && addresses.contains(words.getFirst())) {
        last = words.subList(1, words.size());
      }
    }
    return last;
  }

  /// Appends a line, unless the last line for the address has the same keys.
  synchronized void pin(String address, List<String> keys) throws IOException {
    if (keys(List.of(address)).equals(keys)) {
      return;
    }
    Files.createDirectories(file.toAbsolutePath().getParent());
    boolean lacksFinalNewline = Files.exists(file) && !TextFile.read(file).matches("(?s)(.*\\R)?");
    // Append, so that concurrent clients do not overwrite each other's lines.
    Files.writeString(
        file,
        (lacksFinalNewline ? "\n" : "") + address + " " + String.join(" ", keys) + "\n",
        StandardOpenOption.CREATE,
        StandardOpenOption.APPEND);
  }

  private List<String> lines() throws IOException {
    try {
      return TextFile.read(file).lines().toList();
    } catch (NoSuchFileException e) {
      return List.of();
    }
  }
}
