package holdfast.console;

import holdfast.util.CaseMapping;
import java.util.List;

/// Finds `/highlight` words in a text. Mentions are detected by the servers, not here.
final class HighlightWords {
  private HighlightWords() {}

  /// Returns true if `text` contains one of `words`, which must be in lower case.
  static boolean matches(String text, List<String> words) {
    String small = CaseMapping.lower(text).replace('ς', 'σ');
    return words.stream().anyMatch(word -> hasWord(small, word.replace('ς', 'σ')));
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

  /// Returns true if `c` continues a word. Ideographs do not count, because languages that use them
  /// put no spaces between words, so a match may start or end next to any ideograph.
  private static boolean isLetter(char c) {
    return Character.isLetterOrDigit(c) && !Character.isIdeographic(c);
  }
}
