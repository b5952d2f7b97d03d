package holdfast.session;

import java.util.LinkedHashSet;
import java.util.SequencedSet;

/// Tracks the connections for which the replica thread has queued frames since its last flush.
/// Flushing once per batch sends each connection's frames in a single write.
final class FlushQueue {
  private final SequencedSet<ClientConnection> waiting = new LinkedHashSet<>();
  private volatile Thread replicaThread = Thread.currentThread();

  /// The id of the last command whose outcome and events are queued.
  private long visibleId;

  /// Makes the calling thread the replica thread.
  void bindToCurrentThread() {
    replicaThread = Thread.currentThread();
  }

  /// Called after a frame was queued. On the replica thread, the frame waits for the next `flush`.
  /// On any other thread, it is sent immediately.
  void queued(ClientConnection connection) {
    if (Thread.currentThread().equals(replicaThread)) {
      waiting.add(connection);
    } else {
      connection.flush();
    }
  }

  /// Records that frames queued from now on may reveal the effects of all commands up to `id`.
  /// Replica thread only.
  void setVisible(long id) {
    visibleId = id;
  }

  /// Sends the queued frames. Never blocks. Replica thread only.
  void flush() {
    while (!waiting.isEmpty()) {
      waiting.removeFirst().flush(visibleId);
    }
  }
}
