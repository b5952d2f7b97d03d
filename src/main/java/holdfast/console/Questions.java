package holdfast.console;

import java.util.Optional;

/// Asks the user to confirm a command with `/yes` as the next line.
final class Questions {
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

  /// Records a new input line. Returns the action that it confirms, if any, or else reports the
  /// abandoned line.
  Optional<Runnable> onLine(String text) {
    Optional<Runnable> confirmed = line.onNextLine(text);
    if (confirmed.isEmpty() && line.awaitsConfirmation() && !line.text().equals(text.strip())) {
      // The line is printed in full, because the input history ends with the console.
      ui.info("Not done: " + line.text());
    }
    line = new InputLine(text);
    return confirmed;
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
            ? question + "\nType " + answer + " to confirm."
            : question
                + "\nNot done: you had moved on before this question appeared. You typed: "
                + asked.text());
  }
}
