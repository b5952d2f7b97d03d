package holdfast.chat;

import static holdfast.chat.model.Room.GENERAL;

import holdfast.chat.model.Account;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Preferences;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.Room;
import holdfast.chat.model.RoomRole;
import java.util.List;
import java.util.Optional;

/// Decides who may take a name, by creating or by renaming, and renames accounts and rooms.
///
/// Scripts and IRC clients know a room only by its name, and members can be added to a room
/// unasked. So **a name or alias of a deleted private room passes only to a private room, and only
/// through one of its last owners or an operator.**
final class NameRules {
  private final ChatState state;
  private final RoomAccess access;

  NameRules(ChatState state) {
    this.state = state;
    this.access = new RoomAccess(state);
  }

  /// Rejects a username that is taken. A deleted account keeps its names, unless it was a guest
  /// account.
  Optional<Outcome> checkUsername(ChatChange change, String username) {
    return state.isUsernameTaken(username)
        ? Optional.of(
            change.reject(
                RejectionCode.USERNAME_TAKEN, username + " is taken; choose another name"))
        : Optional.empty();
  }

  /// Returns a rejection if `actor` may not give this name to a room.
  ///
  /// @param actor an account, or 0 for an operator
  Optional<Outcome> checkRoomName(ChatChange change, long actor, String name, boolean isPrivate) {
    if (state.roomNamed(name).isPresent()) {
      return roomExists(change, name + " already exists; join it or choose another name");
    }
    Optional<List<Long>> owners = reservedFor(name);
    if (owners.isPresent() && actor != 0 && !owners.get().contains(actor)) {
      return roomExists(change, name + " is taken; choose another name");
    }
    if (!isPrivate
        && (owners.isPresent()
            || (state.commandVersion() == Command.VERSION_1_5 && state.wasPrivate(name)))) {
      return roomExists(
          change,
          name
              + " was a private room; choose another name, or give it to a private room and then make that public");
    }
    return name.equals(GENERAL) && actor != 0 && !mayCreateGeneral(actor)
        ? Optional.of(
            change.reject(RejectionCode.FORBIDDEN, "only an administrator can create " + GENERAL))
        : Optional.empty();
  }

  /// Returns the last owners of the deleted private room for which the name is reserved, if any.
  Optional<List<Long>> reservedFor(String name) {
    return state.commandVersion() < Command.VERSION_1_6 ? Optional.empty() : state.lastOwners(name);
  }

  /// New accounts join `#general`, so its owner could otherwise pose as the team's administrator.
  boolean mayCreateGeneral(long account) {
    return state.commandVersion() < Command.VERSION_1_3
        || state.isAdministrator(account)
        || !state.hasAdministrators();
  }

  private static Optional<Outcome> roomExists(ChatChange change, String message) {
    return Optional.of(change.reject(RejectionCode.ROOM_EXISTS, message));
  }

  /// Renames a room.
  ///
  /// @param actor one of its owners, or 0 for an operator
  Outcome renameRoom(ChatChange change, long actor, Command.RenameRoom rename) {
    long id = rename.room();
    Optional<Room> room = access.openRoom(id);
    if (room.isEmpty()) {
      return RoomAccess.noSuchRoom(change);
    }
    if (actor != 0 && !access.hasRole(actor, id, RoomRole.OWNER)) {
      return access.checkAccess(change, actor, id).orElseGet(() -> RoomAccess.ownersOnly(change));
    }
    String old = room.get().name();
    String name = rename.name();
    if (name.equals(old)) {
      return change.doneWithoutEffect();
    }
    List<String> aliases = state.roomAliases(id);
    Optional<Outcome> rejection =
        aliases.contains(name)
            ? Optional.empty()
            : checkRoomName(change, actor, name, room.get().isPrivate())
                .or(() -> checkAliases(change, aliases));
    if (rejection.isPresent()) {
      return rejection.get();
    }
    setRoomName(change, id, old, name);
    return change.done();
  }

  /// Gives a room a name that has been checked.
  void setRoomName(ChatChange change, long id, String old, String name) {
    ChatEvent event = change.emit(part -> new ChatEvent.Renamed(change.id(), part, 0, id, old));
    state.renameRoom(event.id(), event.part(), id, name);
    Preferences.SETTINGS.forEach(
        setting -> state.movePreferenceOfMembers(id, setting + old, setting + name));
  }

  Outcome renameAccount(ChatChange change, Command.RenameAccount rename) {
    long id = rename.account();
    Optional<Account> account = state.account(id).filter(found -> !found.isDeleted());
    if (account.isEmpty()) {
      return AccountRules.noSuchUser(change);
    }
    if (!account.get().isPerson()) {
      return change.reject(
          RejectionCode.FORBIDDEN, "a guest or the account of a webhook cannot be renamed");
    }
    String old = account.get().username();
    String name = rename.name();
    if (name.equals(old)) {
      return change.doneWithoutEffect();
    }
    List<String> aliases = state.accountAliases(id);
    Optional<Outcome> rejection =
        aliases.contains(name)
            ? Optional.empty()
            : checkUsername(change, name).or(() -> checkAliases(change, aliases));
    if (rejection.isPresent()) {
      return rejection.get();
    }
    ChatEvent event = change.emit(part -> new ChatEvent.Renamed(change.id(), part, id, 0, old));
    state.renameAccount(event.id(), event.part(), id, name);
    new PreferenceNames(state).onRenamed(id, old, name);
    return change.done();
  }

  /// Rejects a further alias at the limit. Dropping the oldest instead would let another user take
  /// that name, and receive what is still sent to it.
  private static Optional<Outcome> checkAliases(ChatChange change, List<String> aliases) {
    return aliases.size() < ChatLimits.ALIASES_MAX
        ? Optional.empty()
        : Optional.of(
            change.reject(
                RejectionCode.LIMIT,
                "it has %d former names, which is the limit; choose one of them: %s"
                    .formatted(ChatLimits.ALIASES_MAX, String.join(", ", aliases))));
  }
}
