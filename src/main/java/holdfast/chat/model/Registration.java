package holdfast.chat.model;

import com.fasterxml.jackson.annotation.JsonValue;
import java.util.Locale;
import java.util.Optional;

/// Who may make an account. An operator sets it; it is part of the replicated state, so that all
/// servers agree and none has to be restarted.
public enum Registration {
  /// Everybody, and who wants to look around first enters as a guest, without a password.
  GUESTS,
  /// Everybody.
  OPEN,
  /// Anybody with an invite code.
  INVITE,
  /// Operators only.
  CLOSED;

  /// The preference of account 0, which stands for the cluster, that has it.
  public static final String PREFERENCE = "registration";

  public static final String IS_CLOSED =
      "nobody can sign up here; ask whoever runs the servers for an account";

  public static final String NO_GUESTS =
      "guests cannot enter here; sign up, or ask whoever runs the servers to allow guests"
          + " (`registration guests`)";

  public static final String NEEDS_CODE =
      "accounts here need an invitation; ask a member, or whoever runs the servers, for an invite code";

  /// The name in requests and settings.
  @JsonValue
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  /// Who may sign up, for operators; no whole sentence.
  public String description() {
    return switch (this) {
      case GUESTS -> "everybody can sign up, or enter as a guest";
      case OPEN -> "everybody can sign up";
      case INVITE -> "only people with an invite code can sign up; `user invite` makes one";
      case CLOSED -> "nobody can sign up; `user create` makes an account";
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

  /// The cluster's choice, from that preference.
  public static Registration ofPreference(Optional<String> value) {
    return value.flatMap(Registration::of).orElse(OPEN);
  }
}
