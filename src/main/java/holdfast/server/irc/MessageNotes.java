package holdfast.server.irc;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;

/// Tells a client of what happens to messages that it has. Events name the message by its `seq`
/// only, and IRC by its id, so one that was not shown lately is looked up, and told of a little
/// later.
final class MessageNotes {
  /// Older messages have their age in hours.
  private static final int MINUTES_MAX = 120;

  private final IrcClient client;

  MessageNotes(IrcClient client) {
    this.client = client;
  }

  /// IRC has no form for an edit: it is shown as a notice that refers to the message.
  void edited(ServerEvent.MessageEdited event) {
    about(
        event.conversation(),
        event.seq(),
        (reply, message) -> {
          Map<String, String> tags =
              Map.of(
                  "time", ServerLine.time(event.edited()),
                  "+draft/reply", id(event.conversation(), message));
          new MessageLines(client)
              .plain(
                  MessageLines.Shown.of(event.conversation(), message),
                  "NOTICE",
                  "(edited) " + event.text())
              .forEach(line -> reply.line(line.tagged(tags)));
        });
  }

  /// Returns the lines that can be shown now.
  List<ServerLine> deleted(ServerEvent.MessageDeleted event) {
    String target = new MessageLines(client).target(event.conversation(), event.by());
    if (!client.has(Capability.MESSAGE_REDACTION)) {
      about(
          event.conversation(),
          event.seqs().getLast(),
          (reply, message) ->
              reply.line(
                  new ServerLine(
                      client.source(event.by()), "NOTICE", target, deletion(event, message))));
      return List.of();
    }
    return event.seqs().stream()
        .flatMap(seq ->
            withId(
                event.conversation(),
                seq,
                id -> {
                  List<String> params = new ArrayList<>(List.of(target, id));
                  event.reason().ifPresent(params::add);
                  return new ServerLine(Map.of(), client.source(event.by()), "REDACT", params);
                })
                .stream())
        .toList();
  }

  /// What clients without redaction are told: they still show the text.
  private static String deletion(ServerEvent.MessageDeleted event, OkPayload.HistoryMessage last) {
    int count = event.seqs().size();
    String whose = last.sender().equals(event.by()) ? "my" : last.sender() + "'s";
    long minutes = Duration.ofMillis(System.currentTimeMillis() - last.time()).toMinutes();
    return "(deleted) %s from %s ago%s"
        .formatted(
            count == 1 ? whose + " message" : count + " messages, the last",
            minutes < MINUTES_MAX ? minutes + " min" : minutes / 60 + " h",
            event.reason().map(": "::concat).orElse(""));
  }

  /// Returns the line, if it can be shown now. Without echo-message the client has shown its own
  /// reaction already.
  List<ServerLine> reaction(ServerEvent.Reaction event) {
    boolean isOwn = event.username().equals(client.nick());
    if (!client.has(Capability.MESSAGE_TAGS) || (isOwn && !client.has(Capability.ECHO_MESSAGE))) {
      return List.of();
    }
    return withId(
            event.conversation(),
            event.seq(),
            id ->
                tagmsg(event.conversation(), event.username())
                    .tagged(
                        Map.of(
                            "account",
                            event.username(),
                            "+draft/reply",
                            id,
                            event.removed() ? "+draft/unreact" : "+draft/react",
                            event.emoji())))
        .stream()
        .toList();
  }

  /// Returns the TAGMSG line of a typing notification.
  ServerLine typing(ServerEvent.Typing event) {
    return tagmsg(event.conversation(), event.username()).with("+typing", "active");
  }

  private ServerLine tagmsg(String conversation, String sender) {
    return new ServerLine(
        client.source(sender), "TAGMSG", new MessageLines(client).target(conversation, sender));
  }

  private String id(String conversation, OkPayload.HistoryMessage message) {
    return MessageId.of(conversation, client.nick(), message.seq(), message.time()).toString();
  }

  /// Returns the line about a message, or sends it once the message's id is found.
  private Optional<ServerLine> withId(
      String conversation, long seq, Function<String, ServerLine> line) {
    Optional<ServerLine> known =
        client
            .times()
            .neighbour(MessageId.of(conversation, client.nick(), seq, 0), seq)
            .map(shown -> line.apply(shown.id().toString()));
    if (known.isEmpty()) {
      about(
          conversation, seq, (reply, message) -> reply.line(line.apply(id(conversation, message))));
    }
    return known;
  }

  /// Looks a message up, if it is still there, perhaps without its text.
  private void about(
      String conversation, long seq, BiConsumer<Reply, OkPayload.HistoryMessage> then) {
    Reply.background(
        client,
        reply ->
            reply.ask(
                new ClientRequest.History(
                    RequestHeader.PLAIN, conversation, Optional.of(seq + 1), Optional.empty(), 1),
                OkPayload.History.class,
                page ->
                    page.messages().stream()
                        .filter(message -> message.seq() == seq)
                        .forEach(message -> then.accept(reply, message)),
                _ -> {}));
  }
}
