package holdfast.wire.peer;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.ALWAYS;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.HandshakeFrame.Versions;
import java.util.Optional;

/// Who a server is beyond its number.
///
/// @param clusterId the cluster it belongs to; absent until it has applied the founding entry
/// @param memberKey the random identity of its data directory, 128 bits, hex
/// @param bootId random per process
/// @param commandVersions those that it can read, from the one that its cluster uses
/// @param frameVersion the newest version of the frames between servers that it can read
/// @param address where it listens; absent: not told
/// @param content how much its data directory has
public record PeerIdentity(
    @JsonInclude(ALWAYS) Optional<String> clusterId,
    String memberKey,
    String bootId,
    @JsonProperty("command_version") Versions commandVersions,
    int frameVersion,
    Optional<Address> address,
    @JsonUnwrapped DirectoryContent content) {
  /// Where a server listens for clients and for its peers.
  public record Address(String host, int clientPort, int peerPort) {}

  /// The newest version of the frames. A frame of a later version may be sent only to servers that
  /// show that version (`PeerLinks.frameVersion`); a new field needs none.
  public static final int FRAME_VERSION = 2;

  /// The version of the frames that introduced keepalives: empty lines from the dialler.
  private static final int KEEPALIVE_VERSION = 2;

  /// The versions of commands of a server that has no cluster yet.
  public static final Versions ALL_COMMANDS = new Versions(1, CommandCodec.VERSION);

  /// Digits of a cluster's id in sentences.
  private static final int SHORT_ID = 8;

  /// A server that runs this version.
  public PeerIdentity(
      Optional<String> clusterId,
      String memberKey,
      String bootId,
      Versions commandVersions,
      DirectoryContent content) {
    this(clusterId, memberKey, bootId, commandVersions, FRAME_VERSION, Optional.empty(), content);
  }

  /// A server that has no cluster yet, or none that uses new commands.
  public PeerIdentity(Optional<String> clusterId, String memberKey, String bootId) {
    this(clusterId, memberKey, bootId, ALL_COMMANDS, DirectoryContent.NOTHING);
  }

  /// Returns a copy that announces `own` as this server's address; empty: none is announced.
  public PeerIdentity at(Optional<Address> own) {
    return new PeerIdentity(
        clusterId, memberKey, bootId, commandVersions, frameVersion, own, content);
  }

  /// Whether the server sends and accepts keepalives, and stops its signs of life on a link that
  /// carries none.
  public boolean usesKeepalives() {
    return frameVersion >= KEEPALIVE_VERSION;
  }

  /// Whether the server belongs to a cluster, or has an entry of one that is being founded.
  public boolean hasCluster() {
    return clusterId.isPresent() || content.logEntries() > 0;
  }

  /// Its cluster, for example `cluster ab12cd34`.
  public String clusterName() {
    return clusterId
        .map(id -> "cluster " + id.substring(0, Math.min(SHORT_ID, id.length())))
        .orElse("a cluster that is being founded");
  }

  /// Its cluster and how much it has, for example `cluster ab12cd34 with 51,204 log entries and 12
  /// accounts`.
  public String clusterText() {
    return clusterName() + " with " + content.amounts();
  }
}
