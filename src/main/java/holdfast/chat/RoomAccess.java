package holdfast.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.Room;
import holdfast.chat.model.RoomRole;
import java.util.Optional;

/// The checks that all rules for rooms share: whether a room is open, who is in it with which role,
/// and who may post.
final class RoomAccess {
  private final ChatState state;

  RoomAccess(ChatState state) {
    this.state = state;
  }

  boolean isGuest(long account) {
    return state.account(account).filter(Account::isGuest).isPresent();
  }

  /// Returns whether `account` may delete these messages although it is not a member of their room.
  /// They must be its own, and it must not have been removed from the room since. A reason would be
  /// new text, which only members may write.
  boolean mayDeleteAfterLeaving(long account, Command.Delete delete) {
    if (state.commandVersion() < Command.VERSION_1_5
        || !delete.conversation().isRoom()
        || delete.forMe()
        || delete.reason().isPresent()) {
      return false;
    }
    long room = delete.conversation().roomId();
    return openRoom(room).isPresent()
        && !state.isBanned(room, account)
        && delete.messages().stream()
            .allMatch(id -> state.messageHeader(id).filter(m -> m.sender() == account).isPresent())
        && delete.messages().stream()
            .min(Long::compare)
            .filter(first -> !state.wasKickedSince(first, room, account))
            .isPresent();
  }

  /// Returns a rejection if `actor` may not send or edit messages in `room`.
  Optional<Outcome> checkPosting(ChatChange change, long actor, long room) {
    Optional<Outcome> rejection = checkAccess(change, actor, room);
    if (rejection.isPresent()) {
      return rejection;
    }
    return switch (state.roomOptions(room).posting()) {
      case MEMBERS -> Optional.empty();
      case MODERATORS ->
          hasRole(actor, room, RoomRole.MODERATOR)
              ? Optional.empty()
              : Optional.of(
                  change.reject(
                      RejectionCode.FORBIDDEN, "this room is read-only: only moderators can post"));
      case NOBODY -> checkNotArchived(change, room);
    };
  }

  /// Returns a rejection if the room is archived.
  Optional<Outcome> checkNotArchived(ChatChange change, long room) {
    return state.roomOptions(room).isArchived()
        ? Optional.of(
            change.reject(RejectionCode.FORBIDDEN, "this room is archived; an owner can reopen it"))
        : Optional.empty();
  }

  /// Returns a rejection if the target `account` does not exist, or if `actor` has no access to
  /// `room`.
  Optional<Outcome> checkAccess(ChatChange change, long actor, long room, long account) {
    if (state.account(account).filter(found -> !found.isDeleted()).isEmpty()) {
      return Optional.of(AccountRules.noSuchUser(change));
    }
    return checkAccess(change, actor, room);
  }

  /// Returns a rejection if `room` is closed or `actor` is not a member.
  Optional<Outcome> checkAccess(ChatChange change, long actor, long room) {
    if (openRoom(room).isEmpty()) {
      return Optional.of(noSuchRoom(change));
    }
    return state.member(room, actor).isPresent()
        ? Optional.empty()
        : Optional.of(notAMember(change));
  }

  Optional<Room> openRoom(long room) {
    return state.room(room).filter(found -> !found.closed());
  }

  boolean hasRole(long actor, long room, RoomRole least) {
    return state.member(room, actor).filter(m -> m.role().compareTo(least) >= 0).isPresent();
  }

  static Outcome noSuchRoom(ChatChange change) {
    return change.reject(RejectionCode.NO_SUCH_ROOM, "that room is closed; check the name");
  }

  static Outcome notAMember(ChatChange change) {
    return change.reject(
        RejectionCode.NOT_A_MEMBER, "you are not a member of that room; join it first");
  }

  static Outcome targetNotAMember(ChatChange change) {
    return change.reject(RejectionCode.NOT_A_MEMBER, "that account is not a member of the room");
  }

  static Outcome noGuests(ChatChange change) {
    return change.reject(
        RejectionCode.FORBIDDEN,
        "guests cannot create private rooms or make a room private; choose a password first");
  }

  static Outcome ownersOnly(ChatChange change) {
    return change.reject(RejectionCode.FORBIDDEN, "only an owner of the room can do that");
  }

  static Outcome moderatorsOnly(ChatChange change) {
    return change.reject(
        RejectionCode.FORBIDDEN, "only a moderator or an owner of the room can do that");
  }
}
