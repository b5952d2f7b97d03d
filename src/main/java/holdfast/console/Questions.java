package holdfast.console;

import java.util.Optional;
import java.util.regex.Pattern;

/// Asks the user to confirm a command with `/yes` as the next line.
final class Questions {
  private static final String TAIL = "(,? +(please|thanks|thank you))?[.!]*";
  private static final Pattern YES =
      Pattern.compile(
          "(?i)(?!/yes\\b)[\\\\/]?(y|ye|yes|yeah|yep|ok|okay|sure|confirm)( +#\\S+)?" + TAIL);
  private static final Pattern NO = Pattern.compile("(?i)/?(n|no|nope|cancel|abort)" + TAIL);

  private final UserInterface ui;
  private final LastSent lastSent;

  /// The latest input line. The Up key reads it without the lock.
  private volatile InputLine line = new InputLine("");

  Questions(UserInterface ui, LastSent lastSent) {
    this.ui = ui;
    this.lastSent = lastSent;
  }

  InputLine line() {
    return line;
  }

  /// Records a new input line. If it answers a question, returns what to do instead of executing
  /// it. Reports a line whose question it abandons.
  Optional<Runnable> onLine(String text) {
    boolean isAnswer = line.hasAsked() && (isYes(text) || isNo(text));
    Optional<String> expected = line.expectedAnswer();
    if (isYes(text) && expected.isPresent()) {
      // The word may be meant for a colleague, so it neither confirms nor closes the question.
      return Optional.of(() -> ui.info("Not sent. " + howToAnswer(expected.get())));
    }
    Optional<Runnable> confirmed = line.onNextLine(text);
    if (confirmed.isEmpty() && line.awaitsConfirmation() && !line.text().equals(text.strip())) {
      // The line is printed in full, because the input history ends with the console.
      ui.info("Not done: " + line.text());
    }
    boolean isCancelled = expected.isPresent();
    line = new InputLine(text);
    if (!isAnswer) {
      return confirmed;
    }
    return Optional.of(() -> {
      if (!isCancelled) {
        ui.info("Not sent, because it may answer the question above: " + text.strip());
      }
    });
  }

  /// Returns true if `text` is a yes other than `/yes`, which must not be posted after a question.
  static boolean isYes(String text) {
    return YES.matcher(text.strip()).matches();
  }

  /// Returns true if `text` is a plain no, which must not be posted after a question.
  static boolean isNo(String text) {
    return NO.matcher(text.strip()).matches();
  }

  private static String howToAnswer(String answer) {
    return "Type " + answer + " to confirm, or no to cancel.";
  }

  /// Returns the error for a `/yes` that confirms nothing.
  static Arguments.BadLineException nothingToConfirm() {
    return new Arguments.BadLineException(
        "Nothing was done: no question is open, or it asked for another answer.");
  }

  /// Reports that the user has not confirmed a large text.
  void onPasteAbandoned(String text) {
    lastSent.onLineFailed();
    ui.info("Not sent (to get it back, press Up until it reappears): " + ConsoleTexts.quoted(text));
  }

  /// Prints `question`, and runs `action` if the line after `asked` is `/yes`.
  void confirm(InputLine asked, String question, Runnable action) {
    confirm(asked, question, "/yes", action);
  }

  /// @param answer the line that confirms, which starts with `/yes`
  void confirm(InputLine asked, String question, String answer, Runnable action) {
    lastSent.onLineFailed();
    // A line that was entered before the question appeared cannot confirm it.
    ui.info(() ->
        !ui.screen().hasUnreadInput() && asked.awaitConfirmation(answer, action)
            ? question + "\n" + howToAnswer(answer)
            : question
                + "\nNot done: you had moved on before this question appeared. You typed: "
                + asked.text());
  }
}
