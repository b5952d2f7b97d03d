package holdfast.wire.peer;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import holdfast.replication.log.Member;
import holdfast.util.Max;
import java.util.List;
import java.util.Optional;

/// The frames with which two servers prove to each other that they know the cluster secret, before
/// anything else is read from the link.
///
/// Each side first sends a nonce, which the other side's proof must cover. The dialer sends its
/// proof first, so an attacker who connects without the secret gets no proof to use for offline
/// guessing. Then both sides send their identities. A server that wants to become a member sends
/// JOIN in place of its identity, and the connection is closed after the response.
public sealed interface HandshakeFrame {
  /// PEER_HELLO, sent by the dialer.
  ///
  /// @param cluster the cluster's name, used in log messages when a server dials the wrong cluster
  record Hello(String nonce, String cluster, Versions protocol) implements HandshakeFrame {}

  /// PEER_WELCOME, sent by the acceptor.
  ///
  /// @param salt the salt from which the keys of both proofs are derived
  record Welcome(String nonce, String salt) implements HandshakeFrame {}

  /// PEER_PROOF, sent first by the dialer and then by the acceptor.
  ///
  /// @param before a second proof that uses the previous secret, sent only by a dialer during
  ///   secret rotation
  record Proof(String proof, Optional<String> before) implements HandshakeFrame {}

  /// PEER_IDENTITY, sent by the dialer. The acceptor accepts the link by responding with its own
  /// identity.
  record Identity(@JsonUnwrapped PeerIdentity identity) implements HandshakeFrame {}

  /// PEER_REFUSED, which the acceptor may send at any time.
  ///
  /// @param reason a message for the operator; empty before the proofs are exchanged
  /// @param identity the acceptor's identity; present only if the proofs were exchanged and the
  ///   acceptor belongs to a cluster
  record Rejected(String code, String reason, @JsonUnwrapped Optional<PeerIdentity> identity)
      implements HandshakeFrame {
    public Rejected {
      identity = identity.filter(by -> by.clusterId().isPresent());
    }
  }

  /// JOIN: the dialer's identity, and the address that it will have as a member.
  record Join(
      @JsonUnwrapped PeerIdentity identity,
      String host,
      @Max(Max.PORT) int clientPort,
      @Max(Max.PORT) int peerPort)
      implements HandshakeFrame {}

  /// JOIN_REPLY with `accepted` true: the dialer is now a member.
  ///
  /// @param members all members, as recorded in the log
  record Joined(String clusterId, List<Member> members) implements HandshakeFrame {
    public Joined {
      members = List.copyOf(members);
    }
  }

  /// JOIN_REPLY with `accepted` false. `reason` is a message for the operator.
  record JoinRejected(String code, String reason) implements HandshakeFrame {}

  /// An inclusive range of protocol versions or command versions that a server can read.
  record Versions(int min, int max) {
    public boolean overlaps(Versions other) {
      return min <= other.max && other.min <= max;
    }
  }
}
