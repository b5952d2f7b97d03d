package holdfast.chat.dedup;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The start of the log whose deduplication entries and superseded read marks have been deleted.
/// The rows of `request` and `mark` that remain in it never change again.
///
/// @param upTo the id of the newest cleared request, or 0. It has expired, so it stands in for its
///   row when a restarted server decides whether a request may have been forgotten
/// @param by the id of the command that last extended the prefix
public record ClearedPrefix(long upTo, long by) {
  public static final ClearedPrefix NONE = new ClearedPrefix(0, 0);

  /// The name of the preference that stores the prefix. It belongs to account 0, which represents
  /// the cluster.
  public static final String PREFERENCE = "cleared";

  private static final Pattern TEXT =
      Pattern.compile("([0-7]?\\p{XDigit}{1,15}) ([0-7]?\\p{XDigit}{1,15})");
  private static final int RADIX = 16;

  /// Parses the value of [#PREFERENCE].
  public static ClearedPrefix ofPreference(Optional<String> value) {
    Matcher ids = TEXT.matcher(value.orElse(""));
    return ids.matches()
        ? new ClearedPrefix(
            Long.parseLong(ids.group(1), RADIX), Long.parseLong(ids.group(2), RADIX))
        : NONE;
  }

  /// Returns the value of [#PREFERENCE].
  public String text() {
    return Long.toHexString(upTo) + " " + Long.toHexString(by);
  }
}
