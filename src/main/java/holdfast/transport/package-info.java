/// Line-based TCP transport with blocking sockets: client connections on virtual threads, and
/// authenticated links between servers on platform threads. Knows nothing about chat or
/// replication.
///
/// Start with [LineServer] (clients) and [PeerLinks] (servers). [Listener] accepts connections,
/// [LineReader] and [FrameWriter] read and write them, and [Handshake] authenticates servers to
/// each other.
package holdfast.transport;
