package holdfast.transport;

import holdfast.transport.tls.SecuredSocket;
import holdfast.util.ProcessEnd;
import holdfast.wire.peer.PeerCodec;
import holdfast.wire.peer.PeerIdentity;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/// A link that this server dialled, and on which it only sends. Nothing comes back but an empty
/// line now and then, so that a link that leads nowhere is noticed long before TCP gives up. One
/// thread reads those and queues keepalives, and one writes. Thread-safe.
final class OutboundLink {
  private static final byte[] KEEPALIVE = {'\n'};

  private final SecuredSocket socket;
  private final byte[] keepalive;

  /// Present if the peer knows no keepalives, and gets probes instead.
  private final Optional<ProbeTimer> probes;

  private final ThreadPoolExecutor writerThread;
  private final FrameWriter writer;
  private final AtomicReference<Optional<String>> endReason =
      new AtomicReference<>(Optional.empty());
  private final CountDownLatch ended = new CountDownLatch(1);
  private final long backOffNanos;
  private volatile long heardNanos = System.nanoTime();

  /// When the last silence of at least `backOffNanos` ended.
  private volatile long resumedNanos;

  /// @param socket its other end has proven to be `peer`
  OutboundLink(int peer, PeerIdentity other, SecuredSocket socket, PeerLinks.Settings settings) {
    this.socket = socket;
    this.backOffNanos = settings.silenceBackedOff().toNanos();
    this.resumedNanos = heardNanos - backOffNanos;
    this.keepalive = other.usesKeepalives() ? KEEPALIVE : PeerCodec.probe(settings.self());
    this.probes =
        other.usesKeepalives()
            ? Optional.empty()
            : Optional.of(new ProbeTimer(settings.stallTimeout(), System.nanoTime()));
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
        .start(() -> close(readSignsOfLife(settings)));
  }

  /// Queues a frame for the next `flush`. Closes the link and returns false if its queue is full:
  /// leaving one frame out would break the order of the others.
  boolean send(byte[] frame) {
    probes.ifPresent(timer -> timer.onSent(frame.length, System.nanoTime()));
    boolean isQueued = writer.send(frame);
    if (!isQueued) {
      close("it does not read what is sent");
    }
    return isQueued;
  }

  /// Starts writing the queued frames. Never blocks.
  void flush() {
    writer.flush();
  }

  /// When the last sign of life came, as `System.nanoTime`.
  long heardNanos() {
    return heardNanos;
  }

  /// Whether a long silence has just ended. That does not show that the link works: each direction
  /// resumes at its own next retransmission, and the other one may wait for seconds more.
  boolean mayBeBackedOff() {
    return System.nanoTime() - resumedNanos < backOffNanos;
  }

  /// Whether the peer gets probes and has not responded in time.
  ///
  /// @param respondedNanos see `InboundLink.respondedNanos`
  boolean isUnanswered(long respondedNanos) {
    probes.ifPresent(timer -> timer.onResponse(respondedNanos));
    return probes.isPresent() && probes.get().isExpired(System.nanoTime());
  }

  /// Waits for the end of the link. Returns false if it has not ended within the time.
  boolean awaitEnd(long nanos) throws InterruptedException {
    return ended.await(nanos, TimeUnit.NANOSECONDS);
  }

  /// Why the link has ended, if it has.
  Optional<String> endReason() {
    return endReason.get();
  }

  /// Ends the link. The first reason counts.
  void close(String reason) {
    endReason.updateAndGet(first -> first.or(() -> Optional.of(reason)));
    writer.close();
    writerThread.shutdown();
    ended.countDown();
  }

  /// Returns the reason when the link ends.
  private String readSignsOfLife(PeerLinks.Settings settings) {
    long keepaliveNanos = System.nanoTime();
    try {
      socket.socket().setSoTimeout(Math.toIntExact(settings.silenceMax().toMillis()));
      for (int next = socket.in().read(); next >= 0; next = socket.in().read()) {
        if (next != '\n') {
          return "it sent something back on a link for sending";
        }
        long now = System.nanoTime();
        if (now - heardNanos >= backOffNanos) {
          resumedNanos = now;
        }
        heardNanos = now;
        if (heardNanos - keepaliveNanos >= settings.keepaliveInterval().toNanos()) {
          keepaliveNanos = heardNanos;
          send(keepalive);
          flush();
        }
      }
      return "it closed the link";
    } catch (SocketTimeoutException e) {
      return "nothing is heard";
    } catch (IOException e) {
      return String.valueOf(e.getMessage());
    }
  }
}
