package holdfast.gateway.json;

import holdfast.api.ErrorCode;
import holdfast.api.RequestTypes;
import holdfast.api.service.ChatService;
import holdfast.api.service.ChatSession;
import holdfast.api.service.ClientChannel;
import holdfast.api.service.ClientProtocol;
import holdfast.api.service.Response;
import holdfast.api.service.SharedEvent;
import holdfast.transport.LineHandler;
import holdfast.wire.ClientCodec;
import holdfast.wire.ClientCodec.RequestFrame;
import holdfast.wire.FrameException;
import java.util.Optional;

/// The JSON protocol on one connection. The connection's thread blocks while too many requests are
/// in flight.
public final class JsonConnection implements LineHandler, ClientProtocol {
  /// The suffix of the error message when the connection is closed because of invalid lines.
  private static final String CLOSED =
      "; closing the connection. Send one JSON object per line, or PING, STATUS, HELP or QUIT";

  /// The memory of a parsed value, such as a name in a list, as the equivalent number of bytes in a
  /// line. Without this charge, a list of short values would hold ten times its charge.
  private static final int VALUE_BYTES = 16;

  /// No valid request has more values than this.
  private static final int VALUES_MAX = 256;

  private final ClientChannel channel;
  private final JsonFormat format;
  private final int frameBytesMax;
  private final ChatSession session;
  private final InvalidLineLimit invalidLines = new InvalidLineLimit();

  /// @param frameBytesMax the maximum length of a client's frame
  public JsonConnection(
      ChatService service, ClientChannel channel, JsonFormat format, int frameBytesMax) {
    this.channel = channel;
    this.format = format;
    this.frameBytesMax = frameBytesMax;
    this.session = service.open(channel, this);
  }

  // ---- input

  @Override
  public void onLine(byte[] line) {
    try {
      RequestFrame frame = channel.quota().timed(() -> ClientCodec.parse(line));
      invalidLines.onFrame();
      Optional<String> id = frame.id();
      session.submit(frame.request(), sizeOf(line), response -> format.response(id, response));
    } catch (FrameException e) {
      reject(line, e);
    }
    session.awaitReady();
  }

  private static int sizeOf(byte[] line) {
    int values = 0;
    for (int i = 0; i < line.length && values < VALUES_MAX; i++) {
      values += line[i] == ',' ? 1 : 0;
    }
    return line.length + values * VALUE_BYTES;
  }

  private void reject(byte[] line, FrameException e) {
    Optional<String> id = e.id();
    if (e.code() != ErrorCode.BAD_FRAME) {
      invalidLines.onFrame();
    } else if (invalidLines.shouldClose(line)) {
      session.endWithError(
          new Response.Rejected(ErrorCode.BAD_FRAME, e.getMessage() + CLOSED),
          last -> format.response(id, last));
      return;
    }
    session.reject(
        new Response.Rejected(e.code(), e.getMessage()),
        e.type().map(RequestTypes::needsLogin).orElse(false),
        line.length,
        rejection -> format.response(id, rejection));
  }

  @Override
  public void onTooLarge() {
    endWith(
        ErrorCode.FRAME_TOO_LARGE,
        "the frame exceeds the limit of %d bytes".formatted(frameBytesMax));
  }

  @Override
  public void onPlainRejected() {
    endWith(
        ErrorCode.TLS_REQUIRED,
        "this server accepts only encrypted connections from other machines: use a client that speaks TLS 1.3, or `openssl s_client -quiet -connect HOST:PORT`. An older Holdfast client must be upgraded; until then the operator can set client.plaintext=yes");
  }

  private void endWith(ErrorCode code, String message) {
    session.endWithError(
        new Response.Rejected(code, message), last -> format.response(Optional.empty(), last));
  }

  @Override
  public void onEnd() {
    session.end();
  }

  /// Returns true, because `printf '{…}' | nc` sends no final newline. This is safe: a line that
  /// was cut off is never a valid JSON object.
  @Override
  public boolean acceptsUnterminatedLine() {
    return true;
  }

  @Override
  public byte[] onEvicted() {
    return session.onEvicted();
  }

  // ---- output

  @Override
  public byte[] event(SharedEvent event) {
    return event.encode(format);
  }

  @Override
  public byte[] notice(Response.Rejected notice) {
    return format.response(Optional.empty(), notice);
  }

  /// Decides when to close a connection that sends invalid lines. An invalid first line closes the
  /// connection immediately. This stops a malicious web page from making a browser send an HTTP
  /// request whose body contains valid frames. Not thread-safe.
  private static final class InvalidLineLimit {
    /// Consecutive invalid lines after which the connection is closed.
    static final int LINES_MAX = 10;

    private boolean hasSeenFrame;
    private int consecutive;

    /// Records a line that is a frame of this protocol, even if the request in it is invalid.
    void onFrame() {
      hasSeenFrame = true;
      consecutive = 0;
    }

    /// Records an invalid line, and returns true if the connection must be closed. That is the case
    /// if no valid frame has arrived yet, or after `LINES_MAX` consecutive invalid lines. Blank
    /// lines are ignored.
    boolean shouldClose(byte[] line) {
      if (isBlank(line)) {
        return false;
      }
      consecutive++;
      return !hasSeenFrame || consecutive >= LINES_MAX;
    }

    private static boolean isBlank(byte[] line) {
      for (byte b : line) {
        if (b != ' ' && b != '\t' && b != '\r') {
          return false;
        }
      }
      return true;
    }
  }
}
