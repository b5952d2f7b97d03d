package holdfast.node.status;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

/// The server started at log index 100.
final class FileCoverageTest {
  private final FileCoverage files = new FileCoverage(100, 0);

  @Test
  void aClusterWithoutFilesWaitsForNone() {
    assertEquals(0, files.withheld(1, List.of(0L, 0L, 0L), 150));
  }

  @Test
  void filesFromBeforeAMembershipChangeAreDueImmediately() {
    files.onFileSeen();
    assertEquals(2, files.withheld(2, List.of(150L, 149L, 120L, 0L, 0L), 150));
    assertEquals(1, files.withheld(2, List.of(150L, 150L, 120L, 0L, 0L), 150));
    assertEquals(0, files.withheld(2, List.of(150L, 150L, 150L, 0L, 0L), 150));
    assertEquals(2, files.withheld(2, List.of(0L, 0L, 0L, 0L, 0L), 150));
  }

  @Test
  void newFilesAreDueOnlyAfterTheGracePeriod() {
    files.onFileSeen();
    List<Long> held = List.of(200L, 120L, 130L);
    files.onTime(200, FileCoverage.GRACE_NANOS);
    assertEquals(0, files.withheld(1, held, 1));
    files.onTime(300, 2 * FileCoverage.GRACE_NANOS);
    assertEquals(1, files.withheld(1, held, 1));
  }
}
