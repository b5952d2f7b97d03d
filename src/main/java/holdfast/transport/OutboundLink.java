package holdfast.transport;

import holdfast.transport.tls.SecuredSocket;
import holdfast.util.ProcessEnd;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/// A link that this server dialed. Frames flow only from this server to the peer. The peer sends
/// back only liveness signals (empty lines), so a dead link is detected long before TCP gives up.
/// One thread reads those signals and queues keepalives; a second thread writes to the socket.
/// Thread-safe.
final class OutboundLink {
  private static final byte[] KEEPALIVE = {'\n'};

  private final SecuredSocket socket;
  private final ThreadPoolExecutor writerThread;
  private final FrameWriter writer;
  private final AtomicReference<Optional<String>> endReason =
      new AtomicReference<>(Optional.empty());
  private final CountDownLatch ended = new CountDownLatch(1);
  private final long backOffNanos;
  private volatile long lastSignalNanos = System.nanoTime();

  /// When liveness signals last resumed after a gap of at least `backOffNanos`.
  private volatile long resumedNanos;

  /// @param socket a connection whose other end is authenticated as `peer`
  OutboundLink(int peer, SecuredSocket socket, PeerLinks.Settings settings) {
    this.socket = socket;
    this.backOffNanos = settings.backedOffAfter().toNanos();
    this.resumedNanos = lastSignalNanos - backOffNanos;
    this.writerThread =
        new ThreadPoolExecutor(
            1,
            1,
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            ProcessEnd.criticalThread("peer-" + peer + "-writer").daemon(true).factory(),
            new ThreadPoolExecutor.DiscardPolicy());
    writerThread.prestartCoreThread();
    this.writer = new FrameWriter(socket, settings.queueBytesMax(), writerThread);
    ProcessEnd.criticalThread("peer-" + peer + "-watcher")
        .daemon(true)
        .start(() -> close(readLivenessSignals(settings)));
  }

  /// Queues a frame for the next `flush`. If the queue is full, closes the link and returns false,
  /// because dropping a single frame would leave a gap in the stream.
  boolean send(byte[] frame) {
    boolean isQueued = writer.send(frame);
    if (!isQueued) {
      close("the send queue is full");
    }
    return isQueued;
  }

  /// Starts writing the queued frames. Never blocks.
  void flush() {
    writer.flush();
  }

  /// Returns the `System.nanoTime` of the last liveness signal.
  long lastSignalNanos() {
    return lastSignalNanos;
  }

  /// Returns whether liveness signals have just resumed after a long gap, which means that a
  /// network outage has just ended. Frames from this server may then still be stuck. Each direction
  /// of a TCP connection recovers only when its sender next retransmits, and this server's next
  /// retransmission may be seconds away.
  boolean mayBeBackedOff() {
    return System.nanoTime() - resumedNanos < backOffNanos;
  }

  /// Waits for the link to end. Returns false if the timeout expires first.
  boolean awaitEnd(long nanos) throws InterruptedException {
    return ended.await(nanos, TimeUnit.NANOSECONDS);
  }

  /// Returns why the link ended, or empty if it is still open.
  Optional<String> endReason() {
    return endReason.get();
  }

  /// Closes the link. Only the first reason is kept.
  void close(String reason) {
    endReason.updateAndGet(first -> first.or(() -> Optional.of(reason)));
    writer.close();
    writerThread.shutdown();
    ended.countDown();
  }

  /// Reads liveness signals and queues keepalives until the link ends. Returns why it ended.
  private String readLivenessSignals(PeerLinks.Settings settings) {
    long keepaliveNanos = System.nanoTime();
    try {
      socket.socket().setSoTimeout(Math.toIntExact(settings.silenceMax().toMillis()));
      for (int next = socket.in().read(); next >= 0; next = socket.in().read()) {
        if (next != '\n') {
          return "the peer sent data other than liveness signals on a one-way link";
        }
        long now = System.nanoTime();
        if (now - lastSignalNanos >= backOffNanos) {
          resumedNanos = now;
        }
        lastSignalNanos = now;
        if (lastSignalNanos - keepaliveNanos >= settings.keepaliveInterval().toNanos()) {
          keepaliveNanos = lastSignalNanos;
          send(KEEPALIVE);
          flush();
        }
      }
      return "the peer closed the link";
    } catch (SocketTimeoutException e) {
      return "the peer stopped responding";
    } catch (IOException e) {
      return String.valueOf(e.getMessage());
    }
  }
}
