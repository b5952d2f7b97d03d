package holdfast.gateway.irc;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.OkPayload.HistoryMessage;
import holdfast.api.RequestHeader;
import holdfast.gateway.irc.Reply.RejectedException;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/// Handles CHATHISTORY and MARKREAD (IRCv3). An instance finds the messages of one conversation by
/// id or time. Results are oldest first and exclude deleted messages.
final class History {
  /// Maximum number of messages per reply, as advertised in ISUPPORT (005).
  private static final int MESSAGES_MAX = 200;

  /// Maximum total number of characters in the messages of one reply. The reply ends early once it
  /// reaches this limit.
  private static final int TEXT_MAX = 256 << 10;

  private static final String COMMAND = "CHATHISTORY";
  private static final String ID = "msgid=";
  static final String TIME = "timestamp=";

  private final Reply reply;
  private final String conversation;

  /// Whether a search for older messages has reached those that retention has deleted.
  private boolean hasReachedExpired;

  /// A position in a conversation: either a message or a time.
  ///
  /// @param seq the message's `seq`, or empty if the position is a time
  /// @param time milliseconds since the epoch
  record Reference(Optional<Long> seq, long time) {
    /// The position before all messages.
    static final Reference BEGINNING = new Reference(Optional.of(0L), 0);

    static Optional<Reference> parse(String text) {
      if (text.startsWith(ID)) {
        return MessageId.parse(text.substring(ID.length()))
            .map(id -> new Reference(Optional.of(id.seq()), id.time()));
      }
      if (text.startsWith(TIME)) {
        return time(text.substring(TIME.length())).map(t -> new Reference(Optional.empty(), t));
      }
      return Optional.empty();
    }

    /// Parses a timestamp in the format of `server-time`.
    static Optional<Long> time(String text) {
      try {
        return Optional.of(Instant.parse(text).toEpochMilli()).filter(ms -> ms >= 0);
      } catch (DateTimeException | ArithmeticException e) {
        return Optional.empty();
      }
    }
  }

  History(Reply reply, String conversation) {
    this.reply = reply;
    this.conversation = conversation;
  }

  // ---- CHATHISTORY

  static void chathistory(ClientLine line, Reply reply) {
    String what = line.param(0).orElse("").toUpperCase(Locale.ROOT);
    if (!List.of("LATEST", "BEFORE", "AFTER", "AROUND", "BETWEEN", "TARGETS").contains(what)) {
      reply.fail(COMMAND, "INVALID_PARAMS", what.isEmpty() ? "*" : what, "Unknown command");
      return;
    }
    // Compute two parameter indexes. `first` is the index of the first `msgid=` or `timestamp=`
    // parameter, and `last` is the index of the limit. `first` is lower for TARGETS, because that
    // subcommand has no target parameter.
    int first = what.equals("TARGETS") ? 1 : 2;
    int last = what.equals("BETWEEN") ? 4 : 3;
    if (line.params().size() <= last) {
      reply.numeric(Numeric.MORE_PARAMS, COMMAND);
      return;
    }
    List<Reference> from = new ArrayList<>();
    for (String text : line.params().subList(first, last)) {
      boolean isAll = what.equals("LATEST") && text.equals("*");
      (isAll ? Optional.of(Reference.BEGINNING) : Reference.parse(text)).ifPresent(from::add);
    }
    if (from.size() < last - first || !line.params().get(last).matches("\\d{1,9}")) {
      reply.fail(COMMAND, "INVALID_PARAMS", what, "Expected msgid=… or timestamp=…, and a limit");
      return;
    }
    int limit = Math.clamp(Long.parseLong(line.params().get(last)), 1, MESSAGES_MAX);
    if (what.equals("TARGETS")) {
      targets(reply, from.get(0).time(), from.get(1).time(), limit);
      return;
    }
    String target = line.params().get(1);
    Optional<String> conversation = MessageCommands.conversation(target);
    if (conversation.isEmpty()) {
      reply.fail(COMMAND, "INVALID_TARGET", what, target, "No such room or account");
      return;
    }
    try {
      EventLines lines = EventLines.of(reply.client());
      History history = new History(reply, conversation.get());
      List<HistoryMessage> found = history.find(what, from, limit);
      reply.client().markers().onSent(conversation.get(), found);
      batch(
          reply,
          List.of("chathistory", target),
          found.stream().flatMap(message -> lines.message(conversation.get(), message).stream()));
      // Clients may ask again before the oldest message, and must not get the line twice.
      if (history.hasReachedExpired && (!found.isEmpty() || what.equals("LATEST"))) {
        reply.notice("Older messages in %s were deleted automatically".formatted(target));
      }
    } catch (RejectedException e) {
      reply.fail(COMMAND, "INVALID_TARGET", what, target, e.getMessage());
    }
  }

  /// @param type the batch type, followed by its parameters
  private static void batch(Reply reply, List<String> type, Stream<ServerLine> lines) {
    String name = reply.client().newBatch();
    reply.line("BATCH", Stream.concat(Stream.of("+" + name), type.stream()).toArray(String[]::new));
    lines.forEach(line -> reply.line(line.with("batch", name)));
    reply.line("BATCH", "-" + name);
  }

  private List<HistoryMessage> find(String what, List<Reference> from, int limit)
      throws RejectedException {
    Reference first = from.getFirst();
    return switch (what) {
      case "BEFORE" -> before(firstFrom(first), 0, limit);
      case "AFTER" -> since(firstAfter(first), limit);
      case "LATEST" -> before(Long.MAX_VALUE, firstAfter(first) - 1, limit);
      case "AROUND" -> {
        long seq = firstFrom(first);
        List<HistoryMessage> all = new ArrayList<>(before(seq, 0, limit / 2));
        all.addAll(since(seq, limit - all.size()));
        yield all;
      }
      // Handle BETWEEN. Both references are excluded from the result. If there are more messages
      // than the limit allows, those closest to the first reference are returned.
      default -> {
        long one = firstFrom(first);
        long two = firstFrom(from.get(1));
        yield one <= two
            ? since(firstAfter(first), limit).stream().filter(m -> m.seq() < two).toList()
            : before(one, firstAfter(from.get(1)) - 1, limit);
      }
    };
  }

  /// Lists the conversations whose last message is between two times.
  private static void targets(Reply reply, long one, long two, int limit) {
    long since = Math.min(one, two);
    long until = Math.max(one, two);
    ToLongFunction<OkPayload.Conversation> time =
        row -> row.last().map(OkPayload.LastMessage::time).orElse(0L);
    List<OkPayload.Conversation> found = new ArrayList<>();
    try {
      conversations(
          reply,
          row -> {
            if (time.applyAsLong(row) > since && time.applyAsLong(row) < until) {
              found.add(row);
            }
            return row.last().isEmpty() || time.applyAsLong(row) > since;
          });
    } catch (RejectedException _) {
      // Ignore the rejection, and send the conversations found so far.
    }
    String server = reply.client().server();
    batch(
        reply,
        List.of("draft/chathistory-targets"),
        found.stream()
            .sorted(Comparator.comparingLong(time))
            .limit(limit)
            .map(row ->
                new ServerLine(
                    server,
                    COMMAND,
                    "TARGETS",
                    row.conversation().replace("@", ""),
                    ServerLine.time(time.applyAsLong(row)))));
  }

  /// Passes the account's conversations to the callback `each`, newest first. If the callback
  /// returns false, the rest of the current page is still passed to it, but no further page is
  /// fetched.
  static void conversations(Reply reply, Predicate<OkPayload.Conversation> each)
      throws RejectedException {
    Optional<String> after = Optional.empty();
    do {
      OkPayload.Conversations page =
          reply.request(
              new ClientRequest.Conversations(RequestHeader.PLAIN, after, Reply.PAGE),
              OkPayload.Conversations.class);
      boolean more = page.more();
      for (OkPayload.Conversation row : page.conversations()) {
        more &= each.test(row);
      }
      after = Reply.nextPage(more, page.conversations(), OkPayload.Conversation::conversation);
    } while (after.isPresent());
  }

  // ---- finding messages

  /// Returns the seq of the first message at or after `position`, or the last seq plus one if there
  /// is none.
  private long firstFrom(Reference position) throws RejectedException {
    return position.seq().isPresent() ? position.seq().get() : firstSince(position.time());
  }

  /// Returns the seq of the first message after `position`. If the position is a time, messages
  /// from that same millisecond are skipped.
  private long firstAfter(Reference position) throws RejectedException {
    return position.seq().isPresent() ? position.seq().get() + 1 : firstSince(position.time() + 1);
  }

  /// Returns the seq of the first message at or after `time`. Uses binary search, since times never
  /// decrease with the seq. Invariant: the result is in [low, high].
  private long firstSince(long time) throws RejectedException {
    List<HistoryMessage> newest = page(Optional.empty(), Optional.empty(), 1).messages();
    long low = 1;
    long high = newest.isEmpty() ? 1 : newest.getFirst().seq() + 1;
    while (low < high) {
      long middle = (low + high) >>> 1;
      Optional<HistoryMessage> message = atOrBefore(middle);
      if (message.isPresent() && message.get().time() >= time) {
        high = message.get().seq();
        low = Math.min(low, high);
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  /// Returns the message with this seq, or else the newest message before it. The result may be a
  /// deleted message.
  Optional<HistoryMessage> atOrBefore(long seq) throws RejectedException {
    return page(Optional.of(seq + 1), Optional.empty(), 1).messages().stream().findFirst();
  }

  /// Returns the newest messages whose seq is strictly between `after` and `before`.
  private List<HistoryMessage> before(long before, long after, int limit) throws RejectedException {
    List<HistoryMessage> found = new ArrayList<>();
    long next = before;
    boolean more = limit > 0;
    while (more && next > after + 1) {
      OkPayload.History page =
          page(Optional.of(next).filter(seq -> seq < Long.MAX_VALUE), Optional.empty(), Reply.PAGE);
      more = page.more() && !page.messages().isEmpty();
      for (HistoryMessage message : page.messages().reversed()) {
        if (message.seq() <= after || !add(found, limit, message)) {
          return found.reversed();
        }
        next = message.seq();
      }
      hasReachedExpired = !more && after < page.expired();
    }
    return found.reversed();
  }

  /// Returns the oldest messages, starting at `seq`.
  private List<HistoryMessage> since(long seq, int limit) throws RejectedException {
    List<HistoryMessage> found = new ArrayList<>();
    long after = Math.max(0, seq - 1);
    boolean more = limit > 0;
    while (more) {
      OkPayload.History page = page(Optional.empty(), Optional.of(after), Reply.PAGE);
      more = page.more() && !page.messages().isEmpty();
      for (HistoryMessage message : page.messages()) {
        if (!add(found, limit, message)) {
          return found;
        }
        after = message.seq();
      }
    }
    return found;
  }

  /// Adds the message `next` to `found`, unless it is deleted. Returns false, and adds nothing, if
  /// `found` has already reached its size limit. The limit is ignored for a message with the same
  /// timestamp as the last message in `found`. Otherwise, a client that requests the next page by
  /// timestamp would miss the remaining messages of that millisecond.
  private static boolean add(List<HistoryMessage> found, int limit, HistoryMessage next) {
    int text = found.stream().mapToInt(message -> message.text().length()).sum();
    if ((found.size() >= limit || text >= TEXT_MAX) && found.getLast().time() != next.time()) {
      return false;
    }
    if (!next.deleted()) {
      found.add(next);
    }
    return true;
  }

  private OkPayload.History page(Optional<Long> before, Optional<Long> after, int limit)
      throws RejectedException {
    return reply.request(
        new ClientRequest.History(RequestHeader.PLAIN, conversation, before, after, limit),
        OkPayload.History.class);
  }

  // ---- MARKREAD

  static void markread(ClientLine line, Reply reply) {
    Optional<String> conversation = line.param(0).flatMap(MessageCommands::conversation);
    Optional<Reference> until =
        line.param(1).flatMap(Reference::parse).filter(position -> position.seq().isEmpty());
    if (line.param(0).isEmpty()) {
      reply.fail("MARKREAD", "NEED_MORE_PARAMS", "Missing parameters");
    } else if (conversation.isEmpty()) {
      reply.fail("MARKREAD", "INVALID_PARAMS", line.param(0).get(), "No such room or account");
    } else if (line.param(1).isEmpty()) {
      reply.client().markers().show(reply, conversation.get());
    } else if (until.isEmpty()) {
      reply.fail("MARKREAD", "INVALID_PARAMS", line.param(1).get(), "Expected timestamp=…");
    } else {
      new History(reply, conversation.get()).markRead(until.get());
    }
  }

  /// Returns the time to store for a read marker. This is normally the time that the client sent.
  /// If that time is in the future, the cluster time is returned, so that a client whose clock is
  /// ahead cannot mark future messages as read. The cluster time is raised, if necessary, to the
  /// time of message `seq`, which is the last message that was read.
  private long markerTime(Reference until, long seq) throws RejectedException {
    long now = reply.client().session().clusterTime();
    if (until.time() <= now) {
      return until.time();
    }
    return seq == 0 ? now : Math.max(now, atOrBefore(seq).map(HistoryMessage::time).orElse(now));
  }

  private void markRead(Reference until) {
    IrcClient client = reply.client();
    try {
      long seq = firstAfter(until) - 1;
      if (client.markers().set(conversation, seq, ServerLine.time(markerTime(until, seq)))) {
        reply.request(
            new ClientRequest.MarkRead(client.newWrite(), conversation, seq), OkPayload.class);
      }
      client.markers().show(reply, conversation);
    } catch (RejectedException e) {
      reply.fail("MARKREAD", "INVALID_PARAMS", conversation.replace("@", ""), e.getMessage());
    }
  }
}
