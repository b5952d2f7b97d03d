package holdfast.replication;

import static holdfast.replication.TestLog.at;
import static holdfast.replication.TestLog.bytes;
import static holdfast.replication.TestLog.id;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.replication.Effects.Envelope;
import holdfast.replication.PeerMessage.VoteDenial;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.StoredLog;
import holdfast.util.Steps;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/// Tests a cluster that is bootstrapped from a restored database. Its log begins after that state,
/// and has no membership.
final class BootstrapFromStateTest {
  private static final LogPosition STATE = at(10, 5);
  private static final long FIRST_TERM = 1_000;

  private final List<Envelope> sent = new ArrayList<>();
  private boolean bootstrapNeeded;

  private Replica replica(int number, LogPosition begins) {
    long term = begins.equals(LogPosition.NONE) ? 0 : FIRST_TERM;
    return new Replica(
        id(number),
        TestServer.SETTINGS,
        new StoredLog(
            new HardState(term, Optional.empty()),
            begins,
            begins,
            List.of(),
            List.of(),
            TestLog.configured(3),
            begins.index(),
            begins.index(),
            true,
            0),
        (from, entries, bytes) -> List.of(),
        TestLog::membershipOf,
        TestLog.NOOP,
        new SplittableRandom(1));
  }

  private void step(Replica replica, Event event) {
    Effects effects = replica.step(event);
    sent.clear();
    sent.addAll(effects.sendBeforeSync());
    sent.addAll(effects.sendAfterSync());
    bootstrapNeeded = effects.bootstrapNeeded();
  }

  private Replica elected() {
    Replica replica = replica(1, STATE);
    Steps.until(() -> replica.role() == Role.CANDIDATE, () -> step(replica, TestEvents.tick(1)));
    vote(replica, true, FIRST_TERM + 1);
    vote(replica, false, FIRST_TERM + 1);
    assertEquals(Role.PRIMARY, replica.role());
    return replica;
  }

  private void vote(Replica replica, boolean preVote, long term) {
    step(
        replica,
        new Event.Received(id(2), new PeerMessage.VoteResponse(term, preVote, Optional.empty())));
  }

  @Test
  void theFirstPrimaryAppendsTheMembershipFirst() {
    Replica replica = elected();
    assertTrue(bootstrapNeeded);
    assertEquals(STATE, replica.last(), "no no-op entry");
    step(replica, new Event.BootstrapProposed(bytes("members 1 2 -3")));
    assertFalse(bootstrapNeeded);
    assertEquals(new LogPosition(FIRST_TERM + 1, STATE.index() + 1), replica.last());
    assertEquals(
        TestLog.membership(STATE.index() + 1, FIRST_TERM + 1, "1 2 -3"), replica.membership());
  }

  @Test
  void anEmptyServerVotesForOneWithTheStateAndNeedsASnapshot() {
    Replica empty = replica(2, LogPosition.NONE);
    for (int i = 0; i < TestServer.SETTINGS.electionTicksMin(); i++) {
      step(empty, TestEvents.tick(1));
    }
    step(
        empty,
        new Event.Received(
            id(1), new PeerMessage.RequestVote(FIRST_TERM + 1, false, false, STATE)));
    assertEquals(
        List.of(
            new Envelope(
                id(1), new PeerMessage.VoteResponse(FIRST_TERM + 1, false, Optional.empty()))),
        sent);
    Replica primary = elected();
    step(primary, new Event.BootstrapProposed(bytes("members 1 2 -3")));
    step(
        primary,
        new Event.Received(
            id(2), new PeerMessage.ReplicateConflict(FIRST_TERM + 1, STATE.index(), at(1, 0))));
    assertEquals(List.of(id(2)), primary.membersNeedingSnapshot());
  }

  @Test
  void anEmptyServerThatMayNotCampaignVotesForOneWithTheState() {
    Replica empty = replica(2, LogPosition.NONE);
    Event asked =
        new Event.Received(id(1), new PeerMessage.RequestVote(FIRST_TERM + 1, false, false, STATE));
    for (int i = 0; i < 10 * TestServer.SETTINGS.electionTicksMax(); i++) {
      step(empty, new Event.Tick(1, 1, false));
      assertEquals(Role.BACKUP, empty.role());
    }
    step(empty, asked);
    assertEquals(
        List.of(
            new Envelope(
                id(1), new PeerMessage.VoteResponse(FIRST_TERM + 1, false, Optional.empty()))),
        sent);
  }

  @Test
  void anEmptyServerThatMayNotCampaignForgetsASilentPrimary() {
    Replica empty = replica(2, LogPosition.NONE);
    step(
        empty,
        new Event.Received(id(1), new PeerMessage.Replicate(FIRST_TERM + 1, STATE, List.of(), 0)));
    int ticks = 4 * TestServer.SETTINGS.electionTicksMax();
    step(empty, new Event.Tick(ticks, ticks, false));
    assertEquals(Optional.of(id(1)), empty.primary(), "a snapshot may delay the heartbeats");
    step(empty, new Event.Tick(ticks, ticks, false));
    assertEquals(Optional.empty(), empty.primary());
    assertEquals(Role.BACKUP, empty.role());
  }

  @Test
  void aServerWithTheStateRejectsEmptyCandidates() {
    Replica replica = replica(1, STATE);
    for (int i = 0; i < TestServer.SETTINGS.electionTicksMin(); i++) {
      step(replica, TestEvents.tick(1));
    }
    step(
        replica,
        new Event.Received(
            id(2), new PeerMessage.RequestVote(FIRST_TERM + 9, true, false, LogPosition.NONE)));
    assertEquals(
        List.of(
            new Envelope(
                id(2),
                new PeerMessage.VoteResponse(
                    FIRST_TERM, true, Optional.of(VoteDenial.NOT_FOUNDED)))),
        sent);
  }
}
