package holdfast.transport;

import holdfast.api.ServerStatus;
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

/// Keeps one link to one peer: dials, proves, waits for the end, dials again. The link is for
/// sending only. Has a platform thread, since looking up a host's address would hold a carrier of
/// the virtual ones.
///
/// A lost link alone is no evidence of the process's death. A connection refused since then is, and
/// so is another boot id; a time-out is not (DESIGN, rule 9).
final class PeerDialer {
  private static final Logger log = LoggerFactory.getLogger(PeerDialer.class);

  /// The pause between two attempts to replace a silent link, and the shortest time for each to
  /// connect.
  private static final Duration REDIAL = Duration.ofMillis(200);

  /// A server that starts has opened its peer port properly within this time.
  private static final Duration START_MAX = Duration.ofSeconds(30);

  /// The time for such an attempt to connect, in round trips: soon there may be a link again.
  private static final int CONNECT_ROUND_TRIPS = 3;

  /// A dead process's link ends at once; one that does not is no proof that it lives.
  private static final Duration INBOUND_END_MAX = Duration.ofMillis(200);

  private final PeerLinks.Settings settings;
  private final PeerLinks.PeerAddress address;
  private final PeerConnector connector;
  private final PeerLinks.Handler handler;
  private final PeerLinks.Places places;
  private final Inbound inbound;
  private final Optional<PeerDialer> before;
  private final Thread thread;
  private final Semaphore hurry = new Semaphore(0);

  private volatile boolean stopped;

  private volatile Optional<OutboundLink> link = Optional.empty();

  /// Who answered on `link`.
  private volatile Optional<PeerIdentity> linked = Optional.empty();

  private final PeerLinkLog linkLog;

  // Of the dialler's thread only.
  private Duration delay = Duration.ZERO;

  /// Waited after a link that did not last, so that a link that ends as it begins is no busy loop.
  private Duration flapDelay = Duration.ZERO;

  /// When the peer began to close connections before the handshake's end.
  private OptionalLong startingSinceNanos = OptionalLong.empty();

  /// The last address tried beside the one that is dialled.
  private Optional<PeerLinks.PeerAddress> tried = Optional.empty();

  /// Boot id of the process whose link was lost and that is not known to be alive or dead since.
  private Optional<String> missing = Optional.empty();

  /// The link that the peer dialled.
  interface Inbound {
    /// Returns the link, if there is one now.
    Optional<InboundLink> from(int peer);
  }

  /// @param before dialled the same server at another address, and has been stopped: its link's end
  ///   is to be heard first
  PeerDialer(
      PeerLinks.Settings settings,
      PeerLinks.PeerAddress address,
      Supplier<PeerIdentity> identity,
      PeerLinks.Handler handler,
      PeerLinks.Places places,
      Inbound inbound,
      Optional<PeerDialer> before) {
    this.before = before;
    this.inbound = inbound;
    this.settings = settings;
    this.address = address;
    this.connector = new PeerConnector(settings, address, identity, handler);
    this.handler = handler;
    this.places = places;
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

  /// Who answers at the peer's address, while there is a link on which something is heard. A
  /// process that ended with its machine does not close its link.
  Optional<PeerIdentity> answering() {
    return link.filter(open -> !isDoubted(open)).flatMap(_ -> linked);
  }

  /// Queues the frame on the link, for the next `flush`; false if there is none, or if it was full:
  /// then it is closed.
  boolean send(byte[] frame) {
    Optional<OutboundLink> to = link;
    return to.isPresent() && to.get().send(frame);
  }

  /// Sends what waits on the link. Never blocks.
  void flush() {
    link.ifPresent(OutboundLink::flush);
  }

  /// Dials at once if it is waiting to: there is news of the peer.
  void hurry() {
    hurry.release();
  }

  void stop() {
    stopped = true;
    hurry.release();
    link.ifPresent(open -> open.close("it is not dialled any more"));
    connector.stop();
  }

  void join() throws InterruptedException {
    thread.join();
  }

  private void dialLoop() {
    try {
      if (before.isPresent()) {
        before.get().join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return;
    }
    while (!stopped) {
      try {
        pause();
        dialOnce();
      } catch (RuntimeException | Error e) {
        delay = doubled(delay);
        log.error("the link to server {} ended by a bug", address.id(), e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }

  private void pause() throws InterruptedException {
    if (delay.isZero()) {
      hurry.drainPermits();
    } else if (hurry.tryAcquire(delay.toNanos(), TimeUnit.NANOSECONDS)) {
      hurry.drainPermits();
    }
  }

  private void dialOnce() throws InterruptedException {
    try {
      keepAll(connector.connect(settings.connectTimeout(), () -> true));
      return;
    } catch (ConnectException e) {
      startingSinceNanos = OptionalLong.empty();
      // With a time-out of our own far below the system's, this is a refusal.
      report(
          Level.INFO,
          "connection refused: its process does not run",
          new PeerLinks.NoLink(false, ServerStatus.DOWN));
      delay = doubled(delay);
      if (missing.isPresent()) {
        // What it still said stands in the link that it dialled: heard later, it would look alive.
        awaitInboundEnd();
        died();
      }
    } catch (HandshakeException e) {
      onHandshakeFailed(e);
    } catch (IOException e) {
      boolean isTimeout = e instanceof SocketTimeoutException;
      String reason = isTimeout ? "timed out: it does not answer" : String.valueOf(e.getMessage());
      report(
          Level.INFO,
          reason,
          new PeerLinks.NoLink(
              false,
              "cannot be reached at %s port %d (%s): check its machine, its firewall and the network"
                  .formatted(address.host(), address.port(), reason)));
      // A time-out was pause enough.
      delay = isTimeout ? settings.retryMin() : doubled(delay);
    }
    keepAll(
        elsewhere(places.elsewhere(address.id(), false)).or(() -> elsewhere(Optional.of(address))));
  }

  private void onHandshakeFailed(HandshakeException e) {
    boolean mayBeStarting = e.kind() == HandshakeException.Kind.POSSIBLY_STARTING;
    if (mayBeStarting && e.refused().isPresent()) {
      report(Level.INFO, e.getMessage(), new PeerLinks.NoLink(true, "is starting"));
    } else if (mayBeStarting && startsSinceShort()) {
      String state = "is starting or stopping, or runs another version of Holdfast";
      report(Level.INFO, e.getMessage(), new PeerLinks.NoLink(true, state));
    } else {
      // This failure will persist until an operator fixes it.
      String state = ServerStatus.RUNS + ", but is not linked: " + e.getMessage();
      report(Level.WARN, e.getMessage(), new PeerLinks.NoLink(true, state));
    }
    delay = doubled(delay);
    e.refused()
        .ifPresent(refused -> handler.onRefused(address.id(), refused.refusal(), refused.by()));
  }

  /// Waits, a bounded time, until everything that came on the peer's link is handed over.
  private void awaitInboundEnd() throws InterruptedException {
    Optional<InboundLink> last = inbound.from(address.id());
    if (last.isPresent() && !last.get().awaitEnd(INBOUND_END_MAX)) {
      log.debug("the link from server {} outlives its process", address.id());
    }
  }

  private void keepAll(Optional<PeerConnector.Proven> first) throws InterruptedException {
    Optional<PeerConnector.Proven> next = first;
    while (next.isPresent()) {
      next = keep(next.get());
    }
  }

  /// Looks for the peer at another address than the last one. If it proves itself there, that one
  /// is dialled from now on.
  private Optional<PeerConnector.Proven> elsewhere(Optional<PeerLinks.PeerAddress> place) {
    PeerLinks.PeerAddress before = connector.address();
    if (stopped || place.isEmpty() || place.get().equals(before)) {
      return Optional.empty();
    }
    connector.to(place.get());
    try {
      Optional<PeerConnector.Proven> found =
          connector.connect(settings.connectTimeout(), () -> true);
      linkLog.onMoved(place.get());
      return found;
    } catch (HandshakeException e) {
      e.refused()
          .ifPresent(refused -> handler.onRefused(address.id(), refused.refusal(), refused.by()));
      log.debug("no link to server {} at {}: {}", address.id(), place.get(), e.getMessage());
    } catch (IOException e) {
      log.debug("server {} is not at {}: {}", address.id(), place.get(), e.getMessage());
    }
    connector.to(before);
    return Optional.empty();
  }

  /// Whether the peer has behaved like a starting server for less than `START_MAX`.
  private boolean startsSinceShort() {
    long now = System.nanoTime();
    startingSinceNanos = OptionalLong.of(startingSinceNanos.orElse(now));
    return now - startingSinceNanos.getAsLong() < START_MAX.toNanos();
  }

  /// Announces the link and watches it until it ends. Returns the one that takes its place, if it
  /// was silent and another connection works.
  private Optional<PeerConnector.Proven> keep(PeerConnector.Proven proven)
      throws InterruptedException {
    startingSinceNanos = OptionalLong.empty();
    tried = Optional.empty();
    PeerIdentity other = proven.other();
    boolean restarted = missing.isPresent() && !missing.get().equals(other.bootId());
    if (restarted) {
      died();
    }
    missing = Optional.empty();
    long begun = System.nanoTime();
    OutboundLink opened = new OutboundLink(address.id(), other, proven.socket(), settings);
    Optional<PeerConnector.Proven> next = Optional.empty();
    try {
      link = Optional.of(opened);
      linked = Optional.of(other);
      if (stopped) {
        return next;
      }
      linkLog.onLinked(restarted, System.nanoTime());
      handler.onLinkUp(address.id(), reached(other));
      next = awaitEnd(opened);
      if (!stopped) {
        String why = opened.endReason().orElse("nothing was heard on it");
        linkLog.onEnded(why, hasLasted(begun), System.nanoTime());
      }
      return next;
    } finally {
      opened.close("it is replaced");
      missing = Optional.of(other.bootId());
      if (next.filter(to -> to.other().bootId().equals(other.bootId())).isEmpty()) {
        link = Optional.empty();
        linked = Optional.empty();
        handler.onLinkDown(address.id());
      }
      boolean lasted = hasLasted(begun);
      delay = lasted ? Duration.ZERO : flapDelay;
      flapDelay = lasted ? Duration.ZERO : doubled(flapDelay);
    }
  }

  /// The identity with the address that the peer names only if this server has reached it there.
  private PeerIdentity reached(PeerIdentity other) {
    PeerLinks.PeerAddress place = connector.address();
    boolean isThere =
        other
            .address()
            .filter(own -> own.host().equals(place.host()) && own.peerPort() == place.port())
            .isPresent();
    return isThere ? other : other.at(Optional.empty());
  }

  /// Waits until the link ends. While nothing is heard on it, dials again: after an outage of the
  /// line TCP goes on only when as much time has passed again. Whichever works first is kept.
  private Optional<PeerConnector.Proven> awaitEnd(OutboundLink opened) throws InterruptedException {
    while (true) {
      long untilDoubt = settings.silenceDoubted().toNanos() - silentNanos(opened);
      Optional<PeerLinks.PeerAddress> named = places.elsewhere(address.id(), true);
      if (!named.equals(tried)) {
        tried = named;
        Optional<PeerConnector.Proven> there = elsewhere(named);
        if (there.isPresent()) {
          return there;
        }
      }
      if (opened.awaitEnd(Math.max(untilDoubt, REDIAL.toNanos()))) {
        return Optional.empty();
      }
      Optional<PeerConnector.Proven> next =
          isDoubted(opened) || mayBeStalled(opened) ? dialBeside(opened) : Optional.empty();
      if (next.isPresent()) {
        return next;
      }
    }
  }

  private boolean isDoubted(OutboundLink open) {
    return silentNanos(open) >= settings.silenceDoubted().toNanos();
  }

  /// Whether the link may deliver nothing although signs of life come back. A peer without a link
  /// of its own cannot respond to probes.
  private boolean mayBeStalled(OutboundLink open) {
    return open.mayBeBackedOff()
        || open.isUnanswered(
            inbound
                .from(address.id())
                .map(InboundLink::respondedNanos)
                .orElseGet(System::nanoTime));
  }

  private static long silentNanos(OutboundLink open) {
    return System.nanoTime() - open.heardNanos();
  }

  private Optional<PeerConnector.Proven> dialBeside(OutboundLink silent)
      throws InterruptedException {
    long begun = System.nanoTime();
    Duration within = connector.roundTrip().multipliedBy(CONNECT_ROUND_TRIPS).plus(REDIAL);
    try {
      return connector.connectEagerly(
          within.compareTo(settings.connectTimeout()) < 0 ? within : settings.connectTimeout(),
          () -> silent.endReason().isEmpty() && places.elsewhere(address.id(), true).equals(tried),
          () -> silent.heardNanos() - begun < 0 || mayBeStalled(silent));
    } catch (ConnectException e) {
      // Its process has ended, and its machine could not say so at the time.
      silent.close("nothing is heard, and connections are refused");
    } catch (HandshakeException | IOException e) {
      log.debug("no other link to server {} yet: {}", address.id(), e.getMessage());
    }
    return Optional.empty();
  }

  private boolean hasLasted(long begunNanos) {
    return System.nanoTime() - begunNanos >= settings.retryMax().toNanos();
  }

  private void died() {
    missing = Optional.empty();
    handler.onPeerDied(address.id());
  }

  private Duration doubled(Duration before) {
    Duration next = before.isZero() ? settings.retryMin() : before.multipliedBy(2);
    return next.compareTo(settings.retryMax()) > 0 ? settings.retryMax() : next;
  }

  /// Logs why there is no link.
  private void report(Level level, String reason, PeerLinks.NoLink why) {
    if (!stopped) {
      linkLog.onFailed(level, reason, System.nanoTime());
      handler.onNoLink(address.id(), why);
    }
  }
}
