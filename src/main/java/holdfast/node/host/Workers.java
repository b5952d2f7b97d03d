package holdfast.node.host;

import java.time.Duration;

/// Starts background work that would block the replica thread.
public interface Workers {
  /// Background work that is performed in steps.
  interface Work {
    /// Return value of `step`: the work is finished.
    long DONE = -1;

    /// Return value of `step`: wait until `Worker.wake`.
    long IDLE = Long.MAX_VALUE;

    /// Performs the work that is due. Returns the delay until the next step in nanoseconds, or
    /// `IDLE` or `DONE`.
    long step() throws InterruptedException;

    /// Releases resources. Always called last, even after a failure.
    void close();
  }

  /// A handle to running work. Thread-safe.
  interface Worker {
    /// Triggers the next step immediately.
    void wake();

    /// Asks the work to stop, without waiting.
    void stop();

    boolean hasStopped();

    /// Asks the work to stop, and waits for it.
    void close(Duration timeout);
  }

  Worker start(String name, Work work);
}
