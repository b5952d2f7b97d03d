package holdfast.server.irc;

import holdfast.api.ClientRequest;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.service.Answer;
import holdfast.server.irc.MessageRange.Reference;
import holdfast.wire.ErrorSentences;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;

/// CHATHISTORY (IRCv3): messages by place or time, always the oldest first.
final class History {
  /// Messages of one answer, as 005 says.
  static final int MESSAGES_MAX = 200;

  private static final String COMMAND = "CHATHISTORY";

  private final Reply reply;
  private final String what;
  private final String target;
  private final String conversation;
  private final int limit;

  private History(Reply reply, String what, String target, String conversation, int limit) {
    this.reply = reply;
    this.what = what;
    this.target = target;
    this.conversation = conversation;
    this.limit = limit;
  }

  static void chathistory(ClientLine line, Reply reply) {
    String what = line.param(0).orElse("").toUpperCase(Locale.ROOT);
    int references = what.equals("BETWEEN") || what.equals("TARGETS") ? 2 : 1;
    boolean isKnown =
        List.of("LATEST", "BEFORE", "AFTER", "AROUND", "BETWEEN", "TARGETS").contains(what);
    if (!isKnown) {
      fail(reply, "INVALID_PARAMS", what.isEmpty() ? "*" : what, "Unknown command");
      return;
    }
    int count = references + (what.equals("TARGETS") ? 2 : 3);
    if (line.params().size() < count) {
      reply.numeric(Numeric.MORE_PARAMS, COMMAND);
      return;
    }
    Optional<Integer> limit =
        Optional.of(line.params().get(count - 1))
            .filter(text -> text.matches("\\d{1,9}"))
            .map(text -> Math.clamp(Long.parseLong(text), 1, MESSAGES_MAX));
    List<Optional<Reference>> places = new ArrayList<>();
    for (int i = count - 1 - references; i < count - 1; i++) {
      String text = line.params().get(i);
      places.add(
          what.equals("LATEST") && text.equals("*")
              ? Optional.of(Reference.BEGINNING)
              : Reference.parse(text));
    }
    if (limit.isEmpty() || places.stream().anyMatch(Optional::isEmpty)) {
      fail(reply, "INVALID_PARAMS", what, "Give msgid=… or timestamp=…, and a number");
      return;
    }
    List<Reference> from = places.stream().map(Optional::orElseThrow).toList();
    if (what.equals("TARGETS")) {
      targets(reply, from, limit.get());
      return;
    }
    String target = line.params().get(1);
    Optional<String> conversation = conversation(target);
    if (conversation.isEmpty()) {
      fail(reply, "INVALID_TARGET", what + " " + target, "No such room or account");
      return;
    }
    new History(reply, what, target, conversation.get(), limit.get()).run(from);
  }

  /// The conversation of a room or a nick.
  static Optional<String> conversation(String target) {
    return target.startsWith("#")
        ? NameSyntax.room(target)
        : NameSyntax.account(target).map(name -> "@" + name);
  }

  /// @param context words behind the code
  private static void fail(Reply reply, String code, String context, String text) {
    List<String> params = new ArrayList<>(List.of(COMMAND, code));
    params.addAll(List.of(context.split(" ", -1)));
    params.add(text);
    reply.line(new ServerLine(reply.client().server(), "FAIL", params.toArray(String[]::new)));
  }

  private void run(List<Reference> from) {
    MessageRange range = new MessageRange(reply, conversation, this::refused);
    Reference first = from.getFirst();
    switch (what) {
      case "BEFORE" -> range.firstFrom(first, seq -> range.before(seq, 0, limit, this::show));
      case "AFTER" -> range.firstBehind(first, seq -> range.since(seq, limit, this::show));
      case "LATEST" ->
          range.firstBehind(first, seq -> range.before(Long.MAX_VALUE, seq - 1, limit, this::show));
      case "AROUND" ->
          range.firstFrom(
              first,
              seq ->
                  range.before(
                      seq,
                      0,
                      limit / 2,
                      older ->
                          range.since(
                              seq,
                              limit - older.size(),
                              newer -> {
                                List<OkPayload.HistoryMessage> all = new ArrayList<>(older);
                                all.addAll(newer);
                                show(all);
                              })));
      default -> between(range, first, from.get(1));
    }
  }

  /// Both ends are left out. Counts from the first reference.
  private void between(MessageRange range, Reference first, Reference second) {
    range.firstFrom(
        first,
        one ->
            range.firstFrom(
                second,
                two -> {
                  if (one <= two) {
                    range.firstBehind(
                        first,
                        seq ->
                            range.since(
                                seq,
                                limit,
                                all ->
                                    show(
                                        all.stream()
                                            .filter(message -> message.seq() < two)
                                            .toList())));
                  } else {
                    range.firstBehind(second, seq -> range.before(one, seq - 1, limit, this::show));
                  }
                }));
  }

  private void refused(Answer.Refused refused) {
    fail(reply, "INVALID_TARGET", what + " " + target, ErrorSentences.of(refused));
  }

  private void show(List<OkPayload.HistoryMessage> messages) {
    IrcClient client = reply.client();
    String batch = client.newBatch();
    reply.line(new ServerLine(client.server(), "BATCH", "+" + batch, "chathistory", target));
    MessageLines lines = new MessageLines(client);
    for (OkPayload.HistoryMessage message : messages) {
      lines
          .of(MessageLines.Shown.of(conversation, message))
          .forEach(line -> reply.line(line.with("batch", batch)));
    }
    reply.line(new ServerLine(client.server(), "BATCH", "-" + batch));
  }

  // ---- TARGETS

  private static void targets(Reply reply, List<Reference> ends, int limit) {
    long one = ends.get(0).time();
    long two = ends.get(1).time();
    talked(
        reply,
        Optional.empty(),
        Math.min(one, two),
        Math.max(one, two),
        new ArrayList<>(),
        all -> {
          IrcClient client = reply.client();
          String batch = client.newBatch();
          reply.line(
              new ServerLine(client.server(), "BATCH", "+" + batch, "draft/chathistory-targets"));
          all.stream()
              .sorted(Comparator.comparingLong(row -> row.last().orElseThrow().time()))
              .limit(limit)
              .map(row ->
                  new ServerLine(
                      client.server(),
                      COMMAND,
                      "TARGETS",
                      row.conversation().replace("@", ""),
                      ServerLine.time(row.last().orElseThrow().time())))
              .forEach(line -> reply.line(line.with("batch", batch)));
          reply.line(new ServerLine(client.server(), "BATCH", "-" + batch));
        });
  }

  /// The conversations whose last message is between two times. They come newest first.
  private static void talked(
      Reply reply,
      Optional<String> after,
      long since,
      long until,
      List<OkPayload.Conversation> found,
      Consumer<List<OkPayload.Conversation>> then) {
    reply.ask(
        new ClientRequest.Conversations(RequestHeader.PLAIN, after, RoomLines.PAGE),
        OkPayload.Conversations.class,
        page -> {
          boolean isOver = !page.more();
          for (OkPayload.Conversation row : page.conversations()) {
            long time = row.last().map(OkPayload.LastMessage::time).orElse(0L);
            if (time > since && time < until) {
              found.add(row);
            }
            isOver |= row.last().isPresent() && time <= since;
          }
          if (isOver) {
            then.accept(found);
          } else {
            Optional<String> last = Optional.of(page.conversations().getLast().conversation());
            talked(reply, last, since, until, found, then);
          }
        },
        _ -> then.accept(found));
  }
}
