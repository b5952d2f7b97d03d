/// Lines over TCP: non-blocking connections on a few I/O threads, and the authenticated links
/// between servers. Knows no chat and no replication.
///
/// Start with [LineChannel] (clients) and [PeerLinks] (servers). [Listener] accepts connections,
/// [PeerDialer] makes them, and in the [Handshake] servers prove the secret to each other.
package holdfast.transport;
