package holdfast.session;

import holdfast.api.EventCursor;
import holdfast.chat.ChatEvent;
import holdfast.chat.Party;
import java.util.HashMap;
import java.util.Map;

/// Maps each account and each room to the position of its most recent event. When a client resumes
/// with an old cursor, this index can show that the client has missed nothing, which saves a
/// database read. Owned by the replica thread.
final class LastEventIndex {
  /// Maximum number of accounts and rooms. When it is exceeded, the map is cleared and `floor`
  /// advances.
  static final int PARTIES_MAX = 262_144;

  private final Map<Party, LastEvent> lastEvents = new HashMap<>();

  /// The position from which `lastEvents` is complete: it reflects every later event, but may lack
  /// earlier ones.
  private EventCursor.Position floor;

  /// A position that is updated in place. A new object for each event would survive young garbage
  /// collections and lengthen their pauses.
  private static final class LastEvent {
    long id;
    int part;
  }

  LastEventIndex(EventCursor.Position floor) {
    this.floor = floor;
  }

  void add(ChatEvent event) {
    for (Party party : event.audience()) {
      if (lastEvents.size() == PARTIES_MAX && !lastEvents.containsKey(party)) {
        lastEvents.clear();
        floor = new EventCursor.Position(event.id(), event.part());
      }
      LastEvent last = lastEvents.computeIfAbsent(party, _ -> new LastEvent());
      last.id = event.id();
      last.part = event.part();
    }
  }

  /// Returns true if no event after `position` concerns `party`. Returns false if there is such an
  /// event, or if `position` is too old to tell.
  boolean hasNoneAfter(EventCursor.Position position, Party party) {
    if (position.compareTo(floor) < 0) {
      return false;
    }
    LastEvent last = lastEvents.get(party);
    return last == null || new EventCursor.Position(last.id, last.part).compareTo(position) <= 0;
  }
}
