package holdfast.console;

import java.util.Optional;

/// Asks the user to confirm a command by repeating it as the next line.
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
    if (confirmed.isEmpty() && line.awaitsConfirmation()) {
      // The line is printed in full, because the input history ends with the console.
      String how = ui.isTerminal() ? "press Up until it reappears, or copy it" : "copy it";
      ui.info("Not done (to get it back, %s): %s".formatted(how, line.text()));
    }
    line = new InputLine(text);
    return confirmed;
  }

  /// Reports that the user has not confirmed a large text.
  void onPasteAbandoned(String text) {
    lastSent.onLineFailed();
    ui.info("Not sent (to get it back, press Up until it reappears): " + ConsoleTexts.quoted(text));
  }

  /// Prints `question`, and runs `action` if the line after `asked` repeats it. The repetition is
  /// not interpreted again, so it acts on the target that the question named.
  void confirm(InputLine asked, String question, Runnable action) {
    lastSent.onLineFailed();
    String keys = ui.isTerminal() ? " (Up, Enter)" : "";
    // A line that was entered before the question appeared cannot confirm it. A repetition may then
    // have another target, so none is suggested.
    ui.info(() ->
        !ui.screen().hasUnreadInput() && asked.awaitConfirmation(action)
            ? "%s\nRepeat %s to confirm%s.".formatted(question, asked.label(), keys)
            : question
                + "\nNot done: you had moved on before this question appeared. You typed: "
                + asked.text());
  }
}
