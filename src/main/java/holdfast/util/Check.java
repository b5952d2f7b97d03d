package holdfast.util;

import com.google.errorprone.annotations.FormatMethod;
import com.google.errorprone.annotations.FormatString;

/// Invariants that stay on in production. A broken invariant is a bug in this program, never bad
/// input. It stops the server before the bug can reach other servers or the disk.
public final class Check {
  private Check() {}

  /// Throws unless `condition` holds; the message is formatted only then.
  @FormatMethod
  public static void that(boolean condition, @FormatString String message, Object... arguments) {
    if (!condition) {
      throw new Broken(String.format(message, arguments));
    }
  }

  public static final class Broken extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    Broken(String message) {
      super(message);
    }
  }
}
