package holdfast.node.pending;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.util.Backoff;
import holdfast.util.MonotonicClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;

/// Holds reads until the primary has confirmed a read index (thesis §6.4) and this server has
/// applied the log up to that index. Also holds reads that only wait for a given index to be
/// applied. Reads that arrive while a confirmation request is in flight are batched into the next
/// request. Owned by the replica thread, which also completes the futures.
public final class ReadIndexWaiters {
  /// The delay before a read index request is sent again. The request may have been lost when a
  /// link broke. The delay doubles each time, because the link to the primary may just be slow.
  static final Backoff RETRY = new Backoff(Duration.ofMillis(200), Duration.ofSeconds(1));

  private final Channel channel;
  private final MonotonicClock monotonic;
  private List<Waiting> next = new ArrayList<>();
  private final Map<Long, List<Waiting>> requested = new HashMap<>();
  private final PriorityQueue<AwaitingApply> awaitingApply =
      new PriorityQueue<>(Comparator.comparingLong(AwaitingApply::index));
  private long lastReadId;
  private long requestedNanos;
  private int attempts = 1;
  private long appliedIndex;

  private record Waiting(CompletableFuture<Void> done, long deadlineNanos) {}

  private record AwaitingApply(long index, CompletableFuture<Void> done, long deadlineNanos) {}

  /// Sends read index requests to the primary.
  interface Channel {
    /// Sends the read index request `readId` to the primary, which may be this server. Returns
    /// false if no primary is reachable.
    boolean request(long readId);
  }

  ReadIndexWaiters(Channel channel, MonotonicClock monotonic, long appliedIndex) {
    this.monotonic = monotonic;
    this.channel = channel;
    this.appliedIndex = appliedIndex;
  }

  /// Completes `done` once this server has applied every write that was acknowledged, by any
  /// server, before this call.
  public void confirm(CompletableFuture<Void> done, long deadlineNanos) {
    next.add(new Waiting(done, deadlineNanos));
    requestIfIdle();
  }

  /// Completes `done` when `index` is applied locally.
  public void await(long index, CompletableFuture<Void> done, long deadlineNanos) {
    if (index <= appliedIndex) {
      done.complete(null);
    } else {
      awaitingApply.add(new AwaitingApply(index, done, deadlineNanos));
    }
  }

  private void requestIfIdle() {
    if (requested.isEmpty()) {
      attempts = 1;
      request();
    }
  }

  private void request() {
    if (!next.isEmpty()) {
      long readId = ++lastReadId;
      if (channel.request(readId)) {
        requested.put(readId, next);
        next = new ArrayList<>();
        requestedNanos = monotonic.nanos();
      }
    }
  }

  void onConfirmed(long readId, long index) {
    List<Waiting> confirmed = requested.remove(readId);
    if (confirmed != null) {
      for (Waiting read : confirmed) {
        await(index, read.done(), read.deadlineNanos());
      }
    }
    requestIfIdle();
  }

  /// Handles a read index request that failed. The reads that were waiting for the request are
  /// added to the next request, and keep their deadlines.
  void onRejected(long readId) {
    List<Waiting> rejected = requested.remove(readId);
    if (rejected != null) {
      next.addAll(rejected);
    }
  }

  /// Retries the requests in flight. Called after a change of primary, term or link.
  void retryRequests() {
    for (long readId : List.copyOf(requested.keySet())) {
      onRejected(readId);
    }
    requestIfIdle();
  }

  public void onApplied(long index) {
    appliedIndex = index;
    while (!awaitingApply.isEmpty() && awaitingApply.peek().index() <= index) {
      awaitingApply.poll().done().complete(null);
    }
  }

  boolean isEmpty() {
    return next.isEmpty() && requested.isEmpty() && awaitingApply.isEmpty();
  }

  void onTime(long nowNanos) {
    expire(next, nowNanos);
    for (List<Waiting> reads : requested.values()) {
      expire(reads, nowNanos);
    }
    awaitingApply.removeIf(read -> {
      boolean late = nowNanos - read.deadlineNanos() >= 0;
      if (late) {
        read.done().completeExceptionally(behind());
      }
      return late;
    });
    requested.values().removeIf(List::isEmpty);
    if (!requested.isEmpty() && nowNanos - requestedNanos >= RETRY.after(attempts).toNanos()) {
      // Resend with the same ids, so that a late response to an earlier attempt is still accepted.
      requested.keySet().forEach(channel::request);
      requestedNanos = nowNanos;
      attempts++;
      request();
    } else {
      requestIfIdle();
    }
  }

  private static void expire(List<Waiting> reads, long nowNanos) {
    for (Iterator<Waiting> i = reads.iterator(); i.hasNext(); ) {
      Waiting read = i.next();
      if (nowNanos - read.deadlineNanos() >= 0) {
        i.remove();
        read.done().completeExceptionally(noPrimary());
      }
    }
  }

  private static RequestRejectedException noPrimary() {
    return new RequestRejectedException(
        ErrorCode.NO_PRIMARY, "timed out: no primary confirmed the read; retry the request");
  }

  private static RequestRejectedException behind() {
    return new RequestRejectedException(
        ErrorCode.BEHIND, "this server has not caught up yet; retry, or use another server");
  }
}
