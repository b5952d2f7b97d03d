package holdfast.command;

import holdfast.api.OkPayload.HandOverItem;
import holdfast.api.OkPayload.HandOverPreview;
import holdfast.api.UserAdmin;
import holdfast.console.TextTable;
import holdfast.operate.OperatorClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The list that `user disable` and `user delete` print first: an account's rooms, webhooks and
/// bots, and who gets each.
record HandOverList(String username, List<HandOverItem> items) {
  static final String SUCCESSOR_HELP =
      "Who takes over its rooms, including private ones, and its webhooks and bots.";

  static HandOverList load(
      OperatorClient client, String username, Optional<String> successor, boolean isDeletion)
      throws Exception {
    List<HandOverItem> items = new ArrayList<>();
    Optional<Long> next = Optional.empty();
    do {
      HandOverPreview page =
          client.ask(
              new UserAdmin.PreviewHandOver(
                  OperatorClient.idempotentHeader(), username, successor, isDeletion, next),
              HandOverPreview.class);
      items.addAll(page.items());
      next = page.next();
    } while (next.isPresent());
    return new HandOverList(username, items);
  }

  /// Returns the rooms that can be deleted with the account.
  List<String> solitaryRooms() {
    return items.stream()
        .filter(item -> item.messages().isPresent())
        .flatMap(item -> item.room().stream())
        .toList();
  }

  /// Returns whether anything passes on or ends, which enabling the account does not undo.
  boolean hasLastingEffect() {
    return items.stream().anyMatch(item -> item.to().isPresent() || isSecret(item));
  }

  private static boolean isSecret(HandOverItem item) {
    return item.type() == HandOverItem.Type.WEBHOOK || item.type() == HandOverItem.Type.PASSWORD;
  }

  /// Returns a line for each item, without advice about a successor.
  List<String> outcomes() {
    return items.stream().map(item -> subject(item) + " " + outcome(item)).toList();
  }

  /// @param deletesRooms whether the [#solitaryRooms] are to be deleted
  List<String> lines(boolean deletesRooms) {
    if (items.isEmpty()) {
      return List.of();
    }
    List<String> deleted = deletesRooms ? solitaryRooms() : List.of();
    List<String> lines =
        new ArrayList<>(List.of("The rooms, webhooks and bots of " + username + ":"));
    boolean hasEndingWebhook = false;
    boolean hasKnownSecret = false;
    for (HandOverItem item : items) {
      if (item.room().filter(deleted::contains).isPresent()) {
        lines.add("  %s is deleted too".formatted(subject(item)));
        continue;
      }
      lines.add("  " + subject(item) + " " + outcome(item));
      boolean ends = isSecret(item) && item.to().isEmpty();
      hasEndingWebhook |= ends && item.type() == HandOverItem.Type.WEBHOOK;
      hasKnownSecret |= item.type() != HandOverItem.Type.ROOM && !ends;
    }
    if (hasEndingWebhook) {
      lines.add("A webhook keeps its URL only if a --successor takes over its room.");
    }
    if (hasKnownSecret) {
      lines.add(
          "%s may know the URLs and passwords that stay valid. The new owner can choose Replace beside a webhook in its room's panel. Replace a password with `user reset NAME --bot`."
              .formatted(username));
    }
    return lines;
  }

  private static String subject(HandOverItem item) {
    return switch (item.type()) {
      case ROOM ->
          item.room().orElseThrow()
              + item.messages()
                  .map(count ->
                      " (no other member, %s)".formatted(TextTable.count(count, "message")))
                  .orElse("");
      case WEBHOOK ->
          "webhook %s in %s".formatted(item.username().orElseThrow(), item.room().orElseThrow());
      case BOT -> "bot " + item.username().orElseThrow();
      case PASSWORD -> "the password of " + item.username().orElseThrow();
    };
  }

  private static String outcome(HandOverItem item) {
    String otherwise =
        switch (item.type()) {
          case ROOM -> item.shared() ? "keeps its other owners" : "is left without an owner";
          case WEBHOOK -> "stops for good";
          case BOT -> "keeps running, without a responsible person";
          case PASSWORD -> "ends, and the bot stops until `user reset NAME --bot`";
        };
    return item.to().map(name -> "goes to " + name).orElse(otherwise)
        + (item.messages().isPresent() ? "; --rooms deletes it" : "");
  }
}
