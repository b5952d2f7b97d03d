package holdfast.client;

import holdfast.api.EventCursor;
import holdfast.api.IndexToken;
import holdfast.api.OkPayload;
import holdfast.util.OwnerOnly;
import holdfast.util.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The cluster of the last sign-in. A restored backup is another cluster with the same name and
/// key, and it may run at an address that the client still knows. Clusters are told apart by the
/// tag in their indexes and cursors, which servers of all releases send. Owned by the client's
/// loop.
final class PreferredCluster {
  /// The name of the file, which is next to `serversFile`. Each line has a configured address and
  /// the tag of the last sign-in with that address, newest first. So the preference survives when
  /// servers are added to the configuration, or removed.
  private static final String FILE = "last-clusters";

  /// Maximum number of lines in the file.
  private static final int ADDRESSES_MAX = 1_024;

  private final List<String> addresses;
  private final Optional<Path> file;
  private Optional<String> tag;

  /// Whether the use of another cluster was reported since the last sign-in.
  private boolean isOtherReported;

  PreferredCluster(ClientSettings settings) {
    addresses = settings.servers().stream().map(HostPort::toString).toList();
    file = settings.serversFile().map(learned -> learned.resolveSibling(FILE));
    Map<String, String> saved = file.map(PreferredCluster::read).orElse(Map.of());
    tag = saved.keySet().stream().filter(addresses::contains).findFirst().map(saved::get);
  }

  boolean isKnown() {
    return tag.isPresent();
  }

  /// Returns true if the server is known to belong to another cluster.
  boolean isOther(ServerConnection link) {
    Optional<String> other = link.applied().flatMap(IndexToken::clusterTag);
    return tag.isPresent() && other.isPresent() && !other.equals(tag);
  }

  /// Records the use of another cluster. Returns true the first time since the last sign-in.
  boolean onOtherUsed() {
    boolean isFirst = !isOtherReported;
    isOtherReported = true;
    return isFirst;
  }

  void onLoggedIn(OkPayload.LoggedIn reply) {
    isOtherReported = false;
    tag = EventCursor.clusterTag(reply.cursor());
    file.ifPresent(to -> tag.ifPresent(known -> save(to, known)));
  }

  private static Map<String, String> read(Path from) {
    Map<String, String> tags = new LinkedHashMap<>();
    try {
      TextFile.read(from)
          .lines()
          .map(line -> line.split(" ", -1))
          .filter(words -> words.length == 2)
          .forEach(words -> tags.put(words[0], words[1]));
    } catch (IOException e) {
      // There is no file before the first sign-in.
    }
    return tags;
  }

  private void save(Path to, String known) {
    Map<String, String> saved = read(to);
    Map<String, String> tags = new LinkedHashMap<>();
    addresses.forEach(address -> tags.put(address, known));
    saved.forEach(tags::putIfAbsent);
    if (tags.equals(saved)) {
      return;
    }
    List<String> lines =
        tags.keySet().stream().limit(ADDRESSES_MAX).map(at -> at + " " + tags.get(at)).toList();
    try {
      OwnerOnly.createDirectories(to.getParent());
      Files.write(to, lines);
    } catch (IOException e) {
      // A script may have no home directory. Its next start prefers no cluster.
    }
  }
}
