package holdfast.simulation;

import com.google.errorprone.annotations.FormatMethod;
import com.google.errorprone.annotations.FormatString;
import java.util.Locale;

/// An optional line-by-line record of a run.
final class Trace {
  private final boolean on;
  private final StringBuilder text = new StringBuilder();

  Trace(boolean on) {
    this.on = on;
  }

  /// Returns whether tracing is enabled. Check this before building an expensive line.
  boolean on() {
    return on;
  }

  @FormatMethod
  void line(long now, @FormatString String message, Object... arguments) {
    if (on) {
      text.append(String.format(Locale.ROOT, "%9.3f ", now / (double) Scheduler.MS))
          .append(String.format(Locale.ROOT, message, arguments))
          .append('\n');
    }
  }

  String text() {
    return text.toString();
  }
}
