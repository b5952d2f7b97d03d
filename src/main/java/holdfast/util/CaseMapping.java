package holdfast.util;

import java.util.Locale;

/// Converts untrusted text to lower or upper case in linear time.
///
/// The methods of `String` are quadratic for some characters. They search the whole word for each
/// `Σ`, which takes seconds for one message. They also copy their result for each character that
/// becomes two, such as `İ` or `ß`.
public final class CaseMapping {
  /// The number of UTF-16 code units that are converted to upper case at a time.
  private static final int CHUNK_CHARACTERS = 32;

  private CaseMapping() {}

  /// Returns `text.toLowerCase(Locale.ROOT)`, except that `Σ` becomes `σ` at the end of a word,
  /// too.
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
