package holdfast.chat;

import holdfast.chat.ChatEvent.RoomChange;
import holdfast.chat.model.Account;
import holdfast.chat.model.AdminAction;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.ErasedName;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Preferences;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.Room;
import holdfast.chat.model.RoomOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The last step of erasing a deleted account, after `MessageRules.removeWritten` has deleted its
/// messages and reactions. It removes the account's topics and titles, and gives it an
/// [ErasedName]. Rows refer to accounts by id, so that takes the name out of every response.
///
/// Reasons, past reactions and announcements are in append-only rows. They are withheld from
/// clients once their author has an erased name: see `EventEncoder`, `ErasedTexts` and `ListReads`.
final class ErasureRules {
  private final ChatState state;
  private final RoomSettingRules settings;

  ErasureRules(ChatState state) {
    this.state = state;
    this.settings = new RoomSettingRules(state);
  }

  /// Erases the account's texts in the command's rooms. One on hold keeps them, and the account
  /// then keeps its name.
  Outcome erase(ChatChange change, Command.EraseAccount erase) {
    Optional<Account> account = state.account(erase.account()).filter(Account::isDeleted);
    if (account.isEmpty()) {
      return change.reject(RejectionCode.FORBIDDEN, "delete the account before erasing it");
    }
    boolean isComplete = erase.isLast();
    for (long room : erase.rooms()) {
      Optional<Room> open = state.room(room).filter(found -> !found.closed());
      if (open.isPresent()) {
        isComplete &= eraseTexts(change, erase.account(), open.get());
      }
    }
    if (isComplete && !account.get().isErased()) {
      eraseName(change, account.get());
    }
    return change.done();
  }

  /// Returns false if a hold keeps a text of the account.
  private boolean eraseTexts(ChatChange change, long account, Room room) {
    long id = room.id();
    RoomOptions options = state.roomOptions(id);
    boolean hasTopic = !room.topic().isEmpty() && isAuthor(account, id, RoomChange.TOPIC);
    // Clients make a group's first title from its members' real names.
    boolean listsMembers =
        options.isGroup() && state.lastChangeOfText(id, RoomChange.TITLE).isEmpty();
    boolean hasTitle =
        !options.title().isEmpty() && (listsMembers || isAuthor(account, id, RoomChange.TITLE));
    if (state.isOnHold(ConversationId.room(id))) {
      return !hasTopic && !hasTitle;
    }
    if (hasTopic) {
      state.setTopic(id, "");
      change.emitRoomChange(
          state, id, RoomChange.TOPIC, account, account, new RoomChangeDetail.NewTopic(""));
    }
    if (hasTitle) {
      settings.setOptions(
          change,
          account,
          id,
          new RoomOptions("", options.posting(), options.isGroup(), options.reservesAll()));
    }
    return true;
  }

  private boolean isAuthor(long account, long room, RoomChange text) {
    return state
        .lastChangeOfText(room, text)
        .or(() -> state.creatorOf(room))
        .equals(Optional.of(account));
  }

  private void eraseName(ChatChange change, Account account) {
    long id = account.id();
    List<String> names = new ArrayList<>(state.accountAliases(id));
    names.add(account.username());
    removeFromPreferences(names);
    state.removeBlocksAgainst(id);
    state.renameAccount(change.id(), change.events().size(), id, ErasedName.of(id));
    state.retireAliases(id);
    state.addAdminAction(
        new AdminAction(
            change.id(),
            change.time(),
            0,
            AdminAction.Kind.ERASE_ACCOUNT,
            id,
            0,
            account.username()));
    // Servers refresh the name that they have cached, as for a guest who has left.
    change.emit(
        part -> new ChatEvent.TokensRevoked(change.id(), part, id, account.generation(), true));
  }

  /// Removes other users' settings that contain one of the names.
  private void removeFromPreferences(List<String> names) {
    for (String name : names) {
      for (String prefix : Preferences.SETTINGS) {
        String setting = prefix + "@" + name;
        state.accountsWithPreference(setting).forEach(one -> state.removePreference(one, setting));
      }
    }
    for (long other : state.accountsWithPreference(Preferences.IGNORE)) {
      List<String> ignored =
          new ArrayList<>(Preferences.words(state.preference(other, Preferences.IGNORE)));
      if (!ignored.removeAll(names)) {
        continue;
      }
      if (ignored.isEmpty()) {
        state.removePreference(other, Preferences.IGNORE);
      } else {
        state.setPreference(other, Preferences.IGNORE, String.join(" ", ignored));
      }
    }
  }
}
