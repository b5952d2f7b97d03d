package holdfast.simulation;

import holdfast.util.Check;
import java.util.PriorityQueue;
import java.util.function.BooleanSupplier;

/// Runs scheduled events in virtual time. Events that are due in the same microsecond run in the
/// order in which they were scheduled.
final class Scheduler {
  static final long MS = 1_000;
  static final long SECOND = 1_000 * MS;

  /// A hundred times the number of events in a typical run. Exceeding it indicates a livelock.
  private static final long ITEMS_MAX = 1_000_000;

  private record Item(long at, long order, Runnable action) implements Comparable<Item> {
    @Override
    public int compareTo(Item other) {
      int byTime = Long.compare(at, other.at);
      return byTime != 0 ? byTime : Long.compare(order, other.order);
    }
  }

  private final PriorityQueue<Item> items = new PriorityQueue<>();
  private long now;
  private long order;

  /// Returns the virtual time, in microseconds since the start.
  long now() {
    return now;
  }

  /// Returns the number of events that have run.
  long eventsRun() {
    return order - items.size();
  }

  void after(long delay, Runnable action) {
    Check.that(delay >= 0, "delay %d", delay);
    items.add(new Item(now + delay, order++, action));
  }

  /// Runs all events that are due up to `time`.
  void runUntil(long time) {
    while (!items.isEmpty() && items.peek().at() <= time) {
      runNext();
    }
    now = Math.max(now, time);
  }

  /// Runs events until `done` is true or the deadline is reached. Returns whether `done` is true.
  boolean runUntil(BooleanSupplier done, long deadline) {
    while (!done.getAsBoolean()) {
      if (items.isEmpty() || items.peek().at() > deadline) {
        now = Math.max(now, deadline);
        return false;
      }
      runNext();
    }
    return true;
  }

  private void runNext() {
    Item next = items.remove();
    ViolationException.unless(eventsRun() <= ITEMS_MAX, "livelock: more than %d events", ITEMS_MAX);
    now = next.at();
    next.action().run();
  }
}
