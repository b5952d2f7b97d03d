package holdfast.chat.model;

import com.fasterxml.jackson.annotation.JsonValue;
import holdfast.util.Since;
import java.util.Locale;
import java.util.Optional;

/// Who may create an account. This setting is part of the replicated state, so all servers agree on
/// it, and changing it needs no restart.
public enum Registration {
  /// Anyone may sign up, or sign in as a guest without a password.
  GUESTS,
  /// Anyone may sign up.
  OPEN,
  /// Signing up requires an invite code.
  INVITE,
  /// Signing up requires a code for which [InviteCode#isOfficial] holds, so ordinary users cannot
  /// admit anyone. The command version is a literal, because `Command` is in a higher package.
  @Since(4)
  TEAM,
  /// Only operators and administrators can create accounts.
  CLOSED;

  /// The name of the preference that stores this setting. It belongs to account 0, which represents
  /// the cluster.
  public static final String PREFERENCE = "registration";

  /// The cluster's preference that says whether it is public (`true`) or a private trial. Its
  /// absence is the safe state, so older data and backups are protected too. `false` also keeps a
  /// server from taking a restored cluster for one that an earlier release ran on the network.
  public static final String PUBLIC_PREFERENCE = "public";

  public static final String IS_CLOSED = "sign-up is closed; ask an administrator for an account";

  public static final String NO_GUESTS =
      "guest access is disabled; sign up, or ask an administrator to allow guests"
          + " (`registration guests`)";

  public static final String NEEDS_CODE =
      "signing up requires an invitation; ask an administrator for an invite code";

  public static final String NEEDS_OFFICIAL_CODE =
      "that invitation is only for users who have an account; ask an administrator for a link to"
          + " sign up";

  /// Returns the name of this mode as it is written in requests and settings.
  @JsonValue
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  /// Returns a description for operators, without an initial capital or a final period.
  public String description() {
    return switch (this) {
      case GUESTS -> "everybody can sign up, or sign in as a guest";
      case OPEN -> "everybody can sign up";
      case INVITE -> "only people with an invite code can sign up; `user invite` creates one";
      case TEAM ->
          "only people invited by an operator or an administrator can sign up; `user invite` creates a link";
      case CLOSED -> "nobody can sign up; `user create` creates an account";
    };
  }

  public static Optional<Registration> of(String text) {
    for (Registration registration : values()) {
      if (registration.text().equals(text)) {
        return Optional.of(registration);
      }
    }
    return Optional.empty();
  }

  /// Parses the value of [#PREFERENCE]. The default is `OPEN`, and an unknown mode admits no one.
  public static Registration ofPreference(Optional<String> value) {
    return value.map(text -> of(text).orElse(CLOSED)).orElse(OPEN);
  }
}
