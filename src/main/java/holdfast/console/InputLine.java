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

  /// Stores the action, and the line that confirms it. Returns false if this line was abandoned.
  synchronized boolean awaitConfirmation(String expected, Runnable confirmed) {
    answer = Words.of(expected);
    action = Optional.of(confirmed).filter(_ -> !isAbandoned);
    return action.isPresent();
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
