package holdfast.node.members;

import static holdfast.server.TestCore.ONE;
import static holdfast.server.TestCore.THREE;
import static holdfast.server.TestCore.TWO;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.node.members.PrimaryPlacement.Situation;
import holdfast.replication.Event;
import holdfast.replication.ReplicaSettings;
import holdfast.replication.ReplicaSettings.PrimaryPreference;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.server.TestCore;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.Peers;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// When a primary transfers its role to a better place. People write at server 2, 100 ms from the
/// others.
final class PrimaryPlacementTest {
  private static final long TRIP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long LASTED = PrimaryPlacement.GAIN_NANOS_MIN;
  private static final Situation QUIET = new Situation(_ -> true, true, Optional.empty());
  private static final Optional<Event> TO_TWO =
      Optional.of(new Event.TakeOverRequested(Optional.of(TWO)));

  private final TestCore core = TestCore.primary(ReplicaSettings.defaults());
  private final List<PeerFrame> sent = new ArrayList<>();
  private long nanos;
  private final PlacementProbes probes = new PlacementProbes(ONE, new Sent(), () -> nanos);
  private final PrimaryPlacement placement =
      new PrimaryPlacement(ONE, PrimaryPreference.NONE, probes);

  /// The time of the first check.
  private final long begun;

  private final class Sent implements Peers {
    @Override
    public boolean send(ServerId to, PeerFrame frame) {
      return sent.add(frame);
    }

    @Override
    public void flush() {}

    @Override
    public void dial(List<Member> members) {}

    @Override
    public void drop(ServerId peer) {}
  }

  PrimaryPlacementTest() {
    List<Member> members = core.replica.membership().members();
    long tripUs = TimeUnit.NANOSECONDS.toMicros(TRIP_NANOS);
    probes.onProbe(
        TWO, new PeerFrame.Probe(0, 1, 5, List.of(new PeerFrame.MeasuredTrip(THREE, tripUs))));
    nanos += PlacementProbes.EVERY_NANOS;
    probes.onTime(members, nanos);
    assertTrue(sent.getLast() instanceof PeerFrame.Probe);
    nanos += TRIP_NANOS;
    probes.onReply(TWO, new PeerFrame.ProbeReply(0, 1));
    probes.onReply(THREE, new PeerFrame.ProbeReply(0, 1));
    begun = nanos;
  }

  private Optional<Event> check(Situation situation, long afterNanos) {
    return placement.check(core.replica, situation, begun + afterNanos);
  }

  @Test
  void roleGoesToWherePeopleWaitLessOnceThatHasLastedTenMinutes() {
    assertEquals(Optional.empty(), check(QUIET, 0));
    assertEquals(
        Optional.of(
            "a write takes 200 ms on average with server 1 as primary, 100 ms with server 2, 200 ms with server 3; it moves to server 2 in 11 min if that lasts and all servers are in sync"),
        placement.reason());
    assertEquals(Optional.empty(), check(QUIET, LASTED - 1));
    assertEquals(TO_TWO, check(QUIET, LASTED));
    assertEquals(Optional.empty(), check(QUIET, LASTED + PrimaryPlacement.STAY_NANOS_MIN - 1));
    assertEquals(TO_TWO, check(QUIET, LASTED + PrimaryPlacement.STAY_NANOS_MIN));
  }

  @Test
  void roleStaysForAnHourAfterAnyTransfer() {
    Situation transferred = new Situation(_ -> true, true, Optional.of(begun));
    check(transferred, 0);
    assertEquals(Optional.empty(), check(transferred, PrimaryPlacement.STAY_NANOS_MIN - 1));
    assertEquals(TO_TWO, check(transferred, PrimaryPlacement.STAY_NANOS_MIN));
  }

  @Test
  void roleStaysWhileAnythingElseIsUnderWay() {
    Situation busy = new Situation(_ -> true, false, Optional.empty());
    check(QUIET, 0);
    assertEquals(Optional.empty(), check(busy, LASTED));
    assertEquals(Optional.empty(), check(QUIET, LASTED + 1));
    assertEquals(TO_TWO, check(QUIET, LASTED + 1 + PrimaryPlacement.SOUND_NANOS_MIN));
  }

  @Test
  void roleDoesNotGoToASlowDisk() {
    Situation unfit = new Situation(server -> !server.equals(TWO), true, Optional.empty());
    check(unfit, 0);
    assertEquals(Optional.empty(), check(unfit, 2 * LASTED));
  }

  @Test
  void anOperatorsPreferenceCountsMore() {
    PrimaryPlacement off =
        new PrimaryPlacement(ONE, new PrimaryPreference(false, List.of(ONE)), probes);
    off.check(core.replica, QUIET, 0);
    assertEquals(Optional.empty(), off.check(core.replica, QUIET, LASTED));
    assertEquals(Optional.empty(), off.reason());
  }

  @Test
  void tenMinutesBeginAgainWithEachTerm() {
    check(QUIET, 0);
    core.losePrimaryRole();
    assertEquals(Optional.empty(), check(QUIET, LASTED));
    core.winElection();
    core.hold(TWO, THREE);
    core.beat(TWO, THREE);
    assertEquals(Optional.empty(), check(QUIET, LASTED));
    assertEquals(Optional.empty(), check(QUIET, 2 * LASTED - 1));
    assertEquals(TO_TWO, check(QUIET, 2 * LASTED));
  }

  @Test
  void gainIsClearFromTenMillisecondsAndAFifth() {
    assertTrue(PrimaryPlacement.isClearGain(50_000, 40_000));
    assertFalse(PrimaryPlacement.isClearGain(51_000, 41_000));
    assertFalse(PrimaryPlacement.isClearGain(15_000, 5_001));
  }
}
