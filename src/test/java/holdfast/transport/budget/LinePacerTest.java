package holdfast.transport.budget;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class LinePacerTest {
  private final LinePacer pacer = new LinePacer();
  private final long now = System.nanoTime();

  /// Returns the total sleep time in nanoseconds of a new connection that sends `lines` short
  /// lines.
  private long sleepOf(int lines, boolean isAuthenticated) {
    LinePacer.Pace pace = pacer.newPace();
    return IntStream.range(0, lines).mapToLong(_ -> pace.sleepAfter(1, isAuthenticated, now)).sum();
  }

  @Test
  void unauthenticatedClientsShareOneRateLimit() {
    long first = sleepOf(LinePacer.UNAUTHENTICATED_TURN_LINES, false);
    assertTrue(first > 0);
    assertEquals(2 * first, sleepOf(LinePacer.UNAUTHENTICATED_TURN_LINES, false));
  }

  @Test
  void unauthenticatedFloodDelaysNeitherNewNorSignedInClients() {
    IntStream.range(0, 10_000).forEach(_ -> sleepOf(LinePacer.UNAUTHENTICATED_TURN_LINES, false));
    assertEquals(0, sleepOf(LinePacer.UNAUTHENTICATED_TURN_LINES - 1, false));
    assertEquals(0, sleepOf(LinePacer.TURN_LINES - 1, true));
    assertEquals(1, sleepOf(LinePacer.TURN_LINES, true), "only yields to other threads");
  }

  @Test
  void aFewCostlyLinesLetOthersRun() {
    LinePacer.Pace pace = pacer.newPace();
    assertFalse(pace.isDueAfter(LinePacer.WORK_NANOS_MAX - 1));
    assertTrue(pace.isDueAfter(1));
    assertFalse(pace.isDueAfter(1));
  }

  @Test
  void aLongLineEndsATurn() {
    assertTrue(pacer.newPace().sleepAfter(100_000, false, now) > 0);
  }
}
