package holdfast.server.irc;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.service.Answer;
import holdfast.server.irc.MessageRange.Reference;
import holdfast.wire.ErrorSentences;
import java.util.Optional;

/// MARKREAD (draft/read-marker).
final class ReadMarking {
  private ReadMarking() {}

  static void markread(ClientLine line, Reply reply, ReadMarkers markers) {
    Optional<String> conversation = line.param(0).flatMap(History::conversation);
    if (line.param(0).isEmpty()) {
      fail(reply, "NEED_MORE_PARAMS", "Missing parameters");
    } else if (conversation.isEmpty()) {
      fail(reply, "INVALID_PARAMS", line.param(0).get(), "No such room or account");
    } else if (line.param(1).isEmpty()) {
      markers.show(reply, conversation.get(), () -> {});
    } else {
      Optional<Reference> until =
          Reference.parse(line.param(1).get()).filter(place -> place.seq().isEmpty());
      if (until.isEmpty()) {
        fail(reply, "INVALID_PARAMS", line.param(1).get(), "Give timestamp=…");
      } else {
        mark(reply, markers, conversation.get(), until.get());
      }
    }
  }

  private static void mark(Reply reply, ReadMarkers markers, String conversation, Reference until) {
    new MessageRange(reply, conversation, refused -> refused(reply, conversation, refused))
        .firstBehind(
            until,
            seq -> {
              // A client's clock may be ahead. What comes later is unread all the same.
              long time = Math.min(until.time(), System.currentTimeMillis());
              if (!markers.set(conversation, seq - 1, ServerLine.time(time))) {
                markers.show(reply, conversation, () -> {});
                return;
              }
              reply.ask(
                  new ClientRequest.MarkRead(reply.client().newWrite(), conversation, seq - 1),
                  OkPayload.Written.class,
                  _ -> markers.show(reply, conversation, () -> {}),
                  refused -> refused(reply, conversation, refused));
            });
  }

  private static void refused(Reply reply, String conversation, Answer.Refused refused) {
    fail(reply, "INVALID_PARAMS", conversation.replace("@", ""), ErrorSentences.of(refused));
  }

  private static void fail(Reply reply, String code, String... more) {
    String[] params = new String[more.length + 2];
    params[0] = "MARKREAD";
    params[1] = code;
    System.arraycopy(more, 0, params, 2, more.length);
    reply.line(new ServerLine(reply.client().server(), "FAIL", params));
  }
}
