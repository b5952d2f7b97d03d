package holdfast.service.login;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.Account;
import holdfast.chat.model.Digest;
import holdfast.session.Login;
import holdfast.session.RequestGate;
import holdfast.storage.Reads;
import holdfast.util.ClusterTime;
import java.util.Optional;

/// Verifies the passwords of accounts, and counts failures in `LoginThrottle`. Thread-safe; blocks
/// the calling virtual thread.
public final class PasswordVerifier {
  private final Reads reads;
  private final PasswordHasher hasher;
  private final LoginThrottle throttle;
  private final ClusterTime time;

  PasswordVerifier(Reads reads, PasswordHasher hasher, LoginThrottle throttle, ClusterTime time) {
    this.time = time;
    this.reads = reads;
    this.hasher = hasher;
    this.throttle = throttle;
  }

  /// Hashes a new password.
  public String hash(String password, String origin)
      throws RequestRejectedException, InterruptedException {
    return hasher.hash(password, origin);
  }

  /// Hashes the password that replaces the current one of `account`. All attempts of a request
  /// produce the same hash if they have the same password, so any server can tell whether a logged
  /// change is the one that its client asked for. The salt is still unique and unpredictable,
  /// because it is derived from the current hash, which has a salt of its own.
  String hashReplacement(String password, Account account, String requestId, String origin)
      throws RequestRejectedException, InterruptedException {
    Digest salt = Digest.of(account.passwordDigest().toBytes(), Digest.bytesOf(requestId));
    return hasher.hash(password, salt.toBytes(), origin);
  }

  /// Returns true if `password` is the account's password.
  ///
  /// @param origin the client's address; see `ClientChannel.origin`
  /// @throws RequestRejectedException RATE_LIMITED after too many wrong passwords
  public boolean matches(String password, Account account, String origin)
      throws RequestRejectedException, InterruptedException {
    try (LoginThrottle.Attempt attempt = throttle.begin(account, origin)) {
      boolean matches =
          account.isUnclaimed()
              ? isClaimCode(password, account, origin)
              : hasher.verify(password, account.passwordHash(), origin);
      if (matches) {
        attempt.succeeded();
      } else {
        attempt.failed();
      }
      return matches;
    }
  }

  /// Checks the claim code of an imported account. Takes as long as a password check, so that the
  /// response time does not reveal the kind of account.
  private boolean isClaimCode(String password, Account account, String origin)
      throws RequestRejectedException, InterruptedException {
    hasher.verifyAgainstDummy(password, origin);
    return account.hasClaimCode(password);
  }

  /// Simulates a password check for a name that does not exist. It takes as long as a real check
  /// and counts as a failure, so that a rejection does not reveal which names exist.
  public void verifyForUnknownName(String password, String username, String origin)
      throws RequestRejectedException, InterruptedException {
    // Count the failure under the name with `?` prepended, so that a user who later registers the
    // name itself is not locked out.
    try (LoginThrottle.Attempt attempt = throttle.begin("?" + username, origin)) {
      hasher.verifyAgainstDummy(password, origin);
      attempt.failed();
    }
  }

  /// Creates a check of the password that a logged-in user re-enters for a sensitive request.
  /// Asking for the password again protects the account from another person with access to the
  /// device. The check can be run twice: first against the local database, which may lag, and again
  /// after a read index is confirmed. The returned object is not thread-safe.
  ///
  /// @param origin the client's address; see `ClientChannel.origin`
  public Attempt attempt(String password, String origin) {
    return new Attempt(password, origin);
  }

  /// Confirms that the user of a login is the account's owner.
  public interface Confirmation {
    /// Returns the account, or throws if the confirmation fails.
    Account check(Login login) throws RequestRejectedException, InterruptedException;
  }

  /// Creates a check that a logged-in user is the account's owner. For an account with a password,
  /// the check is the same as in `attempt`. For an account with single sign-on, the user must have
  /// signed in recently.
  public Confirmation confirmation(Optional<String> password, String origin) {
    Optional<Attempt> attempt = password.map(given -> attempt(given, origin));
    return login -> {
      Optional<Account> sso = reads.account(login.account()).filter(Account::isSso);
      if (sso.isPresent()) {
        RequestGate.requireRecent(login, time.millis());
        return sso.get();
      }
      return attempt
          .orElseThrow(
              () -> new RequestRejectedException(ErrorCode.BAD_REQUEST, "`password` is missing"))
          .check(login);
    };
  }

  /// A password to check; see `attempt`.
  public final class Attempt {
    private final String password;
    private final String origin;
    private Optional<String> rejectedHash = Optional.empty();
    private Optional<String> acceptedHash = Optional.empty();

    private Attempt(String password, String origin) {
      this.origin = origin;
      this.password = password;
    }

    /// Returns the account if the password matches, and throws BAD_CREDENTIALS otherwise.
    public Account check(Login login) throws RequestRejectedException, InterruptedException {
      Optional<Account> account = reads.account(login.account()).filter(a -> !a.isDeleted());
      if (account.filter(Account::isGuest).isPresent()) {
        throw new RequestRejectedException(ErrorCode.FORBIDDEN, Account.NO_PASSWORD);
      }
      if (account.filter(Account::isSso).isPresent()) {
        throw new RequestRejectedException(
            ErrorCode.FORBIDDEN, "this account uses single sign-on, and has no password");
      }
      Optional<String> hash = account.map(Account::passwordHash);
      // Reuse the earlier result if the stored hash has not changed.
      if (hash.isPresent()
          && (hash.equals(acceptedHash)
              || (!hash.equals(rejectedHash) && matches(password, account.get(), origin)))) {
        acceptedHash = hash;
        return account.get();
      }
      rejectedHash = Optional.of(hash.orElse(""));
      throw LoginHandler.badCredentials();
    }
  }
}
