package holdfast.gateway.irc;

import holdfast.gateway.irc.Reply.Refusal;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/// How far the account has read each conversation, as draft/read-marker has it: the cluster keeps
/// the last message, IRC names its time. Thread-safe.
final class ReadMarkers {
  private final Map<String, Marker> markers = new ConcurrentHashMap<>();

  /// @param time as the client gave it; empty: that of the message
  private record Marker(long seq, Optional<String> time) {}

  private static final Marker NOTHING_READ = new Marker(0, Optional.empty());

  /// Takes over what the cluster knows. Returns false if it is no news.
  boolean learn(String conversation, long seq) {
    return moved(conversation, new Marker(seq, Optional.empty()));
  }

  /// The client has read up to a time. Returns false if it had read more.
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
      } catch (Refusal _) {
        return;
      }
    }
    reply.line(
        "MARKREAD", conversation.replace("@", ""), time.map(History.TIME::concat).orElse("*"));
  }
}
