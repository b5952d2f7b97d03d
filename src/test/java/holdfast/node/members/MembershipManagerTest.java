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
import holdfast.wire.peer.PeerIdentity;
import holdfast.wire.peer.Peers;
import holdfast.wire.peer.TestIdentities;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Tests which servers server 1 dials, and whether it stops because others reject it.
final class MembershipManagerTest {
  private static final ServerId NINE = new ServerId(9);
  private static final int TICKS = 1_000;
  private static final long LEAVE = PeerRejections.STOP_TIMEOUT_NANOS;
  private static final long LAPSE = PeerRejections.EXPIRY_NANOS;

  private final TestCore core = new TestCore(ReplicaSettings.defaults(), 1, "1 2 3");
  private final List<String> stopReasons = new ArrayList<>();
  private Rejection rejection = new Rejection(PeerLinkHandler.LOST_DISK, "another data directory");
  private List<Member> dialled = List.of();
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

  private final class NoPeers implements Peers {
    @Override
    public boolean send(ServerId to, PeerFrame frame) {
      return false;
    }

    @Override
    public void flush() {}

    @Override
    public void dial(List<Member> members) {
      dialled = members;
    }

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

  private static PeerIdentity identity(String cluster, String host, int peerPort) {
    return TestIdentities.of(Optional.of(cluster), "key", "boot")
        .at(Optional.of(new PeerIdentity.Address(host, 8091, peerPort)));
  }

  private List<Integer> dialledBy(MembershipManager manager) {
    manager.dial(List.of(), Optional.of("c"));
    return dialled.stream().map(member -> member.id().value()).toList();
  }

  @Test
  void nonMemberIsDialledAtItsAddressOnlyWhileItIsConnected() {
    members.onInboundUp(NINE, identity("c", "nine", 8081));
    members.onInboundUp(TWO, identity("c", "unverified", 8081));
    assertEquals(List.of(1, 2, 3, 9), dialledBy(members));
    assertEquals(core.replica.membership().members(), dialled.subList(0, 3));
    assertEquals("nine:8081", dialled.getLast().host() + ":" + dialled.getLast().peerPort());
    members.onInboundDown(NINE);
    assertEquals(List.of(1, 2, 3), dialledBy(members));
  }

  @Test
  void nonMemberOfAnotherClusterOrWithoutAValidAddressIsNotDialled() {
    for (PeerIdentity identity :
        List.of(
            identity("other", "nine", 8081),
            identity("c", "", 8081),
            identity("c", "nine", 0),
            identity("c", "nine", 65_536),
            identity("c", "nine", 8081).at(Optional.empty()))) {
      members.onInboundUp(NINE, identity);
      assertEquals(List.of(1, 2, 3), dialledBy(members), identity::toString);
    }
  }

  @Test
  void primaryDialsOnlyMembers() {
    MembershipManager manager = members(TestCore.primary(ReplicaSettings.defaults()));
    manager.onInboundUp(NINE, identity("c", "nine", 8081));
    assertFalse(dialledBy(manager).contains(9));
  }

  @Test
  void surplusNonMembersDisplaceNoEarlierOne() {
    for (int id = 1_000; id > 3; id--) {
      members.onInboundUp(new ServerId(id), identity("c", "host", id));
    }
    assertTrue(dialledBy(members).containsAll(List.of(2, 3, 1_000)));
    assertEquals(3 + MembershipManager.NON_MEMBERS_DIALLED_MAX, dialled.size());
  }

  @Test
  void onlyTheKeysOfMembersOutliveTheirLinks() {
    for (ServerId peer : List.of(TWO, NINE)) {
      members.onHandshake(peer, identity("c", "host", 8081));
      members.onLinkDown(peer);
    }
    assertEquals(Map.of(TWO, "key"), members.peerKeys());
  }

  @Test
  void inboundLinksDoNotKeepARemovedLastSurvivorRunning() {
    rejection = new Rejection(Rejection.REMOVED, "removed");
    MembershipManager manager = lastSurvivor();
    manager.onInboundUp(THREE, identity("c", "three", 8081));
    manager.onHandshake(NINE, identity("c", "nine", 8081));
    pass(manager, 2 * LEAVE, TWO);
    assertFalse(stopReasons.isEmpty());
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
