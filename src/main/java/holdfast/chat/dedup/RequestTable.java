package holdfast.chat.dedup;

import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.Digest;
import holdfast.util.Check;
import java.util.Optional;
import java.util.function.Consumer;

/// A look-up table of remembered requests: a ring of the newest ones in log order, and an index by
/// key. The answers depend only on the requests of the log and on the time that the caller passes
/// in. So they are the same on every server, and after the table was rebuilt from the newest rows.
///
/// Both parts are arrays of numbers, none of them large: two million requests take about 80 MiB,
/// and growing is fast.
public final class RequestTable {
  /// The maximum number of old requests that one addition removes. After a quiet day millions
  /// expire at once, and a command must not wait for all of them.
  private static final int EVICTIONS_PER_ADD_MAX = 64;

  /// The share of the table for requests made while a member is outside. The rest is for those made
  /// shortly before that was known.
  private static final double FROZEN_FRACTION_MAX = 0.75;

  /// A remembered request's command id, and whether its content was the same.
  public record Hit(long id, boolean samePayload) {}

  private final long ageMs;
  private final int capacity;
  private final RequestRing ring = new RequestRing();
  private final KeyIndex index = new KeyIndex(ring);
  private DedupFreeze freeze = DedupFreeze.NONE;

  /// The id of the newest request that is not in the ring any more; 0: all are. Those in the ring
  /// that are too old are forgotten as well.
  private long newestEvictedId;

  public RequestTable(ChatLimits limits) {
    ageMs = limits.requestAgeMs();
    capacity = limits.requestsKept();
  }

  /// Sets which requests must not be forgotten.
  public void setFreeze(DedupFreeze newFreeze) {
    freeze = newFreeze;
  }

  /// See `ChatMachine.isDedupTableFull`.
  public boolean isFullWhileFrozen() {
    return freeze.outside() && ring.countAfter(freeze.id()) >= FROZEN_FRACTION_MAX * capacity;
  }

  /// Finds the request remembered under `key`, as of `now`. Only 64 bits of the payload's digest
  /// are compared.
  public Optional<Hit> find(Digest key, Digest payload, long now) {
    int slot = index.slotOf(key);
    return slot == KeyIndex.NONE || isExpired(slot, now)
        ? Optional.empty()
        : Optional.of(new Hit(ring.id(slot), ring.hasPayload(slot, payload)));
  }

  /// Returns whether every request with an id above `id` is remembered as of `now`: one that is not
  /// found was not applied after the command `id`.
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

  /// Passes requests in log order to a table.
  public interface Source {
    /// Passes the newest requests to `into`, oldest first. Returns the id of the request before
    /// them; 0 if there is none.
    long read(Consumer<DedupEntry> into);
  }

  /// Adds all requests that `source` passes to an empty table. Three times as fast as adding them
  /// one by one.
  public void fill(Source source) {
    Check.that(ring.size() == 0, "%d requests are remembered already", ring.size());
    newestEvictedId = source.read(this::append);
    Check.that(ring.size() <= capacity, "%d requests are more than can be kept", ring.size());
    index.fill();
  }

  /// Adds `request`, the newest one. An earlier one with the same key must have been forgotten.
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

  /// Appends the newest request to the ring, without indexing its key, and returns its place.
  private int append(DedupEntry request) {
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

  private boolean isExpired(int slot, long now) {
    return ring.time(slot) < freeze.retentionStart(now, ageMs);
  }

  private void evictOldest() {
    int slot = ring.first();
    newestEvictedId = ring.id(slot);
    index.remove(slot);
    ring.removeFirst();
  }
}
