package holdfast.transport;

import holdfast.transport.tls.SocketStream;
import holdfast.wire.FrameException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The links that peers have dialled, read by the thread that handles their frames: a frame costs
/// one wake-up. That thread waits here for other work, too, and `wakeUp` ends the wait. Methods are
/// for that thread unless they say that they are for any.
public final class PeerInbox implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(PeerInbox.class);

  /// Bytes read from one link before the next one's turn.
  private static final int READ_BYTES_MAX = 256 * 1_024;

  private final Selector selector;
  private final Queue<Link> arriving = new ConcurrentLinkedQueue<>();

  /// Links with received bytes that the selector does not report.
  private final Queue<Link> unfinished = new ArrayDeque<>();

  private final Map<Integer, Link> byPeer = new ConcurrentHashMap<>();
  private final byte[] buffer = new byte[READ_BYTES_MAX];

  /// `await` has looked what there is, and `receive` has not taken it yet.
  private boolean hasLooked;

  private volatile boolean closed;

  public PeerInbox() {
    try {
      selector = Selector.open();
    } catch (IOException e) {
      throw new UncheckedIOException("no means to wait for sockets", e);
    }
  }

  /// Receives the frames and the end of a link. Called on the reading thread; `onEnd` also on a
  /// thread that closes the link.
  interface Receiver {
    /// What came on older links of the same peer has been received; they have ended.
    void onBegin();

    /// A frame came.
    ///
    /// @throws FrameException ends the link
    void onFrame(byte[] line) throws FrameException;

    /// The last call.
    void onEnd();
  }

  /// A link that a peer dialled and proved.
  static final class Link implements FrameCutter.Sink {
    private final int peer;
    private final PeerInput input;
    private final Receiver receiver;

    /// Whether it is in `unfinished`.
    private boolean isUnfinished;

    private final CountDownLatch end = new CountDownLatch(1);
    private final AtomicBoolean hasEnded = new AtomicBoolean();

    Link(int peer, PeerInput input, Receiver receiver) {
      this.peer = peer;
      this.input = input;
      this.receiver = receiver;
    }

    /// Whether it ended within `limit`.
    boolean awaitEnd(Duration limit) throws InterruptedException {
      return end.await(limit.toNanos(), TimeUnit.NANOSECONDS);
    }

    /// Sends an empty line, if the socket takes it.
    void giveSignOfLife() {
      input.sendEmptyLine();
    }

    @Override
    public boolean onLine(byte[] line) {
      try {
        receiver.onFrame(line);
        return true;
      } catch (FrameException e) {
        log.warn("closing the link from server {}: {}", peer, e.getMessage());
        return false;
      }
    }

    @Override
    public void onTooLarge() {
      log.warn("closing the link from server {}: a frame is too long", peer);
    }

    private void end() {
      if (hasEnded.compareAndSet(false, true)) {
        input.close();
        receiver.onEnd();
        end.countDown();
      }
    }
  }

  /// Has `link` read from now on, after all that came on an older one of that peer, which ends. For
  /// any thread.
  void add(Link link) {
    arriving.add(link);
    if (closed) {
      endAll();
    }
    wakeUp();
  }

  /// The link from `peer`, if there is one. For any thread.
  Optional<Link> of(int peer) {
    return Optional.ofNullable(byPeer.get(peer));
  }

  /// Ends the link from `peer`, if there is one. On the reading thread.
  void drop(int peer) {
    of(peer).ifPresent(this::end);
  }

  /// Waits until something arrives, or `wakeUp`, or an interrupt, but no longer than `nanos`.
  public void await(long nanos) {
    if (arriving.isEmpty() && unfinished.isEmpty() && nanos > 0) {
      // Milliseconds is all that a selector knows.
      look(TimeUnit.NANOSECONDS.toMillis(nanos) + 1);
    }
  }

  /// Ends an `await`, or the next one. For any thread.
  public void wakeUp() {
    selector.wakeup();
  }

  /// Hands what has arrived to the links' receivers, as far as one read each brings it.
  public void receive() {
    for (Link link = arriving.poll(); link != null; link = arriving.poll()) {
      begin(link);
    }
    if (!hasLooked) {
      look(0);
    }
    hasLooked = false;
    for (SelectionKey key : selector.selectedKeys()) {
      readOnce((Link) key.attachment());
    }
    selector.selectedKeys().clear();
    // Links added meanwhile are read next time. A link that has ended may be among them.
    for (int turns = unfinished.size(); turns > 0; turns--) {
      Link link = unfinished.remove();
      link.isUnfinished = false;
      if (!link.hasEnded.get()) {
        readOnce(link);
      }
    }
  }

  /// Ends all links, also those that come later. The reading thread must not be in `receive` any
  /// more. For any thread.
  @Override
  public void close() {
    closed = true;
    endAll();
    try {
      selector.close();
    } catch (IOException e) {
      log.debug("closing the peers' selector: {}", e.getMessage());
    }
  }

  private void endAll() {
    byPeer.values().forEach(Link::end);
    for (Link link = arriving.poll(); link != null; link = arriving.poll()) {
      link.end();
    }
  }

  private void look(long timeoutMs) {
    try {
      if (timeoutMs > 0) {
        selector.select(timeoutMs);
      } else {
        selector.selectNow();
      }
      hasLooked = true;
    } catch (IOException e) {
      throw new UncheckedIOException("cannot wait for peers any more", e);
    }
  }

  private void begin(Link link) {
    try {
      Link before = byPeer.put(link.peer, link);
      if (before != null) {
        // The peer has dialled anew, so its older link is dead. Its last frames come first.
        while (!before.hasEnded.get() && readOnce(before)) {
          log.trace("more came on the older link from server {}", link.peer);
        }
        before.end();
      }
      link.receiver.onBegin();
      goOn(link, link.input.begin(selector, link));
    } catch (IOException e) {
      log.debug("the link from server {} ended: {}", link.peer, e.getMessage());
      end(link);
    }
  }

  /// Returns true if anything was received.
  private boolean readOnce(Link link) {
    try {
      PeerInput.Result result = link.input.read(buffer, link);
      goOn(link, result);
      return result == PeerInput.Result.SOME || result == PeerInput.Result.MORE;
    } catch (IOException e) {
      log.debug("the link from server {} ended: {}", link.peer, e.getMessage());
      end(link);
      return false;
    }
  }

  private void goOn(Link link, PeerInput.Result result) {
    switch (result) {
      case NOTHING, SOME -> {}
      case MORE -> {
        if (!link.isUnfinished) {
          link.isUnfinished = true;
          unfinished.add(link);
        }
      }
      case END -> end(link);
    }
  }

  private void end(Link link) {
    byPeer.remove(link.peer, link);
    link.end();
  }

  /// Reads the socket of a link that a peer has dialled, on the thread that handles its frames.
  /// That thread also decrypts: for a frame this takes a few microseconds, less than waking another
  /// thread.
  static final class PeerInput {
    private static final Logger log = LoggerFactory.getLogger(PeerInput.class);

    /// Reads in a row of one encrypted link before the others' turn.
    private static final int READS_MAX = 16;

    private static final ByteBuffer EMPTY_LINE =
        ByteBuffer.wrap(new byte[] {'\n'}).asReadOnlyBuffer();

    /// Result of `read`.
    enum Result {
      NOTHING,
      SOME,
      /// Received bytes are left that the selector does not report.
      MORE,
      /// The link has ended, or its receiver wants no more.
      END
    }

    private final SocketStream stream;
    private final byte[] begun;
    private final LineCutter lines;

    /// @param begun bytes received together with the handshake
    PeerInput(SocketStream stream, byte[] begun, int lineBytesMax) {
      this.stream = stream;
      this.begun = begun;
      this.lines = new LineCutter(lineBytesMax);
    }

    /// Registers the socket with `selector`, with `link` attached to the key, and passes on what
    /// was received with the handshake.
    Result begin(Selector selector, FrameCutter.Sink link) throws IOException {
      stream.channel().configureBlocking(false);
      stream.channel().register(selector, SelectionKey.OP_READ, link);
      if (!lines.add(begun, begun.length, link)) {
        return Result.END;
      }
      return stream.isEncrypted() ? Result.MORE : Result.NOTHING;
    }

    /// Reads what has arrived, within bounds, and passes the lines to `link`.
    Result read(byte[] buffer, FrameCutter.Sink link) throws IOException {
      int reads = 0;
      while (reads < READS_MAX) {
        int count = stream.read(ByteBuffer.wrap(buffer));
        if (count < 0 || (count > 0 && !lines.add(buffer, count, link))) {
          return Result.END;
        }
        if (count == 0) {
          return reads == 0 ? Result.NOTHING : Result.SOME;
        }
        reads++;
        if (!stream.isEncrypted()) {
          return Result.SOME;
        }
      }
      return Result.MORE;
    }

    /// Sends an empty line, if the socket takes it. For any thread.
    void sendEmptyLine() {
      try {
        stream.write(EMPTY_LINE.duplicate());
      } catch (IOException e) {
        log.trace("a peer hears nothing any more", e);
      }
    }

    /// For any thread.
    void close() {
      Connection.closeQuietly(stream.channel().socket());
    }
  }
}
