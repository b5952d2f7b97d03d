package holdfast.util;

import java.util.Locale;

/// Converts untrusted text to lower or upper case in linear time.
///
/// `String.toLowerCase` and `String.toUpperCase` take quadratic time for some characters, so that
/// one message can take seconds. For each `Σ`, they scan the whole surrounding word. For each
/// character that expands to two, such as `İ` or `ß`, they copy the result so far.
public final class CaseMapping {
  /// The number of UTF-16 code units that are converted to upper case at a time.
  private static final int CHUNK_CHARACTERS = 32;

  private CaseMapping() {}

  /// Returns `text.toLowerCase(Locale.ROOT)`, except that `Σ` always becomes `σ`, never the
  /// word-final form `ς`.
  public static String lower(String text) {
    return text.replace('Σ', 'σ').replace("İ", "i\u0307").toLowerCase(Locale.ROOT);
  }

  /// Returns `text.toUpperCase(Locale.ROOT)`.
  public static String upper(String text) {
    StringBuilder upper = new StringBuilder(text.length());
    int start = 0;
    while (start < text.length()) {
      int end = Math.min(text.length(), start + CHUNK_CHARACTERS);
      if (end < text.length() && Character.isLowSurrogate(text.charAt(end))) {
        end++;
      }
      upper.append(text.substring(start, end).toUpperCase(Locale.ROOT));
      start = end;
    }
    return upper.toString();
  }
}
