package holdfast.simulation;

import com.google.errorprone.annotations.FormatMethod;
import com.google.errorprone.annotations.FormatString;

/// Thrown if the simulation detects a violated invariant.
final class ViolationException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  private ViolationException(String message) {
    super(message);
  }

  /// Throws this exception unless `holds` is true.
  @FormatMethod
  static void unless(boolean holds, @FormatString String message, Object... arguments) {
    if (!holds) {
      throw new ViolationException(String.format(message, arguments));
    }
  }
}
