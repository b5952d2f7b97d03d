package holdfast.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class GraphemesTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "⚠️",
        "✔️",
        "☀️",
        "❤️",
        "👨‍👩‍👧‍👦",
        "👋🏽",
        "☝🏽",
        "🇫🇷",
        "1️⃣",
        "🏴󠁧󠁢󠁥󠁮󠁧󠁿",
        "🎉",
        "日"
      })
  void emojiIsOneClusterOfTwoColumns(String emoji) {
    assertEquals(emoji.length(), Graphemes.end(emoji + emoji + "x", 0));
    assertEquals(2, Graphemes.width(emoji));
    assertEquals(5, Graphemes.width(emoji + emoji + "x"));
  }

  @ParameterizedTest
  @CsvSource({
    "é,1",
    "e\u0301,1",
    "☺︎,1",
    "©,1",
    "✓✓,2",
    "กำ,2",
    "कि,2",
    "한,2",
    "سلام,4",
    "שָׁלוֹם,4"
  })
  void letterWidthIsSumOfItsCodePoints(String text, int columns) {
    assertEquals(columns, Graphemes.width(text));
  }

  @Test
  void textIsCutBetweenClusters() {
    assertEquals("a👨‍👩‍👧…", Graphemes.cut("a👨‍👩‍👧👨‍👩‍👧", 4));
    assertEquals("a…", Graphemes.cut("a👨‍👩‍👧👨‍👩‍👧", 3));
  }
}
