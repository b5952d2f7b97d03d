package holdfast.session;

import holdfast.chat.model.LoginId;

/// The account that is logged in on a connection.
///
/// @param generation the account's token generation at login; the login is revoked when the
///   account's generation increases
/// @param session the id of the login session, or 0 if there is none; a session lasts as long as
///   its token
/// @param begin when the session began, in ms since the epoch
public record Login(long account, String username, long generation, long session, long begin) {
  /// How long a sign-in counts as recent. Sensitive requests require a recent sign-in.
  public static final long RECENT_MS = 10 * 60_000;

  /// Placeholder for a connection that is not logged in.
  public static final Login NONE = new Login(0, "", 0);

  /// Creates a login that has no session. It is used for requests that authenticate with the
  /// password rather than a token.
  public Login(long account, String username, long generation) {
    this(account, username, generation, 0, 0);
  }

  /// Returns the part of this login that its commands carry.
  public LoginId id() {
    return new LoginId(generation, session);
  }
}
