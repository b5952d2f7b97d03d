package holdfast.wire.peer;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import holdfast.replication.log.Member;
import holdfast.util.Max;
import java.util.List;
import java.util.Optional;

/// The frames by which two servers prove the cluster's secret to each other, before anything else
/// is read on the link. Each begins with a nonce for the other to prove itself over. The one that
/// dialled proves first: a caller without the secret gets nothing for offline guessing. Then each
/// tells who it is. A server that is to become a member says JOIN instead, and the connection ends
/// with the answer.
public sealed interface HandshakeFrame {
  /// PEER_HELLO, from the dialler.
  ///
  /// @param cluster the cluster's name, for the log of a server that dials the wrong one
  record Hello(String nonce, String cluster, Versions protocol) implements HandshakeFrame {}

  /// PEER_WELCOME, from the other.
  ///
  /// @param salt with which the keys of both proofs are derived
  record Welcome(String nonce, String salt) implements HandshakeFrame {}

  /// PEER_PROOF, first the dialler's, then the other's.
  ///
  /// @param before the same with the secret that is being replaced; only from a dialler that has
  ///   two
  record Proof(String proof, Optional<String> before) implements HandshakeFrame {}

  /// PEER_IDENTITY: who the dialler is; in return, who the other is, which accepts it.
  record Identity(@JsonUnwrapped PeerIdentity identity) implements HandshakeFrame {}

  /// PEER_REFUSED, from the one that was dialled, at any time. `reason` is a sentence for the
  /// operator, and empty before the proofs.
  ///
  /// @param identity after the proofs: who refuses, if it belongs to a cluster
  record Refused(String code, String reason, @JsonUnwrapped Optional<PeerIdentity> identity)
      implements HandshakeFrame {
    public Refused {
      identity = identity.filter(by -> by.clusterId().isPresent());
    }
  }

  /// JOIN: who the dialler is, and where it is to be reached as a member.
  record Join(
      @JsonUnwrapped PeerIdentity identity,
      String host,
      @Max(Max.PORT) int clientPort,
      @Max(Max.PORT) int peerPort)
      implements HandshakeFrame {}

  /// JOIN_REPLY with `accepted` true: it is a member now.
  ///
  /// @param members all of them, as the log states them
  record Joined(String clusterId, List<Member> members) implements HandshakeFrame {
    public Joined {
      members = List.copyOf(members);
    }
  }

  /// JOIN_REPLY with `accepted` false: why not. `reason` is a sentence for the operator.
  record JoinRefused(String code, String reason) implements HandshakeFrame {}

  /// The versions, oldest to newest, that a server can read.
  record Versions(int min, int max) {
    public boolean overlaps(Versions other) {
      return min <= other.max && other.min <= max;
    }
  }
}
