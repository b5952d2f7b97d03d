package holdfast.session;

import holdfast.api.EventCursor;
import holdfast.chat.ChatEvent;
import holdfast.chat.model.ConversationId;
import holdfast.session.RecentEvents.EventIndex;
import holdfast.session.RecentEvents.EventIndex.Party;
import holdfast.storage.chat.MissedEventsScan.MissedEvents;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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

  /// Extended only when a client resumes, so that writes alone do not pay for it.
  private final EventIndex eventIndex = new EventIndex(EVENTS_MAX);

  private long nextChained;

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

  /// Whether memory holds every event after the position that concerns any of `parties`. Also true
  /// if there were no such events.
  boolean coversAfter(EventCursor.Position position, Collection<EventIndex.Party> parties) {
    return position.compareTo(events.floor()) >= 0
        || parties.stream().allMatch(party -> newest.hasNoneAfter(position, party));
  }

  /// The events after the position that concern any of `parties`, oldest first.
  List<ChatEvent> after(EventCursor.Position position, Collection<EventIndex.Party> parties) {
    long from = numberAfter(position.id(), position.part());
    chain();
    SortedSet<Long> numbers = new TreeSet<>();
    for (EventIndex.Party party : parties) {
      for (long n = eventIndex.newest(party); n >= from; n = eventIndex.before(n, party)) {
        numbers.add(n);
      }
    }
    return numbers.stream().map(events::at).toList();
  }

  private void chain() {
    if (nextChained < events.first()) {
      eventIndex.clear();
      nextChained = events.first();
    }
    for (; nextChained < events.next(); nextChained++) {
      eventIndex.add(nextChained, events.parties(nextChained));
    }
  }

  /// The position of the newest event, or `position` if no event follows it.
  EventCursor.Position endAfter(EventCursor.Position position) {
    boolean isEnd = numberAfter(position.id(), position.part()) == events.next();
    return isEnd ? position : events.position(events.next() - 1);
  }

  /// Updates the stored event of message `id`, if it is still here, so that clients that resume get
  /// the message's current text.
  void revise(long id, UnaryOperator<ChatEvent.MessageSent> change) {
    long number = numberAfter(id, -1);
    if (number < events.next()
        && events.id(number) == id
        && events.at(number) instanceof ChatEvent.MessageSent sent) {
      events.replace(number, change.apply(sent));
    }
  }

  /// The number of the first event after the position.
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

  /// Finds recent events by the accounts and rooms they concern. The events of each account or room
  /// form a linked list, newest first. An event is in at most two lists.
  static final class EventIndex {
    private static final int CHAINS_PER_EVENT = 2;
    private static final long NONE = -1;

    /// An account, or the members of a room.
    record Party(boolean isRoom, long id) {
      /// Every account, as if all were in a room.
      static final Party EVERYBODY = room(0);

      static Party account(long id) {
        return new Party(false, id);
      }

      static Party room(long id) {
        return new Party(true, id);
      }
    }

    private final int eventsMax;

    /// Ring buffers. Event number n uses the two entries from 2 * (n modulo `eventsMax`): its
    /// parties, and for each the number of that party's previous event.
    private final Party[] parties;

    private final long[] before;
    private final Map<Party, Long> newest = new HashMap<>();

    EventIndex(int eventsMax) {
      this.eventsMax = eventsMax;
      parties = new Party[CHAINS_PER_EVENT * eventsMax];
      before = new long[CHAINS_PER_EVENT * eventsMax];
    }

    void clear() {
      newest.clear();
      Arrays.fill(parties, null);
    }

    /// Adds the next event with the parties it concerns. The event `eventsMax` before it is
    /// dropped.
    void add(long number, List<Party> concerned) {
      int place = place(number);
      for (int i = place; i < place + CHAINS_PER_EVENT; i++) {
        if (parties[i] != null) {
          newest.remove(parties[i], number - eventsMax);
          parties[i] = null;
        }
      }
      for (Party party : concerned) {
        parties[place] = party;
        Long previous = newest.put(party, number);
        before[place] = previous == null ? NONE : previous;
        place++;
      }
    }

    /// The number of the newest event that concerns `party`; negative if there is none.
    long newest(Party party) {
      return newest.getOrDefault(party, NONE);
    }

    /// The number of the event before `number` in `party`'s list. Negative, or below the first
    /// event kept, if there is none.
    long before(long number, Party party) {
      int place = place(number);
      return before[party.equals(parties[place]) ? place : place + 1];
    }

    private int place(long number) {
      return CHAINS_PER_EVENT * (int) (number % eventsMax);
    }

    /// The parties an event concerns: at most two.
    static List<Party> parties(ChatEvent event) {
      return switch (event) {
        case ChatEvent.MessageSent m -> parties(m.conversation());
        case ChatEvent.MessageEdited e -> parties(e.conversation());
        case ChatEvent.MessagesDeleted d ->
            d.hidden() ? List.of(Party.account(d.account())) : parties(d.conversation());
        case ChatEvent.Reacted r -> parties(r.conversation());
        case ChatEvent.ReadMoved r ->
            r.conversation().isRoom()
                ? List.of(Party.account(r.account()))
                : parties(r.conversation());
        case ChatEvent.RoomChanged c -> List.of(Party.room(c.room()), Party.account(c.account()));
        case ChatEvent.Announced a -> List.of(Party.EVERYBODY);
        case ChatEvent.TokensVoided t -> List.of(Party.account(t.account()));
      };
    }

    /// The parties that an event in `conversation` concerns.
    static List<Party> parties(ConversationId conversation) {
      if (conversation.isRoom()) {
        return List.of(Party.room(conversation.roomId()));
      }
      Party low = Party.account(conversation.low());
      return conversation.low() == conversation.high()
          ? List.of(low)
          : List.of(low, Party.account(conversation.high()));
    }
  }

  /// The position of the last event that concerns each account and each room. It shows without a
  /// read that a client that was away for long has missed nothing. Owned by the replica thread.
  ///
  /// Hash table of primitive arrays, since there may be as many entries as active accounts: open
  /// addressing with linear probing (Knuth, The Art of Computer Programming vol. 3, §6.4, algorithm
  /// L), 20 bytes a slot, at most half of the slots used.
  static final class LastEventIndex {
    /// Capacity in accounts and rooms. When it is exceeded, the table is cleared and the floor
    /// rises.
    static final int PARTIES_MAX = 262_144;

    private static final int SLOTS_FIRST = 1_024;

    /// Marks a free slot: ids begin at 1.
    private static final long FREE = 0;

    /// Multiplier that spreads adjacent keys: 2^64 divided by the golden ratio, as in §6.4.
    private static final long SPREAD = 0x9E3779B97F4A7C15L;

    private long[] keys = new long[SLOTS_FIRST];
    private long[] ids = new long[SLOTS_FIRST];
    private int[] parts = new int[SLOTS_FIRST];
    private int size;

    /// Every event after this position is counted.
    private EventCursor.Position floor;

    LastEventIndex(EventCursor.Position floor) {
      this.floor = floor;
    }

    void add(ChatEvent event) {
      for (Party party : EventIndex.parties(event)) {
        int slot = slotOf(key(party));
        if (keys[slot] == FREE) {
          slot = take(party, event);
        }
        parts[slot] = event.part();
        ids[slot] = event.id();
      }
    }

    /// Whether no event after `position` concerns `party`. False if that is unknown.
    boolean hasNoneAfter(EventCursor.Position position, Party party) {
      if (position.compareTo(floor) < 0) {
        return false;
      }
      int slot = slotOf(key(party));
      return keys[slot] == FREE
          || new EventCursor.Position(ids[slot], parts[slot]).compareTo(position) <= 0;
    }

    private int take(Party party, ChatEvent event) {
      if (size == PARTIES_MAX) {
        resize(SLOTS_FIRST, false);
        floor = new EventCursor.Position(event.id(), event.part());
      } else if (2 * size == keys.length) {
        resize(2 * keys.length, true);
      }
      int slot = slotOf(key(party));
      keys[slot] = key(party);
      size++;
      return slot;
    }

    private void resize(int slots, boolean keep) {
      long[] keysBefore = keys;
      long[] idsBefore = ids;
      int[] partsBefore = parts;
      keys = new long[slots];
      ids = new long[slots];
      parts = new int[slots];
      size = 0;
      for (int i = 0; keep && i < keysBefore.length; i++) {
        if (keysBefore[i] != FREE) {
          int slot = slotOf(keysBefore[i]);
          keys[slot] = keysBefore[i];
          ids[slot] = idsBefore[i];
          parts[slot] = partsBefore[i];
          size++;
        }
      }
    }

    private static long key(Party party) {
      return 2 * party.id() + (party.isRoom() ? 1 : 0);
    }

    /// The slot of `key`, or the free slot where it belongs.
    private int slotOf(long key) {
      int slot = (int) ((key * SPREAD) >>> 32) & (keys.length - 1);
      while (keys[slot] != FREE && keys[slot] != key) {
        slot = (slot + 1) & (keys.length - 1);
      }
      return slot;
    }
  }
}
