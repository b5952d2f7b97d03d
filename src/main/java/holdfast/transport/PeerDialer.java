package holdfast.transport;

import holdfast.api.NoLink;
import holdfast.util.ProcessEnd;
import holdfast.wire.peer.PeerIdentity;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/// Maintains the outbound link to one peer: dials, authenticates, waits for the link to end, and
/// dials again. Runs on a platform thread, because a DNS lookup would block the carrier of a
/// virtual thread.
///
/// A lost link alone does not prove that the peer's process has exited, and neither does a
/// connection timeout. The exit is proven only if a new connection is refused, or if a new
/// connection reaches a process with a different boot id (DESIGN, rule 9).
final class PeerDialer {
  private static final Logger log = LoggerFactory.getLogger(PeerDialer.class);

  /// The interval between attempts to replace a silent link, which is a link on which liveness
  /// signals have stopped arriving. It is also the minimum connect timeout of those attempts.
  private static final Duration REDIAL_INTERVAL = Duration.ofMillis(200);

  /// How long a peer may keep closing connections during the handshake before a warning is logged.
  /// The warning is delayed because a server normally closes connections in this way while it is
  /// starting.
  private static final Duration STARTUP_TIMEOUT = Duration.ofSeconds(30);

  /// The connect timeout for replacing a silent link is `REDIAL_INTERVAL` plus this many round-trip
  /// times. The timeout is short so that a new attempt starts soon after the network recovers.
  private static final int CONNECT_ROUND_TRIPS = 3;

  /// How long to wait for the inbound link to end after the peer's process has exited. The link
  /// normally ends at once. If it stays open, the exit is reported anyway, because an open link
  /// does not prove that the peer is alive.
  private static final Duration INBOUND_END_TIMEOUT = Duration.ofMillis(200);

  private final PeerLinks.Settings settings;
  private final PeerLinks.PeerAddress address;
  private final PeerConnector connector;
  private final PeerLinks.Handler handler;
  private final PeerLinks.AlternateAddresses alternates;
  private final Inbound inbound;
  private final Optional<PeerDialer> predecessor;
  private final Thread thread;
  private final Semaphore wakeUp = new Semaphore(0);

  private volatile boolean stopped;

  private volatile Optional<OutboundLink> link = Optional.empty();

  /// The identity of the peer on `link`.
  private volatile Optional<PeerIdentity> linked = Optional.empty();

  private final PeerLinkLog linkLog;

  // Owned by the dialer's thread.
  private int failures;

  /// The number of consecutive short-lived links. They count as failures, so that a flapping link
  /// does not cause a busy loop.
  private int flaps;

  /// When the peer started to close connections in the middle of the handshake.
  private OptionalLong startingSinceNanos = OptionalLong.empty();

  /// The alternate address that was tried last.
  private Optional<PeerLinks.PeerAddress> lastAlternate = Optional.empty();

  /// The peer's boot id at the time its link was lost. Cleared once this dialer has found out
  /// whether the process with that boot id is still running.
  private Optional<String> lostBootId = Optional.empty();

  /// Looks up inbound links, which are the links that peers have dialed to this server.
  interface Inbound {
    /// Returns the link from `peer`, if there is one.
    Optional<InboundLink> from(int peer);
  }

  /// @param predecessor the peer's previous dialer, which is stopped. The new dialer waits for it
  ///   to finish, so that the end of the old link is reported before any new link.
  PeerDialer(
      PeerLinks.Settings settings,
      PeerLinks.PeerAddress address,
      Supplier<PeerIdentity> identity,
      PeerLinks.Handler handler,
      PeerLinks.AlternateAddresses alternates,
      Inbound inbound,
      Optional<PeerDialer> predecessor) {
    this.predecessor = predecessor;
    this.inbound = inbound;
    this.settings = settings;
    this.address = address;
    this.connector = new PeerConnector(settings, address, identity, handler);
    this.handler = handler;
    this.alternates = alternates;
    this.linkLog = new PeerLinkLog(address, System.nanoTime());
    thread =
        ProcessEnd.criticalThread("peer-" + address.id() + "-dialer")
            .daemon(true)
            .unstarted(this::dialLoop);
  }

  void start() {
    thread.start();
  }

  PeerLinks.PeerAddress address() {
    return address;
  }

  /// Returns the identity of the peer while its link is open and not silent. An open link is not
  /// enough: a machine that crashes does not close its connections.
  Optional<PeerIdentity> respondingPeer() {
    return link.filter(open -> !isSuspected(open)).flatMap(_ -> linked);
  }

  /// Queues a frame for the next `flush`. Returns false if there is no link, or if its queue is
  /// full, which closes the link.
  boolean send(byte[] frame) {
    Optional<OutboundLink> to = link;
    return to.isPresent() && to.get().send(frame);
  }

  /// Starts writing the queued frames. Never blocks.
  void flush() {
    link.ifPresent(OutboundLink::flush);
  }

  /// Skips the current back-off, because the peer's state may have changed.
  void wakeUp() {
    wakeUp.release();
  }

  void stop() {
    stopped = true;
    wakeUp.release();
    link.ifPresent(open -> open.close("the dialer was stopped"));
    connector.stop();
  }

  boolean hasEnded() {
    return !thread.isAlive();
  }

  void join() throws InterruptedException {
    thread.join();
  }

  private void dialLoop() {
    try {
      if (predecessor.isPresent()) {
        predecessor.get().join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return;
    }
    while (!stopped) {
      try {
        awaitBackoff();
        dialOnce();
      } catch (RuntimeException | Error e) {
        failures++;
        log.error("internal error: closed the link to server {}", address.id(), e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }

  private void awaitBackoff() throws InterruptedException {
    // An exiting process may close its listening socket last, and so reset the first new
    // connection.
    // Only the second attempt then proves the exit, and an election waits for that proof.
    if (failures == 0 || (failures == 1 && lostBootId.isPresent())) {
      wakeUp.drainPermits();
    } else if (wakeUp.tryAcquire(
        settings.retry().after(failures).toNanos(), TimeUnit.NANOSECONDS)) {
      wakeUp.drainPermits();
    }
  }

  private void dialOnce() throws InterruptedException {
    try {
      monitorAll(connector.connect(settings.connectTimeout(), () -> true));
      return;
    } catch (ConnectException e) {
      startingSinceNanos = OptionalLong.empty();
      // A `ConnectException` can also mean that the kernel timed out. Our connect timeout expires
      // long before the kernel's, so here it always means "connection refused".
      report(Level.INFO, "connection refused: the peer's process is not running", NoLink.DOWN);
      failures++;
      if (lostBootId.isPresent()) {
        // Deliver the peer's remaining frames before reporting its exit. A frame delivered
        // afterwards would make the peer appear alive again.
        awaitInboundEnd();
        reportDeath();
      }
    } catch (HandshakeException e) {
      onHandshakeFailed(e);
    } catch (IOException e) {
      boolean isTimeout = e instanceof SocketTimeoutException;
      String reason = isTimeout ? "connection timed out" : String.valueOf(e.getMessage());
      report(
          Level.INFO,
          reason,
          new NoLink(
              NoLink.Cause.UNREACHABLE,
              "cannot be reached at %s port %d (%s): check its machine, its firewall and the network"
                  .formatted(address.host(), address.port(), reason)));
      // If the attempt timed out, the timeout has already acted as a back-off, so retry soon.
      failures = isTimeout ? 1 : failures + 1;
    }
    monitorAll(
        tryAlternate(alternates.alternate(address.id(), false))
            .or(() -> tryAlternate(Optional.of(address))));
  }

  private void onHandshakeFailed(HandshakeException e) {
    e.rejected()
        .ifPresent(
            rejected -> handler.onRejected(address.id(), rejected.rejection(), rejected.by()));
    boolean mayBeStarting = e.kind() == HandshakeException.Kind.POSSIBLY_STARTING;
    if (mayBeStarting && e.rejected().isPresent()) {
      report(Level.INFO, e.getMessage(), new NoLink(NoLink.Cause.STARTING, "is starting"));
    } else if (mayBeStarting && isWithinStartupTimeout()) {
      String state = "is starting or stopping, or runs another version of Holdfast";
      report(Level.INFO, e.getMessage(), new NoLink(NoLink.Cause.STARTING, state));
    } else {
      // This failure will persist until an operator fixes it.
      String state = "runs, but is not linked: " + e.getMessage();
      report(Level.WARN, e.getMessage(), new NoLink(NoLink.Cause.MISCONFIGURED, state));
    }
    failures++;
  }

  /// Waits briefly until all frames on the peer's inbound link have been delivered.
  private void awaitInboundEnd() throws InterruptedException {
    Optional<InboundLink> last = inbound.from(address.id());
    if (last.isPresent() && !last.get().awaitEnd(INBOUND_END_TIMEOUT)) {
      log.debug(
          "the link from server {} is still open although its process has exited", address.id());
    }
  }

  private void monitorAll(Optional<PeerConnector.Connection> first) throws InterruptedException {
    Optional<PeerConnector.Connection> next = first;
    while (next.isPresent()) {
      next = monitor(next.get());
    }
  }

  /// Tries to reach the peer at an alternate address. If the peer authenticates there, that address
  /// is dialed from now on.
  private Optional<PeerConnector.Connection> tryAlternate(
      Optional<PeerLinks.PeerAddress> candidate) {
    PeerLinks.PeerAddress before = connector.address();
    if (stopped || candidate.isEmpty() || candidate.get().equals(before)) {
      return Optional.empty();
    }
    connector.setAddress(candidate.get());
    try {
      Optional<PeerConnector.Connection> found =
          connector.connect(settings.connectTimeout(), () -> true);
      linkLog.onMoved(candidate.get());
      return found;
    } catch (HandshakeException e) {
      e.rejected()
          .ifPresent(
              rejected -> handler.onRejected(address.id(), rejected.rejection(), rejected.by()));
      log.debug("no link to server {} at {}: {}", address.id(), candidate.get(), e.getMessage());
    } catch (IOException e) {
      log.debug("cannot reach server {} at {}: {}", address.id(), candidate.get(), e.getMessage());
    }
    connector.setAddress(before);
    return Optional.empty();
  }

  /// Called when the peer behaves as if it were starting. Returns whether less than
  /// `STARTUP_TIMEOUT` has passed since it began to behave that way.
  private boolean isWithinStartupTimeout() {
    long now = System.nanoTime();
    startingSinceNanos = OptionalLong.of(startingSinceNanos.orElse(now));
    return now - startingSinceNanos.getAsLong() < STARTUP_TIMEOUT.toNanos();
  }

  /// Reports the link as up and monitors it until it ends. If the link went silent and the peer was
  /// dialed again successfully, returns the new connection.
  private Optional<PeerConnector.Connection> monitor(PeerConnector.Connection connection)
      throws InterruptedException {
    startingSinceNanos = OptionalLong.empty();
    lastAlternate = Optional.empty();
    PeerIdentity other = connection.other();
    boolean restarted = lostBootId.isPresent() && !lostBootId.get().equals(other.bootId());
    if (restarted) {
      reportDeath();
    }
    lostBootId = Optional.empty();
    long startNanos = System.nanoTime();
    OutboundLink opened = new OutboundLink(address.id(), connection.socket(), settings);
    Optional<PeerConnector.Connection> next = Optional.empty();
    try {
      link = Optional.of(opened);
      linked = Optional.of(other);
      if (stopped) {
        return next;
      }
      linkLog.onLinked(restarted, System.nanoTime());
      handler.onLinkUp(address.id(), withVerifiedAddress(other));
      next = awaitEnd(opened);
      if (!stopped) {
        String why = opened.endReason().orElse("the peer stopped responding");
        linkLog.onEnded(why, hasLasted(startNanos), System.nanoTime());
      }
      return next;
    } finally {
      opened.close("replaced by a new connection");
      lostBootId = Optional.of(other.bootId());
      if (next.filter(to -> to.other().bootId().equals(other.bootId())).isEmpty()) {
        link = Optional.empty();
        linked = Optional.empty();
        handler.onLinkDown(address.id());
      }
      boolean lasted = hasLasted(startNanos);
      failures = lasted ? 0 : flaps;
      flaps = lasted ? 0 : flaps + 1;
    }
  }

  /// Returns the peer's identity. The address that the peer advertises in it is kept only if this
  /// server has just reached the peer at that address. Otherwise the address is removed.
  private PeerIdentity withVerifiedAddress(PeerIdentity other) {
    PeerLinks.PeerAddress candidate = connector.address();
    boolean isThere =
        other
            .address()
            .filter(
                own -> own.host().equals(candidate.host()) && own.peerPort() == candidate.port())
            .isPresent();
    return isThere ? other : other.at(Optional.empty());
  }

  /// Waits until the link ends or is replaced by a new connection, which is then returned. While
  /// the link is silent, this method dials the peer again, because waiting for TCP's exponential
  /// back-off can double the length of an outage. If the old link recovers before a new connection
  /// succeeds, the old link is kept.
  private Optional<PeerConnector.Connection> awaitEnd(OutboundLink opened)
      throws InterruptedException {
    while (true) {
      long untilSuspected = settings.suspectAfter().toNanos() - silentNanos(opened);
      Optional<PeerLinks.PeerAddress> advertised = alternates.alternate(address.id(), true);
      if (!advertised.equals(lastAlternate)) {
        lastAlternate = advertised;
        Optional<PeerConnector.Connection> there = tryAlternate(advertised);
        if (there.isPresent()) {
          return there;
        }
      }
      if (opened.awaitEnd(Math.max(untilSuspected, REDIAL_INTERVAL.toNanos()))) {
        return Optional.empty();
      }
      Optional<PeerConnector.Connection> next =
          isSuspected(opened) || opened.mayBeBackedOff()
              ? dialReplacement(opened)
              : Optional.empty();
      if (next.isPresent()) {
        return next;
      }
    }
  }

  private boolean isSuspected(OutboundLink open) {
    return silentNanos(open) >= settings.suspectAfter().toNanos();
  }

  private static long silentNanos(OutboundLink open) {
    return System.nanoTime() - open.lastSignalNanos();
  }

  private Optional<PeerConnector.Connection> dialReplacement(OutboundLink silent)
      throws InterruptedException {
    long startNanos = System.nanoTime();
    Duration timeout =
        connector.roundTrip().multipliedBy(CONNECT_ROUND_TRIPS).plus(REDIAL_INTERVAL);
    try {
      return connector.connectEagerly(
          timeout.compareTo(settings.connectTimeout()) < 0 ? timeout : settings.connectTimeout(),
          () ->
              silent.endReason().isEmpty()
                  && alternates.alternate(address.id(), true).equals(lastAlternate),
          () -> silent.lastSignalNanos() - startNanos < 0 || silent.mayBeBackedOff());
    } catch (ConnectException e) {
      // The peer's process has exited. The old link still looks open, because the packet that
      // closed it was lost in a network outage.
      silent.close("the peer stopped responding, and refuses new connections");
    } catch (HandshakeException | IOException e) {
      log.debug("cannot replace the link to server {} yet: {}", address.id(), e.getMessage());
    }
    return Optional.empty();
  }

  private boolean hasLasted(long startNanos) {
    return System.nanoTime() - startNanos >= settings.retry().max().toNanos();
  }

  private void reportDeath() {
    lostBootId = Optional.empty();
    handler.onPeerDied(address.id());
  }

  /// Logs why there is no link, and notifies the handler.
  private void report(Level level, String reason, NoLink why) {
    if (!stopped) {
      linkLog.onFailed(level, reason, System.nanoTime());
      handler.onNoLink(address.id(), why);
    }
  }
}
