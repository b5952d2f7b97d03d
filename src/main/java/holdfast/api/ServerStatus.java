package holdfast.api;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import java.util.Optional;

/// A row of STATUS: what is known of one member, its own figures or the last ones heard.
///
/// @param role PRIMARY, BACKUP or CANDIDATE
/// @param up it answered a heartbeat within the election timeout (or is the server asked)
/// @param lagMs how long ago, by the primary's clock, it last had everything; 0: up to date
/// @param clients connections on its client port
/// @param vitals absent: never heard
/// @param why why it is not up, as the end of a sentence that begins with the server, and what to
///   do
/// @param distance absent: near, or not known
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
    Optional<String> why,
    @JsonUnwrapped Optional<Distance> distance) {
  /// How far a server is from the primary.
  ///
  /// @param roundTripMs how long its answers take
  /// @param electionTimeoutMs the shortest election timeout, which follows the round trips
  public record Distance(long roundTripMs, long electionTimeoutMs) {}

  /// How `why` begins for a server that runs.
  public static final String RUNS = "runs";

  /// `why` of a server whose process does not run.
  public static final String DOWN = "is down: start it";

  /// The member that the row is about, without its key.
  public Member member() {
    return new Member(
        new ServerId(Integer.parseInt(serverId)),
        host,
        clientPort,
        peerPort,
        voter,
        Optional.empty());
  }

  /// Where browsers reach the server; empty: nowhere, or not known.
  public Optional<String> web() {
    return vitals.flatMap(ServerStats::web);
  }

  /// Returns a copy that holds the last known values of a server that does not answer.
  public ServerStatus asUnreachable() {
    return new ServerStatus(
        serverId,
        host,
        clientPort,
        peerPort,
        role,
        term,
        false,
        lastIndex,
        commitIndex,
        appliedIndex,
        voter,
        lagMs,
        clients,
        version,
        vitals,
        why,
        distance);
  }

  /// Returns a copy with the measured distance.
  public ServerStatus withDistance(Optional<Distance> measured) {
    return new ServerStatus(
        serverId,
        host,
        clientPort,
        peerPort,
        role,
        term,
        up,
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
