package holdfast.chat.dedup;

import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.Digest;
import holdfast.chat.model.EntryId;
import holdfast.chat.model.RequestKey;
import holdfast.util.Check;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/// A look-up table of remembered requests: a ring of the newest ones in log order, and an index by
/// key. The answers depend only on the requests of the log and on the time that the caller passes
/// in. So they are the same on every server, and after the table was rebuilt from the newest rows.
///
/// Both parts are arrays of numbers, none of them large: two million requests take about 80 MiB,
/// and growing is fast.
public final class RequestTable {
  /// The maximum number of old requests that one addition removes. After a quiet day millions
  /// expire at once, and a command must not wait for all of them.
  private static final int FORGOTTEN_MAX = 64;

  /// The share of the table for requests made while a member is outside. The rest is for those made
  /// shortly before that was known.
  private static final double FROZEN_SHARE_MAX = 0.75;

  /// A remembered request's command id, and whether its content was the same.
  public record Hit(long id, boolean samePayload) {}

  private final long ageMs;
  private final int kept;
  private final RequestRing ring = new RequestRing();
  private final KeyIndex index = new KeyIndex(ring);
  private DedupFreeze freeze = DedupFreeze.NOTHING;

  /// The id of the newest request that is not in the ring any more; 0: all are. Those in the ring
  /// that are too old are forgotten as well.
  private long newestRemoved;

  public RequestTable(ChatLimits limits) {
    ageMs = limits.requestAgeMs();
    kept = limits.requestsKept();
  }

  /// Sets which requests must not be forgotten.
  public void setFreeze(DedupFreeze newFreeze) {
    freeze = newFreeze;
  }

  /// See `ChatMachine.isMemoryFull`.
  public boolean isFullWhileFrozen() {
    return freeze.outside() && ring.countAfter(freeze.id()) >= FROZEN_SHARE_MAX * kept;
  }

  /// Finds the request remembered under `key`, as of `now`. Only 64 bits of the payload's digest
  /// are compared.
  public Optional<Hit> find(Digest key, Digest payload, long now) {
    int place = index.placeOf(key);
    return place == KeyIndex.NONE || isTooOld(place, now)
        ? Optional.empty()
        : Optional.of(new Hit(ring.id(place), ring.hasPayload(place, payload)));
  }

  /// Returns whether every request with an id above `id` is remembered as of `now`: one that is not
  /// found was not applied after the command `id`.
  public boolean hasAllAfter(long id, long now) {
    if (id < newestRemoved) {
      return false;
    }
    if (ring.size() == 0 || !isTooOld(ring.first(), now)) {
      return true;
    }
    int next = ring.firstAfter(id);
    return next == KeyIndex.NONE || !isTooOld(next, now);
  }

  /// Passes requests in log order to a table.
  public interface Source {
    /// Passes the newest requests to `into`, oldest first. Returns the id of the request before
    /// them; 0 if there is none.
    long read(Consumer<RememberedRequest> into);
  }

  /// Adds all requests that `source` passes to an empty table. Three times as fast as adding them
  /// one by one.
  public void fill(Source source) {
    Check.that(ring.size() == 0, "%d requests are remembered already", ring.size());
    newestRemoved = source.read(this::append);
    Check.that(ring.size() <= kept, "%d requests are more than can be kept", ring.size());
    index.fill();
  }

  /// Adds `request`, the newest one. An earlier one with the same key must have been forgotten.
  public void add(RememberedRequest request) {
    if (ring.size() == kept) {
      forgetFirst();
    }
    for (int i = 0; i < FORGOTTEN_MAX && ring.size() > 0; i++) {
      if (!isTooOld(ring.first(), request.time())) {
        break;
      }
      forgetFirst();
    }
    index.put(request.key(), append(request));
  }

  /// Appends the newest request to the ring, without indexing its key, and returns its place.
  private int append(RememberedRequest request) {
    if (ring.size() > 0) {
      int newest = ring.newest();
      Check.that(
          request.id() > ring.id(newest) && request.time() >= ring.time(newest),
          "request %d at %d is remembered after %d at %d",
          request.id(),
          request.time(),
          ring.id(newest),
          ring.time(newest));
    }
    return ring.add(request);
  }

  /// The number of requests in memory, including forgotten ones that are not removed yet.
  int size() {
    return ring.size();
  }

  private boolean isTooOld(int place, long now) {
    return ring.time(place) < freeze.rememberedSince(now, ageMs);
  }

  private void forgetFirst() {
    int place = ring.first();
    newestRemoved = ring.id(place);
    index.remove(place);
    ring.removeFirst();
  }

  /// A hash index from a request's key to the place of the newest request with that key in the
  /// ring. It uses open addressing, in segments chosen by the key's upper bits. Each segment
  /// doubles on its own when half full, so that no command waits long for growth and no large array
  /// becomes garbage. Each entry also has a few more bits of the key (the tag), which avoids most
  /// reads of the ring for other keys.
  static final class KeyIndex {
    /// No request has this key.
    static final int NONE = -1;

    private static final int SEGMENT_BITS = 8;
    private static final int SEGMENT_PLACES_FIRST = 4;

    private static final int TAG_MASK = Integer.MAX_VALUE & ~RequestRing.PLACE_MAX;

    /// Moves the key's bits from the 33rd on to the position of the tag. Neither the segment nor
    /// the home position depends on them.
    private static final int TAG_SHIFT = Integer.SIZE - Integer.numberOfTrailingZeros(TAG_MASK);

    private final RequestRing ring;

    /// An entry is the place, above it the tag of its key, and the top bit, which is set to
    /// distinguish it from 0, a free entry.
    private final int[][] segments = new int[1 << SEGMENT_BITS][SEGMENT_PLACES_FIRST];

    private final int[] used = new int[1 << SEGMENT_BITS];

    KeyIndex(RequestRing ring) {
      this.ring = ring;
    }

    /// The place of the newest request with `key`, or `NONE`.
    int placeOf(Digest key) {
      int[] segment = segments[segmentOf(key.low())];
      int entry = segment[positionOf(segment, key)];
      return entry == 0 ? NONE : placeIn(entry);
    }

    /// Records that the newest request with `key` is at `place`. The ring must have it already.
    void put(Digest key, int place) {
      int number = segmentOf(key.low());
      if (2 * (used[number] + 1) > segments[number].length) {
        grow(number);
      }
      int[] segment = segments[number];
      int position = positionOf(segment, key);
      if (segment[position] == 0) {
        used[number]++;
      }
      segment[position] = entry(place, key.low());
    }

    /// Indexes all requests of the ring; the index must be empty. Requests are sorted by segment
    /// first: each segment is allocated with its final size and fits into the processor's cache.
    /// Inserting millions of requests in log order would mostly wait for memory.
    void fill() {
      int[] ends = new int[segments.length];
      ring.forEachPlace(place -> ends[segmentOf(ring.keyLow(place))]++);
      int[] next = new int[segments.length];
      int longest = 0;
      for (int number = 0; number < segments.length; number++) {
        int length = Math.max(SEGMENT_PLACES_FIRST, 2 * ends[number]);
        segments[number] = new int[Integer.highestOneBit(2 * length - 1)];
        longest = Math.max(longest, segments[number].length);
        next[number] = number == 0 ? 0 : ends[number - 1];
        ends[number] += next[number];
      }
      int[] places = new int[ring.size()];
      long[] keysLow = new long[ring.size()];
      ring.forEachPlace(place -> {
        long keyLow = ring.keyLow(place);
        int at = next[segmentOf(keyLow)]++;
        places[at] = place;
        keysLow[at] = keyLow;
      });
      // The lower half of the key at each position, so that the ring is read only if that half is
      // equal.
      long[] lowAt = new long[longest];
      int at = 0;
      for (int number = 0; number < segments.length; number++) {
        for (; at < ends[number]; at++) {
          putFirst(number, places[at], keysLow[at], lowAt);
        }
      }
    }

    private void putFirst(int number, int place, long keyLow, long[] lowAt) {
      int[] segment = segments[number];
      int mask = segment.length - 1;
      int position = homeOf(keyLow, mask);
      while (segment[position] != 0
          && !(lowAt[position] == keyLow
              && ring.hasKey(placeIn(segment[position]), ring.keyHigh(place), keyLow))) {
        position = position + 1 & mask;
      }
      if (segment[position] == 0) {
        used[number]++;
      }
      segment[position] = entry(place, keyLow);
      lowAt[position] = keyLow;
    }

    /// Removes the request at `place`, which the ring still has. A newer request with the same key
    /// stays.
    void remove(int place) {
      int number = segmentOf(ring.keyLow(place));
      int[] segment = segments[number];
      int mask = segment.length - 1;
      int position = homeOf(ring.keyLow(place), mask);
      while (segment[position] != 0) {
        if (placeIn(segment[position]) == place) {
          vacate(segment, position);
          used[number]--;
          return;
        }
        position = position + 1 & mask;
      }
    }

    /// The position of the key in its segment, or the free position where it belongs.
    private int positionOf(int[] segment, Digest key) {
      int mask = segment.length - 1;
      int tag = tagOf(key.low());
      int position = homeOf(key.low(), mask);
      while (segment[position] != 0
          && !((segment[position] & TAG_MASK) == tag
              && ring.hasKey(placeIn(segment[position]), key.high(), key.low()))) {
        position = position + 1 & mask;
      }
      return position;
    }

    /// Frees a position and closes the gap, so that every key can still be reached from its home
    /// position.
    private void vacate(int[] segment, int position) {
      int mask = segment.length - 1;
      int gap = position;
      int candidate = gap + 1 & mask;
      while (segment[candidate] != 0) {
        int home = homeOf(ring.keyLow(placeIn(segment[candidate])), mask);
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
          int position = homeOf(ring.keyLow(placeIn(entry)), mask);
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

    private static int entry(int place, long keyLow) {
      return Integer.MIN_VALUE | tagOf(keyLow) | place;
    }

    private static int tagOf(long keyLow) {
      return (int) (keyLow >>> TAG_SHIFT) & TAG_MASK;
    }

    private static int placeIn(int entry) {
      return entry & RequestRing.PLACE_MAX;
    }
  }

  /// The remembered requests in log order, 32 bytes each. They are stored in chunks that are
  /// allocated as the ring grows and reused as it turns, so that no large array is copied or
  /// becomes garbage. A request keeps its place, which names its chunk and the offset there.
  static final class RequestRing {
    /// Places run from 0 to this and then start again at 0. That is four times the number of
    /// requests that can be kept.
    static final int PLACE_MAX = (1 << 26) - 1;

    private static final int CHUNK_BITS = 12;
    private static final int CHUNK_REQUESTS = 1 << CHUNK_BITS;

    /// The longs of one request: id and time, key (2), payload.
    private static final int LONGS = 4;

    /// The chunks in use, indexed by the low bits of their numbers; doubled when full.
    private Chunk[] chunks = new Chunk[4];

    /// The numbers of the chunks with the oldest request and with the newest one.
    private long firstChunk;

    private long lastChunk;

    /// The offset of the oldest request in its chunk.
    private int firstOffset;

    private int size;

    /// At most one emptied chunk, for reuse.
    private final ArrayDeque<Chunk> spare = new ArrayDeque<>(1);

    /// Requests whose ids and times differ from the first one's by less than 2^32. Ids jump when a
    /// last survivor founds a timeline, and times after months of silence; such a request starts a
    /// new chunk.
    private static final class Chunk {
      private final long[] numbers = new long[LONGS * CHUNK_REQUESTS];
      private long firstId;
      private long firstTime;
      private int count;

      boolean takes(long id, long time) {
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

    /// The number of requests with an id greater than `id`.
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

    /// The place of the oldest request with an id greater than `id`, or `KeyIndex.NONE`.
    int firstAfter(long id) {
      int found = KeyIndex.NONE;
      for (long number = lastChunk; number >= firstChunk; number--) {
        Chunk chunk = chunks[(int) number & (chunks.length - 1)];
        int from = number == firstChunk ? firstOffset : 0;
        for (int at = chunk.count - 1; at >= from; at--) {
          if (chunk.firstId > id) {
            found = place(number, from);
            break;
          }
          if (chunk.firstId + (chunk.numbers[LONGS * at] >>> Integer.SIZE) <= id) {
            return found;
          }
          found = place(number, at);
        }
      }
      return found;
    }

    private static int place(long chunk, int offset) {
      return (int) (chunk << CHUNK_BITS) + offset & PLACE_MAX;
    }

    /// The place of the oldest request; the ring must not be empty.
    int first() {
      Check.that(size > 0, "no request is remembered");
      return place(firstChunk, firstOffset);
    }

    /// The place of the newest request; the ring must not be empty.
    int newest() {
      Check.that(size > 0, "no request is remembered");
      return place(lastChunk, last().count - 1);
    }

    /// Passes the place of each request to `taker`, oldest first.
    void forEachPlace(IntConsumer taker) {
      for (long number = firstChunk; number <= lastChunk; number++) {
        int count = chunks[(int) number & (chunks.length - 1)].count;
        for (int at = number == firstChunk ? firstOffset : 0; at < count; at++) {
          taker.accept(place(number, at));
        }
      }
    }

    /// Adds the newest request and returns its place.
    int add(RememberedRequest request) {
      if (!last().takes(request.id(), request.time()) && last().count > 0) {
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
        Check.that(more.length <= (PLACE_MAX >>> CHUNK_BITS) + 1, "%d requests are too many", size);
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
      Check.that(size > 0, "no request is remembered");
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

    long id(int place) {
      Chunk chunk = chunkOf(place);
      return chunk.firstId + (chunk.numbers[at(place)] >>> Integer.SIZE);
    }

    long time(int place) {
      Chunk chunk = chunkOf(place);
      return chunk.firstTime + Integer.toUnsignedLong((int) chunk.numbers[at(place)]);
    }

    long keyHigh(int place) {
      return chunkOf(place).numbers[at(place) + 1];
    }

    long keyLow(int place) {
      return chunkOf(place).numbers[at(place) + 2];
    }

    boolean hasKey(int place, long keyHigh, long keyLow) {
      long[] numbers = chunkOf(place).numbers;
      return numbers[at(place) + 2] == keyLow && numbers[at(place) + 1] == keyHigh;
    }

    boolean hasPayload(int place, Digest payload) {
      return chunkOf(place).numbers[at(place) + 3] == payload.low();
    }

    private Chunk chunkOf(int place) {
      return chunks[place >>> CHUNK_BITS & (chunks.length - 1)];
    }

    private Chunk last() {
      return chunks[(int) lastChunk & (chunks.length - 1)];
    }

    private static int at(int place) {
      return LONGS * (place & (CHUNK_REQUESTS - 1));
    }

    /// Packs two 32-bit numbers into one long.
    private static long pair(long high, long low) {
      return high << Integer.SIZE | (low & 0xffff_ffffL);
    }
  }

  /// Suspends the forgetting of requests while a member is *outside*. That means that it has no
  /// vote and may return with writes of its own, or that it has returned and not submitted all of
  /// them yet. They are applied again under their request ids (survivor rule 8).
  ///
  /// From the moment a member is outside until all are inside again, and for `requestAgeMs` after
  /// that, requests do not age. Only those that were too old at the beginning, or that exceed the
  /// table's size, are forgotten. While a member is outside, no server compacts its log beyond
  /// `index`. All this follows from the applied commands alone.
  ///
  /// @param id the MEMBERS command by which a member was outside first; 0: all are inside
  /// @param since the time of that command in ms, or of an earlier one if all were inside only for
  ///   a short time; requests are as old as they were then
  /// @param until when forgetting resumes, in ms; 0 while a member is outside
  public record DedupFreeze(long id, long since, long until) {
    /// No member was ever outside.
    public static final DedupFreeze NOTHING = new DedupFreeze(0, 0, 0);

    public DedupFreeze {
      Check.that(
          id >= 0 && since >= 0 && (id == 0 || until == 0), "held: %d %d %d", id, since, until);
    }

    /// Whether a member is outside.
    public boolean outside() {
      return id != 0;
    }

    /// The last log index at which all members were inside; empty if they are now.
    public OptionalLong index() {
      return outside() ? OptionalLong.of(EntryId.indexOf(id) - 1) : OptionalLong.empty();
    }

    /// The state after the command `command` has stated, at `now`, that a member is outside.
    public DedupFreeze outsideSince(long command, long now) {
      return outside() ? this : new DedupFreeze(command, isFrozen(now) ? since : now, 0);
    }

    /// The state after a command has stated, at `now`, that all members are inside.
    public DedupFreeze allInSince(long now, long requestAgeMs) {
      return outside() ? new DedupFreeze(0, since, now + requestAgeMs) : this;
    }

    /// Whether requests do not age at `now`.
    boolean isFrozen(long now) {
      return outside() || now < until;
    }

    /// Requests before this time are forgotten at `now`. Never decreases as `now` advances.
    public long rememberedSince(long now, long requestAgeMs) {
      return (isFrozen(now) ? since : now) - requestAgeMs;
    }
  }

  /// A request that reached the log. The look-up table is rebuilt from these at the start.
  ///
  /// @param id the command's id
  /// @param time the command's time; never decreases
  /// @param principal who made the request: the account's id, or for REGISTER a negative number
  ///   derived from the username
  /// @param key digest of principal and request_id
  /// @param payload digest of the request's content
  public record RememberedRequest(long id, long time, long principal, Digest key, Digest payload) {
    /// The record of `request`, which the command `id` carried at `time`.
    public static RememberedRequest of(long id, long time, RequestKey request) {
      return new RememberedRequest(
          id, time, principalOf(request), keyOf(request), request.payload());
    }

    /// The account's id, or for REGISTER the top bit and 63 bits of the name's digest.
    static long principalOf(RequestKey request) {
      return request
          .username()
          .map(name -> Long.MIN_VALUE | Digest.of(Digest.bytesOf(name)).high())
          .orElse(request.account());
    }

    /// The digest that a repeat has in common with the first request: of the principal and the
    /// request_id.
    public static Digest keyOf(RequestKey request) {
      return Digest.of(Digest.bytesOf(principalOf(request)), Digest.bytesOf(request.requestId()));
    }
  }
}
