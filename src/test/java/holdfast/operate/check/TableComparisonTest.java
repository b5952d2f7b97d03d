package holdfast.operate.check;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.api.OkPayload;
import holdfast.replication.log.ServerId;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class TableComparisonTest {
  private final TableComparison comparison = new TableComparison();

  private List<String> found(
      int server, Optional<String> digest, long stateIndex, String messages, String... faults) {
    return comparison.add(
        new ServerId(server),
        new OkPayload.Checked(
            2_500,
            2_000,
            digest,
            List.of(
                new OkPayload.TableCheck("message", 2_500, 7, messages),
                new OkPayload.TableCheck("state", stateIndex, 1, "s" + stateIndex)),
            List.of(faults)));
  }

  @Test
  void equalServersHaveNoDifferences() {
    assertEquals(
        List.of("server 1: 8 rows in 2 tables, intact"), found(1, Optional.of("d"), 2_500, "m"));
    found(2, Optional.of("d"), 2_500, "m");
    assertEquals(List.of(), comparison.differences());
    assertEquals(0, comparison.faults());
  }

  @Test
  void tablesAtDifferentLogIndexesAreNotCompared() {
    found(1, Optional.of("d"), 2_500, "m");
    found(2, Optional.empty(), 2_501, "m");
    assertEquals(List.of(), comparison.differences());
  }

  @Test
  void tablesThatChangedWhileTheyWereReadAreLeftToTheComparisonOfRows() {
    for (int server = 1; server <= 2; server++) {
      var changing = new OkPayload.TableCheck("mark", 0, server, "d" + server);
      comparison.add(
          new ServerId(server),
          new OkPayload.Checked(9, 0, Optional.empty(), List.of(changing), List.of()));
    }
    assertEquals(List.of(), comparison.differences());
    assertEquals(List.of("mark"), comparison.unprovenTables());
  }

  @Test
  void differencesNameServers() {
    found(1, Optional.of("d"), 2_500, "m");
    found(2, Optional.of("d"), 2_500, "other");
    found(3, Optional.of("e"), 2_500, "m");
    assertEquals(
        List.of(
            "everything up to log index 2000 differs: server 1 and 2, unlike server 3",
            "table message up to log index 2500 differs: server 1 and 3, unlike server 2"),
        comparison.differences());
  }

  @Test
  void faultsAreListedAndCounted() {
    assertEquals(
        List.of("server 1: 8 rows in 2 tables, with errors:", "  the log is torn"),
        found(1, Optional.of("d"), 2_500, "m", "the log is torn"));
    assertEquals(1, comparison.faults());
  }
}
