package holdfast.gateway.web;

import holdfast.wire.Utf8;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;

/// Reads WebSocket frames from client to server (RFC 6455, section 5) and joins the fragments of a
/// message.
final class WebSocketReader {
  /// A broken rule, after which the connection must be closed.
  ///
  /// @param code the reason for closing, see `WebSocketFrame`
  record Fault(int code, String reason) {}

  /// A whole message or a control frame.
  ///
  /// @param opcode TEXT, PING, PONG or CLOSE
  record Message(int opcode, byte[] payload) {}

  private static final byte[] NOTHING = {};
  private static final int MASKED = 0x80;
  private static final int MASK_BYTES = 4;
  private static final int RESERVED = 0x70;
  private static final int OPCODE = 0x0f;
  private static final int CONTROL = 0x8;

  private final int messageBytesMax;

  /// The fragments that came of an unfinished message.
  private byte[] begun = NOTHING;

  private int begunBytes;
  private boolean hasBegun;
  private Optional<Fault> fault = Optional.empty();

  WebSocketReader(int messageBytesMax) {
    this.messageBytesMax = messageBytesMax;
  }

  Optional<Fault> fault() {
    return fault;
  }

  /// The memory of an unfinished message; 0: there is none.
  int heldBytes() {
    return hasBegun ? Math.max(1, begun.length) : 0;
  }

  /// Reads one frame at the position of `bytes`, and moves the position behind it; leaves it if the
  /// frame is incomplete. Empty: no message has ended with it, or there is a fault.
  Optional<Message> read(ByteBuffer bytes) {
    int start = bytes.position();
    if (bytes.remaining() < 2) {
      return Optional.empty();
    }
    int first = bytes.get();
    int second = bytes.get();
    int opcode = first & OPCODE;
    boolean isFinal = (first & WebSocketFrame.FINAL) != 0;
    int shortLength = second & ~MASKED & 0xff;
    if (isRefused(opcode, first, second, isFinal, shortLength)) {
      return Optional.empty();
    }
    int more = lengthBytes(shortLength);
    if (bytes.remaining() < more) {
      bytes.position(start);
      return Optional.empty();
    }
    long length =
        switch (more) {
          case 0 -> shortLength;
          case 2 -> bytes.getShort() & 0xffff;
          default -> bytes.getLong();
        };
    if (length < 0 || length > messageBytesMax - (isControl(opcode) ? 0 : begunBytes)) {
      fail(
          WebSocketFrame.TOO_BIG, "a message may have at most %d bytes".formatted(messageBytesMax));
      return Optional.empty();
    }
    if (bytes.remaining() < MASK_BYTES + length) {
      bytes.position(start);
      return Optional.empty();
    }
    byte[] payload = unmasked(bytes, (int) length);
    return isControl(opcode)
        ? Optional.of(new Message(opcode, payload))
        : fragment(payload, isFinal);
  }

  private static boolean isControl(int opcode) {
    return (opcode & CONTROL) != 0;
  }

  private static int lengthBytes(int shortLength) {
    return switch (shortLength) {
      case WebSocketFrame.LENGTH_2 -> Short.BYTES;
      case WebSocketFrame.LENGTH_8 -> Long.BYTES;
      default -> 0;
    };
  }

  private boolean isRefused(int opcode, int first, int second, boolean isFinal, int shortLength) {
    if ((first & RESERVED) != 0) {
      return fail(WebSocketFrame.PROTOCOL_ERROR, "no extension was agreed on");
    }
    if ((second & MASKED) == 0) {
      return fail(WebSocketFrame.PROTOCOL_ERROR, "a client must mask its frames");
    }
    return switch (opcode) {
      case WebSocketFrame.TEXT ->
          hasBegun && fail(WebSocketFrame.PROTOCOL_ERROR, "the message before is not finished");
      case WebSocketFrame.CONTINUATION ->
          !hasBegun && fail(WebSocketFrame.PROTOCOL_ERROR, "there is no message to continue");
      case WebSocketFrame.BINARY -> fail(WebSocketFrame.NOT_TEXT, "only text messages are read");
      case WebSocketFrame.PING, WebSocketFrame.PONG, WebSocketFrame.CLOSE ->
          (!isFinal || shortLength > WebSocketFrame.SHORT_MAX)
              && fail(WebSocketFrame.PROTOCOL_ERROR, "a control frame is too long or in parts");
      default -> fail(WebSocketFrame.PROTOCOL_ERROR, "no such opcode");
    };
  }

  private boolean fail(int code, String reason) {
    fault = Optional.of(new Fault(code, reason));
    begun = NOTHING;
    hasBegun = false;
    return true;
  }

  private static byte[] unmasked(ByteBuffer bytes, int length) {
    byte[] mask = new byte[MASK_BYTES];
    bytes.get(mask);
    byte[] payload = new byte[length];
    bytes.get(payload);
    for (int i = 0; i < length; i++) {
      payload[i] ^= mask[i % MASK_BYTES];
    }
    return payload;
  }

  private Optional<Message> fragment(byte[] payload, boolean isFinal) {
    byte[] text = payload;
    if (hasBegun || !isFinal) {
      int length = begunBytes + payload.length;
      if (length > begun.length) {
        begun = Arrays.copyOf(begun, Math.max(length, Math.min(2 * length, messageBytesMax)));
      }
      System.arraycopy(payload, 0, begun, begunBytes, payload.length);
      begunBytes = length;
      hasBegun = !isFinal;
      if (hasBegun) {
        return Optional.empty();
      }
      text = Arrays.copyOf(begun, length);
      begun = NOTHING;
      begunBytes = 0;
    }
    if (!Utf8.isValid(text)) {
      fail(WebSocketFrame.NOT_UTF8, "the message is not UTF-8 text");
      return Optional.empty();
    }
    return Optional.of(new Message(WebSocketFrame.TEXT, text));
  }
}
