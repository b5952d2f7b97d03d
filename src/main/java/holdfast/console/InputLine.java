package holdfast.console;

import holdfast.api.NameSyntax;
import holdfast.console.Arguments.Words;
import java.util.Optional;

/// An input line, and the action that the user confirms with `/yes` (see [Questions]).
///
/// Only the next line can confirm, so a question that a late response raises for an earlier line
/// has no effect. Thread-safe.
final class InputLine {
  private final String text;
  private Optional<Runnable> action = Optional.empty();
  private Words answer = Words.of("");
  private boolean isAbandoned;
  private boolean hasAsked;

  InputLine(String text) {
    this.text = text.strip();
  }

  String text() {
    return text;
  }

  /// Prevents any confirmation.
  synchronized void abandon() {
    isAbandoned = true;
  }

  synchronized boolean isAbandoned() {
    return isAbandoned;
  }

  /// Stores the action, and the line that confirms it. Returns false if this line was abandoned.
  synchronized boolean awaitConfirmation(String expected, Runnable confirmed) {
    hasAsked = true;
    answer = Words.of(expected);
    action = Optional.of(confirmed).filter(_ -> !isAbandoned);
    return action.isPresent();
  }

  /// Returns true if this line has raised a question, even one that can no longer be confirmed.
  synchronized boolean hasAsked() {
    return hasAsked;
  }

  /// Returns the line that would confirm the question, if it is still open.
  synchronized Optional<String> expectedAnswer() {
    return action
        .filter(_ -> !isAbandoned)
        .map(_ -> (answer.first() + " " + answer.rest()).strip());
  }

  synchronized boolean awaitsConfirmation() {
    return action.isPresent();
  }

  /// Abandons this line, and returns its action if `next` confirms it.
  synchronized Optional<Runnable> onNextLine(String next) {
    Optional<Runnable> confirmed =
        action.filter(_ -> !isAbandoned && Words.of(NameSyntax.fold(next.strip())).equals(answer));
    abandon();
    return confirmed;
  }
}
