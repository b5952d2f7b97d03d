package holdfast.server.irc;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.service.Answer;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/// Messages of a conversation, found by id or time. Deleted ones are left out.
final class MessageRange {
  /// Characters of the messages that are kept for one answer. It ends early beyond.
  private static final int TEXT_MAX = 256 << 10;

  private static final String ID = "msgid=";
  private static final String TIME = "timestamp=";

  private final Reply reply;
  private final String conversation;
  private final Consumer<Answer.Refused> refused;

  /// A place in a conversation: a message, or a time.
  ///
  /// @param seq of the message; empty: the place is a time
  /// @param time ms since the epoch
  record Reference(Optional<Long> seq, long time) {
    /// Before all messages.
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

    /// A time as in `server-time`.
    static Optional<Long> time(String text) {
      try {
        return Optional.of(Instant.parse(text).toEpochMilli()).filter(ms -> ms >= 0);
      } catch (DateTimeException | ArithmeticException e) {
        return Optional.empty();
      }
    }
  }

  /// @param refused is told instead of a result
  MessageRange(Reply reply, String conversation, Consumer<Answer.Refused> refused) {
    this.reply = reply;
    this.conversation = conversation;
    this.refused = refused;
  }

  /// Finds the seq of the first message at or behind the place; one more than the last, if there is
  /// none.
  void firstFrom(Reference place, LongConsumer then) {
    if (place.seq().isPresent()) {
      then.accept(place.seq().get());
    } else {
      firstSince(place.time(), then);
    }
  }

  /// Finds the seq of the first message behind the place, which is behind all of its millisecond.
  void firstBehind(Reference place, LongConsumer then) {
    if (place.seq().isPresent()) {
      then.accept(place.seq().get() + 1);
    } else {
      firstSince(place.time() + 1, then);
    }
  }

  private void firstSince(long time, LongConsumer then) {
    page(
        Optional.empty(),
        Optional.empty(),
        1,
        newest -> {
          long last = newest.messages().stream().mapToLong(m -> m.seq()).findFirst().orElse(0);
          search(time, 1, last + 1, then);
        });
  }

  /// The time never decreases with the seq. What is sought is in [low, high].
  private void search(long time, long low, long high, LongConsumer then) {
    if (low >= high) {
      then.accept(low);
      return;
    }
    long middle = (low + high) >>> 1;
    page(
        Optional.of(middle + 1),
        Optional.empty(),
        1,
        found -> {
          Optional<OkPayload.HistoryMessage> message = found.messages().stream().findFirst();
          if (message.isPresent() && message.get().time() >= time) {
            search(time, Math.min(low, message.get().seq()), message.get().seq(), then);
          } else {
            search(time, middle + 1, high, then);
          }
        });
  }

  /// The newest messages with a smaller seq than `before` and a larger one than `after`.
  void before(long before, long after, int limit, Consumer<List<OkPayload.HistoryMessage>> then) {
    older(before, after, limit, new ArrayList<>(), then);
  }

  private void older(
      long before,
      long after,
      int limit,
      List<OkPayload.HistoryMessage> found,
      Consumer<List<OkPayload.HistoryMessage>> then) {
    if (limit == 0 || before <= after + 1) {
      then.accept(found.reversed());
      return;
    }
    page(
        Optional.of(before).filter(seq -> seq < Long.MAX_VALUE),
        Optional.empty(),
        RoomLines.PAGE,
        page -> {
          boolean isOver = !page.more();
          for (OkPayload.HistoryMessage message : page.messages().reversed()) {
            if (message.seq() <= after || isFull(found, limit, message)) {
              isOver = true;
              break;
            }
            add(found, message);
          }
          if (isOver || page.messages().isEmpty()) {
            then.accept(found.reversed());
          } else {
            older(page.messages().getFirst().seq(), after, limit, found, then);
          }
        });
  }

  /// The oldest messages from `seq` on.
  void since(long seq, int limit, Consumer<List<OkPayload.HistoryMessage>> then) {
    newer(Math.max(0, seq - 1), limit, new ArrayList<>(), then);
  }

  private void newer(
      long after,
      int limit,
      List<OkPayload.HistoryMessage> found,
      Consumer<List<OkPayload.HistoryMessage>> then) {
    page(
        Optional.empty(),
        Optional.of(after),
        RoomLines.PAGE,
        page -> {
          boolean isOver = !page.more();
          for (OkPayload.HistoryMessage message : page.messages()) {
            if (isFull(found, limit, message)) {
              isOver = true;
              break;
            }
            add(found, message);
          }
          if (isOver || page.messages().isEmpty()) {
            then.accept(found);
          } else {
            newer(page.messages().getLast().seq(), limit, found, then);
          }
        });
  }

  private static void add(List<OkPayload.HistoryMessage> found, OkPayload.HistoryMessage message) {
    if (!message.deleted()) {
      found.add(message);
    }
  }

  /// A client may go on by time, so a page ends with the last message of a millisecond.
  private static boolean isFull(
      List<OkPayload.HistoryMessage> found, int limit, OkPayload.HistoryMessage next) {
    int text = found.stream().mapToInt(message -> message.text().length()).sum();
    return (found.size() >= limit || text >= TEXT_MAX)
        && (limit == 0 || found.getLast().time() != next.time());
  }

  private void page(
      Optional<Long> before, Optional<Long> after, int limit, Consumer<OkPayload.History> then) {
    reply.ask(
        new ClientRequest.History(RequestHeader.PLAIN, conversation, before, after, limit),
        OkPayload.History.class,
        then,
        refused);
  }
}
