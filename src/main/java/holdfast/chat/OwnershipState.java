package holdfast.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Room;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.RoomRole;
import holdfast.chat.model.Webhook;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/// The reads from which [RoomOwnership] and [HandOver] decide. They are a part of [ChatState] that
/// other threads can provide, too, so that a preview runs the same code as the command.
public interface OwnershipState {
  /// Returns the newest command version supported by all cluster members. It is initially 1.
  int commandVersion();

  Optional<Account> account(long id);

  /// Returns the bots for which `account` is responsible, in ascending order. Omits deleted ones.
  /// Requires command version 6.
  List<Long> botsOf(long account);

  /// Returns the bots whose password ends with the role of this administrator, in ascending order.
  /// Requires command version 6.
  List<Long> botsWithPasswordFrom(long administrator);

  Optional<Room> room(long id);

  /// Returns the room's title, and who may post in it. Called for every message.
  RoomOptions roomOptions(long room);

  /// Returns whether the conversation is a room on hold, in which nothing may be deleted or edited.
  /// It is false before command version 6.
  boolean isOnHold(ConversationId conversation);

  /// Returns the last registered member who left the room. Requires command version 5.
  Optional<Room.Keeper> keeper(long room);

  Optional<RoomMember> member(long room, long account);

  int memberCount(long room);

  /// Returns the rooms that `account` is in, in ascending order.
  List<Long> roomsOf(long account);

  /// Returns whether `account` is banned from the room.
  boolean isBanned(long room, long account);

  /// Returns the webhooks of a room, ordered by digest.
  List<Webhook> webhooks(long room);

  /// Returns the open rooms whose [#keeper] is `account`, in ascending order.
  List<Long> roomsKeptBy(long account);

  /// Returns the longest-standing member with this role that `filter` accepts. Members who joined
  /// together are ordered by account id.
  Optional<RoomMember> firstMember(long room, RoomRole role, Predicate<RoomMember> filter);

  /// Returns the member other than `leaving` who inherits the room before command version 6: the
  /// longest-standing one of the highest role, and a guest only if all candidates are guests.
  Optional<RoomMember> successor(long room, long leaving);
}
