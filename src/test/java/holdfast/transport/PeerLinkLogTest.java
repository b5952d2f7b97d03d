package holdfast.transport;

import static holdfast.util.Facts.assertMentions;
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
    assertMentions(lines.take(), "INFO", "server 2", "host2:8092");
    log.onEnded("silent", true, ms(100_000));
    for (int i = 1; i <= 20; i++) {
      log.onFailed(Level.INFO, "timed out", ms(100_000 + 1_000 * i));
    }
    List<String> outage = lines.take();
    assertMentions(outage.getFirst(), "INFO", "server 2", "host2:8092", "timed out");
    assertMentions(outage.getLast(), "WARN", "server 2", "host2:8092", "10 s", "timed out");
    assertEquals(2, outage.size());
    log.onLinked(false, ms(163_000));
    assertMentions(lines.take(), "INFO", "server 2", "host2:8092", "63 s", "silent");
  }

  @Test
  void flappingLinkDoesNotFloodTheLog() {
    List<String> all = new ArrayList<>();
    for (int i = 0; i < 10_000; i++) {
      log.onLinked(false, ms(1_000L * i));
      log.onEnded("reset", false, ms(1_000 * i + 1));
      all.addAll(lines.take());
    }
    assertTrue(all.size() <= PeerLinkLog.REASONS_MAX + 2, all.toString());
  }
}
