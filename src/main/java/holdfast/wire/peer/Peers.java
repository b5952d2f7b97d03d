package holdfast.wire.peer;

import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import java.util.List;

/// Sends frames to the other servers. Thread-safe.
public interface Peers {
  /// Queues a frame for the next `flush`, on the link that this server has opened. Returns false if
  /// there is no link or its queue is full, which closes the link.
  boolean send(ServerId to, PeerFrame frame);

  /// Sends the queued frames. Never blocks.
  void flush();

  /// Sets the members to which this server maintains links, and closes all other outgoing links.
  void dial(List<Member> members);

  /// Closes the link that `peer` has opened. Called on the replica thread.
  void drop(ServerId peer);
}
