package holdfast.console;

/// Decides whether `/reply` must ask first, because it may be meant for another conversation.
final class ReplyGuard {
  private static final long NONE = -1;

  private final OpenConversation selection;

  /// The choice of conversation during which a message of another one was last shown.
  private long doubtfulChoice = NONE;

  ReplyGuard(OpenConversation selection) {
    this.selection = selection;
  }

  /// Records that the user was shown a message of the conversation `name` that they may answer.
  void onShown(String name) {
    if (!name.equals(selection.name())) {
      doubtfulChoice = selection.choice();
    }
  }

  /// Records that the user has confirmed a reply in the open conversation.
  void onConfirmed() {
    doubtfulChoice = NONE;
  }

  boolean mustAsk() {
    return doubtfulChoice == selection.choice();
  }
}
