package holdfast.quota;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The state of one connection, which only moves forward. Code that holds something for the
/// connection releases it in a callback. Code that waits on its behalf waits here, and so cannot
/// outlive it. Thread-safe.
public final class LifeCycle {
  private static final Logger log = LoggerFactory.getLogger(LifeCycle.class);

  private final CompletableFuture<Void> closing = new CompletableFuture<>();
  private final CompletableFuture<Void> closed = new CompletableFuture<>();

  /// The threads in `park`. Guarded by `this`.
  private final List<Thread> parked = new ArrayList<>(0);

  /// The states that follow the initial one, in which the connection is open.
  public enum State {
    /// No request is read, and no frame is queued. The last frames may still be sent.
    CLOSING,

    /// The socket is closed.
    CLOSED
  }

  public boolean isOpen() {
    return !closing.isDone();
  }

  public boolean hasReached(State state) {
    return future(state).isDone();
  }

  /// Moves to `state`, unless it has been reached, and runs the callbacks on the calling thread.
  public void advanceTo(State state) {
    boolean isNew = closing.complete(null);
    if (state == State.CLOSED) {
      isNew |= closed.complete(null);
    }
    if (isNew) {
      synchronized (this) {
        parked.forEach(LockSupport::unpark);
      }
    }
  }

  /// Runs `action` once `state` is reached. It may run on any thread, including the replica thread,
  /// and must not block.
  public void when(State state, Runnable action) {
    CompletableFuture<Void> _ =
        future(state)
            .thenRun(action)
            .exceptionally(e -> {
              log.error("internal error while closing a connection", e);
              return null;
            });
  }

  /// Waits until `limit` is reached.
  public void await(State limit) {
    while (park(limit, Long.MAX_VALUE)) {
      // The thread was woken for another reason.
    }
  }

  /// Waits for `nanos`. Returns false if `limit` is reached first, or the thread is interrupted.
  boolean sleep(State limit, long nanos) {
    long endNanos = System.nanoTime() + nanos;
    for (long left = nanos; left > 0; left = endNanos - System.nanoTime()) {
      if (!park(limit, left)) {
        return false;
      }
    }
    return true;
  }

  /// Parks the calling thread like `LockSupport.parkNanos`, so it may return early. Returns false
  /// if `limit` is reached, or the thread is interrupted.
  public boolean park(State limit, long nanos) {
    Thread self = Thread.currentThread();
    synchronized (this) {
      parked.add(self);
    }
    if (!hasReached(limit)) {
      if (nanos == Long.MAX_VALUE) {
        LockSupport.park(this);
      } else {
        LockSupport.parkNanos(this, nanos);
      }
    }
    synchronized (this) {
      parked.remove(self);
    }
    return !hasReached(limit) && !self.isInterrupted();
  }

  private CompletableFuture<Void> future(State state) {
    return state == State.CLOSING ? closing : closed;
  }
}
