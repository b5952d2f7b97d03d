package holdfast.gateway.web;

import holdfast.api.service.ChatService;
import holdfast.api.service.ClientChannel;
import holdfast.gateway.http.ClientEndPoint;
import holdfast.gateway.json.JsonConnection;
import holdfast.gateway.json.JsonFormat;
import holdfast.quota.LifeCycle;
import holdfast.quota.Quota;
import holdfast.transport.FrameWriter;
import holdfast.wire.ClientCodec;
import holdfast.wire.Utf8;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadFactory;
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
/// A virtual thread handles each frame, and only then asks Jetty for the next one. Jetty writes on
/// the calling thread, so outgoing lines go through a [FrameWriter]. Thread-safe.
final class WebSocketChannel implements ClientChannel, FrameHandler {
  private static final Logger log = LoggerFactory.getLogger(WebSocketChannel.class);

  /// Maximum bytes that one client may leave unread before it is disconnected with SLOW_CONSUMER.
  private static final int QUEUE_BYTES_MAX = 4 << 20;

  /// Time allowed for an unauthenticated client to complete a message.
  private static final Duration UNAUTHENTICATED_MESSAGE_TIMEOUT = Duration.ofSeconds(60);

  /// Time allowed for delivering the last message of an evicted connection.
  private static final Duration EVICTED_DRAIN = Duration.ofSeconds(1);

  /// How often a blocked reader checks whether there is memory for the rest of a long message.
  private static final Duration MEMORY_POLL_INTERVAL = Duration.ofSeconds(1);

  private static final ThreadFactory READERS =
      Thread.ofVirtual().name("websocket-reader").factory();
  private static final ThreadFactory WRITERS =
      Thread.ofVirtual().name("websocket-writer").factory();

  private final ClientEndPoint connection;
  private final ChatService chat;
  private final Duration idleMax;
  private final FrameWriter writer;
  private volatile Duration silenceMax;

  // Set once, by `onOpen`.
  private volatile CoreSession socket;
  private volatile JsonConnection json;

  /// Held for every call to `json`. Also guards the unfinished message.
  private final ReentrantLock reading = new ReentrantLock();

  private ByteArrayOutputStream message = new ByteArrayOutputStream(0);
  private long messageBegunNanos;

  /// Whether the client has violated the protocol. Further frames are then dropped.
  private boolean isBroken;

  /// The status code for the close frame.
  private volatile int closeCode = CloseStatus.SHUTDOWN;

  /// The callback that responds to the client's close frame, if the client has sent one.
  private volatile Optional<Callback> closeCallback = Optional.empty();

  /// @param idleMax the time after which a silent connection is closed
  WebSocketChannel(ClientEndPoint connection, ChatService chat, Duration idleMax) {
    this.connection = connection;
    this.chat = chat;
    this.idleMax = idleMax;
    this.silenceMax = idleMax;
    this.writer =
        FrameWriter.forClient(
            new Messages(),
            QUEUE_BYTES_MAX,
            task -> WRITERS.newThread(task).start(),
            connection.memory());
  }

  @Override
  public String remote() {
    return connection.remote();
  }

  @Override
  public boolean isWeb() {
    return true;
  }

  @Override
  public String origin() {
    return connection.origin();
  }

  @Override
  public Memory memory() {
    return connection.memory();
  }

  @Override
  public Quota quota() {
    return connection.memory().quota();
  }

  @Override
  public LifeCycle lifeCycle() {
    return connection.memory().lifeCycle();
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
    if (opcode == OpCode.CLOSE && !writer.isFinishing()) {
      // Keep the callback for later instead of completing it now. Jetty echoes the close frame as
      // soon as the callback completes, and all pending responses must be sent before that.
      closeCallback = Optional.of(callback);
    } else {
      callback.succeeded();
    }
    memory().add(payload.length);
    READERS.newThread(() -> read(opcode, isFinal, payload)).start();
  }

  private void read(byte opcode, boolean isFinal, byte[] payload) {
    reading.lock();
    try {
      // The time that the client spends waiting for this server must not count as silence.
      connection.suspendDeadline();
      if (isClosed() || isBroken) {
        connection.memory().awaitInput();
      } else {
        connection.memory().handleRequest(payload.length, () -> handle(opcode, isFinal, payload));
      }

      if (opcode != OpCode.CLOSE && connection.isOpen()) {
        renewDeadline();
        socket.demand();
      }
    } catch (RuntimeException | Error e) {
      log.error("internal error: closed the connection from {}", remote(), e);
      close();
    } finally {
      reading.unlock();
      memory().add(-payload.length);
    }
  }

  private void handle(byte opcode, boolean isFinal, byte[] payload) {
    switch (opcode) {
      case OpCode.TEXT, OpCode.CONTINUATION -> onText(isFinal, payload);
      case OpCode.BINARY -> reject(CloseStatus.BAD_DATA, json::onEnd);
      case OpCode.PING -> pong(payload);
      case OpCode.CLOSE -> json.onEnd();
      default -> {}
    }
  }

  private void pong(byte[] payload) {
    // A client that sends PINGs without reading the PONGs blocks this thread.
    renewDeadline();
    try {
      writeFrame(new Frame(OpCode.PONG, ByteBuffer.wrap(payload)), false);
    } catch (IOException e) {
      close();
    }
  }

  private void onText(boolean isFinal, byte[] part) {
    if (message.size() + part.length > ClientCodec.LINE_BYTES_MAX) {
      reject(CloseStatus.MESSAGE_TOO_LARGE, json::onTooLarge);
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
    // Charge twice the size, because the buffer grows by doubling.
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
      reject(CloseStatus.BAD_PAYLOAD, json::onEnd);
      return;
    }
    json.onLine(text);
  }

  /// Waits until the memory budget has room for the next frame of a message that has only partly
  /// arrived.
  private void awaitMemory() {
    while (!connection.memory().allowsInput(message.size()) && !isClosed()) {
      renewDeadline();
      lifeCycle().park(LifeCycle.State.CLOSING, MEMORY_POLL_INTERVAL.toNanos());
    }
  }

  private void dropMessage() {
    memory().add(-2L * message.size());
    message = new ByteArrayOutputStream(0);
  }

  private void reject(int code, Runnable endSession) {
    isBroken = true;
    closeCode = code;
    dropMessage();
    endSession.run();
  }

  private void renewDeadline() {
    Duration left =
        UNAUTHENTICATED_MESSAGE_TIMEOUT.minusNanos(System.nanoTime() - messageBegunNanos);
    boolean hasMessageDeadline = message.size() > 0 && !memory().isAuthenticated();
    connection.setDeadline(
        hasMessageDeadline && left.compareTo(silenceMax) < 0 ? left : silenceMax);
  }

  @Override
  public void setIdleTimeout(Duration timeout) {
    silenceMax = timeout.compareTo(idleMax) < 0 ? timeout : idleMax;
  }

  // ---- writing

  @Override
  public boolean send(byte[] line) {
    return writer.send(line);
  }

  @Override
  public boolean sendEvent(byte[] line) {
    return writer.sendEvent(line);
  }

  @Override
  public boolean offer(byte[] line) {
    return memory().allows(writer.queuedBytes() + line.length) && writer.offer(line);
  }

  @Override
  public void flush() {
    writer.flush();
  }

  /// Writes each line as a text message, and ends the output with a close frame.
  private final class Messages implements FrameWriter.Sink {
    @Override
    public void write(List<byte[]> lines) throws IOException {
      // Skip empty lines. The last line queued for a closing connection may be empty.
      List<byte[]> texts = lines.stream().filter(line -> line.length > 0).toList();
      for (int i = 0; i < texts.size(); i++) {
        writeFrame(textFrame(texts.get(i)), i < texts.size() - 1);
      }
    }

    @Override
    public void shutdownOutput() {
      closeCallback.ifPresentOrElse(Callback::succeeded, WebSocketChannel.this::sendClose);
    }

    @Override
    public boolean isClosed() {
      return !connection.isOpen();
    }

    @Override
    public void close() {
      connection.close();
    }
  }

  private static Frame textFrame(byte[] line) {
    return new Frame(OpCode.TEXT, ByteBuffer.wrap(line, 0, line.length - 1));
  }

  /// Writes a frame, and waits until the socket has accepted it.
  ///
  /// @param hasMore whether another frame follows at once, so that Jetty may batch both into one
  ///   write
  private void writeFrame(Frame frame, boolean hasMore) throws IOException {
    try (Blocker.Callback sent = Blocker.callback()) {
      socket.sendFrame(frame, sent, hasMore);
      sent.block();
    }
  }

  @Override
  public boolean awaitBelow(long bytes, Duration timeout) throws InterruptedException {
    return writer.awaitBelow(bytes, timeout);
  }

  // ---- closing

  @Override
  public void closeAfterFlush(byte[] last, Duration limit) {
    finish(last, false, limit);
  }

  @Override
  public void discardAndClose(byte[] last, Duration limit) {
    finish(last, true, limit);
  }

  private void finish(byte[] last, boolean discardQueued, Duration limit) {
    if (writer.finish(last, discardQueued, () -> {})) {
      connection.closeWithin(limit.multipliedBy(2));
    }
  }

  /// Sends the close frame, and leaves the socket open until the client sends its own close frame.
  /// The socket must stay open because closing it with unread input makes the kernel discard the
  /// last outgoing messages. Jetty closes the socket at once after an abnormal status, so this
  /// method tells Jetty that the status is normal even if it is not.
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
    if (memory().isAuthenticated()) {
      discardAndClose(last, EVICTED_DRAIN);
    } else {
      // Thousands of unauthenticated connections may be evicted at once, so do not wait for the
      // last message to be delivered.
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
    writer.close();
    reading.lock();
    try {
      dropMessage();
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
