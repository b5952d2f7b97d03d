package holdfast.client;

import holdfast.api.EventCursor;
import holdfast.api.IndexToken;
import holdfast.api.OkPayload;
import holdfast.util.OwnerOnly;
import holdfast.util.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The cluster of the last sign-in. A restored backup is another cluster with the same name and
/// key, and it may run at an address that the client still knows. Clusters are told apart by the
/// tag in their indexes and cursors. Only `acceptOther` changes the cluster. Owned by the client's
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

  /// The tag of each address that has last responded for another cluster.
  private final Map<String, String> others = new HashMap<>();

  /// The other cluster that was reported, unless this one has had a primary since.
  private volatile Optional<Offer> offer = Optional.empty();

  private record Offer(String tag, boolean hasReplaced) {}

  PreferredCluster(ClientSettings settings) {
    addresses = settings.servers().stream().map(HostPort::toString).toList();
    file = settings.serversFile().map(learned -> learned.resolveSibling(FILE));
    Map<String, String> saved = file.map(PreferredCluster::read).orElse(Map.of());
    // Most addresses decide, so that one sign-in at a test copy's address changes nothing.
    List<String> tags =
        saved.keySet().stream().filter(addresses::contains).map(saved::get).toList();
    tag = tags.stream().max(Comparator.comparingInt(one -> Collections.frequency(tags, one)));
  }

  boolean isKnown() {
    return tag.isPresent();
  }

  /// Returns true if the server is known to belong to another cluster.
  boolean isOther(ServerConnection link) {
    return tag.isPresent() && tagOf(link).isPresent() && !tagOf(link).equals(tag);
  }

  private static Optional<String> tagOf(ServerConnection link) {
    return link.applied().flatMap(IndexToken::clusterTag);
  }

  void onHello(ServerConnection link) {
    link.target().setRunsOwnCluster(tag.isPresent() && tagOf(link).equals(tag));
    String address = link.target().address().toString();
    if (isOther(link) && addresses.contains(address)) {
      others.put(address, tagOf(link).orElseThrow());
    } else {
      others.remove(address);
    }
  }

  /// Thread-safe.
  boolean isOtherReported() {
    return offer.isPresent();
  }

  /// Offers the cluster of `link`. Returns the notice, unless it would repeat the last one.
  ///
  /// @param isOwnRunning whether a server of this cluster still runs
  Optional<Notice> offer(ServerConnection link, boolean isOwnRunning) {
    String other = tagOf(link).orElseThrow();
    boolean hasMost = 2 * Collections.frequency(others.values(), other) > addresses.size();
    Offer next = new Offer(other, hasMost && !isOwnRunning);
    if (offer.filter(last -> last.hasReplaced() || !next.hasReplaced()).isPresent()) {
      return Optional.empty();
    }
    offer = Optional.of(next);
    return Optional.of(new Notice.OtherCluster(link.server(), next.hasReplaced()));
  }

  /// Changes to the cluster that was offered. Returns false if there is none.
  boolean acceptOther() {
    Optional<String> other = offer.map(Offer::tag);
    tag = other.or(() -> tag);
    withdrawOffer();
    return other.isPresent();
  }

  void withdrawOffer() {
    offer = Optional.empty();
    others.clear();
  }

  void onLoggedIn(OkPayload.LoggedIn reply) {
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
