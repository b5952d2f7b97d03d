package holdfast.transport;

import holdfast.quota.LifeCycle;
import holdfast.quota.Quota;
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
import java.util.function.Supplier;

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

  /// The memory of a queued frame apart from its bytes: the array's header, and the references.
  private static final int FRAME_BYTES = 32;

  private final Sink sink;
  private final long unreadBytesMax;
  private final long queueBytesMax;
  private final Executor executor;
  private final Optional<ConnectionBudget.Reservation> memory;

  // Guarded by `this`.
  private ArrayDeque<byte[]> queue = new ArrayDeque<>(0);

  /// The frames in `queue` that are responses rather than events, in the same order.
  private ArrayDeque<byte[]> responses = new ArrayDeque<>(0);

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
      return new SocketSink(socket, Optional::empty);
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

  /// Creates a writer for a client connection. Queued bytes are charged to `reservation`, whose
  /// life cycle reaches CLOSING when the writer stops accepting frames.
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
    return send(frame, true);
  }

  /// Queues a frame like `send`, but charges it as an event; see `ClientChannel.Memory.addEvents`.
  public boolean sendEvent(byte[] frame) {
    return send(frame, false);
  }

  private boolean send(byte[] frame, boolean isResponse) {
    synchronized (this) {
      if (isFinishing || !isOpen() || !hasRoom(frame.length)) {
        return false;
      }
      if (isResponse) {
        responses.add(frame);
      } else if (memory.isPresent()) {
        memory.get().onQueued(frame);
      }
      queue.add(frame);
      bytes += frame.length;
      if (writeStartNanos.isPresent()) {
        unreadBytes += frame.length;
      }
    }
    charge(isResponse ? memoryOf(frame) : 0, isResponse ? 0 : memoryOf(frame));
    return true;
  }

  private boolean isOpen() {
    return memory.isEmpty() || memory.get().lifeCycle().isOpen();
  }

  private static int memoryOf(byte[] frame) {
    return FRAME_BYTES + frame.length;
  }

  private boolean hasRoom(int length) {
    if (bytes + length <= unreadBytesMax) {
      return true;
    }
    return bytes + length <= queueBytesMax
        && unreadBytes + length <= unreadBytesMax
        && writeNanos() < ConnectionBudget.STALLED_WRITE_NANOS;
  }

  /// Queues an event like `sendEvent`, but never lets the queue grow beyond `unreadBytesMax`:
  /// `BURST_FACTOR` does not apply.
  public boolean offer(byte[] frame) {
    return queuedBytes() + frame.length <= unreadBytesMax && sendEvent(frame);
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
    Batch discarded;
    synchronized (this) {
      if (isFinishing) {
        return false;
      }
      isFinishing = true;
      afterLast = Optional.of(onWritten);
      discarded = discardQueued ? discardQueue() : Batch.EMPTY;
      queue.add(last);
      bytes += last.length;
    }
    charge(-discarded.responseMemory(), memoryOf(last) - discarded.eventMemory());
    if (discardQueued) {
      memory.ifPresent(ConnectionBudget.Reservation::onDiscarded);
    }
    onClosing();
    flush();
    return true;
  }

  /// Closes the socket at once. Queued frames are lost.
  @Override
  public void close() {
    sink.close();
    Batch discarded;
    synchronized (this) {
      isFinishing = true;
      afterLast = Optional.empty();
      discarded = discardQueue();
      notifyAll();
    }
    charge(-discarded.responseMemory(), -discarded.eventMemory());
    memory.ifPresent(ConnectionBudget.Reservation::onDiscarded);
    onClosing();
  }

  private void onClosing() {
    memory.ifPresent(reservation -> reservation.lifeCycle().advanceTo(LifeCycle.State.CLOSING));
  }

  private void charge(long responseMemory, long eventMemory) {
    if (memory.isPresent()) {
      memory.get().add(responseMemory);
      memory.get().addEvents(eventMemory);
    }
  }

  /// Frames that were removed from the queue, and are still charged.
  ///
  /// @param size their total length
  private record Batch(List<byte[]> frames, long size, long responseMemory, long eventMemory) {
    static final Batch EMPTY = new Batch(List.of(), 0, 0, 0);
  }

  /// Removes frames from the queue until they have at least `sizeMin` bytes.
  @SuppressWarnings("ReferenceEquality") // `responses` holds the same arrays as `queue`.
  private Batch remove(long sizeMin) {
    List<byte[]> frames = new ArrayList<>();
    long size = 0;
    long responseMemory = 0;
    while (size < sizeMin && !queue.isEmpty()) {
      byte[] frame = queue.remove();
      frames.add(frame);
      size += frame.length;
      if (responses.peek() == frame) {
        responseMemory += memoryOf(responses.remove());
      }
    }
    return new Batch(
        frames, size, responseMemory, size + (long) FRAME_BYTES * frames.size() - responseMemory);
  }

  private Batch discardQueue() {
    Batch discarded = remove(Long.MAX_VALUE);
    bytes -= discarded.size();
    return discarded;
  }

  private void writeAll() {
    try {
      while (writeNext()) {
        // Continue until the queue is empty.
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

  /// Makes one write. Returns false if the queue is empty, and the writing task must then end.
  private boolean writeNext() throws IOException {
    if (endIfEmpty()) {
      return false;
    }
    // A socket's buffer accepts megabytes before a write blocks, and an account may have thousands
    // of sockets. Their threads must not keep those of other accounts waiting.
    try (Quota.Scope _ =
        memory.isPresent() ? memory.get().quota().beginWork(memory.get().lifeCycle()) : () -> {}) {
      write(take());
    }
    return true;
  }

  private synchronized boolean endIfEmpty() {
    if (queue.isEmpty()) {
      isWriting = false;
      // An ArrayDeque never shrinks, so replace both to free their memory.
      queue = new ArrayDeque<>(0);
      responses = new ArrayDeque<>(0);
    }
    return !isWriting;
  }

  private synchronized Batch take() {
    writeStartNanos = OptionalLong.of(System.nanoTime());
    return remove(WRITE_BYTES);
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

  private void write(Batch batch) throws IOException {
    // The sink joins several frames into a copy, which it holds for as long as the write blocks.
    long copyBytes = batch.frames().size() > 1 ? batch.size() : 0;
    charge(0, copyBytes);
    try {
      sink.write(batch.frames());
    } finally {
      charge(-batch.responseMemory(), -batch.eventMemory() - copyBytes);
      memory.ifPresent(reservation -> reservation.onWritten(batch.frames()));
      synchronized (this) {
        bytes -= batch.size();
        unreadBytes = Math.max(0, unreadBytes - batch.size());
        writeStartNanos = OptionalLong.empty();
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

  /// @param handler writes the frames, once the connection has a handler
  record SocketSink(SecuredSocket socket, Supplier<Optional<LineHandler>> handler) implements Sink {
    @Override
    public void write(List<byte[]> frames) throws IOException {
      byte[] all = frames.size() == 1 ? frames.getFirst() : joined(frames);
      if (handler.get().isPresent()) {
        handler.get().get().write(all, socket.out());
      } else {
        socket.out().write(all);
      }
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
