package holdfast.node.status;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ConditionCode;
import holdfast.replication.member.MemberRules;
import holdfast.tidy.GeneratedTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ConditionTest {
  private static final String REFERENCE = "docs/REFERENCE.md";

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

  /// `replace` of 1.4.2 matches these phrases during an upgrade.
  @Test
  void rejectionsKeepThePhrasesThatTheLastReleaseMatches() {
    assertEquals("former member", MemberRules.FORMER_MEMBER);
    assertEquals("already a member", MemberRules.ALREADY_A_MEMBER);
  }
}
