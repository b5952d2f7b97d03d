package holdfast.chat;

import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Set;

/// Finds mentions in a text: `@name`, but not behind a letter or digit that a name may have, so
/// that an e-mail address is no mention. Many scripts have no spaces between words.
final class Mentions {
  /// The maximum number of names in one text; more are ignored.
  static final int NAMES_MAX = 8;

  /// The maximum length of a name, in characters.
  private static final int LENGTH_MAX = 32;

  private Mentions() {}

  static boolean mayBeIn(String text) {
    return text.indexOf('@') >= 0;
  }

  /// The possible usernames in `text`, folded. A name may end with a dot or a dash, and so may a
  /// sentence: such a name is returned with and without those characters.
  static Set<String> namesIn(String text) {
    Set<String> names = new LinkedHashSet<>();
    int found = 0;
    for (int at = text.indexOf('@'); at >= 0 && found < NAMES_MAX; at = text.indexOf('@', at + 1)) {
      int end = at + 1;
      while (end < text.length() && isNameCharacter(text.charAt(end))) {
        end++;
      }
      boolean begins = at == 0 || !isLetterOrDigit(text.charAt(at - 1));
      if (begins && end > at + 1 && isLetterOrDigit(text.charAt(at + 1))) {
        found++;
        addNames(text.substring(at + 1, end).toLowerCase(Locale.ROOT), names);
      }
    }
    return names;
  }

  private static void addNames(String whole, Set<String> names) {
    int end = whole.length();
    while (!isLetterOrDigit(whole.charAt(end - 1))) {
      end--;
    }
    if (whole.length() <= LENGTH_MAX) {
      names.add(whole);
    }
    if (end <= LENGTH_MAX) {
      names.add(whole.substring(0, end));
    }
  }

  private static boolean isNameCharacter(char c) {
    return isLetterOrDigit(c) || c == '_' || c == '.' || c == '-';
  }

  private static boolean isLetterOrDigit(char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z');
  }
}
