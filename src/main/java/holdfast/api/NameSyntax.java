package holdfast.api;

import holdfast.chat.SearchWords;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/// The syntax of account and room names: `[a-z0-9][a-z0-9_.-]{0,31}`, a room with `#` before it.
/// ASCII letters are folded to lower case, and only they: no other character becomes a name by
/// folding.
public final class NameSyntax {
  /// Characters of an account's name, or of a room's after its `#`.
  public static final int LENGTH_MAX = 32;

  /// What the name of a guest who has left ends with.
  private static final Pattern FORMER_GUEST = Pattern.compile("^[^~]*~[0-9a-z]{1,13}$");

  private static final Pattern IRC_SERVICE =
      Pattern.compile("(auth|bot|chan|group|host|info|memo|nick|oper|sasl)serv");

  /// The words after `@` that mention all members of a room.
  private static final Set<String> MENTIONS_OF_ALL = Set.of("all", "here", "channel", "everyone");

  /// Words that stand in place of a username: in the audit log, and in what clients show.
  private static final Set<String> PLACEHOLDERS = Set.of("operator", "you");

  private NameSyntax() {}

  /// Whether `@name` mentions all members of a room, even if an older account has that name.
  public static boolean mentionsAll(String name) {
    return MENTIONS_OF_ALL.contains(name);
  }

  /// Whether the name has a built-in meaning. No new account may have it.
  public static boolean isReserved(String account) {
    return whyReserved(account).isPresent();
  }

  /// Explains the built-in meaning of a name; empty if it has none.
  static Optional<String> whyReserved(String account) {
    if (mentionsAll(account)) {
      return Optional.of("@" + account + " notifies a whole room");
    }
    if (IRC_SERVICE.matcher(account).matches()) {
      return Optional.of("IRC clients send passwords to that name");
    }
    return PLACEHOLDERS.contains(account)
        ? Optional.of("that word is shown in place of a name")
        : Optional.empty();
  }

  /// The account's name, folded; empty if it is none.
  public static Optional<String> account(String text) {
    return bare(text);
  }

  /// The room's name with `#`, folded; empty if it is none.
  public static Optional<String> room(String text) {
    return prefixed(text, '#');
  }

  /// `@account` or `#room`, folded; empty if it is neither. The account may be that of a guest who
  /// has left, like `@anna~3f`.
  public static Optional<String> conversation(String text) {
    if (!text.startsWith("@")) {
      return room(text);
    }
    int end = FORMER_GUEST.matcher(text).find() ? text.indexOf('~') : text.length();
    return prefixed(text.substring(0, end), '@').map(name -> name + text.substring(end));
  }

  private static Optional<String> prefixed(String text, char prefix) {
    if (text.isEmpty() || text.charAt(0) != prefix) {
      return Optional.empty();
    }
    return bare(text.substring(1)).map(name -> prefix + name);
  }

  private static Optional<String> bare(String text) {
    if (text.isEmpty() || text.length() > LENGTH_MAX) {
      return Optional.empty();
    }
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (!(i == 0 ? isLetterOrDigit(c) : isNameCharacter(c))) {
        return Optional.empty();
      }
    }
    return Optional.of(fold(text));
  }

  public static boolean isNameCharacter(char c) {
    return isLetterOrDigit(c) || c == '_' || c == '.' || c == '-';
  }

  private static boolean isLetterOrDigit(char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z');
  }

  /// What was typed to find a name, as names are written: Łuk finds lukasz.
  public static String foldForSearch(String typed) {
    return SearchWords.folded(typed);
  }

  public static String fold(String text) {
    StringBuilder folded = null;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c >= 'A' && c <= 'Z') {
        if (folded == null) {
          folded = new StringBuilder(text);
        }
        folded.setCharAt(i, (char) (c + ('a' - 'A')));
      }
    }
    return folded == null ? text : folded.toString();
  }
}
