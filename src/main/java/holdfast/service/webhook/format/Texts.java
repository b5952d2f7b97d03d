package holdfast.service.webhook.format;

import java.text.BreakIterator;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Assembles a message from parts, any of which may be empty.
final class Texts {
  /// The length to which a comment or description is cut. Its link leads to the rest.
  private static final int EXCERPT_CHARACTERS_MAX = 1_000;

  /// Replaces the middle of a text that is too long.
  private static final String OMISSION = "\n… (too long: the middle is omitted) …\n";

  private Texts() {}

  /// Joins the parts that are not empty.
  static String join(String separator, Stream<String> parts) {
    return parts.filter(part -> !part.isEmpty()).collect(Collectors.joining(separator));
  }

  static String words(String... parts) {
    return join(" ", Stream.of(parts));
  }

  static String lines(String... parts) {
    return lines(Stream.of(parts));
  }

  static String lines(Stream<String> parts) {
    return join("\n", parts);
  }

  /// Formats `name: value`, or whichever is not empty.
  static String labelled(String name, String value) {
    return join(": ", Stream.of(name, value));
  }

  /// Formats `label (url)`, or whichever is not empty.
  static String linked(String label, String url) {
    return label.isEmpty() || url.isEmpty() || label.equals(url)
        ? first(url, label)
        : label + " (" + url + ")";
  }

  /// Returns the prefix and the value, or nothing if the value is empty.
  static String prefixed(String prefix, String value) {
    return value.isEmpty() ? "" : prefix + value;
  }

  /// Returns the first part that is not empty.
  static String first(String... parts) {
    return Stream.of(parts).filter(part -> !part.isEmpty()).findFirst().orElse("");
  }

  static String firstLine(String text) {
    return text.lines().findFirst().orElse("");
  }

  static String excerpt(String text) {
    return shortened(text, EXCERPT_CHARACTERS_MAX);
  }

  /// Shortens a text to at most `charactersMax` code points, at grapheme borders. The end is kept,
  /// because that is where a log reports its failure.
  static String shortened(String text, int charactersMax) {
    if (text.codePointCount(0, text.length()) <= charactersMax) {
      return text;
    }
    int half = (charactersMax - OMISSION.length()) / 2;
    BreakIterator graphemes = BreakIterator.getCharacterInstance(Locale.ROOT);
    graphemes.setText(text);
    int headEnd = graphemes.preceding(text.offsetByCodePoints(0, half));
    int tailStart = graphemes.following(text.offsetByCodePoints(text.length(), -half));
    return text.substring(0, headEnd) + OMISSION + text.substring(tailStart);
  }
}
