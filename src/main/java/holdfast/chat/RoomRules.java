package holdfast.chat;

import static holdfast.chat.model.Room.GENERAL;

import holdfast.chat.ChatEvent.RoomChange;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Preferences;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.Room;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.RoomOptions.Posting;
import holdfast.chat.model.RoomRole;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// The rules for creating and deleting rooms, including groups and `#general`.
final class RoomRules {
  private final ChatState state;
  private final ChatLimits limits;
  private final RoomMemberRules members;
  private final RoomAccess access;
  private final NameRules names;
  private final KeeperRules keepers;
  private final RoomSettingRules settings;

  RoomRules(ChatState state, ChatLimits limits, RoomMemberRules members) {
    this.state = state;
    this.limits = limits;
    this.members = members;
    this.access = new RoomAccess(state);
    this.names = new NameRules(state);
    this.keepers = new KeeperRules(state);
    this.settings = new RoomSettingRules(state);
  }

  Outcome create(ChatChange change, long creator, Command.CreateRoom create) {
    Optional<Outcome> taken =
        names.checkRoomName(change, creator, create.room(), create.isPrivate());
    if (taken.isPresent()) {
      return taken.get();
    }
    if (create.isPrivate() && access.isGuest(creator)) {
      return RoomAccess.noGuests(change);
    }
    if (members.isAtRoomLimit(creator)) {
      return members.tooManyRooms(change, creator);
    }
    Optional<Outcome> rejection = AccountLimit.KEPT_ROOMS.check(state, change, creator);
    if (rejection.isPresent()) {
      return rejection.get();
    }
    open(change, creator, create.room(), create.topic(), create.isPrivate());
    return change.done();
  }

  /// Creates a group, which is a private room whose members are added without an invitation. The
  /// command is rejected if any of those members has blocked the creator, or has already used up
  /// half of their room limit.
  Outcome createGroup(ChatChange change, long creator, Command.CreateGroup group) {
    long room = change.id();
    List<Long> others = group.accounts().stream().filter(id -> id != creator).distinct().toList();
    for (long account : others) {
      if (state.account(account).filter(found -> !found.isDeleted()).isEmpty()) {
        return AccountRules.noSuchUser(change);
      }
      String name = state.account(account).orElseThrow().username();
      if (state.isBlocked(account, creator)) {
        return change.reject(RejectionCode.BLOCKED, name + " has blocked you");
      }
      if (state.roomCount(account) >= Additions.unaskedRoomsMax(members.roomsMax(account))) {
        return change.reject(
            RejectionCode.LIMIT,
            name + " is in too many rooms to be added to a group; invite them to a room instead");
      }
    }
    Outcome created =
        create(
            change,
            creator,
            new Command.CreateRoom(group.time(), group.request(), group.room(), "", true));
    if (created instanceof Outcome.Done) {
      others.forEach(account -> members.add(change, account, room));
      boolean isGroup = state.commandVersion() >= Command.VERSION_1_3;
      settings.setOptions(
          change, creator, room, new RoomOptions(group.title(), Posting.MEMBERS, isGroup));
      if (!isGroup) {
        notifyOfAllMessages(creator, group.room());
        others.forEach(account -> notifyOfAllMessages(account, group.room()));
      }
    }
    return created;
  }

  /// Applies the rule of command versions before 4, in which a group is an ordinary room: sets the
  /// notification level of each member who has used less than half of the limit on preferences.
  private void notifyOfAllMessages(long account, String room) {
    if (state.preferenceCount(account, "") < limits.preferencesMax() / 2) {
      state.setPreference(account, Preferences.NOTIFY + room, "all");
    }
  }

  void open(ChatChange change, long creator, String name, String topic, boolean isPrivate) {
    long room = change.id();
    state.addRoom(new Room(room, name, topic, isPrivate, false));
    state.addMember(new RoomMember(room, creator, RoomRole.OWNER, change.id()));
    keepers.onCreated(room, creator);
    change.emitRoomChange(state, room, RoomChange.CREATED, creator, creator);
  }

  /// Creates `#general` for an administrator, unless that name is taken.
  Outcome createGeneral(ChatChange change, long administrator) {
    if (state.roomNamed(GENERAL).isPresent() || names.reservedFor(GENERAL).isPresent()) {
      return change.doneWithoutEffect();
    }
    if (members.isAtRoomLimit(administrator)) {
      return members.tooManyRooms(change, administrator);
    }
    open(change, administrator, GENERAL, "", false);
    return change.done();
  }

  /// Adds a new account to the [DefaultRooms]. If `#general` does not exist and this is the
  /// cluster's first account or first administrator, creates that room.
  void enterDefaultRooms(ChatChange change, long account, boolean isFirst) {
    if (new Visibility(state).isExternal(account)) {
      return;
    }
    if (isFirst
        && state.roomNamed(GENERAL).isEmpty()
        && names.mayCreateGeneral(account)
        && names.reservedFor(GENERAL).isEmpty()) {
      open(change, account, GENERAL, "", false);
    }
    for (long room : new DefaultRooms(state).current()) {
      if (state.member(room, account).isEmpty()
          && !state.isBanned(room, account)
          && !state.roomOptions(room).isArchived()
          && state.memberCount(room) < limits.roomMembersMax()
          && (state.commandVersion() < Command.VERSION_1_6 || !members.isAtRoomLimit(account))) {
        members.add(change, account, room);
      }
    }
  }

  /// Deletes a room at its owner's request. A guest may have inherited the room from the accounts
  /// that wrote its history, and can delete only a room of guests.
  Outcome deleteOwn(ChatChange change, long actor, long room) {
    Optional<Outcome> rejection = access.checkAccess(change, actor, room);
    if (rejection.isPresent()) {
      return rejection.get();
    }
    if (!access.hasRole(actor, room, RoomRole.OWNER)) {
      return RoomAccess.ownersOnly(change);
    }
    return access.isGuest(actor) && !state.isGuestsOnly(room)
        ? change.reject(
            RejectionCode.FORBIDDEN, "guests cannot delete this room; choose a password first")
        : delete(change, actor, room);
  }

  /// Deletes those of `rooms` that the account owns and is alone in, and the empty private ones
  /// that it was the last to leave. Skips rooms on hold, so that a hold never keeps an account
  /// alive.
  void deleteSolitary(ChatChange change, long account, List<Long> rooms) {
    Set<Long> left = Set.copyOf(HandOver.roomsLeftLast(state, account));
    for (long room : rooms) {
      if (members.awaitsMembers(room) || (room > 0 && state.isOnHold(ConversationId.room(room)))) {
        continue;
      }
      if (state.member(room, account).isPresent() && state.memberCount(room) == 1) {
        deleteOwn(change, account, room);
      } else if (left.contains(room) && state.memberCount(room) == 0) {
        delete(change, account, room);
      }
    }
  }

  /// Removes all members, and closes the room. Its messages are purged later.
  ///
  /// @param actor the account that deletes it, or 0 for an operator
  Outcome delete(ChatChange change, long actor, long room) {
    if (access.openRoom(room).isEmpty()) {
      return RoomAccess.noSuchRoom(change);
    }
    String name = state.room(room).orElseThrow().name();
    Preferences.SETTINGS.forEach(setting -> state.removePreferenceOfMembers(room, setting + name));
    List<Long> owners = state.owners(room);
    // An event for each member also reaches those who are offline, and no longer members on return.
    for (RoomMember member : state.removeMembers(room)) {
      members.onRemoved(change, member);
      long account = member.account();
      long by = actor == 0 ? account : actor;
      RoomChange what = by == account ? RoomChange.LEFT : RoomChange.KICKED;
      change.emitRoomChange(state, room, what, account, by, new RoomChangeDetail.RoomDeleted());
    }
    members.close(change, room, actor, owners);
    return change.done();
  }
}
