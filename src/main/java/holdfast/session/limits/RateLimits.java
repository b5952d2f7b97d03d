package holdfast.session.limits;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/// Rate-limits the requests that could be abused: name lookups, invitations, guest logins, webhook
/// posts and administrators' changes. Thread-safe.
public final class RateLimits {
  /// Maximum number of accounts or webhooks per table. A full table is cleared.
  private static final int ACCOUNTS_MAX = 65_536;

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

  /// Maximum number of addresses per table. A full table is cleared. That resets the per-address
  /// limits, but the limit on all new guests together still applies.
  private static final int ADDRESSES_MAX = 4_096;

  private final ConcurrentHashMap<String, TokenBucket> existsOfAddress = new ConcurrentHashMap<>();

  private final ConcurrentHashMap<Long, TokenBucket> invitations = new ConcurrentHashMap<>();

  private final ConcurrentHashMap<String, TokenBucket> guests = new ConcurrentHashMap<>();
  private final ConcurrentHashMap<String, TokenBucket> posts = new ConcurrentHashMap<>();

  /// The token bucket of each administrator. This table needs no size limit, because only operators
  /// can appoint administrators.
  private final ConcurrentHashMap<Long, TokenBucket> changes = new ConcurrentHashMap<>();

  private final TokenBucket allGuests =
      new TokenBucket(GUESTS_OF_ALL_PER_SECOND, GUESTS_OF_ALL_BURST, System.nanoTime());

  /// The rate limiters of one connection.
  public final class Allowance {
    private final String origin;
    private Optional<TokenBucket> exists = Optional.empty();

    private Allowance(String origin) {
      this.origin = origin;
    }

    /// Counts a response that reveals whether a name is taken.
    public void onNameRevealed() {
      long now = System.nanoTime();
      exists(now).take(now);
      existsOf(origin, now).take(now);
    }

    private synchronized TokenBucket exists(long now) {
      if (exists.isEmpty()) {
        exists = Optional.of(new TokenBucket(EXISTS_PER_SECOND, EXISTS_BURST, now));
      }
      return exists.get();
    }
  }

  /// Creates the rate limiters for a new connection.
  ///
  /// @param origin the client's address; see `ClientChannel.origin`
  public Allowance allowance(String origin) {
    return new Allowance(origin);
  }

  private TokenBucket existsOf(String origin, long now) {
    if (existsOfAddress.size() >= ADDRESSES_MAX) {
      existsOfAddress.clear();
    }
    return existsOfAddress.computeIfAbsent(
        origin, _ -> new TokenBucket(EXISTS_OF_ADDRESS_PER_SECOND, EXISTS_OF_ADDRESS_BURST, now));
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
    rejectIfWaiting(
        allowance.exists(now).waitMs(now), "too many names looked up on this connection");
    rejectIfWaiting(
        existsOf(allowance.origin, now).waitMs(now), "too many names looked up from this address");
  }

  /// Counts an invitation by `account`, or rejects it with RATE_LIMITED.
  public void onInvitation(long account) throws RequestRejectedException {
    long now = System.nanoTime();
    if (invitations.size() >= ACCOUNTS_MAX) {
      invitations.clear();
    }
    rejectIfWaiting(
        invitations
            .computeIfAbsent(
                account, _ -> new TokenBucket(INVITATION_INTERVAL_NANOS, INVITATIONS_BURST, now))
            .take(now),
        "too many invitations from this account");
  }

  /// Counts a change by an administrator, or rejects it with RATE_LIMITED.
  public void onAdministratorChange(long account) throws RequestRejectedException {
    long now = System.nanoTime();
    rejectIfWaiting(
        changes
            .computeIfAbsent(
                account, _ -> new TokenBucket(CHANGE_INTERVAL_NANOS, CHANGES_BURST, now))
            .take(now),
        "too many changes by this administrator");
  }

  /// Counts a message from the webhook with this id, or rejects it with RATE_LIMITED.
  public void onPost(String webhook) throws RequestRejectedException {
    long now = System.nanoTime();
    if (posts.size() >= ACCOUNTS_MAX) {
      posts.clear();
    }
    rejectIfWaiting(
        posts
            .computeIfAbsent(webhook, _ -> new TokenBucket(POSTS_PER_SECOND, POSTS_BURST, now))
            .take(now),
        "too many messages from this webhook");
  }

  /// Counts a new guest, or rejects the guest with RATE_LIMITED.
  ///
  /// @param origin the client's address; see `ClientChannel.origin`
  public void onGuest(String origin) throws RequestRejectedException {
    long now = System.nanoTime();
    if (guests.size() >= ADDRESSES_MAX) {
      guests.clear();
    }
    TokenBucket own =
        guests.computeIfAbsent(origin, _ -> new TokenBucket(GUESTS_PER_SECOND, GUESTS_BURST, now));
    rejectIfWaiting(own.take(now), "too many guests from this address");
    rejectIfWaiting(allGuests.take(now), "too many guests on this server");
  }

  private static void rejectIfWaiting(long retryAfterMs, String what)
      throws RequestRejectedException {
    if (retryAfterMs > 0) {
      throw new RequestRejectedException(
          ErrorCode.RATE_LIMITED, what + "; retry after retry_after_ms", retryAfterMs);
    }
  }
}
