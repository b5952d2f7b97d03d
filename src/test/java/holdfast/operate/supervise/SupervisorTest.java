package holdfast.operate.supervise;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class SupervisorTest {
  @Test
  void backoffDoublesWithEachFailureUpToAMinute() {
    assertEquals(
        List.of(1L, 2L, 4L, 8L, 16L, 32L, 60L, 60L),
        IntStream.rangeClosed(1, 8)
            .mapToObj(Supervisor.RESTART::after)
            .map(Duration::toSeconds)
            .toList());
    assertEquals(Duration.ofMinutes(1), Supervisor.RESTART.after(1_000));
  }
}
