package holdfast.chat.dedup;

import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.Digest;
import holdfast.util.Check;
import java.util.Optional;
import java.util.function.Consumer;

/// The deduplication table: a ring of the newest requests in log order, and an index by key.
/// Results depend only on the requests in the log and on the time that the caller passes in. They
/// are therefore the same on every server, and after the table is rebuilt from the database.
///
/// Both parts consist of small primitive arrays. Two million requests take about 80 MiB, and
/// growing is fast.
public final class RequestTable {
  /// The maximum number of expired requests that one insertion evicts. After an idle day, millions
  /// may expire at once, and a command must not wait until all of them are evicted.
  private static final int EVICTIONS_PER_ADD_MAX = 64;

  /// The fraction of the table's capacity at which [#isFullWhileFrozen] reports the table as full.
  /// Only requests added since expiry was suspended are counted (see [DedupFreeze]). The remaining
  /// capacity is meant for the requests that were made shortly before the suspension started.
  private static final double FROZEN_FRACTION_MAX = 0.75;

  /// A successful lookup: the id of the earlier command with the same key, and whether that command
  /// had the same content.
  public record Hit(long id, boolean samePayload) {}

  private final long ageMs;
  private final int capacity;
  private final RequestRing ring = new RequestRing();
  private final KeyIndex index = new KeyIndex(ring);
  private DedupFreeze freeze = DedupFreeze.NONE;

  /// The id of the newest request that has been evicted from the ring, or 0 if nothing has been
  /// evicted. A request with a higher id is still in the ring, but lookups ignore it if it has
  /// expired.
  private long newestEvictedId;

  public RequestTable(ChatLimits limits) {
    ageMs = limits.requestAgeMs();
    capacity = limits.requestsKept();
  }

  /// Sets the state that determines whether the expiry of entries is suspended.
  public void setFreeze(DedupFreeze newFreeze) {
    freeze = newFreeze;
  }

  /// See `ChatMachine.isDedupTableFull`.
  public boolean isFullWhileFrozen() {
    return freeze.outside() && ring.countAfter(freeze.id()) >= FROZEN_FRACTION_MAX * capacity;
  }

  /// Finds the request with this key, unless it has expired by `now`. Only 64 bits of the payload's
  /// digest are compared.
  public Optional<Hit> find(Digest key, Digest payload, long now) {
    int slot = index.slotOf(key);
    return slot == KeyIndex.NONE || isExpired(slot, now)
        ? Optional.empty()
        : Optional.of(new Hit(ring.id(slot), ring.hasPayload(slot, payload)));
  }

  /// Returns whether every request that was applied after the command `id` is still in the table
  /// and unexpired at `now`. If so, a failed lookup proves that the request was not applied after
  /// that command.
  public boolean hasAllAfter(long id, long now) {
    if (id < newestEvictedId) {
      return false;
    }
    if (ring.size() == 0 || !isExpired(ring.first(), now)) {
      return true;
    }
    int next = ring.firstAfter(id);
    return next == KeyIndex.NONE || !isExpired(next, now);
  }

  /// Supplies the requests with which a table is filled.
  public interface Source {
    /// Passes the newest requests to `into`, oldest first. Returns the id of the newest request
    /// that was left out, or 0 if there is none.
    long read(Consumer<DedupEntry> into);
  }

  /// Fills an empty table from `source`. This is three times as fast as adding the requests one by
  /// one.
  public void fill(Source source) {
    Check.that(
        ring.size() == 0,
        "cannot load the deduplication table, because it already contains %d requests",
        ring.size());
    newestEvictedId = source.read(this::append);
    Check.that(
        ring.size() <= capacity,
        "the deduplication table was loaded with %d requests, which exceeds its capacity",
        ring.size());
    index.fill();
  }

  /// Adds `request` as the newest entry. Any earlier request with the same key must have expired or
  /// been evicted.
  public void add(DedupEntry request) {
    if (ring.size() == capacity) {
      evictOldest();
    }
    for (int i = 0; i < EVICTIONS_PER_ADD_MAX && ring.size() > 0; i++) {
      if (!isExpired(ring.first(), request.time())) {
        break;
      }
      evictOldest();
    }
    index.put(request.key(), append(request));
  }

  /// Appends a request to the ring without indexing its key, and returns its slot.
  private int append(DedupEntry request) {
    if (ring.size() > 0) {
      int newest = ring.newest();
      Check.that(
          request.id() > ring.id(newest) && request.time() >= ring.time(newest),
          "requests were added to the deduplication table out of order: request %d (time %d) was added after request %d (time %d)",
          request.id(),
          request.time(),
          ring.id(newest),
          ring.time(newest));
    }
    return ring.add(request);
  }

  /// Returns the number of requests in memory, including expired ones that have not been evicted
  /// yet.
  int size() {
    return ring.size();
  }

  private boolean isExpired(int slot, long now) {
    return ring.time(slot) < freeze.retentionStart(now, ageMs);
  }

  private void evictOldest() {
    int slot = ring.first();
    // After `restore` has corrected the times, the ring may start before the last cleared request.
    newestEvictedId = Math.max(newestEvictedId, ring.id(slot));
    index.remove(slot);
    ring.removeFirst();
  }
}
