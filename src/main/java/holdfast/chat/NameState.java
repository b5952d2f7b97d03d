package holdfast.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.Room;
import java.util.List;
import java.util.Optional;

/// The names of accounts and rooms. A name that was given up by a rename is a *former name*. It
/// stays an *alias*, which resolves to the same object, and no other object can take it. A room's
/// aliases end when it is closed. The methods that change names require command version 6.
public interface NameState {
  /// Returns the account with this name or alias.
  Optional<Account> accountNamed(String username);

  /// Returns whether an account has or had this name, even if it no longer resolves.
  boolean isUsernameTaken(String username);

  /// Returns the account's aliases, oldest first.
  List<String> accountAliases(long account);

  /// Renames an account, and keeps its present name as an alias. The new name must be free, or one
  /// of its aliases.
  ///
  /// @param id the command; with `part`, the place of the rename among the events
  void renameAccount(long id, int part, long account, String newName);

  /// Makes the account's aliases resolve to nothing. They stay taken.
  void retireAliases(long account);

  /// Returns the open room with this name or alias, which includes `#`.
  Optional<Room> roomNamed(String name);

  /// Returns the room's aliases, oldest first.
  List<String> roomAliases(long room);

  /// Stops listing and replaying the room's aliases. They still resolve, so that no other room gets
  /// what is sent to them.
  void hideRoomAliases(long room);

  /// Renames an open room, like [#renameAccount].
  void renameRoom(long id, int part, long room, String newName);

  /// Records that the command `id` has closed a room, and who owned it last.
  ///
  /// @param id 0 for a room that was never in use, which reserves no name
  void setLastOwners(long room, long id, List<Long> owners);

  /// Returns the last owners of the room that was closed last with this name or alias, if that room
  /// was private. Requires command version 6.
  Optional<List<Long>> lastOwners(String name);
}
