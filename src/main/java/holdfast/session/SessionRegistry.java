package holdfast.session;

import holdfast.api.ErrorCode;
import holdfast.api.EventCursor;
import holdfast.api.ServerEvent;
import holdfast.api.service.SharedEvent;
import holdfast.chat.ChatEvent;
import holdfast.chat.ChatState;
import holdfast.chat.Command;
import holdfast.chat.model.Account;
import holdfast.chat.model.LoginSession;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.SsoPolicy;
import holdfast.chat.model.Webhook;
import holdfast.quota.Quotas;
import holdfast.replication.log.ServerId;
import holdfast.session.limits.DiskBudget;
import holdfast.storage.Reads;
import holdfast.storage.SqliteStore;
import holdfast.util.ClusterTime;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.Peers;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/// Logs connections in and out on this server, and maintains the state that depends on logins:
/// event delivery, presence, and last-seen times. Owned by the replica thread.
public final class SessionRegistry implements LocalClients {
  /// Maximum number of accounts in one PRESENCE frame, or in one `Command.Seen`.
  private static final int ACCOUNTS_PER_FRAME = 4_096;

  /// Maximum number of login sessions in one `Command.Sessions`.
  private static final int SESSIONS_PER_COMMAND = 64;

  /// Maximum number of last-seen times that wait to be written to the replicated log. Any beyond
  /// this limit are dropped.
  private static final int SEEN_MAX = 65_536;

  /// Minimum interval between two proposals of last-seen times.
  private static final long SEEN_INTERVAL_NANOS = 1_000_000_000L;

  /// Interval at which the connections of throttled accounts are probed. It takes two writes to
  /// notice a client that has closed its socket, and one after a reset.
  private static final long PROBE_INTERVAL_NANOS = 10_000_000_000L;

  /// The `Quota.usage` above which an account's connections may be waiting for it.
  private static final double THROTTLED_USAGE_MIN = 0.9;

  /// Interval at which the sessions of all connections are recorded as used. Otherwise a device
  /// that stays connected would seem to be the least recently used one.
  private static final long REFRESH_INTERVAL_NANOS =
      TimeUnit.MILLISECONDS.toNanos(LoginSession.LAST_SEEN_INTERVAL_MS)
          + TimeUnit.MINUTES.toNanos(1);

  private static final String SESSION_ENDED = "this session was ended; sign in with your password";

  private final ServerId self;
  private final ChatState state;
  private final EventPublisher publisher;
  private final Presence presence;
  private final Peers peers;
  private final CatchUp catchUp;
  private final TypingNotifier typingNotifier;
  private final PresenceNotifier notifier;
  private final FlushQueue flushQueue;
  private final DiskBudget diskBudget;
  private final Quotas quotas;
  private final GuestRegistry guests;
  private final ClusterTime time;
  private final long tokenLifetimeMs;
  private final Map<ClientConnection, LocalClient> localClients = new HashMap<>();
  private final UnappliedWrites unapplied = new UnappliedWrites();
  private final Set<ServerId> linked = new LinkedHashSet<>();
  private final Set<Long> cameOnline = new LinkedHashSet<>();
  private final Set<Long> wentOffline = new LinkedHashSet<>();
  private final Set<Long> seen = new LinkedHashSet<>();

  /// The login sessions that are waiting for their start time or last-seen time to be written to
  /// the replicated log. Keyed by session id.
  private final Map<Long, Command.SeenSession> sessions = new LinkedHashMap<>();

  /// Futures for the login sessions in `sessions`, keyed by session id. Each future completes when
  /// the command that records its session has been applied.
  private final Map<Long, CompletableFuture<Void>> awaitedSessions = new HashMap<>();

  private long seenLoggedNanos = System.nanoTime();
  private long sessionsLoggedNanos = System.nanoTime();
  private long refreshedNanos = System.nanoTime();
  private long probedNanos = System.nanoTime();
  private Optional<ServerEvent.Cluster> lastClusterEvent = Optional.empty();

  /// @param replicaThread runs tasks on the replica thread; must never drop one
  public SessionRegistry(
      ServerId self, SqliteStore store, Peers peers, Clients clients, Executor replicaThread) {
    Reads reads = store.reads();
    this.self = self;
    this.state = store.chat();
    this.peers = peers;
    this.presence = clients.presence();
    this.flushQueue = clients.flushQueue();
    this.diskBudget = clients.diskBudget();
    this.quotas = clients.quotas();
    this.time = clients.time();
    this.tokenLifetimeMs = clients.tokenLifetime().toMillis();
    this.publisher =
        new EventPublisher(state, clients.names(), store.appliedId(), reads::clusterId);
    this.catchUp =
        new CatchUp(
            reads,
            clients.names(),
            (connection, epoch, position) ->
                replicaThread.execute(
                    () -> find(connection).ifPresent(client -> caughtUp(client, epoch, position))));
    this.notifier =
        new PresenceNotifier(
            reads,
            clients.names(),
            presence,
            found -> replicaThread.execute(() -> pushPresence(found)));
    this.guests = new GuestRegistry(state, presence);
    this.typingNotifier = new TypingNotifier(publisher, peers, linked);
  }

  /// Registers the calling thread as the replica thread. Frames that this thread queues for clients
  /// are not sent until the next `flush`.
  public void bindToCurrentThread() {
    flushQueue.bindToCurrentThread();
  }

  /// Returns the replica thread's state of a connection, and creates it on first use. Returns empty
  /// if the connection has closed, so that a late task cannot leave anything behind.
  public Optional<LocalClient> find(ClientConnection connection) {
    return Optional.ofNullable(
        localClients.computeIfAbsent(
            connection, open -> open.isClosed() ? null : new LocalClient(open, this::logOut)));
  }

  /// Logs a closed connection out, and removes its state. The caller must end its pending writes.
  public Optional<LocalClient> remove(ClientConnection connection) {
    Optional<LocalClient> removed = Optional.ofNullable(localClients.remove(connection));
    removed.ifPresent(this::logOut);
    return removed;
  }

  /// Returns the number of connections that have a state.
  public int size() {
    return localClients.size();
  }

  public UnappliedWrites unappliedWrites() {
    return unapplied;
  }

  public TypingNotifier typingNotifier() {
    return typingNotifier;
  }

  /// Logs a connection in, runs `ok` to send the LOGIN response, and then sends the events after
  /// `position`. Returns false if the login's token has been revoked since it was verified, or if
  /// its account is suspended.
  public boolean logIn(
      LocalClient client, Login login, EventCursor.Position position, Runnable ok) {
    if (!isValid(login)) {
      return false;
    }
    endLogin(client);
    client.logIn(login, position);
    if (state.loginSession(login.account(), login.session()).isEmpty()) {
      sessionSeen(client, login);
    }
    if (publisher.attach(client, login)) {
      wentOffline.remove(login.account());
      cameOnline.add(login.account());
      guests.onReturned(login.account());
    }
    ok.run();
    advance(client);
    return true;
  }

  private boolean isValid(Login login) {
    return state
            .account(login.account())
            .filter(account -> account.generation() == login.generation())
            .filter(account -> !state.ssoPolicy().suspends(account))
            .isPresent()
        && !state.isTokenRevoked(login.account(), login.session(), login.begin());
  }

  /// Logs a connection out, if it is logged in. It stays open as an unauthenticated connection.
  public void logOut(LocalClient client) {
    endLogin(client);
    client.connection().markSignedOut();
  }

  private void endLogin(LocalClient client) {
    if (client.login().isEmpty()) {
      return;
    }
    Login login = client.login().get();
    client.onLoggedOut();
    boolean isDue =
        state
            .loginSession(login.account(), login.session())
            .map(session -> session.isLastSeenStaleAt(state.time()))
            .orElse(true);
    if (isDue) {
      sessionSeen(client, login);
    }
    if (publisher.detach(client, login)) {
      cameOnline.remove(login.account());
      wentOffline.add(login.account());
      if (guests.isGuest(login.account())) {
        if (!client.connection().protocol().keepsToken()) {
          guests.onLeft(login.account());
        }
      } else if (seen.size() < SEEN_MAX) {
        seen.add(login.account());
      }
    }
  }

  private void sessionSeen(LocalClient client, Login login) {
    // Guests' login sessions are not recorded. A guest has only one session, which ends when the
    // account is deleted.
    if (login.session() != 0 && sessions.size() < SEEN_MAX && !guests.isGuest(login.account())) {
      sessions.put(
          login.session(),
          new Command.SeenSession(
              login.account(),
              login.generation(),
              login.session(),
              client.connection().client(),
              login.begin()));
    }
  }

  /// Sends a resuming connection its missed events from memory, and then starts pushing new events
  /// to it. If the events in memory do not reach back far enough, or the connection's queue is
  /// full, `CatchUp` continues from the database on another thread.
  void advance(LocalClient client) {
    if (client.login().isEmpty() || client.isLive()) {
      return;
    }
    if (!publisher.goLive(client, client.login().get())) {
      startCatchUp(client);
    }
  }

  /// Queues CAUGHT_UP behind the events that this server has applied, unless the login of `epoch`
  /// has ended.
  public void endReplay(ClientConnection connection, int epoch) {
    if (connection.epoch() == epoch) {
      find(connection).ifPresent(LocalClient::endReplay);
    }
  }

  private void startCatchUp(LocalClient client) {
    ClientConnection connection = client.connection();
    catchUp.start(connection, client.login().orElseThrow(), connection.epoch(), client.position());
  }

  /// Called when `CatchUp` has sent a resuming connection its missed events up to `position`.
  private void caughtUp(LocalClient client, int epoch, EventCursor.Position position) {
    if (client.connection().epoch() == epoch && client.login().isPresent()) {
      long startNanos = System.nanoTime();
      client.sentUpTo(position);
      advance(client);
      client.connection().quota().chargeSince(startNanos);
    }
  }

  @Override
  public void setVisible(long id) {
    flushQueue.setVisible(id);
  }

  @Override
  public void flush() {
    flushQueue.flush();
  }

  @Override
  public void onPasswordSet(long account, String hash, long generation) {
    for (LocalClient client : publisher.connectionsOf(account)) {
      if (client.knowsPassword(hash)) {
        client.connection().renewLogin(generation, state.time());
        sessionSeen(client, client.login().orElseThrow());
      }
    }
  }

  @Override
  public void onApplied(AppliedEntry entry) {
    long startNanos = System.nanoTime();
    long payer = entry.command() instanceof Command.Write write ? payerOf(write) : 0;
    announce(entry, payer);
    if (entry.command() instanceof Command.Write write) {
      unapplied.onApplied(write.request());
    }
    publisher.shedLoad().forEach(this::startCatchUp);
    quotas.onApplied(payer, entry.nanos() + System.nanoTime() - startNanos, entry.bytes());
  }

  @Override
  public void onReapplied() {
    endLogins(publisher.loggedIn(), SESSION_ENDED);
    publisher.resubscribe();
  }

  private void announce(AppliedEntry entry, long payer) {
    // The mark comes first, so that clients never take the skipped messages for read.
    if (entry.command() instanceof Command.Send send
        && entry.applied().outcome() instanceof Outcome.Sent sent
        && send.seen().filter(seen -> seen < sent.seq() - 1).isPresent()) {
      publisher.pushUnreadMark(send.request().account(), send.conversation());
    }
    publisher.deliver(entry.applied().events());
    for (ChatEvent event : entry.applied().events()) {
      if (event instanceof ChatEvent.TokensRevoked revoked
          && entry.command() instanceof Command.Write cause) {
        onTokensRevoked(revoked, cause);
        if (revoked.deleted()) {
          notifier.changedProfile(revoked.account());
        }
      }
    }
    guests.onApplied(entry);
    if (entry.command() instanceof Command.Write write) {
      boolean isNew = write.request().username().isPresent();
      state
          .account(isNew ? entry.id() : payer)
          .ifPresent(account -> diskBudget.onApplied(account, isNew, entry.bytes(), state.time()));
    }
    if (entry.applied().outcome() instanceof Outcome.Done) {
      switch (entry.command()) {
        case Command.EndSession end -> onSessionEnded(end.request().account());
        case Command.EndAccountSession end -> onSessionEnded(end.account());
        case Command.UseTicket use -> onSessionEnded(use.request().account());
        case Command.SsoPolicyWrite _ -> endLogins(publisher.loggedIn(), SsoPolicy.SUSPENDED);
        case Command.SetProfile set -> notifier.changedProfile(set.request().account());
        case Command.SetAdministrator set -> notifier.changedProfile(set.account());
        // A guest has no profile, and is about to be deleted.
        case Command.DisableAccount disable when !guests.isGuest(disable.account()) ->
            notifier.changedProfile(disable.account());
        case Command.SetExternal set -> {
          publisher.cacheKind(set.account());
          notifier.changedProfile(set.account());
        }
        case Command.MarkSeen mark ->
            publisher.pushSeen(mark.request().account(), mark.conversation());
        // The preferences of account 0 are the cluster's settings.
        case Command.SetPreference set when set.request().account() != 0 ->
            publisher.pushPreference(set.request().account(), set.name());
        case Command.EnterAsGuest _ -> publisher.setGuest(entry.id(), true);
        case Command.Register register when register.guest() != 0 -> {
          publisher.setGuest(register.guest(), false);
          notifier.changedProfile(register.guest());
          publisher.cacheKind(register.guest());
          publisher
              .connectionsOf(register.guest())
              .forEach(one -> sessionSeen(one, one.login().orElseThrow()));
        }
        case Command.Seen(_, List<Long> accounts) -> seen.removeAll(Set.copyOf(accounts));
        case Command.Sessions(_, List<Command.SeenSession> logged) -> {
          logged.forEach(this::onSessionLogged);
          // A new session ends another if the account's list is full.
          logged.stream()
              .map(Command.SeenSession::account)
              .distinct()
              .forEach(this::onSessionEnded);
        }
        case Command _ -> {}
      }
    }
  }

  /// Returns whether a write is the post of a webhook that has been revoked.
  public boolean isRevokedPost(Command.Write write) {
    return write instanceof Command.PostWebhook post
        && state.webhook(post.secret()).map(Webhook::isRevoked).orElse(true);
  }

  /// Returns the account that is charged for a write's processing time and disk usage. A webhook's
  /// post is charged to the webhook's creator. Returns 0 for an import, which is not charged to any
  /// account.
  private long payerOf(Command.Write write) {
    if (write instanceof Command.ImportWrite) {
      return 0;
    }
    return write instanceof Command.PostWebhook post
        ? state.webhook(post.secret()).map(Webhook::by).orElse(0L)
        : write.request().account();
  }

  private void onSessionLogged(Command.SeenSession session) {
    Command.SeenSession waiting = sessions.get(session.id());
    // The login session may have a newer token generation than the record that was just applied,
    // because the password was changed in between. It then stays in `sessions`, and is proposed
    // again.
    if (waiting == null || waiting.generation() <= session.generation()) {
      sessions.remove(session.id());
      Optional.ofNullable(awaitedSessions.remove(session.id()))
          .ifPresent(done -> done.complete(null));
    }
  }

  /// Returns a future that completes once the login's session is recorded in the replicated state.
  /// If there is no record yet, the session is proposed without the usual delay. Before command
  /// version 5, even an old session can lack a record.
  public CompletableFuture<Void> whenLogged(LocalClient client, Login login) {
    boolean isLogged = state.loginSession(login.account(), login.session()).isPresent();
    if (!isLogged && !sessions.containsKey(login.session())) {
      sessionSeen(client, login);
    }
    if (isLogged || !sessions.containsKey(login.session())) {
      return CompletableFuture.completedFuture(null);
    }
    sessionsLoggedNanos -= SEEN_INTERVAL_NANOS;
    return awaitedSessions.computeIfAbsent(login.session(), _ -> new CompletableFuture<>());
  }

  private void onSessionEnded(long account) {
    endLogins(publisher.connectionsOf(account), SESSION_ENDED);
  }

  /// Logs out those of `clients` whose login is no longer valid.
  private void endLogins(Collection<LocalClient> clients, String reason) {
    for (LocalClient client : clients) {
      if (!isValid(client.login().orElseThrow())) {
        logOut(client);
        client.connection().pushError(ErrorCode.NOT_LOGGED_IN, reason);
      }
    }
  }

  private void onTokensRevoked(ChatEvent.TokensRevoked revoked, Command.Write cause) {
    for (LocalClient client : publisher.connectionsOf(revoked.account())) {
      if (client.takeOwnRevocation(cause.request())) {
        logOut(client);
      } else if (client.login().orElseThrow().generation() < revoked.generation()) {
        logOut(client);
        client.connection().pushError(ErrorCode.NOT_LOGGED_IN, reason(revoked, cause));
      }
    }
  }

  private String reason(ChatEvent.TokensRevoked revoked, Command.Write cause) {
    if (revoked.deleted()) {
      return state.account(revoked.account()).filter(Account::isFormerGuest).isPresent()
          ? "your visit as a guest has ended; enter again, or sign up"
          : "this account was deleted";
    }
    return switch (cause) {
      case Command.DisableAccount c when c.account() == revoked.account() -> Account.DISABLED;
      case Command.ResetPassword _ ->
          "an administrator or operator has reset the password of this account;"
              + " sign in with the one-time password";
      case Command.SetPassword _ -> "your password was changed; sign in with the new password";
      case Command.SsoLink _ ->
          "this account now uses single sign-on; sign in again with single sign-on";
      case Command.Write _ -> "this account was signed out everywhere; sign in with your password";
    };
  }

  @Override
  public void pushCluster(ServerEvent.Cluster event, boolean isPrimary) {
    guests.setPrimary(isPrimary, event.solo());
    if (lastClusterEvent.equals(Optional.of(event))) {
      return;
    }
    lastClusterEvent = Optional.of(event);
    SharedEvent shared = new SharedEvent(event);
    for (LocalClient client : publisher.loggedIn()) {
      client.connection().push(shared);
    }
  }

  /// Writes to the connections that wait for their quota. They are not read, so the requests of
  /// clients that have gone would otherwise still be served, which can take many minutes.
  private void probeThrottled(SharedEvent cluster) {
    for (LocalClient client : publisher.loggedIn()) {
      ClientConnection connection = client.connection();
      if (connection.quota().usage() > THROTTLED_USAGE_MIN) {
        connection.pushEvent(connection.protocol().probe(cluster));
      }
    }
  }

  // ---- presence

  @Override
  public void onLinkUp(ServerId peer) {
    linked.add(peer);
    presence.serverLinked(peer.value(), state.time());
    List<Long> online = new ArrayList<>(publisher.accountsOnline());
    boolean first = true;
    for (int from = 0; first || from < online.size(); from += ACCOUNTS_PER_FRAME) {
      List<Long> part = online.subList(from, Math.min(from + ACCOUNTS_PER_FRAME, online.size()));
      peers.send(peer, new PeerFrame.Presence(0, true, first, part, List.of()));
      first = false;
    }
  }

  @Override
  public void onPeerGone(ServerId peer) {
    linked.remove(peer);
    Presence.Change gone = presence.serverGone(peer.value());
    notifyContacts(gone);
    // The disconnected peer can no longer record its clients' last-seen times. The remaining server
    // with the lowest id records them on its behalf.
    if (linked.stream().allMatch(other -> other.compareTo(self) > 0)) {
      Set<Long> all = Set.copyOf(state.guests());
      gone.wentOffline().stream()
          .filter(account -> !all.contains(account))
          .limit(SEEN_MAX - seen.size())
          .forEach(seen::add);
    }
  }

  @Override
  public void onTyping(PeerFrame.Typing frame) {
    typingNotifier.onFrame(frame);
  }

  @Override
  public void onPresence(ServerId from, PeerFrame.Presence frame) {
    notifyContacts(
        frame.all() && frame.first()
            ? presence.replaceAll(from.value(), frame.online())
            : presence.change(from.value(), frame.online(), frame.offline()));
  }

  private void notifyContacts(Presence.Change change) {
    long now = System.nanoTime();
    notifier.cameOnline(change.cameOnline(), now);
    notifier.wentOffline(change.wentOffline(), now);
  }

  /// Pushes presence and profile notifications to clients of this server.
  private void pushPresence(List<PresenceNotifier.Notification> found) {
    for (PresenceNotifier.Notification notification : found) {
      Set<LocalClient> receivers =
          publisher.watchersOf(notification.account(), notification.username());
      notification.contacts().forEach(contact -> receivers.addAll(publisher.offeredTo(contact)));
      if (notification.event().event() instanceof ServerEvent.Profile) {
        receivers.addAll(publisher.offeredTo(notification.account()));
        receivers.addAll(publisher.inRoomsOf(notification.account()));
        receivers.removeIf(
            one -> state.isBlocked(one.connection().accountOrZero(), notification.account()));
      }
      publisher.offer(receivers, notification.event());
    }
    notifier.onDelivered();
  }

  @Override
  public void flushPresence() {
    if (cameOnline.isEmpty() && wentOffline.isEmpty()) {
      return;
    }
    notifyContacts(presence.change(self.value(), cameOnline, wentOffline));
    for (List<Long> part : parts(cameOnline)) {
      sendPresence(part, List.of());
    }
    for (List<Long> part : parts(wentOffline)) {
      sendPresence(List.of(), part);
    }
    cameOnline.clear();
    wentOffline.clear();
  }

  private void sendPresence(List<Long> online, List<Long> offline) {
    PeerFrame frame = new PeerFrame.Presence(0, false, false, online, offline);
    for (ServerId peer : linked) {
      peers.send(peer, frame);
    }
  }

  @Override
  public void onTime(long nowNanos, Predicate<byte[]> propose, long roundTripNanos) {
    quotas.writePool().setRoundTrip(roundTripNanos);
    unapplied.onTime(nowNanos);
    notifier.onTime(nowNanos, publisher.isEmpty());
    guests.onTime(nowNanos, propose);
    if (!seen.isEmpty() && nowNanos - seenLoggedNanos >= SEEN_INTERVAL_NANOS) {
      for (List<Long> part : parts(seen)) {
        // The argument 0 is a placeholder for the command's timestamp, which the primary fills in.
        // If there is no primary, the accounts stay in `seen` and are proposed again after the next
        // interval.
        if (!propose.test(CommandCodec.body(new Command.Seen(0, part)))) {
          break;
        }
      }
      seenLoggedNanos = nowNanos;
    }
    if (nowNanos - refreshedNanos >= REFRESH_INTERVAL_NANOS) {
      publisher.loggedIn().forEach(client -> sessionSeen(client, client.login().orElseThrow()));
      refreshedNanos = nowNanos;
    }
    if (nowNanos - sessionsLoggedNanos >= SEEN_INTERVAL_NANOS) {
      logSessions(propose);
      endExpiredLogins();
      quotas.removeIdle();
      sessionsLoggedNanos = nowNanos;
    }
    if (nowNanos - probedNanos >= PROBE_INTERVAL_NANOS) {
      lastClusterEvent.map(SharedEvent::new).ifPresent(this::probeThrottled);
      probedNanos = nowNanos;
    }
  }

  /// Logs out connections whose token has expired, so that a client cannot extend its login by
  /// staying connected.
  private void endExpiredLogins() {
    long now = time.millis();
    long shortestMs = Math.min(tokenLifetimeMs, Account.SSO_TOKEN_LIFETIME_MS_MAX);
    for (LocalClient client : publisher.loggedIn()) {
      Login login = client.login().orElseThrow();
      long ageMs = now - login.begin();
      if (ageMs > shortestMs
          && ageMs
              > state.account(login.account()).orElseThrow().tokenLifetimeMs(tokenLifetimeMs)) {
        logOut(client);
        client
            .connection()
            .pushError(ErrorCode.NOT_LOGGED_IN, "your sign-in has expired; sign in again");
      }
    }
  }

  /// Proposes commands that record the login sessions waiting in `sessions`. Each session stays in
  /// that map until its command is applied.
  private void logSessions(Predicate<byte[]> propose) {
    List<Command.SeenSession> all = List.copyOf(sessions.values());
    for (int from = 0; from < all.size(); from += SESSIONS_PER_COMMAND) {
      List<Command.SeenSession> part =
          all.subList(from, Math.min(from + SESSIONS_PER_COMMAND, all.size()));
      if (!propose.test(CommandCodec.body(new Command.Sessions(0, part)))) {
        return;
      }
    }
  }

  private static List<List<Long>> parts(Collection<Long> accounts) {
    List<Long> all = new ArrayList<>(accounts);
    List<List<Long>> parts = new ArrayList<>();
    for (int from = 0; from < all.size(); from += ACCOUNTS_PER_FRAME) {
      parts.add(all.subList(from, Math.min(from + ACCOUNTS_PER_FRAME, all.size())));
    }
    return parts;
  }
}
