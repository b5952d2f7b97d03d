package holdfast.util;

/// A clock that measures durations within this process. The simulation provides a virtual one.
@FunctionalInterface
public interface MonotonicClock {
  MonotonicClock SYSTEM = System::nanoTime;

  /// Returns the nanoseconds since an arbitrary origin. Only differences are meaningful.
  long nanos();
}
