package holdfast.console;

import java.util.List;
import java.util.Locale;

/// Finds the words of `/highlight` in a text. Mentions are not found here: servers decide them.
final class HighlightWords {
  private HighlightWords() {}

  /// Returns true if a text has one of these words, which are in lower case.
  static boolean matches(String text, List<String> words) {
    String small = text.toLowerCase(Locale.ROOT);
    return words.stream().anyMatch(word -> hasWord(small, word));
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
}
