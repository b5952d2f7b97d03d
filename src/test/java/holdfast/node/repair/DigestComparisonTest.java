package holdfast.node.repair;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.wire.peer.PeerFrame;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// This is server 1, and its digest at every index is "01".
final class DigestComparisonTest {
  private final DigestComparison digests = new DigestComparison(id(1));

  private static ServerId id(int number) {
    return new ServerId(number);
  }

  private static Membership members(int voters) {
    List<Member> members = new ArrayList<>();
    for (int i = 1; i <= voters; i++) {
      members.add(new Member(id(i), "localhost", i, i, true, Optional.empty()));
    }
    return new Membership(1, members);
  }

  private void report(int server, int voters, long index, String digest) {
    digests.compare(
        id(server),
        new PeerFrame.Report(0, 0, index, digest, 0, "1", Optional.empty(), 0, Optional.empty()),
        at -> at == 0 ? Optional.empty() : Optional.of(new byte[] {1}),
        members(voters));
  }

  /// The result of a round: the groups of the servers from 1 on. Further voters did not answer.
  private void scrubbed(int voters, int... groups) {
    digests.onMembership(members(voters));
    List<PeerFrame.ScrubGroup> result = new ArrayList<>();
    for (int i = 0; i < groups.length; i++) {
      result.add(new PeerFrame.ScrubGroup(id(i + 1), groups[i], false));
    }
    digests.onScrubbed(500, result);
  }

  @Test
  void rowsAreReplacedOnlyIfAMajorityOfAllVotersAgrees() {
    scrubbed(5, 1, 1, 2);
    assertEquals(List.of(), digests.divergent(), "two of five");
    assertFalse(digests.mayCopy());
    scrubbed(5, 1, 1, 2, 1);
    assertEquals(List.of(id(3)), digests.divergent());
    assertEquals(500, digests.differsAt(id(3)));
    assertTrue(digests.mayCopy());
    digests.forget(id(3));
    assertEquals(Optional.empty(), digests.warning());
  }

  @Test
  void primaryWithOtherRowsThanTheMajoritySendsNoCopies() {
    scrubbed(3, 1, 2, 2);
    assertTrue(digests.isSelfDivergent());
    assertFalse(digests.mayCopy());
    assertEquals(List.of(id(2), id(3)), digests.agreeing());
    assertEquals(List.of(), digests.divergent());
  }

  @Test
  void noCopyBeginsWhileARoundHasFoundADifferenceButNoResult() {
    scrubbed(3, 1, 1, 1);
    assertTrue(digests.mayCopy());
    digests.setRoundSplit(true);
    assertFalse(digests.mayCopy());
  }

  @Test
  void unreadableDatabasesAreNoMajority() {
    scrubbed(3, 1, PeerFrame.ScrubGroup.UNREADABLE, PeerFrame.ScrubGroup.UNREADABLE);
    assertFalse(digests.isSelfDivergent());
    assertEquals(List.of(), digests.divergent());
    assertTrue(digests.warning().isPresent());
    digests.onMembership(members(1));
    assertTrue(digests.mayCopy(), "the others are removed");
  }

  @Test
  void equalDigestsGiveNoWarning() {
    report(2, 3, 1_000, "01");
    report(3, 3, 2_000, "01");
    assertEquals(List.of(), digests.divergent());
    assertFalse(digests.isSelfDivergent());
    assertEquals(Optional.empty(), digests.warning());
  }

  @Test
  void serverThatDiffersFromTheMajorityIsDivergent() {
    report(3, 3, 2_000, "02");
    assertEquals(List.of(), digests.divergent(), "one against one");
    assertFalse(digests.mayCopy());
    assertTrue(digests.warning().isPresent());
    report(2, 3, 1_000, "01");
    assertEquals(List.of(), digests.divergent(), "equality at 1,000 proves nothing about 2,000");
    report(2, 3, 3_000, "01");
    assertEquals(List.of(id(3)), digests.divergent());
    assertFalse(digests.isSelfDivergent());
    assertFalse(digests.isConsistent(id(3)));
  }

  @Test
  void twoServersHaveNoMajorityToDecideWhichIsRight() {
    report(2, 2, 1_000, "02");
    assertEquals(List.of(), digests.divergent());
    assertFalse(digests.isSelfDivergent());
  }

  @Test
  void primaryThatDiffersFromAMajorityIsDivergentItself() {
    report(2, 3, 1_000, "02");
    report(3, 3, 1_000, "03");
    assertFalse(digests.isSelfDivergent(), "servers 2 and 3 differ from each other, too");
    report(3, 3, 1_000, "02");
    assertTrue(digests.isSelfDivergent());
    assertEquals(List.of(), digests.divergent());
  }

  @Test
  void afterASnapshotAServerIsConsistentOnceItsDigestIsEqual() {
    report(2, 3, 1_000, "01");
    report(3, 3, 1_000, "02");
    digests.forget(id(3));
    assertEquals(List.of(), digests.divergent());
    assertFalse(digests.isConsistent(id(3)), "not verified yet");
    report(3, 3, 2_000, "01");
    assertTrue(digests.isConsistent(id(3)));
  }

  @Test
  void warningEndsWhenTheDamagedServerIsRemoved() {
    report(3, 3, 1_000, "02");
    digests.onMembership(members(3));
    assertTrue(digests.warning().isPresent());
    digests.onMembership(members(2));
    assertEquals(Optional.empty(), digests.warning());
    report(3, 2, 2_000, "02");
    assertEquals(Optional.empty(), digests.warning(), "its last report was still on the way");
    assertEquals(0, digests.differing());
  }

  @Test
  void digestAtAForgottenIndexIsIgnored() {
    report(2, 3, 0, "");
    assertEquals(Optional.empty(), digests.warning());
  }
}
