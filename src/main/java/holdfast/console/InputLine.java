package holdfast.console;

import holdfast.console.Arguments.Words;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/// An input line, and the action that the user confirms by repeating it (see `Chat.confirm`).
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

  /// Returns the line for a hint, or a description if it is too long to quote.
  synchronized String label() {
    return Chat.quoted(suggested).equals(suggested) ? suggested : "the command";
  }

  /// Prevents any confirmation.
  synchronized void abandon() {
    spellings.clear();
  }

  synchronized void awaitConfirmation(Runnable confirmed) {
    action = Optional.of(confirmed);
  }

  synchronized boolean awaitsConfirmation() {
    return action.isPresent();
  }

  /// Returns the action that the line `next` confirms, if any.
  synchronized Optional<Runnable> confirmedBy(String next) {
    return action.filter(_ -> spellings.contains(Words.of(next)));
  }
}
