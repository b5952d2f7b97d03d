package holdfast.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.AccountKind;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomRole;
import java.util.Optional;
import java.util.function.Predicate;

/// Decides who owns a room: which owners count, and who inherits it from the last of them. It
/// changes nothing.
///
/// A disabled account keeps its role, but does not count as an owner. A disabled, external or bot
/// account never inherits. Before command version 6, every owner counts and every member inherits.
final class RoomOwnership {
  private static final long NOBODY = 0;

  private final OwnershipState state;

  /// The command version from which the current rule applies.
  private final int since;

  private RoomOwnership(OwnershipState state, int since) {
    this.state = state;
    this.since = since;
  }

  /// Returns the rule of the state's command version.
  static RoomOwnership of(OwnershipState state) {
    return new RoomOwnership(state, Command.VERSION_1_6);
  }

  /// Returns the current rule, even for an older state. `restore` replays no log, so it need not
  /// agree with older servers.
  static RoomOwnership current(OwnershipState state) {
    return new RoomOwnership(state, 0);
  }

  boolean isCurrent() {
    return state.commandVersion() >= since;
  }

  /// Returns whether the account can take over from another under the current rule.
  static boolean mayInherit(Account account) {
    return !account.isDisabled() && account.kind() == AccountKind.ORDINARY;
  }

  boolean hasOwner(long room) {
    return hasOwnerBesides(room, NOBODY);
  }

  /// Returns whether `member` is an owner, and no other owner counts.
  boolean isLastOwner(RoomMember member) {
    return member.role() == RoomRole.OWNER && !hasOwnerBesides(member.room(), member.account());
  }

  private boolean hasOwnerBesides(long room, long account) {
    boolean isCurrent = isCurrent();
    return first(room, RoomRole.OWNER, account, owner -> !isCurrent || !owner.isDisabled())
        .isPresent();
  }

  /// Returns the member to promote when `member` leaves, steps down or is disabled. Returns empty
  /// if the room has another owner, or if no member may inherit it.
  Optional<RoomMember> heirOf(RoomMember member) {
    return isLastOwner(member) ? nextInLine(member.room(), member.account()) : Optional.empty();
  }

  /// Returns the longest-standing moderator who may inherit, or else such a member. A guest is
  /// chosen only if all candidates are guests.
  Optional<RoomMember> nextInLine(long room, long leaving) {
    return isCurrent()
        ? candidate(room, leaving, account -> mayInherit(account) && !account.isGuest())
            .or(() -> candidate(room, leaving, RoomOwnership::mayInherit))
        : state.successor(room, leaving);
  }

  private Optional<RoomMember> candidate(long room, long leaving, Predicate<Account> filter) {
    return first(room, RoomRole.MODERATOR, leaving, filter)
        .or(() -> first(room, RoomRole.MEMBER, leaving, filter));
  }

  private Optional<RoomMember> first(
      long room, RoomRole role, long except, Predicate<Account> filter) {
    return state.firstMember(
        room,
        role,
        member ->
            member.account() != except
                && state.account(member.account()).filter(filter).isPresent());
  }
}
