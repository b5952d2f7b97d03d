package holdfast.util;

import java.util.List;
import java.util.stream.IntStream;

/// Selects the cases of randomized and long parameterized tests. `mvn verify` and `.ci/run` run a
/// fixed fifth of the cases. `-Pall` and `.ci/run all` run all of them.
public final class Cases {
  private static final boolean ALL = Boolean.getBoolean("test.all");
  private static final int STRIDE = ALL ? 1 : 5;

  private Cases() {}

  /// Returns whether this is the full run.
  public static boolean isAll() {
    return ALL;
  }

  /// Returns how many of `all` cases to try; at least 1.
  public static int of(int all) {
    return Math.ceilDiv(all, STRIDE);
  }

  /// Returns the cases to try, evenly spaced and beginning with the first.
  public static <T> List<T> sample(List<T> all) {
    return IntStream.range(0, of(all.size())).mapToObj(i -> all.get(i * STRIDE)).toList();
  }

  /// Returns the seed in the environment variable `TEST_SEED`, or else 1. Only `.ci/run fresh` sets
  /// it, so that a release does not depend on chance. A test that fails must report its seed.
  public static int seed() {
    return Integer.parseInt(System.getenv().getOrDefault("TEST_SEED", "1"));
  }
}
