package holdfast.chat.model;

import java.util.Optional;

/// A user's session on one device. It begins when the server issues a token, and covers every
/// connection that uses this token.
///
/// The token is issued at once, and the session's row is written to the log a little later. A token
/// is therefore valid even if its session has no row. To revoke a single token, its session must
/// have a row with `ended` set, or have no row and be older than the account's token floor.
///
/// @param id a random number that is part of the token, and unique within the account
/// @param client the name of the client program, from HELLO
/// @param begin when the user signed in, in ms since the epoch
/// @param lastSeen when it was last connected, initially when the row was written; may be out of
///   date by an hour, or by two while it is connected. From command version 5 on, an ended session
///   has the time of its end
/// @param ended whether its token has been revoked
/// @param asker if the user signed in with a ticket, the session that requested the ticket;
///   otherwise 0
/// @param subscription the device's push subscription, which is removed when the session ends
public record LoginSession(
    long account,
    long id,
    String client,
    long begin,
    long lastSeen,
    boolean ended,
    long asker,
    Optional<Subscription> subscription) {
  /// The minimum interval between updates of `lastSeen`, so that frequent reconnects cause no
  /// writes.
  public static final long LAST_SEEN_INTERVAL_MS = 3_600_000;

  /// A browser's push subscription: the URL of its push service, and the device's public key and
  /// authentication secret in base64url (RFC 8291).
  public record Subscription(String endpoint, String p256dh, String auth) {}

  public boolean isLastSeenStaleAt(long time) {
    return time - lastSeen > LAST_SEEN_INTERVAL_MS;
  }

  /// Returns a copy that records a use of the session at `time`. `lastSeen` is updated only if its
  /// current value is stale. The argument `client` is stored only if the session has no client name
  /// yet, so if several servers report the same session, the first non-empty name is kept.
  public LoginSession seenAt(long time, String client) {
    return new LoginSession(
        account,
        id,
        this.client.isEmpty() ? client : this.client,
        begin,
        isLastSeenStaleAt(time) ? time : lastSeen,
        ended,
        asker,
        subscription);
  }

  /// Returns whether the session was in use long after the sign-in.
  public boolean isReused() {
    return lastSeen - begin > LAST_SEEN_INTERVAL_MS;
  }

  public LoginSession endAt(long time) {
    return new LoginSession(account, id, client, begin, time, true, asker, Optional.empty());
  }

  public LoginSession withAsker(long parent) {
    return new LoginSession(account, id, client, begin, lastSeen, ended, parent, subscription);
  }

  public LoginSession with(Optional<Subscription> newSubscription) {
    return new LoginSession(account, id, client, begin, lastSeen, ended, asker, newSubscription);
  }
}
