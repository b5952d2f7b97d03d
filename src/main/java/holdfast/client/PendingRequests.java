package holdfast.client;

import holdfast.api.ClientRequest;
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
/// After a write fails, the server rejects later writes until the failed one is retried (PROTOCOL,
/// Order). A failure therefore stops all sending for a short back-off. Then all pending writes are
/// sent again, oldest first, followed by newer requests.
final class PendingRequests {
  /// Number of consecutive failures after which another server is tried.
  private static final int FAILURES_MAX = 8;

  private final Map<Long, PendingRequest<?>> pending = new LinkedHashMap<>();
  private final Deque<PendingRequest<?>> waiting = new ArrayDeque<>();
  private final ClientTimeouts timeouts;

  /// The LOGIN or LOGOUT request that is in flight, if any. Later requests are not sent until its
  /// response arrives.
  private Optional<PendingRequest<?>> barrier = Optional.empty();

  private boolean backingOff;

  /// The `System.nanoTime` at which the current or last back-off ends.
  private long retryAt = System.nanoTime();

  private int consecutiveFailures;

  PendingRequests(ClientTimeouts timeouts) {
    this.timeouts = timeouts;
  }

  void add(PendingRequest<?> request) {
    pending.put(request.number, request);
    waiting.add(request);
  }

  Optional<PendingRequest<?>> find(long number) {
    return Optional.ofNullable(pending.get(number));
  }

  boolean has(Class<? extends ClientRequest> type) {
    return pending.values().stream().map(PendingRequest::request).anyMatch(type::isInstance);
  }

  /// Takes the next request to send, and marks it as sent.
  Optional<PendingRequest<?>> takeNext() {
    if (backingOff || barrier.isPresent() || waiting.isEmpty()) {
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
    consecutiveFailures = 0;
  }

  private void clearBarrier(PendingRequest<?> request) {
    if (barrier.isPresent() && barrier.get() == request) {
      barrier = Optional.empty();
    }
  }

  /// Records a failure that allows a retry. Sending stops for the current back-off, or for the
  /// delay that the server asked for if that is longer.
  ///
  /// @param wait the delay that the server asked for, in nanoseconds
  void failed(PendingRequest<?> request, long wait, long now) {
    request.state = PendingRequest.State.FAILED;
    clearBarrier(request);
    if (!backingOff) {
      if (now - retryAt > 2 * timeouts.backoff().max().toNanos()) {
        consecutiveFailures = 0;
      }
      backingOff = true;
      consecutiveFailures++;
      retryAt = now + timeouts.backoff().after(consecutiveFailures).toNanos();
    }
    if (now + wait - retryAt > 0) {
      retryAt = now + wait;
    }
  }

  /// Returns true if the server has rejected too many requests in a row.
  boolean failsRepeatedly() {
    return consecutiveFailures >= FAILURES_MAX;
  }

  /// Returns the nanoseconds until the back-off ends, from 0 to `limit`, or `limit` if there is no
  /// back-off.
  long untilRetry(long now, long limit) {
    return backingOff ? Math.min(limit, Math.max(0, retryAt - now)) : limit;
  }

  /// Reschedules the failed requests once the back-off has ended. If a write has failed,
  /// reschedules all writes in flight too. Returns the frame ids with which these requests were
  /// last sent, so that the caller can stop waiting for responses with those ids.
  List<Long> retryFailed(long now) {
    if (!backingOff || retryAt - now > 0) {
      return List.of();
    }
    boolean writeFailed =
        pending.values().stream()
            .anyMatch(
                r -> r.kind == PendingRequest.Kind.WRITE && r.state == PendingRequest.State.FAILED);
    List<Long> superseded = new ArrayList<>();
    for (PendingRequest<?> request : pending.values()) {
      boolean again =
          request.state == PendingRequest.State.FAILED
              || (writeFailed
                  && request.kind == PendingRequest.Kind.WRITE
                  && request.state == PendingRequest.State.SENT);
      if (again) {
        superseded.add(request.id());
        request.state = PendingRequest.State.WAITING;
      }
    }
    collectWaiting();
    return superseded;
  }

  /// Schedules all pending requests to be sent on a new connection. Returns how many of them had
  /// already been sent, and are therefore retries. Requests that were counted in an earlier
  /// failover are not counted again.
  int retryAll() {
    int marked = 0;
    for (PendingRequest<?> request : pending.values()) {
      if (request.wasSent() && !request.retriedAfterFailover) {
        request.retriedAfterFailover = true;
        marked++;
      }
      request.state = PendingRequest.State.WAITING;
    }
    barrier = Optional.empty();
    consecutiveFailures = 0;
    collectWaiting();
    return marked;
  }

  private void collectWaiting() {
    backingOff = false;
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
      } else if (request.expires) {
        over.add(request);
      }
    }
    return over;
  }

  /// Returns the nanoseconds until the oldest request expires, from 0 to `limit`, or `limit` if
  /// there is no request.
  long untilExpiry(long now, long limit) {
    for (PendingRequest<?> request : pending.values()) {
      if (request.expires) {
        return Math.min(limit, Math.max(0, request.deadline - now));
      }
    }
    return limit;
  }

  List<PendingRequest<?>> all() {
    return List.copyOf(pending.values());
  }
}
