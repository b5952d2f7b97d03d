package holdfast.console;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jline.utils.WCWidth;

/// Splits text into grapheme clusters and measures them in terminal columns. A cluster is what a
/// reader sees as one character; it is never cut.
public final class Graphemes {
  /// The first combining character. Characters below this code point are treated as separate
  /// grapheme clusters, unless a higher code point follows.
  private static final char COMBINING = 0x300;

  private static final int EMOJI_COLUMNS = 2;
  private static final int EMOJI_VARIANT = 0xFE0F;
  private static final int JOINER = 0x200D;
  private static final Pattern CLUSTER = Pattern.compile("\\X");

  private Graphemes() {}

  /// Returns the end of the grapheme cluster that starts at `from`.
  public static int end(CharSequence text, int from) {
    int next = from + 1;
    if (text.charAt(from) < COMBINING && (next == text.length() || text.charAt(next) < COMBINING)) {
      return next;
    }
    Matcher cluster = CLUSTER.matcher(text).region(from, text.length());
    return cluster.lookingAt() ? cluster.end() : next;
  }

  /// Returns the width of a text in columns.
  public static int width(CharSequence text) {
    int width = 0;
    int end;
    for (int at = 0; at < text.length(); at = end) {
      end = end(text, at);
      width += width(text, at, end);
    }
    return width;
  }

  /// Returns the width of one grapheme cluster in columns.
  public static int width(CharSequence text, int from, int end) {
    int first = Character.codePointAt(text, from);
    boolean joins = Character.isExtendedPictographic(first);
    int width = 0;
    int c;
    for (int at = from; at < end; at += Character.charCount(c)) {
      c = Character.codePointAt(text, at);
      boolean flag = at > from && WCWidth.isRegionalIndicator(c);
      if (c == EMOJI_VARIANT || Character.isEmojiModifier(c) || flag || (joins && c == JOINER)) {
        return EMOJI_COLUMNS;
      }
      width += Math.max(0, WCWidth.wcwidth(c));
    }
    return width;
  }

  /// Truncates a text to `columns`, ending it with an ellipsis if anything was removed.
  public static String cut(String text, int columns) {
    if (width(text) <= columns) {
      return text;
    }
    int used = 0;
    int at = 0;
    for (int end = end(text, 0); used + width(text, at, end) < columns; end = end(text, at)) {
      used += width(text, at, end);
      at = end;
    }
    return text.substring(0, at) + "…";
  }

  /// Pads a text with blanks to `columns`.
  public static String pad(String text, int columns) {
    return text + " ".repeat(Math.max(0, columns - width(text)));
  }
}
