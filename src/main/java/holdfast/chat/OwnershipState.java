package holdfast.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomRole;
import java.util.Optional;
import java.util.function.Predicate;

/// The reads from which [RoomOwnership] decides. They are a part of [ChatState] that other threads
/// can provide, too, so that a preview runs the same code as the command.
public interface OwnershipState {
  /// Returns the newest command version supported by all cluster members. It is initially 1.
  int commandVersion();

  Optional<Account> account(long id);

  /// Returns the longest-standing member with this role that `filter` accepts. Members who joined
  /// together are ordered by account id.
  Optional<RoomMember> firstMember(long room, RoomRole role, Predicate<RoomMember> filter);

  /// Returns the member other than `leaving` who inherits the room before command version 6: the
  /// longest-standing one of the highest role, and a guest only if all candidates are guests.
  Optional<RoomMember> successor(long room, long leaving);
}
