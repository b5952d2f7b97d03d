package holdfast.service.request;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Parses the preferences that affect which messages are unread. Clients can set them to any text,
/// so invalid values are skipped.
public final class UnreadPreferences {
  private static final String IGNORE = "ignore";

  /// The prefix of the preferences that mark a conversation as unread.
  public static final String MARK_PREFIX = "unread.";

  private UnreadPreferences() {}

  /// Returns the usernames that the account has chosen to ignore.
  public static List<String> ignored(Map<String, String> preferences) {
    String names = preferences.getOrDefault(IGNORE, "").strip();
    return names.isEmpty() ? List.of() : List.of(names.split(" +", -1));
  }

  /// Returns the conversations that the user has marked as unread. Maps each conversation's name to
  /// the seq of the first message so marked.
  public static Map<String, Long> marks(Map<String, String> preferences) {
    Map<String, Long> marks = new HashMap<>();
    preferences.forEach((name, value) -> {
      if (name.startsWith(MARK_PREFIX) && value.matches("[1-9]\\d{0,14}")) {
        marks.put(name.substring(MARK_PREFIX.length()), Long.valueOf(value));
      }
    });
    return marks;
  }
}
