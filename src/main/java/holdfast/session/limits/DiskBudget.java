package holdfast.session.limits;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.Account;
import holdfast.util.LogThrottle;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Limits what strangers take of the servers' disks: guests, and accounts that signed up without an
/// invitation. Counts the log entries that this server applies, whichever server took the requests,
/// so that a budget holds for all servers and connections together. Each server refuses requests by
/// it, before they reach the log. It counts from its own start.
///
/// All strangers of a kind share one budget, because one of them can be thousands. Each also has a
/// small budget of their own. Those who exceed it may use only half of the shared one, so they are
/// refused first. When all of the shared budget is used up, nobody new enters. Thread-safe.
public final class DiskBudget {
  /// Accounts with a budget of their own. A full table is cleared; the shared budgets remain.
  private static final int ACCOUNTS_MAX = 65_536;

  /// At most one line for each kind in this time.
  private static final Duration LOG_PAUSE = Duration.ofMinutes(10);

  private static final Logger log = LoggerFactory.getLogger(DiskBudget.class);

  private final LongSupplier time;
  private final LongSupplier diskFree;
  private final Shared guests =
      new Shared(
          "guests",
          "sign up to go on at once",
          bucket(Limits.GUESTS_HOUR, Limits.GUESTS_DAY),
          Limits.GUEST_HOUR,
          Limits.GUEST_DAY,
          new LogThrottle(LOG_PAUSE));
  private final Shared uninvited =
      new Shared(
          "accounts without an invitation",
          "with an invite code it goes on at once",
          bucket(Limits.ACCOUNTS_HOUR, Limits.ACCOUNTS_DAY),
          Limits.ACCOUNT_HOUR,
          Limits.ACCOUNT_DAY,
          new LogThrottle(LOG_PAUSE));
  private final ConcurrentHashMap<Long, Own> accounts = new ConcurrentHashMap<>();

  /// The time of the last counted entry, ms since the epoch.
  private volatile long countedMs;

  /// In bytes of log entries. The database grows by about as much for good.
  static final class Limits {
    static final long GUESTS_HOUR = 64_000_000;
    static final long GUESTS_DAY = 256_000_000;
    static final long GUEST_HOUR = 64_000;
    static final long GUEST_DAY = 256_000;

    /// Half of it is above what one account can send at full speed in five minutes.
    static final long ACCOUNTS_HOUR = 4_000_000_000L;

    static final long ACCOUNTS_DAY = 16_000_000_000L;

    /// Accounts are refused only while a disk has less free than this.
    static final long DISK_FREE = 32_000_000_000L;

    static final long ACCOUNT_HOUR = 256_000;
    static final long ACCOUNT_DAY = 512_000;

    private Limits() {}
  }

  /// @param remedy what ends the limit for one of them
  private record Shared(
      String who, String remedy, TokenBucket bucket, long ownHour, long ownDay, LogThrottle log) {}

  private record Own(Shared shared, TokenBucket bucket) {}

  /// @param time the time of the chat, ms since the epoch
  /// @param diskFree free bytes on the fullest disk of a server; 0: not known
  public DiskBudget(LongSupplier time, LongSupplier diskFree) {
    this.time = time;
    this.diskFree = diskFree;
  }

  /// Admits `hour` bytes at once, and `day` bytes in a day.
  private static TokenBucket bucket(long hour, long day) {
    long perSecond = (day - hour) / TimeUnit.DAYS.toSeconds(1);
    return new TokenBucket(Math.toIntExact(perSecond), hour, 0);
  }

  /// Counts an applied entry.
  ///
  /// @param isNew whether the entry made the account
  public void onApplied(Account account, boolean isNew, int bytes, long timeMs) {
    Optional<Shared> kind = kindOf(account);
    if (kind.isEmpty()) {
      accounts.remove(account.id());
      return;
    }
    Shared shared = kind.get();
    countedMs = timeMs;
    long now = TimeUnit.MILLISECONDS.toNanos(timeMs);
    Own own = accounts.get(account.id());
    if (own == null || !own.shared().equals(shared)) {
      if (accounts.size() >= ACCOUNTS_MAX) {
        accounts.clear();
      }
      own = new Own(shared, bucket(shared.ownHour(), shared.ownDay()));
      accounts.put(account.id(), own);
    }
    own.bucket().add(bytes, now);
    // The number of guests is limited, that of accounts only by the budget that each may need.
    shared.bucket().add(isNew && !account.isGuest() ? shared.ownHour() : bytes, now);
  }

  private Optional<Shared> kindOf(Account account) {
    if (account.isGuest() || account.isFormerGuest()) {
      return Optional.of(guests);
    }
    return account.uninvited() ? Optional.of(uninvited) : Optional.empty();
  }

  /// Refuses a write of `account` with LIMIT if its own budget and half of the shared one are used
  /// up.
  public void checkWrite(long account) throws RequestRejectedException {
    Own own = accounts.get(account);
    if (own != null) {
      long now = nowNanos();
      long waitMs = own.shared().bucket().waitForHalfMs(now);
      refuseUnless(own.shared(), waitMs == 0 ? 0 : Math.min(waitMs, own.bucket().waitMs(now)));
    }
  }

  /// Refuses a further guest with LIMIT if the budget of all is used up.
  public void checkGuest() throws RequestRejectedException {
    checkNew(guests);
  }

  /// Refuses a further account without an invitation with LIMIT if the budget of all is used up.
  public void checkUninvited() throws RequestRejectedException {
    checkNew(uninvited);
  }

  private void checkNew(Shared shared) throws RequestRejectedException {
    refuseUnless(shared, shared.bucket().waitMs(nowNanos()));
  }

  /// Never earlier than a counted entry. When the cluster's time jumps forward, an entry may have
  /// the new time before this server's clock does, and would look like a debt of the whole jump.
  private long nowNanos() {
    return TimeUnit.MILLISECONDS.toNanos(Math.max(time.getAsLong(), countedMs));
  }

  private void refuseUnless(Shared shared, long waitMs) throws RequestRejectedException {
    if (waitMs > 0 && (shared.equals(guests) || diskFree.getAsLong() < Limits.DISK_FREE)) {
      String budget = shared.who() + " have used up their share of the servers' disks";
      shared
          .log()
          .next(System.nanoTime())
          .ifPresent(more -> log.warn("{}: their writes are refused{}", budget, more));
      throw new RequestRejectedException(
          ErrorCode.LIMIT,
          "%s: repeat it in %d min; %s"
              .formatted(budget, TimeUnit.MILLISECONDS.toMinutes(waitMs) + 1, shared.remedy()),
          waitMs);
    }
  }
}
