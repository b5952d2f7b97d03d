package holdfast.simulation;

import static holdfast.simulation.Scheduler.SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import holdfast.replication.log.ServerId;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/// Verifies when the bounds give up on a cluster that never recovers.
final class TimeBoundsTest {
  private static final ServerId ONE = new ServerId(1);
  private static final ServerId TWO = new ServerId(2);

  private final Scheduler scheduler = new Scheduler();
  private final TimeBounds bounds = new TimeBounds(scheduler);
  private long term;

  @Test
  void earlierSplitVotesAndUncontestedElectionsAddNoTime() {
    splitVote();
    everySecond(() -> {
      bounds.onVoteRequested(++term, ONE);
      bounds.onVoteRequested(term, ONE);
    });
    assertEquals(2 * SECOND, waitedUs(bounds::awaitFailover));
  }

  @Test
  void aSplitVoteAddsTimeForOneElection() {
    scheduler.after(SECOND, this::splitVote);
    assertEquals(3_500 * Scheduler.MS, waitedUs(bounds::awaitFailover));
  }

  @Test
  void endlessSplitVotesFailAtTheCap() {
    everySecond(this::splitVote);
    assertEquals(12_500 * Scheduler.MS, waitedUs(bounds::awaitFailover));
  }

  @Test
  void firstSnapshotsBeforeTheWaitAddNoTime() {
    bounds.onSnapshotStarted(1, ONE);
    bounds.onSnapshotStarted(1, TWO);
    bounds.onSnapshotStarted(2, ONE);
    assertEquals(20 * SECOND, waitedUs(bounds::awaitProgress));
  }

  @Test
  void aRepeatedSnapshotAddsItsBackOffAndOneTransfer() {
    bounds.onSnapshotStarted(1, ONE);
    scheduler.after(10 * SECOND, () -> bounds.onSnapshotStarted(1, ONE));
    assertEquals(40 * SECOND, waitedUs(bounds::awaitProgress));
  }

  @Test
  void endlessSnapshotsFailAtTheCap() {
    everySecond(() -> bounds.onSnapshotStarted(1, ONE));
    assertEquals(90 * SECOND, waitedUs(bounds::awaitProgress));
  }

  private void splitVote() {
    bounds.onVoteRequested(++term, ONE);
    bounds.onVoteRequested(term, TWO);
  }

  private void everySecond(Runnable action) {
    scheduler.after(
        SECOND,
        () -> {
          action.run();
          everySecond(action);
        });
  }

  /// Returns the virtual time at which `bound` gives up.
  private long waitedUs(Predicate<BooleanSupplier> bound) {
    assertFalse(bound.test(() -> false));
    return scheduler.now();
  }
}
