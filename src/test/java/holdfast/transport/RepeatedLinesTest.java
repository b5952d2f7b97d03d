package holdfast.transport;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Optional;
import org.junit.jupiter.api.Test;

final class RepeatedLinesTest {
  private static final long HOUR = RepeatedLines.PAUSE.toNanos();

  private final RepeatedLines lines = new RepeatedLines();

  @Test
  void aLineIsLoggedOnceAndThenOnceAnHourWithACount() {
    assertEquals(Optional.of("no link"), lines.next("no link", 0));
    for (int second = 1; second <= 3_000; second++) {
      assertEquals(Optional.empty(), lines.next("no link", second * 1_000_000_000L));
    }
    assertMentions(lines.next("no link", HOUR), "no link", "3,001");
    assertEquals(Optional.empty(), lines.next("no link", HOUR + 1));
  }

  @Test
  void theOldestLineIsForgottenAtTheLimit() {
    for (int i = 0; i <= RepeatedLines.LINES_MAX; i++) {
      assertEquals(Optional.of("line " + i), lines.next("line " + i, 0));
    }
    assertEquals(Optional.of("line 0"), lines.next("line 0", 1));
    assertEquals(Optional.empty(), lines.next("line 5", 1));
  }
}
