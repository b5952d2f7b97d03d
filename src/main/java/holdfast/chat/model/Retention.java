package holdfast.chat.model;

import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// How long messages are kept. It is part of the replicated state, and only operators can change
/// it. See `RetentionRules`.
///
/// @param ageMs messages are deleted beyond this age, or never if it is 0
/// @param pause why nothing is deleted until an operator sets the age again
public record Retention(long ageMs, Optional<Pause> pause) {
  /// The name of the preference that stores the setting. It belongs to account 0, which represents
  /// the cluster.
  public static final String PREFERENCE = "retention";

  /// The setting of a new cluster.
  public static final Retention OFF = new Retention(0, Optional.empty());

  // The range of ages that an operator can set.
  public static final int DAYS_MIN = 7;
  public static final int DAYS_MAX = 36_500;

  /// Retention pauses if the times of two consecutive commands are further apart than this.
  public static final long TIME_JUMP_MS = 7 * ChatLimits.DAY_MS;

  /// Retention is overdue if it must keep messages for this much longer than their age.
  private static final long DELAY_MAX_MS = 2 * ChatLimits.DAY_MS;

  private static final Pattern TEXT = Pattern.compile("([0-9]{1,15})(?: (RESTORE|TIME_JUMP))?");

  /// An event after which retention might delete what the operator wants to keep.
  public enum Pause {
    RESTORE,
    TIME_JUMP;

    /// Returns the name in the protocol.
    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /// Parses the value of [#PREFERENCE]. A corrupt value deletes nothing.
  public static Retention ofPreference(Optional<String> value) {
    return value
        .map(TEXT::matcher)
        .filter(Matcher::matches)
        .map(parts ->
            new Retention(
                Long.parseLong(parts.group(1)),
                Optional.ofNullable(parts.group(2)).map(Pause::valueOf)))
        .orElse(OFF);
  }

  /// Returns the value of [#PREFERENCE], such as `604800000 RESTORE`.
  public String text() {
    return ageMs + pause.map(reason -> " " + reason.name()).orElse("");
  }

  /// Returns whether messages are being deleted.
  public boolean isActive() {
    return ageMs > 0 && pause.isEmpty();
  }

  /// Returns the age in whole days.
  public long days() {
    return ageMs / ChatLimits.DAY_MS;
  }

  /// Returns the time before which messages are too old at `now`, or empty if retention is off.
  public Optional<Long> sentBefore(long now) {
    return ageMs == 0 ? Optional.empty() : Optional.of(Math.max(0, now - ageMs));
  }

  /// Returns whether deletion is far behind the setting at `now`.
  ///
  /// @param deletableBefore messages from this time on cannot be deleted yet
  public boolean isOverdue(long now, long deletableBefore) {
    return isActive() && now - ageMs - deletableBefore > DELAY_MAX_MS;
  }

  /// Returns this setting, paused unless it is off or paused already.
  public Retention paused(Pause reason) {
    return isActive() ? new Retention(ageMs, Optional.of(reason)) : this;
  }

  /// Decides which messages are old enough to delete. Times are in ms since the epoch.
  ///
  /// @param sentBefore limits the time that users see, which is an imported message's original time
  /// @param loggedBefore limits the time of the command, because a message's row is also its
  ///   deduplication entry
  public record Cutoff(long sentBefore, long loggedBefore) {
    /// Returns whether the message is old enough. An original time after the import is wrong, and
    /// must not hold back the later messages.
    public boolean covers(Message message) {
      return Math.min(message.sentAt(), message.time()) < sentBefore
          && message.time() < loggedBefore;
    }
  }
}
