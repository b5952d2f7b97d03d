package holdfast.gateway.web;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/// Writes WebSocket frames from server to client (RFC 6455, section 5): unmasked, unfragmented.
final class WebSocketFrame {
  static final int CONTINUATION = 0x0;
  static final int TEXT = 0x1;
  static final int BINARY = 0x2;
  static final int CLOSE = 0x8;
  static final int PING = 0x9;
  static final int PONG = 0xa;

  /// The first byte has this bit in the last frame of a message.
  static final int FINAL = 0x80;

  /// Bytes of payload of a control frame, and of a frame whose length has one byte.
  static final int SHORT_MAX = 125;

  /// Markers in the place of the length: 2 or 8 bytes with the length follow.
  static final int LENGTH_2 = 126;

  static final int LENGTH_8 = 127;

  private static final int TWO_BYTES_MAX = 0xffff;

  // Reasons for closing (RFC 6455, section 7.4.1).
  static final int NORMAL = 1_000;
  static final int GOING_AWAY = 1_001;
  static final int PROTOCOL_ERROR = 1_002;
  static final int NOT_TEXT = 1_003;
  static final int NOT_UTF8 = 1_007;
  static final int TOO_BIG = 1_009;
  static final int TRY_AGAIN_LATER = 1_013;
  private static final int LAST_OF_PROTOCOL = 1_014;
  private static final int FIRST_OF_LIBRARIES = 3_000;
  private static final int LAST_OF_PROGRAMS = 4_999;

  private WebSocketFrame() {}

  /// The text message with this line, without its newline.
  static byte[] ofLine(byte[] line) {
    return of(TEXT, line, line.length - 1);
  }

  static byte[] pong(byte[] payload) {
    return of(PONG, payload, payload.length);
  }

  /// The code of the frame that answers a close frame with `code`: the same, if one may be sent.
  static int answerTo(int code) {
    boolean isValid =
        (code >= NORMAL && code <= NOT_TEXT)
            || (code >= NOT_UTF8 && code <= LAST_OF_PROTOCOL)
            || (code >= FIRST_OF_LIBRARIES && code <= LAST_OF_PROGRAMS);
    return isValid ? code : PROTOCOL_ERROR;
  }

  static byte[] close(int code, String reason) {
    byte[] text = reason.getBytes(StandardCharsets.UTF_8);
    byte[] payload = ByteBuffer.allocate(2 + text.length).putShort((short) code).put(text).array();
    return of(CLOSE, payload, payload.length);
  }

  private static byte[] of(int opcode, byte[] payload, int length) {
    int header = length <= SHORT_MAX ? 2 : length <= TWO_BYTES_MAX ? 4 : 10;
    ByteBuffer frame = ByteBuffer.allocate(header + length).put((byte) (FINAL | opcode));
    switch (header) {
      case 2 -> frame.put((byte) length);
      case 4 -> frame.put((byte) LENGTH_2).putShort((short) length);
      default -> frame.put((byte) LENGTH_8).putLong(length);
    }
    return frame.put(payload, 0, length).array();
  }
}
