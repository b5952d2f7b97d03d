package holdfast.gateway.web;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

final class HttpRequestTest {
  private static final int LENGTH = WebInput.HEAD_BYTES_MAX;

  /// A text that counts how often its characters are read.
  private static final class CountedText implements CharSequence {
    private final String text;
    private long reads;

    CountedText(String text) {
      this.text = text;
    }

    @Override
    public int length() {
      return text.length();
    }

    @Override
    public char charAt(int index) {
      reads++;
      return text.charAt(index);
    }

    @Override
    public CharSequence subSequence(int start, int end) {
      return text.subSequence(start, end);
    }
  }

  static Stream<Arguments> almostValid() {
    String blanks = " ".repeat(LENGTH);
    String letters = "a".repeat(LENGTH);
    return Stream.of(
        Arguments.of(HttpRequest.HEADER, "X:" + blanks + "\u0001"),
        Arguments.of(HttpRequest.HEADER, "X:" + letters + blanks + "\u0001"),
        Arguments.of(HttpRequest.HEADER, letters),
        Arguments.of(HttpRequest.LINE, "GET /" + letters),
        Arguments.of(HttpRequest.LINE, "GET /" + "?".repeat(LENGTH)),
        Arguments.of(HttpRequest.LINE, "GET /?" + letters + " HTTP/1.2"));
  }

  @ParameterizedTest
  @MethodSource("almostValid")
  void eachCharacterIsReadAFewTimesAtMost(Pattern pattern, String line) {
    CountedText counted = new CountedText(line);
    assertFalse(pattern.matcher(counted).matches());
    assertTrue(counted.reads <= 3L * line.length(), () -> counted.reads + " reads");
  }

  private static HttpRequest parse(String head) throws HttpRequest.RefusedException {
    return HttpRequest.parse(head.getBytes(StandardCharsets.ISO_8859_1));
  }

  @Test
  void headersAreCut() throws Exception {
    HttpRequest request =
        parse("GET /a?b HTTP/1.1\r\nHost: \t here \r\nX:\r\nAccept:a\r\nACCEPT: b");
    assertEquals("/a", request.path());
    assertEquals("here", request.host());
    assertEquals("", request.header("x").orElseThrow());
    assertEquals("a, b", request.header("accept").orElseThrow());
  }

  @Test
  void thousandsOfHeadersAreRefused() {
    String head = "GET / HTTP/1.1" + "\r\nX:y".repeat(1_000);
    assertEquals(431, assertThrows(HttpRequest.RefusedException.class, () -> parse(head)).status());
  }
}
