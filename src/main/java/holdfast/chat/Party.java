package holdfast.chat;

import holdfast.chat.model.ConversationId;
import java.util.List;

/// A receiver of events: an account, or the members of a room.
public record Party(boolean isRoom, long id) {
  /// A pseudo-room that contains all accounts.
  public static final Party ALL_ACCOUNTS = room(0);

  public static Party account(long id) {
    return new Party(false, id);
  }

  public static Party room(long id) {
    return new Party(true, id);
  }

  /// Returns the conversation's room, or its one or two accounts.
  public static List<Party> of(ConversationId conversation) {
    if (conversation.isRoom()) {
      return List.of(room(conversation.roomId()));
    }
    Party low = account(conversation.low());
    return conversation.low() == conversation.high()
        ? List.of(low)
        : List.of(low, account(conversation.high()));
  }
}
