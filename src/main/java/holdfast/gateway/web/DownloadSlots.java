package holdfast.gateway.web;

import java.util.HashMap;
import java.util.Map;

/// Limits concurrent downloads. An account's quota shrinks as the number of free slots drops. The
/// accounts that hold the most slots are therefore rejected first, and the last free slots go to
/// accounts that have no slot yet. Thread-safe.
final class DownloadSlots {
  private static final int ACCOUNT_SLOTS_MAX = 24;

  /// An account may hold at most one slot for every `FREE_SHARE` free slots.
  private static final int FREE_SHARE = 8;

  private final Map<Long, Integer> held = new HashMap<>();
  private int free;

  DownloadSlots(int slots) {
    this.free = slots;
  }

  /// Takes a slot. Returns false if the account has reached its quota.
  synchronized boolean tryAcquire(long account) {
    int share = Math.min(ACCOUNT_SLOTS_MAX, Math.ceilDiv(free, FREE_SHARE));
    if (held.getOrDefault(account, 0) >= share) {
      return false;
    }
    free--;
    held.merge(account, 1, Integer::sum);
    return true;
  }

  synchronized void release(long account) {
    free++;
    held.computeIfPresent(account, (_, count) -> count == 1 ? null : count - 1);
  }
}
