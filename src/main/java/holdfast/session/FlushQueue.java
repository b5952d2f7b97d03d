package holdfast.session;

import java.util.ArrayList;
import java.util.List;

/// Connections with frames that the replica thread has queued since its last flush. It writes to a
/// few sockets itself, which saves waking an I/O thread before a reply leaves. If there are many,
/// the I/O threads write, and the replica thread continues with the next batch.
final class FlushQueue {
  /// Up to this many connections, the replica thread writes to the sockets itself.
  private static final int DIRECT_WRITES_MAX = 8;

  private final List<ClientConnection> waiting = new ArrayList<>();
  private volatile Thread replicaThread = Thread.currentThread();

  /// The last command whose outcome and events are queued.
  private long visibleId;

  /// Makes the calling thread the replica thread.
  void begin() {
    replicaThread = Thread.currentThread();
  }

  /// Whether the calling thread is the replica thread, which must not block.
  boolean isReplicaThread() {
    return Thread.currentThread().equals(replicaThread);
  }

  /// A frame was queued. Sends it immediately or, on the replica thread, with the next `flush`.
  void queued(ClientConnection connection) {
    if (!isReplicaThread()) {
      connection.flush();
    } else if (connection.awaitFlush()) {
      waiting.add(connection);
    }
  }

  /// Replica thread: frames queued from now on may reveal the effects of all commands up to `id`.
  void setVisible(long id) {
    visibleId = id;
  }

  /// Replica thread: sends the frames it has queued. Never blocks.
  void flush() {
    boolean here = waiting.size() <= DIRECT_WRITES_MAX;
    for (ClientConnection connection : waiting) {
      connection.flush(visibleId, here);
    }
    waiting.clear();
  }
}
