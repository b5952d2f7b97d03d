package holdfast.gateway.web;

import java.util.HashMap;
import java.util.Map;

/// Limits concurrent downloads. An account's quota shrinks as the number of free slots drops. The
/// accounts that hold the most slots are therefore rejected first, and the last free slots go to
/// accounts that have no slot yet. One address cannot take all slots, however many accounts it
/// uses. Thread-safe.
final class DownloadSlots {
  private static final int ACCOUNT_SLOTS_MAX = 24;

  /// An account may hold at most one slot for every `FREE_SHARE` free slots.
  private static final int FREE_SHARE = 8;

  /// An address may hold at most this many slots for every free slot. The factor is large because a
  /// whole team may share one address.
  private static final int ADDRESS_FACTOR = 15;

  private final Map<Long, Integer> byAccount = new HashMap<>();
  private final Map<String, Integer> byOrigin = new HashMap<>();
  private int free;

  DownloadSlots(int slots) {
    this.free = slots;
  }

  /// Takes a slot. Returns false if the account or the address has reached its quota.
  synchronized boolean tryAcquire(long account, String origin) {
    int share = Math.min(ACCOUNT_SLOTS_MAX, Math.ceilDiv(free, FREE_SHARE));
    if (byAccount.getOrDefault(account, 0) >= share
        || byOrigin.getOrDefault(origin, 0) >= ADDRESS_FACTOR * free) {
      return false;
    }
    free--;
    byAccount.merge(account, 1, Integer::sum);
    byOrigin.merge(origin, 1, Integer::sum);
    return true;
  }

  synchronized void release(long account, String origin) {
    free++;
    byAccount.computeIfPresent(account, (_, count) -> count == 1 ? null : count - 1);
    byOrigin.computeIfPresent(origin, (_, count) -> count == 1 ? null : count - 1);
  }
}
