package holdfast.chat.model;

import java.util.List;

/// A chat room.
///
/// @param id the id of its CREATE_ROOM
/// @param name with `#`, folded to lower case; available again once the room is closed
/// @param closed whether the last member has left
/// @param pins the seqs of the pinned messages, in the order in which they were pinned
public record Room(
    long id, String name, String topic, boolean isPrivate, boolean closed, List<Long> pins) {
  public Room {
    pins = List.copyOf(pins);
  }

  /// A room without pinned messages.
  public Room(long id, String name, String topic, boolean isPrivate, boolean closed) {
    this(id, name, topic, isPrivate, closed, List.of());
  }

  /// An account that may not be a member of a room.
  ///
  /// @param by the account that banned it
  /// @param time when, in milliseconds since the epoch
  public record RoomBan(long room, long account, long by, long time) {}

  /// A member of a room.
  ///
  /// @param joined the id of the command by which it joined; the lower, the longer it has been a
  ///   member
  public record RoomMember(long room, long account, RoomRole role, long joined) {}
}
