package holdfast.console;

/// Decides whether `/reply` must ask first, because it may be meant for another conversation.
final class ReplyGuard {
  private static final long NONE = -1;

  private final OpenConversation selection;

  /// The choice of conversation during which a message of another one was last shown.
  private long doubtfulChoice = NONE;

  /// The conversation whose message numbers were shown last, or an empty string.
  private String numbered = "";

  ReplyGuard(OpenConversation selection) {
    this.selection = selection;
  }

  /// Records that the user was shown a message of the conversation `name` that they may answer.
  void onShown(String name) {
    if (!name.equals(selection.name())) {
      doubtfulChoice = selection.choice();
    }
  }

  /// Records that messages of the conversation `name` were shown with numbers.
  void onNumbersShown(String name) {
    numbered = name;
  }

  /// Records that the user has confirmed a reply in the open conversation.
  void onConfirmed() {
    doubtfulChoice = NONE;
    numbered = "";
  }

  /// @param hasNumber whether the command names its message
  boolean mustAsk(boolean hasNumber) {
    return doubtfulChoice == selection.choice()
        && (!hasNumber || !(numbered.isEmpty() || numbered.equals(selection.name())));
  }
}
