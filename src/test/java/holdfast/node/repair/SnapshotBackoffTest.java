package holdfast.node.repair;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.replication.log.ServerId;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class SnapshotBackoffTest {
  private static final ServerId TWO = new ServerId(2);
  private static final ServerId THREE = new ServerId(3);
  private static final long DELAY = SnapshotBackoff.DELAY.min().toNanos();

  private final SnapshotBackoff backoff = new SnapshotBackoff();

  @Test
  void firstSnapshotIsSentImmediately() {
    assertEquals(Optional.of(TWO), backoff.next(List.of(TWO, THREE), 0));
    assertEquals(Optional.empty(), backoff.next(List.of(), 0));
  }

  @Test
  void backoffGrowsWhileAMemberDoesNotCatchUp() {
    long now = -5;
    long delay = DELAY;
    for (int times = 1; times <= 12; times++) {
      backoff.onStarted(TWO, now);
      assertEquals(times, backoff.attempts(TWO));
      assertEquals(Optional.empty(), backoff.next(List.of(TWO), now + delay - 1));
      now += delay;
      assertEquals(Optional.of(TWO), backoff.next(List.of(TWO), now));
      delay = Math.min(2 * delay, SnapshotBackoff.DELAY.max().toNanos());
    }
    assertEquals(SnapshotBackoff.DELAY.max().toNanos(), delay);
  }

  @Test
  void backoffOfOneMemberDoesNotDelayAnother() {
    backoff.onStarted(TWO, 0);
    assertEquals(Optional.of(THREE), backoff.next(List.of(TWO, THREE), 1));
  }

  @Test
  void catchingUpResetsTheBackoff() {
    backoff.onStarted(TWO, 0);
    backoff.onStarted(TWO, DELAY);
    backoff.caughtUp(TWO);
    assertEquals(Optional.of(TWO), backoff.next(List.of(TWO), DELAY));
    backoff.onStarted(TWO, DELAY);
    assertEquals(Optional.of(TWO), backoff.next(List.of(TWO), 2 * DELAY));
  }
}
