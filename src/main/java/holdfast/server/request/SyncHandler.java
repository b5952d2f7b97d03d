package holdfast.server.request;

import holdfast.api.ClientRequest;
import holdfast.api.EventCursor;
import holdfast.api.OkPayload;
import holdfast.chat.ChatEvent;
import holdfast.server.session.ClientConnection;
import holdfast.server.session.EventEncoder;
import holdfast.server.session.Login;
import holdfast.storage.Reads;
import holdfast.storage.chat.MissedEvents;
import java.util.Optional;

/// Answers SYNC with a page of missed events, each in its own frame, followed by the OK.
/// Thread-safe; blocks the calling virtual thread.
final class SyncHandler {
  private static final OkPayload RESET = new OkPayload.Synced(Optional.empty(), false, true);

  private final Reads reads;
  private final EventEncoder events;

  SyncHandler(Reads reads, EventEncoder events) {
    this.reads = reads;
    this.events = events;
  }

  /// Queues the missed events. Returns the OK that follows them.
  OkPayload answer(ClientConnection connection, ClientRequest.Sync sync, Login login) {
    Optional<EventCursor.Position> cursor =
        EventCursor.positionIn(reads.clusterId(), sync.cursor());
    if (cursor.isEmpty()) {
      return RESET;
    }
    EventCursor.Position from = cursor.get();
    EventCursor.Position until = connection.eventsFrom();
    if (from.compareTo(until) >= 0 && !reads.timelines().isAhead(from.id())) {
      return new OkPayload.Synced(Optional.of(text(from)), false, false);
    }
    return switch (reads.missed(
        login.account(), from.id(), from.part(), until.id(), sync.limit())) {
      case MissedEvents.TooOld() -> RESET;
      case MissedEvents.Page page -> {
        for (ChatEvent event : page.events()) {
          if (new EventCursor.Position(event.id(), event.part()).compareTo(until) > 0) {
            break; // The rest of the command was pushed already.
          }
          events.event(event, login.account()).ifPresent(connection::pushNow);
        }
        EventCursor.Position last = new EventCursor.Position(page.lastId(), page.lastPart());
        EventCursor.Position end = last.compareTo(until) < 0 ? last : until;
        yield new OkPayload.Synced(Optional.of(text(end)), page.more(), false);
      }
    };
  }

  private String text(EventCursor.Position position) {
    return EventCursor.text(reads.clusterId(), position.id(), position.part());
  }
}
