package holdfast.console;

import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/// Formats times relative to a current time and a time zone.
///
/// @param now ms
public record Dates(ZoneId zone, long now) {
  private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("HH:mm", Locale.ROOT);
  private static final DateTimeFormatter DAY_AND_TIME =
      DateTimeFormatter.ofPattern("d MMM HH:mm", Locale.ENGLISH);
  private static final DateTimeFormatter YEAR_AND_TIME =
      DateTimeFormatter.ofPattern("d MMM yyyy HH:mm", Locale.ENGLISH);

  private ZonedDateTime at(long millis) {
    return Instant.ofEpochMilli(millis).atZone(zone);
  }

  /// Formats the time of day; adds the date unless it is today.
  public String dayAndTime(long millis) {
    ZonedDateTime then = at(millis);
    ZonedDateTime present = at(now);
    if (then.toLocalDate().equals(present.toLocalDate())) {
      return then.format(TIME);
    }
    return then.format(then.getYear() == present.getYear() ? DAY_AND_TIME : YEAR_AND_TIME);
  }
}
