package holdfast.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.AccountKind;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomRole;
import holdfast.chat.model.Webhook;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Decides who gets the rooms, webhooks and bots of an account that is being disabled or deleted.
/// It changes nothing: [HandOverRules] acts on it, and operators and administrators preview it.
///
/// @param successor the account that is named to take over, or 0
/// @param by the administrator, or 0 for an operator
public record HandOver(
    OwnershipState state, long account, long successor, long by, boolean isDeletion) {
  /// The error message for an account that fails [#mayTakeOver].
  public static final String NOT_ELIGIBLE =
      "name another person, whose account is enabled, and is not external, a guest or a bot";

  /// A room that the account owns, or a private one that it was the last to leave.
  ///
  /// @param owner the account that gets the room, or 0
  /// @param isForSuccessor whether `owner` gets it as the named successor, and not by seniority
  /// @param isShared whether another owner remains
  /// @param isSolitary whether it has no other member and no hold, and so can be deleted with the
  ///   account
  /// @param webhooks the account's working webhooks in the room. They end, unless `isForSuccessor`
  public record RoomTransfer(
      long room,
      long owner,
      boolean isForSuccessor,
      boolean isShared,
      boolean isSolitary,
      List<Webhook> webhooks) {}

  /// Returns whether an account can be a successor, or be responsible for a bot.
  public static boolean mayTakeOver(Account account) {
    return account.isPerson() && RoomOwnership.mayInherit(account);
  }

  public boolean isSuccessorValid() {
    return successor == 0
        || (successor != account
            && state.account(successor).filter(HandOver::mayTakeOver).isPresent());
  }

  /// Returns whether `by` may know of the room, and name its successor.
  public boolean isVisible(long room) {
    return by == 0 || AdministratorRules.mayChoose(state, by, room);
  }

  public List<RoomTransfer> rooms() {
    Stream<RoomTransfer> owned =
        state.roomsOf(account).stream()
            .flatMap(room -> state.member(room, account).stream())
            .filter(member -> member.role() == RoomRole.OWNER)
            .map(this::owned);
    List<Long> left = isDeletion ? roomsLeftLast(state, account) : List.of();
    return Stream.concat(owned, left.stream().map(this::left)).toList();
  }

  /// Returns the bots for which the account is responsible. They pass to the successor, and keep
  /// running without one.
  public List<Long> bots() {
    return state.commandVersion() < Command.VERSION_1_6 ? List.of() : state.botsOf(account);
  }

  /// Returns the bots whose password the account has replaced as an administrator. Those passwords
  /// end, unless there is a successor.
  public List<Long> botPasswords() {
    return state.commandVersion() < Command.VERSION_1_6
        ? List.of()
        : state.botsWithPasswordFrom(account);
  }

  private RoomTransfer owned(RoomMember member) {
    long room = member.room();
    RoomOwnership ownership = RoomOwnership.of(state);
    boolean isShared = !ownership.isLastOwner(member);
    boolean isActive = Webhook.isActive(state.account(account), Optional.of(member));
    List<Webhook> webhooks =
        state.webhooks(room).stream()
            .filter(webhook -> isActive && webhook.by() == account && !webhook.isRevoked())
            .toList();
    // A webhook works only while an owner is responsible for it.
    boolean isForSuccessor = (!isShared || !webhooks.isEmpty()) && mayEnter(room);
    // Disabling an account again promotes no heir.
    Optional<RoomMember> heir = ownership.heirOf(member).filter(_ -> isDeletion || isActive);
    long owner = isForSuccessor ? successor : heir.map(RoomMember::account).orElse(0L);
    return new RoomTransfer(room, owner, isForSuccessor, isShared, isDeletable(room, 1), webhooks);
  }

  private RoomTransfer left(long room) {
    boolean isForSuccessor = mayEnter(room);
    return new RoomTransfer(
        room,
        isForSuccessor ? successor : 0,
        isForSuccessor,
        false,
        isDeletable(room, 0),
        List.of());
  }

  private boolean isDeletable(long room, int members) {
    return state.memberCount(room) == members && !state.isOnHold(ConversationId.room(room));
  }

  /// Returns whether the successor may become an owner of the room. A group is a conversation of
  /// the users in it, so no successor is added to one.
  private boolean mayEnter(long room) {
    return successor != 0
        && isVisible(room)
        && !state.isBanned(room, successor)
        && (!state.roomOptions(room).isGroup() || state.member(room, successor).isPresent());
  }

  /// Returns the private rooms without an owner to which only `account` can return, from command
  /// version 6 on. An external or bot account must have owned them.
  static List<Long> roomsLeftLast(OwnershipState state, long account) {
    Optional<Account> keeper = state.account(account).filter(found -> !found.isDeleted());
    if (state.commandVersion() < Command.VERSION_1_6 || keeper.isEmpty()) {
      return List.of();
    }
    return state.roomsKeptBy(account).stream()
        .filter(room -> state.room(room).orElseThrow().isPrivate())
        .filter(room -> !RoomOwnership.of(state).hasOwner(room))
        .filter(room ->
            keeper.get().kind() == AccountKind.ORDINARY
                || state.keeper(room).orElseThrow().role() == RoomRole.OWNER)
        .toList();
  }
}
