package holdfast.session;

import holdfast.api.EventCursor;
import holdfast.chat.ChatEvent;
import holdfast.chat.Party;
import holdfast.storage.chat.MissedEvents;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/// The newest events, in memory. Clients that reconnect soon after a failover get their missed
/// events from here, without a database read. Owned by the replica thread.
final class RecentEvents {
  /// Capacity in events.
  private static final int EVENTS_MAX = 4_096;

  /// Capacity in characters of messages and request ids. Fewer events are kept if messages are
  /// long.
  private static final int CHARACTERS_MAX = 768 * 1_024;

  private final EventRing events;

  /// Finds the events of an account or room. It is updated only when a client resumes, so that it
  /// costs nothing on the write path.
  private final EventIndex eventIndex = new EventIndex(EVENTS_MAX);

  private long nextIndexed;

  private final LastEventIndex newest;

  RecentEvents(long appliedId) {
    EventCursor.Position floor = new EventCursor.Position(appliedId, MissedEvents.WHOLE_COMMAND);
    events = new EventRing(EVENTS_MAX, CHARACTERS_MAX, floor);
    newest = new LastEventIndex(floor);
  }

  void add(ChatEvent event) {
    newest.add(event);
    events.add(event);
  }

  /// Returns true if memory holds every event after `position` that concerns any of the accounts
  /// and rooms in `parties`. Also returns true if it is known that there is no such event.
  boolean coversAfter(EventCursor.Position position, Collection<Party> parties) {
    return position.compareTo(events.floor()) >= 0
        || parties.stream().allMatch(party -> newest.hasNoneAfter(position, party));
  }

  /// Returns the events after `position` that concern any of `parties`, oldest first.
  List<ChatEvent> after(EventCursor.Position position, Collection<Party> parties) {
    long from = numberAfter(position.id(), position.part());
    updateIndex();
    SortedSet<Long> numbers = new TreeSet<>();
    for (Party party : parties) {
      for (long n = eventIndex.newest(party); n >= from; n = eventIndex.before(n, party)) {
        numbers.add(n);
      }
    }
    return numbers.stream().map(events::at).toList();
  }

  private void updateIndex() {
    if (nextIndexed < events.first()) {
      eventIndex.clear();
      nextIndexed = events.first();
    }
    for (; nextIndexed < events.next(); nextIndexed++) {
      eventIndex.add(nextIndexed, events.parties(nextIndexed));
    }
  }

  /// Returns the position of the newest event, or `position` if no event follows it.
  EventCursor.Position endAfter(EventCursor.Position position) {
    boolean isEnd = numberAfter(position.id(), position.part()) == events.next();
    return isEnd ? position : events.position(events.next() - 1);
  }

  /// Updates the event for message `id`, if that event is still in memory. Resuming clients then
  /// get the message's current text.
  void revise(long id, UnaryOperator<ChatEvent.MessageSent> change) {
    long number = numberAfter(id, -1);
    if (number < events.next()
        && events.id(number) == id
        && events.at(number) instanceof ChatEvent.MessageSent sent) {
      events.replace(number, change.apply(sent));
    }
  }

  /// Returns the number of the first event after the given position.
  private long numberAfter(long id, int part) {
    long low = events.first();
    long high = events.next();
    while (low < high) {
      long middle = (low + high) / 2;
      long found = events.id(middle);
      if (found < id || (found == id && events.part(middle) <= part)) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
