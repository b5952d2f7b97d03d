package holdfast.api;

import holdfast.chat.SearchWords;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/// The syntax of account and room names: `[a-z0-9][a-z0-9_.-]{0,31}`, with the prefix `#` for a
/// room. Only ASCII letters are folded to lower case, so folding never turns an invalid name into a
/// valid one.
public final class NameSyntax {
  /// The maximum length of a name, not counting a room's `#`.
  public static final int LENGTH_MAX = 32;

  /// Matches the name of a guest who has left, such as `anna~3f`.
  private static final Pattern FORMER_GUEST = Pattern.compile("^[^~]*~[0-9a-z]{1,13}$");

  private static final Pattern IRC_SERVICE =
      Pattern.compile("(auth|bot|chan|group|host|info|memo|nick|oper|sasl)serv");

  /// The words after `@` that mention all members of a room.
  private static final Set<String> MENTIONS_OF_ALL = Set.of("all", "here", "channel", "everyone");

  /// Words that appear in place of a username in the audit log and in clients.
  private static final Set<String> PLACEHOLDERS = Set.of("operator", "you");

  private NameSyntax() {}

  /// Returns whether `@name` mentions all members of a room. It does so even if an account has that
  /// name, which is possible if the account was created before the name became reserved.
  public static boolean mentionsAll(String name) {
    return MENTIONS_OF_ALL.contains(name);
  }

  /// Returns whether the name has a built-in meaning, which makes it unavailable to new accounts.
  public static boolean isReserved(String account) {
    return whyReserved(account).isPresent();
  }

  /// Returns why a name is reserved, or empty if it is not.
  static Optional<String> whyReserved(String account) {
    if (mentionsAll(account)) {
      return Optional.of("@" + account + " notifies a whole room");
    }
    if (IRC_SERVICE.matcher(account).matches()) {
      return Optional.of("IRC clients send passwords to that name");
    }
    return PLACEHOLDERS.contains(account)
        ? Optional.of("that word is reserved as a label in clients and the audit log")
        : Optional.empty();
  }

  /// Returns the folded account name, or empty if it is invalid.
  public static Optional<String> account(String text) {
    return bare(text);
  }

  /// Returns the folded room name including `#`, or empty if it is invalid.
  public static Optional<String> room(String text) {
    return prefixed(text, '#');
  }

  /// Returns the folded `@account` or `#room`, or empty if the text is neither. The name of a guest
  /// who has left, such as `@anna~3f`, is valid here.
  public static Optional<String> conversation(String text) {
    if (!text.startsWith("@")) {
      return room(text);
    }
    int end = text.indexOf('~');
    if (end < 0 || !FORMER_GUEST.matcher(text).find()) {
      return prefixed(text, '@');
    }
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

  /// Folds the case and accents of a search term, so that "Łuk" finds "lukasz".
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

  /// Returns the form in which e-mail addresses are compared. Only ASCII letters lose their case:
  /// Unicode's rules would turn the Kelvin sign into a `k`, and so match another user's address.
  public static String foldEmail(String address) {
    StringBuilder folded = new StringBuilder();
    address.chars().forEach(c -> folded.append((char) (c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c)));
    return folded.toString();
  }

  /// Returns the error message for a user who signs up under the name `username`. The user of an
  /// unclaimed account must not be sent away from its history.
  public static String whyTaken(String username, boolean awaitsClaim) {
    return awaitsClaim
        ? username
            + " is an imported account that waits for its user. If it is yours, open the personal link that you were sent, or ask the operator for one"
        : username + " is taken; choose another name";
  }
}
