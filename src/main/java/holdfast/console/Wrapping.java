package holdfast.console;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Wraps text to a number of terminal columns, between words where possible. A link is never split:
/// it can be clicked and copied only if the terminal itself wraps it.
public final class Wrapping {
  /// The narrowest width to which text is wrapped. With fewer columns, it is not wrapped at all.
  public static final int COLUMNS_MIN = 10;

  /// Matches a word that is a link. A link is never split, so a long link overflows into the next
  /// terminal line. The pattern accepts only visible ASCII characters. Otherwise a sender could pad
  /// a link with Unicode spaces, so that the overflowing part looks like a message from another
  /// user.
  private static final Pattern LINK = Pattern.compile("[(<]?https?://[!-~]++");

  private Wrapping() {}

  /// Splits a text into lines of at most `columns`, except that links are never split. If `columns`
  /// is below `COLUMNS_MIN`, splits only at newlines.
  public static List<String> lines(String text, int columns) {
    List<String> lines = new ArrayList<>();
    for (String paragraph : text.split("\n", -1)) {
      if (columns < COLUMNS_MIN) {
        lines.add(paragraph);
      } else {
        wrap(paragraph, columns, lines);
      }
    }
    return lines;
  }

  private static void wrap(String paragraph, int columns, List<String> lines) {
    int start = 0;
    int lastSpace = -1;
    int used = 0;
    int i = 0;
    while (i < paragraph.length()) {
      boolean isSpace = paragraph.charAt(i) == ' ';
      int end = Graphemes.end(paragraph, i);
      int width = Graphemes.width(paragraph, i, end);
      if (used + width > columns && i > start) {
        int cut = isSpace ? i : lastSpace > start ? lastSpace : i;
        Matcher link = LINK.matcher(paragraph).region(start, paragraph.length());
        if (link.lookingAt()) {
          cut = Math.max(cut, link.end());
        }
        if (cut == paragraph.length()) {
          break;
        }
        lines.add(paragraph.substring(start, cut));
        start = cut;
        if (start < paragraph.length() && paragraph.charAt(start) == ' ') {
          start++;
        }
        i = start;
        used = 0;
        lastSpace = -1;
        continue;
      }
      if (isSpace) {
        lastSpace = i;
      }
      used += width;
      i = end;
    }
    lines.add(paragraph.substring(start));
  }
}
