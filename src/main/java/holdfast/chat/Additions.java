package holdfast.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.AccountKind;
import holdfast.chat.model.ChatLimits;
import java.util.Locale;
import java.util.Optional;

/// Decides which accounts can be added to a room without being asked. It changes nothing.
public final class Additions {
  /// Why an account cannot be added.
  public enum Obstacle {
    DELETED,
    DISABLED,
    GUEST,
    BANNED,
    /// The account has blocked the one who adds it.
    BLOCKED,
    TOO_MANY_ROOMS,
    ROOM_FULL;

    /// Returns the name in the protocol.
    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private final JoiningState state;
  private final long room;
  private final long actor;
  private final int roomsMax;
  private final int freePlaces;

  private Additions(JoiningState state, ChatLimits limits, long room, long actor, int roomsMax) {
    this.state = state;
    this.room = room;
    this.actor = actor;
    this.roomsMax = roomsMax;
    this.freePlaces = Math.max(0, limits.roomMembersMax() - state.memberCount(room));
  }

  /// Returns the rule for an administrator, or for an operator if `actor` is 0.
  public static Additions byAdministrator(
      JoiningState state, ChatLimits limits, long room, long actor) {
    return new Additions(state, limits, room, actor, limits.roomsPerAccountMax());
  }

  /// Returns the rule for an owner of the room.
  static Additions byOwner(JoiningState state, ChatLimits limits, long room, long actor) {
    return new Additions(state, limits, room, actor, unaskedRoomsMax(limits.roomsPerAccountMax()));
  }

  /// Returns the number of rooms from which users can no longer add an account to another. They
  /// could otherwise add it to so many that it could not join any room.
  static int unaskedRoomsMax(int roomsMax) {
    return Math.ceilDiv(roomsMax, 2);
  }

  /// Returns whether "everyone" includes the account: it must be an enabled person who is neither a
  /// guest nor external.
  public static boolean isOneOfEveryone(Account account) {
    return account.isPerson() && !account.isDisabled() && account.kind() == AccountKind.ORDINARY;
  }

  /// Returns how many more members the room could take when this object was created.
  int freePlaces() {
    return freePlaces;
  }

  /// Returns why the account cannot be added. Returns empty for a member.
  public Optional<Obstacle> obstacle(long id) {
    if (state.member(room, id).isPresent()) {
      return Optional.empty();
    }
    Optional<Account> account = state.account(id).filter(found -> !found.isDeleted());
    if (account.isEmpty()) {
      return Optional.of(Obstacle.DELETED);
    }
    if (account.get().isDisabled()) {
      return Optional.of(Obstacle.DISABLED);
    }
    if (account.get().isGuest()) {
      return Optional.of(Obstacle.GUEST);
    }
    if (state.isBanned(room, id)) {
      return Optional.of(Obstacle.BANNED);
    }
    if (state.isBlocked(id, actor)) {
      return Optional.of(Obstacle.BLOCKED);
    }
    if (state.roomCount(id) >= roomsMax) {
      return Optional.of(Obstacle.TOO_MANY_ROOMS);
    }
    return freePlaces == 0 ? Optional.of(Obstacle.ROOM_FULL) : Optional.empty();
  }

  /// Returns whether the account is not a member yet, and can be added.
  public boolean canAdd(long id) {
    return state.member(room, id).isEmpty() && obstacle(id).isEmpty();
  }
}
