package holdfast.chat;

import holdfast.chat.ChatEvent.RoomChange;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;

/// The context of the command that is being applied: its id, its time, and the events that it has
/// emitted so far.
final class ChatChange {
  private final long id;
  private final long time;
  private final List<ChatEvent> events = new ArrayList<>();
  private boolean hasEffect = true;

  ChatChange(long id, long time) {
    this.id = id;
    this.time = time;
  }

  long id() {
    return id;
  }

  long time() {
    return time;
  }

  List<ChatEvent> events() {
    return events;
  }

  /// Returns the accounts that the command has made members of a room so far.
  List<Long> arrivals() {
    List<Long> accounts = new ArrayList<>();
    for (ChatEvent event : events) {
      if (event instanceof ChatEvent.RoomChanged changed && changed.change().isArrival()) {
        accounts.add(changed.account());
      }
    }
    return accounts;
  }

  /// Creates an event with `factory`, and emits it. `factory` receives the event's part number,
  /// which is its position among the events of this command.
  <E extends ChatEvent> E emit(IntFunction<E> factory) {
    E event = factory.apply(events.size());
    events.add(event);
    return event;
  }

  /// Emits the change of a room, and stores it for the clients that catch up later.
  void emitRoomChange(
      ChatState state, long room, RoomChange what, long account, long by, RoomChangeDetail detail) {
    state.addRoomEvent(
        emit(part -> new ChatEvent.RoomChanged(id, part, room, what, account, by, detail, time)));
  }

  void emitRoomChange(ChatState state, long room, RoomChange what, long account, long by) {
    emitRoomChange(state, room, what, account, by, new RoomChangeDetail.None());
  }

  Outcome done() {
    return new Outcome.Done(id);
  }

  /// Returns success for a command that changed nothing because the state was already as requested.
  /// The audit log omits such a command.
  Outcome doneWithoutEffect() {
    hasEffect = false;
    return done();
  }

  boolean hasEffect() {
    return hasEffect;
  }

  Outcome reject(RejectionCode code, String message) {
    return new Outcome.Rejected(id, code, message);
  }
}
