package holdfast.server.irc;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerEvent;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/// How far the account has read each conversation, as draft/read-marker has it: the cluster keeps
/// the last message, IRC names its time. Thread-safe.
public final class ReadMarkers {
  private final IrcClient client;
  private final Map<String, Marker> markers = new ConcurrentHashMap<>();

  /// @param time as the client gave it; empty: that of the message
  private record Marker(long seq, Optional<String> time) {}

  private static final Marker NOTHING_READ = new Marker(0, Optional.empty());

  ReadMarkers(IrcClient client) {
    this.client = client;
  }

  /// Takes over what the cluster knows. Returns false if it is no news.
  public boolean learn(String conversation, long seq) {
    return moved(conversation, new Marker(seq, Optional.empty()));
  }

  /// The client has read up to a time. Returns false if it had read more.
  public synchronized boolean set(String conversation, long seq, String time) {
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

  /// Shows the marker of a conversation, then runs `next`.
  public void show(Reply reply, String conversation, Runnable next) {
    Marker marker = markers.getOrDefault(conversation, NOTHING_READ);
    if (marker.time().isPresent() || marker.seq() == 0) {
      line(reply, conversation, marker.time());
      next.run();
      return;
    }
    reply.ask(
        new ClientRequest.History(
            RequestHeader.PLAIN, conversation, Optional.of(marker.seq() + 1), Optional.empty(), 1),
        OkPayload.History.class,
        page -> {
          line(
              reply,
              conversation,
              page.messages().stream().findFirst().map(m -> ServerLine.time(m.time())));
          next.run();
        },
        _ -> next.run());
  }

  private void line(Reply reply, String conversation, Optional<String> time) {
    reply.line(
        new ServerLine(
            client.server(),
            "MARKREAD",
            conversation.replace("@", ""),
            time.map(text -> "timestamp=" + text).orElse("*")));
  }

  /// The account has read on, perhaps on another device.
  void event(ServerEvent.Read read) {
    boolean isNews =
        read.username().equals(client.nick()) && learn(read.conversation(), read.seq());
    if (isNews && client.has(Capability.READ_MARKER)) {
      Reply.background(client, reply -> show(reply, read.conversation(), () -> {}));
    }
  }
}
