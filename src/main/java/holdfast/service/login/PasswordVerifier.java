package holdfast.service.login;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.Account;
import holdfast.session.Login;
import holdfast.session.RequestGate;
import holdfast.storage.Reads;
import java.util.Optional;
import java.util.function.LongSupplier;

/// Compares passwords with those of accounts, and counts the wrong ones. Thread-safe; blocks the
/// calling virtual thread.
public final class PasswordVerifier {
  private final Reads reads;
  private final PasswordHasher hasher;
  private final LoginThrottle throttle;
  private final LongSupplier time;

  /// @param time the cluster's time, ms since the epoch
  PasswordVerifier(Reads reads, PasswordHasher hasher, LoginThrottle throttle, LongSupplier time) {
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

  /// Whether the password is the account's.
  ///
  /// @param origin the client's address, as `ClientChannel.origin`
  /// @throws RequestRejectedException RATE_LIMITED after too many wrong ones
  public boolean matches(String password, Account account, String origin)
      throws RequestRejectedException, InterruptedException {
    try (LoginThrottle.Attempt attempt = throttle.begin(account.username(), origin)) {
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

  /// Takes as long as any other comparison, so that a refusal does not reveal the account.
  private boolean isClaimCode(String password, Account account, String origin)
      throws RequestRejectedException, InterruptedException {
    hasher.verifyAgainstDummy(password, origin);
    return Account.claimHash(password).equals(account.passwordHash());
  }

  /// Compares a password given for a name that nobody has. That takes as long as for others and
  /// counts as a wrong one, so that a refusal does not tell which names exist.
  public void compareWithNobody(String password, String username, String origin)
      throws RequestRejectedException, InterruptedException {
    // Throttled under another key, so that a later sign-up with this name does not find it locked.
    try (LoginThrottle.Attempt attempt = throttle.begin("?" + username, origin)) {
      hasher.verifyAgainstDummy(password, origin);
      attempt.failed();
    }
  }

  /// Creates a check of the password that a logged-in user must repeat for sensitive requests, in
  /// case somebody else uses the terminal. It can run twice: on this server's copy, and again after
  /// a read index is confirmed, as the copy may lag. Not thread-safe.
  ///
  /// @param origin the client's address, as `ClientChannel.origin`
  public Attempt attempt(String password, String origin) {
    return new Attempt(password, origin);
  }

  /// Confirms that the user of a login is the account's owner.
  public interface Confirmation {
    /// Returns the account, or refuses.
    Account check(Login login) throws RequestRejectedException, InterruptedException;
  }

  /// Creates a check as `attempt` does, except that an account with single sign-on needs a recent
  /// sign-in in place of the password.
  public Confirmation confirmation(Optional<String> password, String origin) {
    Optional<Attempt> attempt = password.map(given -> attempt(given, origin));
    return login -> {
      Optional<Account> sso = reads.account(login.account()).filter(Account::isSso);
      if (sso.isPresent()) {
        RequestGate.requireRecent(login, time.getAsLong());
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
    private Optional<String> refusedBy = Optional.empty();
    private Optional<String> acceptedBy = Optional.empty();

    private Attempt(String password, String origin) {
      this.origin = origin;
      this.password = password;
    }

    /// Returns the account if the password matches, else refuses with BAD_CREDENTIALS.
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
      // The password is not compared with an unchanged hash a second time.
      if (hash.isPresent()
          && (hash.equals(acceptedBy)
              || (!hash.equals(refusedBy) && matches(password, account.get(), origin)))) {
        acceptedBy = hash;
        return account.get();
      }
      refusedBy = Optional.of(hash.orElse(""));
      throw LoginHandler.badCredentials();
    }
  }
}
