package holdfast.session;

import holdfast.chat.Party;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Finds the recent events that concern a given account or room. The events of each account or room
/// form a linked list, newest first. An event is in at most two lists.
final class EventIndex {
  private static final int CHAINS_PER_EVENT = 2;
  private static final long NONE = -1;

  private final int eventsMax;

  /// The linked lists, stored in the parallel ring buffers `parties` and `before`. Event `n` has
  /// two slots in each, starting at `2 * (n % eventsMax)`. A slot in `parties` holds an account or
  /// room affected by the event. The same slot in `before` holds the number of the previous event
  /// for that account or room.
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

  /// Adds event `number` to the list of each party in `concerned`. If the index is full, the oldest
  /// event is dropped.
  void add(long number, List<Party> concerned) {
    int slot = slot(number);
    for (int i = slot; i < slot + CHAINS_PER_EVENT; i++) {
      if (parties[i] != null) {
        newest.remove(parties[i], number - eventsMax);
        parties[i] = null;
      }
    }
    for (Party party : concerned) {
      parties[slot] = party;
      Long previous = newest.put(party, number);
      before[slot] = previous == null ? NONE : previous;
      slot++;
    }
  }

  /// Returns the number of the newest event that concerns `party`, or a negative number if there is
  /// none.
  long newest(Party party) {
    return newest.getOrDefault(party, NONE);
  }

  /// Returns the number of the event before `number` in `party`'s list. If there is none, the
  /// result is negative or below the number of the oldest stored event.
  long before(long number, Party party) {
    int slot = slot(number);
    return before[party.equals(parties[slot]) ? slot : slot + 1];
  }

  private int slot(long number) {
    return CHAINS_PER_EVENT * (int) (number % eventsMax);
  }
}
