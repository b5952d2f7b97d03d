package holdfast.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Generates an input of maximum size from a short one. Each part between `«` and `»` is repeated,
/// and all such parts get an equal share of the size. Within a part, `№` is replaced by the
/// repetition number.
///
/// For example, `{"«a»":[«№,»0]}` is a long name with a long list. A fuzzer would hardly ever build
/// that byte by byte, but it does move the markers around.
final class Repetition {
  private static final String OPEN = asBytes("«");
  private static final String CLOSE = asBytes("»");
  private static final String COUNTER = asBytes("№");
  private static final Pattern PART = Pattern.compile(OPEN + "(.{1,500}?)" + CLOSE, Pattern.DOTALL);

  private Repetition() {}

  /// Returns a string with one character per UTF-8 byte of `text`.
  private static String asBytes(String text) {
    return new String(text.getBytes(UTF_8), ISO_8859_1);
  }

  /// Returns the input with its parts repeated until it has nearly `bytesMax` bytes.
  static byte[] expand(byte[] input, int bytesMax) {
    String text = new String(input, ISO_8859_1);
    long parts = text.contains(OPEN) ? PART.matcher(text).results().count() : 0;
    if (parts == 0) {
      return input;
    }
    int share = (int) (Math.max(0, bytesMax - input.length) / parts);
    return PART.matcher(text)
        .replaceAll(part -> Matcher.quoteReplacement(repeated(part.group(1), share)))
        .getBytes(ISO_8859_1);
  }

  private static String repeated(String part, int bytesMax) {
    if (!part.contains(COUNTER)) {
      return part.repeat(bytesMax / part.length());
    }
    StringBuilder result = new StringBuilder();
    for (int count = 1; ; count++) {
      String next = part.replace(COUNTER, Integer.toString(count));
      if (result.length() + next.length() > bytesMax) {
        return result.toString();
      }
      result.append(next);
    }
  }
}
