package holdfast.chat.model;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The preferences that servers interpret. Clients can set them to any text, so invalid values are
/// skipped.
///
/// A *conversation setting* is a preference whose name is one of [#SETTINGS] followed by the name
/// of a conversation, such as `mute.#town`.
public final class Preferences {
  /// The name of the preference that lists the ignored usernames, separated by spaces.
  public static final String IGNORE = "ignore";

  /// The prefix of the settings that mute a conversation.
  public static final String MUTE = "mute.";

  /// The prefix of the settings that hold a room's notification level: `all` or `mentions`.
  public static final String NOTIFY = "notify.";

  /// The prefix of the settings that mark a conversation as unread from a seq on.
  public static final String UNREAD = "unread.";

  /// The prefixes of all conversation settings. Outcomes depend on this list, so changing it needs
  /// a new command version.
  public static final List<String> SETTINGS = List.of("favourite.", MUTE, NOTIFY, UNREAD);

  /// The prefixes that each have their own limit: every setting, for rooms and for direct
  /// conversations.
  public static final List<String> KINDS =
      SETTINGS.stream().flatMap(setting -> Stream.of(setting + "#", setting + "@")).toList();

  /// The maximum number of one account's conversation settings of one kind. It is twice the number
  /// of rooms that an account can be in.
  public static final int PER_KIND_MAX = 2_000;

  /// The maximum length of a value, in code points.
  public static final int VALUE_CHARACTERS_MAX = 256;

  /// The maximum length of a conversation setting's value, in UTF-16 code units.
  public static final int SETTING_CHARACTERS_MAX = 32;

  private Preferences() {}

  /// Returns the element of [#KINDS] that a name starts with, or empty if the preference is not a
  /// conversation setting.
  public static Optional<String> kindOf(String name) {
    return KINDS.stream().filter(name::startsWith).findFirst();
  }

  /// Parses the value of a list, such as [#IGNORE].
  public static List<String> words(Optional<String> value) {
    String names = value.orElse("").strip();
    return names.isEmpty() ? List.of() : List.of(names.split(" +", -1));
  }

  /// Parses the value of an [#UNREAD] setting. Returns `Long.MAX_VALUE` if there is no valid mark.
  public static long unreadMark(Optional<String> value) {
    return value
        .filter(seq -> seq.matches("[1-9]\\d{0,14}"))
        .map(Long::valueOf)
        .orElse(Long.MAX_VALUE);
  }
}
