package holdfast.gateway.irc;

import static java.nio.charset.StandardCharsets.UTF_8;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.InvalidRequestException;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.gateway.irc.IrcClient.Capability;
import holdfast.gateway.irc.Reply.Refusal;
import holdfast.gateway.irc.ServerLine.Numeric;
import holdfast.wire.ErrorSentences;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// PRIVMSG, NOTICE, BATCH, TAGMSG and REDACT: messages, reactions, typing and deletion.
final class Messages {
  /// Targets of one line, as 005 says.
  static final int TARGETS_MAX = 4;

  private final Reply reply;
  private final IrcClient client;

  Messages(Reply reply) {
    this.reply = reply;
    this.client = reply.client();
  }

  /// The conversation of a room or a nick.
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
      send(line, line.list(0, TARGETS_MAX), line.params().get(1));
    }
  }

  /// A NOTICE is never answered, so that programs do not answer each other for ever.
  void notice(ClientLine line) {
    Optional<String> text = line.param(1).flatMap(ClientLine::text);
    for (String target : line.list(0, TARGETS_MAX)) {
      Optional<String> to = conversation(target);
      try {
        if (to.isPresent() && text.isPresent()) {
          send(to.get(), text.get(), repliedTo(line, to.get()), true);
        }
      } catch (InvalidRequestException | Refusal _) {
        // Not even an error.
      }
    }
  }

  /// Sends one text to each target.
  ///
  /// @param line may refer to the message that this one answers
  private void send(ClientLine line, List<String> targets, String received) {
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
          new People(reply).tellIfAway(to.get().substring(1));
        }
      } catch (InvalidRequestException e) {
        if (text.get().isBlank()) {
          reply.numeric(Numeric.NO_TEXT);
        } else {
          reply.numeric(Numeric.CANNOT_SEND, target, "Not sent. " + ErrorSentences.of(e));
        }
        return;
      } catch (Refusal e) {
        // Clients show numerics in the window that they concern.
        switch (e.code()) {
          case NO_SUCH_USER -> reply.numeric(Numeric.NO_SUCH_NICK, target);
          case NO_SUCH_ROOM -> reply.numeric(Numeric.NO_SUCH_CHANNEL, target);
          default -> reply.numeric(Numeric.CANNOT_SEND, target, "Not sent. " + e.getMessage());
        }
      }
    }
  }

  /// An answer to a message that does not exist is sent as a plain message.
  private void send(String to, String text, Optional<Long> repliedTo, boolean isNotice)
      throws Refusal {
    try {
      reply.ask(
          new ClientRequest.Send(client.newWrite(), to, text, repliedTo, isNotice),
          OkPayload.class);
    } catch (Refusal e) {
      if (e.code() != ErrorCode.NO_SUCH_MESSAGE || repliedTo.isEmpty()) {
        throw e;
      }
      send(to, text, Optional.empty(), isNotice);
    }
  }

  /// The seq of the message of this conversation that a line refers to.
  private Optional<Long> repliedTo(ClientLine line, String conversation) {
    return line.tag("+draft/reply")
        .or(() -> line.tag("+reply"))
        .flatMap(id -> seq(id, conversation));
  }

  private Optional<Long> seq(String msgid, String conversation) {
    return MessageId.parse(msgid)
        .filter(id -> id.isIn(conversation, client.nick()))
        .map(MessageId::seq);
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
        reply.ask(
            new ClientRequest.React(
                client.newWrite(), to.get(), seq.get(), emoji, removed.isPresent()),
            OkPayload.class);
      } else if (line.tag("+typing").orElse("").equals("active")) {
        reply.tryAsk(new ClientRequest.Typing(RequestHeader.PLAIN, to.get()), OkPayload.class);
      }
    } catch (InvalidRequestException e) {
      reply.numeric(Numeric.CANNOT_SEND, to.get(), "Not done. " + ErrorSentences.of(e));
    } catch (Refusal e) {
      reply.numeric(Numeric.CANNOT_SEND, to.get(), "Not done. " + e.getMessage());
    }
  }

  void redact(ClientLine line) {
    if (line.param(1).isEmpty()) {
      reply.numeric(Numeric.MORE_PARAMS, "REDACT");
      return;
    }
    String target = line.param(0).orElse("*");
    String msgid = line.params().get(1);
    Optional<String> conversation =
        conversation(target).filter(name -> name.startsWith("@") || client.rooms().contains(name));
    Optional<Long> seq = conversation.flatMap(name -> seq(msgid, name));
    if (conversation.isEmpty()) {
      reply.fail("REDACT", "INVALID_TARGET", target, "You are in no such conversation");
      return;
    }
    if (seq.isEmpty()) {
      reply.fail("REDACT", "UNKNOWN_MSGID", target, msgid, "This message does not exist");
      return;
    }
    Optional<String> reason = line.param(2).flatMap(ClientLine::reason);
    try {
      reply.ask(
          new ClientRequest.Delete(
              client.newWrite(), conversation.get(), List.of(seq.get()), false, reason),
          OkPayload.class);
    } catch (Refusal e) {
      switch (e.code()) {
        case NO_SUCH_MESSAGE ->
            reply.fail("REDACT", "UNKNOWN_MSGID", target, msgid, e.getMessage());
        case FORBIDDEN -> reply.fail("REDACT", "REDACT_FORBIDDEN", target, msgid, e.getMessage());
        default -> reply.fail("REDACT", "INVALID_TARGET", target, e.getMessage());
      }
    }
  }

  /// BATCH from a client (draft/multiline): several PRIVMSG that are one message.
  static final class Multiline {
    private static final String CONCAT = "draft/multiline-concat";

    /// A message that is not complete.
    ///
    /// @param parts its lines, each with the separator from the one before
    private record Batch(String name, ClientLine begin, List<String> parts) {}

    private Optional<Batch> open = Optional.empty();

    void batch(ClientLine line, Reply reply) {
      String name = line.param(0).orElse("");
      if (name.startsWith("+")) {
        if (line.param(1).orElse("").equals("draft/multiline") && line.param(2).isPresent()) {
          // The answer comes with the end of the batch.
          reply.setLabel(Optional.empty());
          open = Optional.of(new Batch(name.substring(1), line, new ArrayList<>()));
        } else {
          reply.fail("BATCH", "MULTILINE_INVALID", "This server knows draft/multiline only");
        }
      } else if (open.isEmpty() || !name.equals("-" + open.get().name())) {
        reply.fail("BATCH", "MULTILINE_INVALID", "No such batch is open");
      } else {
        ClientLine begin = open.get().begin();
        String text = String.join("", open.get().parts());
        open = Optional.empty();
        reply.setLabel(begin.tag("label"));
        new Messages(reply).send(begin, List.of(begin.params().get(2)), text);
      }
    }

    /// Adds a line to the open batch. Returns false if it is not of one.
    boolean add(ClientLine line, Reply reply) {
      if (open.isEmpty() || !open.get().name().equals(line.tag("batch").orElse(""))) {
        return false;
      }
      reply.setLabel(Optional.empty());
      boolean continues = line.tag(CONCAT).isPresent();
      List<String> parts = open.get().parts();
      parts.add((parts.isEmpty() || continues ? "" : "\n") + line.param(1).orElse(""));
      if (continues && line.param(1).isEmpty()) {
        reply.fail("BATCH", "MULTILINE_INVALID", "A line that continues another one has no text");
      } else if (parts.size() > Capability.MULTILINE_LINES_MAX) {
        reply.fail(
            "BATCH", "MULTILINE_MAX_LINES", "" + Capability.MULTILINE_LINES_MAX, "Too many lines");
      } else if (String.join("", parts).getBytes(UTF_8).length > Capability.MULTILINE_BYTES_MAX) {
        reply.fail(
            "BATCH", "MULTILINE_MAX_BYTES", "" + Capability.MULTILINE_BYTES_MAX, "Too much text");
      } else {
        return true;
      }
      open = Optional.empty();
      return true;
    }
  }
}
