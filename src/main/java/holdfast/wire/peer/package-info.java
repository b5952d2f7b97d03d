/// The frames that servers exchange, and the handshake that precedes them.
///
/// Start with [PeerFrame] and [PeerCodec].
package holdfast.wire.peer;
