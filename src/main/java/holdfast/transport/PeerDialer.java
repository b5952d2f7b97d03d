package holdfast.transport;

import holdfast.api.ServerStatus;
import holdfast.transport.Handshake.HandshakeException;
import holdfast.transport.budget.ConnectionBudget;
import holdfast.transport.tls.SocketStream;
import holdfast.transport.tls.SocketStream.PlainStream;
import holdfast.util.Durations;
import holdfast.util.ProcessEnd;
import holdfast.wire.peer.PeerIdentity;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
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

  /// The time for such an attempt to connect, in round trips: soon there may be a line again.
  private static final int CONNECT_ROUND_TRIPS = 3;

  private final PeerLinks.Settings settings;
  private final PeerLinks.PeerAddress address;
  private final PeerConnector connector;
  private final PeerLinks.Handler handler;
  private final PeerLinks.Places places;
  private final LastWords lastWords;
  private final IoThreads io;
  private final Optional<PeerDialer> before;
  private final Thread thread;
  private final Semaphore hurry = new Semaphore(0);

  private volatile boolean stopped;

  /// When something came back on the link last.
  private volatile long heardNanos;

  private volatile Optional<LineChannel> link = Optional.empty();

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
  interface LastWords {
    /// Waits, a bounded time, until everything that came on it is handed over.
    void awaitEnd(int peer) throws InterruptedException;
  }

  /// @param before dialled the same server at another address, and has been stopped: its link's end
  ///   is to be heard first
  PeerDialer(
      PeerLinks.Settings settings,
      PeerLinks.PeerAddress address,
      Supplier<PeerIdentity> identity,
      PeerLinks.Handler handler,
      PeerLinks.Places places,
      LastWords lastWords,
      IoThreads io,
      Optional<PeerDialer> before) {
    this.before = before;
    this.lastWords = lastWords;
    this.io = io;
    this.settings = settings;
    this.address = address;
    this.connector = new PeerConnector(settings, address, identity, handler);
    this.handler = handler;
    this.places = places;
    this.linkLog = new PeerLinkLog(address, System.nanoTime());
    thread =
        ProcessEnd.vitalThread("peer-" + address.id() + "-dialer")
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
    return linked.filter(_ -> silentNanos() < settings.silenceDoubted().toNanos());
  }

  /// Queues the frame on the link, for the next `flush`; false if there is none, or if it was full:
  /// then it is closed.
  boolean send(byte[] frame) {
    Optional<LineChannel> to = link;
    if (to.isEmpty()) {
      return false;
    }
    if (to.get().send(frame)) {
      return true;
    }
    // Leaving one frame out would break the order of those that count on it.
    to.get().close();
    return false;
  }

  /// Sends what waits on the link. Never blocks.
  void flush() {
    link.ifPresent(LineChannel::flush);
  }

  /// Dials at once if it is waiting to: there is news of the peer.
  void hurry() {
    hurry.release();
  }

  void stop() {
    stopped = true;
    hurry.release();
    link.ifPresent(LineChannel::close);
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
        lastWords.awaitEnd(address.id());
        died();
      }
    } catch (HandshakeException e) {
      boolean isStarting = e.mayBeStarting() && (e.refused().isPresent() || startsSinceShort());
      // Anything else does not mend itself.
      report(
          isStarting ? Level.INFO : Level.WARN,
          e.getMessage(),
          new PeerLinks.NoLink(
              true,
              !isStarting
                  ? ServerStatus.RUNS + ", but is not linked: " + e.getMessage()
                  : e.refused().isPresent()
                      ? "is starting"
                      : "is starting or stopping, or runs another version of Holdfast"));
      delay = doubled(delay);
      e.refused()
          .ifPresent(refused -> handler.onRefused(address.id(), refused.refusal(), refused.by()));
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
    try {
      Optional<PeerConnector.Proven> found = elsewhere(places.elsewhere(address.id(), false));
      keepAll(found.isPresent() ? found : elsewhere(Optional.of(address)));
    } catch (IOException e) {
      log.debug("the link to server {} could not be opened: {}", address.id(), e.getMessage());
    }
  }

  private void keepAll(Optional<PeerConnector.Proven> first)
      throws IOException, InterruptedException {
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
      throws IOException, InterruptedException {
    startingSinceNanos = OptionalLong.empty();
    tried = Optional.empty();
    PeerIdentity other = proven.other();
    boolean restarted = missing.isPresent() && !missing.get().equals(other.bootId());
    if (restarted) {
      died();
    }
    missing = Optional.empty();
    long begun = System.nanoTime();
    CompletableFuture<String> end = new CompletableFuture<>();
    LineChannel opened = open(proven.stream(), end);
    Optional<PeerConnector.Proven> next = Optional.empty();
    try {
      link = Optional.of(opened);
      linked = Optional.of(other);
      if (stopped) {
        return next;
      }
      linkLog.onLinked(restarted, System.nanoTime());
      handler.onLinkUp(address.id(), reached(other));
      next = awaitEnd(opened, end);
      if (!stopped) {
        String why = next.isPresent() ? "nothing was heard on it" : end.join();
        linkLog.onEnded(why, hasLasted(begun), System.nanoTime());
      }
      return next;
    } finally {
      opened.close();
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

  private LineChannel open(SocketStream stream, CompletableFuture<String> end) throws IOException {
    try {
      heardNanos = System.nanoTime();
      return io.open(stream, lineSettings(), line -> new Watch(line, end));
    } catch (IOException e) {
      Connection.closeQuietly(stream.channel().socket());
      throw e;
    }
  }

  /// Waits until the link ends. While nothing is heard on it, dials anew: after an outage of the
  /// line TCP goes on only when as much time has passed again. Whichever works first is kept.
  private Optional<PeerConnector.Proven> awaitEnd(LineChannel opened, CompletableFuture<String> end)
      throws InterruptedException {
    while (true) {
      long untilDoubt = settings.silenceDoubted().toNanos() - silentNanos();
      Optional<PeerLinks.PeerAddress> named = places.elsewhere(address.id(), true);
      if (!named.equals(tried)) {
        tried = named;
        Optional<PeerConnector.Proven> there = elsewhere(named);
        if (there.isPresent()) {
          return there;
        }
      }
      try {
        end.get(Math.max(untilDoubt, REDIAL.toNanos()), TimeUnit.NANOSECONDS);
        return Optional.empty();
      } catch (TimeoutException e) {
        if (silentNanos() >= settings.silenceDoubted().toNanos()) {
          Optional<PeerConnector.Proven> next = dialBeside(opened);
          if (next.isPresent()) {
            return next;
          }
        }
      } catch (ExecutionException e) {
        throw new IllegalStateException("nothing fails here", e);
      }
    }
  }

  private long silentNanos() {
    return System.nanoTime() - heardNanos;
  }

  private Optional<PeerConnector.Proven> dialBeside(LineChannel silent) {
    long begun = System.nanoTime();
    Duration within = connector.roundTrip().multipliedBy(CONNECT_ROUND_TRIPS).plus(REDIAL);
    try {
      return connector.connect(
          within.compareTo(settings.connectTimeout()) < 0 ? within : settings.connectTimeout(),
          () -> heardNanos - begun < 0);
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

  private LineChannel.Settings lineSettings() {
    return new LineChannel.Settings(
        "peer-" + address.id(),
        0,
        settings.queueBytesMax(),
        new ConnectionBudget(Long.MAX_VALUE, Long.MAX_VALUE));
  }

  /// Hears the end of a link for sending. Nothing comes back on it but an empty line now and then,
  /// so that a link that leads nowhere is noticed long before TCP gives up.
  private final class Watch implements LineHandler {
    private final LineChannel line;
    private final CompletableFuture<String> end;

    Watch(LineChannel line, CompletableFuture<String> end) {
      this.line = line;
      this.end = end;
    }

    @Override
    public boolean onLine(byte[] empty) {
      heardNanos = System.nanoTime();
      return true;
    }

    @Override
    public void onTooLarge() {
      line.close("it sent something back on a link for sending");
    }

    @Override
    public void onEnd() {
      line.close("it closed the link");
    }

    @Override
    public void onClosed(String why) {
      end.complete(why);
    }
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

  /// Makes connections to one peer: connects, encrypts what leaves the machine, and performs the
  /// handshake. Owned by the dialler's thread.
  private static final class PeerConnector {
    /// A connection whose other end has proven who it is.
    record Proven(SocketStream stream, PeerIdentity other) {}

    private final PeerLinks.Settings settings;
    private volatile PeerLinks.PeerAddress address;
    private final Supplier<PeerIdentity> identity;
    private final PeerLinks.Handler handler;

    private volatile boolean stopped;
    private volatile Optional<Socket> socket = Optional.empty();

    private Duration roundTrip = Duration.ZERO;

    PeerConnector(
        PeerLinks.Settings settings,
        PeerLinks.PeerAddress address,
        Supplier<PeerIdentity> identity,
        PeerLinks.Handler handler) {
      this.settings = settings;
      this.address = address;
      this.identity = identity;
      this.handler = handler;
    }

    /// The address of the next attempt.
    PeerLinks.PeerAddress address() {
      return address;
    }

    void to(PeerLinks.PeerAddress next) {
      address = next;
    }

    /// How long the last connection took to be accepted.
    Duration roundTrip() {
      return roundTrip;
    }

    /// Ends an attempt. For any thread.
    void stop() {
      stopped = true;
      socket.ifPresent(Connection::closeQuietly);
    }

    /// Makes a connection.
    ///
    /// @param within the time for the TCP connection
    /// @param isWanted asked when the peer has proven itself; if not, the result is empty, and the
    ///   peer keeps the link that it has
    /// @throws HandshakeException if one side does not want the other
    Optional<Proven> connect(Duration within, BooleanSupplier isWanted)
        throws IOException, HandshakeException {
      Optional<Proven> proven = Optional.empty();
      SocketChannel channel = SocketChannel.open();
      try {
        socket = Optional.of(channel.socket());
        if (!stopped) {
          connect(channel.socket(), within);
          proven = prove(channel, isWanted);
        }
        return proven;
      } finally {
        if (proven.isEmpty()) {
          Connection.closeQuietly(channel.socket());
        }
      }
    }

    private void connect(Socket dialled, Duration within) throws IOException {
      dialled.setOption(StandardSocketOptions.TCP_NODELAY, true);
      InetSocketAddress target = new InetSocketAddress(address.host(), address.port());
      long begun = System.nanoTime();
      dialled.connect(target, (int) within.toMillis());
      roundTrip = Duration.ofNanos(System.nanoTime() - begun);
    }

    private Optional<Proven> prove(SocketChannel channel, BooleanSupplier isWanted)
        throws IOException, HandshakeException {
      PeerSocket proving =
          PeerSocket.dialled(channel, settings.encryption(), settings.handshakeTimeout());
      Handshake handshake = new Handshake(proving, settings, identity);
      Optional<PeerIdentity> other = handshake.dial(address.id(), isWanted);
      if (other.isEmpty()) {
        return Optional.empty();
      }
      Optional<PeerLinks.Refusal> refusal = handler.admit(address.id(), other.get());
      if (refusal.isPresent()) {
        throw new HandshakeException("it is refused here: " + refusal.get().sentence());
      }
      SocketStream stream =
          proving.tls().<SocketStream>map(tls -> tls).orElse(new PlainStream(channel));
      return Optional.of(new Proven(stream, other.get()));
    }
  }

  /// Logs when a peer cannot be reached, why, and when it can again, however often it is dialled in
  /// between. Owned by the dialler's thread.
  static final class PeerLinkLog {
    /// A peer that is away for longer needs an operator. A restart takes less.
    static final long RESTART_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

    /// Different reasons, and short links, that are logged in one outage.
    static final int REASONS_MAX = 8;

    private static final Logger log = LoggerFactory.getLogger(PeerLinkLog.class);

    /// The server and its address.
    private String peer;

    /// The reasons logged in this outage.
    private final Set<String> reasons = new HashSet<>();

    private Optional<String> end = Optional.empty();
    private long sinceNanos;
    private boolean warned;

    /// Links in this outage that did not last.
    private int links;

    PeerLinkLog(PeerLinks.PeerAddress address, long nowNanos) {
      this.peer = text(address);
      this.sinceNanos = nowNanos;
    }

    /// The peer was reached at another address.
    void onMoved(PeerLinks.PeerAddress address) {
      log.info("{} is now {}", peer, text(address));
      peer = text(address);
    }

    private static String text(PeerLinks.PeerAddress address) {
      return "server %d at %s:%d".formatted(address.id(), address.host(), address.port());
    }

    /// @param restarted whether another process answers than before
    void onLinked(boolean restarted, long nowNanos) {
      if (links++ >= REASONS_MAX) {
        return;
      }
      String after = Durations.text(nowNanos - sinceNanos);
      if (end.isPresent()) {
        log.info(
            "linked to {} again after {}; {}",
            peer,
            after,
            restarted ? "it has restarted" : "the last link ended: " + end.get());
      } else {
        log.info("linked to {}", peer);
      }
    }

    /// @param lasted false: it ended soon, as if it had not been there
    void onEnded(String why, boolean lasted, long nowNanos) {
      if (!lasted) {
        onFailed(Level.INFO, why, nowNanos);
        return;
      }
      end = Optional.of(why);
      sinceNanos = nowNanos;
      reasons.clear();
      links = 0;
      warned = false;
    }

    /// An attempt to link failed.
    ///
    /// @param level WARN for what does not mend itself
    void onFailed(Level level, String reason, long nowNanos) {
      if (reasons.size() < REASONS_MAX && reasons.add(reason)) {
        log.atLevel(level).log("no link to {}: {}", peer, reason);
      }
      if (!warned && nowNanos - sinceNanos >= RESTART_NANOS_MAX) {
        warned = true;
        log.warn(
            "no link to {} for {}: {}; check its process, its machine and the network",
            peer,
            Durations.text(nowNanos - sinceNanos),
            reason);
      }
    }
  }
}
