package holdfast.chat;

import holdfast.chat.ChatEvent.RoomChange;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.Room.RoomBan;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomRole;
import java.util.Optional;

/// The rules by which a room's moderators invite, kick and ban accounts.
final class ModerationRules {
  private final ChatState state;
  private final ChatLimits limits;
  private final CredentialRules credentials;
  private final RoomMemberRules members;
  private final RoomAccess access;

  ModerationRules(
      ChatState state, ChatLimits limits, CredentialRules credentials, RoomMemberRules members) {
    this.state = state;
    this.limits = limits;
    this.credentials = credentials;
    this.members = members;
    this.access = new RoomAccess(state);
  }

  /// Invites an account to a room. An invitation to a public room only serves as a notification,
  /// because anyone can join that room anyway.
  Outcome invite(ChatChange change, long actor, Command.Invite invite) {
    long room = invite.room();
    long account = invite.account();
    Optional<Outcome> rejection = access.checkAccess(change, actor, room, account);
    if (rejection.isPresent()) {
      return rejection.get();
    }
    if (state.isBlocked(account, actor)) {
      return AccountRules.blocked(change);
    }
    if (access.isGuest(actor)) {
      return change.reject(
          RejectionCode.FORBIDDEN, "guests cannot invite others; choose a password first");
    }
    if (!access.hasRole(actor, room, RoomRole.MODERATOR)) {
      return RoomAccess.moderatorsOnly(change);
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
    change.emitRoomChange(state, room, RoomChange.INVITED, account, actor);
    return change.done();
  }

  /// Removes a member from a room. Moderators can remove members with a lower role, and owners can
  /// remove anyone but themselves. If the account has only been invited, its invitation is
  /// cancelled.
  Outcome kick(ChatChange change, long actor, Command.Kick kick) {
    long room = kick.room();
    long account = kick.account();
    Optional<Outcome> rejection = access.checkAccess(change, actor, room, account);
    if (rejection.isPresent()) {
      return rejection.get();
    }
    Optional<RoomMember> target = state.member(room, account);
    boolean invited = state.isInvited(room, account);
    if (target.isEmpty() && !invited) {
      return RoomAccess.targetNotAMember(change);
    }
    rejection = checkRemoval(change, actor, room, account);
    if (rejection.isPresent()) {
      return rejection.get();
    }
    if (invited) {
      credentials.endInvitation(change, room, account, actor);
      return change.done();
    }
    members.removeMember(change, target.orElseThrow());
    change.emitRoomChange(
        state, room, RoomChange.KICKED, account, actor, RoomMemberRules.detail(kick.reason()));
    return change.done();
  }

  /// Returns a rejection if the member `actor` may not kick or ban `account`.
  private Optional<Outcome> checkRemoval(ChatChange change, long actor, long room, long account) {
    RoomRole own = state.member(room, actor).orElseThrow().role();
    if (own.compareTo(RoomRole.MODERATOR) < 0) {
      return Optional.of(RoomAccess.moderatorsOnly(change));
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
        access
            .checkAccess(change, actor, room, account)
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
      members.removeMember(change, member.get());
      change.emitRoomChange(
          state, room, RoomChange.KICKED, account, actor, new RoomChangeDetail.Banned());
    }
    return change.done();
  }

  Outcome unban(ChatChange change, long actor, Command.Unban unban) {
    Optional<Outcome> rejection = access.checkAccess(change, actor, unban.room(), unban.account());
    if (rejection.isPresent()) {
      return rejection.get();
    }
    if (!access.hasRole(actor, unban.room(), RoomRole.MODERATOR)) {
      return RoomAccess.moderatorsOnly(change);
    }
    if (state.isBanned(unban.room(), unban.account())) {
      state.removeBan(unban.room(), unban.account());
    }
    return change.done();
  }
}
