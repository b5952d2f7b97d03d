package holdfast.service.login;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.Account;
import holdfast.util.LogThrottle;
import holdfast.util.MonotonicClock;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Limits password guessing. After several wrong passwords for an account, further attempts are
/// rejected for a minute. Each account has one failure counter per address. It also has one counter
/// that is shared by all addresses from which the account has never logged in. The owner's usual
/// addresses are exempt from the shared counter, so an attacker cannot lock the owner out.
/// Thread-safe.
///
/// Attempts in flight count as potential failures. If they could reach the limit by failing, a new
/// attempt first waits for their results.
final class LoginThrottle {
  /// Length of the window in which failures are counted.
  private static final long WINDOW_NANOS = TimeUnit.MINUTES.toNanos(1);

  /// How long an attempt waits for the results of other attempts before it fails with BUSY.
  private static final long WAIT_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(4);

  /// The number of counters at which the table is full. A server cannot check anywhere near this
  /// many passwords within one window. If the table still fills up, attempts from unknown addresses
  /// are rejected, so that recent failures are never forgotten. Known addresses still get counters:
  /// `KnownAddresses` bounds their number.
  private static final int SOURCES_MAX = 65_536;

  /// Minimum interval between two scans for expired counters.
  private static final long SWEEP_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// Minimum interval between two log lines about rejected logins.
  private static final Duration LOG_INTERVAL = Duration.ofMinutes(1);

  private static final Logger log = LoggerFactory.getLogger(LoginThrottle.class);

  private final LogThrottle rejectionLog = new LogThrottle(LOG_INTERVAL);
  private final KnownAddresses known;
  private final MonotonicClock monotonic;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition attemptEnded = lock.newCondition();

  /// Guarded by `lock`.
  private final Map<Source, Count> counts = new HashMap<>();

  /// When expired counters were last removed. Guarded by `lock`.
  private long sweptNanos;

  /// What is counted, and how many failures are allowed within the window.
  private enum Kind {
    /// Wrong passwords for one account from one address.
    PASSWORD(5, "failed logins for this name"),
    /// Wrong passwords for one account from all unknown addresses together.
    PASSWORD_FROM_UNKNOWN_ADDRESSES(20, "failed logins for this name"),
    /// Wrong invite codes from one address. The limit is high because codes have at least 54 random
    /// bits, and a whole classroom may share one address.
    INVITE_CODE(100, "wrong invite codes from your address");

    private final int failuresMax;
    private final String description;

    Kind(int failuresMax, String description) {
      this.failuresMax = failuresMax;
      this.description = description;
    }
  }

  /// The key of a counter.
  ///
  /// @param username the account's key, or empty for kinds that are not counted by account
  /// @param origin the client's address, or empty for kinds that are not counted by address
  private record Source(Kind kind, String username, String origin) implements Comparable<Source> {
    private static final Comparator<Source> ORDER =
        Comparator.comparing(Source::kind)
            .thenComparing(Source::username)
            .thenComparing(Source::origin);

    /// Orders the keys, so that `HashMap` can store colliding keys in a tree. Lookups then stay
    /// fast even if an attacker chooses usernames with equal hash codes.
    @Override
    public int compareTo(Source other) {
      return ORDER.compare(this, other);
    }
  }

  /// The counter of one `Source`: its recent failures and its attempts in flight.
  private static final class Count {
    /// Number of failures since `firstNanos`.
    private int failures;

    private long firstNanos;

    /// Number of attempts in flight.
    private int pending;

    void fail(long now) {
      resetIfExpired(now);
      if (failures == 0) {
        firstNanos = now;
      }
      failures++;
    }

    void resetIfExpired(long now) {
      if (now - firstNanos > WINDOW_NANOS) {
        failures = 0;
      }
    }

    boolean isUnused() {
      return failures == 0 && pending == 0;
    }
  }

  LoginThrottle(KnownAddresses known, MonotonicClock monotonic) {
    this.known = known;
    this.monotonic = monotonic;
    this.sweptNanos = monotonic.nanos();
  }

  /// A login attempt in flight. If it is closed without a call to `failed` or `succeeded`, it
  /// counts as neither a failure nor a success.
  final class Attempt implements AutoCloseable {
    /// The counters affected by this attempt. The first counter belongs to the client's address. A
    /// password attempt from an unknown address also has a second counter, which is shared by all
    /// unknown addresses.
    private final List<Source> sources;

    private Attempt(List<Source> sources) {
      this.sources = sources;
    }

    void failed() {
      lock.lock();
      try {
        long now = monotonic.nanos();
        sources.forEach(source -> counts.get(source).fail(now));
      } finally {
        lock.unlock();
      }
    }

    void succeeded() {
      Source own = sources.getFirst();
      lock.lock();
      try {
        counts.get(own).failures = 0;
      } finally {
        lock.unlock();
      }
      known.add(own.username(), own.origin());
    }

    @Override
    public void close() {
      lock.lock();
      try {
        for (Source source : sources) {
          Count count = counts.get(source);
          count.pending--;
          if (count.isUnused()) {
            counts.remove(source);
          }
        }
        attemptEnded.signalAll();
      } finally {
        lock.unlock();
      }
    }
  }

  /// Returns what an account is counted under. It is no valid name, and a rename does not change
  /// it.
  static String keyOf(Account account) {
    return "#" + account.id();
  }

  /// Begins a password attempt for an account.
  Attempt begin(Account account, String origin)
      throws RequestRejectedException, InterruptedException {
    // Releases before 1.6 stored the known addresses by name.
    if (known.contains(account.username(), origin)) {
      known.add(keyOf(account), origin);
    }
    return begin(keyOf(account), origin);
  }

  /// Begins a password attempt. Blocks the calling virtual thread while too many other attempts are
  /// in flight.
  ///
  /// @param username the result of [#keyOf], or a key for a name without an account
  /// @throws RequestRejectedException RATE_LIMITED after too many wrong passwords
  Attempt begin(String username, String origin)
      throws RequestRejectedException, InterruptedException {
    Source own = new Source(Kind.PASSWORD, username, origin);
    return begin(
        known.contains(username, origin)
            ? List.of(own)
            : List.of(own, new Source(Kind.PASSWORD_FROM_UNKNOWN_ADDRESSES, username, "")));
  }

  /// Begins an attempt with an invite code. Codes are counted only per address, because a global
  /// limit would let an attacker lock everyone out.
  Attempt beginCode(String origin) throws RequestRejectedException, InterruptedException {
    return begin(List.of(new Source(Kind.INVITE_CODE, "", origin)));
  }

  private Attempt begin(List<Source> sources)
      throws RequestRejectedException, InterruptedException {
    Source own = sources.getFirst();
    boolean isKnown = known.contains(own.username(), own.origin());
    long left = WAIT_TIMEOUT_NANOS;
    lock.lockInterruptibly();
    try {
      removeExpired(monotonic.nanos());
      while (!mayBegin(sources, isKnown, monotonic.nanos())) {
        if (left <= 0) {
          throw new RequestRejectedException(
              ErrorCode.BUSY, "too many logins for this name at once; try again in a few seconds");
        }
        left = attemptEnded.awaitNanos(left);
      }
      sources.forEach(source -> counts.computeIfAbsent(source, _ -> new Count()).pending++);
      return new Attempt(sources);
    } finally {
      lock.unlock();
    }
  }

  /// Records that the account has logged in from this address. The address also becomes known for
  /// the kinds of attempt that name no account.
  void addKnownAddress(String username, String origin) {
    known.add(username, origin);
    known.add("", origin);
  }

  /// Returns false if the attempt must wait for the results of attempts in flight.
  private boolean mayBegin(List<Source> sources, boolean isKnown, long now)
      throws RequestRejectedException {
    boolean isFree = true;
    for (Source source : sources) {
      Count count = counts.get(source);
      if (count == null) {
        if (!isKnown && counts.size() >= SOURCES_MAX) {
          throw new RequestRejectedException(
              ErrorCode.RATE_LIMITED,
              "too many failed logins at this server; retry after retry_after_ms",
              TimeUnit.NANOSECONDS.toMillis(WINDOW_NANOS));
        }
        continue;
      }
      count.resetIfExpired(now);
      if (count.failures >= source.kind().failuresMax) {
        throw rejection(source, count.failures, WINDOW_NANOS - (now - count.firstNanos));
      }
      isFree &= count.failures + count.pending < source.kind().failuresMax;
    }
    return isFree;
  }

  private void removeExpired(long now) {
    if (now - sweptNanos >= SWEEP_INTERVAL_NANOS) {
      sweptNanos = now;
      counts.values().forEach(count -> count.resetIfExpired(now));
      counts.values().removeIf(Count::isUnused);
    }
  }

  private RequestRejectedException rejection(Source source, int failures, long leftNanos) {
    rejectionLog
        .next(monotonic.nanos())
        .ifPresent(more ->
            log.warn(
                "logins from {} are rejected for up to a minute after {} failed attempts{}",
                source.origin().isEmpty() ? "unknown addresses" : source.origin(),
                failures,
                more));
    return new RequestRejectedException(
        ErrorCode.RATE_LIMITED,
        "too many %s; retry after retry_after_ms".formatted(source.kind().description),
        TimeUnit.NANOSECONDS.toMillis(leftNanos) + 1);
  }
}
