package holdfast.console;

import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.SequencedSet;

/// Decides whether `/reply` must ask first, because it may be meant for another conversation.
///
/// It asks once a message of another conversation was shown, unless its number is one that the user
/// knows. Any other number may be the start of the text, as in `/reply 5 pm`.
final class ReplyGuard {
  /// Maximum number of remembered message numbers. The least recently used is evicted.
  private static final int NUMBERS_MAX = 1_000;

  private static final long NONE = -1;

  private record Numbered(String conversation, long seq) {}

  private final OpenConversation selection;

  /// The numbers that the user was shown or has replied to, since numbered messages of another
  /// conversation were last shown.
  private final SequencedSet<Numbered> known = new LinkedHashSet<>();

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

  /// Records that messages of the conversation `name` were shown with numbers of any kind.
  void onNumbersShown(String name) {
    known.removeIf(one -> !one.conversation().equals(name));
  }

  /// Records that the user knows the number of a message.
  void learn(String name, long seq) {
    known.addLast(new Numbered(name, seq));
    if (known.size() > NUMBERS_MAX) {
      known.removeFirst();
    }
  }

  /// Forgets the numbers of a conversation, which may now belong to other messages.
  void forget(String name) {
    known.removeIf(one -> one.conversation().equals(name));
  }

  /// @param number the message number in the command, if any
  boolean mustAsk(Optional<Long> number) {
    return doubtfulChoice == selection.choice()
        && number.filter(seq -> known.contains(new Numbered(selection.name(), seq))).isEmpty();
  }
}
