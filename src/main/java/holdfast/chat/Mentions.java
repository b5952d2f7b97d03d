package holdfast.chat;

import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/// Finds mentions of the form `@name` in a text. An `@` after an ASCII letter or digit does not
/// count, so an e-mail address is not a mention. Any other character may precede it, because many
/// scripts have no spaces between words.
public final class Mentions {
  /// The maximum number of mentions that [#namesIn] considers.
  static final int NAMES_MAX = 8;

  /// The maximum number of mentions that [#namesInProse] considers.
  static final int PROSE_NAMES_MAX = 32;

  /// Matches the Markdown code and links in a text, in which an `@` is not a mention.
  ///
  /// Three details keep the matching time linear. First, a link's URL cannot extend past the start
  /// of the next URL, so the rest of the text is not rescanned for every unclosed link. Second,
  /// `\b` is tested only before a `w`, because that test scans backwards over all combining marks.
  /// Third, a run of more than eight backticks does not open code that needs a closing run, because
  /// the rest of the text is scanned once for each length of run that is never closed.
  private static final Pattern NOT_PROSE =
      Pattern.compile(
          """
            \\\\[`\\[]                                           # an escaped delimiter
          | (?<!`)(`{3,8}+)(?!`) (?s:.+?) (?<!`)\\1(?!`)         # a code block
          | (?m:^) \\x20{0,3} `{3,}+ [^`\\n]*+ \\n (?s:.*)       # one that is never closed
          | (?<!`)(?!`{9})(`{1,2}+) [^\\n]+? (?<!`)\\2(?!`)      # inline code
          | \\[ [^\\[\\]\\n]*+ \\] \\( \\w++: (?: (?!\\]\\() [^\\s)] )++ \\)  # a link with a label
          | (?: :// | (?=[wW])\\b(?i:www)\\. ) \\S++             # an address
          """,
          Pattern.COMMENTS);

  /// A closing fence of each length that can open a code block.
  public static final String CLOSING_FENCES = "\n``` ```` ````` `````` ``````` ````````";

  /// The maximum length of a name, in characters.
  private static final int LENGTH_MAX = 32;

  private Mentions() {}

  /// Returns whether `text` contains an `@`. This is a quick way to rule out mentions.
  public static boolean mayBeIn(String text) {
    return text.indexOf('@') >= 0;
  }

  /// Returns the candidate usernames in `text`, ignoring code and links. See [#namesIn].
  public static Set<String> namesInProse(String text) {
    return names(NOT_PROSE.matcher(text).replaceAll(" "), PROSE_NAMES_MAX);
  }

  /// Returns the last line end up to `limit` that is outside code, or 0.
  public static int lineEndInProse(String text, int limit) {
    int end = text.lastIndexOf('\n', limit - 1) + 1;
    for (MatchResult code : NOT_PROSE.matcher(text).results().toList().reversed()) {
      if (code.start() < end && end <= code.end()) {
        end = text.lastIndexOf('\n', code.start() - 1) + 1;
      }
    }
    return end;
  }

  /// Returns the candidate usernames in `text`, in lower case. A trailing dot or dash could be
  /// either punctuation or part of the name, so `@anna.` yields both `anna.` and `anna`.
  ///
  /// The results must never change, because every server uses them to apply messages of command
  /// version 1.
  static Set<String> namesIn(String text) {
    return names(text, NAMES_MAX);
  }

  private static Set<String> names(String text, int max) {
    Set<String> names = new LinkedHashSet<>();
    int found = 0;
    for (int at = text.indexOf('@'); at >= 0 && found < max; at = text.indexOf('@', at + 1)) {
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
