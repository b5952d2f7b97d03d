package holdfast.service.login;

import static holdfast.service.write.WriteHandler.UNSTAMPED;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.InvalidRequestException;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.Command;
import holdfast.chat.model.Account;
import holdfast.chat.model.Identity;
import holdfast.chat.model.RequestKey;
import holdfast.node.Node;
import holdfast.node.ReadConsistency;
import holdfast.node.status.ClusterViews;
import holdfast.service.oidc.OidcProvider;
import holdfast.service.oidc.Person;
import holdfast.service.write.WriteHandler;
import holdfast.session.ClientConnection;
import holdfast.session.Login;
import holdfast.session.RequestGate;
import holdfast.storage.Reads;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Handles single sign-on: finds, creates or links the account of a user whom the provider has
/// authenticated, and issues an ordinary token. Thread-safe; blocks the calling virtual thread.
///
/// An authorization code can be redeemed only once, so these requests cannot be retried. After a
/// lost response, the client starts over, and finds the account if it was created or linked.
public final class SsoHandler {
  private static final Logger log = LoggerFactory.getLogger(SsoHandler.class);

  /// The name of an app password's session in SESSIONS.
  private static final String APP_PASSWORD_CLIENT = "password for IRC and the console";

  private final Optional<OidcProvider> provider;
  private final String clusterName;
  private final LoginHandler logins;
  private final ClaimAddresses claims;
  private final WriteHandler writeHandler;
  private final Reads reads;
  private final ReadConsistency consistency;
  private final ClusterViews views;

  /// @param provider empty if single sign-on is not configured
  public SsoHandler(
      Optional<OidcProvider> provider,
      String clusterName,
      Node node,
      LoginHandler logins,
      ClaimAddresses claims,
      WriteHandler writeHandler) {
    this.provider = provider;
    this.clusterName = clusterName;
    this.logins = logins;
    this.claims = claims;
    this.writeHandler = writeHandler;
    this.reads = node.reads();
    this.consistency = node.consistency();
    this.views = node.views();
  }

  /// Runs a request and returns its response.
  public OkPayload handle(ClientConnection connection, ClientRequest.SingleSignOn request)
      throws RequestRejectedException, InterruptedException {
    return switch (request) {
      case ClientRequest.SsoUrl url -> new OkPayload.SsoUrl(provider().authorizationUrl(url));
      case ClientRequest.SsoToken token -> token(connection, token);
      case ClientRequest.AppPassword password -> appPassword(connection, password);
    };
  }

  private OidcProvider provider() throws RequestRejectedException {
    return provider.orElseThrow(() ->
        new RequestRejectedException(
            ErrorCode.FORBIDDEN, "single sign-on is not configured on this server"));
  }

  private OkPayload token(ClientConnection connection, ClientRequest.SsoToken request)
      throws RequestRejectedException, InterruptedException {
    // Check the account to link before redeeming the authorization code, so that a rejection does
    // not use up the code.
    Optional<Account> toLink =
        request.link() ? Optional.of(accountToLink(connection, request)) : Optional.empty();
    Person person = provider().redeem(request, connection.origin());
    if (toLink.isPresent()) {
      link(connection, request, toLink.get(), person.identity());
    }
    // This server may not yet have applied the command that created or enabled the account.
    Optional<Account> known =
        consistency.confirmed(
            () -> reads.run(view -> view.rows().accountOf(person.identity())),
            found -> found.map(Account::isDisabled).orElse(true));
    if (known.isEmpty() && !request.link()) {
      known = claim(connection, request, person);
    }
    if (known.isEmpty() && (request.existing() || request.link())) {
      throw new RequestRejectedException(
          ErrorCode.NO_SUCH_USER, "no account is linked to this single sign-on yet");
    }
    Account account = known.isPresent() ? known.get() : register(connection, request, person);
    if (account.isDisabled()) {
      throw new RequestRejectedException(ErrorCode.FORBIDDEN, Account.DISABLED);
    }
    return new OkPayload.SsoToken(account.username(), logins.newToken(account, begin(person)));
  }

  /// Returns the start time to record for the login session, based on when the provider last asked
  /// the user for credentials. Sensitive requests require a recent start time, so they are rejected
  /// if the provider reused an old session without asking for credentials.
  private long begin(Person person) {
    long now = views.time();
    // Backdate the start time by at most twice `RECENT_MS`. That is enough to keep an old sign-in
    // from counting as recent, even on a server whose cluster time lags slightly.
    return Math.clamp(person.authenticatedAt().orElse(now), now - 2 * Login.RECENT_MS, now);
  }

  /// Returns the account to link to the provider's identity, after checking the account's password.
  /// Without that check, an attacker with a stolen token could link their own identity and lock the
  /// owner out permanently.
  private Account accountToLink(ClientConnection connection, ClientRequest.SsoToken request)
      throws RequestRejectedException, InterruptedException {
    Optional<Login> login =
        request.username().isPresent()
            ? Optional.empty()
            : Optional.of(RequestGate.requireLogin(connection));
    String password =
        request
            .password()
            .orElseThrow(() ->
                new RequestRejectedException(
                    ErrorCode.BAD_REQUEST,
                    "`password` is missing; it is required to link an existing account"));
    if (login.isEmpty()) {
      return logins.authenticateForLink(
          request.username().orElseThrow(), password, connection.origin());
    }
    PasswordVerifier.Attempt attempt = logins.passwords().attempt(password, connection.origin());
    return consistency.confirmed(() -> attempt.check(login.get()));
  }

  private void link(
      ClientConnection connection, ClientRequest request, Account account, Identity identity)
      throws RequestRejectedException, InterruptedException {
    RequestKey key = writeHandler.newKey(request, account.id(), Optional.empty());
    submit(connection, new Command.SsoLink(UNSTAMPED, key, identity, account.passwordDigest()));
  }

  /// Links the imported account that had the user's verified address, if there is one. The command
  /// carries the digest of the credential that contains the address, so the state machine rejects
  /// it if that has been used, replaced or revoked in the meantime.
  private Optional<Account> claim(ClientConnection connection, ClientRequest request, Person person)
      throws RequestRejectedException, InterruptedException {
    Optional<Account> waiting =
        person.email().flatMap(email -> claims.claimedBy(email, views.time()));
    Supplier<Optional<Account>> linked =
        () -> reads.run(view -> view.rows().accountOf(person.identity()));
    if (waiting.isPresent()) {
      try {
        link(connection, request, waiting.get(), person.identity());
        log.info("the imported account {} was claimed by its address", waiting.get().username());
      } catch (RequestRejectedException e) {
        // A concurrent sign-in by the same user may have claimed the account.
        return Optional.of(linked.get().orElseThrow(() -> e));
      }
    }
    return linked.get();
  }

  private Account register(
      ClientConnection connection, ClientRequest.SsoToken request, Person person)
      throws RequestRejectedException, InterruptedException {
    logins.registrations().beforeAdmittedAccount(connection);
    String username =
        request
            .username()
            .or(() -> person.username().flatMap(SsoHandler::accountName))
            .filter(name -> !name.equals(NameSyntax.fold(clusterName)))
            .orElseThrow(() ->
                new RequestRejectedException(
                    ErrorCode.USERNAME_TAKEN,
                    "this name cannot be used here; choose another name"));
    if (reads.accountNamed(username).filter(Account::awaitsClaim).isPresent()) {
      throw new RequestRejectedException(
          ErrorCode.USERNAME_TAKEN, NameSyntax.whyTaken(username, true));
    }
    String name = person.realName().flatMap(SsoHandler::realName).orElse("");
    RequestKey key = writeHandler.newKey(request, 0, Optional.of(username));
    try {
      submit(
          connection,
          new Command.SsoRegister(
              UNSTAMPED, key, person.identity(), name, NameSyntax.foldForSearch(name)));
    } catch (RequestRejectedException e) {
      // A concurrent sign-in by the same user may have created the account.
      return reads.run(view -> view.rows().accountOf(person.identity())).orElseThrow(() -> e);
    }
    return reads
        .run(view -> view.rows().accountOf(person.identity()))
        .orElseThrow(LoginHandler::badCredentials);
  }

  /// Derives an account name from the provider's username: `Jörg Meier` and
  /// `jorg.meier@example.org` both become `jorg.meier`.
  private static Optional<String> accountName(String given) {
    String local = given.replaceFirst("@.*", "");
    return NameSyntax.account(
            NameSyntax.foldForSearch(local).strip().replaceAll("[^a-z0-9_.-]+", "."))
        .filter(name -> !NameSyntax.isReserved(name));
  }

  /// Returns `given` as the user's real name, or empty if SET_PROFILE would reject that name.
  private static Optional<String> realName(String given) {
    try {
      return new ClientRequest.SetProfile(RequestHeader.PLAIN, Optional.of(given), Optional.empty())
          .name();
    } catch (InvalidRequestException e) {
      return Optional.empty();
    }
  }

  /// Creates an app password, with which a single sign-on user can log in over IRC or the console.
  /// This method issues and redeems a ticket to start a new login session, and the app password is
  /// that session's token. Like the session of any other device, it can be listed and revoked, and
  /// it expires.
  private OkPayload appPassword(ClientConnection connection, ClientRequest request)
      throws RequestRejectedException, InterruptedException {
    Login login = RequestGate.requireLogin(connection);
    if (reads.account(login.account()).filter(Account::isSso).isEmpty()) {
      throw new RequestRejectedException(
          ErrorCode.FORBIDDEN, "this account does not use single sign-on; use its password");
    }
    RequestGate.requireRecent(login, views.time());
    RequestKey key = writeHandler.newKey(request, login.account(), Optional.empty());
    LoginTickets tickets = logins.tickets();
    return new OkPayload.AppPassword(
        tickets.redeem(
            tickets.issue(login),
            connection.origin(),
            ticket -> submit(connection, ticket.use(key, APP_PASSWORD_CLIENT))));
  }

  private void submit(ClientConnection connection, Command.Write command)
      throws RequestRejectedException, InterruptedException {
    writeHandler.submitAndWait(connection, command).orThrow();
  }
}
