package holdfast.transport;

import holdfast.api.service.ClientChannel;
import holdfast.transport.budget.ConnectionBudget;
import holdfast.transport.budget.Origin;
import holdfast.transport.tls.SecuredSocket;
import holdfast.transport.tls.SocketStream;
import holdfast.transport.tls.TlsPort;
import java.io.IOException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.CancelledKeyException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One connection that carries lines both ways, without a thread of its own. An I/O thread reads it
/// and hands the lines to the handler. Frames to send wait in a queue that is bounded in bytes;
/// `flush` hands the socket all that it takes, on the caller's own thread and without ever
/// blocking, and what it does not take the I/O thread writes as soon as it can. Sending is for any
/// thread.
public final class LineChannel implements ClientChannel, AutoCloseable {
  /// The bounds.
  ///
  /// @param name begins the name of the thread that ends it
  /// @param cutter makes what cuts the input of one connection
  /// @param queueBytesMax bytes that may wait to be sent; at least the largest frame
  /// @param budget of all connections together
  public record Settings(
      String name, Supplier<FrameCutter> cutter, long queueBytesMax, ConnectionBudget budget) {
    /// Settings for lines.
    ///
    /// @param lineBytesMax of a line, the newline not counted
    public Settings(String name, int lineBytesMax, long queueBytesMax, ConnectionBudget budget) {
      this(name, () -> FrameCutter.ofLines(lineBytesMax), queueBytesMax, budget);
    }
  }

  private static final Logger log = LoggerFactory.getLogger(LineChannel.class);

  /// Time for the last frame of an evicted connection.
  private static final Duration EVICTED_DRAIN = Duration.ofSeconds(1);

  /// Reads in a row of one encrypted connection before the others' turn.
  private static final int READS_MAX = 16;

  /// Lines in a row of one connection before the others' turn.
  static final int LINES_MAX = 256;

  /// Lines in a row of a connection that has not signed in. Many such connections must not delay
  /// signed-in users.
  static final int STRANGER_LINES_MAX = 16;

  /// Up to this many bytes are encrypted by the thread that calls `flush`: one TLS record.
  private static final int ENCRYPTED_HERE_BYTES_MAX = 16 * 1_024;

  /// How long a last frame waits for the other side's first byte, which says whether it encrypts.
  private static final Duration FIRST_BYTE_MAX = Duration.ofMillis(300);

  private final SocketStream stream;
  private final SocketChannel channel;
  private final Settings settings;
  private final IoThreads.IoThread thread;
  private final String remote;
  private final String origin;
  private final ConnectionBudget.Account account;
  private final ReentrantLock lock = new ReentrantLock();

  /// Bytes were written, the input ended, or it was closed.
  private final Condition moved = lock.newCondition();

  // Guarded by `lock`.
  private final FrameQueue queue = new FrameQueue();

  /// The socket took less than there was: the I/O thread goes on when it takes more.
  private boolean waiting;

  private boolean inputEnded;
  private Optional<SelectionKey> key = Optional.empty();
  private volatile boolean finishing;
  private volatile boolean closed;

  // Owned by the I/O thread.
  private final FrameCutter lines;
  private final FrameCutter.Sink sink;

  /// Lines that may come before the others' turn.
  private int linesLeft;

  /// The handler wants no more until `resume`.
  private boolean isHeld;

  private final InputMeter input;

  /// Reading has stopped until there is memory for the rest of a line.
  private boolean isStarved;

  private volatile long heardNanos = System.nanoTime();

  /// Longest silence that the other side has announced.
  private volatile long silenceMaxNanos = Long.MAX_VALUE;

  private volatile Optional<LineHandler> handler = Optional.empty();
  private final Runnable ended;

  /// @param ended runs when the channel is closed
  LineChannel(SocketStream stream, Settings settings, IoThreads.IoThread thread, Runnable ended)
      throws IOException {
    this.ended = ended;
    this.stream = stream;
    this.channel = stream.channel();
    this.settings = settings;
    this.thread = thread;
    lines = settings.cutter().get();
    sink =
        new FrameCutter.Sink() {
          @Override
          public boolean onLine(byte[] line) {
            input.onLine();
            isHeld = !finishing && !handler().onLine(line);
            return !finishing && !isHeld && --linesLeft > 0;
          }

          @Override
          public void onTooLarge() {
            handler().onTooLarge();
          }
        };
    remote = Origin.address(channel.socket());
    origin = Origin.of(channel.socket());
    channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
    channel.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
    channel.configureBlocking(false);
    stream.onProgress(this::continueReading);
    account = settings.budget().open(origin);
    input = new InputMeter(account, stream, lines);
  }

  void handledBy(LineHandler newHandler) {
    handler = Optional.of(newHandler);
    input.countHandler(newHandler.ownBytes());
    account.onEvict(() -> thread.execute(this, this::evict));
  }

  private LineHandler handler() {
    return handler.orElseThrow();
  }

  void register(Selector selector) throws ClosedChannelException {
    lock.lock();
    try {
      key = Optional.of(channel.register(selector, SelectionKey.OP_READ, this));
    } finally {
      lock.unlock();
    }
  }

  static LineChannel of(SelectionKey key) {
    return (LineChannel) key.attachment();
  }

  @Override
  public String remote() {
    return remote;
  }

  @Override
  public String origin() {
    return origin;
  }

  @Override
  public boolean isEncrypted() {
    return stream.isEncrypted();
  }

  @Override
  public Memory memory() {
    return account;
  }

  // ---- reading, on the I/O thread

  /// `ready` is this channel's key; the one kept here may be set only in a moment.
  void onReady(SelectionKey ready, byte[] buffer) throws IOException {
    int operations;
    try {
      operations = ready.readyOps();
    } catch (CancelledKeyException e) {
      return;
    }
    if ((operations & SelectionKey.OP_WRITE) != 0) {
      writeWaiting();
    }
    if ((operations & SelectionKey.OP_READ) != 0) {
      read(buffer);
    }
  }

  private int linesMax() {
    return account.isTrusted() ? LINES_MAX : STRANGER_LINES_MAX;
  }

  private void read(byte[] buffer) throws IOException {
    boolean wasWritable = stream.isWritable();
    linesLeft = linesMax();
    try {
      for (int i = 0; i < READS_MAX; i++) {
        int room = Math.min(buffer.length, input.readBytesMax());
        int count = stream.read(ByteBuffer.wrap(buffer, 0, room));
        if (count < 0) {
          onInputEnd();
          return;
        }
        heardNanos = System.nanoTime();
        if (!finishing && !lines.add(buffer, count, sink)) {
          pause();
          resumeAfterOthers();
          return;
        }
        input.count();
        if (!input.hasRoom()) {
          pause();
          isStarved = true;
          return;
        }
        if (!stream.isEncrypted()) {
          return;
        }
        if (count == 0) {
          if (stream.isBusy()) {
            pause();
          }
          return;
        }
      }
      // The socket may have nothing new, and the stream still has.
      continueReading();
    } catch (TlsPort.PlainRefusedException e) {
      pause();
      handler().onPlainRefused(e.begin());
    } finally {
      input.count();
      if (!wasWritable && stream.isWritable()) {
        flush();
      }
    }
  }

  private void onInputEnd() {
    if (!finishing && lines.keptBytes() > 0 && handler().takesOpenLine()) {
      lines.add(new byte[] {'\n'}, 1, sink);
    }
    lock.lock();
    try {
      inputEnded = true;
      moved.signalAll();
    } finally {
      lock.unlock();
    }
    pause();
    if (!finishing) {
      handler().onEnd();
    }
  }

  private void pause() {
    interest(SelectionKey.OP_READ, false);
  }

  @Override
  public void resume() {
    thread.execute(
        this,
        () -> {
          isHeld = !closed && !finishing && !handler().onResume();
          readOn();
        });
  }

  /// Goes on reading unless the handler wants no more.
  private void continueReading() {
    thread.execute(this, this::readOn);
  }

  private void resumeAfterOthers() {
    if (linesLeft == 0) {
      continueReading();
    }
  }

  private void readOn() {
    try {
      heardNanos = System.nanoTime();
      linesLeft = linesMax();
      if (closed || (isHeld && !finishing)) {
        return;
      }
      if (finishing) {
        lines.clear();
      }
      boolean goesOn = finishing || lines.again(sink);
      input.count();
      if (goesOn) {
        interest(SelectionKey.OP_READ, true);
        if (stream.isEncrypted() && !inputEnded) {
          read(thread.buffer());
        }
      } else {
        resumeAfterOthers();
      }
    } catch (IOException e) {
      close(e.getMessage());
    } catch (RuntimeException e) {
      log.error("the connection of {} ended by a bug", remote, e);
      close("a bug");
    }
  }

  @Override
  public void closeAfterSilence(Duration most) {
    silenceMaxNanos = most.toNanos();
  }

  /// Closes the connection if nothing has come since `sinceNanos`, or a line takes too long. To be
  /// called about once a second.
  void sweep(long sinceNanos, long nowNanos) {
    // While this server does not read, it cannot know whether anything came.
    boolean listens = !isHeld && !isStarved;
    boolean isSilent =
        listens && (heardNanos - sinceNanos < 0 || nowNanos - heardNanos > silenceMaxNanos);
    Optional<String> overdue = isSilent ? Optional.of("nothing is heard") : input.overdue(nowNanos);
    if (overdue.isPresent()) {
      close(overdue.get());
      return;
    }
    account.settle();
    if (isStarved && input.hasRoom()) {
      isStarved = false;
      continueReading();
    }
  }

  private void interest(int operation, boolean wanted) {
    lock.lock();
    try {
      if (closed || (wanted && operation == SelectionKey.OP_READ && inputEnded)) {
        return;
      }
      SelectionKey mine = key.orElseThrow();
      if (wanted) {
        mine.interestOpsOr(operation);
      } else {
        mine.interestOpsAnd(~operation);
      }
      thread.wakeUp();
    } catch (CancelledKeyException e) {
      log.trace("{} was closed meanwhile", remote, e);
    } finally {
      lock.unlock();
    }
  }

  // ---- writing

  @Override
  public boolean send(byte[] frame) {
    lock.lock();
    try {
      long bytes = queue.bytes() + frame.length;
      if (finishing || closed || bytes > settings.queueBytesMax() || !account.allows(bytes)) {
        return false;
      }
      add(frame);
      return true;
    } finally {
      lock.unlock();
    }
  }

  private void add(byte[] frame) {
    queue.add(frame);
    account.add(frame.length);
  }

  /// Whether everything is written.
  private boolean write() throws IOException {
    long before = queue.bytes();
    try {
      return queue.writeTo(stream) && stream.flush();
    } finally {
      account.add(queue.bytes() - before);
      moved.signalAll();
    }
  }

  /// Encrypts here only what takes less time than waking the I/O thread; the rest that thread
  /// writes.
  @Override
  public void flush() {
    lock.lock();
    try {
      if (stream.isEncrypted() && queue.bytes() > ENCRYPTED_HERE_BYTES_MAX && !thread.isCurrent()) {
        flushLater();
        return;
      }
      if (closed || waiting || queue.isEmpty() || !stream.isWritable()) {
        return;
      }
      if (!write()) {
        waiting = true;
        interest(SelectionKey.OP_WRITE, true);
      }
    } catch (IOException e) {
      close(e.getMessage());
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void flushLater() {
    thread.execute(this, this::flush);
  }

  private void writeWaiting() throws IOException {
    lock.lock();
    try {
      if (waiting && write()) {
        waiting = false;
        interest(SelectionKey.OP_WRITE, false);
      }
    } finally {
      lock.unlock();
    }
  }

  @Override
  public boolean awaitBelow(long bytes, Duration timeout) throws InterruptedException {
    long nanos = timeout.toNanos();
    lock.lock();
    try {
      while ((queue.bytes() > bytes || (waiting && bytes == 0)) && !closed) {
        if (nanos <= 0) {
          return false;
        }
        nanos = moved.awaitNanos(nanos);
      }
      return !closed;
    } finally {
      lock.unlock();
    }
  }

  // ---- the end

  @Override
  public boolean isClosed() {
    return finishing || closed;
  }

  /// Half-closes, and reads on for as long as the other side sends, since closing with unread input
  /// would throw away what is on its way out.
  @Override
  public void closeAfterFlush(byte[] last, Duration limit) {
    finishWith(last, false, limit);
  }

  @Override
  public void closeInsteadOfFlush(byte[] last, Duration limit) {
    finishWith(last, true, limit);
  }

  private void finishWith(byte[] last, boolean discard, Duration limit) {
    lock.lock();
    try {
      if (finishing || closed) {
        return;
      }
      if (discard) {
        long before = queue.bytes();
        queue.discardUnbegun();
        account.add(queue.bytes() - before);
      }
      if (last.length > 0) {
        add(last);
      }
      finishing = true;
    } finally {
      lock.unlock();
    }
    flush();
    if (isFinished()) {
      close();
      return;
    }
    resume();
    Thread.ofVirtual().name(settings.name() + "-closer").start(() -> finish(limit));
  }

  /// Everything is sent, and nothing more will come.
  private boolean isFinished() {
    lock.lock();
    try {
      return inputEnded && queue.isEmpty() && !waiting;
    } finally {
      lock.unlock();
    }
  }

  private void finish(Duration limit) {
    try {
      if (!awaitBelow(0, FIRST_BYTE_MAX)) {
        thread.execute(this, this::speakFirst);
      }
      if (awaitBelow(0, limit)) {
        // On the thread that reads: a read at the same time would fail, and lose the last frame.
        thread.execute(this, this::endOutput);
        awaitInputEnd(limit);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      close();
    }
  }

  private void speakFirst() {
    stream.speakFirst();
    flush();
  }

  private void endOutput() {
    try {
      stream.endOutput();
    } catch (IOException e) {
      // The other side is gone: nothing to wait for.
      close();
    }
  }

  private void awaitInputEnd(Duration limit) throws InterruptedException {
    long nanos = limit.toNanos();
    lock.lock();
    try {
      while (!inputEnded && !closed && nanos > 0) {
        nanos = moved.awaitNanos(nanos);
      }
    } finally {
      lock.unlock();
    }
  }

  private void evict() {
    byte[] last = handler().onEvicted();
    if (account.isTrusted()) {
      closeInsteadOfFlush(last, EVICTED_DRAIN);
    } else {
      // There may be thousands: what the socket does not take at once is lost.
      send(last);
      flush();
      close("the server needed its memory");
    }
  }

  @Override
  public void close() {
    close("it is closed");
  }

  void close(String why) {
    lock.lock();
    try {
      if (closed) {
        return;
      }
      closed = true;
      account.add(-queue.bytes());
      queue.clear();
      moved.signalAll();
    } finally {
      lock.unlock();
    }
    SecuredSocket.close(channel.socket());
    stream.onClosed();
    account.close();
    // The I/O thread lets go of the channel in its next turn; only then is it gone.
    thread.execute(
        this,
        () -> {
          lines.clear();
          input.count();
          ended.run();
          handler().onClosed(String.valueOf(why));
        });
  }

  /// The memory and the deadlines of what one connection has sent and its handler has not seen: TLS
  /// records and the beginning of a line. Owned by the I/O thread.
  static final class InputMeter {
    /// Time for the first line, once encryption is agreed, and for every line of a stranger.
    static final Duration LINE_MAX = Duration.ofSeconds(60);

    /// Bytes of one read from a stranger: many may come at once, each with the beginning of a line.
    private static final int STRANGER_READ_BYTES = 20 << 10;

    private final ConnectionBudget.Account account;
    private final SocketStream stream;
    private final FrameCutter lines;
    private int ownBytes;
    private int lineBytes;
    private int streamBytes;
    private boolean hasLine;

    /// A line has ended since the last `count`, so what is kept is the beginning of another.
    private boolean hasNewLine;

    /// The other side owes the end of a line since then.
    private long sinceNanos = System.nanoTime();

    InputMeter(ConnectionBudget.Account account, SocketStream stream, FrameCutter lines) {
      this.account = account;
      this.stream = stream;
      this.lines = lines;
    }

    void onLine() {
      hasLine = true;
      hasNewLine = true;
    }

    /// The bytes that one read may take.
    int readBytesMax() {
      return account.isTrusted() ? Integer.MAX_VALUE : STRANGER_READ_BYTES;
    }

    /// Counts the memory of what is kept now.
    void count() {
      int kept = lines.keptBytes();
      if (kept > 0 && (lineBytes == 0 || hasNewLine)) {
        sinceNanos = System.nanoTime();
      }
      hasNewLine = false;
      if (kept != lineBytes) {
        account.add(kept - lineBytes);
        lineBytes = kept;
      }
      int held = stream.heldBytes();
      if (held != streamBytes) {
        streamBytes = held;
        account.fix(ownBytes + held);
      }
    }

    /// Counts what the handler holds; see `LineHandler.ownBytes`.
    void countHandler(int bytes) {
      ownBytes = bytes;
      account.fix(ownBytes + streamBytes);
    }

    /// Whether there is memory for more of a begun line.
    boolean hasRoom() {
      return account.allowsInput(lineBytes);
    }

    /// Why the connection must be closed, if it must. Asked about once a second.
    Optional<String> overdue(long nowNanos) {
      if (stream.isBusy()) {
        // It waits for this server.
        sinceNanos = nowNanos;
      }
      if (stream.isOverdue(nowNanos)) {
        return Optional.of("the TLS handshake takes too long");
      }
      boolean owesLine = !hasLine || (lineBytes > 0 && !account.isTrusted());
      return owesLine && nowNanos - sinceNanos > LINE_MAX.toNanos()
          ? Optional.of("a line takes too long")
          : Optional.empty();
    }
  }
}
