package holdfast.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.util.LogLines;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.event.Level;

final class PeerLinkLogTest {
  private static final PeerLinks.PeerAddress ADDRESS = new PeerLinks.PeerAddress(2, "host2", 8092);

  private final LogLines lines = new LogLines(PeerLinkLog.class);
  private final PeerLinkLog log = new PeerLinkLog(ADDRESS, 0);

  @AfterEach
  void close() {
    lines.close();
  }

  private static long ms(long ms) {
    return TimeUnit.MILLISECONDS.toNanos(ms);
  }

  @Test
  void outageIsLoggedWithAddressReasonAndDuration() {
    log.onLinked(false, ms(5));
    assertEquals(List.of("INFO linked to server 2 at host2:8092"), lines.take());
    log.onEnded("silent", true, ms(100_000));
    for (int i = 1; i <= 20; i++) {
      log.onFailed(Level.INFO, "timed out", ms(100_000 + 1_000 * i));
    }
    List<String> outage = lines.take();
    assertEquals("INFO no link to server 2 at host2:8092: timed out", outage.getFirst());
    assertTrue(
        outage.getLast().startsWith("WARN no link to server 2 at host2:8092 for 10 s: timed out"));
    assertEquals(2, outage.size());
    log.onLinked(false, ms(163_000));
    String back = lines.take().getFirst();
    assertTrue(back.startsWith("INFO linked to server 2 at host2:8092 again after 63 s"), back);
    assertTrue(back.endsWith("silent"), back);
  }

  @Test
  void linkThatEndsAtOnceAgainAndAgainDoesNotFillTheLog() {
    List<String> all = new ArrayList<>();
    for (int i = 0; i < 10_000; i++) {
      log.onLinked(false, ms(1_000L * i));
      log.onEnded("reset", false, ms(1_000 * i + 1));
      all.addAll(lines.take());
    }
    assertTrue(all.size() <= PeerLinkLog.REASONS_MAX + 2, all.toString());
  }
}
