package holdfast.util;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.function.BooleanSupplier;

/// Repeats a step that makes progress by itself, such as a tick in virtual time. A test that waits
/// for another thread uses Awaitility instead.
public final class Steps {
  /// A timeout cannot interrupt a loop that never blocks, so the steps are counted.
  private static final int STEPS_MAX = 100_000;

  private Steps() {}

  /// Runs `step` until `done` holds. Fails the test if it never does.
  public static void until(BooleanSupplier done, Runnable step) {
    for (int steps = 0; !done.getAsBoolean(); steps++) {
      assertTrue(steps < STEPS_MAX, "the condition never holds");
      step.run();
    }
  }
}
