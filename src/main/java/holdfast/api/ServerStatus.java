package holdfast.api;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import java.util.Optional;

/// One member's entry in the response to STATUS. For members other than the responding server, it
/// holds the most recent values known to that server.
///
/// @param role PRIMARY, BACKUP or CANDIDATE
/// @param up whether the member responded to a heartbeat within the election timeout; always true
///   for the responding server
/// @param lagMs the time since the member was last up to date, by the primary's clock, or 0 if it
///   is up to date
/// @param clients the number of connections to the member's client port
/// @param vitals the member's statistics; absent if it has never reported any
/// @param why the reason that the member is not up, and what to do about it
/// @param distance the member's latency to the primary; absent if the round-trip time is short or
///   unknown
public record ServerStatus(
    String serverId,
    String host,
    int clientPort,
    int peerPort,
    String role,
    long term,
    boolean up,
    long lastIndex,
    long commitIndex,
    long appliedIndex,
    boolean voter,
    long lagMs,
    int clients,
    String version,
    @JsonUnwrapped Optional<ServerStats> vitals,
    @JsonUnwrapped Optional<NoLink> why,
    @JsonUnwrapped Optional<Distance> distance) {
  /// A server that lags by more than this is not in sync.
  private static final long LAG_MS_MAX = 1_000;

  /// The network latency between a server and the primary.
  ///
  /// @param roundTripMs the measured round-trip time
  /// @param electionTimeoutMs the minimum election timeout, which adapts to the round-trip time
  public record Distance(long roundTripMs, long electionTimeoutMs) {}

  /// Returns the member that this entry describes, without its key.
  public Member member() {
    return new Member(
        new ServerId(Integer.parseInt(serverId)),
        host,
        clientPort,
        peerPort,
        voter,
        Optional.empty());
  }

  /// Estimates whether the member is in sync.
  public boolean isInSync() {
    return up && lagMs <= LAG_MS_MAX;
  }

  /// Returns the URL of the server's web client, or empty if it has none or the URL is unknown.
  public Optional<String> web() {
    return vitals.flatMap(ServerStats::web);
  }

  /// Returns a copy that is marked as not up, and keeps the last known values.
  public ServerStatus asUnreachable() {
    return with(false, distance);
  }

  /// Returns a copy with the measured distance.
  public ServerStatus withDistance(Optional<Distance> measured) {
    return with(up, measured);
  }

  private ServerStatus with(boolean isUp, Optional<Distance> measured) {
    return new ServerStatus(
        serverId,
        host,
        clientPort,
        peerPort,
        role,
        term,
        isUp,
        lastIndex,
        commitIndex,
        appliedIndex,
        voter,
        lagMs,
        clients,
        version,
        vitals,
        why,
        measured);
  }
}
