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
import holdfast.replication.SettingsBuilder;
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

/// Tests whether server 1, a backup, stops because other servers reject it.
final class MembershipManagerTest {
  private static final int TICKS = 1_000;
  private static final long LEAVE = PeerRejections.STOP_TIMEOUT_NANOS;
  private static final long LAPSE = PeerRejections.EXPIRY_NANOS;

  private final TestCore core = new TestCore(ReplicaSettings.defaults(), 1, "1 2 3");
  private final List<String> stopReasons = new ArrayList<>();
  private Rejection rejection = new Rejection(PeerLinkHandler.LOST_DISK, "another data directory");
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
        new DedupFreezePolicy(() -> isFrozen, () -> rescuedWritesWait, () -> mayFreeze),
        new CommandVersions(
            ONE, CommandCodec.VERSION, () -> CommandCodec.VERSION, of.replica::membership),
        () -> now,
        why -> stopReasons.add(why.sentence()));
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
    core.receive(
        primary, new PeerMessage.Heartbeat(core.replica.term(), 1, 1, ElectionTiming.UNKNOWN));
  }

  /// Advances time while the given servers reject every link, once per second.
  private void pass(long nanos, ServerId... rejecting) {
    pass(members, nanos, rejecting);
  }

  private void pass(MembershipManager members, long nanos, ServerId... rejecting) {
    for (long end = now + nanos; now < end; now += LAPSE / 5) {
      for (ServerId peer : rejecting) {
        members.onRejectedBy(peer, rejection);
      }
      members.onTime(now, false);
    }
  }

  @Test
  void rejectionExpiresUnlessRepeated() {
    members.onRejectedBy(THREE, rejection);
    pass(2 * LEAVE);
    assertEquals(List.of(), stopReasons);
  }

  @Test
  void rejectionIsClearedOnceThePeerAcceptsALink() {
    members.onRejectedBy(THREE, rejection);
    members.onHandshake(THREE, TestIdentities.of(Optional.of("c"), "key3", "boot"));
    members.onRejectedBy(TWO, rejection);
    members.onTime(now, false);
    assertEquals(List.of(), stopReasons, "only one of two peers rejects it");
  }

  @Test
  void memberWithAPrimaryIgnoresRejectionsByAMinority() {
    follow(TWO);
    pass(2 * LEAVE, THREE);
    assertEquals(List.of(), stopReasons);
  }

  @Test
  void serverWithoutAPrimaryStopsAfterProlongedRejection() {
    pass(LEAVE, THREE);
    assertEquals(List.of(), stopReasons);
    pass(LAPSE / 5, THREE);
    assertEquals(List.of("another data directory"), stopReasons);
  }

  private static boolean freezes(Event event) throws Exception {
    byte[] command = ((Event.ChangeProposed) event).command();
    return ((Command.Members) CommandCodec.decode(command)).outside();
  }

  @Test
  void dedupExpiryIsFrozenForANonVoterUntilTheLimit() throws Exception {
    MembershipManager manager = lastSurvivor();
    isFrozen = true;
    mayFreeze = true;
    assertEquals(List.of(), manager.onTime(now, false));
    mayFreeze = false;
    assertFalse(freezes(manager.onTime(now, false).getFirst()));
    isFrozen = false;
    mayFreeze = true;
    assertEquals(
        List.of(), manager.onTime(now, false), "no new freeze without a membership change");
  }

  @Test
  void dedupExpiryStaysFrozenWhileRescuedWritesArePending() throws Exception {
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
        new TestCore(
            new SettingsBuilder(ReplicaSettings.defaults()).survivorTicks(TICKS).build(),
            2,
            "1 2 3",
            "1 2 3l");
    solo.tick(TICKS);
    Membership alone = solo.replica.soloMembership().orElseThrow();
    solo.step(new Event.TimelineProposed(CommandCodec.members(1, alone, true), false));
    assertTrue(solo.replica.isSolo());
    return members(solo);
  }

  /// Its membership has no other voter, so the rejections of non-voters must count.
  @Test
  void lastSurvivorStopsWhenMostOthersRejectIt() {
    MembershipManager manager = lastSurvivor();
    pass(manager, 2 * LEAVE, TWO);
    assertEquals(List.of(), stopReasons, "one of two may belong to a lost timeline");
    pass(manager, 1, TWO, THREE);
    assertEquals(1, stopReasons.size());
    assertTrue(
        stopReasons.getFirst().contains("Keep this server's data directory"),
        stopReasons::toString);
  }

  /// The third server is down, and will never respond.
  @Test
  void removedLastSurvivorStopsWhenNoReachableMemberAcceptsIt() {
    rejection = new Rejection(Rejection.REMOVED, "removed");
    MembershipManager manager = lastSurvivor();
    manager.onHandshake(THREE, TestIdentities.of(Optional.of("c"), "key3", "boot"));
    pass(manager, 2 * LEAVE, TWO);
    assertEquals(List.of(), stopReasons, "server 3 accepts it");
    manager.onLinkDown(THREE);
    pass(manager, 1, TWO);
    assertEquals(1, stopReasons.size());
  }

  /// The apparent copy may be the server itself, just after a restart.
  @Test
  void copyOfAServerStopsOnlyAfterProlongedRejection() {
    rejection = new Rejection(Rejection.COPY, "a copy");
    pass(LEAVE, TWO, THREE);
    assertEquals(List.of(), stopReasons);
    pass(LAPSE / 5, TWO, THREE);
    assertEquals(List.of("a copy"), stopReasons);
  }

  @Test
  void serverRejectedByAMajorityStopsImmediately() {
    pass(1, TWO, THREE);
    assertEquals(List.of("another data directory"), stopReasons);
  }
}
