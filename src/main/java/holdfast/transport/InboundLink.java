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

/// A link that a peer dialled, and on which this server only receives. The thread that accepted it
/// reads its frames. A second thread sends signs of life, also while the first one waits for the
/// replica thread. Thread-safe.
final class InboundLink {
  /// Interval between signs of life. A few may be late before the peer doubts the link.
  private static final Duration SIGN_OF_LIFE = Duration.ofMillis(200);

  private static final Logger log = LoggerFactory.getLogger(InboundLink.class);

  private final int peer;
  private final SecuredSocket socket;
  private final CountDownLatch ended = new CountDownLatch(1);

  /// Receives the frames of a link.
  interface Receiver {
    /// Takes the frames that have arrived together. May block.
    ///
    /// @throws FrameException ends the link
    void onFrames(List<byte[]> lines) throws FrameException;
  }

  InboundLink(int peer, SecuredSocket socket) {
    this.peer = peer;
    this.socket = socket;
  }

  /// Passes frames to `receiver` until the link ends.
  void read(LineReader lines, Receiver receiver) throws IOException {
    Thread.ofPlatform().name("peer-" + peer + "-alive").daemon().start(this::sendSignsOfLife);
    try {
      List<byte[]> batch = new ArrayList<>();
      LineReader.Result next = lines.read();
      while (next instanceof LineReader.Line(byte[] line) && !socket.isClosed()) {
        batch.add(line);
        if (!lines.hasLine()) {
          receiver.onFrames(batch);
          batch = new ArrayList<>();
        }
        next = lines.read();
      }
      if (next instanceof LineReader.TooLarge) {
        log.warn("closing the link from server {}: a frame is too long", peer);
      }
    } catch (FrameException e) {
      log.warn("closing the link from server {}: {}", peer, e.getMessage());
    }
  }

  private void sendSignsOfLife() {
    try {
      while (!awaitEnd(SIGN_OF_LIFE)) {
        socket.out().write('\n');
      }
    } catch (IOException | InterruptedException e) {
      // The reader meets the same end, after the frames that have arrived.
      log.trace("no more signs of life for server {}", peer, e);
    }
  }

  /// Makes `read` return soon.
  void close() {
    socket.close();
  }

  /// Records that the last frame and the end of the link have been reported.
  void onEnded() {
    ended.countDown();
  }

  /// Waits for `onEnded`. Returns false if the time passed first.
  boolean awaitEnd(Duration limit) throws InterruptedException {
    return ended.await(limit.toNanos(), TimeUnit.NANOSECONDS);
  }

  /// Waits for `onEnded`.
  void awaitEnd() throws InterruptedException {
    ended.await();
  }
}
