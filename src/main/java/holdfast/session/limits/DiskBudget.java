package holdfast.session.limits;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.Account;
import holdfast.quota.RateLimiter;
import holdfast.quota.TokenBucket;
import holdfast.util.ClusterTime;
import holdfast.util.LogThrottle;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Limits the disk space used by guests and by uninvited users, who signed up without an
/// invitation. Thread-safe.
///
/// Each server measures usage from the log entries that it has applied since it started, so a
/// budget covers the writes made through all servers. A request that exceeds the budget is rejected
/// before it reaches the log.
///
/// All guests share one budget, and all uninvited users share another, because one person can
/// create thousands of accounts. Each account also has a small budget of its own. An account that
/// has used up its own budget may keep writing only while at least half of the shared budget is
/// left, so heavy users are rejected first. When a shared budget is exhausted, no new account of
/// that kind is admitted.
public final class DiskBudget {
  /// Minimum interval between two warnings about the same shared budget.
  private static final Duration LOG_INTERVAL = Duration.ofMinutes(10);

  private static final Logger log = LoggerFactory.getLogger(DiskBudget.class);

  private final ClusterTime time;
  private final LongSupplier diskFree;
  private final Shared guests =
      new Shared(
          "guests",
          "sign up to continue right away",
          bucket(Limits.GUESTS_HOUR, Limits.GUESTS_DAY),
          buckets(Limits.GUEST_HOUR, Limits.GUEST_DAY),
          new LogThrottle(LOG_INTERVAL));
  private final Shared uninvited =
      new Shared(
          "accounts without an invitation",
          "use an invite code to continue right away",
          bucket(Limits.ACCOUNTS_HOUR, Limits.ACCOUNTS_DAY),
          buckets(Limits.ACCOUNT_HOUR, Limits.ACCOUNT_DAY),
          new LogThrottle(LOG_INTERVAL));
  private final List<Shared> kinds = List.of(guests, uninvited);

  /// The time of the last counted entry, in ms since the epoch.
  private volatile long countedMs;

  /// The budgets, in bytes of log entries. Applying an entry permanently grows the database by
  /// about the entry's size.
  static final class Limits {
    static final long GUESTS_HOUR = 64_000_000;
    static final long GUESTS_DAY = 256_000_000;
    static final long GUEST_HOUR = 64_000;
    static final long GUEST_DAY = 256_000;

    /// The hourly budget shared by all uninvited accounts. A single account can use up to half of
    /// this budget. That half is more than a client can send at full speed in five minutes.
    static final long ACCOUNTS_HOUR = 4_000_000_000L;

    static final long ACCOUNTS_DAY = 16_000_000_000L;

    /// The budgets of uninvited users are enforced only while some disk has less free space than
    /// this.
    static final long DISK_FREE = 32_000_000_000L;

    static final long ACCOUNT_HOUR = 256_000;
    static final long ACCOUNT_DAY = 512_000;

    private Limits() {}
  }

  /// A budget that all accounts of one kind share.
  ///
  /// @param remedy what a user can do to lift the limit
  /// @param own the budget of each account
  private record Shared(
      String who, String remedy, TokenBucket bucket, RateLimiter<Long> own, LogThrottle log) {}

  /// @param diskFree free bytes on the fullest disk of any server, or 0 if unknown
  public DiskBudget(ClusterTime time, LongSupplier diskFree) {
    this.time = time;
    this.diskFree = diskFree;
  }

  /// Creates a bucket that admits a burst of `hour` bytes, and `day` bytes per day.
  private static TokenBucket bucket(long hour, long day) {
    return new TokenBucket(byteNanos(hour, day), hour, 0);
  }

  private static RateLimiter<Long> buckets(long hour, long day) {
    return new RateLimiter<>(byteNanos(hour, day), hour);
  }

  private static long byteNanos(long hour, long day) {
    return TokenBucket.perSecond((day - hour) / TimeUnit.DAYS.toSeconds(1));
  }

  /// Charges the `bytes` of an applied log entry to the budgets of `account`, if it is a guest or
  /// an uninvited user.
  ///
  /// @param isNew whether the entry created the account
  public void onApplied(Account account, boolean isNew, int bytes, long timeMs) {
    Optional<Shared> kind = kindOf(account);
    for (Shared other : kinds) {
      if (kind.filter(other::equals).isEmpty()) {
        other.own().remove(account.id());
      }
    }
    if (kind.isEmpty()) {
      return;
    }
    Shared shared = kind.get();
    countedMs = timeMs;
    long now = TimeUnit.MILLISECONDS.toNanos(timeMs);
    shared.own().of(account.id(), now).add(bytes, now);

    // When an uninvited account is created, charge the shared budget with that account's whole
    // hourly budget. This charge is the only limit on the number of uninvited accounts. Guests are
    // not charged this way, because their number has its own limit.
    shared.bucket().add(isNew && !account.isGuest() ? Limits.ACCOUNT_HOUR : bytes, now);
  }

  private Optional<Shared> kindOf(Account account) {
    if (account.isGuest() || account.isFormerGuest()) {
      return Optional.of(guests);
    }
    return account.uninvited() ? Optional.of(uninvited) : Optional.empty();
  }

  /// Rejects a write with LIMIT if `account` has used up its own budget, and half of the shared
  /// budget is used up too.
  public void checkWrite(long account) throws RequestRejectedException {
    long now = nowNanos();
    for (Shared shared : kinds) {
      long waitMs = shared.bucket().waitForHalfMs(now);
      if (waitMs > 0) {
        long ownMs = shared.own().find(account).map(own -> own.waitMs(now)).orElse(0L);
        rejectIfWaiting(shared, Math.min(waitMs, ownMs));
      }
    }
  }

  /// Rejects a new guest with LIMIT if the guests' shared budget is used up.
  public void checkGuest() throws RequestRejectedException {
    checkNew(guests);
  }

  /// Rejects a new uninvited account with LIMIT if the shared budget of such accounts is used up.
  public void checkUninvited() throws RequestRejectedException {
    checkNew(uninvited);
  }

  private void checkNew(Shared shared) throws RequestRejectedException {
    rejectIfWaiting(shared, shared.bucket().waitMs(nowNanos()));
  }

  /// Returns the current time for the token buckets: this server's estimate of the cluster time, or
  /// the timestamp of the last counted entry if that is later.
  ///
  /// The entry's timestamp can be later just after the cluster time has jumped forward. The buckets
  /// have then already been charged at the later time, and checking them at an earlier time would
  /// make the budget look used up.
  private long nowNanos() {
    return TimeUnit.MILLISECONDS.toNanos(Math.max(time.millis(), countedMs));
  }

  private void rejectIfWaiting(Shared shared, long waitMs) throws RequestRejectedException {
    if (waitMs > 0 && (shared.equals(guests) || diskFree.getAsLong() < Limits.DISK_FREE)) {
      String budget = shared.who() + " have used up their disk quota";
      shared
          .log()
          .next(System.nanoTime())
          .ifPresent(more -> log.warn("{}: their writes are rejected{}", budget, more));
      throw new RequestRejectedException(
          ErrorCode.LIMIT,
          "%s: try again in %d min, or %s"
              .formatted(budget, TimeUnit.MILLISECONDS.toMinutes(waitMs) + 1, shared.remedy()),
          waitMs);
    }
  }
}
