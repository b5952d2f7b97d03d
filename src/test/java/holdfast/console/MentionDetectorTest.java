package holdfast.console;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MentionDetectorTest {
  @ParameterizedTest
  @ValueSource(
      strings = {"@bob", "hi @bob!", "hi @Bob.", "(@bob)", "@bobby and @bob", "ask @bob..."})
  void nameWithAtSignIsMention(String text) {
    assertTrue(MentionDetector.mentions(text, "bob"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"bob", "@bobby", "x@bob", "@bob_", "@bob.smith", "@ bob", ""})
  void otherTextIsNoMention(String text) {
    assertFalse(MentionDetector.mentions(text, "bob"));
  }
}
