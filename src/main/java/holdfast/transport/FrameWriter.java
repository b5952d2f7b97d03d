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

/// Writes the frames of one connection. Frames wait in a queue that is bounded in bytes. `flush`
/// starts a task that writes them with blocking calls and ends when the queue is empty, so a sender
/// never waits for the receiver. Writes have no timeout; `close` aborts a stalled write. A failed
/// write closes the connection, which the reading thread then notices. Thread-safe.
public final class FrameWriter implements AutoCloseable {
  /// Small frames are joined into writes of about this size.
  private static final int WRITE_BYTES = 64 << 10;

  /// The hard limit of a client's queue, as a multiple of `unreadBytesMax`. The extra capacity is
  /// only for frames that pile up because this server is too busy to write them. Frames that pile
  /// up because the client reads slowly are limited to `unreadBytesMax`.
  private static final int BURST_FACTOR = 8;

  private final Sink sink;
  private final long unreadBytesMax;
  private final long queueBytesMax;
  private final Executor executor;
  private final Optional<ConnectionBudget.Reservation> memory;

  // Guarded by `this`.
  private ArrayDeque<byte[]> queue = new ArrayDeque<>(0);

  /// The total size of the frames in `queue` and the frames that are being written.
  private long bytes;

  /// The part of `bytes` that has piled up because the receiver reads slowly. It grows by each
  /// frame that is queued while a write is in progress, and shrinks by each completed write. A
  /// frame that is queued while the writing task waits for a CPU does not count, because that delay
  /// is not the receiver's fault.
  private long unreadBytes;

  /// Whether the writing task has been started and has not ended yet.
  private boolean isWriting;

  /// When the current write began, or empty between writes. Written under the lock.
  private volatile OptionalLong writeStartNanos = OptionalLong.empty();

  /// The callback to run after the last frame is written. Present once that frame is queued.
  private Optional<Runnable> afterLast = Optional.empty();

  /// True once `finish` or `close` has been called. New frames are then rejected.
  private volatile boolean isFinishing;

  /// The connection that the frames are written to.
  public interface Sink {
    /// Writes frames, blocking until the socket has accepted them.
    void write(List<byte[]> frames) throws IOException;

    /// Signals the end of the stream to the receiver. May block.
    void shutdownOutput() throws IOException;

    boolean isClosed();

    /// Closes the connection, which aborts a stalled write. Never blocks.
    void close();

    /// Returns a sink that writes the frames to a socket unchanged.
    static Sink of(SecuredSocket socket) {
      return new SocketSink(socket);
    }
  }

  /// Creates a writer whose memory does not count against any budget.
  ///
  /// @param queueBytesMax maximum bytes queued or being written; must fit the largest frame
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

  /// Creates a writer for a client connection. Queued bytes are charged to `reservation`.
  ///
  /// @param unreadBytesMax maximum bytes queued because the client reads too slowly; must fit the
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

  /// Queues a whole frame for the next `flush`. Returns false, and sends no part of the frame, if
  /// the queue would exceed its limit or `finish` or `close` has been called.
  public boolean send(byte[] frame) {
    synchronized (this) {
      if (isFinishing || !hasRoom(frame.length)) {
        return false;
      }
      memory.ifPresent(reservation -> reservation.onQueued(frame));
      queue.add(frame);
      bytes += frame.length;
      if (writeStartNanos.isPresent()) {
        unreadBytes += frame.length;
      }
    }
    charge(frame.length);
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

  /// Queues a frame like `send`, but never lets the queue grow beyond `unreadBytesMax`:
  /// `BURST_FACTOR` does not apply.
  public boolean offer(byte[] frame) {
    return queuedBytes() + frame.length <= unreadBytesMax && send(frame);
  }

  /// Returns the duration of the current write, or 0 if there is none.
  private long writeNanos() {
    OptionalLong begun = writeStartNanos;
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

  /// Returns the number of bytes that are queued or being written.
  public synchronized long queuedBytes() {
    return bytes;
  }

  /// Waits until at most `limit` bytes are queued. Returns false if the timeout expires or the
  /// socket is closed first.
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

  /// Returns whether new frames are rejected.
  public boolean isFinishing() {
    return isFinishing;
  }

  /// Sends a last frame regardless of the queue limit, and then half-closes the socket. Returns
  /// false if the writer was already finishing. Never blocks.
  ///
  /// @param discardQueued whether to drop the queued frames that are not being written yet
  /// @param onWritten runs on the writing task after the half-close
  public boolean finish(byte[] last, boolean discardQueued, Runnable onWritten) {
    long change;
    synchronized (this) {
      if (isFinishing) {
        return false;
      }
      isFinishing = true;
      afterLast = Optional.of(onWritten);
      change = last.length - (discardQueued ? discardQueue() : 0);
      queue.add(last);
      bytes += last.length;
    }
    charge(change);
    if (discardQueued) {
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
    charge(-discarded);
    memory.ifPresent(ConnectionBudget.Reservation::onDiscarded);
  }

  private void charge(long change) {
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
      Optional<Runnable> onWritten = takeAfterLast();
      if (onWritten.isPresent()) {
        sink.shutdownOutput();
        onWritten.get().run();
      }
    } catch (IOException e) {
      close();
    }
  }

  /// Removes the frames for one write from the queue, and returns them. If the queue is empty,
  /// returns an empty list, and the writing task must then end.
  private synchronized List<byte[]> take() {
    List<byte[]> batch = new ArrayList<>();
    for (int size = 0; size < WRITE_BYTES && !queue.isEmpty(); size += batch.getLast().length) {
      batch.add(queue.remove());
    }
    if (batch.isEmpty()) {
      isWriting = false;
      // An ArrayDeque never shrinks, so replace it to free its memory.
      queue = new ArrayDeque<>(0);
    } else {
      writeStartNanos = OptionalLong.of(System.nanoTime());
    }
    return batch;
  }

  private synchronized Optional<Runnable> takeAfterLast() {
    if (isWriting || !queue.isEmpty()) {
      // `finish` queued the last frame after this task had found the queue empty. Another writing
      // task will write that frame and run the `afterLast` callback.
      return Optional.empty();
    }
    Optional<Runnable> onWritten = afterLast;
    afterLast = Optional.empty();
    return onWritten;
  }

  private void write(List<byte[]> batch) throws IOException {
    int size = sizeOf(batch);
    try {
      sink.write(batch);
    } finally {
      charge(-size);
      memory.ifPresent(reservation -> reservation.onWritten(batch));
      synchronized (this) {
        bytes -= size;
        unreadBytes = Math.max(0, unreadBytes - size);
        writeStartNanos = OptionalLong.empty();
        notifyAll();
      }
    }
    if (size >= WRITE_BYTES && Thread.currentThread().isVirtual()) {
      // Pause so that other virtual threads can run. A socket's buffer accepts megabytes before a
      // write blocks, so this thread could otherwise occupy its carrier for a long time.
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
