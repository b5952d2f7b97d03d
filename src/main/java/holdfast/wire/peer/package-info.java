/// The frames between servers, and the handshake before them.
///
/// Start with [PeerFrame] and [PeerCodec].
package holdfast.wire.peer;
