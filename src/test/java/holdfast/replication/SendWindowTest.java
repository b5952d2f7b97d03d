package holdfast.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayDeque;
import org.junit.jupiter.api.Test;

/// Tests a sender that always has more to send, on links with a given bandwidth, round-trip time
/// and queue. Times are in milliseconds.
final class SendWindowTest {
  private static final long MAX = 8 << 20;
  private static final long QUEUE_MS = 100;

  /// 10 Mbit/s.
  private static final long SLOW = 1_250;

  private record Message(long number, long arrivesMs) {}

  private final SendWindow window = new SendWindow(MAX, QUEUE_MS);
  private final ArrayDeque<Message> underWay = new ArrayDeque<>();
  private long now;
  private long number;
  private double freeMs;

  /// How long the last message sent waits in the link's queue.
  private double queueMs;

  /// Sends as much as the window allows. Returns the number of bytes that arrive.
  private long run(long ms, long bytesPerMs, long roundTripMs) {
    long arrived = 0;
    for (long end = now + ms; now < end; now++) {
      while (!underWay.isEmpty() && underWay.getFirst().arrivesMs() <= now) {
        long before = window.bytesInFlight();
        window.onAcknowledged(underWay.removeFirst().number(), now);
        arrived += before - window.bytesInFlight();
      }
      for (long room = window.available(); room > 0; room = window.available()) {
        queueMs = Math.max(freeMs, (double) now) - (double) now;
        freeMs = (double) now + queueMs + (double) room / bytesPerMs;
        window.onSent(++number, room, now);
        underWay.add(new Message(number, (long) Math.ceil(freeMs) + roundTripMs));
      }
    }
    return arrived;
  }

  @Test
  void aSlowLinkIsSaturatedWithAShortQueue() {
    run(2_000, SLOW, 80);
    assertEquals(SLOW, run(5_000, SLOW, 80) / 5_000.0, SLOW / 20.0);
    assertTrue(queueMs <= 2 * QUEUE_MS, queueMs + " ms");
  }

  @Test
  void aFastLinkIsSaturatedAfterAFewRoundTrips() {
    run(50, 100_000, 1);
    assertEquals(100_000, run(1_000, 100_000, 1) / 1_000.0, 5_000);
  }

  @Test
  void aHighLatencyLinkIsSaturatedAfterAFewRoundTrips() {
    run(5_000, 10_000, 300);
    assertEquals(10_000, run(4_000, 10_000, 300) / 4_000.0, 1_500);
    assertTrue(queueMs <= 2 * QUEUE_MS, queueMs + " ms");
  }

  @Test
  void theQueueShrinksSoonAfterBandwidthDrops() {
    run(2_000, 10 * SLOW, 80);
    run(5_000, SLOW, 80);
    assertTrue(queueMs <= 2 * QUEUE_MS, queueMs + " ms");
  }

  /// Delays from a slow disk or a longer route must not be mistaken for queueing.
  @Test
  void lateAcknowledgementsDoNotReduceThroughputForLong() {
    run(2_000, SLOW, 5);
    run(15_000, SLOW, 300);
    assertEquals(SLOW, run(5_000, SLOW, 300) / 5_000.0, SLOW / 10.0);
  }

  /// The receiver acknowledges nothing for seconds, and then everything at once.
  @Test
  void aPauseOfTheReceiverChangesNeitherThroughputNorQueue() {
    run(5_000, SLOW, 80);
    for (int pause = 0; pause < 5; pause++) {
      now += 6_000;
      run(1_000, SLOW, 80);
      assertEquals(SLOW, run(2_000, SLOW, 80) / 2_000.0, SLOW / 10.0);
    }
    assertTrue(queueMs <= 2 * QUEUE_MS, queueMs + " ms");
  }
}
