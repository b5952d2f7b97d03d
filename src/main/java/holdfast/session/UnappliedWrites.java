package holdfast.session;

import holdfast.chat.model.RequestKey;
import holdfast.quota.Quota;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;

/// Holds the quota's slots of the writes that have ended, but may still be applied. Without it, a
/// client could fill the log by using ack=primary, or by disconnecting after each write. Owned by
/// the replica thread.
public final class UnappliedWrites {
  /// The time after which a write is assumed to be in no log.
  private static final long HOLD_NANOS = TimeUnit.SECONDS.toNanos(2);

  /// Oldest first.
  private final SequencedMap<Name, Held> writes = new LinkedHashMap<>();

  private record Name(long account, String requestId) {
    Name(RequestKey key) {
      this(key.account(), key.requestId());
    }
  }

  private record Held(Quota.Scope slot, long sinceNanos) {}

  UnappliedWrites() {}

  /// Closes `slot` when the write `key` is applied, or after `HOLD_NANOS`.
  public void hold(RequestKey key, Quota.Scope slot) {
    onApplied(key); // An earlier attempt no longer needs its slot.
    writes.putLast(new Name(key), new Held(slot, System.nanoTime()));
  }

  void onApplied(RequestKey key) {
    if (!writes.isEmpty()) {
      Optional.ofNullable(writes.remove(new Name(key))).ifPresent(held -> held.slot().close());
    }
  }

  void onTime(long nowNanos) {
    while (!writes.isEmpty()
        && nowNanos - writes.firstEntry().getValue().sinceNanos() > HOLD_NANOS) {
      writes.pollFirstEntry().getValue().slot().close();
    }
  }
}
