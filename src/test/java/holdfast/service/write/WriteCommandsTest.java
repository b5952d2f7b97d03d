package holdfast.service.write;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Checks the normalization of emoji against examples from Unicode's emoji-test.txt.
final class WriteCommandsTest {
  @ParameterizedTest
  @CsvSource({
    "2764, 2764 FE0F",
    "2764 FE0F, 2764 FE0F",
    "1F44D, 1F44D",
    "1F44D FE0F, 1F44D",
    "1F44D 1F3FB, 1F44D 1F3FB",
    "261D 1F3FB, 261D 1F3FB",
    "31 20E3, 31 FE0F 20E3",
    "1F441 200D 1F5E8, 1F441 FE0F 200D 1F5E8 FE0F",
    "1F469 200D 2764 200D 1F468, 1F469 200D 2764 FE0F 200D 1F468",
    "1F1EA 1F1EC, 1F1EA 1F1EC",
    "2764 FE0E, 2764 FE0E",
    "2B 31, 2B 31",
  })
  void formsOfAnEmojiAreNormalized(String given, String normalized) {
    assertEquals(text(normalized), WriteCommands.normalizeEmoji(text(given)));
  }

  private static String text(String signs) {
    StringBuilder text = new StringBuilder();
    for (String sign : signs.split(" ", -1)) {
      text.appendCodePoint(Integer.parseInt(sign, 16));
    }
    return text.toString();
  }
}
