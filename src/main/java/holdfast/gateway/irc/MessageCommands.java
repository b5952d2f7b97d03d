package holdfast.gateway.irc;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.InvalidRequestException;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.gateway.irc.Reply.RejectedException;
import holdfast.wire.ErrorMessages;
import java.util.List;
import java.util.Optional;

/// Handles PRIVMSG, NOTICE, TAGMSG and REDACT: messages, reactions, typing and deletion.
final class MessageCommands {
  /// Maximum number of targets per PRIVMSG, as advertised in ISUPPORT (005).
  private static final int TARGETS_MAX = 4;

  private final Reply reply;
  private final IrcClient client;

  MessageCommands(Reply reply) {
    this.reply = reply;
    this.client = reply.client();
  }

  /// Returns the conversation for an IRC target, which is a channel or a nick.
  static Optional<String> conversation(String target) {
    return target.startsWith("#")
        ? NameSyntax.room(target)
        : NameSyntax.account(target).map(name -> "@" + name);
  }

  void privmsg(ClientLine line) {
    if (line.param(0).isEmpty()) {
      reply.numeric(Numeric.NO_RECIPIENT);
    } else if (line.param(1).isEmpty()) {
      reply.numeric(Numeric.NO_TEXT);
    } else {
      List<String> targets = line.list(0);
      send(line, targets.stream().limit(TARGETS_MAX).toList(), line.params().get(1));
      targets.stream()
          .skip(TARGETS_MAX)
          .forEach(target -> reply.numeric(Numeric.TOO_MANY_TARGETS, target));
    }
  }

  /// Handles NOTICE, which never gets a reply, so that bots cannot trigger each other endlessly.
  /// Only the length of the line limits its targets, because no reply could name the omitted ones.
  void notice(ClientLine line) {
    Optional<String> text = line.param(1).flatMap(ClientLine::text);
    for (String target : line.list(0)) {
      Optional<String> to = conversation(target);
      try {
        if (to.isPresent() && text.isPresent()) {
          send(to.get(), text.get(), repliedTo(line, to.get()), true);
        }
      } catch (InvalidRequestException | RejectedException _) {
        // Ignore the failure, because NOTICE never gets a reply, not even an error.
      }
    }
  }

  /// Sends one text to each target.
  ///
  /// @param line the command, whose tags may name the message being replied to
  void send(ClientLine line, List<String> targets, String received) {
    Optional<String> text = ClientLine.text(received);
    if (text.isEmpty()) {
      return;
    }
    for (String target : targets) {
      Optional<String> to = conversation(target);
      if (to.isEmpty()) {
        reply.numeric(
            target.startsWith("#") ? Numeric.NO_SUCH_CHANNEL : Numeric.NO_SUCH_NICK, target);
        continue;
      }
      try {
        send(to.get(), text.get(), repliedTo(line, to.get()), false);
        if (to.get().startsWith("@")) {
          new UserCommands(reply).reportIfAway(to.get().substring(1));
        }
      } catch (InvalidRequestException e) {
        if (text.get().isBlank()) {
          reply.numeric(Numeric.NO_TEXT);
        } else {
          reply.numeric(Numeric.CANNOT_SEND, target, "Not sent. " + ErrorMessages.of(e));
        }
        return;
      } catch (RejectedException e) {
        // Clients show these numerics in the target's window.
        switch (e.code()) {
          case NO_SUCH_USER -> reply.numeric(Numeric.NO_SUCH_NICK, target);
          case NO_SUCH_ROOM -> reply.numeric(Numeric.NO_SUCH_CHANNEL, target);
          default -> reply.numeric(Numeric.CANNOT_SEND, target, "Not sent. " + e.getMessage());
        }
      }
    }
  }

  /// Sends a message. A reply to a message that does not exist is sent as a plain message.
  private void send(String to, String text, Optional<Long> repliedTo, boolean isNotice)
      throws RejectedException {
    try {
      reply.request(
          new ClientRequest.Send(client.newWrite(), to, text, repliedTo, isNotice)
              .withSeen(client.markers().seen(to)),
          OkPayload.class);
      client.markers().onWritten(to);
    } catch (RejectedException e) {
      if (e.code() != ErrorCode.NO_SUCH_MESSAGE || repliedTo.isEmpty()) {
        throw e;
      }
      send(to, text, Optional.empty(), isNotice);
    }
  }

  /// Returns the seq of the message that a line replies to, if it is in this conversation.
  private Optional<Long> repliedTo(ClientLine line, String conversation) {
    return line.tag("+draft/reply")
        .or(() -> line.tag("+reply"))
        .flatMap(id -> seq(id, conversation));
  }

  private Optional<Long> seq(String msgid, String conversation) {
    return MessageId.parse(msgid)
        .filter(id -> id.isIn(conversation, client.nick()) || exists(id, conversation))
        .map(MessageId::seq);
  }

  /// Returns whether the conversation has a message with the id's seq and time. An id from before a
  /// rename has the checksum of the former name.
  private boolean exists(MessageId id, String conversation) {
    try {
      return new History(reply, conversation)
          .atOrBefore(id.seq())
          .filter(message -> message.seq() == id.seq() && message.time() == id.time())
          .isPresent();
    } catch (RejectedException | InvalidRequestException _) {
      return false;
    }
  }

  void tagmsg(ClientLine line) {
    Optional<String> to = conversation(line.params().getFirst());
    if (to.isEmpty()) {
      reply.numeric(Numeric.NO_SUCH_NICK, line.params().getFirst());
      return;
    }
    Optional<Long> seq = repliedTo(line, to.get());
    Optional<String> removed = line.tag("+draft/unreact");
    String emoji = line.tag("+draft/react").or(() -> removed).orElse("");
    try {
      if (seq.isPresent() && !emoji.isEmpty()) {
        reply.request(
            new ClientRequest.React(
                client.newWrite(), to.get(), seq.get(), emoji, removed.isPresent()),
            OkPayload.class);
      } else if (line.tag("+typing").orElse("").equals("active")) {
        reply.tryRequest(new ClientRequest.Typing(RequestHeader.PLAIN, to.get()), OkPayload.class);
      }
    } catch (InvalidRequestException e) {
      reply.numeric(Numeric.CANNOT_SEND, to.get(), "Failed. " + ErrorMessages.of(e));
    } catch (RejectedException e) {
      reply.numeric(Numeric.CANNOT_SEND, to.get(), "Failed. " + e.getMessage());
    }
  }

  void redact(ClientLine line) {
    if (line.param(1).isEmpty()) {
      reply.numeric(Numeric.MORE_PARAMS, "REDACT");
      return;
    }
    String target = line.param(0).orElse("*");
    String msgid = line.params().get(1);
    Optional<String> conversation = conversation(target);
    Optional<Long> seq = conversation.flatMap(name -> seq(msgid, name));
    if (conversation.isEmpty()) {
      reply.fail("REDACT", "INVALID_TARGET", target, "This is not a nick or a room");
      return;
    }
    if (seq.isEmpty()) {
      reply.fail("REDACT", "UNKNOWN_MSGID", target, msgid, "This message does not exist");
      return;
    }
    Optional<String> reason = line.param(2).flatMap(ClientLine::reason);
    try {
      reply.request(
          new ClientRequest.Delete(
              client.newWrite(), conversation.get(), List.of(seq.get()), false, reason),
          OkPayload.class);
    } catch (RejectedException e) {
      switch (e.code()) {
        case NO_SUCH_MESSAGE ->
            reply.fail("REDACT", "UNKNOWN_MSGID", target, msgid, e.getMessage());
        case FORBIDDEN -> reply.fail("REDACT", "REDACT_FORBIDDEN", target, msgid, e.getMessage());
        default -> reply.fail("REDACT", "INVALID_TARGET", target, e.getMessage());
      }
    }
  }
}
