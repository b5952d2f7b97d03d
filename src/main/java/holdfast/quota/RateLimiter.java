package holdfast.quota;

import java.util.LinkedHashMap;
import java.util.Optional;

/// A [TokenBucket] for each key, such as an account or an address. When the table is full, the key
/// that was used least recently is evicted, so a flood of new keys does not reset the limit of a
/// key that is in use. Thread-safe.
public final class RateLimiter<K> {
  /// Maximum number of keys.
  static final int KEYS_MAX = 16_384;

  private final long intervalNanos;
  private final long burst;

  /// In access order. Guarded by `this`.
  private final LinkedHashMap<K, TokenBucket> buckets = new LinkedHashMap<>(16, 0.75f, true);

  /// The parameters are those of each key's [TokenBucket].
  public RateLimiter(long intervalNanos, long burst) {
    this.intervalNanos = intervalNanos;
    this.burst = burst;
  }

  /// Returns the bucket of `key`. A new key gets a full bucket.
  public synchronized TokenBucket of(K key, long nowNanos) {
    TokenBucket bucket =
        buckets.computeIfAbsent(key, _ -> new TokenBucket(intervalNanos, burst, nowNanos));
    if (buckets.size() > KEYS_MAX) {
      buckets.pollFirstEntry();
    }
    return bucket;
  }

  /// Returns the bucket of `key`, if it has one.
  public synchronized Optional<TokenBucket> find(K key) {
    return Optional.ofNullable(buckets.get(key));
  }

  /// Removes the bucket of `key`.
  public synchronized void remove(K key) {
    buckets.remove(key);
  }
}
