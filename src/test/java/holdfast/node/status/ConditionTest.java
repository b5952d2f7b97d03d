package holdfast.node.status;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ConditionCode;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberRules;
import holdfast.tidy.GeneratedTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ConditionTest {
  private static final String REFERENCE = "docs/REFERENCE.md";
  private static final ServerId ONE = new ServerId(1);
  private static final List<ServerId> TWO = List.of(new ServerId(2));

  /// `DocumentsTest` checks that the links lead somewhere.
  @Test
  void referenceGivesTheLevelAndTheSectionOfEveryCode() throws IOException {
    List<List<String>> rows =
        Stream.of(ConditionCode.values())
            .map(code -> List.of("`" + code + "`", code.level().text()))
            .toList();
    GeneratedTable.update(REFERENCE, "conditions", rows);
    List<String> lines = Files.readAllLines(Path.of(REFERENCE));
    for (List<String> row : rows) {
      String start = "| %s | %s | ".formatted(row.getFirst(), row.getLast());
      assertTrue(
          lines.stream().anyMatch(line -> line.startsWith(start) && line.contains("](")),
          start + "links no section");
    }
  }

  /// The commands of 1.3.4 lose a safeguard if one of these changes.
  @Test
  void messagesKeepThePhrasesThatOlderCommandsMatch() {
    assertMentions(
        new Condition.TakeoverPending(ONE, TWO, Duration.ofSeconds(10)).text(),
        "will continue alone once");
    assertMentions(new Condition.TakeoverNeedsOperator(ONE).text(), "`survivor continue N`");
    assertMentions(new Condition.DatabaseLost(ONE).text(), "server 1 has lost its database");
    assertMentions(
        new Condition.DatabaseCorrupt(ONE, "a page", true).text(),
        "no in-sync voter has an intact database");
    assertMentions(
        new Condition.DatabaseDiffers(ONE, TWO, false).text(), "no majority shows which");
    assertMentions(new Condition.FilesMissing(ONE, 2, 1, true).text(), "server 1 lacks 2");
    assertEquals(
        "no cluster yet: server 1 cannot reach server 2, and bootstraps a cluster only after every server in the config file has confirmed that it has no data. Start the missing servers, or run `bootstrap` to proceed without them",
        new Condition.AwaitingBootstrap(ONE, TWO, new TreeMap<>(), true).text());
    assertEquals("former member", MemberRules.FORMER_MEMBER);
    assertEquals("already a member", MemberRules.ALREADY_A_MEMBER);
  }
}
