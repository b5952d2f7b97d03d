package holdfast.client;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The pending requests in submission order. Decides which of them may be sent. Owned by the
/// client's loop.
///
/// Invariant (PROTOCOL, Order): after a failed write, the server rejects later writes until the
/// failed one is retried. So a failure stops all sending for a short back-off. Then all pending
/// writes are sent again, oldest first, followed by newer requests.
final class PendingRequests {
  /// Number of consecutive failures after which another server is tried.
  private static final int REPAIRS_MAX = 8;

  private final Map<Long, PendingRequest<?>> pending = new LinkedHashMap<>();
  private final Deque<PendingRequest<?>> waiting = new ArrayDeque<>();
  private final ClientTimeouts timing;

  /// The login or logout that is waiting for its response. Later requests are held back.
  private Optional<PendingRequest<?>> barrier = Optional.empty();

  private boolean repairing;

  /// The `System.nanoTime` at which the current or last back-off ends.
  private long repairAt = System.nanoTime();

  private int repairsInARow;

  PendingRequests(ClientTimeouts timing) {
    this.timing = timing;
  }

  void add(PendingRequest<?> request) {
    pending.put(request.number, request);
    waiting.add(request);
  }

  Optional<PendingRequest<?>> find(long number) {
    return Optional.ofNullable(pending.get(number));
  }

  boolean hasLogout() {
    return pending.values().stream()
        .anyMatch(request -> request.kind == PendingRequest.Kind.LOGOUT);
  }

  /// Takes the next request to send, and marks it as sent.
  Optional<PendingRequest<?>> takeNext() {
    if (repairing || barrier.isPresent() || waiting.isEmpty()) {
      return Optional.empty();
    }
    PendingRequest<?> next = waiting.remove();
    next.state = PendingRequest.State.SENT;
    if (next.kind == PendingRequest.Kind.LOGIN || next.kind == PendingRequest.Kind.LOGOUT) {
      barrier = Optional.of(next);
    }
    return Optional.of(next);
  }

  /// Removes a request that has its final result.
  void remove(PendingRequest<?> request) {
    pending.remove(request.number);
    if (request.state == PendingRequest.State.WAITING) {
      waiting.remove(request);
    }
    clearBarrier(request);
  }

  /// Resets the back-off after a successful write.
  void resetBackoff() {
    repairsInARow = 0;
  }

  private void clearBarrier(PendingRequest<?> request) {
    if (barrier.isPresent() && barrier.get() == request) {
      barrier = Optional.empty();
    }
  }

  /// Records a failure that allows a retry. Sending stops for `wait` nanoseconds or the back-off,
  /// whichever is longer.
  void failed(PendingRequest<?> request, long wait, long now) {
    request.state = PendingRequest.State.FAILED;
    clearBarrier(request);
    if (!repairing) {
      if (now - repairAt > 2 * timing.backoffMax().toNanos()) {
        repairsInARow = 0;
      }
      repairing = true;
      repairsInARow++;
      repairAt = now + timing.backoff(repairsInARow).toNanos();
    }
    if (now + wait - repairAt > 0) {
      repairAt = now + wait;
    }
  }

  /// Returns true if the server has rejected too many requests in a row.
  boolean failsRepeatedly() {
    return repairsInARow >= REPAIRS_MAX;
  }

  /// Returns the nanoseconds until the back-off ends, from 0 to `limit`, or `limit` if there is no
  /// back-off.
  long untilRepair(long now, long otherwise) {
    return repairing ? Math.min(otherwise, Math.max(0, repairAt - now)) : otherwise;
  }

  /// Reschedules the failed requests once the back-off has ended. If a write has failed,
  /// reschedules all writes in flight too. Returns the ids of the superseded attempts, whose
  /// responses no longer count.
  List<Long> repair(long now) {
    if (!repairing || repairAt - now > 0) {
      return List.of();
    }
    boolean writeFailed =
        pending.values().stream()
            .anyMatch(
                r -> r.kind == PendingRequest.Kind.WRITE && r.state == PendingRequest.State.FAILED);
    List<Long> withdrawn = new ArrayList<>();
    for (PendingRequest<?> request : pending.values()) {
      boolean again =
          request.state == PendingRequest.State.FAILED
              || (writeFailed
                  && request.kind == PendingRequest.Kind.WRITE
                  && request.state == PendingRequest.State.SENT);
      if (again) {
        withdrawn.add(request.id());
        request.state = PendingRequest.State.WAITING;
      }
    }
    collectWaiting();
    return withdrawn;
  }

  /// Schedules all pending requests for a new connection. Returns how many of them are retried for
  /// the first time.
  int repeatAll() {
    int marked = 0;
    for (PendingRequest<?> request : pending.values()) {
      if (request.wasSent() && !request.repeated) {
        request.repeated = true;
        marked++;
      }
      request.state = PendingRequest.State.WAITING;
    }
    barrier = Optional.empty();
    repairsInARow = 0;
    collectWaiting();
    return marked;
  }

  private void collectWaiting() {
    repairing = false;
    waiting.clear();
    for (PendingRequest<?> request : pending.values()) {
      if (request.state == PendingRequest.State.WAITING) {
        waiting.add(request);
      }
    }
  }

  /// Returns the expired requests. All have the same timeout, so the oldest expire first.
  List<PendingRequest<?>> expired(long now) {
    List<PendingRequest<?>> over = new ArrayList<>();
    for (PendingRequest<?> request : pending.values()) {
      if (request.deadline - now > 0) {
        break;
      }
      over.add(request);
    }
    return over;
  }

  /// Returns the nanoseconds until the oldest request expires, from 0 to `limit`, or `limit` if
  /// there is no request.
  long untilExpiry(long now, long otherwise) {
    if (pending.isEmpty()) {
      return otherwise;
    }
    PendingRequest<?> oldest = pending.values().iterator().next();
    return Math.min(otherwise, Math.max(0, oldest.deadline - now));
  }

  List<PendingRequest<?>> all() {
    return List.copyOf(pending.values());
  }
}
