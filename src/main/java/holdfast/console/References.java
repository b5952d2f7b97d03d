package holdfast.console;

import holdfast.console.Arguments.BadLineException;
import holdfast.console.Parameter.Values;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Reads the message numbers that are a command's first argument. `^17` always means message 17 of
/// the open conversation. A bare `17` is rejected if it may also be a search result's number, or
/// the first word of a text.
record References(
    UserInterface ui, Conversations conversations, Search search, ScriptMessages written) {
  static final Parameter ONE = Parameter.matching("^N", "\\^?\\d{1,9}");

  /// A lone `^` stands for the default message, so that a text can start with a number.
  static final Parameter BEFORE_TEXT =
      Parameter.matching("^N", "\\^?\\d{1,9}|\\^(?=\\s+\\^?\\d)").optional();

  /// After numbers with a sign, a bare one starts the text, unless only numbers follow.
  static final Parameter SEVERAL =
      Parameter.matching(
          "^N …",
          "\\^?\\d{1,9}(\\s+\\^?\\d{1,9}(?!\\S))*+\\z|\\^\\d{1,9}(\\s+\\^\\d{1,9}(?!\\S))*+|\\d{1,9}(\\s+\\^?\\d{1,9}(?!\\S))*+");

  Optional<Long> one(Values line) {
    return all(line).stream().findFirst();
  }

  List<Long> all(Values line) {
    words(line)
        .filter(References::isBare)
        .forEach(number -> rejectSearchResult(line, Integer.parseInt(number)));
    return line.numbers(0);
  }

  /// Returns the numbers of messages that need not be in the open conversation.
  static List<Long> signed(Values line) {
    if (words(line).anyMatch(References::isBare)) {
      throw new BadLineException("Not done: after a room, write ^ before each number, like ^17.");
    }
    return line.numbers(0);
  }

  /// Returns the arguments that name `message` and repeat its text. A message that is not
  /// acknowledged yet has no number, but is the default one.
  static String withText(TargetMessage message) {
    if (message.unsent().isEmpty()) {
      return "^" + message.seq() + " " + message.text();
    }
    return (message.text().matches("(?s)\\^?\\d.*") ? "^ " : "") + message.text();
  }

  private static Stream<String> words(Values line) {
    return Stream.of(line.get(0).split("\\p{javaWhitespace}+", -1));
  }

  private static boolean isBare(String word) {
    return !word.isEmpty() && !word.startsWith("^");
  }

  private void rejectSearchResult(Values line, int number) {
    String open = conversations.requireOpen();
    Optional<Search.Location> result =
        search.shownResult(number).filter(one -> !one.equals(new Search.Location(open, number)));
    if (result.isPresent()) {
      String where = result.get().conversation();
      throw rejected(
          line,
          "%d may be a result of your last list, or a message's number. For the result, %swrite ^%d. For message %d of %s, write ^%d."
              .formatted(
                  number,
                  where.equals(open) ? "" : "open " + where + " and ",
                  result.get().seq(),
                  number,
                  open,
                  number));
    }
  }

  /// Returns the message of `/edit`.
  Optional<Long> edited(Values line) {
    return beforeText(line, written.hasWrittenTo(conversations.requireOpen()));
  }

  /// Returns the message of `/reply`. A script that only replies may go on with bare numbers.
  Optional<Long> repliedTo(Values line) {
    return beforeText(line, written.hasPostedTo(conversations.requireOpen()));
  }

  /// @param hasDefault whether a script may mean a message of its own, and so give no number
  private Optional<Long> beforeText(Values line, boolean hasDefault) {
    Optional<Long> seq = one(line);
    if (isBare(line.get(0)) && line.get(1).isEmpty()) {
      throw rejected(
          line,
          "The text is missing. If the number is the text, write: /%s ^ %s"
              .formatted(line.command(), line.all()));
    }
    Arguments.check(!line.get(1).isEmpty());
    if (isBare(line.get(0))
        && (!ui.isScript()
            || (hasDefault && !written.contains(conversations.current(), seq.orElseThrow())))) {
      throw rejected(
          line,
          "%1$s may be a message's number, or text.\nFor message %1$s: /%2$s ^%3$s\nAs text: /%2$s ^ %3$s"
              .formatted(line.get(0), line.command(), line.all()));
    }
    return seq;
  }

  /// Returns the messages of `/delete`. A user is asked about several, but a script is not.
  List<Long> deleted(Values line) {
    List<Long> seqs = all(line);
    if (line.get(0).contains("^") && words(line).anyMatch(References::isBare)) {
      throw rejected(
          line,
          "A number without ^ may be a message or the reason. Write ^ before each message's number, and a word in the reason.");
    }
    if (ui.isScript() && seqs.size() > 1 && isBare(line.get(0)) && !line.get(1).isEmpty()) {
      throw rejected(
          line,
          "The reason may start with a number. Write ^ before each message's number, like ^%d."
              .formatted(seqs.getFirst()));
    }
    return seqs;
  }

  private BadLineException rejected(Values line, String why) {
    String typed = "/" + line.command() + " " + line.all();
    return new BadLineException(
        "Not done: %s\n%s%s"
            .formatted(
                ui.isTerminal() ? ConsoleTexts.quoted(typed) : typed,
                why,
                ui.isTerminal() ? "\nPress Up to restore the line." : ""));
  }
}
