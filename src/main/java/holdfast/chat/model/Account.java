package holdfast.chat.model;

import java.util.Optional;

/// A user account.
///
/// @param id the id of its REGISTER
/// @param username folded to lower case, never assigned again; a guest's name is free after its end
/// @param passwordHash Argon2id string, or `SSO_PASSWORD_HASH`; empty if deleted, and for a guest
/// @param generation raised to invalidate all tokens, each of which carries the generation it was
///   made in; never above the id of the command that raised it
/// @param created time of the REGISTER
/// @param lastSeen when its last connection closed, or `created`
/// @param deleted when the account was deleted; 0: it is not
/// @param disabled when an operator disabled the account; 0: it is not
/// @param reset when an operator set the password, which is then good only for choosing another one
///   (`ChatLimits.ONE_TIME_PASSWORD_MS`); 0: it is the user's own
/// @param uninvited whether neither an operator nor an invitation has let the user in
/// @param identity the identity for single sign-on; an account has either this or a password
public record Account(
    long id,
    String username,
    String passwordHash,
    long generation,
    long created,
    long lastSeen,
    long deleted,
    long disabled,
    long reset,
    boolean uninvited,
    Optional<Identity> identity) {
  /// Separates the name of a guest who has left from what makes it unique. In no other name.
  private static final char FORMER_GUEST_SEPARATOR = '~';

  /// The provider does not report whom it has disabled, so single sign-on is repeated this often.
  public static final long SSO_TOKEN_LIFETIME_MS_MAX = 14 * ChatLimits.DAY_MS;

  /// The password hash of an account with an identity. No password matches it. It is not empty, so
  /// such an account never counts as a guest.
  public static final String SSO_PASSWORD_HASH = "*";

  /// The password hash of an imported account, and the beginning of its `claimHash`.
  public static final String UNCLAIMED = "?";

  /// The `reset` of a revoked one-time password: a time so early that the password has expired.
  public static final long RESET_REVOKED = 1;

  /// What the user of a disabled account is told.
  public static final String DISABLED = "this account is disabled; ask whoever runs the servers";

  public static final String NOT_ADMINISTRATOR = "only an administrator or an operator can do that";

  public static final String IS_ADMINISTRATOR =
      "that account is an administrator; only an operator can manage it";

  public static final String NO_PASSWORD =
      "this is a guest, who has no password; guests choose one by signing up";

  /// What the user of an account is told whose one-time password is too old.
  public static final String RESET_EXPIRED =
      "this one-time password has expired; ask for a new one";

  /// An account that operators have not touched.
  public Account(
      long id,
      String username,
      String passwordHash,
      long generation,
      long created,
      long lastSeen,
      long deleted) {
    this(
        id,
        username,
        passwordHash,
        generation,
        created,
        lastSeen,
        deleted,
        0,
        0,
        false,
        Optional.empty());
  }

  /// An account that is not deleted.
  public Account(
      long id, String username, String passwordHash, long generation, long created, long lastSeen) {
    this(id, username, passwordHash, generation, created, lastSeen, 0);
  }

  public boolean isDeleted() {
    return deleted > 0;
  }

  /// Whether the user has entered without a password. The account is deleted when they leave.
  public boolean isGuest() {
    return passwordHash.isEmpty() && !isDeleted();
  }

  /// Whether the user signs in through single sign-on, and has no password.
  public boolean isSso() {
    return identity.isPresent();
  }

  /// The lifetime of this account's login tokens, given the setting `token.lifetime`.
  public long tokenLifetimeMs(long configuredMs) {
    return isSso() ? Math.min(configuredMs, SSO_TOKEN_LIFETIME_MS_MAX) : configuredMs;
  }

  /// Whether the account is in use by a registered person, or waits for one.
  public boolean isPerson() {
    return !isDeleted() && !isGuest() && !username.endsWith(Webhook.SUFFIX);
  }

  /// Whether the account was imported, and its person has not chosen a password yet.
  public boolean isUnclaimed() {
    return passwordHash.startsWith(UNCLAIMED);
  }

  /// Returns the password hash for the code of a claim link. The code is random, so a fast hash
  /// protects it.
  public static String claimHash(String code) {
    Digest digest = Digest.of(Digest.bytesOf("claim"), Digest.bytesOf(code));
    return UNCLAIMED + Long.toHexString(digest.high()) + "-" + Long.toHexString(digest.low());
  }

  /// The name that a guest's account has from its end on, like `anna~3f`: `username` is free again,
  /// and nobody is taken for the author of the guest's messages.
  public String nameAfterLeaving() {
    return username + FORMER_GUEST_SEPARATOR + Long.toString(id, Character.MAX_RADIX);
  }

  /// Whether it was a guest's, who has left.
  public boolean isFormerGuest() {
    return username.indexOf(FORMER_GUEST_SEPARATOR) >= 0;
  }

  /// The name that an account had while it was used.
  public static String originalName(String username) {
    int end = username.indexOf(FORMER_GUEST_SEPARATOR);
    return end < 0 ? username : username.substring(0, end);
  }

  public boolean isDisabled() {
    return disabled > 0;
  }

  /// Whether the password is an operator's, and the user has to choose another one.
  public boolean isReset() {
    return reset > 0;
  }

  /// Whether the password is an operator's and too old to be used at `time`.
  public boolean isResetExpired(long time) {
    return isReset()
        && time - reset
            > (isUnclaimed()
                ? ChatLimits.CLAIM_DAYS * ChatLimits.DAY_MS
                : ChatLimits.ONE_TIME_PASSWORD_MS);
  }

  /// Distinguishes this password or identity from the account's earlier and later ones. Commands
  /// contain it, so it must not depend on the schema version.
  public Digest passwordDigest() {
    return Digest.of(Digest.bytesOf(identity.map(Identity::credential).orElse(passwordHash)));
  }
}
