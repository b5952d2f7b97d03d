package holdfast.chat.dedup;

import holdfast.chat.model.Digest;
import holdfast.util.Check;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.function.IntConsumer;

/// A ring buffer of deduplication entries in log order, 32 bytes each. Entries are stored in chunks
/// that are allocated as the ring grows and reused once they are empty, so no large array is copied
/// or becomes garbage. An entry is addressed by its slot, which encodes its chunk and its offset,
/// and never changes.
final class RequestRing {
  /// The largest slot, after which slots wrap around to 0. The range is far larger than the number
  /// of entries that can be kept.
  static final int SLOT_MAX = (1 << 26) - 1;

  private static final int CHUNK_BITS = 12;
  private static final int CHUNK_REQUESTS = 1 << CHUNK_BITS;

  /// The number of longs per entry: one for id and time, two for the key, and one for the payload's
  /// digest.
  private static final int LONGS = 4;

  /// The chunks in use, indexed by the low bits of their numbers. The array doubles when it is
  /// full.
  private Chunk[] chunks = new Chunk[4];

  /// The numbers of the chunks that hold the oldest and the newest entry.
  private long firstChunk;

  private long lastChunk;

  /// The offset of the oldest entry in its chunk.
  private int firstOffset;

  private int size;

  /// Holds at most one empty chunk for reuse.
  private final ArrayDeque<Chunk> spare = new ArrayDeque<>(1);

  /// A block of entries. The id and time of each entry are stored as 32-bit deltas from the id and
  /// time of the block's first entry. An entry whose delta does not fit starts a new chunk. That
  /// happens when a new timeline starts, or after weeks without requests.
  private static final class Chunk {
    private final long[] numbers = new long[LONGS * CHUNK_REQUESTS];
    private long firstId;
    private long firstTime;
    private int count;

    boolean canHold(long id, long time) {
      return count < CHUNK_REQUESTS && fits(id - firstId) && fits(time - firstTime);
    }

    private static boolean fits(long distance) {
      return distance >>> Integer.SIZE == 0;
    }
  }

  RequestRing() {
    chunks[0] = new Chunk();
  }

  int size() {
    return size;
  }

  /// Returns the number of entries with an id greater than `id`.
  int countAfter(long id) {
    int found = 0;
    for (long number = lastChunk; number >= firstChunk; number--) {
      Chunk chunk = chunks[(int) number & (chunks.length - 1)];
      int from = number == firstChunk ? firstOffset : 0;
      for (int at = chunk.count - 1; at >= from; at--) {
        if (chunk.firstId > id) {
          found += at + 1 - from;
          break;
        }
        if (chunk.firstId + (chunk.numbers[LONGS * at] >>> Integer.SIZE) <= id) {
          return found;
        }
        found++;
      }
    }
    return found;
  }

  /// Returns the slot of the oldest entry with an id greater than `id`, or `KeyIndex.NONE`.
  int firstAfter(long id) {
    int found = KeyIndex.NONE;
    for (long number = lastChunk; number >= firstChunk; number--) {
      Chunk chunk = chunks[(int) number & (chunks.length - 1)];
      int from = number == firstChunk ? firstOffset : 0;
      for (int at = chunk.count - 1; at >= from; at--) {
        if (chunk.firstId > id) {
          found = slot(number, from);
          break;
        }
        if (chunk.firstId + (chunk.numbers[LONGS * at] >>> Integer.SIZE) <= id) {
          return found;
        }
        found = slot(number, at);
      }
    }
    return found;
  }

  private static int slot(long chunk, int offset) {
    return (int) (chunk << CHUNK_BITS) + offset & SLOT_MAX;
  }

  /// Returns the slot of the oldest entry. The ring must not be empty.
  int first() {
    Check.that(size > 0, "the deduplication ring is empty");
    return slot(firstChunk, firstOffset);
  }

  /// Returns the slot of the newest entry. The ring must not be empty.
  int newest() {
    Check.that(size > 0, "the deduplication ring is empty");
    return slot(lastChunk, last().count - 1);
  }

  /// Passes the slot of each entry to `action`, oldest first.
  void forEachSlot(IntConsumer action) {
    for (long number = firstChunk; number <= lastChunk; number++) {
      int count = chunks[(int) number & (chunks.length - 1)].count;
      for (int at = number == firstChunk ? firstOffset : 0; at < count; at++) {
        action.accept(slot(number, at));
      }
    }
  }

  /// Appends an entry and returns its slot.
  int add(DedupEntry request) {
    if (!last().canHold(request.id(), request.time()) && last().count > 0) {
      addChunk();
    }
    Chunk chunk = last();
    if (chunk.count == 0) {
      chunk.firstId = request.id();
      chunk.firstTime = request.time();
    }
    int at = LONGS * chunk.count;
    chunk.numbers[at] = pair(request.id() - chunk.firstId, request.time() - chunk.firstTime);
    chunk.numbers[at + 1] = request.key().high();
    chunk.numbers[at + 2] = request.key().low();
    chunk.numbers[at + 3] = request.payload().low();
    chunk.count++;
    size++;
    return newest();
  }

  private void addChunk() {
    if (lastChunk - firstChunk + 1 == chunks.length) {
      Chunk[] more = new Chunk[2 * chunks.length];
      Check.that(
          more.length <= (SLOT_MAX >>> CHUNK_BITS) + 1,
          "deduplication ring is full: %d requests",
          size);
      for (long number = firstChunk; number <= lastChunk; number++) {
        more[(int) number & (more.length - 1)] = chunks[(int) number & (chunks.length - 1)];
      }
      chunks = more;
    }
    lastChunk++;
    chunks[(int) lastChunk & (chunks.length - 1)] =
        Optional.ofNullable(spare.poll()).orElseGet(Chunk::new);
  }

  void removeFirst() {
    Check.that(size > 0, "the deduplication ring is empty");
    Chunk chunk = chunks[(int) firstChunk & (chunks.length - 1)];
    size--;
    firstOffset++;
    if (firstOffset < chunk.count) {
      return;
    }
    firstOffset = 0;
    chunk.count = 0;
    if (firstChunk < lastChunk) {
      chunks[(int) firstChunk & (chunks.length - 1)] = null;
      firstChunk++;
      if (spare.isEmpty()) {
        spare.add(chunk);
      }
    }
  }

  long id(int slot) {
    Chunk chunk = chunkOf(slot);
    return chunk.firstId + (chunk.numbers[at(slot)] >>> Integer.SIZE);
  }

  long time(int slot) {
    Chunk chunk = chunkOf(slot);
    return chunk.firstTime + Integer.toUnsignedLong((int) chunk.numbers[at(slot)]);
  }

  long keyHigh(int slot) {
    return chunkOf(slot).numbers[at(slot) + 1];
  }

  long keyLow(int slot) {
    return chunkOf(slot).numbers[at(slot) + 2];
  }

  boolean hasKey(int slot, long keyHigh, long keyLow) {
    long[] numbers = chunkOf(slot).numbers;
    return numbers[at(slot) + 2] == keyLow && numbers[at(slot) + 1] == keyHigh;
  }

  boolean hasPayload(int slot, Digest payload) {
    return chunkOf(slot).numbers[at(slot) + 3] == payload.low();
  }

  private Chunk chunkOf(int slot) {
    return chunks[slot >>> CHUNK_BITS & (chunks.length - 1)];
  }

  private Chunk last() {
    return chunks[(int) lastChunk & (chunks.length - 1)];
  }

  private static int at(int slot) {
    return LONGS * (slot & (CHUNK_REQUESTS - 1));
  }

  /// Packs two 32-bit numbers into one long.
  private static long pair(long high, long low) {
    return high << Integer.SIZE | (low & 0xffff_ffffL);
  }
}
