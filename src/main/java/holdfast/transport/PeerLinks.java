package holdfast.transport;

import holdfast.api.NoLink;
import holdfast.transport.budget.ConnectionBudget;
import holdfast.transport.budget.ConnectionLimit;
import holdfast.transport.budget.Origin;
import holdfast.transport.tls.KeySalt;
import holdfast.transport.tls.PeerEncryption;
import holdfast.transport.tls.SecuredSocket;
import holdfast.util.Backoff;
import holdfast.util.LogThrottle;
import holdfast.wire.FrameException;
import holdfast.wire.peer.HandshakeFrame;
import holdfast.wire.peer.PeerIdentity;
import holdfast.wire.peer.SeenPosition;
import java.io.IOException;
import java.net.Socket;
import java.net.StandardSocketOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The links to and from the other servers. Each server dials every other server and sends only on
/// the link that it dialed, so each pair has two links, authenticated separately. Links run on
/// platform threads, so client load cannot delay them. Thread-safe.
public final class PeerLinks implements AutoCloseable {
  /// The configuration and limits of the links.
  ///
  /// @param self this server's id
  /// @param keys the keys derived from the cluster secret
  /// @param cluster the value of `cluster.name`
  /// @param encryption TLS for links to and from other machines
  /// @param frameBytesMax the maximum length of a frame, excluding the newline
  /// @param queueBytesMax the maximum bytes queued on one link
  /// @param handshakeTimeout the timeout of the whole handshake
  /// @param silenceMax a link without a liveness signal for this long is closed
  /// @param retry the back-off between connection attempts
  public record Settings(
      int self,
      PeerKeys keys,
      String cluster,
      PeerEncryption encryption,
      int frameBytesMax,
      long queueBytesMax,
      Duration connectTimeout,
      Duration handshakeTimeout,
      Duration silenceMax,
      Backoff retry) {
    private static final int SUSPECT_PERCENT = 12;
    private static final int KEEPALIVE_PERCENT = 20;
    private static final int BACKED_OFF_PERCENT = 40;
    private static final int STALL_PERCENT = 60;

    /// Creates settings with the default timeouts.
    public static Settings of(
        int self,
        PeerKeys keys,
        String cluster,
        PeerEncryption encryption,
        int frameBytesMax,
        long queueBytesMax) {
      return new Settings(
          self,
          keys,
          cluster,
          encryption,
          frameBytesMax,
          queueBytesMax,
          /* connectTimeout= */ Duration.ofSeconds(1),
          // Enough for six round trips of 800 ms.
          /* handshakeTimeout= */ Duration.ofSeconds(5),
          /* silenceMax= */ Duration.ofSeconds(5),
          new Backoff(Duration.ofMillis(20), Duration.ofSeconds(1)));
    }

    /// Returns how long a link may be silent before a replacement is dialed. The link stays open
    /// meanwhile. The default is 600 ms, the minimum election timeout.
    Duration suspectAfter() {
      return percentOfSilenceMax(SUSPECT_PERCENT);
    }

    /// Returns the interval between the dialer's keepalives. The default is 1 s.
    Duration keepaliveInterval() {
      return percentOfSilenceMax(KEEPALIVE_PERCENT);
    }

    /// Returns the length of silence after which a new connection recovers faster than the existing
    /// one. By then, TCP's exponential back-off has put the next retransmission far in the future.
    /// The default is 2 s.
    Duration backedOffAfter() {
      return percentOfSilenceMax(BACKED_OFF_PERCENT);
    }

    /// Returns how long a link may deliver no bytes before it counts as stalled. The default is 3
    /// s.
    Duration stallTimeout() {
      return percentOfSilenceMax(STALL_PERCENT);
    }

    private Duration percentOfSilenceMax(int percent) {
      return silenceMax.multipliedBy(percent).dividedBy(100);
    }

    @Override
    public String toString() {
      return "links of server " + self + " of " + cluster;
    }
  }

  /// The id of a server and the address of its peer port.
  public record PeerAddress(int id, String host, int port) {}

  /// Supplies alternate addresses for peers. Called on the links' threads.
  public interface AlternateAddresses {
    /// Called when `peer` has dialed this server and authenticated itself.
    void onPeerConnected(int peer, PeerIdentity identity);

    /// Returns another address at which `peer` may be reachable.
    ///
    /// @param isLinked whether there is a link to the peer; if so, only an address that the peer
    ///   itself has advertised is worth trying
    Optional<PeerAddress> alternate(int peer, boolean isLinked);
  }

  private static final AlternateAddresses NO_ALTERNATES =
      new AlternateAddresses() {
        @Override
        public void onPeerConnected(int peer, PeerIdentity identity) {}

        @Override
        public Optional<PeerAddress> alternate(int peer, boolean isLinked) {
          return Optional.empty();
        }
      };

  /// The reason for rejecting an authenticated server. `sentence` tells that server's operator what
  /// to do.
  public record Rejection(String code, String sentence) {
    /// The rejecting server is still opening its data.
    public static final String STARTING = "STARTING";

    /// The rejected server was started from a copy of another server's data directory, and the
    /// original server is still running.
    public static final String COPY = "COPY";

    /// The rejected server has never been a member.
    public static final String NOT_A_MEMBER = "NOT_A_MEMBER";

    /// The rejected server was removed from the cluster.
    public static final String REMOVED = "REMOVED";
  }

  /// Receives the events of the links, on the links' threads.
  public interface Handler {
    /// Decides whether to link with an authenticated server. An empty result admits it. Called on
    /// both sides of a link.
    Optional<Rejection> admit(int peer, PeerIdentity identity);

    /// Returns the `PeerIdentity.seen` for the handshake with `peer`.
    default Optional<SeenPosition> seenPosition(int peer) {
      return Optional.empty();
    }

    /// Handles frames that arrived together on the authenticated link from `peer`. The `server_id`
    /// inside the frames has not been checked against `peer`. The frames of one peer arrive in
    /// order. While this method blocks, the link is not read.
    ///
    /// @throws FrameException to close the link
    void onFrames(int peer, String memberKey, List<byte[]> lines) throws FrameException;

    /// Called when a link to `peer` is established, so that `send` works. Frames that were sent
    /// earlier may have been lost. When a new connection replaces a silent one, this method is
    /// called again without a call to `onLinkDown` in between.
    void onLinkUp(int peer, PeerIdentity identity);

    /// Called when the link to `peer` is lost. `send` then fails until the next `onLinkUp`.
    void onLinkDown(int peer);

    /// Called when the peer's process is known to have exited: its link ended, and then a new
    /// connection was refused or reached a process with a different boot id. If it reached a new
    /// process, a call to `onLinkUp` follows.
    void onPeerDied(int peer);

    /// Called when a link that `peer` dialed from the host `from` has been admitted.
    default void onInboundUp(int peer, PeerIdentity identity, String from) {}

    /// Called when the link that `peer` dialed has ended, before a newer one is reported.
    default void onInboundDown(int peer) {}

    /// Called after each failed connection attempt, and after `onRejected` if that applies.
    default void onNoLink(int peer, NoLink why) {}

    /// Called when an authenticated peer rejects this server.
    ///
    /// @param by the peer's identity, if it belongs to a cluster
    void onRejected(int peer, Rejection rejection, Optional<PeerIdentity> by);

    /// Called when an authenticated server asks to become a member. The response ends the
    /// connection.
    CompletableFuture<HandshakeFrame> onJoin(int joiner, HandshakeFrame.Join join);
  }

  private static final Logger log = LoggerFactory.getLogger(PeerLinks.class);

  /// Maximum number of connections to the peer port, including unauthenticated ones.
  private static final int CONNECTIONS_MAX = 512;

  /// Estimated memory of an unauthenticated connection, including TLS.
  private static final int HANDSHAKE_BYTES = 64 << 10;

  /// Limits the memory of unauthenticated connections to the heap size divided by this value. In
  /// addition, there may be at most `HANDSHAKES_MAX` unauthenticated connections. When either limit
  /// is reached, existing unauthenticated connections are evicted to admit new ones.
  private static final int HANDSHAKE_HEAP_DIVISOR = 16;

  private static final int HANDSHAKES_MAX = CONNECTIONS_MAX / 4 * 3;

  /// How long a joining server waits for the response to its join request.
  static final Duration JOIN_TIMEOUT = Duration.ofSeconds(12);

  private final Settings settings;
  private final Supplier<PeerIdentity> identity;
  private final Handler handler;
  private final AlternateAddresses alternates;
  private final ConcurrentHashMap<Integer, PeerDialer> dialers = new ConcurrentHashMap<>();

  /// The stopped dialers that may still report the end of their link. Guarded by `this`.
  private final Map<Integer, PeerDialer> stopped = new HashMap<>();

  private final Map<Integer, InboundLink> inbound = new ConcurrentHashMap<>();
  private final ConnectionBudget handshakeBudget = budget(Runtime.getRuntime().maxMemory());
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();

  /// Logs each distinct warning about unauthenticated connections at most once per hour.
  private final LogThrottle repeatedWarnings = new LogThrottle(Duration.ofHours(1), 1, 64);

  /// Limits the warnings about unauthenticated connections to one per second in total.
  private final LogThrottle allWarnings = new LogThrottle(Duration.ofSeconds(1));

  private volatile Optional<Listener> listener = Optional.empty();
  private volatile boolean closed;

  /// @param identity supplies this server's current identity, which is sent only to authenticated
  ///   servers
  public PeerLinks(Settings settings, Supplier<PeerIdentity> identity, Handler handler) {
    this(settings, identity, handler, NO_ALTERNATES);
  }

  /// Creates links that also try alternate addresses.
  public PeerLinks(
      Settings settings,
      Supplier<PeerIdentity> identity,
      Handler handler,
      AlternateAddresses alternates) {
    this.alternates = alternates;
    this.settings = settings;
    this.identity = identity;
    this.handler = handler;
  }

  /// Starts listening for peers.
  ///
  /// @param port the port, or 0 for any free port
  /// @throws IOException if the port cannot be opened; see `ServerSockets.bind`
  public void start(String host, int port) throws IOException {
    listener =
        Optional.of(
            new Listener(
                "peer-accepted",
                ServerSockets.open(host, port),
                new ThreadPerConnection(
                    new ConnectionLimit(handshakeBudget, CONNECTIONS_MAX),
                    Thread.ofPlatform().name("peer-accepted").daemon().factory(),
                    this::serve,
                    _ -> {})));
  }

  /// Returns the listening port, or 0 before `start`.
  public int port() {
    return listener.map(Listener::port).orElse(0);
  }

  /// Sets the servers to dial, ignoring this server's own entry. Must be called after `start`.
  public synchronized void peers(List<PeerAddress> addresses) {
    stopped.values().removeIf(PeerDialer::hasEnded);
    for (PeerDialer dialer : dialers.values()) {
      if (!addresses.contains(dialer.address())) {
        dialers.remove(dialer.address().id()).stop();
        stopped.put(dialer.address().id(), dialer);
      }
    }
    for (PeerAddress address : addresses) {
      if (closed || address.id() == settings.self() || dialers.containsKey(address.id())) {
        continue;
      }
      PeerDialer dialer =
          new PeerDialer(
              settings,
              address,
              identity,
              handler,
              alternates,
              peer -> Optional.ofNullable(inbound.get(peer)),
              Optional.ofNullable(stopped.remove(address.id())));
      dialers.put(address.id(), dialer);
      dialer.start();
    }
  }

  /// Queues a frame, including its newline, on the link to `peer` for the next `flush`. Returns
  /// false if there is no link, or if its queue is full, which closes the link.
  public boolean send(int peer, byte[] frame) {
    PeerDialer dialer = dialers.get(peer);
    return dialer != null && dialer.send(frame);
  }

  /// Returns the newest frame version that `peer` can read, or 0 if it is not linked.
  public int frameVersion(int peer) {
    PeerDialer dialer = dialers.get(peer);
    return dialer == null ? 0 : dialer.respondingPeer().map(PeerIdentity::frameVersion).orElse(0);
  }

  /// Starts writing the queued frames of all links. Never blocks.
  public void flush() {
    dialers.values().forEach(PeerDialer::flush);
  }

  /// Closes the link that `peer` dialed. When the peer reconnects, `Handler.admit` decides again
  /// whether to accept it.
  public void drop(int peer) {
    Optional.ofNullable(inbound.get(peer)).ifPresent(InboundLink::close);
  }

  /// Closes all links and waits for the dialer threads.
  @Override
  public void close() {
    List<PeerDialer> stopping;
    synchronized (this) {
      closed = true;
      stopping = new ArrayList<>(dialers.values());
      dialers.clear();
    }
    listener.ifPresent(Listener::close);
    stopping.forEach(PeerDialer::stop);
    sockets.forEach(SecuredSocket::close);
    try {
      for (PeerDialer dialer : stopping) {
        dialer.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static ConnectionBudget budget(long heapBytes) {
    long bytesMax =
        Math.min(heapBytes / HANDSHAKE_HEAP_DIVISOR, (long) HANDSHAKES_MAX * HANDSHAKE_BYTES);
    return new ConnectionBudget(bytesMax, bytesMax);
  }

  // The reservation is closed early, inside its try block, as soon as the peer is authenticated.
  // The budget covers only unauthenticated connections.
  @SuppressWarnings("try")
  private void serve(Socket socket) {
    String remote = Origin.address(socket);
    String host = socket.getInetAddress().getHostAddress();
    try (socket;
        ConnectionBudget.Reservation reservation = handshakeBudget.open(Origin.of(socket))) {
      sockets.add(socket);
      reservation.onEvict(() -> SecuredSocket.close(socket));
      reservation.addOverhead(HANDSHAKE_BYTES);
      if (closed) {
        return;
      }
      socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
      socket.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
      ReadProgress input = new ReadProgress(socket.getInputStream());
      PeerSocket peerSocket =
          PeerSocket.accepted(socket, input, settings.encryption(), settings.handshakeTimeout());
      Handshake handshake = new Handshake(peerSocket, settings, identity, handler::seenPosition);
      Handshake.Accepted accepted =
          handshake.accept(
              (peer, other) -> rejectIfCopy(peer, other).or(() -> handler.admit(peer, other)));
      reservation.close();
      peerSocket.deadline().cancel();
      if (accepted.join().isPresent()) {
        handshake.respond(join(accepted.peer(), accepted.join().get()));
        return;
      }
      alternates.onPeerConnected(accepted.peer(), accepted.identity());
      InboundLink link = new InboundLink(accepted.peer(), peerSocket.secured(), input, settings);
      receive(accepted, link, handshake.frames(), host);
    } catch (HandshakeException e) {
      // Omit the remote port from the warning. It differs on each attempt, so the log throttle
      // would treat every warning as new.
      warn("no link from %s: %s".formatted(host, e.getMessage()));
    } catch (IOException e) {
      log.debug("the link from {} ended: {}", remote, e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      sockets.remove(socket);
    }
  }

  /// Rejects a process that claims to be `peer` while a different process is responding at the
  /// peer's known address. Otherwise a server started from a stale copy of the peer's data
  /// directory could take over the peer's links.
  private Optional<Rejection> rejectIfCopy(int peer, PeerIdentity other) {
    PeerDialer dialer = dialers.get(peer);
    return dialer == null
        ? Optional.empty()
        : dialer
            .respondingPeer()
            .filter(real -> !real.bootId().equals(other.bootId()))
            .map(_ ->
                new Rejection(
                    Rejection.COPY,
                    "server %d is already running at %s:%d, and this server was started from a copy of that server's data directory; stop this server, and see `status`"
                        .formatted(peer, dialer.address().host(), dialer.address().port())));
  }

  private HandshakeFrame join(int joiner, HandshakeFrame.Join join) throws InterruptedException {
    try {
      return handler.onJoin(joiner, join).get(JOIN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      log.warn(
          "rejected the join request of server {}, because the cluster did not decide on it in time: {}",
          joiner,
          e.toString());
      return new HandshakeFrame.JoinRejected("TIMEOUT", "the cluster did not respond in time");
    }
  }

  /// Delivers the frames of an authenticated link until it ends. Closes the peer's older link
  /// first, so that frames stay in order.
  private void receive(
      Handshake.Accepted accepted, InboundLink link, LineReader frames, String from)
      throws IOException, InterruptedException {
    int peer = accepted.peer();
    InboundLink older = inbound.put(peer, link);
    try {
      if (older != null) {
        older.close();
        older.awaitEnd();
      }
      Thread.currentThread().setName("peer-" + peer + "-reader");
      handler.onInboundUp(peer, accepted.identity(), from);
      // A peer that dials this server is listening again, so dial it at once.
      wakeUpDialer(peer);
      link.read(frames, lines -> handler.onFrames(peer, accepted.identity().memberKey(), lines));
    } finally {
      handler.onInboundDown(peer);
      inbound.remove(peer, link);
      link.onEnded();
      wakeUpDialer(peer);
    }
  }

  private void wakeUpDialer(int peer) {
    PeerDialer dialer = dialers.get(peer);
    if (dialer != null) {
      dialer.wakeUp();
    }
  }

  private void warn(String message) {
    long now = System.nanoTime();
    Optional<String> suffix = repeatedWarnings.next(message, now);
    if (suffix.isPresent() && allWarnings.next(now).isPresent()) {
      log.warn("{}{}", message, suffix.get());
    }
  }

  /// The keys with which servers authenticate each other. They are derived from the cluster secret
  /// and a salt. Deriving the keys for a new salt may take a few hundred milliseconds.
  ///
  /// @param salt supplies this server's current salt. It is sent to each server that dials this
  ///   one, and both sides derive their keys from it.
  /// @param proofs returns the HMAC keys for a salt, one for each valid secret
  /// @param authorities returns the fingerprints of the certificate authorities for a salt
  public record PeerKeys(
      Supplier<KeySalt> salt,
      Function<KeySalt, List<byte[]>> proofs,
      Function<KeySalt, List<String>> authorities) {
    @Override
    public String toString() {
      return "keys";
    }
  }
}
