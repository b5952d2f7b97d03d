package holdfast.cluster;

import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.demo.Narrator;
import holdfast.tools.KillTwo;
import holdfast.util.Cases;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Runs a few rounds of `test-scripts/kill-two-of-five.sh`.
@Tag("nightly")
final class KillTwoIT {
  private static final int ROUNDS = Integer.getInteger("holdfast.rounds", Cases.of(3));
  private static final int WRITERS = 4;

  @Test
  void killingTwoOfFiveServersLosesDuplicatesAndReordersNothing() throws Exception {
    StringWriter output = new StringWriter();
    Narrator narrator = new Narrator(new PrintWriter(output), false);
    assertTrue(KillTwo.run(ROUNDS, WRITERS, List.of(), narrator), output::toString);
  }
}
