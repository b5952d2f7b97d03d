package holdfast.client;

import static java.util.function.Predicate.not;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.ServerAddress;
import holdfast.transport.tls.SecuredSocket;
import holdfast.transport.tls.ServerTrust;
import holdfast.wire.ClientCodec;
import holdfast.wire.FrameException;
import holdfast.wire.ServerFrame;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Searches for a server to use. It connects to several servers in parallel and sends HELLO to
/// each. It then signs in to the first one that responds and knows the primary, and keeps the other
/// connections open in case that login fails. Failed addresses are retried after a back-off. A
/// server of another cluster than the [PreferredCluster] is reported, but not used. Owned by the
/// client's loop.
final class ServerFinder {
  private static final String NOT_VALID =
      "this sign-in is no longer valid; the servers may have been restored from a backup";

  /// The reason for a search.
  enum Reason {
    /// There is no connection.
    UNCONNECTED,
    /// The current server has not responded to PING. If a frame does arrive from that server, the
    /// search ends.
    SILENT,
    /// The server's errors or behaviour suggest that another server would do better.
    MOVE,
    /// The server is shutting down but still responds. The client waits until no request is in
    /// flight before it signs in to another server.
    LEAVE,
    /// The server has no primary, so it may be cut off from a working majority. The client keeps
    /// using it, and moves only to a server that has a primary.
    NO_PRIMARY
  }

  /// The factor by which `searchNotice` is extended during the client's first search.
  private static final int FIRST_SEARCH_FACTOR = 5;

  private static final Logger log = LoggerFactory.getLogger(ServerFinder.class);

  private final ClientTimeouts timeouts;
  private final KnownServers knownServers;
  private final PreferredCluster preferred;
  private final Session session;
  private final Dispatcher dispatcher;
  private final Consumer<ClientLoop.Event> loop;
  private final ServerTrust trust;
  private final String clientName;
  private final List<ServerConnection> helloSent = new ArrayList<>();
  private final List<ServerConnection> candidates = new ArrayList<>();
  private Optional<Reason> reason = Optional.empty();

  /// The messages about untrusted servers that have been reported to the user. Each message is
  /// reported only once.
  private final Set<String> reportedTrustErrors = new HashSet<>();

  /// Name of the first cluster found. Servers of other clusters are ignored.
  private Optional<String> cluster = Optional.empty();

  /// Connections with a LOGIN in progress, oldest first.
  private final Map<ServerConnection, Attempt> logins = new LinkedHashMap<>();

  private Optional<ServerConnection> found = Optional.empty();
  private long startedAt;
  private long candidateSince;
  private long noticeAfter;

  /// A LOGIN in progress.
  ///
  /// @param login the login that is being resumed
  /// @param since the `System.nanoTime` at which the LOGIN was sent
  private record Attempt(Session.Login login, int passwordsTried, long since) {
    /// Returns the password used in this attempt. If the attempt uses the token, returns the stored
    /// password.
    String password() {
      return passwordsTried == 0 ? login.password() : login.passwords().get(passwordsTried - 1);
    }
  }

  ServerFinder(
      ClientSettings settings,
      KnownServers knownServers,
      PreferredCluster preferred,
      Session session,
      Dispatcher dispatcher,
      Consumer<ClientLoop.Event> loop) {
    this.timeouts = settings.timeouts();
    this.clientName = settings.name();
    this.knownServers = knownServers;
    this.preferred = preferred;
    this.session = session;
    this.dispatcher = dispatcher;
    this.loop = loop;
    this.trust = settings.trust();
  }

  void begin(Reason why, long now) {
    reason = Optional.of(why);
    startedAt = now;
    // During the client's first search, wait longer before reporting that the search is slow,
    // because the round-trip times are still unknown.
    noticeAfter =
        timeouts.searchNotice().multipliedBy(cluster.isEmpty() ? FIRST_SEARCH_FACTOR : 1).toNanos();
    knownServers.spread(now);
  }

  /// Returns the `System.nanoTime` at which the last search began.
  long startedAt() {
    return startedAt;
  }

  void setReason(Reason why) {
    reason = Optional.of(why);
  }

  /// Returns how long a candidate server has been available, in nanoseconds. Returns empty if there
  /// is no candidate.
  OptionalLong readyFor(long now) {
    return candidates.isEmpty() ? OptionalLong.empty() : OptionalLong.of(now - candidateSince);
  }

  /// Ends the search and closes its connections.
  void end() {
    for (ServerConnection link : links()) {
      link.close();
      link.target().attemptEnded();
    }
    helloSent.clear();
    candidates.clear();
    logins.clear();
    reason = Optional.empty();
  }

  /// Returns true if the client has given up its server, or has none. A search because of
  /// `NO_PRIMARY` does not count, because the current server stays in use.
  boolean searching() {
    return reason.isPresent() && !searchingBecause(Reason.NO_PRIMARY);
  }

  boolean searchingBecause(Reason why) {
    return reason.isPresent() && reason.get() == why;
  }

  /// Returns true if a LOGIN is in progress on a candidate server. If it succeeds, that server
  /// takes over the event stream.
  boolean loggingIn() {
    return !logins.isEmpty();
  }

  boolean has(ServerConnection link) {
    return logins.containsKey(link) || helloSent.contains(link) || candidates.contains(link);
  }

  /// If a connection has been found, ends the search and returns that connection. Later calls
  /// return empty.
  Optional<ServerConnection> takeFound() {
    Optional<ServerConnection> link = found;
    if (link.isPresent()) {
      found = Optional.empty();
      logins.remove(link.get());
      link.get().target().attemptEnded();
      end();
    }
    return link;
  }

  /// Opens a connection. Blocks, so it runs on a thread of its own.
  private ClientLoop.Event dial(KnownServer target) {
    try {
      SecuredSocket socket =
          DirectClient.connect(target.address(), trust, timeouts.connectTimeout());
      return new ClientLoop.Event.Connected(
          new ServerConnection(target, socket, dispatcher.eventPermits()));
    } catch (ServerTrust.UntrustedException | ServerTrust.NoClusterException e) {
      return new ClientLoop.Event.ConnectFailed(target, Optional.of(e.getMessage()));
    } catch (IOException e) {
      log.debug("cannot connect to {}: {}", target.address(), e.toString());
      return new ClientLoop.Event.ConnectFailed(target, Optional.empty());
    }
  }

  void onOpened(ServerConnection link, long now) {
    if (reason.isEmpty()) {
      link.close();
      link.target().attemptEnded();
      return;
    }
    helloSent.add(link);
    link.read(loop);
    if (!sendHello(link, now)) {
      drop(link, now);
    }
  }

  /// Sends HELLO. Returns false if the connection is closed or its queue is full.
  boolean sendHello(ServerConnection link, long now) {
    return link.send(
        ServerConnection.HELLO_ID,
        header ->
            new ClientRequest.Hello(
                header, Optional.of(clientName), Optional.of(timeouts.silenceMaxMs())),
        now);
  }

  void onNotOpened(KnownServer target, Optional<String> untrusted, long now) {
    untrusted.ifPresent(this::reportUntrusted);
    target.setRunsOwnCluster(false);
    target.attemptEnded();
    knownServers.failed(target, now);
  }

  private void reportUntrusted(String why) {
    if (reportedTrustErrors.add(why)) {
      dispatcher.deliver(new Notice.Untrusted(why));
    }
  }

  /// Closes a connection that this search opened, because it has ended or cannot be used.
  void drop(ServerConnection link, long now) {
    link.close();
    link.target().attemptEnded();
    knownServers.failed(link.target(), now);
    helloSent.remove(link);
    candidates.remove(link);
    if (logins.remove(link) != null) {
      choose(now);
    }
  }

  /// @param mayUsePassword whether to use the password if the token is rejected; false while the
  ///   user is signing out
  void onFrame(ServerConnection link, ServerFrame frame, boolean mayUsePassword, long now) {
    switch (frame) {
      case ServerFrame.Ok(_, var payload) -> {
        long id = link.onResponse(frame);
        Attempt attempt = logins.get(link);
        if (id == ServerConnection.HELLO_ID) {
          onHello(link, payload, now);
        } else if (id == ServerConnection.LOGIN_ID && attempt != null) {
          onLoggedIn(link, attempt, payload, now);
        }
      }
      case ServerFrame.Error error -> {
        boolean login = link.onResponse(frame) == ServerConnection.LOGIN_ID && !error.retry();
        Attempt attempt = logins.get(link);
        if (login && attempt != null) {
          onLoginRejected(link, attempt, error.message(), mayUsePassword, now);
        } else {
          drop(link, now);
          link.target().notBefore(now + error.retryDelay(Duration.ZERO).toNanos());
          boolean rejectsPlain = error.code().equals(Optional.of(ErrorCode.TLS_REQUIRED));
          if (rejectsPlain && !trust.encryptFromNowOn(link.target().address().toString())) {
            reportUntrusted(error.message());
          }
        }
      }
      case ServerFrame.Pushed _ -> dispatcher.drop();
      case ServerFrame.Unknown _ -> {}
    }
  }

  private void onHello(ServerConnection link, byte[] payload, long now) {
    OkPayload.Hello hello;
    try {
      hello = ClientCodec.payload(OkPayload.Hello.class, payload);
    } catch (FrameException e) {
      drop(link, now);
      return;
    }
    if (cluster.isPresent() && !cluster.get().equals(hello.cluster())) {
      log.warn(
          "ignoring the server at {}, because it belongs to another cluster ({})",
          link.target().address(),
          hello.cluster());
      drop(link, now);
      return;
    }
    HostPort address = link.target().address();
    ServerAddress itself =
        hello.servers().stream()
            .filter(server -> server.serverId().equals(hello.serverId()))
            .findFirst()
            .orElseGet(() -> new ServerAddress(hello.serverId(), address.host(), address.port()));
    link.onHello(itself, hello);
    preferred.onHello(link);
    if (!preferred.isOther(link)) {
      cluster = Optional.of(hello.cluster());
      knownServers.learn(hello.servers(), now);
    } else if (preferred.isOtherReported()) {
      preferred.offer(link, knownServers.hasOwnCluster()).ifPresent(dispatcher::deliver);
      drop(link, now);
      return;
    }
    if (searchingBecause(Reason.NO_PRIMARY) && !link.knowsPrimary()) {
      drop(link, now);
      link.target().notBefore(now + timeouts.primaryPoll().toNanos());
      return;
    }
    helloSent.remove(link);
    if (candidates.isEmpty()) {
      candidateSince = now;
    }
    candidates.add(link);
    choose(now);
  }

  /// Ends the search, and forgets the cluster's name, because the client changes clusters.
  void onClusterChanged() {
    cluster = Optional.empty();
    end();
  }

  /// Starts a LOGIN on the best candidate server, unless an earlier LOGIN is in progress and is not
  /// overdue yet.
  private void choose(long now) {
    if (candidates.isEmpty() || searchingBecause(Reason.LEAVE) || untilChoice(now) > 0) {
      return;
    }
    ServerConnection best =
        Collections.min(
            candidates,
            Comparator.comparing((ServerConnection link) -> !link.knowsPrimary())
                .thenComparing(preferred::isOther));
    boolean isIdeal = best.knowsPrimary() && !preferred.isOther(best);
    boolean isDue = now - candidateSince >= grace().toNanos();
    if (isDue && preferred.isOther(best)) {
      preferred.offer(best, knownServers.hasOwnCluster()).ifPresent(dispatcher::deliver);
      candidates.stream().filter(preferred::isOther).toList().forEach(link -> drop(link, now));
    } else if (isIdeal || isDue) {
      logIn(best, now);
    } else if (best.knowsPrimary()) {
      // The preferred cluster may be electing a primary, so its servers are asked again.
      List<ServerConnection> electing =
          candidates.stream().filter(not(preferred::isOther)).toList();
      electing.forEach(link -> drop(link, now));
    }
  }

  /// Returns how long the candidates wait for a server of the preferred cluster that knows the
  /// primary.
  private Duration grace() {
    boolean isSignedIn = session.login().isPresent();
    List<ServerConnection> others = candidates.stream().filter(preferred::isOther).toList();
    if (others.size() >= knownServers.size()) {
      return timeouts.grace(); // No address is left to wait for.
    }
    if (others.size() == candidates.size()
        || others.stream().anyMatch(ServerConnection::knowsPrimary)) {
      return timeouts.otherClusterGrace(isSignedIn);
    }
    // Before a sign-in without a primary, give every address time to respond.
    return preferred.isKnown() && !isSignedIn ? timeouts.searchNotice() : timeouts.grace();
  }

  /// Returns the nanoseconds until all LOGINs in progress are overdue. After that, another server
  /// may be tried. A LOGIN can be slow because the server delays its response until it has caught
  /// up with the events that this client has already seen.
  private long untilChoice(long now) {
    return logins.entrySet().stream()
        .mapToLong(login ->
            login.getValue().since() + login.getKey().timeoutNanos(timeouts.pingAfter()) - now)
        .max()
        .orElse(0);
  }

  private void logIn(ServerConnection link, long now) {
    candidates.remove(link);
    if (session.login().isEmpty()) {
      found = Optional.of(link);
      return;
    }
    Session.Login login = session.login().get();
    logins.put(link, new Attempt(login, 0, now));
    if (!link.send(ServerConnection.LOGIN_ID, session.byToken(login), now)) {
      drop(link, now);
    }
  }

  private void onLoggedIn(ServerConnection link, Attempt attempt, byte[] payload, long now) {
    if (!session.login().equals(Optional.of(attempt.login()))) {
      drop(link, now); // the user has signed in or out on the current connection meanwhile
      return;
    }
    try {
      OkPayload.LoggedIn reply = ClientCodec.payload(OkPayload.LoggedIn.class, payload);
      session.resumed(attempt.login(), attempt.password(), reply);
      preferred.onLoggedIn(reply);
      if (reply.reset()) {
        dispatcher.deliver(new Notice.Reset());
      }
      found = Optional.of(link);
    } catch (FrameException e) {
      drop(link, now);
    }
  }

  private void onLoginRejected(
      ServerConnection link, Attempt attempt, String why, boolean mayUsePassword, long now) {
    Session.Login login = attempt.login();
    if (!session.login().equals(Optional.of(login))) {
      drop(link, now);
    } else if (mayUsePassword && attempt.passwordsTried() < login.passwords().size()) {
      Attempt next = new Attempt(login, attempt.passwordsTried() + 1, now);
      logins.put(link, next);
      if (!link.send(ServerConnection.LOGIN_ID, session.byPassword(login, next.password()), now)) {
        drop(link, now);
      }
    } else {
      session.loggedOut();
      // The server's message says that the name or password is wrong. That would be misleading if
      // the client tried only its token, so a different message is shown in that case.
      boolean onlyToken = mayUsePassword && attempt.passwordsTried() == 0;
      dispatcher.deliver(new Notice.LoggedOut(onlyToken ? NOT_VALID : why));
      found = Optional.of(link);
    }
  }

  private List<ServerConnection> links() {
    List<ServerConnection> links = new ArrayList<>(helloSent);
    links.addAll(candidates);
    links.addAll(logins.keySet());
    return links;
  }

  /// Handles expired timers: connection attempts, silence, logins and notices.
  void onTime(long now) {
    if (reason.isEmpty()) {
      return;
    }
    for (ServerConnection link : links()) {
      switch (link.verdict(timeouts, now)) {
        case FINE -> {}
        case PING -> {
          if (!link.ping(now)) {
            drop(link, now);
          }
        }
        case SILENT, STUCK -> drop(link, now);
      }
    }
    for (KnownServer target : knownServers.due(now)) {
      target.attemptBegan();
      Thread.ofVirtual()
          .name("client-dialler-" + target.address())
          .start(() -> loop.accept(dial(target)));
    }
    choose(now);
    if (searching() && now - startedAt >= noticeAfter) {
      while (now - startedAt >= noticeAfter) {
        noticeAfter *= 2;
      }
      dispatcher.deliver(new Notice.Connecting(Duration.ofNanos(now - startedAt)));
    }
  }

  /// Restarts the silence timeouts after this process was suspended.
  void resetTimeouts(long now) {
    links().forEach(link -> link.markAlive(now));
  }

  /// Returns the nanoseconds until the next timer expires, from 0 to `limit`.
  long untilDue(long now, long limit) {
    if (reason.isEmpty()) {
      return limit;
    }
    long next = searching() ? Math.clamp(startedAt + noticeAfter - now, 0, limit) : limit;
    next = knownServers.untilDue(now, next);
    if (!candidates.isEmpty()) {
      boolean leaving = searchingBecause(Reason.LEAVE);
      long waitNanos = (leaving ? timeouts.pingAfter() : grace()).toNanos();
      long grace = candidateSince + waitNanos - now;
      next = Math.min(next, Math.max(0, Math.max(grace, untilChoice(now))));
    }
    for (ServerConnection link : links()) {
      next = Math.min(next, link.untilVerdict(timeouts, now));
    }
    return next;
  }
}
