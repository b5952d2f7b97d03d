package holdfast.console;

import static holdfast.api.RequestHeader.PLAIN;
import static holdfast.console.Arguments.account;
import static holdfast.console.Arguments.pattern;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.ServerAddress;
import java.util.Optional;
import java.util.function.LongFunction;

/// The commands about accounts, the user's sessions and the servers.
record AccountCommands(
    UserInterface ui, Requests requests, KnownNames names, Conversations conversations) {
  void users(String rest) {
    LongFunction<String> time = ui.dates()::dayAndTime;
    Listing.users(pattern(rest, '@'))
        .print(ui, requests, page -> TextTable.users(names.learn(page), time));
  }

  void whois(String rest) {
    String name = account(rest);
    requests.ask(
        header -> new ClientRequest.Users(header, name, Optional.empty(), 1),
        OkPayload.Users.class,
        response -> {
          if (response.users().isEmpty()) {
            ui.info("There is no account " + name + ". /users lists all.");
            return;
          }
          OkPayload.User user = response.users().getFirst();
          String seen = TextTable.seen(user, ui.dates()::dayAndTime);
          String rooms = String.join(", ", conversations.roomsOf(user.username()));
          ui.info(
              "@"
                  + user.username()
                  + TextTable.mark(user.kind())
                  + user.name().map(real -> " (" + real + ")").orElse("")
                  + (user.online()
                      ? " is online"
                      : " is offline" + (seen.isEmpty() ? "" : "; " + seen))
                  + (user.guest() ? ", as a guest" : "")
                  + "."
                  + (rooms.isEmpty() ? "" : " In " + rooms + "."));
        });
  }

  void realName(String rest) {
    if (rest.isEmpty()) {
      whois(ui.me());
      return;
    }
    String name = rest.equals("-") ? "" : rest;
    requests.change(
        new ClientRequest.SetProfile(PLAIN, Optional.of(name), Optional.empty()),
        name.isEmpty() ? "Your real name was removed." : "Your real name is set.");
  }

  void block(String rest) {
    String who = account(rest);
    requests.change(
        new ClientRequest.Block(PLAIN, who),
        "%1$s is blocked and cannot write to you. /unblock %1$s removes the block.".formatted(who));
  }

  void unblock(String rest) {
    String who = account(rest);
    requests.change(
        new ClientRequest.Unblock(PLAIN, who), who + " is unblocked and can write to you again.");
  }

  void sessions(String rest) {
    if (rest.isEmpty()) {
      String none = "No session is listed yet; try again in a moment.";
      requests.ask(
          ClientRequest.Sessions::new,
          OkPayload.Sessions.class,
          response -> ui.rows(TextTable.sessions(response, none, ui.dates()::dayAndTime)));
    } else {
      long session = Long.parseLong(rest.replaceAll("\\D", ""));
      requests.change(new ClientRequest.EndSession(PLAIN, session), "That session was signed out.");
    }
  }

  void status() {
    requests.list(new ClientRequest.Status(PLAIN), OkPayload.Status.class, TextTable::status);
  }

  void switchCluster() {
    if (!requests.client().switchCluster()) {
      throw new Arguments.BadLineException(
          "There is no other cluster to change to. /room #ROOM or /query NAME opens a conversation.");
    }
    ui.info("Changing to the other cluster.");
  }

  void server() {
    Optional<String> id = requests.client().server().map(ServerAddress::serverId);
    ui.info(id.map(one -> "Connected to server " + one + ".").orElse("Not connected."));
  }
}
