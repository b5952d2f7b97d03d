package holdfast.util;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class BackoffTest {
  private final Backoff backoff = new Backoff(Duration.ofMillis(25), Duration.ofMillis(300));

  @Test
  void delayDoublesFromTheFirstFailureUpToTheMaximum() {
    assertEquals(
        List.of(0L, 25L, 50L, 100L, 200L, 300L, 300L),
        IntStream.rangeClosed(0, 6).mapToObj(backoff::after).map(Duration::toMillis).toList());
  }

  @Test
  void delayDoesNotOverflow() {
    for (int failures : List.of(40, 64, 65, 2_000, Integer.MAX_VALUE)) {
      assertEquals(backoff.max(), backoff.after(failures));
    }
  }
}
