package holdfast.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

class WrappingTest {
  @Test
  void linesBreakBetweenWords() {
    assertEquals(
        List.of("the quick", "brown fox", "jumps"),
        Wrapping.lines("the quick brown fox jumps", 10));
  }

  @Test
  void longWordIsCut() {
    assertEquals(List.of("0123456789", "abcde x"), Wrapping.lines("0123456789abcde x", 10));
  }

  @Test
  void wideCharactersTakeTwoColumns() {
    List<String> lines = Wrapping.lines("日本語日本語日本語", 10);
    assertEquals(List.of("日本語日本", "語日本語"), lines);
    assertTrue(lines.stream().allMatch(line -> Graphemes.width(line) <= 10));
  }

  @Test
  void emojiIsNeverCut() {
    assertEquals(
        List.of("012345678", "👨‍👩‍👧👨‍👩‍👧👋🏽🇫🇷⚠️", "⚠️"),
        Wrapping.lines("012345678👨‍👩‍👧👨‍👩‍👧👋🏽🇫🇷⚠️⚠️", 10));
  }

  @Test
  void aLinkIsNeverSplit() {
    String link = "https://example.org/a/long/path";
    assertEquals(List.of("see", link, "now"), Wrapping.lines("see " + link + " now", 12));
    assertEquals(List.of("(" + link + ")"), Wrapping.lines("(" + link + ")", 12));
  }

  @Test
  void newlinesAreKept() {
    assertEquals(List.of("a", "", "b"), Wrapping.lines("a\n\nb", 80));
  }

  @Test
  void zeroWidthDisablesWrapping() {
    String text = "x ".repeat(200);
    assertEquals(List.of(text), Wrapping.lines(text, 0));
  }

  @Test
  void wrappingKeepsAllText() {
    String text = "a bb ccc dddd eeeee ffffff ggggggg hhhhhhhh iiiiiiiii jjjjjjjjjj kkkkkkkkkkk";
    for (int columns = Wrapping.COLUMNS_MIN; columns < 90; columns++) {
      List<String> lines = Wrapping.lines(text, columns);
      int width = columns;
      assertTrue(lines.stream().allMatch(line -> line.length() <= width), lines.toString());
      assertEquals(text.replace(" ", ""), String.join("", lines).replace(" ", ""));
    }
  }
}
