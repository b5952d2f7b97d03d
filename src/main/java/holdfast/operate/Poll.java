package holdfast.operate;

import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;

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
  public interface Query<T, E extends Exception> {
    T poll() throws E, InterruptedException;
  }

  /// A poll that returns the result, or empty to continue.
  @FunctionalInterface
  public interface Probe<T, E extends Exception> extends Query<Optional<T>, E> {}

  /// Polls until `probe` returns a result, or returns empty after `timeout`. Always polls once more
  /// after the deadline.
  public static <T, E extends Exception> Optional<T> until(Duration timeout, Probe<T, E> probe)
      throws E, InterruptedException {
    return until(timeout, INTERVAL, probe);
  }

  /// Like [#until(Duration, Probe)], with `interval` between two polls.
  public static <T, E extends Exception> Optional<T> until(
      Duration timeout, Duration interval, Probe<T, E> probe) throws E, InterruptedException {
    return latest(timeout, interval, probe, Optional::isPresent);
  }

  /// Polls until a result `isFinal` or `timeout` has passed, and returns the last result.
  public static <T, E extends Exception> T latest(
      Duration timeout, Duration interval, Query<T, E> query, Predicate<T> isFinal)
      throws E, InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (true) {
      boolean isLast = System.nanoTime() - deadline >= 0;
      T result = query.poll();
      if (isFinal.test(result) || isLast) {
        return result;
      }
      Thread.sleep(interval);
    }
  }
}
