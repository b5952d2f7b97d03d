package holdfast.transport;

import holdfast.wire.peer.PeerIdentity;
import java.util.Optional;

/// Thrown if the handshake between two servers fails. The message gives the reason in one sentence,
/// and never includes text from an unauthenticated server.
final class HandshakeException extends Exception {
  private static final long serialVersionUID = 1L;

  /// A rejection received from an authenticated server. `by` is that server's identity, or empty if
  /// the server does not belong to a cluster yet.
  record Rejected(PeerLinks.Rejection rejection, Optional<PeerIdentity> by) {}

  /// The kinds of failure that callers treat differently.
  enum Kind {
    /// The peer is starting or stopping, or behaves as if it were.
    POSSIBLY_STARTING,
    /// The two servers have no secret in common.
    SECRET_MISMATCH,
    OTHER
  }

  private final transient Rejected rejected;
  private final Kind kind;

  HandshakeException(String message) {
    this(Kind.OTHER, message);
  }

  HandshakeException(Kind kind, String message) {
    super(message);
    rejected = null;
    this.kind = kind;
  }

  /// Creates the exception for an authenticated peer that rejects this server.
  HandshakeException(Rejected rejected) {
    super("the peer rejected this server: " + rejected.rejection().sentence());
    this.rejected = rejected;
    kind =
        rejected.rejection().code().equals(PeerLinks.Rejection.STARTING)
            ? Kind.POSSIBLY_STARTING
            : Kind.OTHER;
  }

  Kind kind() {
    return kind;
  }

  Optional<Rejected> rejected() {
    return Optional.ofNullable(rejected);
  }
}
