package holdfast.replication.member;

import static holdfast.replication.TestLog.id;
import static holdfast.replication.TestLog.member;
import static holdfast.replication.TestLog.membership;
import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.member.MemberRules.ChangeDenial;
import holdfast.replication.member.MemberRules.ChangeStep;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// The rules for membership changes, on the primary, server 1 (thesis §4.1–4.3).
final class MemberRulesTest {
  private static final Member FIVE = member(5, false, true);

  /// Returns the rules for a membership in which all members are in sync.
  private static MemberRules rules(String now) {
    return rules(now, List.of(2, 3, 4, 5, 6, 7));
  }

  private static MemberRules rules(String now, List<Integer> inSync) {
    return rules(now, inSync, inSync);
  }

  private static MemberRules rules(String now, List<Integer> responsive, List<Integer> inSync) {
    return new MemberRules(
        id(1),
        membership(9, now),
        peer -> peer.equals(id(1)) || responsive.contains(peer.value()),
        peer -> peer.equals(id(1)) || inSync.contains(peer.value()),
        peer -> true,
        false);
  }

  private static Optional<ChangeDenial> denial(MemberRules rules, String wanted) {
    return rules.denialOf(membership(10, wanted));
  }

  private static String rejection(ChangeStep step) {
    return assertInstanceOf(ChangeStep.Rejected.class, step).reason();
  }

  private static Membership proposal(ChangeStep step) {
    return assertInstanceOf(ChangeStep.Propose.class, step).wanted();
  }

  @Test
  void oneMemberMayBeAddedPromotedDemotedOrRemoved() {
    assertEquals(Optional.empty(), denial(rules("1 2 3"), "1 2 3 4l"));
    assertEquals(Optional.empty(), denial(rules("1 2 3 4l"), "1 2 3 4"));
    assertEquals(Optional.empty(), denial(rules("1 2 3"), "1 2 3l"));
    assertEquals(Optional.empty(), denial(rules("1 2 3"), "1 2 x3"));
  }

  @Test
  void twoChangesAtOnceAreRejected() {
    Optional<ChangeDenial> denied = Optional.of(ChangeDenial.NOT_ONE_CHANGE);
    assertEquals(denied, denial(rules("1 2 3"), "1 2 3 4l 5l"));
    assertEquals(denied, denial(rules("1 2 3"), "1 2 x3 4l"));
    assertEquals(denied, denial(rules("1 2 3 4 5"), "1 2 3 x4 x5"));
    assertEquals(denied, denial(rules("1 2 3 4l 5l"), "1 2 3 4 5"));
  }

  @Test
  void onlyRemovedMembersAreRetired() {
    Optional<ChangeDenial> denied = Optional.of(ChangeDenial.NOT_ONE_CHANGE);
    assertEquals(denied, denial(rules("1 2 3"), "1 2"));
    assertEquals(denied, denial(rules("1 2 3 x4"), "1 2 3"));
    assertEquals(denied, denial(rules("1 2 3"), "1 2 3 x4"));
    assertEquals(
        Optional.of(ChangeDenial.ID_RETIRED),
        rules("1 2 x3")
            .denialOf(new Membership(10, membership(9, "1 2 3l").members(), List.of()))
            .map(denial -> ChangeDenial.ID_RETIRED));
  }

  @Test
  void newMembersAreLearnersUntilTheyAreCaughtUp() {
    assertEquals(Optional.of(ChangeDenial.NOT_A_LEARNER), denial(rules("1 2 3"), "1 2 3 4"));
    MemberRules behind =
        new MemberRules(
            id(1), membership(9, "1 2 3 4l"), peer -> true, peer -> true, peer -> false, false);
    assertEquals(Optional.of(ChangeDenial.NOT_CAUGHT_UP), denial(behind, "1 2 3 4"));
    assertEquals(Optional.empty(), behind.promotion());
  }

  @Test
  void anyNumberOfKeysMayBeAddedButNoneChanged() {
    assertEquals(Optional.empty(), denial(rules("1 -2 -3"), "1 2 3"));
    Membership now = membership(9, "1 2 3");
    Membership other = now.with(member(2, true, false).withKey("another"));
    assertEquals(Optional.of(ChangeDenial.NOT_ONE_CHANGE), rules("1 2 3").denialOf(other));
  }

  @Test
  void aPrimaryDoesNotDemoteItself() {
    Optional<ChangeDenial> denied = Optional.of(ChangeDenial.IS_PRIMARY);
    assertEquals(denied, denial(rules("1 2 3"), "2 3 x1"));
    assertEquals(denied, denial(rules("1 2 3"), "1l 2 3"));
  }

  @Test
  void aVoterStaysIfTheOthersInSyncAreNotAMajority() {
    assertEquals(
        Optional.of(ChangeDenial.TOO_FEW_IN_SYNC), denial(rules("1 2 3", List.of(2)), "1 x2 3"));
    assertEquals(Optional.empty(), denial(rules("1 2 3", List.of(2)), "1 2 x3"));
    assertMentions(
        rejection(rules("1 2 3", List.of(2)).nextStep(new MemberChange.Remove(id(2)))),
        "server 2",
        "2 voters",
        "1 of",
        "need 2",
        "server 3",
        "not responding");
  }

  @Test
  void aResponsiveVoterThatIsNotInSyncCannotReplaceAnother() {
    MemberRules rules = rules("1 2 3", List.of(2, 3), List.of(2));
    assertMentions(
        rejection(rules.nextStep(new MemberChange.Remove(id(2)))),
        "server 2",
        "2 voters",
        "1 of",
        "need 2",
        "server 3",
        "not in sync");
    assertEquals(membership(9, "1 2 x3"), proposal(rules.nextStep(new MemberChange.Remove(id(3)))));
    assertEquals(Optional.of(ChangeDenial.TOO_FEW_IN_SYNC), denial(rules, "1 x2 3"));
    assertMentions(
        assertInstanceOf(ChangeStep.Later.class, rules.nextStep(new MemberChange.Transfer(id(3))))
            .reason(),
        "server 3",
        "not in sync");
  }

  @Test
  void aLearnerIsPromotedOnlyIfTheOthersCouldContinueWithoutIt() {
    assertEquals(
        Optional.of(ChangeDenial.TOO_FEW_IN_SYNC),
        denial(rules("1 2 3 4l", List.of(2, 4)), "1 2 3 4"));
    assertEquals(Optional.empty(), rules("1 2 3 4l", List.of(2, 4)).promotion());
    assertEquals(Optional.empty(), denial(rules("1 2 3 4l", List.of(2, 3)), "1 2 3 4"));
    assertEquals(Optional.empty(), denial(rules("1 2l", List.of(2)), "1 2"), "one voter only");
  }

  @Test
  void theFirstEligibleLearnerIsPromoted() {
    assertEquals(Optional.of(membership(9, "1 2 3 4 5l")), rules("1 2 3 4l 5l").promotion());
    assertEquals(
        Optional.of(membership(9, "1 2 3 -4l 5")),
        rules("1 2 3 -4l 5l").promotion(),
        "one without a key does not count anyway");
  }

  // ---- changes that operators request

  @Test
  void anAddedMemberStartsAsALearner() {
    MemberChange add = new MemberChange.Add(member(5, true, true));
    assertEquals(membership(9, "1 2 3 5l"), proposal(rules("1 2 3").nextStep(add)));
    assertEquals(new ChangeStep.Done(), rules("1 2 3 5l").nextStep(add));
    assertEquals(new ChangeStep.Done(), rules("1 2 3 5").nextStep(add));
  }

  @Test
  void aRetiredIdIsRejected() {
    assertMentions(
        rejection(rules("1 2 3 x5").nextStep(new MemberChange.Add(FIVE))), "id 5", "reused");
    assertMentions(
        rejection(rules("1 2 3 x5").nextStep(new MemberChange.Replace(id(3), FIVE))),
        "id 5",
        "reused");
  }

  @Test
  void theRejectionOfAnotherDirectoryExplainsHowToReplaceTheMember() {
    String message =
        rejection(rules("1 2 3 5").nextStep(new MemberChange.Add(FIVE.withKey("other"))));
    assertTrue(message.contains("an unused id"), message);
    assertEquals(
        new ChangeStep.Done(),
        rules("1 2 3 5").nextStep(new MemberChange.Add(member(5, false, false))),
        "an operator's request has no key");
  }

  @Test
  void aDirectoryIsUsedUnderOneIdOnly() {
    assertMentions(
        rejection(rules("1 2 3").nextStep(new MemberChange.Add(FIVE.withKey("key3")))),
        "data directory",
        "server 3");
  }

  @Test
  void twoMembersCannotShareAPort() {
    Member there = member(5, false, true).movedTo("127.0.0.1", 9000, 8083);
    String message = "the address 127.0.0.1:9000:8083 shares a port with server 3";
    assertEquals(message, rejection(rules("1 2 3").nextStep(new MemberChange.Add(there))));
    assertEquals(
        message,
        rejection(
            rules("1 2 3 5").nextStep(new MemberChange.Move(id(5), "127.0.0.1", 9000, 8083))));
  }

  @Test
  void aMemberThatReturnsAtAnotherAddressIsMoved() {
    Member elsewhere = FIVE.movedTo("10.0.0.9", 1, 2);
    Membership moved = proposal(rules("1 2 3 5").nextStep(new MemberChange.Add(elsewhere)));
    assertEquals("10.0.0.9", moved.member(id(5)).orElseThrow().host());
    assertTrue(moved.isVoter(id(5)), "and keeps its vote");
  }

  @Test
  void aMoveChangesTheAddress() {
    MemberChange move = new MemberChange.Move(id(2), "10.0.0.9", 1, 2);
    Membership moved = proposal(rules("1 2 3").nextStep(move));
    assertEquals(Optional.empty(), rules("1 2 3").denialOf(moved));
    assertEquals(
        new ChangeStep.Done(),
        new MemberRules(id(1), moved, peer -> true, peer -> true, peer -> true, false)
            .nextStep(move));
    assertEquals(
        "server 7 is not a member",
        rejection(rules("1 2 3").nextStep(new MemberChange.Move(id(7), "10.0.0.9", 1, 2))));
  }

  @Test
  void aRemovalRetiresTheId() {
    MemberChange remove = new MemberChange.Remove(id(3));
    assertEquals(membership(9, "1 2 x3"), proposal(rules("1 2 3").nextStep(remove)));
    assertEquals(new ChangeStep.Done(), rules("1 2 x3").nextStep(remove));
    assertEquals(
        "server 7 is not a member",
        rejection(rules("1 2 3").nextStep(new MemberChange.Remove(id(7)))));
    assertMentions(
        rejection(rules("1 2l").nextStep(new MemberChange.Remove(id(1)))),
        "server 1",
        "only voter");
    assertEquals(
        membership(9, "1 2 3 x4"),
        proposal(rules("1 2 3 4l", List.of(2)).nextStep(new MemberChange.Remove(id(4)))),
        "a learner is never needed");
  }

  @Test
  void aPrimaryHandsOverBeforeItIsRemoved() {
    assertEquals(
        new ChangeStep.HandOver(Optional.empty()),
        rules("1 2 3").nextStep(new MemberChange.Remove(id(1))));
  }

  @Test
  void aReplacementRemovesFirstAndThenAdds() {
    MemberChange replace = new MemberChange.Replace(id(3), FIVE);
    assertEquals(membership(9, "1 2 x3"), proposal(rules("1 2 3").nextStep(replace)));
    assertEquals(membership(9, "1 2 x3 5l"), proposal(rules("1 2 x3").nextStep(replace)));
    assertEquals(new ChangeStep.Done(), rules("1 2 x3 5l").nextStep(replace));
    assertMentions(
        rejection(rules("1 2 3").nextStep(new MemberChange.Replace(id(3), member(3, false, true)))),
        "server 3",
        "itself");
    assertEquals(
        "server 7 is not a member",
        rejection(rules("1 2 3").nextStep(new MemberChange.Replace(id(7), FIVE))));
  }

  @Test
  void aSuccessorThatCannotBeAddedRemovesNothing() {
    Member elsewhere = new Member(id(2), "10.0.0.9", 1, 2, false, Optional.empty());
    assertMentions(
        rejection(rules("1 2 3").nextStep(new MemberChange.Replace(id(3), elsewhere))), "server 2");
    assertEquals(
        membership(9, "1 2 x3 5l"),
        proposal(rules("1 2 3 5l").nextStep(new MemberChange.Replace(id(3), FIVE))));
  }

  @Test
  void aRejectedRemovalAdvisesOnlyRemovalsThatAreAllowed() {
    MemberRules plain = rules("1 2 3 4 5", List.of(2, 3));
    assertMentions(rejection(plain.nextStep(new MemberChange.Remove(id(3)))), "remove it first");
    MemberRules survivor =
        new MemberRules(
            id(1), plain.current(), plain.responsive(), plain.inSync(), _ -> true, true);
    String reason = rejection(survivor.nextStep(new MemberChange.Remove(id(4))));
    assertFalse(reason.contains("remove it first"), reason);
    assertMentions(reason, "survivor.takeover=off");
  }

  @Test
  void theSuccessorMayUseThePortsOfTheMemberItReplaces() {
    Member there = member(5, false, true).movedTo("127.0.0.1", 8093, 8083);
    assertEquals(
        membership(9, "1 2 x3"),
        proposal(rules("1 2 3").nextStep(new MemberChange.Replace(id(3), there))));
  }

  @Test
  void aTransferHandsOverToALiveVoter() {
    MemberChange transfer = new MemberChange.Transfer(id(2));
    assertEquals(new ChangeStep.HandOver(Optional.of(id(2))), rules("1 2 3").nextStep(transfer));
    assertEquals(new ChangeStep.Done(), rules("1 2 3").nextStep(new MemberChange.Transfer(id(1))));
    assertMentions(
        rejection(rules("1 2 3", List.of(3)).nextStep(transfer)), "server 2", "not responding");
    assertMentions(
        rejection(rules("1 2 3 4l").nextStep(new MemberChange.Transfer(id(4)))),
        "server 4",
        "not a voter");
    assertEquals(
        "server 7 is not a member",
        rejection(rules("1 2 3").nextStep(new MemberChange.Transfer(id(7)))));
  }

  @Test
  void theNumberOfMembersIsLimited() {
    StringBuilder many = new StringBuilder("1");
    for (int i = 2; i <= Membership.MEMBERS_MAX; i++) {
      many.append(' ').append(i).append('l');
    }
    String more = many + " 100l";
    assertEquals(Optional.of(ChangeDenial.TOO_MANY), denial(rules(many.toString()), more));
    assertEquals(
        "the cluster already has the maximum of 64 members",
        rejection(rules(many.toString()).nextStep(new MemberChange.Add(member(100, false, true)))));
  }
}
