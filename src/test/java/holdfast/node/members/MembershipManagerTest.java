package holdfast.node.members;

import static holdfast.server.TestCore.ONE;
import static holdfast.server.TestCore.THREE;
import static holdfast.server.TestCore.TWO;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.Command;
import holdfast.node.PeerLinkHandler;
import holdfast.replication.Event;
import holdfast.replication.PeerMessage;
import holdfast.replication.PeerMessage.ElectionTiming;
import holdfast.replication.ReplicaSettings;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.server.TestCore;
import holdfast.transport.PeerLinks.Rejection;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.Peers;
import holdfast.wire.peer.TestIdentities;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Whether server 1, a backup, ends because others refuse it.
final class MembershipManagerTest {
  private static final int TICKS = 1_000;
  private static final long LEAVE = Refusals.LEAVE_NANOS_MAX;
  private static final long LAPSE = Refusals.LAPSE_NANOS;

  private final TestCore core = new TestCore(ReplicaSettings.defaults(), 1, "1 2 3");
  private final List<String> ended = new ArrayList<>();
  private Rejection refusal = new Rejection(PeerLinkHandler.LOST_DISK, "another data directory");
  private long now;
  private boolean isFrozen;
  private boolean mayFreeze;
  private boolean rescuedWritesWait;
  private final MembershipManager members = members(core);

  private MembershipManager members(TestCore of) {
    return new MembershipManager(
        of.replica,
        new NoPeers(),
        new ClusterClock(ONE, InstantSource.system(), () -> now),
        new RequestFreeze(() -> isFrozen, () -> rescuedWritesWait, () -> mayFreeze),
        new CommandVersions(
            ONE, CommandCodec.VERSION, () -> CommandCodec.VERSION, of.replica::membership),
        () -> now,
        why -> ended.add(why.sentence()));
  }

  private static final class NoPeers implements Peers {
    @Override
    public boolean send(ServerId to, PeerFrame frame) {
      return false;
    }

    @Override
    public void flush() {}

    @Override
    public void dial(List<Member> members) {}

    @Override
    public void drop(ServerId peer) {}
  }

  private void follow(ServerId primary) {
    core.hear(
        primary, new PeerMessage.Heartbeat(core.replica.term(), 1, 1, ElectionTiming.UNKNOWN));
  }

  /// Passes time, in which `refusing` refuse every link, as they do once a second.
  private void pass(long nanos, ServerId... refusing) {
    pass(members, nanos, refusing);
  }

  private void pass(MembershipManager members, long nanos, ServerId... refusing) {
    for (long end = now + nanos; now < end; now += LAPSE / 5) {
      for (ServerId peer : refusing) {
        members.onRefusedBy(peer, refusal);
      }
      members.onTime(now, false);
    }
  }

  @Test
  void aRefusalThatIsNotRepeatedLapses() {
    members.onRefusedBy(THREE, refusal);
    pass(2 * LEAVE);
    assertEquals(List.of(), ended);
  }

  @Test
  void aRefusalIsOverOnceThePeerAcceptsALink() {
    members.onRefusedBy(THREE, refusal);
    members.onShown(THREE, TestIdentities.of(Optional.of("c"), "key3", "boot"));
    members.onRefusedBy(TWO, refusal);
    members.onTime(now, false);
    assertEquals(List.of(), ended, "one of two refuses, not both");
  }

  @Test
  void aMemberThatHasAPrimaryStaysWhateverAMinoritySays() {
    follow(TWO);
    pass(2 * LEAVE, THREE);
    assertEquals(List.of(), ended);
  }

  @Test
  void aServerWithoutAPrimaryEndsWhenItIsRefusedForLong() {
    pass(LEAVE, THREE);
    assertEquals(List.of(), ended);
    pass(LAPSE / 5, THREE);
    assertEquals(List.of("another data directory"), ended);
  }

  private static boolean freezes(Event event) throws Exception {
    byte[] command = ((Event.ChangeProposed) event).command();
    return ((Command.Members) CommandCodec.decode(command)).outside();
  }

  @Test
  void requestsAreKeptForAMemberWithoutAVoteUntilTheLimit() throws Exception {
    MembershipManager manager = lastSurvivor();
    isFrozen = true;
    mayFreeze = true;
    assertEquals(List.of(), manager.onTime(now, false));
    mayFreeze = false;
    assertFalse(freezes(manager.onTime(now, false).getFirst()));
    isFrozen = false;
    mayFreeze = true;
    assertEquals(List.of(), manager.onTime(now, false), "not again while the members stay");
  }

  @Test
  void requestsAreKeptWhileRescuedWritesWaitAlthoughAllMembersVote() throws Exception {
    MembershipManager manager = members(TestCore.primary(ReplicaSettings.defaults()));
    isFrozen = true;
    mayFreeze = true;
    rescuedWritesWait = true;
    assertEquals(List.of(), manager.onTime(now, false));
    rescuedWritesWait = false;
    assertFalse(freezes(manager.onTime(now, false).getFirst()));
  }

  private MembershipManager lastSurvivor() {
    TestCore solo =
        new TestCore(ReplicaSettings.builder().survivorTicks(TICKS).build(), 2, "1 2 3", "1 2 3l");
    solo.tick(TICKS);
    Membership alone = solo.replica.soloMembership().orElseThrow();
    solo.step(new Event.TimelineProposed(CommandCodec.members(1, alone, true), false));
    assertTrue(solo.replica.isSolo());
    return members(solo);
  }

  /// Its list has no other voter, so nobody could refuse it for good.
  @Test
  void aLastSurvivorEndsWhenMostOthersRefuseIt() {
    MembershipManager manager = lastSurvivor();
    pass(manager, 2 * LEAVE, TWO);
    assertEquals(List.of(), ended, "one of two may be of a lost timeline");
    pass(manager, 1, TWO, THREE);
    assertEquals(1, ended.size());
    assertTrue(ended.getFirst().startsWith("another data directory. What this server accepted"));
  }

  /// The third server is dead, and will never say anything.
  @Test
  void aLastSurvivorThatWasRemovedEndsWhenNobodyWhoAnswersAcceptsIt() {
    refusal = new Rejection(Rejection.REMOVED, "removed");
    MembershipManager manager = lastSurvivor();
    manager.onShown(THREE, TestIdentities.of(Optional.of("c"), "key3", "boot"));
    pass(manager, 2 * LEAVE, TWO);
    assertEquals(List.of(), ended, "server 3 accepts it");
    manager.onLinkDown(THREE);
    pass(manager, 1, TWO);
    assertEquals(1, ended.size());
  }

  /// It may be the server itself, which has just restarted.
  @Test
  void aCopyOfAServersDataEndsWhenItIsRefusedForLong() {
    refusal = new Rejection(Rejection.COPY, "a copy");
    pass(LEAVE, TWO, THREE);
    assertEquals(List.of(), ended);
    pass(LAPSE / 5, TWO, THREE);
    assertEquals(List.of("a copy"), ended);
  }

  @Test
  void aServerThatAMajorityRefusesEndsAtOnce() {
    pass(1, TWO, THREE);
    assertEquals(List.of("another data directory"), ended);
  }
}
