package holdfast.wire.peer;

import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import java.util.List;

/// Sends frames to the other servers. Thread-safe.
public interface Peers {
  /// Queues a frame on the outgoing link to server `to`; the next `flush` sends it. Returns false
  /// if there is no such link, or if the link's queue is full. A full queue also closes the link.
  boolean send(ServerId to, PeerFrame frame);

  /// Sends the queued frames. Never blocks.
  void flush();

  /// Sets the members to which this server maintains links, and closes all other outgoing links.
  void dial(List<Member> members);

  /// Closes the incoming link from `peer`. Called on the replica thread.
  void drop(ServerId peer);
}
