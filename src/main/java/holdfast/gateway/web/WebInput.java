package holdfast.gateway.web;

import holdfast.gateway.web.HttpRequest.RefusedException;
import holdfast.transport.FrameCutter;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Cuts what a browser sends on one connection: the heads of HTTP requests, the body of a webhook,
/// and after the upgrade WebSocket messages. Between two arrivals it keeps only what is incomplete,
/// or came behind a frame after which no more was wanted. For one thread.
public final class WebInput implements FrameCutter {
  /// Bytes of a request's head. Other programs on the same host may have set large cookies.
  static final int HEAD_BYTES_MAX = 16 << 10;

  /// Bytes of a body, with the framing of its chunks.
  public static final int BODY_BYTES_MAX = 256 << 10;

  /// Time for a body to arrive.
  static final Duration BODY_TIME_MAX = Duration.ofSeconds(10);

  private static final byte[] NOTHING = {};

  /// Two line ends, as bytes.
  private static final int HEAD_END = 0x0d0a0d0a;

  /// Present after the upgrade.
  private Optional<WebSocketReader> webSocket = Optional.empty();

  /// What is being handed over: the opcode of a WebSocket message.
  private int opcode;

  /// Present after the head of a request with a body, which is the last of its connection.
  private Optional<Body> body = Optional.empty();

  /// The answer to a head or a body that breaks a rule.
  private Optional<HttpResponse> refusal = Optional.empty();

  private final LongSupplier nanoTime;

  /// The bytes that are kept are those in [start, end).
  private byte[] kept = NOTHING;

  private int start;
  private int end;

  /// Bytes of the begun head that are known not to contain its end.
  private int searched;

  public WebInput() {
    this(System::nanoTime);
  }

  WebInput(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /// The next frame is the body that `request` announces. What follows it is discarded.
  ///
  /// @throws RefusedException if there is none, or it is too long
  void startBody(HttpRequest request) throws RefusedException {
    body = Optional.of(new Body(request, nanoTime.getAsLong()));
  }

  Optional<HttpResponse> refusal() {
    return refusal;
  }

  /// From now on the client sends WebSocket frames.
  void startWebSocket(int messageBytesMax) {
    webSocket = Optional.of(new WebSocketReader(messageBytesMax));
  }

  /// The opcode of the message that the sink is being given.
  int opcode() {
    return opcode;
  }

  /// The rule of WebSocket that the client has broken.
  Optional<WebSocketReader.Fault> fault() {
    return webSocket.flatMap(WebSocketReader::fault);
  }

  private boolean isBroken() {
    return refusal.isPresent() || fault().isPresent();
  }

  @Override
  public int keptBytes() {
    return kept.length
        + webSocket.map(WebSocketReader::heldBytes).orElse(0)
        + body.map(Body::heldBytes).orElse(0);
  }

  @Override
  public void clear() {
    body.ifPresent(Body::discard);
    clearKept();
  }

  private void clearKept() {
    kept = NOTHING;
    start = 0;
    end = 0;
    searched = 0;
  }

  @Override
  public boolean again(Sink sink) {
    if (isBroken()) {
      return false;
    }
    if (start == end) {
      return true;
    }
    ByteBuffer bytes = ByteBuffer.wrap(kept, start, end - start);
    boolean goesOn = cut(bytes, sink);
    start = bytes.position();
    release();
    return goesOn;
  }

  @Override
  public boolean add(byte[] bytes, int count, Sink sink) {
    if (isBroken()) {
      return false;
    }
    if (start < end) {
      keep(bytes, 0, count);
      return again(sink);
    }
    ByteBuffer arrived = ByteBuffer.wrap(bytes, 0, count);
    boolean goesOn = cut(arrived, sink);
    keep(bytes, arrived.position(), count);
    return goesOn;
  }

  /// Hands over what is complete, and leaves the position where the rest begins.
  private boolean cut(ByteBuffer bytes, Sink sink) {
    while (bytes.hasRemaining()) {
      int before = bytes.position();
      Optional<byte[]> frame =
          webSocket.isPresent() ? message(bytes) : body.isPresent() ? body(bytes) : head(bytes);
      if (isBroken()) {
        bytes.position(bytes.limit());
        sink.onTooLarge();
        return false;
      }
      if (frame.isPresent() && !sink.onLine(frame.get())) {
        return false;
      }
      if (bytes.position() == before) {
        return true;
      }
    }
    return true;
  }

  private Optional<byte[]> message(ByteBuffer bytes) {
    Optional<WebSocketReader.Message> message = webSocket.orElseThrow().read(bytes);
    message.ifPresent(whole -> opcode = whole.opcode());
    return message.map(WebSocketReader.Message::payload);
  }

  private Optional<byte[]> body(ByteBuffer bytes) {
    try {
      return body.orElseThrow().read(bytes, nanoTime.getAsLong());
    } catch (RefusedException e) {
      refusal = Optional.of(HttpResponse.text(e.status(), e.getMessage()));
      return Optional.empty();
    }
  }

  /// The head of a request, without the empty line that ends it.
  private Optional<byte[]> head(ByteBuffer bytes) {
    int from = bytes.position();
    int last = Math.min(bytes.limit(), from + HEAD_BYTES_MAX) - Integer.BYTES;
    for (int i = from + searched; i <= last; i++) {
      if (bytes.get(i) == '\r' && bytes.getInt(i) == HEAD_END) {
        byte[] head = new byte[i - from];
        bytes.get(head).position(i + Integer.BYTES);
        searched = 0;
        return Optional.of(head);
      }
    }
    searched = Math.max(searched, last + 1 - from);
    if (bytes.remaining() >= HEAD_BYTES_MAX) {
      refusal = Optional.of(HttpResponse.HEAD_TOO_LONG);
    }
    return Optional.empty();
  }

  private void keep(byte[] bytes, int from, int to) {
    int count = to - from;
    if (count == 0) {
      return;
    }
    int room = end - start + count;
    if (end + count > kept.length) {
      moveTo(Math.max(room, 2 * (end - start)));
    }
    System.arraycopy(bytes, from, kept, end, count);
    end += count;
  }

  /// Gives back memory once most of it is read. So each byte is moved at most twice.
  private void release() {
    if (start == end) {
      clearKept();
    } else if (end - start <= kept.length / 2) {
      moveTo(end - start);
    }
  }

  private void moveTo(int room) {
    byte[] moved = new byte[room];
    System.arraycopy(kept, start, moved, 0, end - start);
    kept = moved;
    end -= start;
    start = 0;
  }

  /// Collects a body with a length, or in chunks (RFC 9112, sections 6 and 7). Its memory grows
  /// with what has arrived, not with what was announced.
  private static final class Body {
    private static final int LINE_BYTES_MAX = 256;
    private static final int FIRST_BYTES = 1_024;
    private static final Pattern LENGTH = Pattern.compile("\\d{1,18}+");
    private static final Pattern CHUNK_SIZE =
        Pattern.compile("(\\p{XDigit}{1,15}+)(?:[ \\t]*+;.*+)?+");

    private final boolean isChunked;
    private final long begunNanos;

    /// The unfinished line between two chunks.
    private final StringBuilder line = new StringBuilder();

    /// The body so far is the first `size` bytes.
    private byte[] data = new byte[FIRST_BYTES];

    private int size;

    /// Bytes read so far, with the framing.
    private int received;

    /// Bytes still due of the body, or of the present chunk.
    private long due;

    /// The next line is the empty one that ends a chunk.
    private boolean isAfterChunk;

    private boolean isOver;

    Body(HttpRequest request, long nowNanos) throws RefusedException {
      begunNanos = nowNanos;
      Optional<String> encoding = request.header("transfer-encoding");
      Optional<String> length = request.header("content-length");
      isChunked = encoding.isPresent();
      boolean isValid =
          isChunked
              ? encoding.get().equalsIgnoreCase("chunked") && length.isEmpty()
              : LENGTH.matcher(length.orElse("0")).matches();
      if (!isValid) {
        throw new RefusedException(400, "give either Content-Length or Transfer-Encoding: chunked");
      }
      expect(Long.parseLong(length.orElse("0")));
      if (!isChunked && due == 0) {
        throw new RefusedException(400, "the request has no body");
      }
    }

    private void expect(long bytes) throws RefusedException {
      if (received + bytes > BODY_BYTES_MAX) {
        throw new RefusedException(
            413, "a body may have at most %d bytes".formatted(BODY_BYTES_MAX));
      }
      due = bytes;
    }

    int heldBytes() {
      return data.length;
    }

    void discard() {
      data = NOTHING;
      isOver = true;
    }

    /// Takes all of `bytes`. Returns the body once, when it is complete.
    Optional<byte[]> read(ByteBuffer bytes, long nowNanos) throws RefusedException {
      if (!isOver && nowNanos - begunNanos > BODY_TIME_MAX.toNanos()) {
        throw new RefusedException(
            408, "the body did not arrive within %d s".formatted(BODY_TIME_MAX.toSeconds()));
      }
      Optional<byte[]> whole = Optional.empty();
      while (!isOver && bytes.hasRemaining()) {
        if (due > 0 ? readData(bytes) : readLine(bytes.get())) {
          whole = Optional.of(Arrays.copyOf(data, size));
          discard();
        }
      }
      bytes.position(bytes.limit());
      return whole;
    }

    /// Returns true at the end of the body.
    private boolean readData(ByteBuffer bytes) {
      int count = (int) Math.min(due, bytes.remaining());
      if (size + count > data.length) {
        data = Arrays.copyOf(data, Math.clamp(2L * data.length, size + count, BODY_BYTES_MAX));
      }
      bytes.get(data, size, count);
      size += count;
      received += count;
      due -= count;
      return due == 0 && !isChunked;
    }

    /// Returns true after the size of the last chunk, which is 0.
    private boolean readLine(byte next) throws RefusedException {
      received++;
      if (next != '\n' && line.length() < LINE_BYTES_MAX) {
        line.append((char) (next & 0xff));
        return false;
      }
      String text = line.toString().strip();
      line.setLength(0);
      Matcher chunk = CHUNK_SIZE.matcher(text);
      if (next != '\n' || !(isAfterChunk ? text.isEmpty() : chunk.matches())) {
        throw new RefusedException(400, "the chunks of the body are malformed");
      }
      isAfterChunk = !isAfterChunk;
      expect(isAfterChunk ? Long.parseLong(chunk.group(1), 16) : 0);
      return isAfterChunk && due == 0;
    }
  }
}
