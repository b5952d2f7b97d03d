package holdfast.transport;

import holdfast.transport.tls.SecuredSocket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;

/// The writing side of one connection. Frames wait in a queue that is bounded in bytes. `flush`
/// starts a task that writes them with blocking calls and ends when the queue is empty, so no
/// sender ever waits for the receiver. A write has no timeout: `close` ends one that is stalled. A
/// failed write closes the connection, which its reader notices. Thread-safe.
public final class FrameWriter implements AutoCloseable {
  /// Small frames are joined into writes of about this size.
  private static final int WRITE_BYTES = 64 << 10;

  private final Sink sink;
  private final long queueBytesMax;
  private final Executor executor;
  private final LongConsumer memory;

  // Guarded by `this`.
  private ArrayDeque<byte[]> queue = new ArrayDeque<>(0);

  /// The bytes in `queue`, and those being written.
  private long bytes;

  private boolean isWriting;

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
  public FrameWriter(SecuredSocket socket, long queueBytesMax, Executor executor) {
    this(Sink.of(socket), queueBytesMax, executor, _ -> {});
  }

  /// @param queueBytesMax bytes that may wait, including those being written; at least the largest
  ///   frame
  /// @param executor runs the writing task
  /// @param memory told each change of the queued bytes
  public FrameWriter(Sink sink, long queueBytesMax, Executor executor, LongConsumer memory) {
    this.sink = sink;
    this.queueBytesMax = queueBytesMax;
    this.executor = executor;
    this.memory = memory;
  }

  /// Queues a whole frame for the next `flush`. Returns false if the queue would exceed its bound,
  /// or after `finish` or `close`: then nothing of the frame is sent.
  public boolean send(byte[] frame) {
    synchronized (this) {
      if (isFinishing || bytes + frame.length > queueBytesMax) {
        return false;
      }
      queue.add(frame);
      bytes += frame.length;
    }
    memory.accept(frame.length);
    return true;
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
    memory.accept(change);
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
    memory.accept(-discarded);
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
      memory.accept(-size);
      synchronized (this) {
        bytes -= size;
        notifyAll();
      }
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
