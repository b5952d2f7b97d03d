package holdfast.node.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.node.log.LogCut.Facts;
import holdfast.node.log.LogCut.Reason;
import org.junit.jupiter.api.Test;

/// Which entries may be deleted. The log starts after 10 and is applied up to 90.
final class LogCutTest {
  private static final long KEEP = 1_000;
  private static final long UNPINNED = Long.MAX_VALUE;

  private static LogCut cut(
      long bytes, long unpinned, long old, long appliedByAll, long fetchable) {
    return LogCut.of(new Facts(bytes, KEEP, 10, 90, unpinned, 90, old, appliedByAll, fetchable));
  }

  @Test
  void aShortYoungLogIsKept() {
    assertEquals(new LogCut(10, Reason.NOTHING_TO_DELETE), cut(KEEP, UNPINNED, 0, 90, 0));
  }

  @Test
  void oldEntriesAreDeletedOnceEveryMemberHasAppliedThem() {
    assertEquals(new LogCut(50, Reason.APPLIED_BY_ALL), cut(1, UNPINNED, 50, 90, 0));
    assertEquals(new LogCut(40, Reason.APPLIED_BY_ALL), cut(1, UNPINNED, 50, 40, 0));
  }

  @Test
  void oldEntriesAreKeptForAMemberThatLacksThem() {
    assertEquals(new LogCut(10, Reason.KEPT_FOR_MEMBER), cut(1, UNPINNED, 50, 10, 0));
    assertEquals(new LogCut(10, Reason.KEPT_FOR_MEMBER), cut(1, UNPINNED, 50, 0, 5));
  }

  @Test
  void aMemberThatHadTimeToReturnIsNotWaitedFor() {
    assertEquals(new LogCut(30, Reason.TIME_TO_RETURN_OVER), cut(1, UNPINNED, 50, 10, 30));
    assertEquals(new LogCut(50, Reason.TIME_TO_RETURN_OVER), cut(1, UNPINNED, 50, 0, 80));
  }

  @Test
  void whatAFollowingVoterLacksIsKeptUpToALimit() {
    long limit = KEEP + LogCut.FOR_VOTERS_BYTES_MAX;
    assertEquals(30, LogCut.of(new Facts(limit, KEEP, 10, 90, UNPINNED, 30, 0, 0, 0)).upTo());
    assertEquals(90, LogCut.of(new Facts(limit + 1, KEEP, 10, 90, UNPINNED, 30, 0, 0, 0)).upTo());
  }

  @Test
  void aLogThatIsTooLongIsCutAlthoughAnAbsentMemberLacksIt() {
    assertEquals(new LogCut(90, Reason.TOO_LONG), cut(KEEP + 1, UNPINNED, 0, 0, 0));
  }

  @Test
  void aSnapshotInTransferKeepsTheLogAfterItUpToALimit() {
    assertEquals(new LogCut(20, Reason.APPLIED_BY_ALL), cut(1, 20, 50, 90, 0));
    long limit = LogCut.PINNED_FACTOR * KEEP;
    assertEquals(new LogCut(20, Reason.TOO_LONG), cut(limit, 20, 0, 0, 0));
    assertEquals(new LogCut(90, Reason.TOO_LONG), cut(limit + 1, 20, 0, 0, 0));
  }
}
