package holdfast.node.members;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.node.status.Condition;
import holdfast.replication.log.ServerId;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Tests the cluster time with wrong or disagreeing clocks.
final class ClusterClockTest {
  private static final long NOW = Instant.parse("2026-03-01T12:00:00Z").toEpochMilli();
  private static final long SECOND = 1_000;
  private static final long HOUR = Duration.ofHours(1).toMillis();
  private static final long DAY = Duration.ofDays(1).toMillis();
  private static final long YEAR = 365 * DAY;
  private static final ServerId SELF = new ServerId(1);

  /// The offset of this server's wall clock, and the elapsed time.
  private long ownAheadMs;

  private long passedMs;
  private boolean held;
  private final ClusterClock clock =
      new ClusterClock(
          SELF,
          () -> Instant.ofEpochMilli(NOW + passedMs + ownAheadMs),
          () -> Duration.ofMillis(passedMs).toNanos());

  private static List<ServerId> voters(int count) {
    return IntStream.rangeClosed(1, count).mapToObj(ServerId::new).toList();
  }

  /// Records the clock offsets of servers 2, 3 and so on, and updates the time.
  private long follow(int voters, long... aheadMs) {
    for (int i = 0; i < aheadMs.length; i++) {
      clock.onPeerClock(new ServerId(i + 2), NOW + passedMs + aheadMs[i]);
    }
    clock.follow(voters(voters), false, held);
    return clock.stamp() - NOW - passedMs;
  }

  @Test
  void clockFarAheadDoesNotChangeTheFirstEntryOfATerm() {
    clock.onNewestEntry(NOW);
    ownAheadMs = 2 * DAY;
    passedMs = 5 * SECOND;
    assertEquals(0, follow(3), "elected by voters of a version that sends no time");
    assertEquals(0, follow(3, 0), "elected by one of two others");
    assertEquals(0, follow(3, 0, 0));
  }

  @Test
  void timeContinuesWhileTwoClocksDisagree() {
    for (long wrong : new long[] {-YEAR, -DAY, DAY, YEAR}) {
      passedMs += SECOND;
      clock.onNewestEntry(NOW + passedMs);
      for (int i = 0; i < 100; i++) {
        passedMs += SECOND;
        ownAheadMs = wrong;
        assertEquals(0, follow(3, 0));
        ownAheadMs = 0;
        assertEquals(0, follow(3, wrong));
        assertEquals(0, follow(2, wrong));
      }
    }
  }

  /// A wrong jump would expire all tokens, and the time can never go back.
  @Test
  void aLastSurvivorFollowsItsClockForDaysButNotForAYear() {
    clock.onNewestEntry(NOW);
    held = true;
    ownAheadMs = YEAR;
    clock.follow(voters(1), true, held);
    assertEquals(NOW, clock.stamp());
    assertTrue(clock.warnings(voters(1), Duration.ofSeconds(2)).getFirst().text().contains("365"));
    ownAheadMs = 3 * DAY;
    clock.follow(voters(1), true, held);
    assertEquals(NOW + 3 * DAY, clock.stamp());
  }

  @Test
  void afterARestartTheClockNearestToTheLastEntryIsUsed() {
    clock.onNewestEntry(NOW - HOUR);
    assertEquals(0, follow(3, -YEAR));
  }

  @Test
  void timeFollowsAMajorityWhoseClocksJumpForward() {
    clock.onNewestEntry(NOW);
    assertEquals(0, follow(5, 0, 0, 0, 0));
    assertEquals(0, follow(5, 0, 0, HOUR, HOUR));
    assertEquals(HOUR, follow(5, 0, HOUR, HOUR, HOUR));
  }

  @Test
  void largeJumpWaitsUntilDedupExpiryIsFrozen() {
    clock.onNewestEntry(NOW);
    assertEquals(0, follow(3, DAY, DAY));
    assertTrue(clock.waitsToJump());
    held = true;
    assertEquals(DAY, follow(3, DAY, DAY));
    assertFalse(clock.waitsToJump());
    held = false;
    assertEquals(DAY, follow(3, DAY, DAY));
    assertFalse(clock.waitsToJump());
  }

  @Test
  void timeAheadOfTheMajorityRunsSlower() {
    clock.onNewestEntry(NOW + 60 * SECOND);
    long before = 0;
    for (int i = 0; i < 70; i++) {
      long time = follow(3, 0, 0) + passedMs;
      assertTrue(i == 0 || time > before, "two entries a second apart have the same time");
      before = time;
      passedMs += SECOND;
    }
    assertTrue(Math.abs(follow(3, 0, 0)) <= 100);
  }

  @Test
  void singleServerUsesItsOwnClock() {
    assertEquals(0, follow(1));
    ownAheadMs = HOUR;
    assertEquals(HOUR, follow(1));
  }

  @Test
  void newClusterStartsWithTheLowestPossibleMedian() {
    ownAheadMs = DAY;
    assertEquals(0, follow(3, 0));
  }

  @Test
  void bootstrapEntryUsesTheLocalClockIfNoOtherIsKnown() {
    passedMs = SECOND;
    assertEquals(0, follow(3));
  }

  @Test
  void oldClockReadingsAreIgnored() {
    clock.onNewestEntry(NOW);
    follow(3, HOUR, HOUR);
    clock.onNewestEntry(NOW + 1);
    passedMs += 11 * SECOND;
    clock.follow(voters(3), false, held);
    assertEquals(NOW + 1 + 11 * SECOND, clock.stamp());
  }

  @Test
  void warningsNameServersWithWrongClocks() {
    clock.onNewestEntry(NOW);
    follow(3, 2 * DAY, 0);
    assertMentions(
        clock.warnings(voters(3), Duration.ofSeconds(10)).stream().map(Condition::text).toList(),
        "server 2",
        "2 days ahead");
    ownAheadMs = -3 * 60 * SECOND;
    follow(3, 0, 0);
    assertMentions(
        clock.warnings(voters(3), Duration.ofSeconds(10)).stream().map(Condition::text).toList(),
        "server 1",
        "3 minutes behind");
    clock.onNewestEntry(NOW + DAY);
    ownAheadMs = 0;
    follow(3, 0, 0);
    assertMentions(
        clock.warnings(voters(3), Duration.ofSeconds(10)).stream().map(Condition::text).toList(),
        "cluster time",
        "24 hours ahead");
  }
}
