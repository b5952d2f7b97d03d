package holdfast.session.limits;

import static holdfast.quota.TokenBucket.perSecond;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.quota.RateLimiter;
import holdfast.quota.TokenBucket;
import java.util.concurrent.TimeUnit;

/// Rate-limits the requests that could be abused: name lookups, invitations, guest logins, webhook
/// posts and administrators' changes. Thread-safe.
public final class RateLimits {
  /// Limits the rate of responses that reveal whether a name exists, so that a client cannot
  /// enumerate the names. The limit applies per connection, and also per address because a client
  /// can open many connections. There is no global limit, because a single address could exhaust it
  /// and keep everyone else from signing up.
  private static final int EXISTS_PER_SECOND = 1;

  private static final int EXISTS_BURST = 10;
  private static final int EXISTS_OF_ADDRESS_PER_SECOND = 50;
  private static final int EXISTS_OF_ADDRESS_BURST = 500;

  /// Limits the rate of invitations per account. Invitations can be used for spam, because each
  /// invitation shows a room's name and topic to a user who did not ask to see them.
  private static final long INVITATION_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final int INVITATIONS_BURST = 100;

  /// Limits the rate of new guests per address, and in total, because each guest permanently adds
  /// entries to the log. The burst is large because a whole school may share one address.
  private static final int GUESTS_PER_SECOND = 1;

  private static final int GUESTS_BURST = 300;
  private static final int GUESTS_OF_ALL_PER_SECOND = 10;
  private static final int GUESTS_OF_ALL_BURST = 1_000;

  /// Limits the rate of messages per webhook. The burst is large because GitHub never retries a
  /// webhook delivery, so a rejected message is lost.
  private static final int POSTS_PER_SECOND = 1;

  private static final int POSTS_BURST = 200;

  /// Limits the rate at which each administrator can make changes. Each change stays in the audit
  /// log for a year, so the rate limit bounds the size of the audit log.
  private static final long CHANGE_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final int CHANGES_BURST = 500;

  private final RateLimiter<String> existsOfAddress =
      new RateLimiter<>(perSecond(EXISTS_OF_ADDRESS_PER_SECOND), EXISTS_OF_ADDRESS_BURST);
  private final RateLimiter<Long> invitations =
      new RateLimiter<>(INVITATION_INTERVAL_NANOS, INVITATIONS_BURST);
  private final RateLimiter<String> guests =
      new RateLimiter<>(perSecond(GUESTS_PER_SECOND), GUESTS_BURST);
  private final RateLimiter<String> posts =
      new RateLimiter<>(perSecond(POSTS_PER_SECOND), POSTS_BURST);
  private final RateLimiter<Long> changes = new RateLimiter<>(CHANGE_INTERVAL_NANOS, CHANGES_BURST);
  private final TokenBucket allGuests =
      new TokenBucket(perSecond(GUESTS_OF_ALL_PER_SECOND), GUESTS_OF_ALL_BURST, System.nanoTime());

  /// The rate limiters of one connection.
  public final class Allowance {
    private final String origin;
    private final TokenBucket exists =
        new TokenBucket(perSecond(EXISTS_PER_SECOND), EXISTS_BURST, System.nanoTime());

    private Allowance(String origin) {
      this.origin = origin;
    }

    /// Counts a response that reveals whether a name is taken.
    public void onNameRevealed() {
      long now = System.nanoTime();
      exists.take(now);
      existsOfAddress.of(origin, now).take(now);
    }
  }

  /// Creates the rate limiters for a new connection.
  ///
  /// @param origin the client's address; see `ClientChannel.origin`
  public Allowance allowance(String origin) {
    return new Allowance(origin);
  }

  /// Counts an EXISTS request, or rejects it with RATE_LIMITED.
  public void onExists(Allowance allowance) throws RequestRejectedException {
    checkNames(allowance);
    allowance.onNameRevealed();
  }

  /// Throws RATE_LIMITED if too many responses have revealed whether a name is taken. Call this
  /// before the name is looked up, so that the rejection itself reveals nothing.
  public void checkNames(Allowance allowance) throws RequestRejectedException {
    long now = System.nanoTime();
    rejectIfWaiting(allowance.exists.waitMs(now), "too many names looked up on this connection");
    rejectIfWaiting(
        existsOfAddress.of(allowance.origin, now).waitMs(now),
        "too many names looked up from this address");
  }

  /// Counts the users whom `account` invites or adds in one request, or rejects it with
  /// RATE_LIMITED. A rejected request counts nothing, so that its retry can succeed.
  public void onInvitations(long account, int users) throws RequestRejectedException {
    long now = System.nanoTime();
    rejectIfWaiting(
        invitations.of(account, now).take(users, now), "too many invitations from this account");
  }

  /// Counts a change by an administrator, or rejects it with RATE_LIMITED.
  public void onAdministratorChange(long account) throws RequestRejectedException {
    take(changes, account, "too many changes by this administrator");
  }

  /// Counts a message from the webhook with this id, or rejects it with RATE_LIMITED.
  public void onPost(String webhook) throws RequestRejectedException {
    take(posts, webhook, "too many messages from this webhook");
  }

  /// Counts a new guest, or rejects the guest with RATE_LIMITED.
  ///
  /// @param origin the client's address; see `ClientChannel.origin`
  public void onGuest(String origin) throws RequestRejectedException {
    take(guests, origin, "too many guests from this address");
    rejectIfWaiting(allGuests.take(System.nanoTime()), "too many guests on this server");
  }

  private static <K> void take(RateLimiter<K> limiter, K key, String what)
      throws RequestRejectedException {
    long now = System.nanoTime();
    rejectIfWaiting(limiter.of(key, now).take(now), what);
  }

  private static void rejectIfWaiting(long retryAfterMs, String what)
      throws RequestRejectedException {
    if (retryAfterMs > 0) {
      throw new RequestRejectedException(
          ErrorCode.RATE_LIMITED, what + "; retry after retry_after_ms", retryAfterMs);
    }
  }
}
