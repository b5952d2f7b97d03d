package holdfast.transport;

import holdfast.transport.budget.ConnectionBudget;
import holdfast.transport.tls.SecuredSocket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;

/// The writing side of one connection. Frames wait in a queue that is bounded in bytes. `flush`
/// starts a task that writes them with blocking calls and ends when the queue is empty, so no
/// sender ever waits for the receiver. A write has no timeout: `close` ends one that is stalled. A
/// failed write closes the connection, which its reader notices. Thread-safe.
public final class FrameWriter implements AutoCloseable {
  /// Small frames are joined into writes of about this size.
  private static final int WRITE_BYTES = 64 << 10;

  /// A client's queue may be this many times its bound while the delay is this server's.
  private static final int BURST_FACTOR = 8;

  private final Sink sink;
  private final long unreadBytesMax;
  private final long queueBytesMax;
  private final Executor executor;
  private final Optional<ConnectionBudget.Reservation> memory;

  // Guarded by `this`.
  private ArrayDeque<byte[]> queue = new ArrayDeque<>(0);

  /// The bytes in `queue`, and those being written.
  private long bytes;

  /// The part of `bytes` that is due to the receiver: the bytes queued during a write, less those
  /// written since. Frames that are queued while the task waits for a processor do not count.
  private long unreadBytes;

  /// Whether the writing task exists.
  private boolean isWriting;

  /// When the write in progress began; empty between two writes. Written under the lock.
  private volatile OptionalLong writeBegunNanos = OptionalLong.empty();

  /// Present once the last frame is queued; runs when it is written.
  private Optional<Runnable> afterLast = Optional.empty();

  /// No further frame is accepted.
  private volatile boolean isFinishing;

  /// The connection that takes the frames.
  public interface Sink {
    /// Writes frames, and blocks until the socket has taken them.
    void write(List<byte[]> frames) throws IOException;

    /// Tells the other side that no frame follows. May block.
    void shutdownOutput() throws IOException;

    boolean isClosed();

    /// Closes the connection, which ends a stalled write. Never blocks.
    void close();

    /// Returns a sink that writes the frames to a socket as they are.
    static Sink of(SecuredSocket socket) {
      return new SocketSink(socket);
    }
  }

  /// Creates a writer for a socket whose memory is not counted.
  ///
  /// @param queueBytesMax bytes that may wait, including those being written; at least the largest
  ///   frame
  /// @param executor runs the writing task
  public FrameWriter(SecuredSocket socket, long queueBytesMax, Executor executor) {
    this(Sink.of(socket), queueBytesMax, queueBytesMax, executor, Optional.empty());
  }

  private FrameWriter(
      Sink sink,
      long unreadBytesMax,
      long queueBytesMax,
      Executor executor,
      Optional<ConnectionBudget.Reservation> memory) {
    this.sink = sink;
    this.unreadBytesMax = unreadBytesMax;
    this.queueBytesMax = queueBytesMax;
    this.executor = executor;
    this.memory = memory;
  }

  /// Creates a writer for a client, whose queue counts in `reservation`.
  ///
  /// @param unreadBytesMax bytes that may wait because the client reads too slowly; at least the
  ///   largest frame
  /// @param executor runs the writing task
  public static FrameWriter forClient(
      Sink sink, long unreadBytesMax, Executor executor, ConnectionBudget.Reservation reservation) {
    FrameWriter writer =
        new FrameWriter(
            sink,
            unreadBytesMax,
            BURST_FACTOR * unreadBytesMax,
            executor,
            Optional.of(reservation));
    reservation.watchWrites(writer::writeNanos);
    return writer;
  }

  /// Queues a whole frame for the next `flush`. Returns false if the queue would exceed its bound,
  /// or after `finish` or `close`: then nothing of the frame is sent.
  public boolean send(byte[] frame) {
    synchronized (this) {
      if (isFinishing || !hasRoom(frame.length)) {
        return false;
      }
      memory.ifPresent(reservation -> reservation.onQueued(frame));
      queue.add(frame);
      bytes += frame.length;
      if (writeBegunNanos.isPresent()) {
        unreadBytes += frame.length;
      }
    }
    count(frame.length);
    return true;
  }

  private boolean hasRoom(int length) {
    if (bytes + length <= unreadBytesMax) {
      return true;
    }
    return bytes + length <= queueBytesMax
        && unreadBytes + length <= unreadBytesMax
        && writeNanos() < ConnectionBudget.STALLED_WRITE_NANOS;
  }

  /// Like `send`, but never exceeds the smaller bound.
  public boolean offer(byte[] frame) {
    return queuedBytes() + frame.length <= unreadBytesMax && send(frame);
  }

  /// The duration of the write in progress; 0 if there is none.
  private long writeNanos() {
    OptionalLong begun = writeBegunNanos;
    return begun.isPresent() ? System.nanoTime() - begun.getAsLong() : 0;
  }

  /// Starts writing the queued frames. Never blocks.
  public void flush() {
    synchronized (this) {
      if (isWriting || queue.isEmpty()) {
        return;
      }
      isWriting = true;
    }
    executor.execute(this::writeAll);
  }

  /// The bytes that are queued or being written.
  public synchronized long queuedBytes() {
    return bytes;
  }

  /// Waits until at most `limit` bytes are queued. Returns false if the time passed or the socket
  /// was closed first.
  public synchronized boolean awaitBelow(long limit, Duration timeout) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    while (bytes > limit && !sink.isClosed()) {
      long leftNanos = deadlineNanos - System.nanoTime();
      if (leftNanos <= 0) {
        return false;
      }
      wait(Duration.ofNanos(leftNanos).toMillis() + 1);
    }
    return !sink.isClosed();
  }

  /// Whether no further frame is accepted.
  public boolean isFinishing() {
    return isFinishing;
  }

  /// Sends a last frame regardless of the bound, and then half-closes the socket. Returns false if
  /// the writer was finishing already. Never blocks.
  ///
  /// @param discards drops the queued frames whose writing has not begun
  /// @param then runs on the writing task after the half-close
  public boolean finish(byte[] last, boolean discards, Runnable then) {
    long change;
    synchronized (this) {
      if (isFinishing) {
        return false;
      }
      isFinishing = true;
      afterLast = Optional.of(then);
      change = last.length - (discards ? discardQueue() : 0);
      queue.add(last);
      bytes += last.length;
    }
    count(change);
    if (discards) {
      memory.ifPresent(ConnectionBudget.Reservation::onDiscarded);
    }
    flush();
    return true;
  }

  /// Closes the socket at once. Queued frames are lost.
  @Override
  public void close() {
    sink.close();
    long discarded;
    synchronized (this) {
      isFinishing = true;
      afterLast = Optional.empty();
      discarded = discardQueue();
      notifyAll();
    }
    count(-discarded);
    memory.ifPresent(ConnectionBudget.Reservation::onDiscarded);
  }

  private void count(long change) {
    memory.ifPresent(reservation -> reservation.add(change));
  }

  private long discardQueue() {
    long discarded = queue.stream().mapToLong(frame -> frame.length).sum();
    queue.clear();
    bytes -= discarded;
    return discarded;
  }

  private void writeAll() {
    try {
      for (List<byte[]> batch = take(); !batch.isEmpty(); batch = take()) {
        write(batch);
      }
      Optional<Runnable> then = takeAfterLast();
      if (then.isPresent()) {
        sink.shutdownOutput();
        then.get().run();
      }
    } catch (IOException e) {
      close();
    }
  }

  /// Removes the frames of one write from the queue. If there are none, the task must end.
  private synchronized List<byte[]> take() {
    List<byte[]> batch = new ArrayList<>();
    for (int size = 0; size < WRITE_BYTES && !queue.isEmpty(); size += batch.getLast().length) {
      batch.add(queue.remove());
    }
    if (batch.isEmpty()) {
      isWriting = false;
      // A deque keeps the capacity of its busiest moment.
      queue = new ArrayDeque<>(0);
    } else {
      writeBegunNanos = OptionalLong.of(System.nanoTime());
    }
    return batch;
  }

  private synchronized Optional<Runnable> takeAfterLast() {
    if (isWriting || !queue.isEmpty()) {
      // The last frame was queued just now, and another task writes it.
      return Optional.empty();
    }
    Optional<Runnable> then = afterLast;
    afterLast = Optional.empty();
    return then;
  }

  private void write(List<byte[]> batch) throws IOException {
    int size = sizeOf(batch);
    try {
      sink.write(batch);
    } finally {
      count(-size);
      memory.ifPresent(reservation -> reservation.onWritten(batch));
      synchronized (this) {
        bytes -= size;
        unreadBytes = Math.max(0, unreadBytes - size);
        writeBegunNanos = OptionalLong.empty();
        notifyAll();
      }
    }
    if (size >= WRITE_BYTES && Thread.currentThread().isVirtual()) {
      // Lets other connections run: a socket's buffer takes megabytes before a write blocks.
      LockSupport.parkNanos(1);
    }
  }

  private static int sizeOf(List<byte[]> frames) {
    int size = 0;
    for (byte[] frame : frames) {
      size += frame.length;
    }
    return size;
  }

  private record SocketSink(SecuredSocket socket) implements Sink {
    @Override
    public void write(List<byte[]> frames) throws IOException {
      socket.out().write(frames.size() == 1 ? frames.getFirst() : joined(frames));
    }

    private static byte[] joined(List<byte[]> frames) {
      ByteBuffer all = ByteBuffer.allocate(sizeOf(frames));
      frames.forEach(all::put);
      return all.array();
    }

    @Override
    public void shutdownOutput() throws IOException {
      socket.shutdownOutput();
    }

    @Override
    public boolean isClosed() {
      return socket.isClosed();
    }

    @Override
    public void close() {
      socket.close();
    }
  }
}
