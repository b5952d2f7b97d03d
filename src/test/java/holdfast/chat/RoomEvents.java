package holdfast.chat;

import holdfast.chat.ChatEvent.RoomChange;

/// Creates room events for tests.
public final class RoomEvents {
  private RoomEvents() {}

  /// Returns a room change that has no detail and the time 0.
  public static ChatEvent.RoomChanged changed(
      long id, int part, long room, RoomChange change, long account, long by) {
    return changed(id, part, room, change, account, by, new RoomChangeDetail.None());
  }

  public static ChatEvent.RoomChanged changed(
      long id,
      int part,
      long room,
      RoomChange change,
      long account,
      long by,
      RoomChangeDetail detail) {
    return new ChatEvent.RoomChanged(id, part, room, change, account, by, detail, 0);
  }
}
