package holdfast.chat;

import holdfast.chat.ChatEvent.RoomChange;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Preferences;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.Room;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.RoomRole;
import java.util.List;
import java.util.Optional;

/// The rules for joining and leaving rooms, and for the members' roles.
final class RoomMemberRules {
  /// The maximum number of rooms that a guest may be in.
  static final int GUEST_ROOMS_MAX = 100;

  private final ChatState state;
  private final ChatLimits limits;
  private final CredentialRules credentials;
  private final RoomAccess access;
  private final KeeperRules keepers;
  private final RoomOwnership ownership;

  RoomMemberRules(ChatState state, ChatLimits limits, CredentialRules credentials) {
    this.state = state;
    this.limits = limits;
    this.credentials = credentials;
    this.access = new RoomAccess(state);
    this.keepers = new KeeperRules(state);
    this.ownership = RoomOwnership.of(state);
  }

  /// Adds an account to a room, and consumes its invitation if it has one.
  Outcome join(ChatChange change, long account, long roomId) {
    Optional<Room> room = access.openRoom(roomId);
    if (room.isEmpty()) {
      return RoomAccess.noSuchRoom(change);
    }
    if (state.member(roomId, account).isPresent()) {
      return change.done();
    }
    if (state.isBanned(roomId, account)) {
      return banned(change, room.get());
    }
    if (!new Visibility(state).isPublicFor(account, room.get())
        && !state.isInvited(roomId, account)
        && keepers.roleOnReturn(roomId, account).isEmpty()) {
      return change.reject(
          RejectionCode.FORBIDDEN, room.get().name() + " is private; ask to be invited");
    }
    return enter(change, account, roomId);
  }

  /// Adds an account whose permission to join has already been checked, for example through an
  /// invite code.
  Outcome enter(ChatChange change, long account, long roomId) {
    Optional<Outcome> rejection = checkEntry(change, account, roomId);
    if (rejection.isPresent()) {
      return rejection.get();
    }
    add(change, account, roomId);
    return change.done();
  }

  /// Adds a member.
  void add(ChatChange change, long account, long roomId) {
    RoomChangeDetail detail =
        new Visibility(state).isExternal(account)
            ? new RoomChangeDetail.External()
            : new RoomChangeDetail.None();
    add(change, account, roomId, account, detail);
  }

  /// Adds a member. Every way into an existing room ends here.
  void add(ChatChange change, long account, long roomId, long by, RoomChangeDetail detail) {
    if (state.isInvited(roomId, account)) {
      state.removeInvitation(roomId, account);
    }
    RoomRole role = keepers.roleOnReturn(roomId, account).orElse(RoomRole.MEMBER);
    RoomMember member = new RoomMember(roomId, account, RoomRole.MEMBER, change.id());
    state.addMember(member);
    keepers.onJoined(roomId, account);
    markHistoryRead(change, account, roomId);
    change.emitRoomChange(state, roomId, RoomChange.JOINED, account, by, detail);
    if (role != member.role()) {
      giveRole(change, member, role, account);
    }
  }

  /// Makes sure that what was written before the account joined is not unread.
  ///
  /// Before command version 6, this takes a read mark. A command can store only one, so it covers
  /// only the first room that the command adds the account to.
  private void markHistoryRead(ChatChange change, long account, long room) {
    ConversationId conversation = ConversationId.room(room);
    long last = state.lastSeq(conversation);
    if (last == 0) {
      return;
    }
    if (state.commandVersion() >= Command.VERSION_1_6) {
      state.setJoinedSeq(room, account, last);
    } else if (last > state.readSeq(account, conversation)
        && !change.arrivals().contains(account)) {
      state.addMark(change.id(), account, conversation, last);
    }
  }

  /// Makes an account an owner of a room at an operator's request. This lifts any ban of the
  /// account.
  Outcome give(ChatChange change, Command.GiveRoom give) {
    long room = give.room();
    long account = give.account();
    if (state.account(account).filter(found -> !found.isDeleted()).isEmpty()) {
      return AccountRules.noSuchUser(change);
    }
    if (access.openRoom(room).isEmpty()) {
      return RoomAccess.noSuchRoom(change);
    }
    if (state.member(room, account).isEmpty()) {
      Optional<Outcome> rejection = checkLimits(change, account, room);
      if (rejection.isPresent()) {
        return rejection.get();
      }
      if (state.isBanned(room, account)) {
        state.removeBan(room, account);
      }
      add(change, account, room);
    }
    RoomMember member = state.member(room, account).orElseThrow();
    if (member.role() == RoomRole.OWNER) {
      return member.joined() == change.id() ? change.done() : change.doneWithoutEffect();
    }
    giveRole(change, member, RoomRole.OWNER, account);
    return change.done();
  }

  /// Makes `successor` an owner in place of `account`, after adding it if it is not a member.
  void addSuccessor(ChatChange change, long room, long successor, long account) {
    if (state.member(room, successor).isEmpty()) {
      add(change, successor, room);
    }
    RoomMember member = state.member(room, successor).orElseThrow();
    if (member.role() != RoomRole.OWNER) {
      giveRole(change, member, RoomRole.OWNER, account);
    }
  }

  /// Promotes another member to owner in each room whose only owner is `account`. Called when that
  /// account has been disabled.
  void addOwners(ChatChange change, long account, RoomOwnership rule) {
    for (long room : state.roomsOf(account)) {
      RoomMember member = state.member(room, account).orElseThrow();
      if (rule.isCurrent() && rule.isLastOwner(member)) {
        keepers.onOwnerDisabled(member);
      }
      rule.heirOf(member).ifPresent(next -> giveRole(change, next, RoomRole.OWNER, account));
    }
  }

  /// Returns a rejection if the room is closed, the account is banned from it, or joining would
  /// exceed a limit. An invitation overrides none of these checks. The account need not exist yet.
  Optional<Outcome> checkEntry(ChatChange change, long account, long roomId) {
    Optional<Room> room = access.openRoom(roomId);
    if (room.isEmpty()) {
      return Optional.of(RoomAccess.noSuchRoom(change));
    }
    if (state.isBanned(roomId, account)) {
      return Optional.of(banned(change, room.get()));
    }
    return checkLimits(change, account, roomId);
  }

  private Optional<Outcome> checkLimits(ChatChange change, long account, long roomId) {
    if (state.memberCount(roomId) >= limits.roomMembersMax()) {
      return Optional.of(
          change.reject(
              RejectionCode.LIMIT,
              access.openRoom(roomId).orElseThrow().name()
                  + " is full; wait until a member leaves"));
    }
    return isAtRoomLimit(account) ? Optional.of(tooManyRooms(change, account)) : Optional.empty();
  }

  /// Removes the account from the room, or declines its invitation if it is not a member.
  Outcome leave(ChatChange change, long account, Command.LeaveRoom leave) {
    long room = leave.room();
    if (access.openRoom(room).isEmpty()) {
      return RoomAccess.noSuchRoom(change);
    }
    Optional<RoomMember> leaver = state.member(room, account);
    if (leaver.isEmpty() && state.isInvited(room, account)) {
      credentials.endInvitation(change, room, account, account);
      return change.done();
    }
    if (leaver.isEmpty()) {
      return RoomAccess.notAMember(change);
    }
    removeLeaver(change, leaver.get(), detail(leave.reason()));
    return change.done();
  }

  /// Removes a deleted account from its rooms, in the order of their ids.
  void leaveAll(ChatChange change, long account) {
    for (long room : state.roomsOf(account)) {
      removeLeaver(
          change, state.member(room, account).orElseThrow(), new RoomChangeDetail.AccountDeleted());
    }
  }

  /// Removes a departing member. If that member was the last owner, another member is promoted to
  /// owner. If no members remain, the room is closed, unless it is archived, being imported, on
  /// hold, or kept for its messages.
  void removeLeaver(ChatChange change, RoomMember leaver, RoomChangeDetail detail) {
    long room = leaver.room();
    long account = leaver.account();
    Optional<RoomMember> successor = ownership.heirOf(leaver);
    removeMember(change, leaver);
    keepers.onLeft(leaver);
    change.emitRoomChange(state, room, RoomChange.LEFT, account, account, detail);
    successor.ifPresent(next -> giveRole(change, next, RoomRole.OWNER, account));
    if (state.memberCount(room) == 0
        && !state.roomOptions(room).isArchived()
        && !awaitsMembers(room)
        && !state.isOnHold(ConversationId.room(room))
        && !keepers.keeps(room)) {
      close(change, room, account, leaver.role() == RoomRole.OWNER ? List.of(account) : List.of());
    }
  }

  /// Returns whether the room is being imported, and so may still get members. Before command
  /// version 3, this always returns false: release 1.1 closes an empty room even during its import,
  /// and all servers must behave the same.
  boolean awaitsMembers(long room) {
    return state.commandVersion() >= Command.VERSION_1_2
        && state.lockedConversations().contains(ConversationId.room(room));
  }

  void removeMember(ChatChange change, RoomMember member) {
    state.removeMember(member.room(), member.account());
    if (state.commandVersion() >= Command.VERSION_1_3) {
      String room = state.room(member.room()).orElseThrow().name();
      Preferences.SETTINGS.forEach(
          setting -> state.removePreference(member.account(), setting + room));
    }
    onRemoved(change, member);
  }

  void onRemoved(ChatChange change, RoomMember member) {
    keepers.onRemoved(member);
    if (member.role() != RoomRole.MEMBER) {
      credentials.onRoleLost(change, member.room(), member.account());
    }
  }

  /// Closes a room without members.
  ///
  /// @param last the member that left last or the account that deleted the room, or else 0
  /// @param owners those who have just ceased to own it. If there are none, an owner who has left
  ///   as its keeper counts as the last owner
  void close(ChatChange change, long room, long last, List<Long> owners) {
    state.closeRoom(room, change.time());
    if (state.commandVersion() >= Command.VERSION_1_6) {
      Optional<Long> keeper =
          state.keeper(room).filter(one -> one.role() == RoomRole.OWNER).map(Room.Keeper::account);
      state.setLastOwners(room, change.id(), owners.isEmpty() ? keeper.stream().toList() : owners);
    }
    if (state.commandVersion() >= Command.VERSION_1_5) {
      // The room's row stays, so erase its texts.
      state.setTopic(room, "");
      state.setRoomOptions(room, RoomOptions.DEFAULT);
    }
    change.emitRoomChange(state, room, RoomChange.CLOSED, last, last);
  }

  /// Cancels the pending invitations that `account` has received, but only for rooms in which the
  /// account `moderator` is a moderator or an owner.
  void removeInvitations(ChatChange change, long account, long moderator) {
    for (long room : state.invitationsOf(account)) {
      if (access.hasRole(moderator, room, RoomRole.MODERATOR)) {
        credentials.endInvitation(change, room, account, account);
      }
    }
  }

  /// Sets a member's role. A room must always have an owner, so the last owner can step down only
  /// if another member can be promoted.
  Outcome setRole(ChatChange change, long actor, Command.SetRole set) {
    long room = set.room();
    Optional<Outcome> rejection = access.checkAccess(change, actor, room, set.account());
    if (rejection.isPresent()) {
      return rejection.get();
    }
    Optional<RoomMember> target = state.member(room, set.account());
    if (target.isEmpty()) {
      return RoomAccess.targetNotAMember(change);
    }
    if (!access.hasRole(actor, room, RoomRole.OWNER)) {
      return RoomAccess.ownersOnly(change);
    }
    if (target.get().role() == set.role()) {
      return change.done();
    }
    Optional<RoomMember> successor = ownership.heirOf(target.get());
    if (ownership.isLastOwner(target.get()) && successor.isEmpty()) {
      return change.reject(
          RejectionCode.FORBIDDEN,
          "a room must have an owner, and there is no other member to take over");
    }
    giveRole(change, target.get(), set.role(), actor);
    successor.ifPresent(next -> giveRole(change, next, RoomRole.OWNER, actor));
    return change.done();
  }

  boolean isAtRoomLimit(long account) {
    return state.roomCount(account) >= roomsMax(account);
  }

  int roomsMax(long account) {
    return access.isGuest(account)
        ? Math.min(GUEST_ROOMS_MAX, limits.roomsPerAccountMax())
        : limits.roomsPerAccountMax();
  }

  void giveRole(ChatChange change, RoomMember member, RoomRole role, long by) {
    state.setRole(member.room(), member.account(), role);
    if (role.compareTo(member.role()) < 0) {
      credentials.onRoleLost(change, member.room(), member.account());
    }
    change.emitRoomChange(
        state,
        member.room(),
        RoomChange.ROLE,
        member.account(),
        by,
        new RoomChangeDetail.NewRole(role));
  }

  static RoomChangeDetail detail(Optional<String> reason) {
    return reason.isPresent()
        ? new RoomChangeDetail.Reason(reason.get())
        : new RoomChangeDetail.None();
  }

  Outcome tooManyRooms(ChatChange change, long account) {
    return change.reject(
        RejectionCode.LIMIT,
        "you are in " + roomsMax(account) + " rooms, which is the limit; leave one first");
  }

  private static Outcome banned(ChatChange change, Room room) {
    return change.reject(
        RejectionCode.FORBIDDEN, "you are banned from " + room.name() + "; ask its moderators");
  }
}
