package holdfast.console;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Replaces emoji names like `:tada:`.
public final class Emoji {
  /// Matches a name only between white space: `root:x:0:0` contains none.
  private static final Pattern NAME =
      Pattern.compile("(?<!\\S):([a-z0-9_+-]+):(?!\\S)", Pattern.UNICODE_CHARACTER_CLASS);

  private static final Map<String, String> ALL = read();

  private Emoji() {}

  /// All emoji by name, without colons, sorted by name.
  public static Map<String, String> all() {
    return ALL;
  }

  /// Replaces the known names in a text.
  public static String expand(String text) {
    return NAME.matcher(text)
        .replaceAll(
            name -> Matcher.quoteReplacement(ALL.getOrDefault(name.group(1), name.group())));
  }

  private static Map<String, String> read() {
    Map<String, String> emoji = new TreeMap<>();
    try (BufferedReader lines =
        new BufferedReader(
            new InputStreamReader(
                Emoji.class.getResourceAsStream("emoji.txt"), StandardCharsets.UTF_8))) {
      lines.lines().map(line -> line.split(" ", 2)).forEach(parts -> emoji.put(parts[1], parts[0]));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return emoji;
  }
}
