package holdfast.service.login;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.EventCursor;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.Account;
import holdfast.chat.model.AdminAction;
import holdfast.chat.model.SsoPolicy;
import holdfast.node.Node;
import holdfast.node.ReadConsistency;
import holdfast.node.ReplicaExecutor;
import holdfast.node.status.ClusterViews;
import holdfast.quota.Quotas;
import holdfast.service.token.FileLinks;
import holdfast.service.token.LoginTokens;
import holdfast.session.Clients;
import holdfast.session.Login;
import holdfast.session.Responder;
import holdfast.session.ResultCounts;
import holdfast.storage.Reads;
import holdfast.storage.chat.ConversationReads.Unread;
import holdfast.storage.chat.MissedEvents;
import holdfast.util.MonotonicClock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Handles LOGIN. A login is a read, so it can succeed without a primary. Before a login is
/// rejected, however, a read index is confirmed and the credentials are checked again, because this
/// server may lag. Thread-safe; blocks the calling virtual thread.
public final class LoginHandler {
  /// Maximum delay between the end of a connection and the update of the account's `last_seen`. A
  /// disconnected client misses any announcement made during this delay, although that announcement
  /// is older than `last_seen`. LOGIN therefore also returns the announcements from this period
  /// before `last_seen`. As a result, an announcement may be shown twice, but is never missed.
  private static final long SEEN_LATE_MS_MAX = TimeUnit.SECONDS.toMillis(5);

  /// Maximum age of an announcement in the LOGIN response.
  private static final long ANNOUNCED_MS_MAX = TimeUnit.DAYS.toMillis(7);

  private static final int ANNOUNCEMENTS_MAX = 10;

  /// Maximum number of password resets listed in the notice at sign-in. SESSIONS lists all resets.
  private static final int RESETS_NAMED_MAX = 3;

  private static final DateTimeFormatter RESET_TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd 'at' HH:mm", Locale.ROOT).withZone(ZoneOffset.UTC);

  private final Reads reads;
  private final ReplicaExecutor replicaExecutor;
  private final ReadConsistency consistency;
  private final ClusterViews views;
  private final Quotas quotas;
  private final LoginTokens tokens;
  private final LoginTickets tickets;
  private final FileLinks fileLinks;
  private final LoginThrottle throttle;
  private final RegistrationGate registrations;
  private final PasswordVerifier passwords;
  private final long tokenLifetimeMs;
  private final ResultCounts results = new ResultCounts();

  /// @param tokenKeys supplies one token key for each valid cluster secret
  public LoginHandler(
      Node node,
      Clients clients,
      PasswordHasher hasher,
      KnownAddresses known,
      Supplier<List<byte[]>> tokenKeys,
      Duration tokenLifetime) {
    this.reads = node.reads();
    this.replicaExecutor = node.executor();
    this.consistency = node.consistency();
    this.views = node.views();
    this.quotas = clients.quotas();
    this.throttle = new LoginThrottle(known, MonotonicClock.SYSTEM);
    this.passwords = new PasswordVerifier(reads, hasher, throttle, views::time);
    this.registrations =
        new RegistrationGate(reads, consistency, throttle, views::time, new TrialGuard(node));
    this.tokens = new LoginTokens(tokenKeys);
    this.tickets = new LoginTickets(tokens, throttle, reads, consistency, views);
    this.fileLinks = new FileLinks(tokens, reads, consistency, views, tokenLifetime);
    this.tokenLifetimeMs = tokenLifetime.toMillis();
  }

  public PasswordVerifier passwords() {
    return passwords;
  }

  public LoginTickets tickets() {
    return tickets;
  }

  public FileLinks fileLinks() {
    return fileLinks;
  }

  public RegistrationGate registrations() {
    return registrations;
  }

  /// Issues a token for a new login session, and records `begin` as the time of the sign-in.
  String newToken(Account account, long begin) throws RequestRejectedException {
    return tokens.issue(
        tokenKey(),
        new LoginTokens.Claims(account.id(), account.generation(), begin, tokens.newSession()));
  }

  /// Issues a token to a client that has just provided the correct password.
  ///
  /// @param login the login whose session continues, or `Login.NONE` to start a new session
  /// @param isDuplicate whether the request duplicates an earlier password change. No password was
  ///   checked in that case, so the new token expires at the same time as the login's current
  ///   token.
  public String token(long account, long generation, Login login, boolean isDuplicate)
      throws RequestRejectedException {
    return tokens.issue(
        tokenKey(),
        new LoginTokens.Claims(
            account,
            generation,
            isDuplicate ? login.begin() : views.time(),
            login.session() == 0 ? tokens.newSession() : login.session()));
  }

  /// Returns the counts of all logins by result, for monitoring.
  public ResultCounts results() {
    return results;
  }

  /// Logs the connection in, or throws. The OK is queued before any event.
  public void login(Responder responder, ClientRequest.Login request)
      throws RequestRejectedException, InterruptedException {
    try {
      loginOrReject(responder, request);
      results.ok();
    } catch (RequestRejectedException e) {
      results.error(e.code());
      throw e;
    }
  }

  private void loginOrReject(Responder responder, ClientRequest.Login given)
      throws RequestRejectedException, InterruptedException {
    if (reads.clusterId().isEmpty()) {
      throw notBootstrapped();
    }
    consistency.awaitCatchUpAfterStart();
    ClientRequest.Login request = resolveAppPassword(given);
    Optional<EventCursor.Position> cursor =
        request.cursor().flatMap(text -> EventCursor.positionIn(reads.clusterId(), text));
    if (request.header().minIndex().isPresent()) {
      consistency.awaitMinIndex(request.header().minIndex().get());
    }
    if (cursor.isPresent() && !reads.timelines().isLost(cursor.get().id())) {
      consistency.awaitApplied(cursor.get().id(), ReadConsistency.CATCH_UP_TIMEOUT);
    }
    Account account = authenticate(request, responder.connection().origin());
    checkUsable(account);
    if (!given.username().map(name -> hasName(account, name)).orElse(true)) {
      throw badCredentials();
    }
    // The rest is the account's work. Otherwise it could evade its quota by reconnecting. The turn
    // also limits how many logins wait for the replica thread.
    try (var _ = quotas.ofAccount(account.id()).bind();
        var _ = reads.beginTurn(responder.connection().lifeCycle(), () -> true)) {
      reads.awaitTurn();
      if (!logIn(responder, request, cursor, account)) {
        throw badCredentials();
      }
    }
  }

  /// Returns whether `name` is the account's name or one of its aliases.
  private boolean hasName(Account account, String name) {
    return account.username().equals(name)
        || reads.accountNamed(name).filter(named -> named.id() == account.id()).isPresent();
  }

  /// If the request's password is an app password, converts the request into a login by token,
  /// because an app password is a token. Otherwise, returns the request unchanged.
  private ClientRequest.Login resolveAppPassword(ClientRequest.Login request)
      throws RequestRejectedException {
    Optional<String> password = request.password();
    return password.isPresent() && tokens.verify(tokenKey(), password.get()).isPresent()
        ? request.withToken(password.get())
        : request;
  }

  /// Logs the connection in to an authenticated account, and queues the OK. Returns false if the
  /// account's tokens were revoked in the meantime.
  private boolean logIn(
      Responder responder,
      ClientRequest.Login request,
      Optional<EventCursor.Position> cursor,
      Account account)
      throws RequestRejectedException, InterruptedException {
    // Count the unread messages as of one applied command, and start the event stream right after
    // that command. That way, no message is missed or counted twice.
    reads.awaitAnnounced();
    long now = reads.appliedId();
    Unread unread = reads.run(view -> view.conversations().unread(account.id()));
    Optional<EventCursor.Position> resumed = cursor.filter(this::isInCurrentTimeline);
    EventCursor.Position from =
        resumed.orElseGet(() -> new EventCursor.Position(now, MissedEvents.WHOLE_COMMAND));
    // For a login by token, keep the token's claims, so that using a token does not extend its
    // lifetime.
    String token =
        request.token().isPresent()
            ? tokens.signAgain(tokenKey(), request.token().get())
            : token(account.id(), account.generation(), renewed(responder, account), false);
    LoginTokens.Claims claims = tokens.verify(tokenKey(), token).orElseThrow();
    Login login =
        new Login(
            account.id(),
            account.username(),
            account.generation(),
            claims.session(),
            claims.begin());
    List<OkPayload.Announcement> announcements =
        new ArrayList<>(resumed.isPresent() ? List.of() : announcements(account, now));
    if (request.password().isPresent()) {
      resetNotice(account, resumed.isPresent()).ifPresent(announcements::add);
    } else if (account.isSso() && resumed.isEmpty()) {
      // This account never signs in with a password, but may have been linked with a one-time one.
      resetNotice(account, true).ifPresent(announcements::add);
    }

    OkPayload ok =
        new OkPayload.LoggedIn(
            /* username= */ account.username(),
            /* token= */ token,
            /* cursor= */ EventCursor.text(reads.clusterId(), from.id(), from.part()),
            /* unread= */ new OkPayload.Unread(unread.messages(), unread.conversations()),
            /* lastSeen= */ account.lastSeen(),
            /* reset= */ request.cursor().isPresent() && resumed.isEmpty(),
            /* announcements= */ Optional.of(announcements).filter(found -> !found.isEmpty()),
            /* guest= */ account.isGuest(),
            /* administrator= */ reads.run(view -> view.rows().isAdministrator(account.id())),
            /* sso= */ account.isSso(),
            /* markEnd= */ request.markEnd());
    Runnable onLoggedIn =
        () -> {
          responder.ok(ok);
          if (request.markEnd()) {
            consistency.endReplay(responder.connection(), responder.connection().epoch());
          }
        };
    return replicaExecutor
        .call((_, sessions) ->
            sessions
                .find(responder.connection())
                .map(client -> sessions.logIn(client, login, from, onLoggedIn)))
        .orElseThrow(RequestRejectedException::closed);
  }

  /// Returns the connection's current login if the new sign-in should continue that login's
  /// session, and `Login.NONE` otherwise. A session is continued only for administrators. They
  /// often have to re-enter their password on an open connection, and should not lose their login
  /// session and its push subscription each time.
  private Login renewed(Responder responder, Account account) {
    return responder
        .connection()
        .login()
        .filter(own -> own.account() == account.id() && own.generation() == account.generation())
        .filter(own -> reads.run(view -> view.rows().isAdministrator(own.account())))
        .orElse(Login.NONE);
  }

  /// Returns a notice that an administrator has reset the account's password, or empty if that has
  /// never happened. The notice is repeated at every sign-in with a password. If it were shown only
  /// once, the administrator could hide it by signing in before the user. Clients that resume from
  /// a cursor, as IRC clients always do, get the notice only while the reset is recent.
  private Optional<OkPayload.Announcement> resetNotice(Account account, boolean onlyIfRecent) {
    List<AdminAction> resets = reads.run(view -> view.admin().resets(account.id()));
    if (resets.isEmpty()
        || (onlyIfRecent && views.time() - resets.getFirst().time() > ANNOUNCED_MS_MAX)) {
      return Optional.empty();
    }
    String listed =
        resets.stream()
            .limit(RESETS_NAMED_MAX)
            .map(reset ->
                "by administrator %s on %s UTC"
                    .formatted(
                        reads.account(reset.by()).orElseThrow().username(),
                        RESET_TIME.format(Instant.ofEpochMilli(reset.time()))))
            .collect(Collectors.joining(", and before that "));
    return Optional.of(
        new OkPayload.Announcement(
            "Your password was reset %s. If you did not ask for this, your conversations may have been read."
                .formatted(listed),
            resets.getFirst().time()));
  }

  /// Returns the announcements made since the account was last connected. `until` is the id of the
  /// last command to include. The client receives later announcements as events.
  private List<OkPayload.Announcement> announcements(Account account, long until) {
    long since = Math.max(account.lastSeen() - SEEN_LATE_MS_MAX, views.time() - ANNOUNCED_MS_MAX);
    return reads.run(view -> view.lists().announcementsSince(since, ANNOUNCEMENTS_MAX)).stream()
        .filter(announced -> announced.id() <= until)
        .filter(announced -> reads.run(view -> view.visibility().receives(account.id(), announced)))
        .map(a -> new OkPayload.Announcement(a.text(), a.time()))
        .toList();
  }

  private boolean isInCurrentTimeline(EventCursor.Position cursor) {
    return !reads.timelines().isLost(cursor.id()) && !reads.timelines().isAhead(cursor.id());
  }

  private byte[] tokenKey() throws RequestRejectedException {
    Optional<byte[]> key = views.tokenKey();
    if (key.isEmpty()) {
      throw notBootstrapped();
    }
    return key.get();
  }

  static RequestRejectedException notBootstrapped() {
    return new RequestRejectedException(
        ErrorCode.BEHIND,
        "this server has not joined its cluster yet; try again, or use another server");
  }

  /// Returns the account that a user wants to link to the provider without signing in first. The
  /// account may be suspended, and `password` may be a one-time password or the code of a claim
  /// link.
  Account authenticateForLink(String username, String password, String origin)
      throws RequestRejectedException, InterruptedException {
    return authenticate(
        new ClientRequest.Login(
            RequestHeader.PLAIN,
            Optional.of(username),
            Optional.of(password),
            Optional.empty(),
            Optional.empty()),
        origin);
  }

  /// Returns the enabled account to which the request's credentials belong.
  private Account authenticate(ClientRequest.Login request, String origin)
      throws RequestRejectedException, InterruptedException {
    Optional<Account> seen = accountNamed(request);
    Optional<Account> account = attempt(request, seen, origin);
    // Repeat the login check if the credentials did not match. Also repeat it if the account is
    // disabled, because a command that this server has not applied yet may have enabled it.
    if (account.map(Account::isDisabled).orElse(true)) {
      // This server's copy of the account may be missing or outdated, so confirm a read index and
      // check again. If the stored hash is unchanged, the password need not be hashed again.
      consistency.confirmAbsence();
      Optional<Account> now = accountNamed(request);
      boolean isSame =
          request.username().isPresent()
              && now.map(Account::passwordHash).equals(seen.map(Account::passwordHash));
      account = isSame ? account.flatMap(_ -> now) : attempt(request, now, origin);
    }
    if (account.isEmpty()) {
      throw rejectionOf(request);
    }
    // Do not remember a guest's address, because another user may take the same name later.
    if (!account.get().isGuest()) {
      throttle.addKnownAddress(LoginThrottle.keyOf(account.get()), origin);
    }
    if (account.get().isDisabled()) {
      throw new RequestRejectedException(ErrorCode.FORBIDDEN, Account.DISABLED);
    }
    if (account.get().isResetExpired(views.time())) {
      throw new RequestRejectedException(ErrorCode.BAD_CREDENTIALS, Account.RESET_EXPIRED);
    }
    return account.get();
  }

  /// Returns the error for credentials that match no account. Only the holder of a genuine token
  /// learns why it has ended.
  private RequestRejectedException rejectionOf(ClientRequest.Login request)
      throws RequestRejectedException {
    var key = tokenKey();
    return request
        .token()
        .flatMap(token -> tokens.verify(key, token))
        .flatMap(claims -> reads.account(claims.account()))
        .map(account ->
            account.isDisabled() ? Account.DISABLED : "this session has ended; sign in again")
        .map(reason -> new RequestRejectedException(ErrorCode.BAD_CREDENTIALS, reason))
        .orElseGet(LoginHandler::badCredentials);
  }

  /// Throws if the user must link the account or choose a password before signing in.
  /// `SessionRegistry.logIn` checks the suspension again, in log order.
  private void checkUsable(Account account) throws RequestRejectedException, InterruptedException {
    // This server may not yet have applied the command that ended the suspension.
    if (consistency.confirmed(() -> reads.ssoPolicy().suspends(account), suspends -> suspends)) {
      throw new RequestRejectedException(ErrorCode.FORBIDDEN, SsoPolicy.SUSPENDED);
    }
    if (account.isReset()) {
      throw new RequestRejectedException(
          ErrorCode.PASSWORD_EXPIRED,
          "this is a one-time password: choose a new password with SET_PASSWORD");
    }
  }

  /// Returns the account if the credentials match.
  ///
  /// @param known the account with the request's username, if there is one
  private Optional<Account> attempt(
      ClientRequest.Login request, Optional<Account> known, String origin)
      throws RequestRejectedException, InterruptedException {
    if (request.token().isPresent()) {
      return byToken(request.token().get());
    }
    String password = request.password().orElse("");
    if (known.isEmpty()) {
      passwords.verifyForUnknownName(password, request.username().orElseThrow(), origin);
      return Optional.empty();
    }
    boolean matches = passwords.matches(password, known.get(), origin);
    return matches ? known : Optional.empty();
  }

  private Optional<Account> accountNamed(ClientRequest.Login request) {
    return request
        .username()
        .flatMap(reads::accountNamed)
        .filter(account -> !account.isDeleted() && !account.isGuest() && !account.isSso());
  }

  private Optional<Account> byToken(String token) throws RequestRejectedException {
    Optional<LoginTokens.Claims> claims = tokens.verify(tokenKey(), token);
    if (claims.isEmpty()) {
      return Optional.empty();
    }
    long ageMs = views.time() - claims.get().begin();
    return reads
        .account(claims.get().account())
        .filter(account -> account.generation() == claims.get().generation())
        .filter(account -> ageMs <= account.tokenLifetimeMs(tokenLifetimeMs))
        // Check this before the login is charged to the account, whose quota a revoked token must
        // not use.
        .filter(account ->
            !reads.run(view ->
                view.rows()
                    .isTokenRevoked(account.id(), claims.get().session(), claims.get().begin())));
  }

  /// Returns the error for a wrong name, password, token or ticket. It does not reveal which was
  /// wrong.
  public static RequestRejectedException badCredentials() {
    return new RequestRejectedException(
        ErrorCode.BAD_CREDENTIALS, "wrong username, password or token");
  }
}
