package holdfast.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Room.Keeper;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomRole;
import java.util.Optional;

/// The rules by which a room outlives its members, from command version 5 on. Before that, a room
/// closes when its last member leaves.
///
/// The last registered member who leaves becomes the room's [Keeper]. Any other account that joins
/// a room without an owner is a plain member, because it could otherwise delete the history.
final class KeeperRules {
  private final ChatState state;
  private final RoomOwnership ownership;

  KeeperRules(ChatState state) {
    this.state = state;
    this.ownership = RoomOwnership.of(state);
  }

  private boolean isInEffect() {
    return state.commandVersion() >= Command.VERSION_1_5;
  }

  void onCreated(long room, long creator) {
    if (isInEffect() && isGuest(creator)) {
      state.setGuestsOnly(room, true);
    }
  }

  /// Call it for every member who goes, whether willingly or not.
  void onRemoved(RoomMember member) {
    if (isInEffect() && state.isGuestsOnly(member.room()) && !isGuest(member.account())) {
      state.setGuestsOnly(member.room(), false);
    }
  }

  /// Makes a member who has left the keeper, if no owner remains, and no registered member who
  /// could inherit the room. Call it before a successor is promoted.
  void onLeft(RoomMember leaver) {
    long room = leaver.room();
    if (!isInEffect()
        || isGuest(leaver.account())
        || ownership.hasOwner(room)
        || ownership
            .nextInLine(room, leaver.account())
            .filter(m -> !isGuest(m.account()))
            .isPresent()) {
      return;
    }
    if (state.keeper(room).map(old -> displaces(leaver, old)).orElse(true)) {
      state.setKeeper(room, Optional.of(new Keeper(leaver.account(), leaver.role())));
    }
  }

  /// A visitor of a public room does not displace a keeper with a higher role. An account that
  /// could not have inherited the room displaces no keeper, unless it was the room's owner.
  private boolean displaces(RoomMember leaver, Keeper old) {
    Account account = state.account(leaver.account()).orElseThrow();
    if (ownership.isCurrent() && !RoomOwnership.mayInherit(account)) {
      return leaver.role() == RoomRole.OWNER && !account.isDisabled();
    }
    return state.room(leaver.room()).orElseThrow().isPrivate()
        || old.role().compareTo(leaver.role()) <= 0;
  }

  /// Forgets the keeper of a room whose last owner has been disabled. That keeper left before this
  /// owner's time, and must not get back in because the owner no longer counts.
  void onOwnerDisabled(RoomMember owner) {
    if (isInEffect() && !isGuest(owner.account()) && state.keeper(owner.room()).isPresent()) {
      state.setKeeper(owner.room(), Optional.empty());
    }
  }

  /// Returns whether a room without members stays open for the sake of its messages.
  boolean keeps(long room) {
    return isInEffect()
        && state.lastSeq(ConversationId.room(room)) > 0
        && !state.isGuestsOnly(room);
  }

  /// Returns the role that `account` gets back, if it is the keeper and the room has no owner. An
  /// external account owns no room.
  Optional<RoomRole> roleOnReturn(long room, long account) {
    return keeperIf(room, account)
        .filter(_ -> !ownership.hasOwner(room))
        .map(Keeper::role)
        .map(role ->
            role == RoomRole.OWNER && new Visibility(state).isExternal(account)
                ? RoomRole.MEMBER
                : role);
  }

  void onJoined(long room, long account) {
    keeperIf(room, account).ifPresent(_ -> state.setKeeper(room, Optional.empty()));
  }

  private Optional<Keeper> keeperIf(long room, long account) {
    return isInEffect()
        ? state.keeper(room).filter(keeper -> keeper.account() == account)
        : Optional.empty();
  }

  private boolean isGuest(long account) {
    return state.account(account).filter(Account::isGuest).isPresent();
  }
}
