package holdfast.chat.model;

import java.util.Optional;

/// A user account.
///
/// @param id the id of the command that created it
/// @param username in lower case; it is never reused, except that a guest's name is released when
///   the guest leaves
/// @param passwordHash an Argon2id string, or `SSO_PASSWORD_HASH`; empty for a guest or a deleted
///   account
/// @param generation the token generation. Each token carries the generation in which it was
///   issued, so increasing this number revokes all tokens. It never exceeds the id of the command
///   that increased it
/// @param created when the account was created
/// @param lastSeen when its last connection closed, initially `created`
/// @param deleted when it was deleted, or 0 if it is not deleted
/// @param disabled when it was disabled, or 0 if it is enabled
/// @param reset when the account got a one-time password or a claim link (see
///   `ChatLimits.ONE_TIME_PASSWORD_MS`), or 0 if the user chose the password
/// @param uninvited whether the user signed up without being admitted by an operator or an
///   invitation
/// @param identity the identity for single sign-on; an account has either an identity or a password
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
    Optional<Identity> identity,
    AccountKind kind) {
  /// Separates a former guest's name from the suffix that makes it unique. No other name contains
  /// this character.
  private static final char FORMER_GUEST_SEPARATOR = '~';

  /// The maximum lifetime of a login token for an account that uses single sign-on. The cluster is
  /// not told when the provider disables a user. The limit forces users to sign in at the provider
  /// periodically, which locks out disabled users.
  public static final long SSO_TOKEN_LIFETIME_MS_MAX = 14 * ChatLimits.DAY_MS;

  /// The placeholder password hash of an account that uses single sign-on. No password matches it.
  /// It must not be empty, because an empty hash marks a guest.
  public static final String SSO_PASSWORD_HASH = "*";

  /// The placeholder password hash of an imported account that has not been claimed. It is also the
  /// prefix of every `claimHash`.
  public static final String UNCLAIMED = "?";

  /// In an unclaimed account's password hash, separates the `claimHash` from the digest of the
  /// e-mail address that may claim the account, too. The address is part of that credential, so it
  /// expires, is revoked and is replaced together with the link.
  public static final char CLAIM_ADDRESS_SEPARATOR = '@';

  /// The value of `reset` that marks a one-time password as revoked. It is a time so far in the
  /// past that the password counts as expired.
  public static final long RESET_REVOKED = 1;

  /// The error message for a user whose account is disabled.
  public static final String DISABLED = "this account is disabled; contact an administrator";

  public static final String NOT_ADMINISTRATOR = "only an administrator or an operator can do that";

  public static final String IS_ADMINISTRATOR =
      "that account is an administrator; only an operator can manage it";

  public static final String NO_PASSWORD =
      "this is a guest account, which has no password; a guest can set one by signing up";

  /// The error message for an expired one-time password.
  public static final String RESET_EXPIRED =
      "this one-time password has expired; ask for a new one";

  /// Creates an enabled account that has no one-time password and no single sign-on identity. Its
  /// `uninvited` flag is false.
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
        Optional.empty(),
        AccountKind.ORDINARY);
  }

  /// Creates an account that is neither disabled nor deleted. Its `uninvited` flag is false.
  public Account(
      long id, String username, String passwordHash, long generation, long created, long lastSeen) {
    this(id, username, passwordHash, generation, created, lastSeen, 0);
  }

  public Account withKind(AccountKind newKind) {
    return new Account(
        id,
        username,
        passwordHash,
        generation,
        created,
        lastSeen,
        deleted,
        disabled,
        reset,
        uninvited,
        identity,
        newKind);
  }

  /// Returns whether the account is limited to its rooms; see `Visibility`.
  public boolean isExternal() {
    return kind == AccountKind.EXTERNAL;
  }

  public boolean isDeleted() {
    return deleted > 0;
  }

  /// Returns whether the user signed in as a guest, without a password. Such an account is deleted
  /// when the user leaves.
  public boolean isGuest() {
    return passwordHash.isEmpty() && !isDeleted();
  }

  /// Returns whether the user signs in through single sign-on, and has no password.
  public boolean isSso() {
    return identity.isPresent();
  }

  /// Returns the lifetime of this account's login tokens, given the setting `token.lifetime`.
  public long tokenLifetimeMs(long configuredMs) {
    return isSso() ? Math.min(configuredMs, SSO_TOKEN_LIFETIME_MS_MAX) : configuredMs;
  }

  /// Returns whether the account belongs to a registered or imported user. Returns false for
  /// deleted accounts, guests and bots.
  public boolean isPerson() {
    return !isDeleted() && !isGuest() && !username.endsWith(Webhook.SUFFIX);
  }

  /// Returns whether the account was imported and its user has not chosen a password yet.
  public boolean isUnclaimed() {
    return passwordHash.startsWith(UNCLAIMED);
  }

  /// Returns the password hash for the code of a claim link. The code is random, so a fast hash is
  /// sufficient.
  public static String claimHash(String code) {
    Digest digest = Digest.of(Digest.bytesOf("claim"), Digest.bytesOf(code));
    return UNCLAIMED + Long.toHexString(digest.high()) + "-" + Long.toHexString(digest.low());
  }

  /// Returns whether `code` is the code of the account's claim link, which may have expired.
  public boolean hasClaimCode(String code) {
    return passwordHash.equals(withClaimAddress(claimHash(code), claimAddress()));
  }

  /// Returns the digest of the address that was issued with the claim link, which may have expired.
  public Optional<String> claimAddress() {
    int separator = passwordHash.indexOf(CLAIM_ADDRESS_SEPARATOR);
    return isUnclaimed() && separator >= 0
        ? Optional.of(passwordHash.substring(separator + 1))
        : Optional.empty();
  }

  /// Returns the password hash of an account that a link or an address can claim.
  public static String withClaimAddress(String claimHash, Optional<String> address) {
    return address.map(digest -> claimHash + CLAIM_ADDRESS_SEPARATOR + digest).orElse(claimHash);
  }

  /// Returns whether the account was imported or created for a user who has not signed in yet. Its
  /// `lastSeen` is then only the time of its creation.
  public boolean isPending() {
    return isUnclaimed() || (isReset() && lastSeen == created);
  }

  /// Returns whether the account was imported, and waits for its user.
  public boolean awaitsClaim() {
    return isUnclaimed() && !isDisabled();
  }

  /// Returns the name to give this guest account when it is deleted: the username plus a unique
  /// suffix. Renaming the account lets another user take the original name, without the guest's old
  /// messages being attributed to that user.
  public String nameAfterLeaving() {
    return username + FORMER_GUEST_SEPARATOR + Long.toString(id, Character.MAX_RADIX);
  }

  /// Returns whether the account belonged to a guest who has left.
  public boolean isFormerGuest() {
    return username.indexOf(FORMER_GUEST_SEPARATOR) >= 0 && !isErased();
  }

  /// Returns whether the account was deleted with everything that it wrote, and has lost its name.
  public boolean isErased() {
    return ErasedName.matches(username);
  }

  /// Returns the username without the suffix that [#nameAfterLeaving] adds.
  public static String originalName(String username) {
    int end = username.indexOf(FORMER_GUEST_SEPARATOR);
    return end < 0 || ErasedName.matches(username) ? username : username.substring(0, end);
  }

  public boolean isDisabled() {
    return disabled > 0;
  }

  /// Returns whether the account has a one-time password, which the user must replace.
  public boolean isReset() {
    return reset > 0;
  }

  /// Returns whether the account has a one-time password that has expired by `time`.
  public boolean isResetExpired(long time) {
    return isReset()
        && time - reset
            > (isUnclaimed()
                ? ChatLimits.CLAIM_DAYS * ChatLimits.DAY_MS
                : ChatLimits.ONE_TIME_PASSWORD_MS);
  }

  /// Returns a digest of the account's current password hash or single sign-on identity. Commands
  /// carry this digest to detect that the credential has changed since it was verified. All servers
  /// must compute the same value, so it must not depend on the schema version.
  public Digest passwordDigest() {
    return Digest.of(Digest.bytesOf(identity.map(Identity::credential).orElse(passwordHash)));
  }
}
