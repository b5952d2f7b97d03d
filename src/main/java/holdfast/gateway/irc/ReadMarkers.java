package holdfast.gateway.irc;

import holdfast.api.OkPayload;
import holdfast.api.OkPayload.HistoryMessage;
import holdfast.gateway.irc.Reply.RejectedException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/// The account's read position in each conversation, for `draft/read-marker`. The cluster stores
/// the seq of the last message read, whereas IRC uses a timestamp. Thread-safe.
final class ReadMarkers {
  private final Map<String, Marker> markers = new ConcurrentHashMap<>();

  /// For each conversation, the messages that were unread at sign-in and that the client has not
  /// received. Later messages reach it as events.
  private final Map<String, Range> unsent = new ConcurrentHashMap<>();

  /// The seqs from `first` to `last`.
  private record Range(long first, long last) {
    /// Removes the seqs `from` to `to` if they cover an end of this range. Returns empty if nothing
    /// remains.
    Optional<Range> without(long from, long to) {
      return Optional.of(
              new Range(
                  from <= first ? Math.max(first, to + 1) : first,
                  to >= last ? Math.min(last, from - 1) : last))
          .filter(rest -> rest.first <= rest.last);
    }
  }

  /// @param time the timestamp that the client sent, or empty to use the message's time
  private record Marker(long seq, Optional<String> time) {}

  private static final Marker NOTHING_READ = new Marker(0, Optional.empty());

  int size() {
    return markers.size() + unsent.size();
  }

  /// Records that the client has not received the unread messages of a conversation.
  void expect(OkPayload.Conversation row) {
    if (row.unread() > 0) {
      unsent.put(row.conversation(), new Range(row.readSeq() + 1, row.lastSeq()));
    }
  }

  /// Records that the client has received a page of history.
  void onSent(String conversation, List<HistoryMessage> page) {
    if (!page.isEmpty()) {
      forget(conversation, page.getFirst().seq(), page.getLast().seq());
    }
  }

  private void forget(String conversation, long from, long to) {
    unsent.computeIfPresent(conversation, (_, range) -> range.without(from, to).orElse(null));
  }

  /// Returns the `seen` of a message to a conversation. It is empty unless there are unread
  /// messages that the client has not received and never will.
  Optional<Long> seen(String conversation) {
    return Optional.ofNullable(unsent.get(conversation)).map(range -> range.first - 1);
  }

  /// Records that the user has sent a message. The unread mark now covers what was not received.
  void onWritten(String conversation) {
    unsent.remove(conversation);
  }

  /// Follows a conversation to its new name.
  synchronized void onRenamed(String old, String name) {
    Optional.ofNullable(markers.remove(old)).ifPresent(marker -> markers.put(name, marker));
    Optional.ofNullable(unsent.remove(old)).ifPresent(range -> unsent.put(name, range));
  }

  /// Records a marker from the cluster. Returns false if it is not newer than the current one.
  boolean learn(String conversation, long seq) {
    return moved(conversation, new Marker(seq, Optional.empty()));
  }

  /// Records a marker from the client. Returns false if it is not newer than the current one.
  synchronized boolean set(String conversation, long seq, String time) {
    Marker old = markers.getOrDefault(conversation, NOTHING_READ);
    if (seq == old.seq() && (old.time().isEmpty() || time.compareTo(old.time().get()) > 0)) {
      markers.put(conversation, new Marker(seq, Optional.of(time)));
      return true;
    }
    return moved(conversation, new Marker(seq, Optional.of(time)));
  }

  private synchronized boolean moved(String conversation, Marker marker) {
    Marker old = markers.get(conversation);
    if (old != null && marker.seq() <= old.seq()) {
      return false;
    }
    markers.put(conversation, marker);
    forget(conversation, 0, marker.seq());
    return true;
  }

  void show(Reply reply, String conversation) {
    Marker marker = markers.getOrDefault(conversation, NOTHING_READ);
    Optional<String> time = marker.time();
    if (time.isEmpty() && marker.seq() != 0) {
      try {
        time =
            new History(reply, conversation)
                .atOrBefore(marker.seq())
                .map(m -> ServerLine.time(m.time()));
      } catch (RejectedException _) {
        return;
      }
    }
    reply.line(
        "MARKREAD", conversation.replace("@", ""), time.map(History.TIME::concat).orElse("*"));
  }
}
