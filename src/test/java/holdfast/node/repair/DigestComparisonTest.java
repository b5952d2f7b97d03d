package holdfast.node.repair;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.node.status.Condition;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.PeerFrame.ScrubGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests server 1, whose running digest at every index is "01".
///
/// A round is written with one character per member. Servers with the same letter have equal rows.
/// An uppercase letter is a confirmed database, and a lowercase letter is an unconfirmed snapshot.
/// `!` is a server that knows that it is corrupt, and `-` is one that is down or has no database. A
/// `'` after a character marks a learner.
final class DigestComparisonTest {
  private final DigestComparison digests = new DigestComparison(id(1));

  private static ServerId id(int number) {
    return new ServerId(number);
  }

  private static List<ServerId> ids(String digits) {
    return digits.chars().mapToObj(digit -> id(digit - '0')).toList();
  }

  private static Membership members(String round) {
    List<Member> members = new ArrayList<>();
    for (String one : round.split("(?!')", 0)) {
      int i = members.size() + 1;
      members.add(new Member(id(i), "localhost", i, i, one.length() == 1, Optional.empty()));
    }
    return new Membership(1, members);
  }

  private void scrubbed(String round) {
    digests.onMembership(members(round));
    String servers = round.replace("'", "");
    digests.onScrubbed(
        500,
        IntStream.range(0, servers.length())
            .filter(i -> servers.charAt(i) != '-')
            .mapToObj(i -> group(id(i + 1), servers.charAt(i)))
            .toList());
  }

  private static ScrubGroup group(ServerId server, char kind) {
    int group = kind == '!' ? ScrubGroup.CORRUPT : Character.toUpperCase(kind);
    return new ScrubGroup(server, group, Character.isLowerCase(kind));
  }

  private boolean report(int server, long index, String digest) {
    return digests.compare(
        id(server),
        new PeerFrame.Report(
            0,
            0,
            index,
            digest,
            0,
            "1",
            Optional.empty(),
            0,
            Optional.empty(),
            Optional.empty(),
            Optional.empty()),
        at -> at == 0 ? Optional.empty() : Optional.of(new byte[] {1}));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          # round | outvoted | undecided | confirmed | hands over to
          AAA     | ""       | false     | true      | ""
          AAB     | 3        | false     | true      | ""
          ABB     | 1        | false     | false     | 2
          ABC     | ""       | true      | false     | ""
          AB      | ""       | true      | false     | ""
          # One is damaged and does not know it, and one is away, new, or has been replaced.
          AB-     | ""       | true      | false     | ""
          ABa     | ""       | true      | false     | ""
          ABb     | ""       | true      | false     | ""
          aAB     | ""       | true      | false     | ""
          ABa'    | ""       | true      | false     | ""
          ABB'    | ""       | true      | false     | ""
          AAB-'   | 3        | false     | true      | ""
          ABBa'   | 14       | false     | false     | 2
          aBa     | ""       | true      | false     | 2
          # The same if it knows.
          A!-     | ""       | false     | false     | ""
          !A-     | ""       | false     | false     | 2
          A!a     | ""       | false     | false     | ""
          !aA     | ""       | false     | false     | 2
          !bA     | ""       | true      | false     | 3
          !a-     | ""       | false     | false     | 2
          A!A     | ""       | false     | true      | ""
          A!B     | ""       | true      | false     | ""
          A!!     | ""       | false     | false     | ""
          !!-     | ""       | false     | false     | ""
          # Copies are confirmed by a majority of witnesses, or by all voters.
          aAA     | ""       | false     | true      | ""
          aAa     | ""       | false     | true      | ""
          aA-     | ""       | false     | false     | ""
          bAA     | 1        | false     | false     | 2
          # Five voters.
          AAB--   | ""       | true      | false     | ""
          AABA-   | 3        | false     | true      | ""
          ABB--   | ""       | true      | false     | 2
          AaaBB   | ""       | true      | false     | 4
          """)
  void onlyVotersWithConfirmedDatabasesDecide(
      String round, String outvoted, boolean isUndecided, boolean isConfirmed, String successor) {
    scrubbed(round);
    assertEquals(ids(outvoted), digests.outvoted());
    assertEquals(isUndecided, digests.isUndecided());
    assertEquals(isConfirmed, digests.isSelfConfirmed());
    List<ServerId> up =
        IntStream.range(0, round.replace("'", "").length())
            .filter(i -> round.replace("'", "").charAt(i) != '-')
            .mapToObj(i -> id(i + 1))
            .filter(members(round)::isVoter)
            .toList();
    assertEquals(ids(successor), digests.betterSource(up).stream().toList());
    assertEquals(isUndecided || !outvoted.isEmpty(), digests.warning().isPresent());
  }

  @Test
  void serverThatReportsCorruptionResolvesTheMismatch() {
    scrubbed("AB-");
    digests.onCorruptionReported(id(2), true);
    assertEquals(Optional.empty(), digests.warning());
    assertEquals(List.of(id(2)), digests.suspects());
    assertEquals(1, digests.differingCount());
    digests.onCorruptionReported(id(2), false);
    assertEquals(List.of(), digests.suspects());
  }

  @Test
  void anOperatorsChoiceCountsOnlyWhereNoMajorityDecides() {
    scrubbed("ABa");
    assertTrue(digests.disputes(id(2)));
    assertFalse(digests.disputes(id(3)), "equal");
    scrubbed("AB-");
    assertFalse(digests.disputes(id(3)), "never compared");
    scrubbed("ABA");
    assertFalse(digests.disputes(id(2)), "outvoted");
  }

  @Test
  void differentRunningDigestRaisesAWarningAndTriggersOneRound() {
    digests.onMembership(members("---"));
    assertFalse(report(2, 1_000, "01"));
    assertEquals(Optional.empty(), digests.warning());
    assertTrue(report(3, 1_000, "02"));
    assertFalse(report(3, 2_000, "02"));
    assertEquals(List.of(), digests.outvoted(), "server 2 may be a copy of this one");
    assertEquals(
        Optional.of(new Condition.DatabaseDiffers(id(1), ids("3"), false)), digests.warning());
    digests.discard(id(3));
    assertEquals(Optional.empty(), digests.warning());
  }

  @Test
  void indexMismatchBreaksATieButOutweighsNoVote() {
    scrubbed("AB-");
    digests.onIndexMismatchReported(id(1), true);
    assertEquals(Optional.of(id(2)), digests.betterSource(ids("12")));
    digests.onIndexMismatchReported(id(2), true);
    assertEquals(Optional.empty(), digests.betterSource(ids("12")));
    digests.onIndexMismatchReported(id(2), false);
    scrubbed("Ab-");
    assertEquals(
        Optional.empty(), digests.betterSource(ids("12")), "it would transfer the role back");
  }

  @Test
  void warningEndsWhenTheServerIsRemoved() {
    scrubbed("A-B");
    report(3, 1_000, "02");
    digests.onMembership(members("--"));
    assertEquals(Optional.empty(), digests.warning());
    report(3, 2_000, "02");
    digests.onCorruptionReported(id(3), true);
    assertEquals(0, digests.differingCount(), "its last report was still in flight");
  }

  @Test
  void digestAtAnEvictedIndexIsIgnored() {
    digests.onMembership(members("---"));
    assertFalse(report(2, 0, ""));
    assertEquals(Optional.empty(), digests.warning());
  }
}
