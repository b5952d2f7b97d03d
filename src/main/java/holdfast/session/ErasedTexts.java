package holdfast.session;

import holdfast.chat.ChatEvent;
import holdfast.chat.ChatEvent.RoomChange;
import holdfast.chat.ChatState;
import holdfast.chat.model.Account;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.ErasedName;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Removes deleted and replaced text from the events that a resuming client gets from memory. The
/// result is what `MissedEventsScan` would read from the database.
final class ErasedTexts {
  private final ChatState state;

  // What the later events have done.
  private final Map<Long, ChatEvent.MessageEdited> lastEdits = new HashMap<>();
  private final Set<Long> deleted = new HashSet<>();
  private final Map<ConversationId, Long> expired = new HashMap<>();
  private final Set<RoomText> replaced = new HashSet<>();
  private final Set<String> renamed = new HashSet<>();

  /// The topic or the title of a room.
  private record RoomText(long room, RoomChange change) {}

  private ErasedTexts(ChatState state) {
    this.state = state;
  }

  /// Returns `missed` with the current message text in each edit. Omits the edits of deleted
  /// messages, all events about expired messages, replaced topics and titles, and erased
  /// announcements. `MessageSent` events need no change, because `RecentEvents.revise` updates
  /// them.
  ///
  /// @param missed the events up to the last applied command, oldest first
  static List<ChatEvent> removeFrom(List<ChatEvent> missed, ChatState state) {
    ErasedTexts erased = new ErasedTexts(state);
    List<ChatEvent> newestFirst = new ArrayList<>();
    missed.reversed().forEach(event -> erased.current(event).ifPresent(newestFirst::add));
    return newestFirst.reversed();
  }

  /// Returns what remains of `event`. All later events must have been passed already.
  private Optional<ChatEvent> current(ChatEvent event) {
    if (event instanceof ChatEvent.AboutMessage about
        && about.seq() <= expired.getOrDefault(about.conversation(), 0L)) {
      return Optional.empty();
    }
    return switch (event) {
      case ChatEvent.MessageEdited e -> {
        ChatEvent.MessageEdited last = lastEdits.computeIfAbsent(e.message(), _ -> e);
        yield keptIf(!deleted.contains(e.message()), e.withText(last.text(), last.edited()));
      }
      case ChatEvent.MessagesDeleted d when !d.hidden() -> {
        deleted.addAll(d.messages());
        yield Optional.of(d);
      }
      case ChatEvent.Expired e -> keptIf(expired.putIfAbsent(e.conversation(), e.seq()) == null, e);
      case ChatEvent.RoomChanged c -> keptIf(!c.change().replacesText() || isCurrent(c), c);
      case ChatEvent.Announced a -> keptIf(!state.isAnnouncementErased(a.id()), a);
      case ChatEvent.Renamed r when isErased(r.account()) -> {
        // The newest rename is the erasure. It tells clients to drop the names that they hold.
        String name = ErasedName.of(r.account());
        yield keptIf(
            renamed.add(name), new ChatEvent.Renamed(r.id(), r.part(), r.account(), 0, name));
      }
      case ChatEvent.Renamed r -> keptIf(isAlias(r) && renamed.add(r.oldName()), r);
      case ChatEvent _ -> Optional.of(event);
    };
  }

  private boolean isErased(long account) {
    return state.account(account).filter(Account::isErased).isPresent();
  }

  private boolean isAlias(ChatEvent.Renamed event) {
    return (event.room() == 0
            ? state.accountAliases(event.account())
            : state.roomAliases(event.room()))
        .contains(event.oldName());
  }

  private static Optional<ChatEvent> keptIf(boolean isKept, ChatEvent event) {
    return isKept ? Optional.of(event) : Optional.empty();
  }

  /// Returns whether the event has set the room's current topic or title. The state is consulted
  /// too, because a former member's events lack those that came after leaving.
  private boolean isCurrent(ChatEvent.RoomChanged event) {
    return replaced.add(new RoomText(event.room(), event.change()))
        && state
            .room(event.room())
            .filter(room -> !room.closed())
            .map(room -> event.withTextOf(room, state.roomOptions(room.id())))
            .equals(Optional.of(event));
  }
}
