package holdfast.console;

import holdfast.console.Arguments.BadLineException;
import holdfast.console.Arguments.UsageException;
import java.util.Optional;

/// Switches to another conversation, and cleans up the one that was open.
record Navigator(
    OpenConversation selection,
    Conversations conversations,
    Outbox outbox,
    Activity activity,
    Pager pager) {
  /// Opens a conversation for an input line (see `OpenConversation.choose`). Responses call
  /// `resolve` or `Pager.show` instead.
  long open(String name) {
    var _ = activity.markRead();
    conversations.get(name);
    String before = selection.name();
    long choice = selection.choose(name);
    if (!name.equals(before)) {
      pager.reset();
      if (!before.isEmpty() && outbox.forgetIfEmpty(before)) {
        selection.onLeft(before);
      }
    }
    return choice;
  }

  /// Opens the conversation that a lookup has found, unless the user has chosen another one.
  void resolve(long choice, String name) {
    selection.resolve(choice, name);
  }

  /// Opens a conversation and prints its newest messages, or the first page of a long backlog.
  void enter(String name) {
    boolean continues = name.equals(selection.name());
    open(name);
    pager.show(name, continues);
  }

  /// Runs an action that opens a conversation. If it rejects its arguments, closes the current
  /// conversation: the user's next line is meant for the one that failed to open.
  void opening(Runnable action) {
    try {
      action.run();
    } catch (BadLineException | UsageException e) {
      open("");
      throw e;
    }
  }

  Optional<String> previous() {
    return selection.previous();
  }
}
