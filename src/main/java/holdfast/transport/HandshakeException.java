package holdfast.transport;

import holdfast.wire.peer.PeerIdentity;
import java.util.Optional;

/// Two servers did not come together. The message says why in one sentence, and repeats nothing
/// that an unproven server sent.
final class HandshakeException extends Exception {
  private static final long serialVersionUID = 1L;

  /// A refusal by a proven server, and who that is if it belongs to a cluster.
  record Refused(PeerLinks.Refusal refusal, Optional<PeerIdentity> by) {}

  private final transient Refused refused;
  private final boolean mayBeStarting;

  HandshakeException(String message) {
    this(message, false);
  }

  /// @param mayBeStarting a server that starts or stops does the same
  HandshakeException(String message, boolean mayBeStarting) {
    super(message);
    refused = null;
    this.mayBeStarting = mayBeStarting;
  }

  /// The other server, proven, refuses this one.
  HandshakeException(Refused refused) {
    super("refused: " + refused.refusal().sentence());
    this.refused = refused;
    mayBeStarting = refused.refusal().code().equals(PeerLinks.Refusal.STARTING);
  }

  boolean mayBeStarting() {
    return mayBeStarting;
  }

  Optional<Refused> refused() {
    return Optional.ofNullable(refused);
  }
}
