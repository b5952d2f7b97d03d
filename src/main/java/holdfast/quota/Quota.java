package holdfast.quota;

import static holdfast.quota.LifeCycle.State.CLOSED;
import static holdfast.quota.LifeCycle.State.CLOSING;
import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import holdfast.util.MonotonicClock;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/// What one account may use of this server, summed over its connections and protocols. Before
/// sign-in, a client's address has the quota. A client over its quota waits; it is never rejected.
/// Thread-safe.
///
/// Like Kafka's request quota (KIP-124), the quota is a rate of processing time. Work is charged
/// after it is done, and the owner's next input or read waits until the debt is paid off. That
/// limits the average. To limit how long *other* users wait, the owner can also have only a little
/// work in each queue that all users share:
///
/// | shared queue | method | limit |
/// |---|---|---|
/// | the scheduler of virtual threads | [#beginWork] | `SLICE_NANOS` at a time |
/// | requests | [#awaitInput] | `REQUESTS_MAX` in flight |
/// | the log | [#beginWrite] | `OWN_WRITE_SLOTS`, and more from a small shared pool |
/// | database reads | `ReaderPool` | one at a time, in the order of [#unpaidNanos] |
///
/// The bytes of the owner's commands have a rate of their own, which its writes wait for. Every
/// server charges the commands that it applies, so that rate holds for the whole cluster.
///
/// A request in flight never waits for anything that the requests queued behind it hold. They hold
/// only their places among `REQUESTS_MAX`, so only input waits for those. Every other wait ends
/// with time, or when a read or write ends that has already begun.
public final class Quota {
  /// Maximum number of requests in flight. It is twice the limit of one connection, so that a busy
  /// connection does not block the account's other devices.
  static final int REQUESTS_MAX = 2_048;

  /// The number of slots for unapplied writes that are always available. A write takes one slot,
  /// one more for each `WRITE_SLOT_BYTES`, and one more for each `WRITE_SLOT_NANOS` that the
  /// owner's recent commands took on average.
  static final int OWN_WRITE_SLOTS = 8;

  static final int WRITE_SLOT_BYTES = 2 << 10;
  static final long WRITE_SLOT_NANOS = MICROSECONDS.toNanos(500);

  /// The weight (1/n) of the newest command in that average.
  private static final int AVERAGE_DIVISOR = 8;

  /// A command of up to this length does not count towards the rate of bytes: it is a message of a
  /// few sentences, and the processing time limits those.
  static final int SHORT_COMMAND_BYTES = 512;

  /// After an idle period, the bytes of this long may be written at once. The writes that are not
  /// applied yet come on top of that.
  private static final long BYTES_BURST_NANOS = MILLISECONDS.toNanos(500);

  /// An owner is reported as throttled once its writes have waited for slots for this long.
  private static final long WRITES_THROTTLED_NANOS = SECONDS.toNanos(4);

  /// Interval at which a waiting write checks whether the shared pool has a slot.
  private static final long WRITE_RETRY_NANOS = MILLISECONDS.toNanos(20);

  /// After an idle period, the processing time of this long may be used at once.
  private static final long BURST_NANOS = SECONDS.toNanos(4);

  /// Maximum time that a debt delays its owner.
  private static final long DELAY_NANOS_MAX = SECONDS.toNanos(10);

  /// Maximum charge for one piece of work. Work is timed with the monotonic clock, which also runs
  /// while the process is paused.
  private static final long CHARGE_NANOS_MAX = MILLISECONDS.toNanos(500);

  /// The charge for reading or writing a frame, plus `BYTE_NANOS` per byte. These are estimates:
  /// socket I/O cannot be timed, because it includes waiting for the client.
  private static final long FRAME_NANOS = MICROSECONDS.toNanos(5);

  private static final long BYTE_NANOS = 5;

  /// Virtual threads are not preempted. After this much work, all threads of the owner therefore
  /// pause; see [Yielding].
  private static final long SLICE_NANOS = MILLISECONDS.toNanos(2);

  /// The most that one piece of work counts towards the slice. A longer one has usually blocked.
  private static final long WORK_NANOS_MAX = SLICE_NANOS / 4;

  private static final ThreadLocal<Quota> BOUND = new ThreadLocal<>();

  private final Quotas quotas;
  private final MonotonicClock clock;
  private final Optional<Supplier<Quotas.Owner>> owner;

  /// Counts microseconds.
  private final TokenBucket time;

  /// Counts bytes.
  private final TokenBucket written;

  /// The moving average of the time taken to apply a command.
  private volatile long commandNanos;

  /// The work done since the last pause.
  private final AtomicLong sliceNanos = new AtomicLong();

  private final Turnstile carriers = new Carriers();
  private final Requests requests = new Requests();
  private final Slots debtors = new Slots();
  private final Writes writes = new Writes();

  /// Ends something that was begun. Must be closed exactly once.
  public interface Scope extends AutoCloseable {
    @Override
    void close();
  }

  /// @param owner empty if only `beginWork` ever waits
  Quota(Quotas quotas, Optional<Supplier<Quotas.Owner>> owner) {
    this.quotas = quotas;
    this.owner = owner;
    this.clock = quotas.clock;
    this.time = bucket(quotas.microsecondNanos, BURST_NANOS);
    this.written = bucket(quotas.byteNanos, BYTES_BURST_NANOS);
  }

  private TokenBucket bucket(long intervalNanos, long burstNanos) {
    return new TokenBucket(intervalNanos, burstNanos / intervalNanos, clock.nanos());
  }

  // ---- processing time

  /// Returns the quota on whose behalf the calling thread works, if any. Code that passes work to
  /// another thread charges that work to this quota.
  public static Optional<Quota> current() {
    return Optional.ofNullable(BOUND.get());
  }

  /// Work that returns a `T` or throws an `E`, and does not wait for anything.
  public interface Work<T, E extends Exception> {
    T run() throws E;
  }

  /// Returns `work`, but timed and charged to the [#current] quota, on whichever thread it runs
  /// later. The work must not wait for anything.
  public static <T> Supplier<T> charged(Supplier<T> work) {
    return current().<Supplier<T>>map(payer -> () -> payer.timed(work::get)).orElse(work);
  }

  /// Runs `work` now, and charges its time.
  public <T, E extends Exception> T timed(Work<T, E> work) throws E {
    long startNanos = clock.nanos();
    try {
      return work.run();
    } finally {
      chargeSince(startNanos);
    }
  }

  /// Makes this the calling thread's [#current] quota, until the scope is closed.
  public Scope bind() {
    Quota previous = BOUND.get();
    BOUND.set(this);
    return () -> BOUND.set(previous);
  }

  /// Charges the work that began at `startNanos`, on the clock of [Quotas], and ends now. The work
  /// must not have waited for anything.
  public void chargeSince(long startNanos) {
    long now = clock.nanos();
    charge(now - startNanos, now);
  }

  /// Charges the socket I/O of a frame.
  public void chargeFrame(int bytes) {
    long nanos = FRAME_NANOS + BYTE_NANOS * bytes;
    sliceNanos.addAndGet(nanos);
    charge(nanos, clock.nanos());
  }

  private void charge(long nanos, long nowNanos) {
    if (owner.isPresent()) {
      time.add(Quotas.micros(Math.min(nanos, CHARGE_NANOS_MAX)), nowNanos, DELAY_NANOS_MAX);
    }
  }

  /// Charges an applied command. Only one thread may call this.
  void onApplied(long nanos, int bytes, long nowNanos) {
    charge(nanos, nowNanos);
    if (bytes > SHORT_COMMAND_BYTES && owner.isPresent()) {
      written.add(bytes, nowNanos, DELAY_NANOS_MAX);
    }
    long average = commandNanos;
    commandNanos =
        average
            + (Math.min(nanos, 2 * OWN_WRITE_SLOTS * WRITE_SLOT_NANOS) - average) / AVERAGE_DIVISOR;
  }

  /// Returns how much of the burst of time or of bytes is used up, from 0 to 1.
  public double usage() {
    long now = clock.nanos();
    return Math.max(time.usage(now), written.usage(now));
  }

  /// Returns the time until all work so far is paid off, including that within the burst.
  public long unpaidNanos() {
    return time.unpaidNanos(clock.nanos());
  }

  /// Returns how long new work must wait for the debt. If it must, reports the owner as throttled.
  public long throttleNanos() {
    return throttleNanos(time);
  }

  private long throttleNanos(TokenBucket bucket) {
    long waitMs = bucket.waitMs(clock.nanos());
    if (waitMs > 0) {
      onThrottled();
    }
    return MILLISECONDS.toNanos(waitMs);
  }

  private void onThrottled() {
    quotas.onThrottled(owner.orElseThrow().get());
  }

  /// Returns true if this object has the same state as a new one.
  boolean isIdle() {
    return usage() == 0
        && !carriers.hasWaiters()
        && requests.isIdle()
        && debtors.isIdle()
        && writes.isIdle();
  }

  // ---- virtual threads

  /// Waits until the owner may use a carrier thread, or the connection is closed. Call this before
  /// each piece of work on a virtual thread, and close the scope afterwards. The work may block.
  public Scope beginWork(LifeCycle connection) {
    carriers.pass(connection, CLOSED);
    long startNanos = clock.nanos();
    return () -> sliceNanos.addAndGet(Math.min(clock.nanos() - startNanos, WORK_NANOS_MAX));
  }

  private final class Carriers extends Turnstile {
    @Override
    boolean isPauseDue() {
      return sliceNanos.get() >= SLICE_NANOS;
    }

    @Override
    boolean pause(LifeCycle connection, LifeCycle.State limit) {
      if (!quotas.yielding.pass(connection, limit)) {
        return false;
      }
      sliceNanos.set(0);
      return true;
    }
  }

  /// A turnstile that counts the slots of those who have passed it.
  private class Slots extends Turnstile {
    /// Guarded by `this`.
    int taken;

    /// Returns the bucket whose debt must be paid off first.
    TokenBucket debt() {
      return time;
    }

    @Override
    boolean isPauseDue() {
      return debt().waitMs(clock.nanos()) > 0;
    }

    @Override
    boolean pause(LifeCycle connection, LifeCycle.State limit) {
      return connection.sleep(limit, throttleNanos(debt()));
    }

    /// Takes slots without waiting, or frees them if `count` is negative.
    synchronized void take(int count) {
      taken += count;
      if (count < 0) {
        wakeFirst();
      }
    }

    synchronized boolean isIdle() {
      return taken == 0 && !hasWaiters();
    }
  }

  // ---- requests

  /// Waits until the owner may send input, and then charges `bytes` of it. Returns false if the
  /// connection reaches `limit` first. A request in flight must use [#awaitTime] instead.
  public boolean awaitInput(LifeCycle connection, LifeCycle.State limit, int bytes) {
    boolean isAdmitted = requests.pass(connection, limit);
    chargeFrame(bytes);
    return isAdmitted;
  }

  /// Waits until the owner has processing time left. Returns false if the connection starts to
  /// close first. It has its own queue, because the input's queue waits for requests to end.
  public boolean awaitTime(LifeCycle connection) {
    return debtors.pass(connection, CLOSING);
  }

  /// Counts a request as in flight, until the scope is closed. Never blocks.
  public Scope beginRequest() {
    requests.take(1);
    return () -> requests.take(-1);
  }

  private final class Requests extends Slots {
    @Override
    long retryNanos() {
      if (taken < REQUESTS_MAX || owner.isEmpty()) {
        return 0;
      }
      onThrottled();
      return UNTIL_WOKEN;
    }
  }

  // ---- writes

  /// Waits until a write may enter the log. Close the scope when the write no longer waits to be
  /// applied. Returns empty if the connection starts to close first, or if the cluster has stalled.
  ///
  /// The cost of a command is known only after it is applied, and every later command waits for it.
  /// Limiting the processing time alone would therefore let thousands of expensive commands enter
  /// the log before the first one is charged.
  ///
  /// @param bytes the length of the command, or of its events if they are much longer
  public Optional<Scope> beginWrite(LifeCycle connection, int bytes) {
    int count = 1 + bytes / WRITE_SLOT_BYTES + (int) (commandNanos / WRITE_SLOT_NANOS);
    if (!writes.pass(connection, CLOSING, () -> writes.take(count))) {
      return Optional.empty();
    }
    if (writes.isStalled(count)) {
      writes.take(-count);
      return Optional.empty();
    }
    return Optional.of(() -> writes.take(-count));
  }

  private final class Writes extends Slots {
    /// When a write last got one of the owner's own slots without waiting.
    private long freeNanos;

    @Override
    TokenBucket debt() {
      return written;
    }

    @Override
    long retryNanos() {
      long now = clock.nanos();
      if (taken < OWN_WRITE_SLOTS || owner.isEmpty()) {
        freeNanos = hasWaiters() ? freeNanos : now;
        return 0;
      }
      if (quotas.writePool().hasSlot() || quotas.writePool().isStalled()) {
        return 0;
      }
      if (now - freeNanos > WRITES_THROTTLED_NANOS) {
        onThrottled();
      }
      return WRITE_RETRY_NANOS;
    }

    /// Returns whether the write that took the last `count` slots has passed only because of a
    /// stall.
    synchronized boolean isStalled(int count) {
      return taken - count >= OWN_WRITE_SLOTS
          && owner.isPresent()
          && quotas.writePool().isStalled();
    }

    @Override
    synchronized void take(int count) {
      int borrowed = Math.max(0, taken - OWN_WRITE_SLOTS);
      super.take(count);
      int change = Math.max(0, taken - OWN_WRITE_SLOTS) - borrowed;
      if (change != 0 && owner.isPresent()) {
        quotas.writePool().onBorrowed(change);
      }
    }
  }
}
