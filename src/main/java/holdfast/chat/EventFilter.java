package holdfast.chat;

import holdfast.chat.model.ConversationId;
import java.util.Map;

/// Selects the events that an account may receive when it catches up after being offline:
/// - the events of its direct conversations
/// - the events of its current rooms, from the time when it last joined each
/// - room changes that concern the account itself
///
/// An account that has left a room receives none of that room's messages, not even those sent while
/// it was a member. The reason is that events carry the current text of a message, which may have
/// been edited after the account left.
///
/// @param joined maps each of the account's rooms to the id of the command by which the account
///   joined it. If the account joined before the first event to be filtered, any id before that
///   event will do
/// @param isExternal whether the account is external now; see [Visibility]
public record EventFilter(long account, Map<Long, Long> joined, boolean isExternal) {
  public EventFilter {
    joined = Map.copyOf(joined);
  }

  public boolean accepts(ChatEvent event) {
    // Joining a room also moves the account's read position, but no `ReadMoved` event should be
    // sent for that. The account must therefore have been a member before this command.
    long id = event instanceof ChatEvent.ReadMoved ? event.id() - 1 : event.id();
    return !(isExternal && Visibility.isHiddenFromExternal(account, event))
        && event.audience().stream().anyMatch(party -> belongsTo(party, id))
        && (!(event instanceof ChatEvent.InConversation in) || accepts(in.conversation(), id));
  }

  private boolean belongsTo(Party party, long id) {
    return party.isRoom()
        ? party.equals(Party.ALL_ACCOUNTS) || isMember(party.id(), id)
        : party.id() == account;
  }

  /// Returns whether the account may receive the events of the command `id` in the conversation.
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
