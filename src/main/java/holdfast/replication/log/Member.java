package holdfast.replication.log;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import holdfast.util.Check;
import holdfast.util.Max;
import java.util.List;
import java.util.Optional;

/// A member of the cluster.
///
/// @param key the member key: the random identity of the member's data directory (128 bits in hex),
///   or empty until it is recorded in the log. A changed key reveals that a server has lost its
///   disk, and so may have forgotten its vote. After bootstrap, votes and acknowledgements
///   therefore count only from members whose key is recorded.
/// @param moved whether an operator changed the address after the member was added, so that older
///   configuration files may have an outdated address
public record Member(
    @JsonProperty("server_id") ServerId id,
    String host,
    @Max(Max.PORT) int clientPort,
    @Max(Max.PORT) int peerPort,
    boolean voter,
    @JsonProperty("member_key") Optional<String> key,
    @JsonInclude(NON_DEFAULT) boolean moved) {
  public Member {
    Check.that(!host.isEmpty(), "member %s has no host", id);
  }

  public Member(
      ServerId id, String host, int clientPort, int peerPort, boolean voter, Optional<String> key) {
    this(id, host, clientPort, peerPort, voter, key, false);
  }

  public Member withKey(String newKey) {
    return new Member(id, host, clientPort, peerPort, voter, Optional.of(newKey), moved);
  }

  public Member withVote(boolean newVoter) {
    return new Member(id, host, clientPort, peerPort, newVoter, key, moved);
  }

  /// Returns a copy with a new address.
  public Member movedTo(String newHost, int newClientPort, int newPeerPort) {
    Member there = new Member(id, newHost, newClientPort, newPeerPort, voter, key, true);
    return sameAddress(there) ? this : there;
  }

  public boolean sameAddress(Member other) {
    return host.equals(other.host) && clientPort == other.clientPort && peerPort == other.peerPort;
  }

  /// Returns whether `members` lists this server at this address.
  public boolean isIn(List<Member> members) {
    return members.stream().anyMatch(other -> id.equals(other.id) && sameAddress(other));
  }

  /// Returns whether the two members share a port on the same host.
  public boolean collidesWith(Member other) {
    return host.equals(other.host)
        && (clientPort == other.clientPort
            || clientPort == other.peerPort
            || peerPort == other.clientPort
            || peerPort == other.peerPort);
  }
}
