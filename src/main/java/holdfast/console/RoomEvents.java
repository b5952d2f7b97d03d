package holdfast.console;

import holdfast.api.ServerEvent;
import java.util.List;

/// Handles the events about rooms and their members.
record RoomEvents(
    UserInterface ui,
    Requests requests,
    KnownNames names,
    Conversations conversations,
    NameLookups nameLookups) {
  void onRoom(ServerEvent.Room event) {
    String room = event.room();
    boolean aboutMe = event.username().equals(ui.me());
    boolean isGone = aboutMe && (event.change().equals("left") || event.change().equals("kicked"));
    if (isGone || (aboutMe && List.of("joined", "created").contains(event.change()))) {
      conversations.onMembership(room, !isGone);
    }
    event.title().ifPresent(title -> names.learnTitle(room, title));
    if (ui.isTerminal() && aboutMe && event.change().equals("invited")) {
      Runnable print =
          () ->
              ui.info(
                  "%s invited you to %s (/join %s)".formatted(event.by(), names.label(room), room));
      requests.handle(nameLookups.rooms(room), _ -> print.run(), _ -> print.run());
      return;
    }
    if (aboutMe && event.change().equals("joined") && event.added() > 0) {
      ui.info(
          (event.by().equals(ui.me()) ? "You were added" : event.by() + " added you")
              + " to "
              + room
              + ".");
      return;
    }
    if (event.deleted()) {
      ui.info(
          room + " was deleted" + (event.by().equals(ui.me()) ? "." : " by " + event.by() + "."));
      return;
    }
    boolean isShown =
        isGone
            ? event.change().equals("kicked")
            : !ui.isTerminal() || room.equals(conversations.current());
    if (isShown) {
      ConsoleTexts.room(event, ui.me()).ifPresent(ui::info);
    }
  }
}
