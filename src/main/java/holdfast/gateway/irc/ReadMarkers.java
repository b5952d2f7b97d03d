package holdfast.gateway.irc;

import holdfast.gateway.irc.Reply.RejectedException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/// The account's read position in each conversation, for `draft/read-marker`. The cluster stores
/// the seq of the last message read, whereas IRC uses a timestamp. Thread-safe.
final class ReadMarkers {
  private final Map<String, Marker> markers = new ConcurrentHashMap<>();

  /// @param time the timestamp that the client sent, or empty to use the message's time
  private record Marker(long seq, Optional<String> time) {}

  private static final Marker NOTHING_READ = new Marker(0, Optional.empty());

  int size() {
    return markers.size();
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
