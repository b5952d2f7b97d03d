package holdfast.console;

import java.util.Optional;

/// Asks the user to confirm a command by repeating it as the next line.
final class Questions {
  private final UserInterface ui;

  /// The latest input line. The Up key reads it without the lock.
  private volatile InputLine line = new InputLine("");

  Questions(UserInterface ui) {
    this.ui = ui;
  }

  InputLine line() {
    return line;
  }

  /// Records a new input line. Returns the action that it confirms, if any.
  Optional<Runnable> onLine(String text) {
    Optional<Runnable> confirmed = line.onNextLine(text);
    line = new InputLine(text);
    return confirmed;
  }

  /// Prints `question`, and runs `action` if the line after `asked` repeats it. The repetition is
  /// not interpreted again, so it acts on the target that the question named.
  void confirm(InputLine asked, String question, Runnable action) {
    String keys = ui.isTerminal() ? " (Up, Enter)" : "";
    // A line that was entered before the question appeared cannot confirm it. A repetition may then
    // have another target, so none is suggested.
    ui.info(() ->
        !ui.screen().hasUnreadInput() && asked.awaitConfirmation(action)
            ? "%s\nRepeat %s to confirm%s.".formatted(question, asked.label(), keys)
            : question + "\nNot done: you had moved on before this question appeared.");
  }
}
