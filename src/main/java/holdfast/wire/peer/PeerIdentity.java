package holdfast.wire.peer;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.ALWAYS;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import holdfast.chat.Command;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.HandshakeFrame.Versions;
import java.util.Optional;

/// The identity and capabilities that a server presents in the handshake.
///
/// @param clusterId the id of its cluster, or empty until it has applied the bootstrap entry
/// @param memberKey the random identity of its data directory, 128 bits in hex
/// @param bootId a random id that changes with every restart
/// @param commandVersions the command versions that it requires and can read. See [#commandsFor]
/// @param frameVersion the newest peer frame version that it can read
/// @param address its listening address, if it announces one
/// @param content a summary of its data directory
/// @param seen the last committed entry that it has seen the receiver of this identity hold
public record PeerIdentity(
    @JsonInclude(ALWAYS) Optional<String> clusterId,
    String memberKey,
    String bootId,
    @JsonProperty("command_version") Versions commandVersions,
    int frameVersion,
    Optional<Address> address,
    @JsonUnwrapped DirectoryContent content,
    Optional<SeenPosition> seen) {
  /// The address at which a server listens for clients and peers.
  public record Address(String host, int clientPort, int peerPort) {
    /// Returns whether a peer could connect to this address.
    public boolean canBeDialled() {
      return !host.isEmpty() && peerPort > 0 && peerPort < 1 << 16;
    }
  }

  /// The newest frame version that this server can read. A new frame type requires a new frame
  /// version, and may be sent only to servers that announce at least that version (see
  /// `PeerLinks.frameVersion`). A new field does not require a new frame version.
  public static final int FRAME_VERSION = 2;

  /// The oldest command version that a running server must support: that of the last release.
  public static final int COMMAND_VERSION_MIN = Command.VERSION_1_5;

  /// Tells an operator how to upgrade from a release that is too old for a rolling upgrade.
  public static final String FULL_UPGRADE =
      "stop all servers, install the new version on every machine, and start them again; the data is kept";

  /// The command versions that a server announces while it belongs to no cluster.
  public static final Versions ALL_COMMANDS = commandsFor(1, CommandCodec.VERSION);

  /// The number of leading digits of a cluster id that are shown in log and error messages.
  private static final int SHORT_ID = 8;

  /// Creates an identity with the current `FRAME_VERSION` and no address.
  public PeerIdentity(
      Optional<String> clusterId,
      String memberKey,
      String bootId,
      Versions commandVersions,
      DirectoryContent content) {
    this(
        clusterId,
        memberKey,
        bootId,
        commandVersions,
        FRAME_VERSION,
        Optional.empty(),
        content,
        Optional.empty());
  }

  /// Returns the command versions that a server announces. Two servers connect only if their ranges
  /// overlap. The range starts at [#COMMAND_VERSION_MIN], so older servers are rejected even while
  /// the cluster still uses their command version.
  ///
  /// @param inUse the cluster's current command version
  /// @param newest the newest command version that the server can read
  public static Versions commandsFor(int inUse, int newest) {
    return new Versions(Math.max(inUse, COMMAND_VERSION_MIN), newest);
  }

  /// Returns a copy that announces `own` as its address, or no address if `own` is empty.
  public PeerIdentity at(Optional<Address> own) {
    return new PeerIdentity(
        clusterId, memberKey, bootId, commandVersions, frameVersion, own, content, seen);
  }

  /// Returns a copy for a receiver that was seen at `position`.
  public PeerIdentity withSeen(Optional<SeenPosition> position) {
    return new PeerIdentity(
        clusterId, memberKey, bootId, commandVersions, frameVersion, address, content, position);
  }

  /// Returns whether the server belongs to a cluster. A server that has log entries but no cluster
  /// id yet also counts, because its cluster is still being bootstrapped.
  public boolean hasCluster() {
    return clusterId.isPresent() || content.logEntries() > 0;
  }

  /// Names the server's cluster, for example `cluster ab12cd34`.
  public String clusterName() {
    return clusterId.map(PeerIdentity::nameOf).orElse("a cluster that is being bootstrapped");
  }

  /// Names the cluster with the given id, for example `cluster ab12cd34`.
  public static String nameOf(String clusterId) {
    return "cluster " + clusterId.substring(0, Math.min(SHORT_ID, clusterId.length()));
  }

  /// Describes the server's cluster and data, for example `cluster ab12cd34 with 51,204 log entries
  /// and 12 accounts`.
  public String clusterText() {
    return clusterName() + " with " + content.formatCounts();
  }
}
