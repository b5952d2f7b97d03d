package holdfast.client;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.RequestTypes;
import holdfast.wire.ClientCodec;
import holdfast.wire.FrameException;
import holdfast.wire.ServerFrame;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// The unanswered requests in the order they were made, and which of them may be sent. Owned by the
/// client's loop.
///
/// Invariant (PROTOCOL, Order): after a failed write, the server refuses later writes until the
/// failed one is repeated. So a failure stops all sending for a short back-off. Then all unanswered
/// writes are sent again, oldest first, followed by newer requests.
final class PendingRequests {
  /// Number of consecutive failures after which another server is tried.
  private static final int REPAIRS_MAX = 8;

  private final Map<Long, PendingRequest<?>> pending = new LinkedHashMap<>();
  private final Deque<PendingRequest<?>> waiting = new ArrayDeque<>();
  private final ClientTimeouts timing;

  /// The login or logout that is waiting for its reply. Later requests are held back.
  private Optional<PendingRequest<?>> barrier = Optional.empty();

  private boolean repairing;

  /// End of the current or last back-off, ns.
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

  /// Records a failure after which the request may be repeated. Sending stops for `wait` ns or the
  /// back-off, whichever is longer.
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

  /// Returns true if this server has refused requests too often in a row.
  boolean failsRepeatedly() {
    return repairsInARow >= REPAIRS_MAX;
  }

  /// Returns the nanoseconds until the end of the back-off, at least 0; `otherwise` if there is
  /// none.
  long untilRepair(long now, long otherwise) {
    return repairing ? Math.min(otherwise, Math.max(0, repairAt - now)) : otherwise;
  }

  /// Schedules the failed requests again after the back-off, and with a failed write all unanswered
  /// writes. Returns the ids of the withdrawn attempts, whose answers no longer count.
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

  /// Schedules all unanswered requests for a new connection. Returns how many of them are repeated
  /// for the first time.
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

  /// Returns the nanoseconds until the oldest request expires, at least 0; `otherwise` if there is
  /// none.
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

  /// A request that has not been answered. Created by the caller's thread, then owned by the
  /// client's loop.
  static final class PendingRequest<T extends OkPayload> {
    /// How a request affects the ones after it.
    enum Kind {
      READ,
      /// Has a request_id. Writes take effect in the order they were made.
      WRITE,
      /// Later requests wait for its reply.
      LOGIN,
      LOGOUT;

      static Kind of(ClientRequest request) {
        if (request instanceof ClientRequest.Login) {
          return LOGIN;
        }
        if (request instanceof ClientRequest.Logout) {
          return LOGOUT;
        }
        return request instanceof ClientRequest.Write ? WRITE : READ;
      }
    }

    enum State {
      /// To be sent, for the first time or again.
      WAITING,
      SENT,
      /// Answered with an error after which it may be repeated.
      FAILED
    }

    /// Number of bits of a frame's `id` that count the attempts. The other bits are the request's
    /// number.
    private static final int ATTEMPT_BITS = 12;

    private static final long ATTEMPT_MASK = (1L << ATTEMPT_BITS) - 1;

    final long number;
    final Kind kind;
    final Class<T> type;
    final CompletableFuture<T> future = new CompletableFuture<>();

    /// When the request expires, ns.
    final long deadline;

    State state = State.WAITING;

    /// The request was sent again after the loss of a server. The outage ends when all of these are
    /// answered.
    boolean repeated;

    private final Optional<String> requestId;
    private final ClientRequest request;
    private long attempts;

    /// An `index` that the client knew before the first attempt, if any.
    private Optional<String> since;

    /// @param number unique within the client, from 1
    /// @param newId the request_id if the request needs one and has none
    /// @param applied an `index` that a server has applied, if one is known
    PendingRequest(
        long number,
        ClientRequest request,
        String newId,
        Optional<String> applied,
        Class<T> type,
        long deadline) {
      this.number = number;
      this.kind = Kind.of(request);
      this.request = request;
      this.type = type;
      this.deadline = deadline;
      // The request_id makes a repeated LOGOUT of all tokens take effect once.
      boolean needsId = kind == Kind.WRITE || kind == Kind.LOGOUT;
      this.requestId =
          request.header().requestId().or(() -> Optional.of(newId)).filter(_ -> needsId);
      this.since = request.header().since().or(() -> applied);
    }

    /// Extracts the request's number from a frame's `id`. Returns 0 for the client's own requests,
    /// whose ids are below 4,096.
    static long numberOf(long id) {
      return id >> ATTEMPT_BITS;
    }

    /// The `id` of the latest attempt. Each attempt has its own, so that a late answer to an
    /// earlier one is recognised.
    long id() {
      return (number << ATTEMPT_BITS) | (attempts & ATTEMPT_MASK);
    }

    boolean wasSent() {
      return attempts > 0;
    }

    /// Returns true if the request was sent more than once. Then an error that answers the last
    /// attempt says nothing about the earlier ones.
    boolean wasRepeated() {
      return attempts > 1;
    }

    ClientRequest request() {
      return request;
    }

    /// Encodes the next attempt.
    ///
    /// @param applied an `index` that a server has applied, if one is known
    byte[] nextLine(Optional<String> minIndex, Optional<String> applied) {
      attempts++;
      if (attempts == 1) {
        since = since.or(() -> applied);
      }
      RequestHeader given = request.header();
      RequestHeader header =
          new RequestHeader(
              requestId,
              requestId.flatMap(_ -> since),
              given.minIndex().or(() -> minIndex),
              given.ack(),
              given.read());
      return ClientCodec.request(
          Optional.of(Long.toString(id())), RequestTypes.with(request, header));
    }

    /// Result of a request; `complete` completes its future.
    ///
    /// @param isUnknown the request may or may not have taken effect
    record Outcome(Optional<OkPayload> payload, boolean isUnknown, Runnable completion) {
      /// Completes the future on a thread of its own, because the caller's code may block.
      void complete() {
        Thread.ofVirtual().name("client-reply").start(completion);
      }
    }

    Outcome accept(byte[] payload) {
      try {
        return done(ClientCodec.payload(type, payload));
      } catch (FrameException e) {
        return expire("invalid reply of the server: " + e.getMessage());
      }
    }

    /// Completes a request without a payload.
    Outcome acceptNothing() {
      return done(type.cast(new OkPayload.Empty()));
    }

    private Outcome done(T value) {
      return new Outcome(Optional.of(value), false, () -> future.complete(value));
    }

    Outcome refuse(ServerFrame.Error error, boolean unknown) {
      return failed(new ChatException.Refused(error, unknown));
    }

    Outcome expire(String why) {
      return failed(new ChatException.Timeout(why, wasSent()));
    }

    private Outcome failed(ChatException why) {
      return new Outcome(
          Optional.empty(), why.outcomeUnknown(), () -> future.completeExceptionally(why));
    }
  }
}
