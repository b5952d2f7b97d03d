package holdfast.console;

import static holdfast.api.RequestHeader.LINEARIZABLE;

import holdfast.api.OkPayload.HandOverItem;
import holdfast.api.OkPayload.HandOverPreview;
import holdfast.api.UserAdmin;
import holdfast.client.ChatClient;
import holdfast.client.ChatException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Tells a user who deletes their account what happens to their rooms, webhooks and bots.
/// [SolitaryRooms] lists the rooms that can be deleted with it.
final class OwnHandOver {
  private OwnHandOver() {}

  static List<HandOverItem> load(ChatClient client, String username) {
    List<HandOverItem> items = new ArrayList<>();
    Optional<Long> next = Optional.empty();
    try {
      do {
        var request =
            new UserAdmin.PreviewHandOver(LINEARIZABLE, username, Optional.empty(), true, next);
        HandOverPreview page = ChatClient.await(client.ask(request, HandOverPreview.class));
        page.items().stream().filter(item -> item.messages().isEmpty()).forEach(items::add);
        next = page.next();
      } while (next.isPresent());
    } catch (ChatException.Rejected _) {
      // An external account has no list, and a server may not have been upgraded yet.
    }
    return items;
  }

  static String describe(HandOverItem item) {
    String name = item.username().orElse("");
    String room = item.room().orElse("");
    return switch (item.type()) {
      case ROOM ->
          item.to()
              .map(heir -> "%s goes to %s.".formatted(room, heir))
              .orElse(
                  room
                      + (item.shared()
                          ? " keeps its other owners."
                          : " is left without an owner."));
      case WEBHOOK -> "The webhook %s in %s stops for good.".formatted(name, room);
      case BOT -> "The bot %s keeps running, without a responsible person.".formatted(name);
      case PASSWORD -> "The bot %s stops until its password is replaced.".formatted(name);
    };
  }
}
