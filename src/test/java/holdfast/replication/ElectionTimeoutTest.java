package holdfast.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.replication.log.ServerId;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Uses a primary and the voters 2 and 3, one of which it needs for a quorum. Times are in ticks.
final class ElectionTimeoutTest {
  private static final ReplicaSettings SETTINGS = ReplicaSettings.defaults();
  private static final ServerId NEAR = TestLog.id(2);
  private static final ServerId FAR = TestLog.id(3);

  private final ElectionTimeout timeout = new ElectionTimeout(SETTINGS, 0);
  private long now;

  /// Has the two voters respond to `rounds` heartbeats with the given round-trip times.
  private void respond(int rounds, long nearTook, long farTook) {
    for (int i = 0; i < rounds; i++) {
      now += SETTINGS.heartbeatTicks();
      timeout.onResponse(NEAR, now - nearTook, now);
      timeout.onResponse(FAR, now - farTook, now);
      timeout.update(List.of(NEAR, FAR), 1);
    }
  }

  /// Has `voter` respond in one burst to all heartbeats that were sent during a pause.
  private void respondAfterPause(ServerId voter, long pauseTicks) {
    long asked = now;
    now += pauseTicks;
    for (; asked < now; asked += SETTINGS.heartbeatTicks()) {
      timeout.onResponse(voter, asked, now);
    }
  }

  @Test
  void isTheConfiguredOneIfTheQuorumIsNear() {
    respond(20, 0, 30);
    assertEquals(SETTINGS.electionTicksMin(), timeout.min());
    assertEquals(SETTINGS.electionTicksMax(), timeout.max());
    assertEquals(30, timeout.roundTripTicks(), "to the farthest voter");
  }

  @Test
  void followsTheRoundTripTimeToTheQuorumUpAndDown() {
    respond(20, 30, 35);
    assertTrue(timeout.min() >= 3 * 30, timeout.min() + " ticks");
    respond(20, 1_000, 1_000);
    assertEquals(ElectionTimeout.FACTOR_MAX * SETTINGS.electionTicksMin(), timeout.min());
    respond(20, 0, 0);
    assertEquals(SETTINGS.electionTicksMin(), timeout.min());
  }

  @Test
  void aPauseOfTheVotersDoesNotRaiseTheTimeout() {
    respond(20, 1, 1);
    for (int pause = 0; pause < 5; pause++) {
      respondAfterPause(NEAR, 600);
      respondAfterPause(FAR, 600);
      timeout.update(List.of(NEAR, FAR), 1);
      assertEquals(SETTINGS.electionTicksMin(), timeout.min());
      respond(3, 1, 1);
    }
  }

  @Test
  void aVoterThatNeverRespondsInTimeDoesNotCountWhileOthersDo() {
    respond(20, 1, 300);
    assertEquals(SETTINGS.electionTicksMin(), timeout.min());
  }

  /// The votes show the current round-trip times.
  @Test
  void aCandidateDiscardsOldRoundTripTimes() {
    respond(20, 1, 1);
    timeout.reset();
    timeout.onResponse(NEAR, now - 80, now);
    timeout.update(List.of(NEAR, FAR), 1);
    assertTrue(timeout.min() >= 3 * 80, timeout.min() + " ticks");
  }
}
