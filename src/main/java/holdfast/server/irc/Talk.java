package holdfast.server.irc;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.InvalidRequestException;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.wire.ErrorSentences;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/// PRIVMSG and NOTICE: sends one text to each target.
final class Talk {
  /// Targets of one line, as 005 says.
  static final int TARGETS_MAX = 4;

  private final Reply reply;
  private final Iterator<String> targets;
  private final String text;
  private final ClientLine line;

  /// Whether the client is told of refusals. A notice is never answered.
  private final boolean isAnswered;

  private Talk(
      Reply reply, List<String> targets, String text, ClientLine line, boolean isAnswered) {
    this.reply = reply;
    this.targets = targets.iterator();
    this.text = text;
    this.line = line;
    this.isAnswered = isAnswered;
  }

  static void privmsg(ClientLine line, Reply reply) {
    if (line.param(0).isEmpty()) {
      reply.numeric(Numeric.NO_RECIPIENT);
    } else if (line.param(1).isEmpty()) {
      reply.numeric(Numeric.NO_TEXT);
    } else {
      send(reply, line.list(0, TARGETS_MAX), line.params().get(1), line);
    }
  }

  /// A NOTICE is never answered, so that programs do not answer each other for ever.
  static void notice(ClientLine line, Reply reply) {
    if (line.param(0).isPresent() && line.param(1).isPresent()) {
      MessageText.received(line.params().get(1))
          .ifPresent(text -> new Talk(reply, line.list(0, TARGETS_MAX), text, line, false).next());
    }
  }

  /// Sends a text.
  ///
  /// @param line may refer to the message that this one answers
  static void send(Reply reply, List<String> targets, String text, ClientLine line) {
    MessageText.received(text)
        .ifPresent(plain -> new Talk(reply, targets, plain, line, true).next());
  }

  private void next() {
    if (!targets.hasNext()) {
      return;
    }
    String target = targets.next();
    Optional<String> to = History.conversation(target);
    if (to.isPresent()) {
      send(target, to.get(), MessageChanges.repliedTo(line, reply.client(), to.get()));
      return;
    }
    if (isAnswered) {
      boolean isRoom = target.startsWith("#");
      reply.numeric(isRoom ? Numeric.NO_SUCH_CHANNEL : Numeric.NO_SUCH_NICK, target);
    }
    next();
  }

  private void send(String target, String to, Optional<Long> repliedTo) {
    ClientRequest.Send send;
    try {
      send = new ClientRequest.Send(reply.client().newWrite(), to, text, repliedTo, !isAnswered);
    } catch (InvalidRequestException e) {
      if (isAnswered && text.isBlank()) {
        reply.numeric(Numeric.NO_TEXT);
      } else if (isAnswered) {
        reply.numeric(Numeric.CANNOT_SEND, target, "Not sent. " + ErrorSentences.of(e));
      }
      return;
    }
    reply.ask(
        send,
        OkPayload.Sent.class,
        _ -> {
          if (isAnswered && to.startsWith("@")) {
            tellIfAway(to.substring(1));
          } else {
            next();
          }
        },
        refused -> {
          if (refused.code() == ErrorCode.NO_SUCH_MESSAGE) {
            send(target, to, Optional.empty());
            return;
          }
          if (isAnswered) {
            Refusals.ofMessage(reply, target, refused);
          }
          next();
        });
  }

  /// Who is not connected gets the message later.
  private void tellIfAway(String name) {
    reply.ask(
        new ClientRequest.Users(RequestHeader.PLAIN, name, Optional.empty(), 1),
        OkPayload.Users.class,
        users -> {
          users.users().forEach(user -> People.away(reply, user));
          next();
        },
        _ -> next());
  }
}
