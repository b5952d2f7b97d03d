package holdfast.server.irc;

import holdfast.api.ClientRequest;
import holdfast.api.InvalidRequestException;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.wire.ErrorSentences;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// TAGMSG and REDACT: reactions, typing, and deletion.
final class MessageChanges {
  private MessageChanges() {}

  /// The seq of the message of this conversation that a line refers to.
  static Optional<Long> repliedTo(ClientLine line, IrcClient client, String conversation) {
    Map<String, String> tags = line.tags();
    return Optional.ofNullable(tags.getOrDefault("+draft/reply", tags.get("+reply")))
        .flatMap(MessageId::parse)
        .filter(id -> id.isIn(conversation, client.nick()))
        .map(MessageId::seq);
  }

  static void tagmsg(ClientLine line, Reply reply) {
    Optional<String> conversation = line.param(0).flatMap(History::conversation);
    if (conversation.isEmpty()) {
      line.param(0)
          .ifPresentOrElse(
              target -> reply.numeric(Numeric.NO_SUCH_NICK, target),
              () -> reply.numeric(Numeric.MORE_PARAMS, "TAGMSG"));
      return;
    }
    Map<String, String> tags = line.tags();
    Optional<Long> seq = repliedTo(line, reply.client(), conversation.get());
    boolean isRemoved = tags.containsKey("+draft/unreact");
    String emoji = tags.getOrDefault("+draft/react", tags.getOrDefault("+draft/unreact", ""));
    if (seq.isPresent() && !emoji.isEmpty()) {
      react(reply, conversation.get(), seq.get(), emoji, isRemoved);
    } else if ("active".equals(tags.get("+typing"))) {
      reply.ask(
          new ClientRequest.Typing(RequestHeader.PLAIN, conversation.get()),
          OkPayload.class,
          _ -> {},
          _ -> {});
    }
  }

  private static void react(
      Reply reply, String conversation, long seq, String emoji, boolean isRemoved) {
    ClientRequest.React react;
    try {
      react =
          new ClientRequest.React(reply.client().newWrite(), conversation, seq, emoji, isRemoved);
    } catch (InvalidRequestException e) {
      reply.numeric(Numeric.CANNOT_SEND, conversation, "Not done. " + ErrorSentences.of(e));
      return;
    }
    reply.ask(
        react,
        OkPayload.Written.class,
        _ -> {},
        no ->
            reply.numeric(Numeric.CANNOT_SEND, conversation, "Not done. " + ErrorSentences.of(no)));
  }

  static void redact(ClientLine line, Reply reply) {
    Optional<String> conversation = line.param(0).flatMap(History::conversation);
    if (line.param(1).isEmpty()) {
      reply.numeric(Numeric.MORE_PARAMS, "REDACT");
      return;
    }
    String target = line.param(0).orElse("*");
    String text = line.params().get(1);
    Optional<MessageId> id = MessageId.parse(text);
    boolean isStranger =
        conversation
            .filter(name -> name.startsWith("#") && !reply.client().rooms().contains(name))
            .isPresent();
    if (conversation.isEmpty() || isStranger) {
      fail(reply, "INVALID_TARGET", target, "You are in no such conversation");
    } else if (id.isEmpty() || !id.get().isIn(conversation.get(), reply.client().nick())) {
      fail(reply, "UNKNOWN_MSGID", target, text, "This message does not exist");
    } else {
      reply.ask(
          new ClientRequest.Delete(
              reply.client().newWrite(),
              conversation.get(),
              List.of(id.get().seq()),
              false,
              line.param(2).flatMap(MessageText::reason)),
          OkPayload.Written.class,
          _ -> {},
          no -> {
            switch (no.code()) {
              case NO_SUCH_MESSAGE ->
                  fail(reply, "UNKNOWN_MSGID", target, text, ErrorSentences.of(no));
              case FORBIDDEN ->
                  fail(reply, "REDACT_FORBIDDEN", target, text, ErrorSentences.of(no));
              default -> fail(reply, "INVALID_TARGET", target, ErrorSentences.of(no));
            }
          });
    }
  }

  private static void fail(Reply reply, String code, String... more) {
    String[] params = new String[more.length + 2];
    params[0] = "REDACT";
    params[1] = code;
    System.arraycopy(more, 0, params, 2, more.length);
    reply.line(new ServerLine(reply.client().server(), "FAIL", params));
  }
}
