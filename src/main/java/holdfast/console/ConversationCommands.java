package holdfast.console;

import static holdfast.console.Arguments.prefixed;

import holdfast.api.ClientRequest;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import java.util.List;
import java.util.Optional;

/// The commands that open a conversation.
record ConversationCommands(
    UserInterface ui,
    Requests requests,
    KnownNames names,
    Conversations conversations,
    Navigator navigator,
    Pager pager,
    NameLookups nameLookups) {
  /// Opens the conversation with an account. Text that is not a valid account name is treated as a
  /// real name.
  void query(String rest) {
    String name = prefixed(rest, '@');
    if (name.startsWith("@") && NameSyntax.conversation(name).isEmpty()) {
      queryRealName(name.substring(1));
    } else {
      navigator.enter(Arguments.soleConversation(name));
    }
  }

  /// Opens the conversation with the only account that has this real name, or else lists the
  /// possible matches. No conversation is open until the response arrives.
  private void queryRealName(String name) {
    long choice = navigator.open("");
    requests.ask(
        header ->
            new ClientRequest.Users(
                header, "*", Optional.empty(), Requests.ROWS, Optional.of(name)),
        OkPayload.Users.class,
        found -> {
          names.learn(found);
          Optional<String> sought = Optional.of(NameSyntax.foldForSearch(name));
          List<OkPayload.User> exact =
              found.users().stream()
                  .filter(user -> user.name().map(NameSyntax::foldForSearch).equals(sought))
                  .toList();
          if (exact.size() == 1 && !found.more()) {
            String person = "@" + exact.getFirst().username();
            navigator.resolve(choice, person);
            pager.show(person, false);
          } else if (found.users().isEmpty()) {
            requests.error(
                "No user has the real name %s. To send a message, use /msg NAME TEXT."
                    .formatted(name));
          } else {
            requests.error("Use /query with an account name. Possible matches:");
            ui.rows(
                found.users().stream()
                    .map(user -> "@" + user.username() + "  " + user.name().orElse(""))
                    .toList());
            if (found.more()) {
              ui.info("… and more: type more of the name.");
            }
          }
        });
  }

  void openRoom(String text) {
    if (text.startsWith("@")) {
      navigator.enter(Arguments.soleConversation(text));
    } else {
      String before = conversations.current();
      nameLookups.openRoom(text, room -> pager.show(room, room.equals(before)));
    }
  }

  void next() {
    open(conversations.nextUnread(), "Nothing is unread.");
  }

  void last() {
    open(navigator.previous(), "No other conversation was open.");
  }

  private void open(Optional<String> name, String none) {
    name.ifPresentOrElse(navigator::enter, () -> ui.info(none));
  }
}
