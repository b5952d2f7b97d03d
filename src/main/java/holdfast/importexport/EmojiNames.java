package holdfast.importexport;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.MappingIterator;
import tools.jackson.databind.json.JsonMapper;

/// Translates between emoji and the names that Slack and Mattermost give them.
final class EmojiNames {
  private static final String SOURCE = "/jemoji/emojis.json";

  /// Mattermost's names for the skin tones, in the order of Slack's `skin-tone-2` to `skin-tone-6`.
  private static final List<String> TONES =
      List.of("light", "medium_light", "medium", "medium_dark", "dark");

  private static final Pattern SLACK_TONE = Pattern.compile("::skin-tone-([2-6])$");
  private static final Map<String, String> EMOJI = new HashMap<>();
  private static final Map<String, String> NAMES = new HashMap<>();

  static {
    try (InputStream source = EmojiNames.class.getResourceAsStream(SOURCE);
        MappingIterator<JsonNode> all =
            JsonMapper.shared().readerFor(JsonNode.class).readValues(source)) {
      all.forEachRemaining(EmojiNames::learn);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private EmojiNames() {}

  /// Registers the Slack and GitHub names of one emoji. GitHub's names are included because
  /// Mattermost accepts them too. If Slack and GitHub use a name for different emoji, Slack's
  /// meaning takes precedence.
  private static void learn(JsonNode item) {
    String emoji = item.path("emoji").asString();
    for (JsonNode alias : item.path("slackAliases")) {
      EMOJI.put(bare(alias), emoji);
      NAMES.putIfAbsent(emoji, bare(alias));
    }
    item.path("githubAliases").forEach(alias -> EMOJI.putIfAbsent(bare(alias), emoji));
  }

  private static String bare(JsonNode alias) {
    return inMattermost(alias.asString().replaceAll("^:|:$", ""));
  }

  private static String inMattermost(String name) {
    return SLACK_TONE
        .matcher(name)
        .replaceFirst(tone -> "_" + TONES.get(Integer.parseInt(tone.group(1)) - 2) + "_skin_tone");
  }

  /// Returns the emoji for a name without its outer colons.
  static Optional<String> emoji(String name) {
    return Optional.ofNullable(EMOJI.get(name))
        .or(() -> Optional.ofNullable(EMOJI.get(inMattermost(name))));
  }

  /// Returns the reaction for a name. A custom emoji becomes `:name:`.
  static String reaction(String name) {
    return emoji(name).orElseGet(() -> name.matches("[\\w+-]+") ? ":" + name + ":" : name);
  }

  /// Returns Mattermost's name for a reaction, or the reaction itself if it has none.
  static String name(String reaction) {
    String name = NAMES.getOrDefault(reaction, NAMES.get(reaction + "\uFE0F"));
    return name != null ? name : reaction.replaceAll("^:([\\w+-]+):$", "$1");
  }
}
