package holdfast.chat.model;

import java.util.Optional;

/// A login by password on one device, with all later logins by its token. Servers log it after the
/// fact, so a new one may be missing: only its end is decisive.
///
/// @param id random, part of the token; unique for the account
/// @param client the program's name, as HELLO gave it
/// @param begin when the password was given, ms since the epoch
/// @param lastSeen when its last connection closed, or `begin`; up to an hour late
/// @param ended its token is void
/// @param asker the session whose ticket began this one; 0: none
/// @param subscription where its device gets push notifications; it ends with the session
public record LoginSession(
    long account,
    long id,
    String client,
    long begin,
    long lastSeen,
    boolean ended,
    long asker,
    Optional<Subscription> subscription) {
  /// How old `lastSeen` must be before it is set again: connections that come and go cause no
  /// writes.
  private static final long LAST_SEEN_INTERVAL_MS = 3_600_000;

  /// A browser's push subscription: the URL of its push service, and the device's public key and
  /// authentication secret in base64url (RFC 8291).
  public record Subscription(String endpoint, String p256dh, String auth) {}

  public boolean isLastSeenStaleAt(long time) {
    return time - lastSeen > LAST_SEEN_INTERVAL_MS;
  }

  /// Servers that hear of a new session at the same time all log it: the second finds nothing new,
  /// or the name that the first one did not know.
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

  public LoginSession end() {
    return new LoginSession(account, id, client, begin, lastSeen, true, asker, Optional.empty());
  }

  public LoginSession with(Optional<Subscription> newSubscription) {
    return new LoginSession(account, id, client, begin, lastSeen, ended, asker, newSubscription);
  }
}
