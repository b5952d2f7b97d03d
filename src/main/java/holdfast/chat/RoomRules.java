package holdfast.chat;

import static holdfast.chat.model.Room.GENERAL;

import holdfast.chat.ChatEvent.RoomChange;
import holdfast.chat.model.Account;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.MessageHeader;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Preferences;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.Room;
import holdfast.chat.model.Room.RoomBan;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.RoomOptions.Posting;
import holdfast.chat.model.RoomRole;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/// The rules for rooms, their members and roles.
final class RoomRules {
  /// The maximum number of pinned messages per room. All of them must fit into one frame.
  static final int PINS_MAX = 20;

  /// The maximum number of rooms that a guest may be in.
  static final int GUEST_ROOMS_MAX = 100;

  private final ChatState state;
  private final ChatLimits limits;
  private final CredentialRules credentials;
  private final KeeperRules keepers;

  RoomRules(ChatState state, ChatLimits limits, CredentialRules credentials) {
    this.state = state;
    this.limits = limits;
    this.credentials = credentials;
    this.keepers = new KeeperRules(state);
  }

  Outcome create(ChatChange change, long creator, Command.CreateRoom create) {
    if (state.roomNamed(create.room()).isPresent()) {
      return change.reject(
          RejectionCode.ROOM_EXISTS,
          create.room() + " already exists; join it or choose another name");
    }
    // Clients may still hold text for the private room, and know it only by its name.
    if (!create.isPrivate()
        && state.commandVersion() >= Command.VERSION_1_5
        && state.wasPrivate(create.room())) {
      return change.reject(
          RejectionCode.ROOM_EXISTS,
          create.room()
              + " was a private room; choose another name, or create it as private and then make it public");
    }
    if (create.room().equals(GENERAL) && !mayCreateGeneral(creator)) {
      return change.reject(RejectionCode.FORBIDDEN, "only an administrator can create " + GENERAL);
    }
    if (create.isPrivate() && isGuest(creator)) {
      return noGuests(change);
    }
    if (isAtRoomLimit(creator)) {
      return tooManyRooms(change, creator);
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
      // An account can be added to a group only while it is below half of its room limit. Otherwise
      // other users could add it to so many groups that it could not join any room.
      if (state.roomCount(account) >= Math.ceilDiv(roomsMax(account), 2)) {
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
      others.forEach(account -> add(change, account, room, true));
      boolean isGroup = state.commandVersion() >= Command.VERSION_1_3;
      setOptions(change, creator, room, new RoomOptions(group.title(), Posting.MEMBERS, isGroup));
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
    emitChange(change, room, RoomChange.CREATED, creator, creator);
  }

  /// New accounts join `#general`, so its owner could otherwise pose as the team's administrator.
  private boolean mayCreateGeneral(long account) {
    return state.commandVersion() < Command.VERSION_1_3
        || state.isAdministrator(account)
        || !state.hasAdministrators();
  }

  /// Returns whether new accounts may be put into the room. Without administrators, any user can
  /// create `#general`, and would moderate everyone who signs up.
  boolean isOfficial(long room) {
    if (state.commandVersion() < Command.VERSION_1_5) {
      return true;
    }
    Optional<Long> first = state.firstAccount();
    Predicate<Long> isTrusted =
        account -> first.equals(Optional.of(account)) || state.isAdministrator(account);
    // An account has the room's id if the command that created the cluster's first account or
    // administrator created the room, too.
    return state
            .creatorOf(room)
            .map(creator -> creator == room || isTrusted.test(creator))
            .orElse(true)
        || state.owners(room).stream().anyMatch(isTrusted);
  }

  /// Creates `#general` for an administrator, unless it exists.
  Outcome createGeneral(ChatChange change, long administrator) {
    if (state.roomNamed(GENERAL).isPresent()) {
      return change.doneWithoutEffect();
    }
    if (isAtRoomLimit(administrator)) {
      return tooManyRooms(change, administrator);
    }
    open(change, administrator, GENERAL, "", false);
    return change.done();
  }

  /// Adds a new account to the public room `#general`. If that room does not exist and this is the
  /// cluster's first account or first administrator, creates the room.
  void enterGeneral(ChatChange change, long account, boolean isFirst) {
    Optional<Room> room = state.roomNamed(GENERAL);
    if (room.isEmpty()) {
      if (isFirst && mayCreateGeneral(account)) {
        open(change, account, GENERAL, "", false);
      }
      return;
    }
    long id = room.get().id();
    boolean mayEnter =
        !room.get().isPrivate()
            && state.member(id, account).isEmpty()
            && !state.isBanned(id, account)
            && !state.roomOptions(id).isArchived()
            && state.memberCount(id) < limits.roomMembersMax()
            && isOfficial(id);
    if (mayEnter) {
      // Joining a room normally marks it as read, but one command can store only one read mark. If
      // the same sign-up has already joined another room through an invite code, it may have stored
      // a read mark for that room. In that case `#general` is left unread.
      boolean isMarked =
          state.roomsOf(account).stream()
              .flatMap(other -> state.member(other, account).stream())
              .anyMatch(member -> member.joined() == change.id());
      add(change, account, id, !isMarked);
    }
  }

  /// Adds an account to a room, and consumes its invitation if it has one.
  Outcome join(ChatChange change, long account, long roomId) {
    Optional<Room> room = openRoom(roomId);
    if (room.isEmpty()) {
      return noSuchRoom(change);
    }
    if (state.member(roomId, account).isPresent()) {
      return change.done();
    }
    if (state.isBanned(roomId, account)) {
      return banned(change, room.get());
    }
    if (room.get().isPrivate()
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
    add(change, account, roomId, true);
    return change.done();
  }

  /// Adds a member.
  ///
  /// @param isRead whether the room's existing messages are marked as read
  private void add(ChatChange change, long account, long roomId, boolean isRead) {
    if (state.isInvited(roomId, account)) {
      state.removeInvitation(roomId, account);
    }
    RoomRole role = keepers.roleOnReturn(roomId, account).orElse(RoomRole.MEMBER);
    RoomMember member = new RoomMember(roomId, account, RoomRole.MEMBER, change.id());
    state.addMember(member);
    keepers.onJoined(roomId, account);
    ConversationId conversation = ConversationId.room(roomId);
    long last = state.lastSeq(conversation);
    if (isRead && last > state.readSeq(account, conversation)) {
      state.addMark(change.id(), account, conversation, last);
    }
    emitChange(change, roomId, RoomChange.JOINED, account, account);
    if (role != member.role()) {
      giveRole(change, member, role, account);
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
    if (openRoom(room).isEmpty()) {
      return noSuchRoom(change);
    }
    if (state.member(room, account).isEmpty()) {
      Optional<Outcome> rejection = checkLimits(change, account, room);
      if (rejection.isPresent()) {
        return rejection.get();
      }
      if (state.isBanned(room, account)) {
        state.removeBan(room, account);
      }
      add(change, account, room, true);
    }
    RoomMember member = state.member(room, account).orElseThrow();
    if (member.role() == RoomRole.OWNER) {
      return member.joined() == change.id() ? change.done() : change.doneWithoutEffect();
    }
    giveRole(change, member, RoomRole.OWNER, account);
    return change.done();
  }

  /// Promotes another member to owner in each room whose only owner is `account`. Called when that
  /// account has been disabled.
  void addOwners(ChatChange change, long account) {
    for (long room : state.roomsOf(account)) {
      successorOf(state.member(room, account).orElseThrow())
          .ifPresent(next -> giveRole(change, next, RoomRole.OWNER, account));
    }
  }

  /// Returns a rejection if the room is closed, the account is banned from it, or joining would
  /// exceed a limit. An invitation overrides none of these checks. The account need not exist yet.
  Optional<Outcome> checkEntry(ChatChange change, long account, long roomId) {
    Optional<Room> room = openRoom(roomId);
    if (room.isEmpty()) {
      return Optional.of(noSuchRoom(change));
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
              openRoom(roomId).orElseThrow().name() + " is full; wait until a member leaves"));
    }
    return isAtRoomLimit(account) ? Optional.of(tooManyRooms(change, account)) : Optional.empty();
  }

  private boolean isGuest(long account) {
    return state.account(account).filter(Account::isGuest).isPresent();
  }

  /// Removes the account from the room, or declines its invitation if it is not a member.
  Outcome leave(ChatChange change, long account, Command.LeaveRoom leave) {
    long room = leave.room();
    if (openRoom(room).isEmpty()) {
      return noSuchRoom(change);
    }
    Optional<RoomMember> leaver = state.member(room, account);
    if (leaver.isEmpty() && state.isInvited(room, account)) {
      credentials.endInvitation(change, room, account, account);
      return change.done();
    }
    if (leaver.isEmpty()) {
      return notAMember(change);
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
  /// owner. If no members remain, the room is closed, unless it is archived, being imported, or
  /// kept for its messages.
  private void removeLeaver(ChatChange change, RoomMember leaver, RoomChangeDetail detail) {
    long room = leaver.room();
    long account = leaver.account();
    Optional<RoomMember> successor = successorOf(leaver);
    removeMember(change, leaver);
    keepers.onLeft(leaver);
    emitChange(change, room, RoomChange.LEFT, account, account, detail);
    successor.ifPresent(next -> giveRole(change, next, RoomRole.OWNER, account));
    if (state.memberCount(room) == 0
        && !state.roomOptions(room).isArchived()
        && !awaitsMembers(room)
        && !keepers.keeps(room)) {
      close(change, room, account);
    }
  }

  /// Returns whether the room is being imported, and so may still get members. Before command
  /// version 3, this always returns false: release 1.1 closes an empty room even during its import,
  /// and all servers must behave the same.
  private boolean awaitsMembers(long room) {
    return state.commandVersion() >= Command.VERSION_1_2
        && state.lockedConversations().contains(ConversationId.room(room));
  }

  private void removeMember(ChatChange change, RoomMember member) {
    state.removeMember(member.room(), member.account());
    if (state.commandVersion() >= Command.VERSION_1_3) {
      String room = state.room(member.room()).orElseThrow().name();
      Preferences.SETTINGS.forEach(
          setting -> state.removePreference(member.account(), setting + room));
    }
    onRemoved(change, member);
  }

  private void onRemoved(ChatChange change, RoomMember member) {
    keepers.onRemoved(member);
    if (member.role() != RoomRole.MEMBER) {
      credentials.onRoleLost(change, member.room(), member.account());
    }
  }

  /// Deletes a room at its owner's request. A guest may have inherited the room from the accounts
  /// that wrote its history, and can delete only a room of guests.
  Outcome deleteOwn(ChatChange change, long actor, long room) {
    Optional<Outcome> rejection = checkAccess(change, actor, room);
    if (rejection.isPresent()) {
      return rejection.get();
    }
    if (!hasRole(actor, room, RoomRole.OWNER)) {
      return ownersOnly(change);
    }
    return isGuest(actor) && !state.isGuestsOnly(room)
        ? change.reject(
            RejectionCode.FORBIDDEN, "guests cannot delete this room; choose a password first")
        : delete(change, actor, room);
  }

  /// Deletes those of `rooms` that the account owns, and in which it is alone.
  void deleteSolitary(ChatChange change, long account, List<Long> rooms) {
    for (long room : rooms) {
      if (state.member(room, account).isPresent()
          && state.memberCount(room) == 1
          && !awaitsMembers(room)) {
        deleteOwn(change, account, room);
      }
    }
  }

  /// Removes all members, and closes the room. Its messages are purged later.
  ///
  /// @param actor the account that deletes it, or 0 for an operator
  Outcome delete(ChatChange change, long actor, long room) {
    if (openRoom(room).isEmpty()) {
      return noSuchRoom(change);
    }
    String name = state.room(room).orElseThrow().name();
    Preferences.SETTINGS.forEach(setting -> state.removePreferenceOfMembers(room, setting + name));
    // An event for each member also reaches those who are offline, and no longer members on return.
    for (RoomMember member : state.removeMembers(room)) {
      onRemoved(change, member);
      long account = member.account();
      long by = actor == 0 ? account : actor;
      RoomChange what = by == account ? RoomChange.LEFT : RoomChange.KICKED;
      emitChange(change, room, what, account, by, new RoomChangeDetail.RoomDeleted());
    }
    close(change, room, actor);
    return change.done();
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

  /// Closes a room without members.
  ///
  /// @param last the member that left last or the account that deleted the room, or else 0
  void close(ChatChange change, long room, long last) {
    state.closeRoom(room, change.time());
    if (state.commandVersion() >= Command.VERSION_1_5) {
      // The room's row stays, so erase its texts.
      state.setTopic(room, "");
      state.setRoomOptions(room, RoomOptions.DEFAULT);
    }
    emitChange(change, room, RoomChange.CLOSED, last, last);
  }

  /// Returns the member to promote when `member` stops being an owner. Returns empty if `member` is
  /// not the room's last owner.
  private Optional<RoomMember> successorOf(RoomMember member) {
    return isLastOwner(member)
        ? state.successor(member.room(), member.account())
        : Optional.empty();
  }

  private boolean isLastOwner(RoomMember member) {
    return member.role() == RoomRole.OWNER && state.ownerCount(member.room()) == 1;
  }

  /// Invites an account to a room. An invitation to a public room only serves as a notification,
  /// because anyone can join that room anyway.
  Outcome invite(ChatChange change, long actor, Command.Invite invite) {
    long room = invite.room();
    long account = invite.account();
    Optional<Outcome> rejection = checkAccess(change, actor, room, account);
    if (rejection.isPresent()) {
      return rejection.get();
    }
    if (state.isBlocked(account, actor)) {
      return AccountRules.blocked(change);
    }
    if (isGuest(actor)) {
      return change.reject(
          RejectionCode.FORBIDDEN, "guests cannot invite others; choose a password first");
    }
    if (!hasRole(actor, room, RoomRole.MODERATOR)) {
      return moderatorsOnly(change);
    }
    if (state.isBanned(room, account)) {
      return change.reject(
          RejectionCode.FORBIDDEN, "that account is banned from the room; lift the ban first");
    }
    if (state.member(room, account).isPresent() || state.isInvited(room, account)) {
      return change.done();
    }
    if (state.invitationCount(room) >= limits.invitationsMax()) {
      return change.reject(
          RejectionCode.LIMIT,
          "that room has %d pending invitations, which is the limit"
              .formatted(limits.invitationsMax()));
    }
    state.addInvitation(room, account);
    emitChange(change, room, RoomChange.INVITED, account, actor);
    return change.done();
  }

  /// Cancels the pending invitations that `account` has received, but only for rooms in which the
  /// account `moderator` is a moderator or an owner.
  void removeInvitations(ChatChange change, long account, long moderator) {
    for (long room : state.invitationsOf(account)) {
      if (hasRole(moderator, room, RoomRole.MODERATOR)) {
        credentials.endInvitation(change, room, account, account);
      }
    }
  }

  /// Removes a member from a room. Moderators can remove members with a lower role, and owners can
  /// remove anyone but themselves. If the account has only been invited, its invitation is
  /// cancelled.
  Outcome kick(ChatChange change, long actor, Command.Kick kick) {
    long room = kick.room();
    long account = kick.account();
    Optional<Outcome> rejection = checkAccess(change, actor, room, account);
    if (rejection.isPresent()) {
      return rejection.get();
    }
    Optional<RoomMember> target = state.member(room, account);
    boolean invited = state.isInvited(room, account);
    if (target.isEmpty() && !invited) {
      return targetNotAMember(change);
    }
    rejection = checkRemoval(change, actor, room, account);
    if (rejection.isPresent()) {
      return rejection.get();
    }
    if (invited) {
      credentials.endInvitation(change, room, account, actor);
      return change.done();
    }
    removeMember(change, target.orElseThrow());
    emitChange(change, room, RoomChange.KICKED, account, actor, detail(kick.reason()));
    return change.done();
  }

  /// Returns a rejection if the member `actor` may not kick or ban `account`.
  private Optional<Outcome> checkRemoval(ChatChange change, long actor, long room, long account) {
    RoomRole own = state.member(room, actor).orElseThrow().role();
    if (own.compareTo(RoomRole.MODERATOR) < 0) {
      return Optional.of(moderatorsOnly(change));
    }
    if (account == actor) {
      return Optional.of(
          change.reject(
              RejectionCode.FORBIDDEN, "you cannot kick or ban yourself; leave the room instead"));
    }
    boolean outranks =
        own == RoomRole.OWNER
            || state.member(room, account).map(t -> t.role().compareTo(own) < 0).orElse(true);
    return outranks
        ? Optional.empty()
        : Optional.of(
            change.reject(
                RejectionCode.FORBIDDEN,
                "a moderator cannot kick or ban moderators and owners; ask an owner"));
  }

  /// Bans an account, whether it is a member, invited or neither. An event is emitted only if it
  /// was a member or invited.
  Outcome ban(ChatChange change, long actor, Command.Ban ban) {
    long room = ban.room();
    long account = ban.account();
    Optional<Outcome> rejection =
        checkAccess(change, actor, room, account)
            .or(() -> checkRemoval(change, actor, room, account));
    if (rejection.isPresent()) {
      return rejection.get();
    }
    if (state.isBanned(room, account)) {
      return change.done();
    }
    if (state.banCount(room) >= limits.bansMax()) {
      return change.reject(
          RejectionCode.LIMIT,
          "%d accounts are banned from that room, which is the limit".formatted(limits.bansMax()));
    }
    rejection = AccountLimit.BANS.check(state, change, actor);
    if (rejection.isPresent()) {
      return rejection.get();
    }
    state.addBan(new RoomBan(room, account, actor, change.time()));
    if (state.isInvited(room, account)) {
      credentials.endInvitation(change, room, account, actor);
    }
    Optional<RoomMember> member = state.member(room, account);
    if (member.isPresent()) {
      removeMember(change, member.get());
      emitChange(change, room, RoomChange.KICKED, account, actor, new RoomChangeDetail.Banned());
    }
    return change.done();
  }

  Outcome unban(ChatChange change, long actor, Command.Unban unban) {
    Optional<Outcome> rejection = checkAccess(change, actor, unban.room(), unban.account());
    if (rejection.isPresent()) {
      return rejection.get();
    }
    if (!hasRole(actor, unban.room(), RoomRole.MODERATOR)) {
      return moderatorsOnly(change);
    }
    if (state.isBanned(unban.room(), unban.account())) {
      state.removeBan(unban.room(), unban.account());
    }
    return change.done();
  }

  /// Sets a member's role. A room must always have an owner, so the last owner can step down only
  /// if another member can be promoted.
  Outcome setRole(ChatChange change, long actor, Command.SetRole set) {
    long room = set.room();
    Optional<Outcome> rejection = checkAccess(change, actor, room, set.account());
    if (rejection.isPresent()) {
      return rejection.get();
    }
    Optional<RoomMember> target = state.member(room, set.account());
    if (target.isEmpty()) {
      return targetNotAMember(change);
    }
    if (!hasRole(actor, room, RoomRole.OWNER)) {
      return ownersOnly(change);
    }
    if (target.get().role() == set.role()) {
      return change.done();
    }
    Optional<RoomMember> successor = successorOf(target.get());
    if (isLastOwner(target.get()) && successor.isEmpty()) {
      return change.reject(
          RejectionCode.FORBIDDEN,
          "a room must have an owner, and there is no other member to take over");
    }
    giveRole(change, target.get(), set.role(), actor);
    successor.ifPresent(next -> giveRole(change, next, RoomRole.OWNER, actor));
    return change.done();
  }

  Outcome setTopic(ChatChange change, long actor, Command.SetTopic set) {
    Optional<Room> room = openRoom(set.room());
    if (room.isEmpty()) {
      return noSuchRoom(change);
    }
    if (state.member(set.room(), actor).isEmpty()) {
      return notAMember(change);
    }
    if (!hasRole(actor, set.room(), RoomRole.MODERATOR)) {
      return moderatorsOnly(change);
    }
    if (!room.get().topic().equals(set.topic())) {
      state.setTopic(set.room(), set.topic());
      emitChange(
          change,
          set.room(),
          RoomChange.TOPIC,
          actor,
          actor,
          new RoomChangeDetail.NewTopic(set.topic()));
    }
    return change.done();
  }

  Outcome setPrivate(ChatChange change, long actor, Command.SetPrivate set) {
    long room = set.room();
    Optional<Outcome> rejection = checkAccess(change, actor, room);
    if (rejection.isPresent()) {
      return rejection.get();
    }
    if (!hasRole(actor, room, RoomRole.OWNER)) {
      return ownersOnly(change);
    }
    if (set.isPrivate() && isGuest(actor)) {
      return noGuests(change);
    }
    if (state.room(room).orElseThrow().isPrivate() != set.isPrivate()) {
      state.setPrivate(room, set.isPrivate());
      RoomChange what = set.isPrivate() ? RoomChange.PRIVATE : RoomChange.PUBLIC;
      emitChange(change, room, what, actor, actor);
    }
    return change.done();
  }

  Outcome setOptions(ChatChange change, long actor, Command.SetRoom set) {
    long room = set.room();
    Optional<Outcome> rejection = checkAccess(change, actor, room);
    if (rejection.isPresent()) {
      return rejection.get();
    }
    if (!hasRole(actor, room, RoomRole.OWNER)) {
      return ownersOnly(change);
    }
    RoomOptions old = state.roomOptions(room);
    RoomOptions wanted =
        new RoomOptions(
            set.title().orElse(old.title()), set.posting().orElse(old.posting()), old.isGroup());
    // Guests cannot archive a room. An archived room is never closed, so its name would stay taken
    // long after the guest has left.
    if (wanted.isArchived() && isGuest(actor)) {
      return change.reject(
          RejectionCode.FORBIDDEN, "guests cannot archive rooms; choose a password first");
    }
    if (wanted.isArchived() && !old.isArchived()) {
      rejection = AccountLimit.ARCHIVED_ROOMS.check(state, change, actor);
      if (rejection.isPresent()) {
        return rejection.get();
      }
    }
    if (wanted.isArchived() != old.isArchived() && state.commandVersion() >= Command.VERSION_1_2) {
      state.setArchiver(room, wanted.isArchived() ? actor : 0);
    }
    setOptions(change, actor, room, wanted);
    return change.done();
  }

  private void setOptions(ChatChange change, long actor, long room, RoomOptions wanted) {
    RoomOptions old = state.roomOptions(room);
    state.setRoomOptions(room, wanted);
    if (!wanted.title().equals(old.title())) {
      emitChange(
          change,
          room,
          RoomChange.TITLE,
          actor,
          actor,
          new RoomChangeDetail.NewTitle(wanted.title()));
    }
    if (wanted.posting() != old.posting()) {
      emitChange(
          change,
          room,
          RoomChange.POSTING,
          actor,
          actor,
          new RoomChangeDetail.NewPosting(wanted.posting()));
    }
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

  Outcome pin(ChatChange change, long actor, Command.Pin pin) {
    long room = pin.room();
    Optional<Outcome> rejection = checkAccess(change, actor, room);
    if (rejection.isPresent()) {
      return rejection.get();
    }
    Optional<MessageHeader> message =
        state
            .messageHeader(pin.message())
            .filter(found -> found.conversation().equals(ConversationId.room(room)))
            .filter(found -> !found.deleted());
    if (message.isEmpty()) {
      return MessageRules.noSuchMessage(change);
    }
    if (!hasRole(actor, room, RoomRole.MODERATOR)) {
      return moderatorsOnly(change);
    }
    long seq = message.get().seq();
    List<Long> pins = new ArrayList<>(state.room(room).orElseThrow().pins());
    if (pins.contains(seq) != pin.remove()) {
      return change.done();
    }
    if (pin.remove()) {
      pins.remove(seq);
    } else if (pins.size() < PINS_MAX) {
      pins.add(seq);
    } else {
      return change.reject(
          RejectionCode.LIMIT,
          "a room can have at most " + PINS_MAX + " pinned messages; unpin one first");
    }
    state.setPins(room, pins);
    RoomChange what = pin.remove() ? RoomChange.UNPINNED : RoomChange.PINNED;
    emitChange(change, room, what, actor, actor, new RoomChangeDetail.PinnedMessage(seq));
    return change.done();
  }

  /// Returns a rejection if the target `account` does not exist, or if `actor` has no access to
  /// `room`.
  private Optional<Outcome> checkAccess(ChatChange change, long actor, long room, long account) {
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

  private Optional<Room> openRoom(long room) {
    return state.room(room).filter(found -> !found.closed());
  }

  private boolean hasRole(long actor, long room, RoomRole least) {
    return state.member(room, actor).filter(m -> m.role().compareTo(least) >= 0).isPresent();
  }

  private boolean isAtRoomLimit(long account) {
    return state.roomCount(account) >= roomsMax(account);
  }

  private int roomsMax(long account) {
    return isGuest(account)
        ? Math.min(GUEST_ROOMS_MAX, limits.roomsPerAccountMax())
        : limits.roomsPerAccountMax();
  }

  private void giveRole(ChatChange change, RoomMember member, RoomRole role, long by) {
    state.setRole(member.room(), member.account(), role);
    if (role.compareTo(member.role()) < 0) {
      credentials.onRoleLost(change, member.room(), member.account());
    }
    emitChange(
        change,
        member.room(),
        RoomChange.ROLE,
        member.account(),
        by,
        new RoomChangeDetail.NewRole(role));
  }

  private static RoomChangeDetail detail(Optional<String> reason) {
    return reason.isPresent()
        ? new RoomChangeDetail.Reason(reason.get())
        : new RoomChangeDetail.None();
  }

  private void emitChange(ChatChange change, long room, RoomChange what, long account, long by) {
    emitChange(change, room, what, account, by, new RoomChangeDetail.None());
  }

  private void emitChange(
      ChatChange change,
      long room,
      RoomChange what,
      long account,
      long by,
      RoomChangeDetail detail) {
    state.addRoomEvent(
        change.emit(part ->
            new ChatEvent.RoomChanged(
                change.id(), part, room, what, account, by, detail, change.time())));
  }

  private Outcome tooManyRooms(ChatChange change, long account) {
    return change.reject(
        RejectionCode.LIMIT,
        "you are in " + roomsMax(account) + " rooms, which is the limit; leave one first");
  }

  private static Outcome banned(ChatChange change, Room room) {
    return change.reject(
        RejectionCode.FORBIDDEN, "you are banned from " + room.name() + "; ask its moderators");
  }

  private static Outcome noSuchRoom(ChatChange change) {
    return change.reject(RejectionCode.NO_SUCH_ROOM, "that room is closed; check the name");
  }

  private static Outcome notAMember(ChatChange change) {
    return change.reject(
        RejectionCode.NOT_A_MEMBER, "you are not a member of that room; join it first");
  }

  private static Outcome targetNotAMember(ChatChange change) {
    return change.reject(RejectionCode.NOT_A_MEMBER, "that account is not a member of the room");
  }

  private static Outcome noGuests(ChatChange change) {
    return change.reject(
        RejectionCode.FORBIDDEN,
        "guests cannot create private rooms or make a room private; choose a password first");
  }

  private static Outcome ownersOnly(ChatChange change) {
    return change.reject(RejectionCode.FORBIDDEN, "only an owner of the room can do that");
  }

  private static Outcome moderatorsOnly(ChatChange change) {
    return change.reject(
        RejectionCode.FORBIDDEN, "only a moderator or an owner of the room can do that");
  }
}
