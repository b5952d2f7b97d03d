package holdfast.chat.dedup;

import holdfast.chat.model.Digest;

/// A hash index from a request's key to the ring slot of the newest request with that key. It uses
/// open addressing, and is split into segments by the key's upper bits. Each segment doubles
/// independently when it is half full, so no command waits long for a resize, and no large array
/// becomes garbage. Each entry also stores a few more bits of the key (the tag), which avoids most
/// reads of the ring on collisions.
final class KeyIndex {
  /// The slot that is returned if no request matches.
  static final int NONE = -1;

  private static final int SEGMENT_BITS = 8;
  private static final int SEGMENT_CAPACITY_MIN = 4;

  private static final int TAG_MASK = Integer.MAX_VALUE & ~RequestRing.SLOT_MAX;

  /// The right shift that moves bit 32 of a key to the lowest bit of the tag. The tag is taken from
  /// bit 32 upwards because those bits are not used to choose the segment or the position within
  /// it. Keys that collide on a position are therefore still likely to have different tags.
  private static final int TAG_SHIFT = Integer.SIZE - Integer.numberOfTrailingZeros(TAG_MASK);

  private final RequestRing ring;

  /// The segments of the hash table. Each entry holds a ring slot in its low bits, and the key's
  /// tag above them. An entry in use also has its top bit set, because 0 marks a free entry.
  private final int[][] segments = new int[1 << SEGMENT_BITS][SEGMENT_CAPACITY_MIN];

  private final int[] used = new int[1 << SEGMENT_BITS];

  KeyIndex(RequestRing ring) {
    this.ring = ring;
  }

  /// Returns the slot of the newest request with `key`, or `NONE`.
  int slotOf(Digest key) {
    int[] segment = segments[segmentOf(key.low())];
    int entry = segment[positionOf(segment, key)];
    return entry == 0 ? NONE : slotIn(entry);
  }

  /// Records that the newest request with `key` is in `slot`. The request must already be in the
  /// ring.
  void put(Digest key, int slot) {
    int number = segmentOf(key.low());
    if (2 * (used[number] + 1) > segments[number].length) {
      grow(number);
    }
    int[] segment = segments[number];
    int position = positionOf(segment, key);
    if (segment[position] == 0) {
      used[number]++;
    }
    segment[position] = entry(slot, key.low());
  }

  /// Indexes all requests in the ring; the index must be empty. The requests are sorted by segment
  /// first, so that each segment is allocated at its final size and filled while it is in the CPU
  /// cache. Inserting millions of requests in log order would be dominated by cache misses.
  void fill() {
    int[] ends = new int[segments.length];
    ring.forEachSlot(slot -> ends[segmentOf(ring.keyLow(slot))]++);
    int[] next = new int[segments.length];
    int longest = 0;
    for (int number = 0; number < segments.length; number++) {
      int length = Math.max(SEGMENT_CAPACITY_MIN, 2 * ends[number]);
      segments[number] = new int[Integer.highestOneBit(2 * length - 1)];
      longest = Math.max(longest, segments[number].length);
      next[number] = number == 0 ? 0 : ends[number - 1];
      ends[number] += next[number];
    }
    int[] slots = new int[ring.size()];
    long[] keysLow = new long[ring.size()];
    ring.forEachSlot(slot -> {
      long keyLow = ring.keyLow(slot);
      int at = next[segmentOf(keyLow)]++;
      slots[at] = slot;
      keysLow[at] = keyLow;
    });
    // `lowAt` caches the low half of the key at each position of the segment being filled. On a
    // collision, the full key has to be read from the ring only if the low halves match.
    long[] lowAt = new long[longest];
    int at = 0;
    for (int number = 0; number < segments.length; number++) {
      for (; at < ends[number]; at++) {
        bulkInsert(number, slots[at], keysLow[at], lowAt);
      }
    }
  }

  private void bulkInsert(int number, int slot, long keyLow, long[] lowAt) {
    int[] segment = segments[number];
    int mask = segment.length - 1;
    int position = homeOf(keyLow, mask);
    while (segment[position] != 0
        && !(lowAt[position] == keyLow
            && ring.hasKey(slotIn(segment[position]), ring.keyHigh(slot), keyLow))) {
      position = position + 1 & mask;
    }
    if (segment[position] == 0) {
      used[number]++;
    }
    segment[position] = entry(slot, keyLow);
    lowAt[position] = keyLow;
  }

  /// Removes the entry for the request in `slot`, which must still be in the ring. An entry for a
  /// newer request with the same key is kept.
  void remove(int slot) {
    int number = segmentOf(ring.keyLow(slot));
    int[] segment = segments[number];
    int mask = segment.length - 1;
    int position = homeOf(ring.keyLow(slot), mask);
    while (segment[position] != 0) {
      if (slotIn(segment[position]) == slot) {
        vacate(segment, position);
        used[number]--;
        return;
      }
      position = position + 1 & mask;
    }
  }

  /// Returns the key's position in its segment, or the free position at which it would be inserted.
  private int positionOf(int[] segment, Digest key) {
    int mask = segment.length - 1;
    int tag = tagOf(key.low());
    int position = homeOf(key.low(), mask);
    while (segment[position] != 0
        && !((segment[position] & TAG_MASK) == tag
            && ring.hasKey(slotIn(segment[position]), key.high(), key.low()))) {
      position = position + 1 & mask;
    }
    return position;
  }

  /// Frees a position by backward-shift deletion: later entries move into the gap, so that linear
  /// probing still finds every key.
  private void vacate(int[] segment, int position) {
    int mask = segment.length - 1;
    int gap = position;
    int candidate = gap + 1 & mask;
    while (segment[candidate] != 0) {
      int home = homeOf(ring.keyLow(slotIn(segment[candidate])), mask);
      if ((candidate - home & mask) >= (candidate - gap & mask)) {
        segment[gap] = segment[candidate];
        gap = candidate;
      }
      candidate = candidate + 1 & mask;
    }
    segment[gap] = 0;
  }

  private void grow(int number) {
    int[] old = segments[number];
    int[] larger = new int[2 * old.length];
    int mask = larger.length - 1;
    for (int entry : old) {
      if (entry != 0) {
        int position = homeOf(ring.keyLow(slotIn(entry)), mask);
        while (larger[position] != 0) {
          position = position + 1 & mask;
        }
        larger[position] = entry;
      }
    }
    segments[number] = larger;
  }

  private static int segmentOf(long keyLow) {
    return (int) (keyLow >>> (Long.SIZE - SEGMENT_BITS));
  }

  private static int homeOf(long keyLow, int mask) {
    return (int) keyLow & mask;
  }

  private static int entry(int slot, long keyLow) {
    return Integer.MIN_VALUE | tagOf(keyLow) | slot;
  }

  private static int tagOf(long keyLow) {
    return (int) (keyLow >>> TAG_SHIFT) & TAG_MASK;
  }

  private static int slotIn(int entry) {
    return entry & RequestRing.SLOT_MAX;
  }
}
