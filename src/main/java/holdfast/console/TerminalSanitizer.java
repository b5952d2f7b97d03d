package holdfast.console;

import java.util.regex.Pattern;

/// Removes control characters from text of other users before it is printed.
public final class TerminalSanitizer {
  private static final int REPLACEMENT = 0xFFFD;

  /// The spaces that replace a tab. A real tab would be misaligned in indented text, because the
  /// terminal's tab stops are fixed.
  private static final String TAB = "    ";

  /// Matches a run of more than eight combining marks, which is cut to eight. Longer runs can spill
  /// over neighbouring lines, and no language needs them.
  private static final Pattern MARKS = Pattern.compile("(\\p{M}{8})\\p{M}+");

  private static final Pattern LINE_END = Pattern.compile("\r\n?");
  private static final Pattern UNSENDABLE =
      Pattern.compile("[\\p{Cntrl}\\x{80}-\\x{9F}\\x{FEFF}\\p{Cs}&&[^\t\n]]");

  private TerminalSanitizer() {}

  /// Sanitizes the text and joins it into one line.
  public static String line(String text) {
    return text(text).replace('\n', ' ');
  }

  /// Removes control characters (C0 and C1, including escape) except newline, and invisible
  /// characters that change the writing direction.
  public static String text(String text) {
    StringBuilder safe = new StringBuilder(text.length());
    text.codePoints().forEach(c -> append(safe, c));
    return MARKS.matcher(safe).replaceAll("$1");
  }

  /// Prepares typed or pasted text for sending. Normalizes line endings, and removes byte order
  /// marks, unpaired surrogates, and control characters other than tab and newline.
  public static String typed(String text) {
    return UNSENDABLE.matcher(LINE_END.matcher(text).replaceAll("\n")).replaceAll("");
  }

  private static void append(StringBuilder safe, int c) {
    if (c == '\n') {
      safe.append('\n');
    } else if (c == '\t') {
      safe.append(TAB);
    } else if (c == 0x2028 || c == 0x2029) {
      safe.append(' ');
    } else if (c >= Character.MIN_SURROGATE && c <= Character.MAX_SURROGATE) {
      safe.appendCodePoint(REPLACEMENT);
    } else if (!Character.isISOControl(c) && !turnsDirection(c)) {
      safe.appendCodePoint(c);
    }
  }

  /// Returns true for a control or text direction character, except newline and tab.
  static boolean controlsTerminal(char c) {
    return (Character.isISOControl(c) && c != '\n' && c != '\t') || turnsDirection(c);
  }

  private static boolean turnsDirection(int c) {
    return (c >= 0x202A && c <= 0x202E)
        || (c >= 0x2066 && c <= 0x2069)
        || c == 0x200E
        || c == 0x200F
        || c == 0x061C;
  }
}
