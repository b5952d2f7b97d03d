package holdfast.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.Preferences;
import holdfast.chat.model.Room;
import java.util.List;
import java.util.Optional;

/// Keeps the names in preferences current: those of conversation settings, and those in the ignore
/// list. An alias is replaced only for an account that may see its object, because the result would
/// reveal the new name.
public final class PreferenceNames {
  private final ChatState state;
  private final Visibility visibility;

  public PreferenceNames(ChatState state) {
    this.state = state;
    this.visibility = new Visibility(state);
  }

  /// Returns the name under which the account's preference `name` is stored.
  public String current(long account, String name) {
    Optional<String> kind = Preferences.kindOf(name);
    if (kind.isEmpty() || state.commandVersion() < Command.VERSION_1_6) {
      return name;
    }
    String setting = kind.get().substring(0, kind.get().length() - 1);
    String conversation = name.substring(setting.length());
    return conversation.startsWith("@")
        ? kind.get() + username(account, conversation.substring(1))
        : setting
            + state
                .roomNamed(conversation)
                .filter(room -> state.member(room.id(), account).isPresent())
                .map(Room::name)
                .orElse(conversation);
  }

  /// Returns a value or word of the account's preference `name`, without aliases.
  String currentWords(long account, String name, String value) {
    if (!name.equals(Preferences.IGNORE) || state.commandVersion() < Command.VERSION_1_6) {
      return value;
    }
    List<String> words = Preferences.words(Optional.of(value));
    List<String> current = words.stream().map(word -> username(account, word)).toList();
    return current.equals(words) ? value : String.join(" ", current.stream().distinct().toList());
  }

  private String username(long viewer, String name) {
    return state
        .accountNamed(name)
        .filter(found -> visibility.knows(viewer, found.id()))
        .map(Account::username)
        .orElse(name);
  }

  /// Moves the preferences that name an account. An ignore list may then exceed the length of a
  /// value: it cannot grow until it is shorter again.
  void onRenamed(long renamed, String old, String name) {
    for (String setting : Preferences.SETTINGS) {
      String from = setting + "@" + old;
      for (long account : state.accountsWithPreference(from)) {
        if (visibility.knows(account, renamed)) {
          state.setPreference(
              account, setting + "@" + name, state.preference(account, from).orElseThrow());
          state.removePreference(account, from);
        }
      }
    }
    for (long account : state.accountsWithPreference(Preferences.IGNORE)) {
      List<String> words = Preferences.words(state.preference(account, Preferences.IGNORE));
      if (words.contains(old) && visibility.knows(account, renamed)) {
        List<String> moved =
            words.stream().map(word -> word.equals(old) ? name : word).distinct().toList();
        state.setPreference(account, Preferences.IGNORE, String.join(" ", moved));
      }
    }
  }
}
