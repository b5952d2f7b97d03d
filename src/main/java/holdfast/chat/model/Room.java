package holdfast.chat.model;

import java.util.List;

/// A chat room.
///
/// @param id the id of the command that created it
/// @param name in lower case, including `#`; it can be reused once the room is closed
/// @param closed whether it was deleted, or lost its last member and had nothing to keep
/// @param pins the seqs of the pinned messages, in the order in which they were pinned
public record Room(
    long id, String name, String topic, boolean isPrivate, boolean closed, List<Long> pins) {
  /// The name of the room that new accounts join.
  public static final String GENERAL = "#general";

  /// The error message for a change that a hold forbids. See `HoldRules`.
  public static final String ON_HOLD =
      "the room is on hold: nothing in it can be deleted or edited until an operator lifts the hold";

  public Room {
    pins = List.copyOf(pins);
  }

  /// Creates a room without pinned messages.
  public Room(long id, String name, String topic, boolean isPrivate, boolean closed) {
    this(id, name, topic, isPrivate, closed, List.of());
  }

  /// Returns whether an import may fill this room: it is a public `#general` that has never had a
  /// message, and is not archived.
  public boolean isVacant(RoomOptions options, long lastSeq) {
    return name.equals(GENERAL) && !isPrivate && !options.isArchived() && lastSeq == 0;
  }

  /// The ban of an account from a room.
  ///
  /// @param by the account that imposed the ban
  /// @param time when it was imposed, in ms since the epoch
  public record RoomBan(long room, long account, long by, long time) {}

  /// The last registered member who left a room, with the role that they had. See `KeeperRules`.
  public record Keeper(long account, RoomRole role) {}

  /// A member of a room.
  ///
  /// @param joined the id of the command by which it joined, which orders members by seniority
  public record RoomMember(long room, long account, RoomRole role, long joined) {}
}
