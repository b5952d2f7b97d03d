package holdfast.console;

import java.util.List;
import java.util.Locale;

/// Detects mentions of an account: `@name`, or `name: …` at the beginning.
final class MentionDetector {
  private MentionDetector() {}

  /// Returns true if a text mentions the user or has one of these words.
  static boolean concerns(String text, String me, List<String> words) {
    String small = text.toLowerCase(Locale.ROOT);
    return mentions(text, me) || words.stream().anyMatch(word -> hasWord(small, word));
  }

  static boolean mentions(String text, String me) {
    String small = text.toLowerCase(Locale.ROOT);
    return addresses(small, me) || names(small, "@" + me);
  }

  /// Returns true for `cat: hi` and `cat, hi`.
  private static boolean addresses(String text, String me) {
    int end = me.length();
    return text.startsWith(me)
        && end < text.length()
        && ":,".indexOf(text.charAt(end)) >= 0
        && (end + 1 == text.length() || Character.isWhitespace(text.charAt(end + 1)));
  }

  private static boolean names(String text, String name) {
    int at = text.indexOf(name);
    while (at >= 0) {
      if (standsAlone(text, at, at + name.length())) {
        return true;
      }
      at = text.indexOf(name, at + 1);
    }
    return false;
  }

  private static boolean hasWord(String text, String word) {
    int at = text.indexOf(word);
    while (at >= 0) {
      int end = at + word.length();
      boolean whole =
          (at == 0 || !isLetter(text.charAt(at - 1)))
              && (end == text.length() || !isLetter(text.charAt(end)));
      if (whole) {
        return true;
      }
      at = text.indexOf(word, at + 1);
    }
    return false;
  }

  /// Scripts with ideographs have no spaces between words.
  private static boolean isLetter(char c) {
    return Character.isLetterOrDigit(c) && !Character.isIdeographic(c);
  }

  /// Returns true if the name is not part of a longer one. Punctuation that ends the word does not
  /// count.
  private static boolean standsAlone(String text, int from, int to) {
    boolean before = from == 0 || !isNameCharacter(text.charAt(from - 1));
    int end = to;
    while (end < text.length() && ".-_".indexOf(text.charAt(end)) >= 0) {
      end++;
    }
    boolean plainEnd = end == text.length() || !isNameCharacter(text.charAt(end));
    return before && plainEnd && (end == to || text.charAt(to) != '_');
  }

  private static boolean isNameCharacter(char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || ".-_".indexOf(c) >= 0;
  }
}
