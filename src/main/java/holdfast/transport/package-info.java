/// Lines over TCP with blocking sockets: the connections of clients on virtual threads, and the
/// authenticated links between servers on platform threads. Knows no chat and no replication.
///
/// Start with [LineServer] (clients) and [PeerLinks] (servers). [Listener] accepts connections,
/// [LineReader] and [FrameWriter] are their two directions, and in the [Handshake] servers prove
/// the secret to each other.
package holdfast.transport;
