package holdfast.operate;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/// Formats times and sizes for operators.
public final class HumanUnits {
  private static final DateTimeFormatter UTC =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss 'UTC'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private static final String[] UNITS = {"B", "K", "M", "G", "T", "P", "E"};
  private static final int UNIT = 1_024;

  private HumanUnits() {}

  /// Formats a time, given in milliseconds since the epoch, in UTC.
  public static String utc(long ms) {
    return UTC.format(Instant.ofEpochMilli(ms));
  }

  /// Formats a duration with its two largest units, like `3d4h`. A negative duration is shown as
  /// `0s`.
  public static String span(long ms) {
    Duration time = Duration.ofMillis(Math.max(0, ms));
    if (time.toDays() > 0) {
      return time.toDays() + "d" + time.toHoursPart() + "h";
    }
    if (time.toHours() > 0) {
      return time.toHours() + "h" + time.toMinutesPart() + "m";
    }
    if (time.toMinutes() > 0) {
      return time.toMinutes() + "m" + time.toSecondsPart() + "s";
    }
    return time.toSeconds() + "s";
  }

  /// Formats bytes with at most one decimal, like `1.5G`.
  public static String size(long bytes) {
    double value = bytes;
    int unit = 0;
    while (value >= UNIT && unit < UNITS.length - 1) {
      value /= UNIT;
      unit++;
    }
    return unit == 0 || value >= 10
        ? Math.round(value) + UNITS[unit]
        : String.format(Locale.ROOT, "%.1f%s", value, UNITS[unit]);
  }
}
