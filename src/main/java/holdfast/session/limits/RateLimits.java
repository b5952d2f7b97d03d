package holdfast.session.limits;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/// Limits the requests that could be abused: look-ups of names, invitations, guests, webhooks and
/// administrators' changes. Thread-safe.
public final class RateLimits {
  /// Accounts or webhooks that are counted. A full table is cleared.
  private static final int ACCOUNTS_MAX = 65_536;

  /// Answers that tell whether a name exists are always limited, so that names cannot be
  /// enumerated: per connection, and per address, since anybody can open many. What one address has
  /// used up keeps nobody else from signing up.
  private static final int EXISTS_PER_SECOND = 1;

  private static final int EXISTS_BURST = 10;
  private static final int EXISTS_OF_ADDRESS_PER_SECOND = 50;
  private static final int EXISTS_OF_ADDRESS_BURST = 500;

  /// Invitations of one account: each shows a name and a topic to somebody who did not ask.
  private static final long INVITATION_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final int INVITATIONS_BURST = 100;

  /// Guests are always limited, since each costs log entries that are kept: those of one address,
  /// which may be a whole school's, and of all.
  private static final int GUESTS_PER_SECOND = 1;

  private static final int GUESTS_BURST = 300;
  private static final int GUESTS_OF_ALL_PER_SECOND = 10;
  private static final int GUESTS_OF_ALL_BURST = 1_000;

  /// Messages of one webhook. The burst is large because GitHub never repeats an event.
  private static final int POSTS_PER_SECOND = 1;

  private static final int POSTS_BURST = 200;

  /// Changes by one administrator. Each stays in the audit log for a year, so this bounds its size.
  private static final long CHANGE_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final int CHANGES_BURST = 500;

  /// Addresses that are counted. A full table is cleared; the bound of all guests remains.
  private static final int ADDRESSES_MAX = 4_096;

  private final ConcurrentHashMap<String, TokenBucket> existsOfAddress = new ConcurrentHashMap<>();

  private final ConcurrentHashMap<Long, TokenBucket> invitations = new ConcurrentHashMap<>();

  private final ConcurrentHashMap<String, TokenBucket> guests = new ConcurrentHashMap<>();
  private final ConcurrentHashMap<String, TokenBucket> posts = new ConcurrentHashMap<>();

  /// By administrator. Only operators appoint those, so clients cannot fill this table.
  private final ConcurrentHashMap<Long, TokenBucket> changes = new ConcurrentHashMap<>();

  private final TokenBucket allGuests =
      new TokenBucket(GUESTS_OF_ALL_PER_SECOND, GUESTS_OF_ALL_BURST, System.nanoTime());

  /// The rate limits of one connection.
  public final class Allowance {
    private final String origin;
    private Optional<TokenBucket> exists = Optional.empty();

    private Allowance(String origin) {
      this.origin = origin;
    }

    /// Counts an answer that tells whether a name is taken.
    public void onNameTold() {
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

  /// Creates the limits of a new connection.
  ///
  /// @param origin the client's address, as `ClientChannel.origin`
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

  /// Counts an EXISTS request, or refuses it with RATE_LIMITED.
  public void onExists(Allowance allowance) throws RequestRejectedException {
    checkNames(allowance);
    allowance.onNameTold();
  }

  /// Refuses with RATE_LIMITED a request that might tell that a name is taken, if too many have.
  /// Called before the name is looked up, so that the refusal tells nothing.
  public void checkNames(Allowance allowance) throws RequestRejectedException {
    long now = System.nanoTime();
    refuseUnless(allowance.exists(now).waitMs(now), "too many names looked up on this connection");
    refuseUnless(
        existsOf(allowance.origin, now).waitMs(now), "too many names looked up from this address");
  }

  /// Counts an invitation by `account`, or refuses it with RATE_LIMITED.
  public void onInvitation(long account) throws RequestRejectedException {
    long now = System.nanoTime();
    if (invitations.size() >= ACCOUNTS_MAX) {
      invitations.clear();
    }
    refuseUnless(
        invitations
            .computeIfAbsent(
                account, _ -> new TokenBucket(INVITATION_INTERVAL_NANOS, INVITATIONS_BURST, now))
            .take(now),
        "too many invitations of this account");
  }

  /// Counts a change by an administrator, or rejects it with RATE_LIMITED.
  public void onAdministratorChange(long account) throws RequestRejectedException {
    long now = System.nanoTime();
    refuseUnless(
        changes
            .computeIfAbsent(
                account, _ -> new TokenBucket(CHANGE_INTERVAL_NANOS, CHANGES_BURST, now))
            .take(now),
        "too many changes by this administrator");
  }

  /// Counts a message of the webhook with this id, or refuses it with RATE_LIMITED.
  public void onPost(String webhook) throws RequestRejectedException {
    long now = System.nanoTime();
    if (posts.size() >= ACCOUNTS_MAX) {
      posts.clear();
    }
    refuseUnless(
        posts
            .computeIfAbsent(webhook, _ -> new TokenBucket(POSTS_PER_SECOND, POSTS_BURST, now))
            .take(now),
        "too many messages of this webhook");
  }

  /// Counts a guest who enters, or refuses them with RATE_LIMITED.
  ///
  /// @param origin the client's address, as `ClientChannel.origin`
  public void onGuest(String origin) throws RequestRejectedException {
    long now = System.nanoTime();
    if (guests.size() >= ADDRESSES_MAX) {
      guests.clear();
    }
    TokenBucket own =
        guests.computeIfAbsent(origin, _ -> new TokenBucket(GUESTS_PER_SECOND, GUESTS_BURST, now));
    refuseUnless(own.take(now), "too many guests from this address");
    refuseUnless(allGuests.take(now), "too many guests at this server");
  }

  private static void refuseUnless(long retryAfterMs, String what) throws RequestRejectedException {
    if (retryAfterMs > 0) {
      throw new RequestRejectedException(
          ErrorCode.RATE_LIMITED, what + "; repeat after retry_after_ms", retryAfterMs);
    }
  }
}
