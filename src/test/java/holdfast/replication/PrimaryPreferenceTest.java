package holdfast.replication;

import static holdfast.replication.TestLog.id;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import holdfast.replication.PeerMessage.ElectionTiming;
import java.util.List;
import org.junit.jupiter.api.Test;

/// The operator's preferred primary.
final class PrimaryPreferenceTest {
  private static final int SOON = TestServer.SETTINGS.failoverTicksMax();
  private static final PrimaryPreference ORDER =
      new PrimaryPreference(false, List.of(id(3), id(2)));

  @Test
  void serversRankInTheGivenOrder() {
    assertTrue(ORDER.prefers(id(3), id(2)));
    assertTrue(ORDER.prefers(id(2), id(1)));
    assertFalse(ORDER.prefers(id(1), id(2)));
    assertFalse(ORDER.prefers(id(1), id(4)), "unlisted servers have the same rank");
    assertFalse(ORDER.prefers(id(4), id(1)));
  }

  @Test
  void theLowestNumberCanRankFirst() {
    PrimaryPreference lowest = new PrimaryPreference(true, List.of());
    assertTrue(lowest.prefers(id(1), id(2)));
    assertFalse(lowest.prefers(id(2), id(1)));
    assertFalse(PrimaryPreference.NONE.prefers(id(1), id(2)));
  }

  /// Returns server 1 of three, whose primary 2 has just died.
  private static TestServer withDeadPrimary(PrimaryPreference preference, Event... more) {
    TestServer server = TestServer.bootstrapped(3, 1);
    server.replica().prefer(preference);
    server.receive(2, new PeerMessage.Heartbeat(2, 0, 1, ElectionTiming.UNKNOWN));
    server.step(more);
    server.step(new Event.PeerDied(id(2)));
    return server;
  }

  private static int ticksToStand(TestServer server) {
    server.takeSent();
    for (int ticks = 1; ticks <= TestServer.SETTINGS.electionTicksMin(); ticks++) {
      server.tick(1);
      if (!server.sentTo(3, PeerMessage.RequestVote.class).isEmpty()) {
        return ticks;
      }
    }
    return fail("it did not start an election in time");
  }

  @Test
  void thePreferredServerCampaignsFirst() {
    int alike = ticksToStand(withDeadPrimary(PrimaryPreference.NONE));
    assertTrue(alike <= SOON, "after " + alike);
    int behindOne = ticksToStand(withDeadPrimary(ORDER));
    assertEquals(alike + SOON + 1, behindOne, "server 3 has campaigned by then; server 2 is dead");
  }

  @Test
  void noServerWaitsForDeadPreferredServers() {
    int ticks = ticksToStand(withDeadPrimary(ORDER, new Event.PeerDied(id(3))));
    assertTrue(ticks <= SOON, "after " + ticks);
  }
}
