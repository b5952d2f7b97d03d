package holdfast.util;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Optional;

/// Asserts that a user-facing message contains the right facts (names, numbers, settings,
/// commands), without fixing its wording.
public final class Facts {
  private Facts() {}

  /// Asserts that `message` contains all `facts`, in this order.
  public static void assertMentions(String message, String... facts) {
    int from = 0;
    for (String fact : facts) {
      int at = message.indexOf(fact, from);
      assertTrue(at >= 0, () -> "expected %s in: %s".formatted(List.of(facts), message));
      from = at + fact.length();
    }
  }

  /// Asserts that there is a message, and that it contains all `facts`, in this order.
  public static void assertMentions(Optional<String> message, String... facts) {
    assertMentions(message.stream().toList(), facts);
  }

  /// Asserts that there is exactly one message, and that it contains all `facts`, in this order.
  public static void assertMentions(List<String> messages, String... facts) {
    assertEquals(1, messages.size(), messages::toString);
    assertMentions(messages.getFirst(), facts);
  }
}
