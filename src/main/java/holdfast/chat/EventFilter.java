package holdfast.chat;

import holdfast.chat.model.ConversationId;
import java.util.Map;

/// Decides which missed events an account gets, by what it may see now: those of its direct
/// conversations, those of the rooms that it is in, since it last joined, and the changes of rooms
/// that concern the account itself. Events carry the present texts of messages, so an account that
/// has left a room, or was removed, must get nothing more of it.
///
/// @param joined the account's rooms, each with the id of the command by which it joined. A join
///   before the first event in question may be any earlier id.
public record EventFilter(long account, Map<Long, Long> joined) {
  public EventFilter {
    joined = Map.copyOf(joined);
  }

  public boolean accepts(ChatEvent event) {
    return switch (event) {
      case ChatEvent.MessageSent m -> accepts(m.conversation(), m.id());
      case ChatEvent.FilesRemoved e -> accepts(e.conversation(), e.id());
      case ChatEvent.MessageEdited e -> accepts(e.conversation(), e.id());
      case ChatEvent.MessagesDeleted d ->
          (!d.hidden() || d.account() == account) && accepts(d.conversation(), d.id());
      case ChatEvent.Reacted r -> accepts(r.conversation(), r.id());
      // Joining also moves the read position, but is reported as joining only.
      case ChatEvent.ReadMoved r ->
          r.conversation().isRoom()
              ? r.account() == account && isMember(r.conversation().roomId(), r.id() - 1)
              : r.conversation().isDirectOf(account);
      case ChatEvent.RoomChanged c -> c.account() == account || isMember(c.room(), c.id());
      case ChatEvent.Announced _ -> true;
      case ChatEvent.TokensRevoked t -> t.account() == account;
    };
  }

  /// Whether the account gets what the command `id` did in the conversation.
  public boolean accepts(ConversationId conversation, long id) {
    return conversation.isRoom()
        ? isMember(conversation.roomId(), id)
        : conversation.isDirectOf(account);
  }

  private boolean isMember(long room, long id) {
    Long since = joined.get(room);
    return since != null && id >= since;
  }
}
