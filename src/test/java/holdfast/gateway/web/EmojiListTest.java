package holdfast.gateway.web;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Also detects a new version of JEmoji that has moved or changed its data.
final class EmojiListTest {
  @Test
  void listHasEachEmojiOnceWithItsNamesAndLightestTone() throws IOException {
    JsonNode groups = JsonMapper.shared().readTree(EmojiList.json());
    Map<String, JsonNode> byLabel =
        groups
            .valueStream()
            .flatMap(group -> group.path("emoji").valueStream())
            .collect(Collectors.toMap(entry -> entry.path("label").asString(), entry -> entry));
    assertEquals("Smileys & Emotion", groups.path(0).path("name").asString());
    assertTrue(byLabel.size() > 1_900, () -> byLabel.size() + " emoji");
    assertEquals("[\"+1\",\"thumbsup\"]", byLabel.get("thumbs up").path("names").toString());
    assertEquals("👍🏻", byLabel.get("thumbs up").path("light").asString());
    assertEquals("✌🏻", byLabel.get("victory hand").path("light").asString());
    assertEquals("🧑🏻‍🤝‍🧑🏻", byLabel.get("people holding hands").path("light").asString());
  }
}
