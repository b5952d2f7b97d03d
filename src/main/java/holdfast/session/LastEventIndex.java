package holdfast.session;

import holdfast.api.EventCursor;
import holdfast.chat.ChatEvent;
import holdfast.session.EventIndex.Party;

/// The position of the last event that concerns each account and each room. It shows without a read
/// that a client that was away for long has missed nothing. Owned by the replica thread.
///
/// Hash table of primitive arrays, since there may be as many entries as active accounts: open
/// addressing with linear probing (Knuth, The Art of Computer Programming vol. 3, §6.4, algorithm
/// L), 20 bytes a slot, at most half of the slots used.
final class LastEventIndex {
  /// Capacity in accounts and rooms. When it is exceeded, the table is cleared and the floor rises.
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
