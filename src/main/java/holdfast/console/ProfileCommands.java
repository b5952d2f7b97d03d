package holdfast.console;

import static holdfast.console.Arguments.account;

import holdfast.api.ClientRequest;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import java.util.List;
import java.util.Optional;

/// The commands that show and edit user profiles.
final class ProfileCommands {
  private ProfileCommands() {}

  static void whois(Chat chat, String rest) {
    String name = account(rest);
    chat.ask(
        header -> new ClientRequest.Users(header, name, Optional.empty(), 1),
        OkPayload.Users.class,
        response -> {
          if (response.users().isEmpty()) {
            chat.out.info("There is no account " + name + ". /users lists all.");
            return;
          }
          OkPayload.User user = response.users().getFirst();
          String seen =
              user.lastSeen() == 0 ? "" : "; last seen " + chat.dates().dayAndTime(user.lastSeen());
          String rooms = String.join(", ", chat.roomsOf(user.username()));
          chat.out.info(
              "@"
                  + user.username()
                  + user.name().map(real -> " (" + real + ")").orElse("")
                  + (user.online() ? " is online" : " is offline" + seen)
                  + (user.guest() ? ", as a guest" : "")
                  + "."
                  + (rooms.isEmpty() ? "" : " In " + rooms + "."));
        });
  }

  static void realName(Chat chat, String rest) {
    if (rest.isEmpty()) {
      whois(chat, chat.me);
      return;
    }
    String name = rest.equals("-") ? "" : rest;
    chat.change(
        new ClientRequest.SetProfile(RequestHeader.PLAIN, Optional.of(name), Optional.empty()),
        name.isEmpty() ? "Your real name was removed." : "Your real name is set.");
  }

  /// Opens the conversation with the only account that has this real name, or else lists the
  /// possible matches. No conversation is open until the response arrives.
  static void queryRealName(Chat chat, String name) {
    long choice = chat.open("");
    chat.ask(
        header ->
            new ClientRequest.Users(
                header, "*", Optional.empty(), Commands.ROWS, Optional.of(name)),
        OkPayload.Users.class,
        found -> {
          chat.learn(found);
          Optional<String> sought = Optional.of(NameSyntax.foldForSearch(name));
          List<OkPayload.User> exact =
              found.users().stream()
                  .filter(user -> user.name().map(NameSyntax::foldForSearch).equals(sought))
                  .toList();
          if (exact.size() == 1 && !found.more()) {
            String person = "@" + exact.getFirst().username();
            chat.resolve(choice, person);
            chat.show(person, false);
          } else if (found.users().isEmpty()) {
            chat.error(
                "No user has the real name %s. To send a message, use /msg NAME TEXT."
                    .formatted(name));
          } else {
            chat.error("Use /query with an account name. Possible matches:");
            chat.rows(
                found.users().stream()
                    .map(user -> "@" + user.username() + "  " + user.name().orElse(""))
                    .toList());
          }
        });
  }
}
