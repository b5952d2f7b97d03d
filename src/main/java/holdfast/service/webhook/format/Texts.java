package holdfast.service.webhook.format;

import java.text.BreakIterator;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Assembles a message from parts, any of which may be empty.
final class Texts {
  /// Maximum length of the excerpt from a comment or description. Users can follow the message's
  /// link to read the full text.
  private static final int EXCERPT_CHARACTERS_MAX = 1_000;

  /// Maximum length of a name that `containsName` searches for.
  private static final int NAME_CHARACTERS_MAX = 100;

  /// The marker that replaces the middle of a text that is too long.
  private static final String OMISSION = "\n… (too long: the middle is omitted) …\n";

  private Texts() {}

  /// Joins the parts that are not empty.
  static String join(String separator, Stream<String> parts) {
    return parts.filter(part -> !part.isEmpty()).collect(Collectors.joining(separator));
  }

  /// Joins the parts that are not empty. Uses a loop rather than a stream for speed: it is called
  /// several times for each element of a body's lists.
  static String join(String separator, String... parts) {
    String joined = "";
    for (String part : parts) {
      if (!part.isEmpty()) {
        joined = joined.isEmpty() ? part : joined + separator + part;
      }
    }
    return joined;
  }

  static String words(String... parts) {
    return join(" ", parts);
  }

  static String lines(String... parts) {
    return join("\n", parts);
  }

  static String lines(Stream<String> parts) {
    return join("\n", parts);
  }

  /// Formats `name: value`. If one of the two is empty, returns just the other.
  static String labelled(String name, String value) {
    return join(": ", name, value);
  }

  /// Formats `label (url)`. If either is empty, returns the other. If they are equal, returns just
  /// the URL.
  static String linked(String label, String url) {
    return label.isEmpty() || url.isEmpty() || label.equals(url)
        ? first(url, label)
        : label + " (" + url + ")";
  }

  /// Returns the prefix followed by the value, or the empty string if the value is empty.
  static String prefixed(String prefix, String value) {
    return value.isEmpty() ? "" : prefix + value;
  }

  /// Returns the first part that is not empty.
  static String first(String... parts) {
    for (String part : parts) {
      if (!part.isEmpty()) {
        return part;
      }
    }
    return "";
  }

  /// Returns whether a text already contains a name, in which case the name need not be shown
  /// again. Always returns false for a long name, because the search time can grow with the product
  /// of the two lengths.
  static boolean containsName(String text, String name) {
    return name.length() <= NAME_CHARACTERS_MAX && text.contains(name);
  }

  static String firstLine(String text) {
    return text.lines().findFirst().orElse("");
  }

  static String excerpt(String text) {
    return shortened(text, EXCERPT_CHARACTERS_MAX);
  }

  /// Shortens a text to at most `charactersMax` code points by removing its middle, at grapheme
  /// boundaries. The end is kept, because that is where a log reports its failure.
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
