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

/// Tells a user who deletes their account what happens to their webhooks and bots.
final class OwnIntegrations {
  private OwnIntegrations() {}

  /// Returns a sentence for each.
  static List<String> describe(ChatClient client, String username) {
    List<String> lines = new ArrayList<>();
    Optional<Long> next = Optional.empty();
    try {
      do {
        var request =
            new UserAdmin.PreviewHandOver(LINEARIZABLE, username, Optional.empty(), true, next);
        HandOverPreview page = ChatClient.await(client.ask(request, HandOverPreview.class));
        page.items().forEach(item -> describe(item).ifPresent(lines::add));
        next = page.next();
      } while (next.isPresent());
    } catch (ChatException.Rejected _) {
      // An external account has no list, and a server may not have been upgraded yet.
    }
    return lines;
  }

  private static Optional<String> describe(HandOverItem item) {
    return item.username()
        .map(name ->
            switch (item.type()) {
              case ROOM -> "";
              case WEBHOOK ->
                  "The webhook %s in %s stops for good.".formatted(name, item.room().orElseThrow());
              case BOT -> "The bot %s keeps running, without a responsible person.".formatted(name);
              case PASSWORD -> "The bot %s stops until its password is replaced.".formatted(name);
            })
        .filter(line -> !line.isEmpty());
  }
}
