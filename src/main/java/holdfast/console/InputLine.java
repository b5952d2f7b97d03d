package holdfast.console;

import holdfast.console.Arguments.Words;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/// An input line, and the action that the user confirms by repeating it (see [Questions]).
///
/// Only the next line can confirm, so a question that a late response raises for an earlier line
/// has no effect. Thread-safe.
final class InputLine {
  private final Set<Words> spellings = new HashSet<>();
  private Optional<Runnable> action = Optional.empty();

  /// The spelling that the user is told to repeat.
  private String suggested = "";

  InputLine(String text) {
    addSpelling(text);
  }

  /// Accepts `text` as a repetition, too. It spells out an argument that the user has omitted.
  synchronized void addSpelling(String text) {
    spellings.add(Words.of(text));
    suggested = text.strip();
  }

  synchronized String text() {
    return suggested;
  }

  /// Returns the line for a hint, or a description if it is too long to quote.
  synchronized String label() {
    return ConsoleTexts.quoted(suggested).equals(suggested) ? suggested : "the command";
  }

  /// Prevents any confirmation.
  synchronized void abandon() {
    spellings.clear();
  }

  /// Stores the action. Returns false if this line was abandoned.
  synchronized boolean awaitConfirmation(Runnable confirmed) {
    action = Optional.of(confirmed).filter(_ -> !spellings.isEmpty());
    return action.isPresent();
  }

  synchronized boolean awaitsConfirmation() {
    return action.isPresent();
  }

  /// Abandons this line, and returns its action if `next` confirms it.
  synchronized Optional<Runnable> onNextLine(String next) {
    Optional<Runnable> confirmed = action.filter(_ -> spellings.contains(Words.of(next)));
    abandon();
    return confirmed;
  }
}
