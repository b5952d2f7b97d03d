package holdfast.node.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.node.log.CompactionDecision.Inputs;
import holdfast.node.log.CompactionDecision.Reason;
import org.junit.jupiter.api.Test;

/// Tests which entries may be deleted. The log starts after index 10 and is applied up to 90.
final class CompactionDecisionTest {
  private static final long KEEP = 1_000;
  private static final long UNPINNED = Long.MAX_VALUE;

  private static CompactionDecision cut(
      long bytes, long unpinned, long old, long appliedByAll, long fetchable) {
    return CompactionDecision.of(
        new Inputs(bytes, KEEP, 10, 90, unpinned, 90, old, appliedByAll, fetchable));
  }

  @Test
  void shortLogWithoutOldEntriesIsKept() {
    assertEquals(
        new CompactionDecision(10, Reason.NOTHING_TO_DELETE), cut(KEEP, UNPINNED, 0, 90, 0));
  }

  @Test
  void oldEntriesAreDeletedOnceEveryMemberHasAppliedThem() {
    assertEquals(new CompactionDecision(50, Reason.APPLIED_BY_ALL), cut(1, UNPINNED, 50, 90, 0));
    assertEquals(new CompactionDecision(40, Reason.APPLIED_BY_ALL), cut(1, UNPINNED, 50, 40, 0));
  }

  @Test
  void oldEntriesAreKeptForAMemberThatLacksThem() {
    assertEquals(new CompactionDecision(10, Reason.KEPT_FOR_MEMBER), cut(1, UNPINNED, 50, 10, 0));
    assertEquals(new CompactionDecision(10, Reason.KEPT_FOR_MEMBER), cut(1, UNPINNED, 50, 0, 5));
  }

  @Test
  void oldEntriesAreDeletedAfterTheGracePeriod() {
    assertEquals(
        new CompactionDecision(30, Reason.GRACE_PERIOD_OVER), cut(1, UNPINNED, 50, 10, 30));
    assertEquals(new CompactionDecision(50, Reason.GRACE_PERIOD_OVER), cut(1, UNPINNED, 50, 0, 80));
  }

  /// Only whole files are deleted, so the start of the log never reaches that member's index.
  @Test
  void theGracePeriodAlsoEndsForAMemberThatHasAppliedSomeOfTheEntries() {
    assertEquals(
        new CompactionDecision(30, Reason.GRACE_PERIOD_OVER), cut(1, UNPINNED, 50, 12, 30));
  }

  @Test
  void entriesThatAVoterNeedsAreKeptUpToALimit() {
    long limit = KEEP + CompactionDecision.FOR_VOTERS_BYTES_MAX;
    assertEquals(
        30, CompactionDecision.of(new Inputs(limit, KEEP, 10, 90, UNPINNED, 30, 0, 0, 0)).upTo());
    assertEquals(
        90,
        CompactionDecision.of(new Inputs(limit + 1, KEEP, 10, 90, UNPINNED, 30, 0, 0, 0)).upTo());
  }

  @Test
  void overlongLogIsCompactedEvenIfAnAbsentMemberNeedsIt() {
    assertEquals(new CompactionDecision(90, Reason.TOO_LONG), cut(KEEP + 1, UNPINNED, 0, 0, 0));
  }

  @Test
  void aSnapshotInTransferKeepsTheLogAfterItUpToALimit() {
    assertEquals(new CompactionDecision(20, Reason.APPLIED_BY_ALL), cut(1, 20, 50, 90, 0));
    long limit = CompactionDecision.PINNED_FACTOR * KEEP;
    assertEquals(new CompactionDecision(20, Reason.TOO_LONG), cut(limit, 20, 0, 0, 0));
    assertEquals(new CompactionDecision(90, Reason.TOO_LONG), cut(limit + 1, 20, 0, 0, 0));
  }
}
