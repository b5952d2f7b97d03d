package holdfast.session;

/// The account that is logged in on a connection.
///
/// @param generation the account's token generation at login; the login is void once the account
///   has a higher one
/// @param session the id of the login session, which ends with its token; 0: none
/// @param begin when the session began, ms since the epoch
public record Login(long account, String username, long generation, long session, long begin) {
  /// How long a sign-in counts as recent, which sensitive requests require.
  public static final long RECENT_MS = 10 * 60_000;

  /// Nobody is logged in.
  public static final Login NONE = new Login(0, "", 0);

  /// A login without a session of its own, for requests that prove the password themselves.
  public Login(long account, String username, long generation) {
    this(account, username, generation, 0, 0);
  }
}
