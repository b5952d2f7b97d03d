package holdfast.console;

import static holdfast.api.RequestHeader.PLAIN;

import holdfast.api.AllMentions;
import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.console.SavedSessions.Unsent;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Asks before a message with `@all` notifies many people, and says if it will notify nobody.
/// Scripts are not asked.
record AllMentionCheck(
    UserInterface ui, Requests requests, LookupQueue lookups, Questions questions) {
  /// The most people that `@all` notifies without a question.
  static final int UNASKED_MAX = 50;

  boolean isNeeded(Unsent message) {
    return !ui.isScript()
        && message.conversation().startsWith("#")
        && AllMentions.isIn(message.text());
  }

  /// Looks up the room, in order with the other input lines.
  ///
  /// @param send runs if there is nothing to ask
  /// @param putAside runs before the question. Returns what to do after a yes, or empty if the
  ///   message has been deleted meanwhile
  /// @param keep runs instead if the user has entered another line, or this one has asked already
  void run(Unsent message, Runnable send, Supplier<Optional<Runnable>> putAside, Runnable keep) {
    String room = message.conversation();
    InputLine line = questions.line();
    Consumer<String> ask =
        whom -> {
          if (requests.isClosed()) {
            return;
          }
          if (line.isAbandoned() || line.hasAsked() || ui.screen().hasUnreadInput()) {
            keep.run();
            return;
          }
          boolean isJustTyped = line.text().endsWith(message.text());
          String quote = isJustTyped ? "" : "\n  " + ConsoleTexts.quoted(message.text());
          String question = "This notifies %s in %s. Send it?%s".formatted(whom, room, quote);
          putAside.get().ifPresent(confirmed -> questions.confirm(line, question, confirmed));
        };
    lookups.addForMessage(
        requests.send(
            new ClientRequest.Rooms(PLAIN, room, Optional.empty(), 1),
            OkPayload.Rooms.class,
            false),
        message.text(),
        page -> {
          Optional<OkPayload.RoomInfo> info =
              page.rooms().stream().filter(OkPayload.RoomInfo::member).findFirst();
          long others = info.map(found -> found.members() - 1).orElse(0L);
          if (info.filter(OkPayload.RoomInfo::allDenied).isPresent()) {
            ui.info(
                "Your @all notifies nobody in %s%s."
                    .formatted(
                        room, info.get().reserveAll() ? ": it is reserved for moderators" : ""));
            send.run();
          } else if (others > UNASKED_MAX) {
            ask.accept(others + " people");
          } else {
            send.run();
          }
        },
        _ -> ask.accept("everyone"));
  }
}
