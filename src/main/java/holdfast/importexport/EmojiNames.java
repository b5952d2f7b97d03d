package holdfast.importexport;

import holdfast.util.Emoji;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;

/// Translates between emoji and the names that Slack and Mattermost give them.
final class EmojiNames {
  /// Mattermost's names for the skin tones, in the order of Slack's `skin-tone-2` to `skin-tone-6`.
  private static final List<String> TONES =
      List.of("light", "medium_light", "medium", "medium_dark", "dark");

  private static final Pattern SLACK_TONE = Pattern.compile("::skin-tone-([2-6])$");
  private static final Map<String, String> EMOJI = new HashMap<>();
  private static final Map<String, String> NAMES = new HashMap<>();

  static {
    Emoji.forEachEntry(EmojiNames::learn);
  }

  private EmojiNames() {}

  /// Registers the Slack and GitHub names of one emoji. GitHub's names are included because
  /// Mattermost accepts them too. If Slack and GitHub use a name for different emoji, Slack's
  /// meaning takes precedence.
  private static void learn(JsonNode item) {
    String emoji = item.path("emoji").asString();
    for (String name : Emoji.names(item, "slackAliases")) {
      EMOJI.put(inMattermost(name), emoji);
      NAMES.putIfAbsent(emoji, inMattermost(name));
    }
    Emoji.names(item, "githubAliases").forEach(name -> EMOJI.putIfAbsent(name, emoji));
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
