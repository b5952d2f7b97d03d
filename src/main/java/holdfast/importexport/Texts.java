package holdfast.importexport;

import holdfast.api.ImportAdmin;
import holdfast.api.NameSyntax;
import java.text.BreakIterator;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Converts the texts of an export. Mentions of users and channels are first replaced by
/// placeholders, called references, which are resolved once the names in the cluster are known.
final class Texts {
  private static final String CODE = "```.*?```|`[^`\\n]++`";
  private static final Pattern IN_CODE = Pattern.compile(CODE, Pattern.DOTALL);
  private static final Pattern NOT_PROSE =
      Pattern.compile(CODE + "|https?://\\S++", Pattern.DOTALL);
  private static final Pattern EMOJI_NAME =
      Pattern.compile(":([a-z0-9_+-]++(?:::skin-tone-[2-6])?+):");
  private static final Pattern REFERENCE =
      Pattern.compile("\\x02([@#])([^\\x02\\x03\\x1f]*+)\\x1f([^\\x02\\x03]*+)\\x03");
  private static final Pattern SPACES = Pattern.compile("[\\p{Cc}\\p{Cs}\\s]+");
  private static final Pattern NOT_IN_FILE_NAME =
      Pattern.compile("[/\\\\\\u202a-\\u202e\\u2066-\\u2069]");
  private static final Pattern FILE_EXTENSION = Pattern.compile("\\.\\w{1,8}\\z");

  private Texts() {}

  /// Returns a placeholder for the mention of a user (`@`) or a channel (`#`). [#resolve] later
  /// replaces it with the name in the cluster.
  ///
  /// @param fallback the text to show if the name is unknown or must stay hidden
  static String reference(char sigil, String key, String fallback) {
    return "\u0002" + sigil + key + "\u001f" + fallback + "\u0003";
  }

  /// Replaces the placeholders created by [#reference] with names, and removes characters that a
  /// message must not contain.
  ///
  /// @param names maps a sigil (`@` or `#`) and a key to the name, including its sigil
  static String resolve(String text, BiFunction<Character, String, Optional<String>> names) {
    String resolved =
        text.indexOf('\u0002') < 0
            ? text
            : replace(
                REFERENCE,
                text,
                found ->
                    names
                        .apply(found.group(1).charAt(0), found.group(2))
                        .filter(name -> !name.equalsIgnoreCase(found.group(3)))
                        .orElse(found.group(3)));
    return withoutControls(resolved);
  }

  /// Removes unpaired surrogates, and control characters other than tab and newline.
  private static String withoutControls(String text) {
    StringBuilder kept = new StringBuilder();
    int from = 0;
    for (int at = 0; at < text.length(); ) {
      int c = text.codePointAt(at);
      int next = at + Character.charCount(c);
      if ((Character.isISOControl(c) && c != '\n' && c != '\t')
          || (c >= Character.MIN_SURROGATE && c <= Character.MAX_SURROGATE)) {
        kept.append(text, from, at);
        from = next;
      }
      at = next;
    }
    return from == 0 ? text : kept.append(text, from, text.length()).toString();
  }

  /// Returns the positions of the characters that are inside inline code or a code block.
  static BitSet codePositions(String text) {
    BitSet positions = new BitSet();
    IN_CODE.matcher(text).results().forEach(code -> positions.set(code.start(), code.end()));
    return positions;
  }

  static String replace(Pattern pattern, String text, Function<MatchResult, String> by) {
    return pattern.matcher(text).replaceAll(found -> Matcher.quoteReplacement(by.apply(found)));
  }

  /// Applies `convert` to the parts of `text` that are not inline code or code blocks.
  static String outsideCode(String text, UnaryOperator<String> convert) {
    return outside(IN_CODE, text, convert);
  }

  /// Applies `convert` to the parts of `text` that are neither code nor links.
  static String inProse(String text, UnaryOperator<String> convert) {
    // Searching with the pattern costs far more than this check, and most texts are plain prose.
    boolean isProse = text.indexOf('`') < 0 && !text.contains("://");
    return isProse ? convert.apply(text) : outside(NOT_PROSE, text, convert);
  }

  private static String outside(Pattern kept, String text, UnaryOperator<String> convert) {
    StringBuilder result = new StringBuilder();
    int from = 0;
    for (Matcher found = kept.matcher(text); found.find(); from = found.end()) {
      result.append(convert.apply(text.substring(from, found.start()))).append(found.group());
    }
    return result.append(convert.apply(text.substring(from))).toString();
  }

  /// Replaces names like `:smile:` with their emoji, except in code, in links, and inside a word
  /// such as `a:b:c`.
  static String withEmoji(String text) {
    if (text.indexOf(':') < 0) {
      return text;
    }
    return inProse(
        text,
        prose ->
            replace(
                EMOJI_NAME,
                prose,
                found ->
                    isInWord(prose, found.start() - 1) && isInWord(prose, found.end())
                        ? found.group()
                        : EmojiNames.emoji(found.group(1)).orElse(found.group())));
  }

  private static boolean isInWord(String text, int at) {
    return at >= 0
        && at < text.length()
        && text.charAt(at) <= 'z'
        && Character.isLetterOrDigit(text.charAt(at));
  }

  /// Joins the distinct, non-blank parts with newlines.
  static String lines(Stream<String> parts) {
    return parts.filter(part -> !part.isBlank()).distinct().collect(Collectors.joining("\n"));
  }

  /// Splits a text into parts of at most `max` code points, at line breaks where possible. Parts
  /// without visible characters are dropped.
  static List<String> split(String text, int max) {
    List<String> parts = new ArrayList<>();
    int start = 0;
    while (start < text.length()) {
      // Examine only enough text for one part. A code point takes at most two chars, so `2 * max +
      // 2` chars contain more than `max` code points, unless the text ends first.
      String rest = text.substring(start, Math.min(text.length(), start + 2 * max + 2));
      String part = cut(rest, max);
      int lineEnd = part.length() == rest.length() ? -1 : rest.lastIndexOf('\n', part.length());
      part = lineEnd > 0 ? rest.substring(0, lineEnd) : part;
      start += lineEnd > 0 ? lineEnd + 1 : part.length();
      if (ImportAdmin.isVisible(part)) {
        parts.add(part);
      }
    }
    return parts;
  }

  /// Truncates a text to at most `max` code points, at a grapheme boundary if there is one.
  static String cut(String text, int max) {
    if (text.length() <= max || text.codePointCount(0, text.length()) <= max) {
      return text;
    }
    int end = text.offsetByCodePoints(0, max);
    BreakIterator graphemes = BreakIterator.getCharacterInstance(Locale.ROOT);
    // Whether a position is a grapheme boundary depends only on the text before it and on the next
    // code point, so the rest of the text is left out.
    graphemes.setText(text.substring(0, text.offsetByCodePoints(end, 1)));
    int boundary = graphemes.isBoundary(end) ? end : graphemes.preceding(end);
    return text.substring(0, boundary > 0 ? boundary : end);
  }

  /// Returns a text as one line of at most `max` code points.
  static String line(String text, int max) {
    return cut(SPACES.matcher(text).replaceAll(" ").strip(), max);
  }

  /// Returns a file name that is valid in a message: without path separators or text direction
  /// overrides.
  static String fileName(String name, int max) {
    String safe = line(NOT_IN_FILE_NAME.matcher(name).replaceAll("_"), Integer.MAX_VALUE);
    Matcher found = FILE_EXTENSION.matcher(safe);
    String extension = found.find() ? found.group() : "";
    String stem = safe.substring(0, safe.length() - extension.length());
    return safe.replace(".", "").isEmpty()
        ? "file"
        : cut(stem, max - extension.length()) + extension;
  }

  /// Reduces a name to the characters allowed in usernames and room names. The result may be empty
  /// or too long.
  static String slug(String name) {
    String folded = NameSyntax.foldForSearch(name);
    return NameSyntax.account(name)
        .orElseGet(
            () -> folded.replaceAll("[^a-z0-9_.-]+", "-").replaceAll("^[_.-]+|(?<!-)-++$", ""));
  }

  /// Appends `number` to `slug` as a suffix like `-2`, unless it is 1. Truncates `slug` so that the
  /// result has at most `max` characters.
  static String numbered(String slug, int max, int number) {
    String suffix = number == 1 ? "" : "-" + number;
    return cut(slug, max - suffix.length()) + suffix;
  }
}
