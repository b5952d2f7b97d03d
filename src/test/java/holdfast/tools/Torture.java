package holdfast.tools;

import holdfast.cluster.TortureCluster;
import holdfast.cluster.TortureStep;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/// Applies random faults and operator actions, drawn from a seed, to a cluster of real servers
/// under load. After each step it restarts every server and checks that each has all acknowledged
/// writes.
///
/// Arguments: `SECONDS [--seed N] [--only KIND,KIND]`. Exits with status 1 if a check fails.
public final class Torture {
  private static final int CHECK_EVERY_ROUNDS = 5;

  private Torture() {}

  public static void main(String[] arguments) throws Exception {
    long seconds = 60;
    long seed = ThreadLocalRandom.current().nextLong(1, 1_000_000);
    Set<TortureStep.Kind> among = EnumSet.allOf(TortureStep.Kind.class);
    for (int i = 0; i < arguments.length; i++) {
      if (arguments[i].equals("--seed")) {
        seed = Long.parseLong(arguments[++i]);
      } else if (arguments[i].equals("--only")) {
        among =
            Arrays.stream(arguments[++i].split(","))
                .map(kind -> TortureStep.Kind.valueOf(kind.toUpperCase(Locale.ROOT)))
                .collect(Collectors.toCollection(() -> EnumSet.noneOf(TortureStep.Kind.class)));
      } else {
        seconds = Long.parseLong(arguments[i]);
      }
    }
    System.exit(run(seconds, seed, among) ? 0 : 1);
  }

  private static boolean run(long seconds, long seed, Set<TortureStep.Kind> among)
      throws Exception {
    long startNanos = System.nanoTime();
    long deadline = startNanos + TimeUnit.SECONDS.toNanos(seconds);
    System.out.println("torture for " + seconds + " s, --seed " + seed);
    SplittableRandom random = new SplittableRandom(seed);
    // Every third seed enables `survivor.takeover`.
    try (TortureCluster cluster = TortureCluster.start(random, seed % 3 == 0)) {
      int round = 0;
      try {
        while (System.nanoTime() - deadline < 0) {
          round++;
          cluster.startWriting();
          TortureStep step = TortureStep.draw(cluster, List.copyOf(among));
          say(startNanos, round, step.toString());
          step.run(cluster);
          TortureCluster.StopMode mode = cluster.drawStopMode();
          say(startNanos, round, "restarting all servers: " + mode);
          cluster.restartAll(mode);
          cluster.checkRound(round % CHECK_EVERY_ROUNDS == 0);
        }
        cluster.checkAll();
        cluster.passed();
        say(startNanos, round, "all checks passed");
        return true;
      } catch (AssertionError | IllegalStateException e) {
        say(startNanos, round, "FAILED, --seed " + seed + ": " + e);
        e.printStackTrace(System.out);
        return false;
      }
    }
  }

  private static void say(long startNanos, int round, String what) {
    System.out.printf(
        Locale.ROOT,
        "%7.1f s  round %d: %s%n",
        (System.nanoTime() - startNanos) / 1e9,
        round,
        what);
  }
}
