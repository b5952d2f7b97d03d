package holdfast.demo;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/// A TCP proxy that simulates network faults. It can block each direction without closing
/// connections (like a cut cable), add latency, limit bandwidth, or close connections. It never
/// drops data from the middle of a stream: blocked data is either delivered later, or lost when its
/// connection is closed.
public final class FaultProxy implements AutoCloseable {
  private static final int BUFFER_BYTES = 64 << 10;
  private static final int CONNECT_MS = 5_000;
  private static final long POLL_MS = 5;

  /// Maximum number of chunks queued between the two threads that serve one direction of a
  /// connection.
  private static final int CHUNKS_MAX = 4_096;

  /// Chunk size on a simulated link. Even a slow link transmits a chunk within a few milliseconds.
  private static final int CHUNK_BYTES = 4 << 10;

  private static final byte[] END = {};
  private static final long BYTES_PER_MEGABIT = 1_000_000 / 8;

  private record Chunk(byte[] bytes, long arrivesNanos) {}

  private final InetSocketAddress address;
  private final InetSocketAddress target;

  /// The listening socket. It is closed while the proxy refuses connections.
  private ServerSocket listener;

  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();

  /// Sockets whose data is blocked permanently.
  private final Set<Socket> stalled = ConcurrentHashMap.newKeySet();

  private volatile boolean upstreamBlocked;
  private volatile boolean downstreamBlocked;
  private volatile long delayMs;

  private volatile Optional<Link> upstreamLink = Optional.empty();
  private volatile Optional<Link> downstreamLink = Optional.empty();

  private FaultProxy(ServerSocket listener, InetSocketAddress target) {
    this.listener = listener;
    this.address = (InetSocketAddress) listener.getLocalSocketAddress();
    this.target = target;
  }

  /// Listens on a free local port and forwards to the local port `target`.
  public static FaultProxy to(int target) throws IOException {
    return start(
        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
        new InetSocketAddress(InetAddress.getLoopbackAddress(), target));
  }

  private static FaultProxy start(InetSocketAddress from, InetSocketAddress target)
      throws IOException {
    ServerSocket listener = listen(from);
    FaultProxy proxy = new FaultProxy(listener, target);
    proxy.acceptFrom(listener);
    return proxy;
  }

  private static ServerSocket listen(InetSocketAddress address) throws IOException {
    ServerSocket listener = new ServerSocket();
    listener.setReuseAddress(true);
    listener.bind(address);
    return listener;
  }

  private void acceptFrom(ServerSocket open) {
    Thread.ofVirtual().name("proxy-" + target).start(() -> accept(open));
  }

  /// Runs a proxy that simulates a network link, for use by shell scripts, until the process is
  /// killed. The arguments are the listen address and the target address (both HOST:PORT), the
  /// bandwidth in Mbit/s, the round-trip time in ms, and the loss in percent.
  public static void main(String[] arguments) throws IOException, InterruptedException {
    long rate = (long) (Double.parseDouble(arguments[2]) * BYTES_PER_MEGABIT);
    long delayMs = Long.parseLong(arguments[3]) / 2;
    double loss = Double.parseDouble(arguments[4]);
    FaultProxy proxy = start(address(arguments[0]), address(arguments[1]));
    proxy.routeOver(new Link(rate, delayMs, loss), new Link(rate, delayMs, loss));
    Thread.currentThread().join();
  }

  private static InetSocketAddress address(String hostAndPort) {
    int colon = hostAndPort.lastIndexOf(':');
    return new InetSocketAddress(
        hostAndPort.substring(0, colon), Integer.parseInt(hostAndPort.substring(colon + 1)));
  }

  /// Routes client data over `upstream` and server data over `downstream`. Applies to new
  /// connections only.
  public void routeOver(Link upstream, Link downstream) {
    upstreamLink = Optional.of(upstream);
    downstreamLink = Optional.of(downstream);
  }

  /// Returns the port that the proxy listens on.
  public int port() {
    return address.getPort();
  }

  /// Starts or stops refusing new connections, as a machine does when the target is not running.
  public synchronized void refuse(boolean refuses) throws IOException {
    if (refuses) {
      listener.close();
    } else if (listener.isClosed()) {
      listener = listen(address);
      acceptFrom(listener);
    }
  }

  /// Blocks or unblocks data from the client (`upstream`) and from the server (`downstream`).
  public void silence(boolean upstream, boolean downstream) {
    upstreamBlocked = upstream;
    downstreamBlocked = downstream;
  }

  /// Blocks all existing connections permanently, but not new ones. This simulates the time after a
  /// network outage, when new connections work but old connections are still stuck in TCP's
  /// retransmission back-off.
  public void stall() {
    stalled.addAll(sockets);
  }

  /// Blocks the client's data on all existing connections permanently.
  public void stallUpstream() {
    sockets.stream().filter(socket -> socket.getLocalPort() == port()).forEach(stalled::add);
  }

  /// Delays all data in both directions.
  public void delay(long milliseconds) {
    delayMs = milliseconds;
  }

  /// Closes all connections. New ones are accepted.
  public void breakConnections() {
    sockets.forEach(FaultProxy::closeQuietly);
  }

  /// Clears all faults. Closes the connections that were blocked or used a simulated link.
  public void heal() {
    boolean mustConnectAgain = upstreamBlocked || downstreamBlocked || upstreamLink.isPresent();
    silence(false, false);
    delay(0);
    upstreamLink = Optional.empty();
    downstreamLink = Optional.empty();
    if (mustConnectAgain) {
      breakConnections();
    }
  }

  private void accept(ServerSocket open) {
    while (!open.isClosed()) {
      try {
        Socket near = open.accept();
        sockets.add(near);
        Thread.ofVirtual().name("proxy-" + target + "-link").start(() -> relay(near));
      } catch (IOException e) {
        // The listener is closed, or this connection has failed.
      }
    }
  }

  private void relay(Socket near) {
    Socket far = new Socket();
    try {
      while (upstreamBlocked) {
        // Delay connecting to the target while blocked, because a TCP handshake would not complete
        // across a real partition either.
        TimeUnit.MILLISECONDS.sleep(POLL_MS);
        if (near.isClosed()) {
          return;
        }
      }
      // Exempt this connection from any earlier `stall`. It is only now being established, so it
      // has no lost packets to retransmit.
      stalled.remove(near);
      near.setTcpNoDelay(true);
      far.setTcpNoDelay(true);
      sockets.add(far);
      far.connect(target, CONNECT_MS);
      Thread downstream = Thread.ofVirtual().start(() -> copy(far, near, false));
      copy(near, far, true);
      downstream.join();
    } catch (IOException e) {
      // The target refuses connections, so close this one.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      closeQuietly(near);
      closeQuietly(far);
      sockets.remove(near);
      sockets.remove(far);
      stalled.remove(near);
      stalled.remove(far);
    }
  }

  private void copy(Socket from, Socket to, boolean upstream) {
    Optional<Link> link = upstream ? upstreamLink : downstreamLink;
    if (link.isPresent()) {
      copyOver(link.get(), from, to, upstream);
      return;
    }
    byte[] buffer = new byte[BUFFER_BYTES];
    try {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
        if (delayMs > 0) {
          TimeUnit.MILLISECONDS.sleep(delayMs);
        }
        awaitUnblocked(from, to, upstream);
        out.write(buffer, 0, length);
      }
    } catch (IOException e) {
      // One side has closed, so close the other.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    closeQuietly(from);
    closeQuietly(to);
  }

  private void awaitUnblocked(Socket from, Socket to, boolean upstream)
      throws InterruptedException {
    while (((upstream ? upstreamBlocked : downstreamBlocked) || stalled.contains(from))
        && !from.isClosed()
        && !to.isClosed()) {
      TimeUnit.MILLISECONDS.sleep(POLL_MS);
    }
  }

  /// Copies over a simulated link. This thread sends the chunks, and a second thread delivers them
  /// at their arrival time.
  private void copyOver(Link link, Socket from, Socket to, boolean upstream) {
    BlockingQueue<Chunk> chunks = new ArrayBlockingQueue<>(CHUNKS_MAX);
    Thread arrivals = Thread.ofVirtual().start(() -> deliver(chunks, from, to, upstream));
    byte[] buffer = new byte[CHUNK_BYTES];
    try {
      InputStream in = from.getInputStream();
      for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
        put(new Chunk(Arrays.copyOf(buffer, length), link.send(length)), chunks, arrivals);
      }
    } catch (IOException e) {
      // Reading has failed. The chunks that are already queued are still delivered.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    try {
      put(new Chunk(END, link.send(0)), chunks, arrivals);
      arrivals.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void put(Chunk chunk, BlockingQueue<Chunk> chunks, Thread arrivals)
      throws InterruptedException {
    while (arrivals.isAlive() && !chunks.offer(chunk, POLL_MS, TimeUnit.MILLISECONDS)) {}
  }

  private void deliver(BlockingQueue<Chunk> chunks, Socket from, Socket to, boolean upstream) {
    try {
      OutputStream out = to.getOutputStream();
      for (Chunk chunk = chunks.take(); chunk.bytes().length > 0; chunk = chunks.take()) {
        TimeUnit.NANOSECONDS.sleep(chunk.arrivesNanos() - System.nanoTime());
        awaitUnblocked(from, to, upstream);
        out.write(chunk.bytes());
      }
    } catch (IOException e) {
      // One side has closed, so close the other.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    closeQuietly(from);
    closeQuietly(to);
  }

  private static void closeQuietly(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      // The socket is no longer used.
    }
  }

  @Override
  public synchronized void close() throws IOException {
    listener.close();
    breakConnections();
  }

  /// One direction of a simulated network link, with bandwidth, latency and loss. Any number of
  /// connections can share it. Thread-safe.
  public static final class Link {
    /// How much data the link queues before it blocks senders, like a router's buffer. The amount
    /// is given as the time needed to transmit it.
    private static final long QUEUE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private static final double PERCENT = 100;

    private final long bytesPerSecond;
    private final long delayNanos;
    private final double lossPercent;
    private long freeNanos = System.nanoTime();

    /// @param delayMs the one-way latency
    /// @param lossPercent the percentage of chunks that are treated as lost. As with a TCP
    ///   retransmission, a lost chunk arrives one round trip late and delays the data behind it.
    public Link(long bytesPerSecond, long delayMs, double lossPercent) {
      this.bytesPerSecond = bytesPerSecond;
      this.delayNanos = TimeUnit.MILLISECONDS.toNanos(delayMs);
      this.lossPercent = lossPercent;
    }

    /// Waits until the link accepts `bytes`, and returns their arrival time as System.nanoTime.
    long send(int bytes) throws InterruptedException {
      long sent;
      synchronized (this) {
        freeNanos =
            Math.max(freeNanos, System.nanoTime())
                + TimeUnit.SECONDS.toNanos(bytes) / bytesPerSecond;
        sent = freeNanos;
      }
      TimeUnit.NANOSECONDS.sleep(sent - System.nanoTime() - QUEUE_NANOS);
      boolean isLost = ThreadLocalRandom.current().nextDouble() * PERCENT < lossPercent;
      return sent + (isLost ? 3 : 1) * delayNanos;
    }
  }
}
