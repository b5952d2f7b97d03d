package holdfast.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class TerminalSanitizerTest {
  @Test
  void escapeSequencesLoseTheirEscape() {
    assertEquals("[31mred[0m", TerminalSanitizer.text("\u001b[31mred\u001b[0m"));
    assertEquals("]0;title", TerminalSanitizer.text("\u001b]0;title\u0007"));
    assertEquals("2J", TerminalSanitizer.text("\u009b2J"));
  }

  @Test
  void onlyNewlineRemainsOfControlCharacters() {
    StringBuilder all = new StringBuilder();
    for (char c = 0; c < 0xA0; c++) {
      all.append(c);
    }
    TerminalSanitizer.text(all.toString())
        .chars()
        .filter(c -> c != '\n')
        .forEach(c -> assertEquals(false, Character.isISOControl(c), "U+" + c));
    assertEquals("a b", TerminalSanitizer.line("a\nb"));
    assertEquals("a    b", TerminalSanitizer.line("a\tb"));
    assertEquals("ab", TerminalSanitizer.text("a\r\b\u007fb"));
  }

  @Test
  void directionMarksAreRemoved() {
    assertEquals("abc", TerminalSanitizer.text("\u202ea\u2066b\u200fc\u2069"));
  }

  @Test
  void unpairedSurrogateIsReplaced() {
    assertEquals("a\ufffdb", TerminalSanitizer.text("a\ud83db"));
    assertEquals("\ud83d\ude00", TerminalSanitizer.text("\ud83d\ude00"));
  }

  @Test
  void combiningMarksAreLimited() {
    assertEquals(
        "a" + "\u0301".repeat(8) + "b", TerminalSanitizer.text("a" + "\u0301".repeat(500) + "b"));
    assertEquals("שָׁלוֹם", TerminalSanitizer.text("שָׁלוֹם"));
  }

  @Test
  void typedTextLosesUnsendableCharacters() {
    assertEquals("one\n\ttwo\nthree", TerminalSanitizer.typed("one\r\n\ttwo\rthree"));
    assertEquals("\n\n", TerminalSanitizer.typed("\r\n\r\n"));
    assertEquals("abcd", TerminalSanitizer.typed("\ufeffa\u0000b\u007fc\u009b\ud83dd"));
    assertEquals("é 😀 👨‍👩‍👧 ⚠️ \u200f", TerminalSanitizer.typed("é 😀 👨‍👩‍👧 ⚠️ \u200f"));
  }
}
