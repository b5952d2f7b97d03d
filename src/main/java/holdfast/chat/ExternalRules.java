package holdfast.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.AccountKind;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.Room;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomRole;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The rules for what an external account may do and become, and for making an account external.
/// [Visibility] decides what it may see.
final class ExternalRules {
  private final ChatState state;
  private final RoomRules rooms;
  private final RoomMemberRules members;
  private final RoomAccess access;
  private final Visibility visibility;

  ExternalRules(ChatState state, RoomRules rooms, RoomMemberRules members) {
    this.state = state;
    this.rooms = rooms;
    this.members = members;
    this.access = new RoomAccess(state);
    this.visibility = new Visibility(state);
  }

  /// Returns a rejection if an external account may not issue the write, or if the write would make
  /// one an owner or an administrator. Runs before the command's own rule, whose errors could
  /// reveal that a name is taken.
  Optional<Outcome> check(ChatChange change, long actor, Command.Write write) {
    return switch (write) {
      case Command.CreateRoom _, Command.CreateGroup _ ->
          forbid(change, actor, "create rooms or groups");
      case Command.SetInviteCode _ -> forbid(change, actor, "create invite codes");
      case Command.CreateWebhook _ -> forbid(change, actor, "create webhooks");
      case Command.SetAdministrator set when !set.remove() ->
          forbid(change, set.account(), "be an administrator");
      case Command.GiveRoom give -> forbid(change, give.account(), "own a room");
      case Command.SetRole set
          when set.role() == RoomRole.OWNER && access.hasRole(actor, set.room(), RoomRole.OWNER) ->
          forbid(change, set.account(), "own a room");
      case Command.Send send when !send.conversation().isRoom() ->
          send.conversation().isDirectOf(actor)
              ? checkKnown(change, actor, send.conversation().other(actor))
              : Optional.empty();
      case Command.Invite invite -> checkKnown(change, actor, invite.account());
      case Command.Write _ -> Optional.empty();
    };
  }

  private Optional<Outcome> forbid(ChatChange change, long account, String what) {
    return visibility.isExternal(account)
        ? Optional.of(change.reject(RejectionCode.FORBIDDEN, "an external account cannot " + what))
        : Optional.empty();
  }

  private Optional<Outcome> checkKnown(ChatChange change, long actor, long other) {
    return visibility.knows(actor, other)
        ? Optional.empty()
        : Optional.of(AccountRules.noSuchUser(change));
  }

  /// Makes an account external, or ordinary again. An ordinary one joins the default rooms.
  Outcome set(ChatChange change, Command.SetExternal set) {
    long id = set.account();
    Optional<Account> account = state.account(id).filter(found -> !found.isDeleted());
    if (account.isEmpty()) {
      return AccountRules.noSuchUser(change);
    }
    if (account.get().isExternal() != set.remove()) {
      return change.doneWithoutEffect();
    }
    if (set.remove()) {
      state.setKind(id, AccountKind.ORDINARY);
      rooms.enterDefaultRooms(change, id, false);
      return change.done();
    }
    if (!account.get().isPerson() || account.get().kind() != AccountKind.ORDINARY) {
      return change.reject(RejectionCode.FORBIDDEN, "a guest or a bot cannot be external");
    }
    if (state.isAdministrator(id)) {
      return change.reject(
          RejectionCode.FORBIDDEN, "an administrator cannot be external; dismiss them first");
    }
    limit(change, id);
    return change.done();
  }

  /// Makes an account external. It hands over the rooms that it owns, and stays in them. It leaves
  /// the default rooms and a public `#general`, which it joined unasked, and where it would still
  /// meet everyone.
  void limit(ChatChange change, long account) {
    state.setKind(account, AccountKind.EXTERNAL);
    members.addOwners(change, account, RoomOwnership.of(state));
    for (long room : state.roomsOf(account)) {
      RoomMember member = state.member(room, account).orElseThrow();
      if (member.role() == RoomRole.OWNER) {
        members.giveRole(change, member, RoomRole.MEMBER, account);
      }
    }
    List<Long> common = new ArrayList<>(new DefaultRooms(state).current());
    state
        .roomNamed(Room.GENERAL)
        .filter(general -> !general.isPrivate())
        .ifPresent(general -> common.add(general.id()));
    for (long room : common) {
      state
          .member(room, account)
          .ifPresent(member -> members.removeLeaver(change, member, new RoomChangeDetail.None()));
    }
    // Any visitor can become the keeper of a public room, in which others go on writing.
    for (long room : state.roomsKeptBy(account)) {
      if (!state.room(room).orElseThrow().isPrivate()) {
        state.setKeeper(room, Optional.empty());
      }
    }
  }
}
