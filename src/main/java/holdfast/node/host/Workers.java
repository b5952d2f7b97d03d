package holdfast.node.host;

import java.time.Duration;

/// Starts background work that would block the replica thread.
public interface Workers {
  /// Work done in steps.
  interface Work {
    /// Return value of `step`: the work is finished.
    long OVER = -1;

    /// Return value of `step`: wait until `Worker.wake`.
    long IDLE = Long.MAX_VALUE;

    /// Does what is due. Returns the time until the next step, ns, or `IDLE` or `OVER`.
    long step() throws InterruptedException;

    /// Always called last, also after a failure.
    void close();
  }

  /// Handle of started work. Thread-safe.
  interface Worker {
    /// Makes the next step due now.
    void wake();

    /// Asks the work to end. Does not wait.
    void end();

    boolean hasEnded();

    /// Asks the work to end and waits for it.
    void close(Duration atMost);
  }

  Worker start(String name, Work work);
}
