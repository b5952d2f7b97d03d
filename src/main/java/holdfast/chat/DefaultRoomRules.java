package holdfast.chat;

import static java.util.stream.Collectors.joining;

import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.Room;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The rules for changing the list of [DefaultRooms].
final class DefaultRoomRules {
  private final ChatState state;
  private final DefaultRooms defaults;

  DefaultRoomRules(ChatState state) {
    this.state = state;
    this.defaults = new DefaultRooms(state);
  }

  /// Adds a room to the list, or removes it. The first choice starts from the rooms that new
  /// accounts have joined so far, so `#general` stays until it is removed.
  Outcome set(ChatChange change, Command.SetDefaultRoom set) {
    Optional<Room> room = new RoomAccess(state).openRoom(set.room());
    if (room.isEmpty()) {
      return RoomAccess.noSuchRoom(change);
    }
    List<Long> rooms = new ArrayList<>(defaults.current());
    if (rooms.contains(set.room()) != set.remove()) {
      return change.doneWithoutEffect();
    }
    if (set.remove()) {
      rooms.removeIf(id -> id == set.room());
    } else if (room.get().isPrivate()) {
      return change.reject(RejectionCode.BAD_REQUEST, "only a public room can be a default room");
    } else if (rooms.size() < DefaultRooms.ROOMS_MAX) {
      rooms.add(set.room());
    } else {
      return change.reject(
          RejectionCode.LIMIT,
          "there are "
              + DefaultRooms.ROOMS_MAX
              + " default rooms, which is the limit; remove one first");
    }
    store(rooms);
    return change.done();
  }

  /// Removes a room from the list, so that it does not return there if it becomes public again.
  void onPrivate(long room) {
    defaults.chosen().ifPresent(rooms -> store(rooms.stream().filter(id -> id != room).toList()));
  }

  /// Gives the place of the room `old` to the room that replaces it.
  void onReplaced(long old, long room) {
    defaults
        .chosen()
        .ifPresent(rooms -> store(rooms.stream().map(id -> id == old ? room : id).toList()));
  }

  private void store(List<Long> rooms) {
    state.setPreference(
        0, DefaultRooms.PREFERENCE, rooms.stream().map(String::valueOf).collect(joining(" ")));
  }
}
