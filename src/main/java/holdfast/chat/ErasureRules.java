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
import java.util.stream.IntStream;

/// The last step of erasing a deleted account, after `MessageRules.removeWritten` has deleted its
/// messages and reactions. It removes the account's topics and titles, renames its groups, and
/// gives it an [ErasedName]. Rows refer to accounts by id, so that takes the name out of every
/// response.
///
/// Its reasons and announcements are deleted together with its name. Past reactions, events in
/// memory and reasons in rooms on hold remain, and are withheld from clients: see `EventEncoder`
/// and `ErasedTexts`.
final class ErasureRules {
  /// Clients make a group's name from its members' names, and cut it at this length.
  private static final int CUT_GROUP_NAME_LENGTH = 32;

  private final ChatState state;
  private final RoomSettingRules settings;
  private final NameRules nameRules;

  ErasureRules(ChatState state) {
    this.state = state;
    this.settings = new RoomSettingRules(state);
    this.nameRules = new NameRules(state);
  }

  /// Erases the account's texts in the command's rooms. One on hold keeps them, and the account
  /// then keeps its name.
  Outcome erase(ChatChange change, Command.EraseAccount erase) {
    Optional<Account> account = state.account(erase.account()).filter(Account::isDeleted);
    if (account.isEmpty()) {
      return change.reject(RejectionCode.FORBIDDEN, "delete the account before erasing it");
    }
    List<String> names = new ArrayList<>(state.accountAliases(erase.account()));
    names.add(Account.originalName(account.get().username()));
    boolean isComplete = erase.isLast();
    List<Room> rooms =
        erase.rooms().stream()
            .distinct()
            .flatMap(id -> state.room(id).stream())
            .filter(room -> !room.closed())
            .toList();
    for (Room room : rooms) {
      isComplete &= eraseTexts(change, erase.account(), room);
    }
    // Renames come afterwards, because a command's room events must have consecutive parts.
    for (Room room : rooms) {
      isComplete &= renameGroup(change, names, room);
    }
    if (isComplete) {
      state.eraseEventTexts(erase.account());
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

  /// Renames a group that is named after the account. Returns false if a hold keeps that name.
  private boolean renameGroup(ChatChange change, List<String> names, Room room) {
    long id = room.id();
    if (!state.roomOptions(id).isGroup()) {
      return true;
    }
    boolean isNamed = mayContain(room.name(), names);
    if (state.isOnHold(ConversationId.room(id))) {
      return !isNamed;
    }
    if (isNamed) {
      nameRules.setRoomName(change, id, room.name(), freeGroupName(id));
    }
    if (state.roomAliases(id).stream().anyMatch(alias -> mayContain(alias, names))) {
      state.hideRoomAliases(id);
    }
    return true;
  }

  private static boolean mayContain(String group, List<String> names) {
    return group.length() >= CUT_GROUP_NAME_LENGTH || names.stream().anyMatch(group::contains);
  }

  private String freeGroupName(long room) {
    String name = "#group-" + Long.toString(room, Character.MAX_RADIX);
    return IntStream.iterate(1, number -> number + 1)
        .mapToObj(number -> number == 1 ? name : name + "-" + number)
        .filter(one -> state.roomNamed(one).isEmpty() && nameRules.reservedFor(one).isEmpty())
        .findFirst()
        .orElseThrow();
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
    // Only connected clients get the former name, which is no alias. A replay omits it.
    ChatEvent event =
        change.emit(part -> new ChatEvent.Renamed(change.id(), part, id, 0, account.username()));
    state.renameAccount(event.id(), event.part(), id, ErasedName.of(id));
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
