package holdfast.gateway.web;

import holdfast.util.Emoji;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/// Builds the emoji picker's list from JEmoji's data. That data is more than ten times as large as
/// the list.
///
/// The list uses Unicode's emoji groups, in Unicode's order. The format of an entry is described in
/// `ui/emoji-data.js`.
final class EmojiList {
  private static final Pattern TONES_AND_SELECTORS =
      Pattern.compile("[\\x{1F3FB}-\\x{1F3FF}\\x{FE0F}]");

  /// Matches all skin tones except the lightest. The list includes only the lightest tone, and the
  /// web client derives the others from it.
  private static final Pattern DARKER_TONES = Pattern.compile("[\\x{1F3FC}-\\x{1F3FF}]");

  private EmojiList() {}

  /// Returns the list as JSON.
  static byte[] json() {
    ArrayNode list = JsonMapper.shared().createArrayNode();
    Map<String, ArrayNode> groups = new HashMap<>();
    Map<String, ObjectNode> entries = new HashMap<>();
    Emoji.forEachEntry(item -> {
      String emoji = item.path("emoji").asString();
      if (!item.path("qualification").asString().equals("fully-qualified")) {
        return;
      }
      String base = TONES_AND_SELECTORS.matcher(emoji).replaceAll("");
      if (!item.path("hasFitzpatrick").asBoolean()) {
        ArrayNode group =
            groups.computeIfAbsent(
                item.path("group").asString(),
                name -> list.addObject().put("name", name).putArray("emoji"));
        entries.put(base, describe(item, group.addObject()));
      } else if (entries.containsKey(base) && !DARKER_TONES.matcher(emoji).find()) {
        entries.get(base).put("light", emoji);
      }
    });
    return JsonMapper.shared().writeValueAsBytes(list);
  }

  private static ObjectNode describe(JsonNode item, ObjectNode entry) {
    Set<String> names = new LinkedHashSet<>(Emoji.names(item, "slackAliases"));
    names.addAll(Emoji.names(item, "githubAliases"));
    entry.put("emoji", item.path("emoji").asString());
    entry.put("label", item.path("description").asString());
    names.forEach(entry.putArray("names")::add);
    return entry.put(
        "keywords",
        item.path("keywords")
            .valueStream()
            .map(JsonNode::asString)
            .collect(Collectors.joining(" ")));
  }
}
