package holdfast.console;

import java.util.Optional;

/// The conversation that input lines go to.
///
/// Only the user chooses it. A response or an event can complete the latest choice, or close the
/// chosen conversation. It never opens another one, so it cannot override a later choice or
/// redirect a half-typed line, whether or not the console can see that line.
///
/// Choices are numbered. A request records `choice()` when it is made, and its response passes that
/// number back. Thread-safe.
final class OpenConversation {
  /// The chosen conversation. Empty if there is none, it is being looked up, or it failed to open.
  private String chosen = "";

  /// Whether the user has left the chosen conversation, or was removed from it.
  private boolean isLeft;

  private long choice;
  private String previous = "";

  /// Returns the open conversation, or an empty string if none is open.
  synchronized String name() {
    return isLeft ? "" : chosen;
  }

  /// Returns the conversation that was open before this one.
  synchronized Optional<String> previous() {
    return Optional.of(previous).filter(name -> !name.isEmpty() && !name.equals(chosen));
  }

  /// Returns the number of the latest choice.
  synchronized long choice() {
    return choice;
  }

  /// Returns true if `name` is the latest choice, and that choice came after `earlier`.
  synchronized boolean isChosenSince(long earlier, String name) {
    return choice > earlier && chosen.equals(name);
  }

  /// Returns true if a leading `@NAME` or `#ROOM` selects the line's recipient. In a line that may
  /// be meant for a chosen conversation, it is only a mention, even if that conversation is closed.
  synchronized boolean acceptsRecipient() {
    return choice == 0;
  }

  /// Opens a conversation for an input line, and returns the number of this choice.
  ///
  /// @param name an empty string if the name is invalid, or `resolve` will supply it
  synchronized long choose(String name) {
    if (!name().isEmpty() && !name().equals(name)) {
      previous = name();
    }
    chosen = name;
    isLeft = false;
    return ++choice;
  }

  /// Completes the choice `pending` with the result of its lookup, unless there is a later choice.
  synchronized void resolve(long pending, String name) {
    if (pending == choice) {
      chosen = name;
    }
  }

  /// Closes a conversation that could not be opened, unless it was chosen again after `failed`.
  synchronized void onFailed(long failed, String name) {
    if (failed == choice && chosen.equals(name)) {
      chosen = "";
    }
  }

  /// Closes a conversation that the user no longer has.
  synchronized void onLeft(String name) {
    isLeft |= chosen.equals(name);
    previous = previous.equals(name) ? "" : previous;
  }

  /// Follows a conversation to its new name.
  synchronized void onRenamed(String old, String name) {
    chosen = chosen.equals(old) ? name : chosen;
    previous = previous.equals(old) ? name : previous;
  }

  /// Reopens the chosen room. The event that closed it may have been older than the choice.
  synchronized void onJoined(String room) {
    isLeft &= !chosen.equals(room);
  }
}
