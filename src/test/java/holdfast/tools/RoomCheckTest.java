package holdfast.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/// Tests that `RoomCheck` detects lost, reordered and missing lines.
class RoomCheckTest {
  private final RoomCheck check = new RoomCheck(List.of("a1", "b1", "a2", "b2"));

  @Test
  void onlyAFailingServerMayLoseALine() {
    assertEquals(1, check.checkWriter("a", List.of(written("a1"), lost("a9"), written("a2"))));
    assertEquals(List.of(), check.faults());
    assertEquals(1, check.checkWriter("a", List.of(written("a9"))));
    assertEquals(List.of("a wrote 'a9' at a healthy server, but it was lost"), check.faults());
  }

  @Test
  void linesOfOneWriterKeepTheirOrder() {
    check.checkWriter("a", List.of(written("a2"), written("a1")));
    assertEquals(List.of("a wrote 'a1' after a line that is stored later"), check.faults());
  }

  @Test
  void logMayContainDuplicatesButNoGapsOrReordering() {
    assertEquals(
        List.of("b1"),
        check.checkLog("a", List.of("a1", "a2", "b1", "b1", "b2"), Set.of("a1", "a2")));
    assertEquals(List.of(), check.faults());
    check.checkLog("a", List.of("a1", "a2", "b2"), Set.of("a1", "a2"));
    assertEquals(List.of("a was shown 'b2' instead of 'b1'"), check.faults());
  }

  @Test
  void screenMustShowEveryMessageOnce() {
    check.checkScreen("c", List.of("a1", "b1", "a2", "b2"));
    assertEquals(List.of(), check.faults());
    check.checkScreen("c", List.of("a1", "b1", "a2"));
    assertEquals(List.of("c was never shown 'b2'"), check.faults());
  }

  private static RoomCheck.Written written(String text) {
    return new RoomCheck.Written(text, false);
  }

  private static RoomCheck.Written lost(String text) {
    return new RoomCheck.Written(text, true);
  }
}
