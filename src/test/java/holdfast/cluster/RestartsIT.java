package holdfast.cluster;

import holdfast.cluster.TortureCluster.StopMode;
import holdfast.cluster.TortureStep.Kind;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Tests that servers restart after a snapshot, a join and a restore, with a fixed selection of the
/// steps of `Torture`.
@Tag("nightly")
final class RestartsIT {
  private static final List<TortureStep> STEPS =
      List.of(
          new TortureStep(Kind.AWAY_FOR_LONG, 3, 0, true, Interruption.NONE),
          // The log has been compacted before this step.
          new TortureStep(Kind.JOIN, 1, 0, true, Interruption.NONE),
          new TortureStep(Kind.RESTORE_WITH_A_STRAGGLER, 1, 0, false, Interruption.NONE));

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void allServersRestartAfterASnapshotAJoinAndARestore() throws Exception {
    try (TortureCluster cluster = TortureCluster.start(new SplittableRandom(1), false)) {
      for (TortureStep step : STEPS) {
        cluster.startWriting();
        step.run(cluster);
        cluster.restartAll(step.graceful() ? StopMode.ALL_GRACEFULLY : StopMode.ALL_KILLED);
        cluster.checkRound(false);
      }
      cluster.checkAll();
      cluster.passed();
    }
  }
}
