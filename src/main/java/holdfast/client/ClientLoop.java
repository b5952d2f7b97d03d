package holdfast.client;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.IndexToken;
import holdfast.api.OkPayload;
import holdfast.api.ServerAddress;
import holdfast.api.ServerEvent;
import holdfast.wire.ClientCodec;
import holdfast.wire.FrameException;
import holdfast.wire.ServerFrame;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The client's state machine: chooses the server, sends and retries requests, and delivers events.
/// It runs on a virtual thread that blocks only on its input queue. All times are `System.nanoTime`
/// values.
final class ClientLoop {
  /// Maximum number of requests in flight on a connection. A server stops reading from a connection
  /// that has 1,024 requests in flight, so this limit leaves room for PING.
  private static final int IN_FLIGHT_MAX = 1_000;

  /// A login is not retried if the server asks for a longer delay than this.
  private static final Duration LOGIN_DELAY_MAX = Duration.ofSeconds(3);

  /// Errors that are specific to one server. They cause a failover, because the request may succeed
  /// on another server.
  private static final Set<ErrorCode> FAILOVER_ERRORS =
      Set.of(ErrorCode.NO_PRIMARY, ErrorCode.BEHIND, ErrorCode.DISK_FULL, ErrorCode.SHUTTING_DOWN);

  /// Errors that say that the cluster cannot commit a write.
  private static final Set<ErrorCode> COMMIT_ERRORS =
      Set.of(ErrorCode.NO_PRIMARY, ErrorCode.TIMEOUT, ErrorCode.DISK_FULL);

  /// Maximum number of queued events. `post` blocks when the queue is full.
  private static final int INBOX_MAX = 8_192;

  /// Maximum number of events handled before timers are checked.
  private static final int BATCH_MAX = 256;

  /// If the thread wakes up late by more than this many nanoseconds, the loop assumes that the
  /// process was suspended.
  private static final long SUSPENSION_MIN = Duration.ofMillis(250).toNanos();

  /// Maximum sleep in nanoseconds.
  private static final long SLEEP_MAX = Duration.ofSeconds(60).toNanos();

  /// How often a thread that waits for room in the queue checks whether the loop has ended.
  private static final long POST_MS = 200;

  private static final Logger log = LoggerFactory.getLogger(ClientLoop.class);

  private final BlockingQueue<Event> inbox = new ArrayBlockingQueue<>(INBOX_MAX);
  private final Thread thread = Thread.ofVirtual().name("client-loop").unstarted(this::run);
  private final ClientTimeouts timeouts;
  private final Dispatcher dispatcher;
  private final KnownServers knownServers;
  private final PendingRequests requests;
  private final Session session = new Session();
  private final PreferredCluster preferred;
  private final ServerFinder finder;

  /// Events from the current connection that are held back while the client signs in to another
  /// server. If that login succeeds, they are discarded, because the new server sends them again.
  /// If it fails, they are delivered.
  private final Deque<ServerEvent> held = new ArrayDeque<>();

  private Optional<ServerConnection> current = Optional.empty();
  private Optional<Outage> outage = Optional.empty();
  private volatile Optional<ServerAddress> connectedServer = Optional.empty();
  private volatile Optional<String> applied = Optional.empty();
  private volatile boolean ended;

  /// When the client last asked the server for its applied index (see `applied`).
  private long appliedRequestedAt;

  /// When to ask the current server whether it has a primary again. Empty while it has one.
  private OptionalLong primaryPollAt = OptionalLong.empty();

  /// Whether a write has failed with one of `COMMIT_ERRORS` under this primary, and none has had an
  /// outcome since.
  private boolean writesFail;

  /// Whether STATUS reports that the primary cannot commit, or writes from before its election
  /// still wait. A primary is elected before the majority has caught up with it.
  private boolean isStalled;

  /// Written only by the loop.
  volatile Availability availability = Availability.NO_SERVER;

  ClientLoop(ClientSettings settings, ChatClient.Listener listener) {
    this.timeouts = settings.timeouts();
    this.dispatcher = new Dispatcher(listener);
    this.knownServers =
        new KnownServers(settings.servers(), timeouts, new Random(), System.nanoTime());
    Optional<Path> file = settings.serversFile();
    file.ifPresent(from -> knownServers.restore(from, settings.trust(), System.nanoTime()));
    this.requests = new PendingRequests(timeouts);
    this.preferred = new PreferredCluster(settings);
    this.finder =
        new ServerFinder(settings, knownServers, preferred, session, dispatcher, this::post);
  }

  /// See `ChatClient.token`. Thread-safe.
  Optional<String> token() {
    return session.login().map(Session.Login::token);
  }

  /// Returns the server in use. Thread-safe.
  Optional<ServerAddress> connectedServer() {
    return connectedServer;
  }

  /// Returns the `index` of a command that the current server has recently applied. New writes
  /// carry this index in their `since` field. A server remembers request IDs only for a limited
  /// time, and uses `since` to check that it would still recognize a duplicate of the write. The
  /// index outlasts a connection, so that a write made offline is rejected if its room has been
  /// replaced by another of the same name. Thread-safe.
  Optional<String> applied() {
    return applied;
  }

  /// See `ChatClient.switchCluster`. Thread-safe.
  boolean acceptOtherCluster() {
    boolean isOffered = preferred.isOtherReported();
    post(new Event.ClusterAccepted());
    return isOffered;
  }

  // ---- the thread

  void start() {
    thread.start();
  }

  /// Posts an event to the loop. Blocks while the queue is full. If the loop has ended, the event
  /// is discarded: a request in it fails, and a connection in it is closed.
  void post(Event event) {
    try {
      boolean posted = false;
      while (!posted && !ended) {
        posted = inbox.offer(event, POST_MS, TimeUnit.MILLISECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      discard(event);
      return;
    }
    if (ended) {
      discard(event);
      discardAll();
    }
  }

  /// Ends the loop and waits for its thread.
  void close() {
    post(new Event.Closed());
    try {
      thread.join();
    } catch (InterruptedException e) {
      // The interrupt may have discarded the event.
      thread.interrupt();
      Thread.currentThread().interrupt();
    }
  }

  private void run() {
    try {
      dispatcher.deliver(new Notice.Connecting(Duration.ZERO));
      finder.begin(ServerFinder.Reason.UNCONNECTED, System.nanoTime());
      boolean running = true;
      while (running) {
        running = runOnce();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      log.error("internal error: the client has stopped", e);
    } finally {
      ended = true;
      shutDown();
      dispatcher.close();
      discardAll();
    }
  }

  /// Handles timers and events once. Returns false if the client should close.
  private boolean runOnce() throws InterruptedException {
    long before = System.nanoTime();
    onTime(before);
    updateAvailability();
    long sleepNanos = untilDue(before, SLEEP_MAX);
    Event event = inbox.poll(sleepNanos, TimeUnit.NANOSECONDS);
    long now = System.nanoTime();
    if (event == null && now - before - sleepNanos > SUSPENSION_MIN) {
      resetTimeouts(now);
    }
    for (int handled = 0; event != null; handled++) {
      if (event instanceof Event.Closed) {
        return false;
      }
      on(event, now);
      event = handled < BATCH_MAX ? inbox.poll() : null;
    }
    return true;
  }

  private void discardAll() {
    for (Event event = inbox.poll(); event != null; event = inbox.poll()) {
      discard(event);
    }
  }

  private static void discard(Event event) {
    switch (event) {
      case Event.Submitted(var request) -> request.expire("the client is closed").complete();
      case Event.Connected(var link) -> link.close();
      case Event.Cancelled _,
          Event.ClusterAccepted _,
          Event.ConnectFailed _,
          Event.FrameReceived _,
          Event.Disconnected _,
          Event.Closed _ -> {}
    }
  }

  // ---- events of the loop

  private void on(Event event, long now) {
    switch (event) {
      case Event.Submitted(var request) -> requests.add(request);
      case Event.Cancelled(var request) -> {
        if (requests.find(request.number).isPresent()) {
          complete(request, request.expire("the request was cancelled"), now);
          onExpired(request, now);
        }
      }
      case Event.Connected(var link) -> finder.onOpened(link, now);
      case Event.ConnectFailed(var target, var untrusted) ->
          finder.onNotOpened(target, untrusted, now);
      case Event.FrameReceived(var link, var frame) -> onFrame(link, frame, now);
      case Event.Disconnected(var link, var why) -> {
        if (isCurrent(link)) {
          onConnectionLost(link, why, now);
        } else if (finder.has(link)) {
          finder.drop(link, now);
        }
      }
      case Event.ClusterAccepted() -> switchCluster(now);
      case Event.Closed() -> {}
    }
    afterSearching(now);
  }

  private void switchCluster(long now) {
    if (preferred.acceptOther()) {
      finder.onClusterChanged();
      current.ifPresentOrElse(
          link -> onConnectionLost(link, "the client changes clusters", now),
          () -> finder.begin(ServerFinder.Reason.UNCONNECTED, now));
    }
  }

  private void onFrame(ServerConnection link, ServerFrame frame, long now) {
    link.markAlive(now);
    if (isCurrent(link)) {
      onCurrent(link, frame, now);
    } else if (finder.has(link)) {
      finder.onFrame(link, frame, !requests.has(ClientRequest.Logout.class), now);
    } else if (frame instanceof ServerFrame.Pushed) {
      dispatcher.drop();
    }
  }

  private boolean isCurrent(ServerConnection link) {
    return current.isPresent() && current.get() == link;
  }

  /// Switches to a new connection if the search for a server has produced one.
  private void afterSearching(long now) {
    finder.takeFound().ifPresent(link -> adopt(link, now));
    if (!finder.loggingIn() && !held.isEmpty()) {
      held.forEach(this::deliver);
      held.clear();
    }
  }

  /// Makes `link` the current connection and schedules all pending requests for it.
  private void adopt(ServerConnection link, long now) {
    if (current.isPresent() && outage.isEmpty()) {
      // Only a search because of `NO_PRIMARY` begins without an outage.
      dispatcher.deliver(new Notice.Lost(current.get().server(), "the server has no primary"));
      outage = Optional.of(new Outage(current.get().server(), finder.startedAt()));
    }
    current.ifPresent(ServerConnection::close);
    current = Optional.of(link);
    primaryPollAt = OptionalLong.empty();
    onPrimary(link.knowsPrimary(), now);
    connectedServer = Optional.of(link.server());
    applied = link.applied();
    appliedRequestedAt = now;
    dropHeld();
    int retried = requests.retryAll();
    dispatcher.deliver(new Notice.Connected(link.server()));
    outage.ifPresent(o -> o.recovered(link.server(), retried));
    endOutage(now);
  }

  // ---- current connection

  private void onCurrent(ServerConnection link, ServerFrame frame, long now) {
    if (finder.searchingBecause(ServerFinder.Reason.SILENT)) {
      onRecovered(link, now);
    }
    switch (frame) {
      case ServerFrame.Ok(_, var payload) -> {
        long id = link.onResponse(frame);
        if (id == ServerConnection.PING_ID) {
          onPong(link, payload, now);
        } else if (id == ServerConnection.HELLO_ID) {
          onPolled(link, payload, now);
        }
        requests
            .find(PendingRequest.numberOf(id))
            .ifPresent(request -> onOk(link, request, request.accept(payload), now));
      }
      case ServerFrame.Error error -> {
        long id = link.onResponse(frame);
        if (isCode(error, ErrorCode.NOT_LOGGED_IN)
            && session.login().isPresent()
            && requests.has(ClientRequest.SetPassword.class)) {
          // An attempt from before a failover has revoked this login. The new password restores it.
          onConnectionLost(link, error.message(), now);
        } else if (error.id().isEmpty()) {
          onConnectionError(link, error, now);
        } else {
          requests
              .find(PendingRequest.numberOf(id))
              .ifPresent(request -> onError(link, request, id, error, now));
        }
      }
      case ServerFrame.Pushed(var event) -> onEvent(event, now);
      case ServerFrame.Unknown _ -> {}
    }
  }

  private void onPong(ServerConnection link, byte[] payload, long now) {
    try {
      ClientCodec.payload(OkPayload.Pong.class, payload).index().ifPresent(this::onApplied);
    } catch (FrameException e) {
      onConnectionLost(link, "invalid response from the server: " + e.getMessage(), now);
    }
  }

  /// Advances `applied`. A response to PING may lag behind that to a write.
  private void onApplied(String index) {
    applied = Optional.of(IndexToken.later(applied.orElse(index), index));
  }

  private void onOk(
      ServerConnection link, PendingRequest<?> request, PendingRequest.Outcome outcome, long now) {
    Optional<OkPayload> payload = outcome.payload();
    switch (request.kind) {
      case READ -> {
        if (payload.isPresent() && payload.get() instanceof OkPayload.Status status) {
          onPrimary(status.primary().isPresent(), now);
          isStalled &= requests.has(ClientRequest.Write.class);
          isStalled |= status.commitStall().isPresent();
        }
      }
      case WRITE -> {
        writesFail = false;
        isStalled = false;
        payload.ifPresent(response -> onWritten(link, request, response));
        requests.resetBackoff();
        link.target().resetFailures();
      }
      case LOGIN -> {
        if (payload.isPresent()
            && payload.get() instanceof OkPayload.LoggedIn response
            && request.request() instanceof ClientRequest.Login asked) {
          dropHeld();
          session.loggedIn(asked.password().orElse(""), response);
          preferred.onLoggedIn(response);
        }
      }
      case LOGOUT -> {
        dropHeld();
        session.loggedOut();
      }
    }
    complete(request, outcome, now);
  }

  private void onWritten(ServerConnection link, PendingRequest<?> request, OkPayload response) {
    session.wrote(request.number, response, link);
    if (request.request() instanceof ClientRequest.RoomWrite
        && response instanceof OkPayload.Written written) {
      onApplied(written.index()); // The next write may be for a room that is this new.
    }
    if (request.request() instanceof ClientRequest.SetPassword asked
        && asked.username().isEmpty()
        && response instanceof OkPayload.PasswordSet set) {
      session.passwordSet(asked.password(), set.token());
    } else if (request.request() instanceof ClientRequest.DeleteAccount) {
      dropHeld();
      session.loggedOut();
    }
  }

  private void onError(
      ServerConnection link,
      PendingRequest<?> request,
      long id,
      ServerFrame.Error error,
      long now) {
    if (request.kind == PendingRequest.Kind.WRITE && id == request.id()) {
      writesFail =
          error.retry() && (writesFail || error.code().filter(COMMIT_ERRORS::contains).isPresent());
    }
    boolean notLoggedIn = isCode(error, ErrorCode.NOT_LOGGED_IN);
    if (notLoggedIn) {
      logOut(error.message());
    }
    if (notLoggedIn && request.kind == PendingRequest.Kind.LOGOUT) {
      complete(request, request.acceptNothing(), now);
    } else if (!error.retry()) {
      if (request.request() instanceof ClientRequest.SetPassword) {
        session.passwordKept();
      }
      boolean unknown = (isCode(error, ErrorCode.FORGOTTEN) || notLoggedIn) && request.wasRetried();
      complete(request, request.reject(error, unknown), now);
    } else if (id == request.id()) { // otherwise the error belongs to an earlier attempt
      onTemporaryRejection(link, request, error, now);
    }
  }

  private void onTemporaryRejection(
      ServerConnection link, PendingRequest<?> request, ServerFrame.Error error, long now) {
    long wait = error.retryDelay(Duration.ZERO).toNanos();
    // Report a long wait to the user instead of letting the login appear to hang.
    boolean tooLong = request.kind == PendingRequest.Kind.LOGIN && wait > LOGIN_DELAY_MAX.toNanos();
    if (tooLong || (request.expires && now + wait - request.deadline >= 0)) {
      boolean unknown = request.wasRetried() || isCode(error, ErrorCode.TIMEOUT);
      complete(request, request.reject(error, unknown), now);
      onExpired(request, now);
      return;
    }
    requests.failed(request, wait, now);
    if (error.code().isPresent() && FAILOVER_ERRORS.contains(error.code().get())) {
      move(link, error.message(), now);
    } else if (requests.failsRepeatedly() && !isCode(error, ErrorCode.RATE_LIMITED)) {
      move(link, "the server keeps rejecting requests: " + error.message(), now);
    }
  }

  private static boolean isCode(ServerFrame.Error error, ErrorCode code) {
    return error.code().isPresent() && error.code().get() == code;
  }

  /// Handles an error without a request id, which concerns the connection or the login.
  private void onConnectionError(ServerConnection link, ServerFrame.Error error, long now) {
    if (isCode(error, ErrorCode.NOT_LOGGED_IN)) {
      logOut(error.message());
    } else if (isCode(error, ErrorCode.SLOW_CONSUMER)) {
      dispatcher.deliver(new Notice.SlowConsumer());
    } else if (isCode(error, ErrorCode.SHUTTING_DOWN) && !finder.searching()) {
      leave(link, error.message(), ServerFinder.Reason.LEAVE, now, now);
    } else if (error.retry()) {
      move(link, error.message(), now);
    } else {
      log.warn("error from {}: {}: {}", link.target().address(), error.name(), error.message());
    }
  }

  private void logOut(String why) {
    if (session.login().isPresent()) {
      dropHeld();
      session.loggedOut();
      dispatcher.deliver(new Notice.LoggedOut(why));
    }
  }

  private void complete(PendingRequest<?> request, PendingRequest.Outcome outcome, long now) {
    requests.remove(request);
    if (request.retriedAfterFailover && outage.isPresent()) {
      boolean counts = request.kind == PendingRequest.Kind.WRITE && !request.future.isCancelled();
      outage.get().onCompleted(counts && outcome.isUnknown());
    }
    outcome.complete();
    endOutage(now);
  }

  /// Handles a request that has expired or was cancelled. If it is a write that had been sent, the
  /// client fails over to a new connection. The old connection may have become unusable: if the
  /// server rejected the write, it rejects all later writes on that connection until it gets a
  /// retry, and the client will never send that retry.
  private void onExpired(PendingRequest<?> request, long now) {
    if (request.kind == PendingRequest.Kind.WRITE && request.wasSent() && current.isPresent()) {
      move(
          current.get(),
          "a write timed out or was cancelled, and may block later writes on this connection",
          now);
    }
  }

  // ---- pushed events

  private void onEvent(ServerEvent event, long now) {
    if (event instanceof ServerEvent.Cluster cluster) {
      knownServers.learn(cluster.servers(), now);
      onPrimary(cluster.primary().isPresent(), now);
    }
    if (event instanceof ServerEvent.Renamed renamed) {
      session.onRenamed(renamed);
    }
    if (event instanceof ServerEvent.Room room
        && session.login().filter(login -> login.username().equals(room.username())).isPresent()) {
      // Another device may have entered a new room, so `applied` is due.
      appliedRequestedAt = now - timeouts.idlePing().toNanos();
    }
    if (finder.loggingIn()) {
      held.add(event);
    } else {
      deliver(event);
    }
  }

  private void deliver(ServerEvent event) {
    if (session.deduplicator().admit(event)) {
      dispatcher.deliver(event);
    } else {
      dispatcher.drop();
    }
  }

  private void dropHeld() {
    held.forEach(_ -> dispatcher.drop());
    held.clear();
  }

  // ---- a server without a primary

  /// Records whether the current server has a primary. Without one it receives no new messages, and
  /// a client that only reads would get no error.
  private void onPrimary(boolean isKnown, long now) {
    if (isKnown) {
      preferred.withdrawOffer();
      primaryPollAt = OptionalLong.empty();
      if (finder.searchingBecause(ServerFinder.Reason.NO_PRIMARY)) {
        finder.end();
      }
    } else if (primaryPollAt.isEmpty()) {
      primaryPollAt = OptionalLong.of(now + timeouts.primaryPoll().toNanos());
    }
  }

  private void updateAvailability() {
    if (current.isEmpty() || finder.searchingBecause(ServerFinder.Reason.SILENT)) {
      availability = Availability.NO_SERVER;
    } else if (primaryPollAt.isPresent()) {
      writesFail = false;
      isStalled = requests.has(ClientRequest.Write.class);
      availability = applied.isEmpty() ? Availability.NO_CLUSTER : Availability.NO_PRIMARY;
    } else {
      availability = writesFail || isStalled ? Availability.WRITES_FAIL : Availability.AVAILABLE;
    }
  }

  /// Asks the current server for its primary when that is due. CLUSTER events are not enough,
  /// because they report only changes, and only after LOGIN.
  private void pollPrimary(ServerConnection link, long now) {
    if (primaryPollAt.isPresent() && now - primaryPollAt.getAsLong() >= 0) {
      primaryPollAt = OptionalLong.of(now + timeouts.primaryPoll().toNanos());
      if (!finder.sendHello(link, now)) {
        onConnectionLost(link, "the connection is closed, or its send queue is full", now);
      }
    }
  }

  private void onPolled(ServerConnection link, byte[] payload, long now) {
    try {
      OkPayload.Hello hello = ClientCodec.payload(OkPayload.Hello.class, payload);
      applied = applied.or(hello::index);
      boolean isKnown = hello.primary().isPresent();
      onPrimary(isKnown, now);
      if (!isKnown
          && !finder.searching()
          && !finder.searchingBecause(ServerFinder.Reason.NO_PRIMARY)) {
        finder.begin(ServerFinder.Reason.NO_PRIMARY, now);
      }
    } catch (FrameException e) {
      onConnectionLost(link, "invalid response from the server: " + e.getMessage(), now);
    }
  }

  // ---- loss of a server

  private void onConnectionLost(ServerConnection link, String why, long now) {
    link.close();
    current = Optional.empty();
    connectedServer = Optional.empty();
    if (finder.loggingIn()) {
      dropHeld();
    }
    if (finder.searching()) {
      finder.setReason(ServerFinder.Reason.UNCONNECTED);
    } else {
      leave(link, why, ServerFinder.Reason.UNCONNECTED, now, now);
    }
  }

  /// Starts searching for another server. The current connection stays open until the search
  /// succeeds, so its requests in flight may still get responses.
  private void move(ServerConnection link, String why, long now) {
    if (!finder.searching()) {
      leave(link, why, ServerFinder.Reason.MOVE, now, now);
    } else if (finder.searchingBecause(ServerFinder.Reason.SILENT)
        || finder.searchingBecause(ServerFinder.Reason.LEAVE)) {
      finder.setReason(ServerFinder.Reason.MOVE);
    }
  }

  /// Returns true if requests should still be sent to the current server. If that server is
  /// shutting down, the client keeps using it until another server is available. The client then
  /// stops sending, waits for the requests in flight to complete, and switches to the other server.
  private boolean keepsSending(long now) {
    if (!finder.searchingBecause(ServerFinder.Reason.LEAVE)) {
      return !finder.searching();
    }
    OptionalLong ready = finder.readyFor(now);
    if (ready.isEmpty()) {
      return true;
    }
    boolean done = current.map(link -> link.outstanding() == 0).orElse(true);
    if (done || ready.getAsLong() >= timeouts.pingAfter().toNanos()) {
      finder.setReason(ServerFinder.Reason.MOVE);
    }
    return false;
  }

  private void leave(
      ServerConnection link, String why, ServerFinder.Reason reason, long since, long now) {
    if (link.olderThan(timeouts.stableAfter().toNanos(), now)) {
      link.target().resetFailures();
    }
    knownServers.failed(link.target(), now);
    dispatcher.deliver(new Notice.Lost(link.server(), why));
    if (outage.isPresent()) {
      outage.get().interrupted();
    } else {
      outage = Optional.of(new Outage(link.server(), since));
    }
    finder.begin(reason, now);
  }

  private void onRecovered(ServerConnection link, long now) {
    finder.end();
    afterSearching(now);
    dispatcher.deliver(new Notice.Connected(link.server()));
    outage.ifPresent(o -> o.recovered(link.server(), 0));
    endOutage(now);
  }

  private void endOutage(long now) {
    Optional<Notice> over = outage.flatMap(o -> o.over(session, now));
    if (over.isPresent()) {
      updateAvailability();
      dispatcher.deliver(over.get());
      outage = Optional.empty();
    }
  }

  // ---- timers

  /// Handles expired timers, then sends requests.
  private void onTime(long now) {
    for (PendingRequest<?> request : requests.expired(now)) {
      String why = "no server responded within " + timeouts.requestTimeout().toSeconds() + " s";
      complete(request, request.expire(why, availability), now);
      onExpired(request, now);
    }
    List<Long> superseded = requests.retryFailed(now);
    current.ifPresent(link -> superseded.forEach(link::forget));
    if (!finder.searching() && current.isPresent()) {
      checkConnection(current.get(), now);
    }
    if (!finder.searching() && current.isPresent()) {
      pollPrimary(current.get(), now);
    }
    boolean stays = keepsSending(now);
    finder.onTime(now);
    afterSearching(now);
    if (stays || !finder.searching()) {
      send(now);
    }
  }

  private void checkConnection(ServerConnection link, long now) {
    switch (link.verdict(timeouts, now)) {
      case FINE -> {
        if (now - appliedRequestedAt >= timeouts.idlePing().toNanos()) {
          appliedRequestedAt = now;
          link.send(ServerConnection.PING_ID, ClientRequest.Ping::new, now);
        }
      }
      case PING -> {
        appliedRequestedAt = now;
        if (!link.ping(now)) {
          onConnectionLost(link, "the connection is closed, or its send queue is full", now);
        }
      }
      case SILENT ->
          leave(
              link,
              "the server does not respond to PING",
              ServerFinder.Reason.SILENT,
              link.waitingSince(),
              now);
      case STUCK ->
          move(
              link,
              "the server responds to PING, but its response to another request is overdue",
              now);
    }
  }

  /// Sends the waiting requests in order. Nothing is sent while the client searches for another
  /// server, because all pending requests are sent again when the search ends. However, if the
  /// client is searching only because the current server is shutting down, it may continue to send
  /// (see `keepsSending`).
  private void send(long now) {
    while ((!finder.searching() || finder.searchingBecause(ServerFinder.Reason.LEAVE))
        && current.isPresent()
        && current.get().outstanding() < IN_FLIGHT_MAX) {
      ServerConnection link = current.get();
      Optional<PendingRequest<?>> next = requests.takeNext();
      if (next.isEmpty()) {
        return;
      }
      PendingRequest<?> request = next.get();
      if (request.request() instanceof ClientRequest.SetPassword asked
          && asked.username().isEmpty()) {
        session.passwordRequested(asked.password());
      }
      byte[] line = request.nextLine(session.minIndex(request, link), applied);
      if (!link.send(request.id(), line, now)) {
        onConnectionLost(link, "the connection is closed, or its send queue is full", now);
      }
    }
  }

  /// Restarts the timeouts that detect a silent server, after this process was suspended. The
  /// process could not receive anything during that time, so the silence does not mean that a
  /// server has failed.
  private void resetTimeouts(long now) {
    current.ifPresent(link -> link.markAlive(now));
    finder.resetTimeouts(now);
  }

  /// Returns the nanoseconds until the next timer expires, from 0 to `limit`.
  private long untilDue(long now, long limit) {
    long next = requests.untilExpiry(now, limit);
    next = requests.untilRetry(now, next);
    next = finder.untilDue(now, next);
    if (!finder.searching() && current.isPresent()) {
      next = Math.min(next, current.get().untilVerdict(timeouts, now));
      if (primaryPollAt.isPresent()) {
        next = Math.clamp(primaryPollAt.getAsLong() - now, 0, next);
      }
    }
    return next;
  }

  /// Closes the connections and fails all pending requests.
  private void shutDown() {
    finder.end();
    current.ifPresent(ServerConnection::close);
    current = Optional.empty();
    connectedServer = Optional.empty();
    for (PendingRequest<?> request : requests.all()) {
      requests.remove(request);
      request.expire("the client is closed").complete();
    }
  }

  /// The period from the loss of a server until another one is connected and all retried requests
  /// have completed.
  private static final class Outage {
    private final ServerAddress from;
    private final long since;
    private Optional<ServerAddress> to = Optional.empty();
    private int pending;
    private int retried;
    private int unknown;

    Outage(ServerAddress from, long since) {
      this.from = from;
      this.since = since;
    }

    /// Records that the client has connected to `server`, and is sending `newlyRetried` requests
    /// again.
    void recovered(ServerAddress server, int newlyRetried) {
      to = Optional.of(server);
      pending += newlyRetried;
      retried += newlyRetried;
    }

    /// Records that the client has lost its new connection too, before the outage was over.
    void interrupted() {
      to = Optional.empty();
    }

    /// Records that a retried request has completed or expired.
    void onCompleted(boolean gaveUp) {
      pending--;
      if (gaveUp) {
        unknown++;
      }
    }

    /// Returns the notice for the user once the outage is over.
    Optional<Notice> over(Session session, long now) {
      if (pending > 0) {
        return Optional.empty();
      }
      return to.map(server ->
          new Notice.FailedOver(
              from, server, Duration.ofNanos(now - since), retried, unknown, session.takeReset()));
    }
  }

  /// An event for the loop, posted by another thread.
  sealed interface Event {
    record Submitted(PendingRequest<?> pending) implements Event {}

    /// The caller has cancelled the request.
    record Cancelled(PendingRequest<?> pending) implements Event {}

    record Connected(ServerConnection link) implements Event {}

    /// The server cannot be reached, or is not trusted.
    ///
    /// @param untrusted why the server is not trusted, if it presented an unexpected key
    record ConnectFailed(KnownServer target, Optional<String> untrusted) implements Event {}

    record FrameReceived(ServerConnection link, ServerFrame frame) implements Event {}

    record Disconnected(ServerConnection link, String why) implements Event {}

    /// The caller wants to use the other cluster that was reported.
    record ClusterAccepted() implements Event {}

    record Closed() implements Event {}
  }
}
