package holdfast.transport;

import holdfast.transport.budget.ConnectionBudget;
import holdfast.transport.budget.ConnectionLimit;
import holdfast.transport.budget.Origin;
import holdfast.transport.tls.KeySalt;
import holdfast.transport.tls.PeerEncryption;
import holdfast.transport.tls.SecuredSocket;
import holdfast.util.LogThrottle;
import holdfast.wire.FrameException;
import holdfast.wire.peer.HandshakeFrame;
import holdfast.wire.peer.PeerIdentity;
import java.io.IOException;
import java.net.Socket;
import java.net.StandardSocketOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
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

/// The links to and from the other servers. Each server dials every other and sends only on the
/// link it dialled, so that a pair has two, each proven by itself. Links run on platform threads,
/// which no crowd of clients can delay. Thread-safe.
public final class PeerLinks implements AutoCloseable {
  /// What the links need to know, and their bounds.
  ///
  /// @param self this server's number
  /// @param keys derived from the cluster's secret
  /// @param cluster `cluster.name`
  /// @param encryption of links to and from other machines
  /// @param frameBytesMax of a frame, the newline not counted
  /// @param queueBytesMax bytes that may wait on one link
  /// @param handshakeTimeout for the whole proof
  /// @param silenceMax a link on which nothing comes back for this long leads nowhere
  /// @param retryMin the first pause between two attempts to connect; doubles up to `retryMax`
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
      Duration retryMin,
      Duration retryMax) {
    private static final int DOUBTED_PERCENT = 12;
    private static final int KEEPALIVE_PERCENT = 20;
    private static final int BACKED_OFF_PERCENT = 40;
    private static final int STALL_PERCENT = 60;

    /// The protocol's times.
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
          Duration.ofSeconds(1),
          // Six round trips of 800 ms.
          Duration.ofSeconds(5),
          Duration.ofSeconds(5),
          Duration.ofMillis(20),
          Duration.ofSeconds(1));
    }

    /// The silence after which a link is dialled again, while it stays open. With the protocol's
    /// times 600 ms, the minimum election timeout.
    Duration silenceDoubted() {
      return percentOfSilenceMax(DOUBTED_PERCENT);
    }

    /// The interval between two keepalives of the dialler. With the protocol's times 1 s.
    Duration keepaliveInterval() {
      return percentOfSilenceMax(KEEPALIVE_PERCENT);
    }

    /// The silence after which a new connection is faster than TCP's next retransmission. With the
    /// protocol's times 2 s.
    Duration silenceBackedOff() {
      return percentOfSilenceMax(BACKED_OFF_PERCENT);
    }

    /// A link that delivers no byte for this long is stalled. With the protocol's times 3 s.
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

  /// Where a peer listens for its peers.
  public record PeerAddress(int id, String host, int port) {}

  /// Knows other addresses than those that are dialled. Called on the links' threads.
  public interface Places {
    /// `peer`, proven, has dialled this server.
    void onArrived(int peer, PeerIdentity identity);

    /// Another address at which `peer` may be.
    ///
    /// @param isLinked whether there is a link to it: then only an address that the peer itself has
    ///   named is worth a connection
    Optional<PeerAddress> elsewhere(int peer, boolean isLinked);
  }

  private static final Places NO_OTHERS =
      new Places() {
        @Override
        public void onArrived(int peer, PeerIdentity identity) {}

        @Override
        public Optional<PeerAddress> elsewhere(int peer, boolean isLinked) {
          return Optional.empty();
        }
      };

  /// Why a proven server may not be linked with. `sentence` tells its operator what to do.
  public record Refusal(String code, String sentence) {
    /// The code of a server that is still opening its data.
    public static final String STARTING = "STARTING";

    /// The code of a second process with the data directory of a server that runs elsewhere.
    public static final String COPY = "COPY";

    /// The code of a server that has never been a member.
    public static final String NOT_A_MEMBER = "NOT_A_MEMBER";

    /// The code of a server that was removed from the cluster.
    public static final String REMOVED = "REMOVED";
  }

  /// Why there is no link to a server.
  ///
  /// @param answers something answers at its peer port, or did until it was refused: to start it is
  ///   not enough
  /// @param text the end of a sentence that begins with the server, and says what to do
  public record NoLink(boolean answers, String text) {}

  /// What the links report, on their own threads.
  public interface Handler {
    /// Whether to be linked with a server that has proven the secret; asked on both sides of a
    /// link.
    Optional<Refusal> admit(int peer, PeerIdentity identity);

    /// Frames came together on a link proven as `peer`'s, whatever their `server_id` says. Those of
    /// one peer come in order. While this blocks, its link is not read.
    ///
    /// @throws FrameException closes the link
    void onFrames(int peer, String memberKey, List<byte[]> lines) throws FrameException;

    /// `send` works from now on. The peer may know nothing of what was sent before. Comes again
    /// without `onLinkDown` when a new connection has taken the place of a silent one.
    void onLinkUp(int peer, PeerIdentity identity);

    /// `send` works no more, until the next `onLinkUp`.
    void onLinkDown(int peer);

    /// The process that the last link led to is gone: since that link's end a connection was
    /// refused, or another boot id answered (then `onLinkUp` follows).
    void onPeerDied(int peer);

    /// A link that the peer dialled has begun, or has ended.
    ///
    /// @param from the address that it comes from; empty: it has ended
    default void onInbound(int peer, Optional<String> from) {}

    /// An attempt to connect failed. Reported each time.
    default void onNoLink(int peer, NoLink why) {}

    /// The peer, proven, does not want this server.
    ///
    /// @param by who the peer is, if it belongs to a cluster
    void onRefused(int peer, Refusal refusal, Optional<PeerIdentity> by);

    /// A server that has proven the secret asks to become a member. The answer ends the connection.
    CompletableFuture<HandshakeFrame> onJoin(int newcomer, HandshakeFrame.Join join);
  }

  private static final Logger log = LoggerFactory.getLogger(PeerLinks.class);

  /// Connections to the peer port at once, those that have proven nothing yet included.
  private static final int CONNECTIONS_MAX = 512;

  /// Memory of a connection that has not proved the secret yet, with TLS.
  private static final int PROVING_BYTES = 64 << 10;

  /// All of these may use this fraction (1/n) of the heap, and three quarters of the connections.
  /// Beyond, some are closed for a new one.
  private static final int PROVING_OF_HEAP = 16;

  private static final int PROVING_MAX = CONNECTIONS_MAX / 4 * 3;

  /// How long a server that asks to join waits for the answer.
  static final Duration JOIN_MAX = Duration.ofSeconds(12);

  private final Settings settings;
  private final Supplier<PeerIdentity> identity;
  private final Handler handler;
  private final Places places;
  private final ConcurrentHashMap<Integer, PeerDialer> dialers = new ConcurrentHashMap<>();
  private final Map<Integer, InboundLink> inbound = new ConcurrentHashMap<>();
  private final ConnectionBudget strangers = budget(Runtime.getRuntime().maxMemory());
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();

  /// Logs each distinct warning about unauthenticated connections at most once per hour.
  private final LogThrottle repeatedWarnings = new LogThrottle(Duration.ofHours(1), 1, 64);

  /// Limits all of these warnings together to one per second.
  private final LogThrottle allWarnings = new LogThrottle(Duration.ofSeconds(1));

  private volatile Optional<Listener> listener = Optional.empty();
  private volatile boolean closed;

  /// `identity`: who this server is, as of now; told only to servers that have proven the secret.
  public PeerLinks(Settings settings, Supplier<PeerIdentity> identity, Handler handler) {
    this(settings, identity, handler, NO_OTHERS);
  }

  /// Creates links that also try other addresses than those of the members.
  public PeerLinks(
      Settings settings, Supplier<PeerIdentity> identity, Handler handler, Places places) {
    this.places = places;
    this.settings = settings;
    this.identity = identity;
    this.handler = handler;
  }

  /// Listens for peers.
  ///
  /// @param port 0: any free one
  /// @throws IOException as `ServerSockets.bind` does
  public void start(String host, int port) throws IOException {
    listener =
        Optional.of(
            new Listener(
                "peer-accepted",
                ServerSockets.open(host, port),
                new ThreadPerConnection(
                    new ConnectionLimit(strangers, CONNECTIONS_MAX),
                    Thread.ofPlatform().name("peer-accepted").daemon().factory(),
                    this::serve,
                    _ -> {})));
  }

  /// The port it listens on.
  public int port() {
    return listener.map(Listener::port).orElse(0);
  }

  /// Dials exactly these servers from now on, this one left out. After `start`.
  public synchronized void peers(List<PeerAddress> addresses) {
    Set<Integer> wanted = new HashSet<>();
    for (PeerAddress address : addresses) {
      if (address.id() == settings.self()) {
        continue;
      }
      wanted.add(address.id());
      PeerDialer before = dialers.get(address.id());
      if (closed || (before != null && before.address().equals(address))) {
        continue;
      }
      if (before != null) {
        before.stop();
      }
      PeerDialer dialer =
          new PeerDialer(
              settings,
              address,
              identity,
              handler,
              places,
              peer -> Optional.ofNullable(inbound.get(peer)),
              Optional.ofNullable(before));
      dialers.put(address.id(), dialer);
      dialer.start();
    }
    for (Integer id : List.copyOf(dialers.keySet())) {
      if (!wanted.contains(id)) {
        dialers.remove(id).stop();
      }
    }
  }

  /// Queues a frame, newline included, on the link to `peer`, for the next `flush`. False if there
  /// is no link, or if it was full: then it is closed.
  public boolean send(int peer, byte[] frame) {
    PeerDialer dialer = dialers.get(peer);
    return dialer != null && dialer.send(frame);
  }

  /// The newest version of frames that `peer` reads; 0 if it is not linked.
  public int frameVersion(int peer) {
    PeerDialer dialer = dialers.get(peer);
    return dialer == null ? 0 : dialer.answering().map(PeerIdentity::frameVersion).orElse(0);
  }

  /// Starts writing the queued frames of all links. Never blocks.
  public void flush() {
    dialers.values().forEach(PeerDialer::flush);
  }

  /// Ends the link that `peer` dialled. When it dials again, it is told whether it is wanted.
  public void drop(int peer) {
    Optional.ofNullable(inbound.get(peer)).ifPresent(InboundLink::close);
  }

  /// Ends all links and waits for the dialling threads.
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
    long bytesMax = Math.min(heapBytes / PROVING_OF_HEAP, (long) PROVING_MAX * PROVING_BYTES);
    return new ConnectionBudget(bytesMax, bytesMax);
  }

  // The reservation is closed before its block ends: a server that has proved the secret is no
  // stranger.
  @SuppressWarnings("try")
  private void serve(Socket socket) {
    String remote = Origin.address(socket);
    String host = socket.getInetAddress().getHostAddress();
    try (socket;
        ConnectionBudget.Reservation reservation = strangers.open(Origin.of(socket))) {
      sockets.add(socket);
      reservation.onEvict(() -> SecuredSocket.close(socket));
      reservation.addOverhead(PROVING_BYTES);
      if (closed) {
        return;
      }
      socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
      socket.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
      ReadProgress input = new ReadProgress(socket.getInputStream());
      PeerSocket proving =
          PeerSocket.accepted(socket, input, settings.encryption(), settings.handshakeTimeout());
      Handshake handshake = new Handshake(proving, settings, identity);
      Handshake.Arrived arrived =
          handshake.accept(
              (peer, other) -> copyRefusal(peer, other).or(() -> handler.admit(peer, other)));
      reservation.close();
      proving.deadline().cancel();
      if (arrived.join().isPresent()) {
        handshake.answer(join(arrived.peer(), arrived.join().get()));
        return;
      }
      places.onArrived(arrived.peer(), arrived.identity());
      InboundLink link =
          new InboundLink(
              arrived.peer(), proving.secured(), input, settings, () -> expectsBytes(arrived));
      receive(arrived, link, handshake.frames(), host);
    } catch (HandshakeException e) {
      // Without the port, which is another one each time.
      warn("no link from %s: %s".formatted(host, e.getMessage()));
    } catch (IOException e) {
      log.debug("the link from {} ended: {}", remote, e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      sockets.remove(socket);
    }
  }

  /// Refuses a process that is not the one that answers at the server's address: a copy of its data
  /// directory, left behind on another machine, would take its place on the links.
  private Optional<Refusal> copyRefusal(int peer, PeerIdentity other) {
    PeerDialer dialer = dialers.get(peer);
    return dialer == null
        ? Optional.empty()
        : dialer
            .answering()
            .filter(real -> !real.bootId().equals(other.bootId()))
            .map(_ ->
                new Refusal(
                    Refusal.COPY,
                    "server %d runs at %s:%d already, and this is a copy of its data: stop this one and delete its data directory"
                        .formatted(peer, dialer.address().host(), dialer.address().port())));
  }

  private HandshakeFrame join(int newcomer, HandshakeFrame.Join join) throws InterruptedException {
    try {
      return handler.onJoin(newcomer, join).get(JOIN_MAX.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      log.warn("server {} asks to join, and there is no answer: {}", newcomer, e.toString());
      return new HandshakeFrame.JoinRejected("TIMEOUT", "the cluster did not answer in time");
    }
  }

  /// Reports the frames of a proven link until it ends. The peer's older link ends first, so that
  /// frames keep their order.
  private void receive(Handshake.Arrived arrived, InboundLink link, LineReader frames, String from)
      throws IOException, InterruptedException {
    int peer = arrived.peer();
    InboundLink older = inbound.put(peer, link);
    try {
      if (older != null) {
        older.close();
        older.awaitEnd();
      }
      Thread.currentThread().setName("peer-" + peer + "-reader");
      handler.onInbound(peer, Optional.of(from));
      // A peer that dials this server is listening again, so dial it at once.
      hurry(peer);
      link.read(frames, lines -> handler.onFrames(peer, arrived.identity().memberKey(), lines));
    } finally {
      handler.onInbound(peer, Optional.empty());
      inbound.remove(peer, link);
      link.onEnded();
      hurry(peer);
    }
  }

  /// Whether a peer sends something in every keepalive interval. One that knows no keepalives
  /// responds to probes, if this server has a link to send them on.
  private boolean expectsBytes(Handshake.Arrived from) {
    return from.identity().usesKeepalives() || frameVersion(from.peer()) > 0;
  }

  private void hurry(int peer) {
    PeerDialer dialer = dialers.get(peer);
    if (dialer != null) {
      dialer.hurry();
    }
  }

  private void warn(String message) {
    long now = System.nanoTime();
    Optional<String> suffix = repeatedWarnings.next(message, now);
    if (suffix.isPresent() && allWarnings.next(now).isPresent()) {
      log.warn("{}{}", message, suffix.get());
    }
  }

  /// What two servers know each other by, derived from the cluster's secret. The first call for a
  /// salt may take up to a few hundred milliseconds.
  ///
  /// @param salt this server's, as of now: those who dial it are told, and prove themselves with it
  /// @param proofs the keys of proofs with a salt: one for each valid secret
  /// @param authorities the fingerprints of the certificate authorities with a salt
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
