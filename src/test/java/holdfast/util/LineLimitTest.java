package holdfast.util;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class LineLimitTest {
  private static final long MINUTE = Duration.ofMinutes(1).toNanos();

  @Test
  void aSourceBeyondItsLinesSilencesNobodyElse() {
    LineLimit limit = new LineLimit(2, 10);
    for (int i = 0; i < 900; i++) {
      assertEquals(i < 2 ? Optional.of("") : Optional.empty(), limit.next("flood", 0));
    }
    assertEquals(Optional.of(""), limit.next("other", 0));
    assertEquals(Optional.of("; 898 more before it"), limit.next("flood", MINUTE));
  }

  @Test
  void manySourcesShareOneCount() {
    LineLimit limit = new LineLimit(1, 3);
    int lines = 0;
    for (int i = 0; i < 900; i++) {
      lines += limit.next("source " + i, 0).isPresent() ? 1 : 0;
    }
    assertEquals(4, lines);
    assertEquals(Optional.of(""), limit.next("new", MINUTE), "old ones are forgotten");
  }
}
