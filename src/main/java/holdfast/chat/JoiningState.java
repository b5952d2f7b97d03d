package holdfast.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.Room;
import holdfast.chat.model.Room.RoomMember;
import java.util.List;
import java.util.Optional;

/// The reads from which [Additions] and [DefaultRooms] decide. Like [OwnershipState], they are a
/// part of [ChatState] that other threads can provide, too.
public interface JoiningState {
  int commandVersion();

  Optional<Account> account(long id);

  /// Returns the oldest account that has a password.
  Optional<Long> firstAccount();

  boolean isAdministrator(long account);

  /// Returns whether `account` has blocked the account `blocked`. Called for every direct message.
  boolean isBlocked(long account, long blocked);

  Optional<String> preference(long account, String name);

  Optional<Room> room(long id);

  /// Returns the open room with this name or alias, which includes `#`.
  Optional<Room> roomNamed(String name);

  /// Returns the account that created the room, or empty if an import did.
  Optional<Long> creatorOf(long room);

  /// Returns the room's owners, including disabled ones, in ascending order.
  List<Long> owners(long room);

  Optional<RoomMember> member(long room, long account);

  int memberCount(long room);

  boolean isBanned(long room, long account);

  /// Returns the number of rooms that `account` is in.
  int roomCount(long account);
}
