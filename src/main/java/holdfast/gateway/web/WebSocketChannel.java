package holdfast.gateway.web;

import holdfast.api.service.ChatService;
import holdfast.api.service.ClientChannel;
import holdfast.gateway.http.ClientEndPoint;
import holdfast.gateway.json.JsonConnection;
import holdfast.gateway.json.JsonFormat;
import holdfast.wire.ClientCodec;
import holdfast.wire.Utf8;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.eclipse.jetty.util.Blocker;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.websocket.core.CloseStatus;
import org.eclipse.jetty.websocket.core.CoreSession;
import org.eclipse.jetty.websocket.core.Frame;
import org.eclipse.jetty.websocket.core.FrameHandler;
import org.eclipse.jetty.websocket.core.OpCode;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The JSON protocol on a WebSocket: each text message is one line, without its newline.
///
/// A virtual thread handles each frame, and only then asks Jetty for the next. Jetty writes on the
/// calling thread, so `send` only queues, and `flush` starts a writer if none runs. Thread-safe.
final class WebSocketChannel implements ClientChannel, FrameHandler {
  private static final Logger log = LoggerFactory.getLogger(WebSocketChannel.class);

  /// Bytes queued for one client; beyond: SLOW_CONSUMER.
  private static final int QUEUE_BYTES_MAX = 4 << 20;

  /// Time for a stranger to complete a message.
  private static final Duration STRANGER_MESSAGE_MAX = Duration.ofSeconds(60);

  /// Time for the last message of an evicted connection.
  private static final Duration EVICTED_DRAIN = Duration.ofSeconds(1);

  /// Pause before asking again whether there is memory for the rest of a long message.
  private static final Duration STARVED_PAUSE = Duration.ofSeconds(1);

  /// Messages that a writer sends in a row before other virtual threads get their turn.
  private static final int WRITES_MAX = 256;

  private static final ThreadFactory READERS =
      Thread.ofVirtual().name("websocket-reader").factory();
  private static final ThreadFactory WRITERS =
      Thread.ofVirtual().name("websocket-writer").factory();

  private final ClientEndPoint connection;
  private final ChatService chat;
  private final Duration idleMax;
  private volatile Duration silenceMax;

  // Set once, by `onOpen`.
  private volatile CoreSession socket;
  private volatile JsonConnection json;

  /// Held for every call of `json`, and guards the unfinished message.
  private final ReentrantLock reading = new ReentrantLock();

  private ByteArrayOutputStream message = new ByteArrayOutputStream(0);
  private long messageBegunNanos;

  /// The client has broken a rule: further frames are dropped.
  private boolean isBroken;

  /// Guards the queue and the writer's state.
  private final ReentrantLock lock = new ReentrantLock();

  private final Condition written = lock.newCondition();
  private final ArrayDeque<byte[]> queue = new ArrayDeque<>(1);

  /// The first lines of the queue, which `flush` has released to the writer.
  private int flushedLines;

  /// Bytes of the queue and of the line that is being written.
  private long queuedBytes;

  private boolean isWriting;
  private volatile boolean isClosing;

  /// The code of the close frame.
  private volatile int closeCode = CloseStatus.SHUTDOWN;

  /// Answers the client's close frame, if it has sent one.
  private volatile Optional<Callback> closeAnswer = Optional.empty();

  /// @param idleMax the time after which a silent connection is closed
  WebSocketChannel(ClientEndPoint connection, ChatService chat, Duration idleMax) {
    this.connection = connection;
    this.chat = chat;
    this.idleMax = idleMax;
    this.silenceMax = idleMax;
  }

  @Override
  public String remote() {
    return connection.remote();
  }

  @Override
  public String origin() {
    return connection.origin();
  }

  @Override
  public boolean isEncrypted() {
    return connection.isEncrypted();
  }

  @Override
  public Memory memory() {
    return connection.memory();
  }

  // ---- reading

  @Override
  public void onOpen(CoreSession opened, Callback callback) {
    socket = opened;
    json = new JsonConnection(chat, this, JsonFormat.LINES, ClientCodec.LINE_BYTES_MAX);
    connection.beginWebSocket(this::onEvicted);
    connection.whenClosed(() -> READERS.newThread(this::onSocketClosed).start());
    connection.setDeadline(silenceMax);
    callback.succeeded();
    opened.demand();
  }

  @Override
  public void onFrame(Frame frame, Callback callback) {
    byte opcode = frame.getOpCode();
    boolean isFinal = frame.isFin();
    byte[] payload = frame.hasPayload() ? BufferUtil.toArray(frame.getPayload()) : new byte[0];
    if (opcode == OpCode.CLOSE && !isClosing) {
      // Jetty answers when the callback completes: after the replies to open requests.
      closeAnswer = Optional.of(callback);
    } else {
      callback.succeeded();
    }
    memory().add(payload.length);
    READERS.newThread(() -> read(opcode, isFinal, payload)).start();
  }

  private void read(byte opcode, boolean isFinal, byte[] payload) {
    reading.lock();
    try {
      if (!isClosed() && !isBroken) {
        handle(opcode, isFinal, payload);
      }
      if (opcode != OpCode.CLOSE && connection.isOpen()) {
        renewDeadline();
        socket.demand();
      }
    } catch (IOException | InterruptedException e) {
      close();
    } catch (RuntimeException e) {
      log.error("the connection of {} ended by a bug", remote(), e);
      close();
    } finally {
      reading.unlock();
      memory().add(-payload.length);
    }
  }

  private void handle(byte opcode, boolean isFinal, byte[] payload)
      throws IOException, InterruptedException {
    switch (opcode) {
      case OpCode.TEXT, OpCode.CONTINUATION -> onText(isFinal, payload);
      case OpCode.BINARY -> refuse(CloseStatus.BAD_DATA, json::onEnd);
      case OpCode.PING -> write(new Frame(OpCode.PONG, ByteBuffer.wrap(payload)), false);
      case OpCode.CLOSE -> json.onEnd();
      default -> {}
    }
  }

  private void onText(boolean isFinal, byte[] part) throws InterruptedException {
    if (message.size() + part.length > ClientCodec.LINE_BYTES_MAX) {
      refuse(CloseStatus.MESSAGE_TOO_LARGE, json::onTooLarge);
      return;
    }
    if (isFinal && message.size() == 0) {
      onMessage(part);
      return;
    }
    if (message.size() == 0) {
      messageBegunNanos = System.nanoTime();
    }
    message.writeBytes(part);
    // The stream doubles its capacity.
    memory().add(2L * part.length);
    if (isFinal) {
      onMessage(message.toByteArray());
      dropMessage();
    } else {
      awaitMemory();
    }
  }

  private void onMessage(byte[] text) {
    if (!Utf8.isValid(text)) {
      refuse(CloseStatus.BAD_PAYLOAD, json::onEnd);
      return;
    }
    connection.suspendDeadline();
    json.onLine(text);
  }

  /// Waits until the budget has room for more of the unfinished message.
  private void awaitMemory() throws InterruptedException {
    while (!connection.memory().allowsInput(message.size()) && !isClosed()) {
      renewDeadline();
      Thread.sleep(STARVED_PAUSE);
    }
  }

  private void dropMessage() {
    memory().add(-2L * message.size());
    message = new ByteArrayOutputStream(0);
  }

  private void refuse(int code, Runnable endSession) {
    isBroken = true;
    closeCode = code;
    dropMessage();
    endSession.run();
  }

  private void renewDeadline() {
    Duration left = STRANGER_MESSAGE_MAX.minusNanos(System.nanoTime() - messageBegunNanos);
    boolean owesRest = message.size() > 0 && !memory().isTrusted();
    connection.setDeadline(owesRest && left.compareTo(silenceMax) < 0 ? left : silenceMax);
  }

  @Override
  public void closeAfterSilence(Duration most) {
    silenceMax = most.compareTo(idleMax) < 0 ? most : idleMax;
  }

  // ---- writing

  @Override
  public boolean send(byte[] line) {
    lock.lock();
    try {
      long bytes = queuedBytes + line.length;
      if (isClosed() || bytes > QUEUE_BYTES_MAX || !memory().allows(bytes)) {
        return false;
      }
      add(line);
      return true;
    } finally {
      lock.unlock();
    }
  }

  private void add(byte[] line) {
    if (line.length > 0) {
      queue.add(line);
      count(line.length);
    }
  }

  private void count(long bytes) {
    queuedBytes += bytes;
    memory().add(bytes);
  }

  @Override
  public void flush() {
    lock.lock();
    try {
      flushedLines = queue.size();
      if (!isWriting && (flushedLines > 0 || isClosing)) {
        isWriting = true;
        WRITERS.newThread(this::writeQueue).start();
      }
    } finally {
      lock.unlock();
    }
  }

  /// Writes the flushed lines, and after the last one of a closing connection the close frame.
  private void writeQueue() {
    try {
      for (int i = 0; i < WRITES_MAX; i++) {
        if (!writeNext()) {
          return;
        }
      }
      WRITERS.newThread(this::writeQueue).start();
    } catch (IOException e) {
      close();
    }
  }

  /// Writes one line. Returns false if there was none, which ends the writer.
  private boolean writeNext() throws IOException {
    Optional<byte[]> line;
    boolean hasMore;
    boolean isOver;
    lock.lock();
    try {
      line = flushedLines > 0 ? Optional.of(queue.remove()) : Optional.empty();
      flushedLines = Math.max(0, flushedLines - 1);
      hasMore = flushedLines > 0;
      isOver = line.isEmpty() && isClosing;
      // No writer follows the one that closes.
      isWriting = line.isPresent() || isOver;
    } finally {
      lock.unlock();
    }
    if (line.isPresent()) {
      writeLine(line.get(), hasMore);
    } else if (isOver) {
      closeAnswer.ifPresentOrElse(Callback::succeeded, this::sendClose);
    }
    return line.isPresent();
  }

  private void writeLine(byte[] line, boolean hasMore) throws IOException {
    try {
      write(textFrame(line), hasMore);
    } finally {
      lock.lock();
      try {
        count(-line.length);
        written.signalAll();
      } finally {
        lock.unlock();
      }
    }
  }

  private static Frame textFrame(byte[] line) {
    return new Frame(OpCode.TEXT, ByteBuffer.wrap(line, 0, line.length - 1));
  }

  /// Writes a frame, and waits until the socket has taken it.
  ///
  /// @param hasMore another frame follows at once, so Jetty may collect both into one write
  private void write(Frame frame, boolean hasMore) throws IOException {
    try (Blocker.Callback sent = Blocker.callback()) {
      socket.sendFrame(frame, sent, hasMore);
      connection.countMemory();
      sent.block();
    }
  }

  @Override
  public boolean awaitBelow(long bytes, Duration timeout) throws InterruptedException {
    long nanos = timeout.toNanos();
    lock.lock();
    try {
      while (queuedBytes > bytes && connection.isOpen() && nanos > 0) {
        nanos = written.awaitNanos(nanos);
      }
      return queuedBytes <= bytes && connection.isOpen();
    } finally {
      lock.unlock();
    }
  }

  // ---- the end

  @Override
  public boolean isClosed() {
    return isClosing || !connection.isOpen();
  }

  @Override
  public void closeAfterFlush(byte[] last, Duration limit) {
    lock.lock();
    try {
      if (!isClosed()) {
        add(last);
        isClosing = true;
        connection.closeWithin(limit.multipliedBy(2));
        flush();
      }
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void closeInsteadOfFlush(byte[] last, Duration limit) {
    lock.lock();
    try {
      if (!isClosed()) {
        dropQueue();
        closeAfterFlush(last, limit);
      }
    } finally {
      lock.unlock();
    }
  }

  private void dropQueue() {
    count(-queue.stream().mapToLong(line -> line.length).sum());
    queue.clear();
    flushedLines = 0;
  }

  /// Sends the close frame, and leaves the socket open for the client's. After an abnormal code
  /// Jetty would close it at once, and unread input would make the kernel discard the last
  /// messages.
  private void sendClose() {
    CloseStatus status =
        new CloseStatus(closeCode) {
          @Override
          public boolean isAbnormal() {
            return false;
          }
        };
    socket.close(status, Callback.NOOP);
  }

  private void onEvicted() {
    closeCode = CloseStatus.TRY_AGAIN_LATER;
    byte[] last = json.onEvicted();
    if (memory().isTrusted()) {
      closeInsteadOfFlush(last, EVICTED_DRAIN);
    } else {
      // There may be thousands: what the socket does not take at once is lost.
      socket.sendFrame(textFrame(last), Callback.NOOP, false);
      sendClose();
      close();
    }
  }

  @Override
  public void close() {
    connection.close();
  }

  private void onSocketClosed() {
    lock.lock();
    try {
      dropQueue();
      written.signalAll();
    } finally {
      lock.unlock();
    }
    reading.lock();
    try {
      dropMessage();
      json.onClosed("the WebSocket is closed");
    } finally {
      reading.unlock();
    }
  }

  @Override
  public void onError(Throwable cause, Callback callback) {
    callback.succeeded();
  }

  @Override
  public void onClosed(CloseStatus status, Callback callback) {
    close();
    callback.succeeded();
  }
}
