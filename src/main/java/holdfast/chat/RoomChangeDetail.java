package holdfast.chat;

import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.RoomRole;

/// The additional data of a [ChatEvent.RoomChanged]. The comment on each variant lists the kinds of
/// change for which it is used.
public sealed interface RoomChangeDetail {
  /// Returns whether the change has brought an external account into the room.
  default boolean bringsExternal() {
    return this instanceof External
        || (this instanceof Added added && added.isExternal())
        || (this instanceof NewMembers members && members.hasExternal());
  }

  /// Returns whether the command has an event like this for each of many members. The others do not
  /// get it, because their number would grow with the square of the room's size.
  default boolean isForMemberOnly() {
    return this instanceof RoomDeleted || (this instanceof Added added && added.inBulk());
  }

  /// The change has no additional data.
  record None() implements RoomChangeDetail {}

  /// For `JOINED`: the new member is external.
  record External() implements RoomChangeDetail {}

  /// For `JOINED`: an owner, an administrator or an operator added the member.
  ///
  /// @param inBulk whether only the member itself gets the event. The room then gets `ADDED`
  record Added(boolean isExternal, boolean inBulk) implements RoomChangeDetail {}

  /// For `ADDED`: the number of new members, and whether any of them is external.
  record NewMembers(int count, boolean hasExternal) implements RoomChangeDetail {}

  /// For `ROLE`: the member's new role.
  record NewRole(RoomRole role) implements RoomChangeDetail {}

  /// For `TOPIC`: the new topic, which may be empty.
  record NewTopic(String topic) implements RoomChangeDetail {}

  /// For `TITLE`: the new title, which may be empty.
  record NewTitle(String title) implements RoomChangeDetail {}

  /// For `POSTING`: who may post from now on.
  record NewPosting(RoomOptions.Posting posting) implements RoomChangeDetail {}

  /// For `PINNED` and `UNPINNED`: the seq of the message.
  record PinnedMessage(long seq) implements RoomChangeDetail {}

  /// For `LEFT` and `KICKED`: the reason that the user gave.
  record Reason(String text) implements RoomChangeDetail {}

  /// For `KICKED`: the member was also banned.
  record Banned() implements RoomChangeDetail {}

  /// For `LEFT`: the member left because its account was deleted.
  record AccountDeleted() implements RoomChangeDetail {}

  /// For `LEFT` and `KICKED`: the room was deleted. Only the member itself gets the event.
  record RoomDeleted() implements RoomChangeDetail {}
}
