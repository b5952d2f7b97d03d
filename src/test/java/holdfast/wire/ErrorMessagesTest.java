package holdfast.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import holdfast.api.ErrorCode;
import holdfast.api.RequestTypes;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests the messages that users see when a request fails.
final class ErrorMessagesTest {
  /// Technical messages, as servers send them.
  private static final List<String> FOR_PROGRAMS =
      List.of(
          "you are not in #team; JOIN_ROOM first",
          "not signed in; send LOGIN first",
          "wrong username, password or token",
          "this request_id was already used for a request with different content; use a new one",
          "`seqs` must be a list of 1 to 64 positive integers",
          "`username` must be a name",
          "too many requests; retry after retry_after_ms");

  @ParameterizedTest
  @EnumSource(ErrorCode.class)
  void everyErrorHasAMessageWithoutProtocolTerms(ErrorCode code) {
    for (String message : FOR_PROGRAMS) {
      String text = ErrorMessages.of(code, message, Duration.ZERO);
      assertFalse(text.matches(".*(`|[a-z]_[a-z]|[{}|]|\\btoken).*"), text);
      for (String word : text.split("\\W+", -1)) {
        assertFalse(RequestTypes.names().contains(word), text);
      }
    }
  }

  @Test
  void anUnderscoreIsNotAField() {
    String text = ErrorMessages.of(ErrorCode.BAD_REQUEST, "use digits, `_` or `-`", Duration.ZERO);
    assertEquals("Use digits, _ or -.", text);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "NOT_A_MEMBER | you are not in #team; JOIN_ROOM first | 0"
            + " | You are not in this room. Join it first.",
        "FORBIDDEN | #den is private; ask to be invited | 0 | #den is private; ask to be invited.",
        "BAD_REQUEST | `text` must have 1 to 8192 characters | 0"
            + " | The text must have 1 to 8192 characters.",
        "RATE_LIMITED | retry after retry_after_ms | 11001"
            + " | Too many attempts. Try again in 12 s.",
        "RATE_LIMITED | retry after retry_after_ms | 0"
            + " | Too many attempts. Try again in a moment.",
      })
  void theMessageSaysWhatToDo(ErrorCode code, String message, long waitMs, String text) {
    assertEquals(text, ErrorMessages.of(code, message, Duration.ofMillis(waitMs)));
  }
}
