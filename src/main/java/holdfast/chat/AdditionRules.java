package holdfast.chat;

import holdfast.chat.Additions.Obstacle;
import holdfast.chat.ChatEvent.RoomChange;
import holdfast.chat.model.Account;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RoomRole;
import java.util.List;
import java.util.Optional;

/// The rules by which owners and administrators add accounts to a room, as [Additions] allows.
final class AdditionRules {
  /// The most new members of one command that the room is told about one by one.
  static final int ANNOUNCED_MAX = 20;

  /// The most events that all members together get in that way.
  static final int DELIVERIES_MAX = 10_000;

  private final ChatState state;
  private final ChatLimits limits;
  private final RoomMemberRules members;
  private final RoomAccess access;

  AdditionRules(ChatState state, ChatLimits limits, RoomMemberRules members) {
    this.state = state;
    this.limits = limits;
    this.members = members;
    this.access = new RoomAccess(state);
  }

  /// Adds all accounts at an owner's request, or none.
  Outcome addByOwner(ChatChange change, long actor, Command.AddMembers add) {
    long room = add.room();
    Optional<Outcome> rejection = access.checkAccess(change, actor, room);
    if (rejection.isPresent()) {
      return rejection.get();
    }
    if (!access.hasRole(actor, room, RoomRole.OWNER)) {
      return RoomAccess.ownersOnly(change);
    }
    if (access.isGuest(actor)) {
      return change.reject(
          RejectionCode.FORBIDDEN, "guests cannot add others; choose a password first");
    }
    Additions additions = Additions.byOwner(state, limits, room, actor);
    for (long account : add.accounts()) {
      Optional<Obstacle> obstacle = additions.obstacle(account);
      if (obstacle.isPresent()) {
        return reject(change, account, obstacle.get());
      }
    }
    List<Long> accounts = add.accounts().stream().distinct().filter(additions::canAdd).toList();
    return accounts.size() > additions.freePlaces()
        ? reject(change, accounts.get(additions.freePlaces()), Obstacle.ROOM_FULL)
        : add(change, actor, room, accounts);
  }

  private Outcome reject(ChatChange change, long account, Obstacle obstacle) {
    String name = state.account(account).map(Account::username).orElse("");
    return switch (obstacle) {
      case DELETED -> AccountRules.noSuchUser(change);
      case DISABLED -> change.reject(RejectionCode.FORBIDDEN, name + " is disabled");
      case GUEST ->
          change.reject(RejectionCode.FORBIDDEN, name + " is a guest; invite them instead");
      case BANNED ->
          change.reject(
              RejectionCode.FORBIDDEN, name + " is banned from the room; lift the ban first");
      case BLOCKED -> change.reject(RejectionCode.BLOCKED, name + " has blocked you");
      case TOO_MANY_ROOMS ->
          change.reject(
              RejectionCode.LIMIT, name + " is in too many rooms to be added; invite them instead");
      case ROOM_FULL -> change.reject(RejectionCode.LIMIT, "the room has no place for " + name);
    };
  }

  /// Adds those of the accounts that can be added, for an administrator or an operator.
  Outcome addByAdministrator(ChatChange change, long actor, Command.AddAccounts add) {
    if (access.openRoom(add.room()).isEmpty()) {
      return RoomAccess.noSuchRoom(change);
    }
    Additions additions = Additions.byAdministrator(state, limits, add.room(), actor);
    List<Long> accounts =
        add.accounts().stream()
            .distinct()
            .filter(additions::canAdd)
            .limit(additions.freePlaces())
            .toList();
    return add(change, actor, add.room(), accounts);
  }

  /// Adds the accounts. If an event for each of them to every member would be too many, each gets
  /// only its own, and the room gets one with their number.
  private Outcome add(ChatChange change, long actor, long room, List<Long> accounts) {
    if (accounts.isEmpty()) {
      return change.doneWithoutEffect();
    }
    int count = accounts.size();
    boolean inBulk =
        count > ANNOUNCED_MAX || count * (state.memberCount(room) + count) > DELIVERIES_MAX;
    // An event names no outsider, who would not exist for an external member.
    boolean isNamed = state.member(room, actor).isPresent();
    Visibility visibility = new Visibility(state);
    for (long account : accounts) {
      members.add(
          change,
          account,
          room,
          isNamed ? actor : account,
          new RoomChangeDetail.Added(visibility.isExternal(account), inBulk));
    }
    if (inBulk) {
      long last = accounts.getLast();
      change.emitRoomChange(
          state,
          room,
          RoomChange.ADDED,
          last,
          isNamed ? actor : last,
          new RoomChangeDetail.NewMembers(
              count, accounts.stream().anyMatch(visibility::isExternal)));
    }
    return change.done();
  }
}
