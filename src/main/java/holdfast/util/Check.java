package holdfast.util;

import com.google.errorprone.annotations.FormatMethod;
import com.google.errorprone.annotations.FormatString;

/// Assertions that stay enabled in production. A violated invariant is a bug in this program, never
/// bad input. It stops the server before the bug can affect other servers or the disk.
public final class Check {
  private Check() {}

  /// Throws an exception unless `condition` is true. The message is formatted only on failure.
  @FormatMethod
  public static void that(boolean condition, @FormatString String message, Object... arguments) {
    if (!condition) {
      throw new InvariantException(String.format(message, arguments));
    }
  }

  public static final class InvariantException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    InvariantException(String message) {
      super(message);
    }
  }
}
