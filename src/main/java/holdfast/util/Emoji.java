package holdfast.util;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.MappingIterator;
import tools.jackson.databind.json.JsonMapper;

/// Replaces common emoji names like `:tada:`, and reads JEmoji's list of all emoji.
public final class Emoji {
  /// Matches an emoji name only if it is surrounded by white space, so that text like `root:x:0:0`
  /// is left alone.
  private static final Pattern NAME =
      Pattern.compile("(?<!\\S):([a-z0-9_+-]+):(?!\\S)", Pattern.UNICODE_CHARACTER_CLASS);

  /// A resource with two groups of `[emoji, name]` pairs, shared with the web client. If a name
  /// occurs in both groups, this class uses the emoji from the second group, which has no variation
  /// selector.
  private static final String FILE = "/holdfast/web/ui/emoji.json";

  private static final Map<String, String> ALL = read();

  private Emoji() {}

  /// Returns all emoji, sorted by name. The names have no colons.
  public static Map<String, String> all() {
    return ALL;
  }

  /// Replaces the known names in a text.
  public static String expand(String text) {
    return NAME.matcher(text)
        .replaceAll(
            name -> Matcher.quoteReplacement(ALL.getOrDefault(name.group(1), name.group())));
  }

  /// Passes each entry of JEmoji's data to `action`, in Unicode's order. The data is too large to
  /// keep in memory.
  public static void forEachEntry(Consumer<JsonNode> action) {
    try (InputStream source = Emoji.class.getResourceAsStream("/jemoji/emojis.json");
        MappingIterator<JsonNode> all =
            JsonMapper.shared().readerFor(JsonNode.class).readValues(source)) {
      all.forEachRemaining(action);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Returns the names in one field of an entry, such as `slackAliases`, without outer colons.
  public static List<String> names(JsonNode entry, String field) {
    return entry
        .path(field)
        .valueStream()
        .map(name -> name.asString().replaceAll("^:|:$", ""))
        .toList();
  }

  private static Map<String, String> read() {
    Map<String, String> emoji = new TreeMap<>();
    try (InputStream file = Emoji.class.getResourceAsStream(FILE)) {
      for (JsonNode group : JsonMapper.shared().readTree(file)) {
        group.forEach(pair -> emoji.put(pair.get(1).asString(), pair.get(0).asString()));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return emoji;
  }
}
