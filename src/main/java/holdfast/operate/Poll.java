package holdfast.operate;

import java.time.Duration;
import java.util.Optional;

/// Polls until a condition holds. Used to wait for other processes, which have no way to notify
/// this process.
public final class Poll {
  /// Time between two polls of servers on this machine.
  private static final Duration INTERVAL = Duration.ofMillis(20);

  private Poll() {}

  /// A single poll.
  ///
  /// @param <T> the result
  /// @param <E> an exception that ends the polling
  @FunctionalInterface
  public interface Probe<T, E extends Exception> {
    /// Returns the result, or empty to continue.
    Optional<T> poll() throws E, InterruptedException;
  }

  /// Polls until `probe` returns a result, or returns empty after `timeout`. Always polls once more
  /// after the deadline.
  public static <T, E extends Exception> Optional<T> until(Duration timeout, Probe<T, E> probe)
      throws E, InterruptedException {
    return until(timeout, INTERVAL, probe);
  }

  /// Like [#until(Duration, Probe)], with `interval` between two polls.
  public static <T, E extends Exception> Optional<T> until(
      Duration timeout, Duration interval, Probe<T, E> probe) throws E, InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (true) {
      boolean isLast = System.nanoTime() - deadline >= 0;
      Optional<T> found = probe.poll();
      if (found.isPresent() || isLast) {
        return found;
      }
      Thread.sleep(interval);
    }
  }
}
