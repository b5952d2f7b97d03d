package holdfast.console;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.ResourceBundle;

/// The texts of `/help`, and suggestions for mistyped commands.
final class CommandHelp {
  private static final String TEXTS = "holdfast.console.help";

  /// Maximum edit distance of a suggested command.
  private static final int DISTANCE_MAX = 2;

  /// Maximum number of characters of an unknown command that an error message repeats.
  private static final int ECHOED_CHARACTERS_MAX = 20;

  /// Hints for commands of the sign-in screen and of other chat clients.
  private static final Map<String, String> FOREIGN_COMMAND_HINTS =
      Map.of(
          "nick",
          "Accounts cannot be renamed. To create another one, use /logout, then /register NAME.",
          "password",
          "To change your password, use /logout, then /password.",
          "passwd",
          "To change your password, use /logout, then /password.",
          "register",
          "You are signed in. To create another account, use /logout, then /register NAME."
              + " Guests can keep their name by choosing a password at /logout.",
          "delete-account",
          "To delete your account, use /logout, then /delete-account NAME on the sign-in screen.",
          "guest",
          "To enter as a guest, use /logout, then /guest NAME on the sign-in screen.",
          "login",
          "You are signed in. Use /logout to sign in as someone else.");

  /// The lines of `/help keys`.
  private static final List<String> KEYS =
      List.of(
          "Alt-A, Ctrl-N      the next conversation with unread messages",
          "Alt-/, Ctrl-P      the previous conversation",
          "PageUp             more unread or earlier messages; use your terminal to scroll",
          "Tab                completes commands, @people, #rooms, :emoji:",
          "Ctrl-R             searches your input history",
          "Alt-Enter          new line in the same message",
          "Alt-N              message numbers",
          "Up, empty line     edits your newest message; press again for your input history",
          "Ctrl-L             clears the screen",
          "Ctrl-C             clears the line; Ctrl-D on an empty line quits",
          "Other keys: as in Emacs, or as set in ~/.inputrc.");

  private CommandHelp() {}

  /// Returns a command's summary, followed by further lines such as examples.
  static List<String> describe(Commands.Entry entry) {
    return ResourceBundle.getBundle(TEXTS, Locale.ROOT).getString(entry.name()).lines().toList();
  }

  /// Returns the command that is most similar to the mistyped `word`.
  static Optional<Commands.Entry> closest(String word) {
    return closest(word, Commands.ALL.stream().map(Commands.Entry::name).toList())
        .flatMap(Commands::find);
  }

  /// Returns the name that is most similar to the mistyped `word`.
  static Optional<String> closest(String word, Collection<String> names) {
    Optional<String> best = Optional.empty();
    if (word.isEmpty()) {
      return best;
    }
    int bestScore = 2 * (DISTANCE_MAX + 1);
    for (String name : names) {
      int distance = name.startsWith(word) ? 0 : editDistance(word, name);
      // Prefer names with the same first letter, which is rarely mistyped.
      int score = 2 * distance + (name.charAt(0) == word.charAt(0) ? 0 : 1);
      if (score < bestScore && distance < name.length() - 1) {
        bestScore = score;
        best = Optional.of(name);
      }
    }
    return best;
  }

  private static List<String> overview() {
    List<String> lines = new ArrayList<>();
    int widest = Commands.GROUPS.stream().mapToInt(group -> group.title().length()).max().orElse(0);
    for (Commands.Group group : Commands.GROUPS) {
      String title = group.title() + " ".repeat(widest + 2 - group.title().length());
      lines.add(title + "/" + group.commands().replace(" ", " /"));
    }
    lines.add("Any other text is sent as a message. To start a message with /, type //.");
    lines.add("/help COMMAND explains one, /help keys lists the keys.");
    return lines;
  }

  /// Returns the lines of `/help COMMAND`; without a command, the overview.
  static List<String> help(String topic) {
    if (topic.isEmpty()) {
      return overview();
    }
    if (topic.equals("keys")) {
      return KEYS;
    }
    String name = topic.startsWith("/") ? topic.substring(1) : topic;
    Optional<Commands.Entry> entry = Commands.find(name);
    if (entry.isEmpty()) {
      return List.of(unknown(name));
    }
    List<String> lines = new ArrayList<>(describe(entry.get()));
    lines.set(0, entry.get().usage() + "  " + lines.getFirst());
    if (!entry.get().aliases().isEmpty()) {
      lines.add("Also: /" + String.join(", /", entry.get().aliases()));
    }
    return lines;
  }

  /// Returns the error for an unknown command. If no command is similar, the error explains how to
  /// send the line as text, because it may be something like a file path.
  static String notACommand(String word) {
    if (word.isEmpty()) {
      return "Command missing after /. /help lists all commands.";
    }
    String begin =
        word.length() > ECHOED_CHARACTERS_MAX
            ? word.substring(0, ECHOED_CHARACTERS_MAX) + "..."
            : word;
    return FOREIGN_COMMAND_HINTS.containsKey(word) || closest(word).isPresent()
        ? unknown(word)
        : "There is no /" + begin + ". /help lists the commands; //" + begin + " sends it as text.";
  }

  static String unknown(String word) {
    if (FOREIGN_COMMAND_HINTS.containsKey(word)) {
      return FOREIGN_COMMAND_HINTS.get(word);
    }
    return closest(word)
        .map(entry -> "There is no /" + word + ". Did you mean /" + entry.name() + "?")
        .orElse("There is no /" + word + ". /help lists the commands.");
  }

  /// Computes the Damerau-Levenshtein distance: insertions, deletions, changes and swaps of
  /// neighbours.
  static int editDistance(String from, String to) {
    int[][] d = new int[from.length() + 1][to.length() + 1];
    for (int i = 0; i <= from.length(); i++) {
      for (int j = 0; j <= to.length(); j++) {
        if (i == 0 || j == 0) {
          d[i][j] = i + j;
          continue;
        }
        int change = from.charAt(i - 1) == to.charAt(j - 1) ? 0 : 1;
        d[i][j] = Math.min(d[i - 1][j - 1] + change, Math.min(d[i - 1][j], d[i][j - 1]) + 1);
        boolean swapped =
            i > 1
                && j > 1
                && from.charAt(i - 1) == to.charAt(j - 2)
                && from.charAt(i - 2) == to.charAt(j - 1);
        if (swapped) {
          d[i][j] = Math.min(d[i][j], d[i - 2][j - 2] + 1);
        }
      }
    }
    return d[from.length()][to.length()];
  }
}
