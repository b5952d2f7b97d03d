package holdfast.node.repair;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.replication.log.ServerId;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class SnapshotBackoffTest {
  private static final ServerId TWO = new ServerId(2);
  private static final ServerId THREE = new ServerId(3);
  private static final long PAUSE = SnapshotBackoff.PAUSE_NANOS_MIN;

  private final SnapshotBackoff backoff = new SnapshotBackoff();

  @Test
  void theFirstSnapshotIsSentAtOnce() {
    assertEquals(Optional.of(TWO), backoff.next(List.of(TWO, THREE), 0));
    assertEquals(Optional.empty(), backoff.next(List.of(), 0));
  }

  @Test
  void pausesGrowWhileAMemberDoesNotCatchUp() {
    long now = -5;
    long pause = PAUSE;
    for (int times = 1; times <= 12; times++) {
      backoff.begun(TWO, now);
      assertEquals(times, backoff.timesTried(TWO));
      assertEquals(Optional.empty(), backoff.next(List.of(TWO), now + pause - 1));
      now += pause;
      assertEquals(Optional.of(TWO), backoff.next(List.of(TWO), now));
      pause = Math.min(2 * pause, SnapshotBackoff.PAUSE_NANOS_MAX);
    }
    assertEquals(SnapshotBackoff.PAUSE_NANOS_MAX, pause);
  }

  @Test
  void aPauseOfOneMemberDoesNotDelayAnother() {
    backoff.begun(TWO, 0);
    assertEquals(Optional.of(THREE), backoff.next(List.of(TWO, THREE), 1));
  }

  @Test
  void catchingUpResetsThePause() {
    backoff.begun(TWO, 0);
    backoff.begun(TWO, PAUSE);
    backoff.caughtUp(TWO);
    assertEquals(Optional.of(TWO), backoff.next(List.of(TWO), PAUSE));
    backoff.begun(TWO, PAUSE);
    assertEquals(Optional.of(TWO), backoff.next(List.of(TWO), 2 * PAUSE));
  }
}
