package holdfast.service.login;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.util.LogThrottle;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Limits password guessing: after several wrong passwords for an account from one address, or from
/// all unknown addresses together, further ones are refused for a minute. Addresses from which the
/// account has logged in before are counted separately, so that strangers cannot lock the owner
/// out. Thread-safe.
///
/// A password counts before it is compared: while as many are being compared as may still be wrong,
/// the next one waits for their results.
final class LoginThrottle {
  /// Wrong passwords for one account from one address within the window; then refused.
  private static final int FAILURES_MAX = 5;

  /// Wrong invite codes from one address within the window. They are random, with 54 bits or more,
  /// and a whole class may have one address.
  private static final int WRONG_CODES_MAX = 100;

  /// Failed single sign-ons from one address within the window.
  private static final int SSO_FAILURES_MAX = 30;

  /// Wrong passwords for one account within the window from all addresses that are not known.
  private static final int FAILURES_OF_STRANGERS_MAX = 20;

  private static final long WINDOW_NANOS = TimeUnit.MINUTES.toNanos(1);

  /// Time that an attempt waits for the results of others; then BUSY.
  private static final long WAIT_MAX_NANOS = TimeUnit.SECONDS.toNanos(4);

  /// Sources counted at a time. Each is a comparison within the window, of which a server does far
  /// fewer. If there are more all the same, nobody new may try: what is recent is never forgotten.
  private static final int SOURCES_MAX = 65_536;

  private static final String STRANGERS = "strangers";

  // Neither is the name of an account.
  private static final String CODES = "invite codes";
  private static final String SSO = "single sign-on";

  /// At most one line about refused logins in this time.
  private static final Duration LOG_PAUSE = Duration.ofMinutes(1);

  private static final Logger log = LoggerFactory.getLogger(LoginThrottle.class);

  private final LogThrottle refusedLog = new LogThrottle(LOG_PAUSE);
  private final KnownAddresses known;
  private final LongSupplier nanoTime;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition attemptEnded = lock.newCondition();

  /// Guarded by `lock`.
  private final Map<Source, Count> counts = new HashMap<>();

  /// @param username whose password it is; or `CODES`, or `SSO`
  /// @param origin as `ClientChannel.origin`, or `STRANGERS`
  private record Source(String username, String origin) implements Comparable<Source> {
    /// Keeps a lookup fast when clients choose names with equal hashes: `HashMap` then uses a tree.
    @Override
    public int compareTo(Source other) {
      int byName = username.compareTo(other.username);
      return byName != 0 ? byName : origin.compareTo(other.origin);
    }

    int failuresMax() {
      return switch (username) {
        case CODES -> WRONG_CODES_MAX;
        case SSO -> SSO_FAILURES_MAX;
        default -> origin.equals(STRANGERS) ? FAILURES_OF_STRANGERS_MAX : FAILURES_MAX;
      };
    }

    String failures() {
      return switch (username) {
        case CODES -> "wrong invite codes from your address";
        case SSO -> "failed single sign-ons from your address";
        default -> "failed logins for this name";
      };
    }
  }

  /// The attempts of one source.
  private static final class Count {
    /// Wrong passwords since `firstNanos`.
    private int failures;

    private long firstNanos;

    /// Attempts without a result yet.
    private int pending;

    void fail(long now) {
      forgetOld(now);
      if (failures == 0) {
        firstNanos = now;
      }
      failures++;
    }

    void forgetOld(long now) {
      if (now - firstNanos > WINDOW_NANOS) {
        failures = 0;
      }
    }

    boolean isUnused() {
      return failures == 0 && pending == 0;
    }
  }

  LoginThrottle(KnownAddresses known, LongSupplier nanoTime) {
    this.known = known;
    this.nanoTime = nanoTime;
  }

  /// One password to compare. If it is closed without a result, it does not count.
  final class Attempt implements AutoCloseable {
    /// The address, and unless it is known, the strangers.
    private final List<Source> sources;

    private Attempt(List<Source> sources) {
      this.sources = sources;
    }

    void failed() {
      lock.lock();
      try {
        long now = nanoTime.getAsLong();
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

  /// Begins an attempt. Blocks the calling (virtual) thread while too many others are undecided.
  ///
  /// @throws RequestRejectedException RATE_LIMITED after too many wrong passwords
  Attempt begin(String username, String origin)
      throws RequestRejectedException, InterruptedException {
    Source own = new Source(username, origin);
    return begin(
        known.contains(username, origin)
            ? List.of(own)
            : List.of(own, new Source(username, STRANGERS)));
  }

  /// Begins an attempt with an invite code, as above. Codes are counted for each address: a count
  /// for all would let strangers lock everybody out.
  Attempt beginCode(String origin) throws RequestRejectedException, InterruptedException {
    return begin(List.of(new Source(CODES, origin)));
  }

  /// Begins an attempt with a provider's authorization code. These are counted per address, too.
  Attempt beginSso(String origin) throws RequestRejectedException, InterruptedException {
    return begin(List.of(new Source(SSO, origin)));
  }

  private Attempt begin(List<Source> sources)
      throws RequestRejectedException, InterruptedException {
    long left = WAIT_MAX_NANOS;
    lock.lockInterruptibly();
    try {
      while (!mayBegin(sources, nanoTime.getAsLong())) {
        if (left <= 0) {
          throw new RequestRejectedException(
              ErrorCode.BUSY, "too many logins for this name at once; repeat in a few seconds");
        }
        left = attemptEnded.awaitNanos(left);
      }
      sources.forEach(source -> counts.computeIfAbsent(source, _ -> new Count()).pending++);
      return new Attempt(sources);
    } finally {
      lock.unlock();
    }
  }

  /// Marks the address as one from which the account logs in.
  void know(String username, String origin) {
    known.add(username, origin);
  }

  /// Returns false if the results of other attempts decide.
  private boolean mayBegin(List<Source> sources, long now) throws RequestRejectedException {
    boolean isFree = true;
    for (Source source : sources) {
      Count count = counts.get(source);
      if (count == null) {
        makeRoom(now);
        continue;
      }
      count.forgetOld(now);
      if (count.failures >= source.failuresMax()) {
        throw refused(source, count.failures, WINDOW_NANOS - (now - count.firstNanos));
      }
      isFree &= count.failures + count.pending < source.failuresMax();
    }
    return isFree;
  }

  private void makeRoom(long now) throws RequestRejectedException {
    if (counts.size() < SOURCES_MAX) {
      return;
    }
    counts.values().forEach(count -> count.forgetOld(now));
    counts.values().removeIf(Count::isUnused);
    if (counts.size() >= SOURCES_MAX) {
      throw new RequestRejectedException(
          ErrorCode.RATE_LIMITED,
          "too many failed logins at this server; repeat after retry_after_ms",
          TimeUnit.NANOSECONDS.toMillis(WINDOW_NANOS));
    }
  }

  private RequestRejectedException refused(Source source, int failures, long leftNanos) {
    refusedLog
        .next(nanoTime.getAsLong())
        .ifPresent(more ->
            log.warn(
                "logins from {} are refused for up to a minute: {} passwords for one name were wrong{}",
                source.origin(),
                failures,
                more));
    return new RequestRejectedException(
        ErrorCode.RATE_LIMITED,
        "too many %s; repeat after retry_after_ms".formatted(source.failures()),
        TimeUnit.NANOSECONDS.toMillis(leftNanos) + 1);
  }
}
