package holdfast.session;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.model.ConversationId;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class TypingLimitTest {
  private static final ConversationId ONE = ConversationId.direct(1, 2);
  private static final ConversationId OTHER = ConversationId.direct(1, 3);

  @Test
  void sameConversationOncePerSecondAnotherAfterAQuarterSecond() {
    TypingLimit limit = new TypingLimit();
    assertTrue(limit.take(ONE, 0));
    assertFalse(limit.take(ONE, TimeUnit.MILLISECONDS.toNanos(999)));
    assertFalse(limit.take(OTHER, TimeUnit.MILLISECONDS.toNanos(249)));
    assertTrue(limit.take(OTHER, TimeUnit.MILLISECONDS.toNanos(250)));
    assertTrue(limit.take(OTHER, TimeUnit.MILLISECONDS.toNanos(1_250)));
  }
}
