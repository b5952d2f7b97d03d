package holdfast.cluster;

import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.demo.Narrator;
import holdfast.tools.KillTwo;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Runs the check of test-scripts/kill-two-of-five.sh with few rounds.
final class KillTwoIT {
  private static final int WRITERS = 4;

  private static void run(int rounds) throws Exception {
    StringWriter story = new StringWriter();
    Narrator narrator = new Narrator(new PrintWriter(story), false);
    assertTrue(KillTwo.run(rounds, WRITERS, List.of(), narrator), story::toString);
  }

  @Test
  void killingTwoOfFiveServersLosesDuplicatesAndReordersNothing() throws Exception {
    run(1);
  }

  @Tag("slow")
  @Test
  void twoOfFiveServersKilledAgainAndAgainLoseDoubleAndReorderNothing() throws Exception {
    run(3);
  }
}
