package holdfast.console;

import holdfast.api.NameSyntax;

/// Parses input lines and command arguments.
final class Arguments {
  private static final String NAME_RULE =
      "a name has 1 to 32 letters a to z, digits, _ . or -, and starts with a letter or a digit";

  /// Thrown if a line cannot be executed. The message explains the reason to the user.
  static final class BadLineException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    BadLineException(String message) {
      super(message);
    }
  }

  private Arguments() {}

  /// Thrown if the arguments do not match the command's usage.
  static final class UsageException extends RuntimeException {
    static final long serialVersionUID = 1L;
  }

  static void check(boolean fits) {
    if (!fits) {
      throw new UsageException();
    }
  }

  static BadLineException notAName(String word) {
    return new BadLineException(word + " is not a name: " + NAME_RULE + ".");
  }

  static String prefixed(String text, char prefix) {
    return text.startsWith("@") || text.startsWith("#") ? text : prefix + text;
  }

  static String conversation(String word) {
    return NameSyntax.conversation(word).orElseThrow(() -> notAName(word));
  }

  /// Parses the name of a conversation to open, and rejects one that has several words. The words
  /// after the first are not sent as a message, because they may be the rest of a person's name.
  static String soleConversation(String name) {
    if (!Words.of(name).rest().isEmpty()) {
      throw new BadLineException(
          "Nothing was sent: the name of a user or room cannot contain spaces. /users and /rooms list the names;"
              + " /msg NAME TEXT sends a message.");
    }
    return conversation(name);
  }

  static String room(String word) {
    return NameSyntax.room(word.startsWith("#") ? word : "#" + word)
        .orElseThrow(() -> notAName(word));
  }

  static String account(String word) {
    return NameSyntax.account(word.startsWith("@") ? word.substring(1) : word)
        .orElseThrow(() -> notAName(word));
  }

  /// Returns the name pattern in `word` without its optional `sign` prefix, or `*` if there is
  /// none.
  static String pattern(String word, char sign) {
    String bare = !word.isEmpty() && word.charAt(0) == sign ? word.substring(1) : word;
    return bare.isEmpty() ? "*" : bare;
  }

  /// The first word of a text, and the rest.
  record Words(String first, String rest) {
    static Words of(String text) {
      String stripped = text.strip();
      int end = 0;
      while (end < stripped.length() && !Character.isWhitespace(stripped.charAt(end))) {
        end++;
      }
      String rest = stripped.substring(Math.min(end + 1, stripped.length()));
      return new Words(stripped.substring(0, end), stripMessage(rest));
    }
  }

  /// Strips the white space around a message. The first line of a multi-line message keeps its
  /// indentation, because it may be code.
  static String stripMessage(String text) {
    String ended = text.stripTrailing();
    int lines = ended.length() - ended.stripLeading().length();
    String from = ended.substring(ended.lastIndexOf('\n', lines) + 1);
    return from.indexOf('\n') < 0 ? from.strip() : from;
  }
}
