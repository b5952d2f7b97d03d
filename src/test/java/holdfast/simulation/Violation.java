package holdfast.simulation;

import com.google.errorprone.annotations.FormatMethod;
import com.google.errorprone.annotations.FormatString;

/// Thrown if the simulation detects a violated invariant.
final class Violation extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  private Violation(String message) {
    super(message);
  }

  /// Throws this exception unless `holds` is true.
  @FormatMethod
  static void unless(boolean holds, @FormatString String message, Object... arguments) {
    if (!holds) {
      throw new Violation(String.format(message, arguments));
    }
  }
}
