package holdfast.node.status;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.replication.log.ServerId;
import holdfast.util.LogLines;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class WarningLogTest {
  private static final ServerId TWO = new ServerId(2);
  private static final ServerId THREE = new ServerId(3);

  private final LogLines lines = new LogLines(WarningLog.class);
  private final WarningLog log = new WarningLog();

  @AfterEach
  void close() {
    lines.close();
  }

  private List<String> update(int second, Condition... present) {
    log.update(List.of(present), true, TimeUnit.SECONDS.toNanos(second));
    return lines.take();
  }

  private static Condition clock(ServerId server, int offSeconds) {
    return new Condition.ClockOff(server, TimeUnit.SECONDS.toMillis(offSeconds));
  }

  @Test
  void conditionIsLoggedWhenItBeginsAndWhenItEnds() {
    assertEquals(List.of("WARN " + clock(TWO, 11).text()), update(100, clock(TWO, 11)));
    assertEquals(List.of(), update(101, clock(TWO, 12)));
    assertEquals(List.of(), update(190, clock(TWO, 13)));
    assertEquals(List.of(), update(191));
    assertEquals(List.of("INFO resolved after 90 s: " + clock(TWO, 11).text()), update(195));
    assertEquals(List.of(), update(300));
    assertEquals(List.of("WARN " + clock(TWO, 14).text()), update(301, clock(TWO, 14)));
  }

  @Test
  void flappingConditionIsLoggedOnce() {
    assertEquals(1, update(0, clock(TWO, 11)).size());
    for (int second = 1; second < 100; second += 4) {
      assertEquals(List.of(), update(second));
      assertEquals(List.of(), update(second + 2, clock(TWO, 11)));
    }
  }

  @Test
  void warningThatBecomesAnErrorIsNotResolved() {
    Condition low = new Condition.DiskLow(TWO, 900L << 20);
    Condition full = new Condition.DiskFull(TWO);
    assertEquals(List.of("WARN " + low.text()), update(0, low));
    assertEquals(List.of("ERROR " + full.text()), update(1, full));
    assertEquals(List.of(), update(20, full));
    assertEquals(List.of("INFO resolved after 19 s: " + full.text()), update(25, low));
    assertEquals(List.of(), update(26, low));
    assertEquals(List.of("INFO resolved after 26 s: " + low.text()), update(31));
  }

  @Test
  void conditionsAreTrackedPerServer() {
    assertEquals(2, update(0, clock(TWO, 11), clock(THREE, 12)).size());
    assertEquals(List.of("INFO resolved: " + clock(THREE, 12).text()), update(5, clock(TWO, 11)));
  }

  @Test
  void formerPrimaryDoesNotReportClusterConditionsAsResolved() {
    Condition full = new Condition.DiskFull(TWO);
    assertEquals(2, update(0, clock(THREE, 11), full).size());
    log.update(List.of(), false, TimeUnit.SECONDS.toNanos(10));
    assertEquals(List.of("INFO resolved: " + full.text()), lines.take());
  }
}
