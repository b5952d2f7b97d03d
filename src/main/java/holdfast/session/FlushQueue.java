package holdfast.session;

import java.util.ArrayList;
import java.util.List;

/// Connections with frames that the replica thread has queued since its last flush. Flushing once
/// per batch lets each connection's frames leave in one write.
final class FlushQueue {
  private final List<ClientConnection> waiting = new ArrayList<>();
  private volatile Thread replicaThread = Thread.currentThread();

  /// The last command whose outcome and events are queued.
  private long visibleId;

  /// Makes the calling thread the replica thread.
  void begin() {
    replicaThread = Thread.currentThread();
  }

  /// A frame was queued. Sends it immediately or, on the replica thread, with the next `flush`.
  void queued(ClientConnection connection) {
    if (!Thread.currentThread().equals(replicaThread)) {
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
    for (ClientConnection connection : waiting) {
      connection.flush(visibleId);
    }
    waiting.clear();
  }
}
