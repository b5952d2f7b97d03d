package holdfast.util;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;

/// Turns the bytes of a file or a request body into text.
public final class TextDecoder {
  private static final String BYTE_ORDER_MARK = "\uFEFF";

  private TextDecoder() {}

  /// Decodes text, without a leading byte order mark. If `charset` is UTF-8 but the bytes start
  /// with a UTF-16 byte order mark, as PowerShell's output does, decodes them as UTF-16.
  public static String decode(byte[] bytes, Charset charset) throws CharacterCodingException {
    ByteBuffer buffer = ByteBuffer.wrap(bytes);
    char first = bytes.length < Character.BYTES ? 0 : buffer.getChar(0);
    boolean isUtf16 =
        (first == '\ufeff' || first == '\ufffe') && charset.equals(StandardCharsets.UTF_8);
    String text =
        (isUtf16 ? StandardCharsets.UTF_16 : charset).newDecoder().decode(buffer).toString();
    return text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
  }
}
