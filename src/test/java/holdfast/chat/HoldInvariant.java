package holdfast.chat;

import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.chat.model.Room;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Supplier;

/// The invariant of holds: no command makes anything disappear from a room on hold, or changes it.
public final class HoldInvariant {
  private HoldInvariant() {}

  private record Header(long room, boolean closed, boolean isOnHold, String topic, String title) {}

  /// Runs `apply`, and fails if it has taken something from one of `rooms` that was on hold.
  public static <T> T check(
      ChatState state, Collection<Long> rooms, Command command, Supplier<T> apply) {
    Collection<Long> held =
        rooms.stream()
            .filter(room -> state.isOnHold(ConversationId.room(room)))
            .filter(room -> !(command instanceof Command.SetHold set && set.room() == room))
            .toList();
    Set<Object> lost = content(state, held);
    T result = apply.get();
    lost.removeAll(content(state, held));
    if (!lost.isEmpty()) {
      throw new AssertionError("%s has changed, despite a hold: %s".formatted(command, lost));
    }
    return result;
  }

  /// Returns all that a hold protects in `rooms`.
  public static Set<Object> content(ChatState state, Collection<Long> rooms) {
    Set<Object> content = new HashSet<>();
    for (long id : rooms) {
      ConversationId conversation = ConversationId.room(id);
      Room room = state.room(id).orElseThrow();
      content.add(
          new Header(
              id,
              room.closed(),
              state.isOnHold(conversation),
              room.topic(),
              state.roomOptions(id).title()));
      long last = state.lastSeq(conversation);
      for (long seq = state.expired(conversation).seq() + 1; seq <= last; seq++) {
        Message message = state.messageAt(conversation, seq).orElseThrow();
        content.add(message);
        content.addAll(state.reactions(message.id()));
      }
    }
    return content;
  }
}
