package holdfast.transport;

import holdfast.transport.tls.SecuredSocket;
import holdfast.wire.FrameException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A link that a peer dialed, and on which this server only receives frames. Thread-safe.
///
/// The thread that accepted the link reads the frames. A second thread sends liveness signals
/// (empty lines) back to the peer, so the signals continue while the reading thread waits for the
/// replica thread.
///
/// If not even keepalives arrive, the link may be broken in that direction only. The second thread
/// then stops sending signals, so that the peer considers the link dead and dials a new connection.
final class InboundLink {
  /// Interval between liveness signals. The peer tolerates several late signals before it dials a
  /// replacement link.
  private static final Duration LIVENESS_INTERVAL = Duration.ofMillis(200);

  private static final Logger log = LoggerFactory.getLogger(InboundLink.class);

  private final int peer;
  private final SecuredSocket socket;
  private final ReadProgress progress;
  private final PeerLinks.Settings settings;
  private final CountDownLatch ended = new CountDownLatch(1);

  /// Receives the frames of a link.
  interface Receiver {
    /// Handles frames that arrived together. May block.
    ///
    /// @throws FrameException to close the link
    void onFrames(List<byte[]> lines) throws FrameException;
  }

  /// @param progress the raw input of `socket`, below TLS
  InboundLink(int peer, SecuredSocket socket, ReadProgress progress, PeerLinks.Settings settings) {
    this.peer = peer;
    this.socket = socket;
    this.progress = progress;
    this.settings = settings;
  }

  /// Passes frames to `receiver` until the link ends.
  void read(LineReader lines, Receiver receiver) throws IOException {
    Thread.ofPlatform().name("peer-" + peer + "-alive").daemon().start(this::sendLivenessSignals);
    try {
      List<byte[]> batch = new ArrayList<>();
      LineReader.Result next = lines.read();
      while (next instanceof LineReader.Line(byte[] line) && !socket.isClosed()) {
        // An empty line is a keepalive.
        if (line.length > 0) {
          batch.add(line);
        }
        if (!batch.isEmpty() && !lines.hasLine()) {
          receiver.onFrames(batch);
          batch = new ArrayList<>();
        }
        next = lines.read();
      }
      if (next instanceof LineReader.TooLarge) {
        log.warn(
            "closing the link from server {}: the server sent a frame that exceeds the size limit",
            peer);
      }
    } catch (FrameException e) {
      log.warn("closing the link from server {}: {}", peer, e.getMessage());
    }
  }

  private void sendLivenessSignals() {
    long stallNanos = settings.stallTimeout().toNanos();
    try {
      while (!awaitEnd(LIVENESS_INTERVAL)) {
        long silentNanos = progress.waitedNanos();
        if (silentNanos < stallNanos) {
          socket.out().write('\n');
        } else if (silentNanos >= stallNanos + settings.silenceMax().toNanos()) {
          // The peer has had no signals for `silenceMax`, so it has abandoned the link or crashed.
          close();
        }
      }
    } catch (IOException | InterruptedException e) {
      // Leave the socket open: the reading thread will see the same failure once it has read the
      // remaining frames.
      log.trace("stopped sending liveness signals to server {}", peer, e);
    }
  }

  /// Closes the socket, which makes `read` return.
  void close() {
    socket.close();
  }

  /// Records that the link has ended. Call this only after the handler has received all frames of
  /// the link and has been notified of its end.
  void onEnded() {
    ended.countDown();
  }

  /// Waits for `onEnded`. Returns false if the timeout expires first.
  boolean awaitEnd(Duration limit) throws InterruptedException {
    return ended.await(limit.toNanos(), TimeUnit.NANOSECONDS);
  }

  /// Waits for `onEnded`.
  void awaitEnd() throws InterruptedException {
    ended.await();
  }
}
