/// The frames between servers, and the handshake before them.
///
/// Start with [PeerFrame] and [PeerCodec]. [PeerReader.FastPeerReader] reads the frequent ones
/// without a parser.
package holdfast.wire.peer;
