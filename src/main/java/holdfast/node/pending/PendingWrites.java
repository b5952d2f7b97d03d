package holdfast.node.pending;

import com.google.errorprone.annotations.CheckReturnValue;
import holdfast.api.ErrorCode;
import holdfast.api.RequestHeader.AckLevel;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.ChatMachine;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RequestKey;
import holdfast.session.PendingWrite;
import holdfast.session.WriteReply;
import holdfast.session.WriteSession;
import holdfast.util.Latencies;
import holdfast.util.MonotonicClock;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.snapshots.Unit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/// The pending writes of this server's clients. Sends them to the primary in each connection's
/// order, and resends them after every change of primary; request ids prevent duplicates. Holds
/// them while there is no primary. Responds to each write once this server has applied it. Every
/// submitted write gets exactly one result, even if its connection closes. Owned by the replica
/// thread.
public final class PendingWrites {
  /// How long a write waits for a primary before it fails with NO_PRIMARY. This is long enough that
  /// a failover only delays writes.
  public static final long HOLD_NANOS = 3_000_000_000L;

  /// How long a write waits for this server to catch up with the primary before the write's command
  /// version is checked a second time; see `beginVersionCheck`.
  private static final long VERSION_CHECK_NANOS = 2_000_000_000L;

  private final Supplier<ChatMachine> machine;
  private final DuplicateRequests duplicates;
  private final Channel channel;
  private final Function<byte[], Optional<RequestRejectedException>> versionRejection;
  private final long timeoutNanos;
  private final MonotonicClock monotonic;

  /// Sessions with pending writes, in the order in which they became active.
  private final Set<WriteSession> active = new LinkedHashSet<>();

  private final Map<RequestName, List<Waiting>> waiting = new HashMap<>();
  private final Map<Long, WriteSession> sessionsById = new HashMap<>();
  private final ForwardFlowControl forwards = new ForwardFlowControl();

  /// Sessions with writes that wait for space in the send window to the primary.
  private final Set<WriteSession> held = new LinkedHashSet<>();

  /// The command version checks in progress, oldest first; see `beginVersionCheck`. A check stays
  /// in this queue until it finishes, even if its write has failed or been dropped in the meantime.
  private final Deque<VersionCheck> versionChecks = new ArrayDeque<>();

  private long nextSessionId;

  private final Histogram queueTimes =
      Latencies.histogram(
          "holdfast_write_queue_seconds",
          "Time from the arrival of a client's write until it is proposed or forwarded to the primary");
  private final Histogram writeTimes =
      Latencies.histogram(
          "holdfast_write_seconds", "Time from the arrival of a client's write to its response");

  /// The key by which the pending writes for an applied command are looked up. The key omits the
  /// request's content, so it matches both a true duplicate and a different write that reuses the
  /// request id. The state machine tells these apart: the duplicate gets the original outcome, and
  /// the different write gets BAD_REQUEST.
  private record RequestName(long account, Optional<String> username, String requestId) {
    static RequestName of(RequestKey key) {
      return new RequestName(key.account(), key.username(), key.requestId());
    }
  }

  private record Waiting(WriteSession session, PendingWrite write) {}

  private record VersionCheck(
      WriteSession session, PendingWrite write, CompletableFuture<Void> readIndex) {}

  /// Sends writes to the primary.
  public interface Channel {
    /// Returns why this server currently rejects all writes, or empty if it accepts them.
    Optional<RequestRejectedException> rejection();

    /// Returns true if writes can be sent now, because this server is primary or has a link to the
    /// primary.
    boolean isOpen();

    /// Returns true if this server is primary.
    boolean isLocal();

    /// Proposes the write here, or forwards it to the primary. Returns false if neither is possible
    /// now.
    boolean send(WriteSession session, PendingWrite write);

    /// Completes `done` once a read index is confirmed and applied locally; see
    /// `ReadIndexWaiters.confirm`.
    void confirmReadIndex(CompletableFuture<Void> done, long deadlineNanos);
  }

  /// @param versionRejection returns a rejection if a command needs a newer command version than
  ///   the cluster uses
  /// @param firstSessionId must be positive, and far from the ids used by earlier processes of this
  ///   server. Otherwise a primary that is still running would mistake new writes for duplicates.
  public PendingWrites(
      Supplier<ChatMachine> machine,
      Function<byte[], Optional<RequestRejectedException>> versionRejection,
      Channel channel,
      long timeoutNanos,
      MonotonicClock monotonic,
      long firstSessionId) {
    this.nextSessionId = firstSessionId;
    this.machine = machine;
    this.duplicates = new DuplicateRequests(machine);
    this.channel = channel;
    this.versionRejection = versionRejection;
    this.timeoutNanos = timeoutNanos;
    this.monotonic = monotonic;
  }

  /// Accepts a client's write. The write is ordered after all earlier writes of its session.
  public void submit(WriteSession session, PendingWrite write) {
    session.onRetry(write.retryableId());
    if (write.isRetryable() && session.blockedBy().isPresent()) {
      write.complete().failed(blockedBy(session.blockedBy().get()));
      return;
    }
    // A duplicate normally gets its response from the deduplication table. A duplicate with ack=all
    // is appended to the log again, because the table does not say whether every voter has the
    // original write. Any voter that acknowledges the new entry must also have the original.
    if (write.ack() != AckLevel.ALL && duplicates.findEarlier(write.key()).isPresent()) {
      duplicates.respondIfDuplicate(write.key(), write.complete());
      return;
    }
    Optional<RequestRejectedException> rejection = channel.rejection();
    if (rejection.isPresent()) {
      failEarly(session, write.retryableId(), write.complete(), rejection.get());
      return;
    }
    // To preserve the order, send the write only if all earlier writes of the session were sent.
    boolean next = session.isEmpty() || session.pending().getLast().isSentOrApplied();
    session.add(write);

    active.add(session);
    waiting
        .computeIfAbsent(RequestName.of(write.key()), name -> new ArrayList<>(1))
        .add(new Waiting(session, write));
    if (versionRejection.apply(write.body()).isPresent()) {
      beginVersionCheck(session, write);
    } else if (next && channel.isOpen()) {
      send(session, write);
    }
  }

  /// Puts a write on hold because it needs a newer command version than the cluster uses, as far as
  /// this server knows. This server may just be lagging, so it catches up with the primary and
  /// checks again.
  ///
  /// Rejecting the write at once could reorder the session's writes. Later writes would take effect
  /// first, and the client might then retry this write successfully on another server.
  private void beginVersionCheck(WriteSession session, PendingWrite write) {
    VersionCheck check = new VersionCheck(session, write, new CompletableFuture<>());
    write.onVersionCheckBegun();
    versionChecks.addLast(check);
    channel.confirmReadIndex(check.readIndex(), monotonic.nanos() + VERSION_CHECK_NANOS);
  }

  /// Finishes the command version checks for which this server has caught up or timed out. Each
  /// write is then either sent, or failed if its command version is still too new.
  private void endVersionChecks() {
    while (!versionChecks.isEmpty() && isDecided(versionChecks.getFirst())) {
      VersionCheck check = versionChecks.removeFirst();
      WriteSession session = check.session();
      PendingWrite write = check.write();
      write.onVersionCheckEnded();
      Optional<RequestRejectedException> rejection = versionRejection.apply(write.body());
      if (rejection.isPresent() && !write.isComplete()) {
        fail(
            session,
            write,
            check.readIndex().isCompletedExceptionally() ? unconfirmed(write) : rejection.get());
      }
      if (!session.isEmpty()) {
        held.add(session);
      }
    }
  }

  /// A write that is about to become possible, because the primary is migrating old data, waits as
  /// long as it would for a primary.
  private boolean isDecided(VersionCheck check) {
    PendingWrite write = check.write();
    return check.readIndex().isDone()
        && (monotonic.nanos() - write.arrivedNanos() >= HOLD_NANOS
            || versionRejection.apply(write.body()).filter(why -> why.code().retry()).isEmpty());
  }

  /// Returns the error for a write whose version check got no read index.
  private RequestRejectedException unconfirmed(PendingWrite write) {
    if (!channel.isOpen()) {
      return noPrimary(write);
    }
    return new RequestRejectedException(
        ErrorCode.BUSY,
        "write rejected: this server cannot confirm that all servers are upgraded; retry, or use another server");
  }

  /// Fails a write that was never submitted. If the error is retryable, the session's later writes
  /// are blocked until the client retries this one.
  public void failEarly(
      WriteSession session,
      Optional<String> requestId,
      WriteReply reply,
      RequestRejectedException rejection) {
    session.onRetry(requestId);
    if (session.blockedBy().isEmpty() && rejection.code().retry()) {
      requestId.ifPresent(session::block);
    }

    reply.failed(rejection);
  }

  public DuplicateRequests duplicates() {
    return duplicates;
  }

  private static RequestRejectedException blockedBy(String requestId) {
    return new RequestRejectedException(
        ErrorCode.BUSY,
        "write rejected: the earlier request_id %s failed on this connection; retry that request first"
            .formatted(requestId));
  }

  private boolean send(WriteSession session, PendingWrite write) {
    if (write.awaitsVersion()) {
      return false;
    }
    if (session.id() == 0) {
      renumber(session);
    }
    session.number(write);

    boolean isForward = !channel.isLocal();
    if (isForward && !forwards.hasCapacity()) {
      held.add(session);
      return false;
    }
    if (!channel.send(session, write)) {
      return false;
    }
    long now = monotonic.nanos();
    if (!write.mayBeLogged()) {
      queueTimes.observe(Unit.nanosToSeconds(now - write.arrivedNanos()));
    }
    write.onSent(isForward ? forwards.onSent(write.body().length, now) : 0, now);
    return true;
  }

  /// Resends all unapplied writes in each session's order. Called after a change of term, primary
  /// or link.
  void resendAll() {
    forwards.restart();
    held.clear();
    for (WriteSession session : List.copyOf(active)) {
      renumber(session);
      resend(session);
    }
  }

  private void renumber(WriteSession session) {
    sessionsById.remove(session.id());
    session.renumber(nextSessionId++);
    sessionsById.put(session.id(), session);
  }

  /// Sends held writes while the send window has space. Takes one write from each session in turn,
  /// so that a session with many writes cannot starve the others. Called at the end of each pass.
  public void sendHeld() {
    endVersionChecks();
    while (!held.isEmpty() && forwards.hasCapacity()) {
      WriteSession session = held.iterator().next();
      held.remove(session);
      if (sendNextUnsent(session)) {
        held.add(session);
      }
    }
  }

  /// Sends the session's oldest unsent write. Returns true if a write was sent.
  private boolean sendNextUnsent(WriteSession session) {
    for (PendingWrite write : session.pending()) {
      if (!write.isSentOrApplied()) {
        return channel.isOpen() && send(session, write);
      }
    }
    return false;
  }

  /// Sends the session's unapplied writes, oldest first. A remote primary detects duplicates by
  /// their sequence numbers. If this server is primary, writes that it has already proposed are
  /// skipped here.
  private void resend(WriteSession session) {
    if (!channel.isOpen()) {
      return;
    }
    for (PendingWrite write : List.copyOf(session.pending())) {
      boolean wanted = write.applied().isEmpty() || write.acked() == 0;
      if (wanted && !(write.isInFlight() && channel.isLocal()) && !send(session, write)) {
        return;
      }
    }
  }

  /// Handles a gap in the sequence numbers: the primary rejected write `number` because it has not
  /// received the session's earlier write `expected`. Resends all writes starting with `expected`,
  /// but only once per gap. If write `expected` is no longer pending, the gap cannot be filled, so
  /// the session is renumbered first.
  void onGap(long sessionId, long number, long expected) {
    WriteSession session = sessionsById.get(sessionId);
    if (session == null) {
      return;
    }
    boolean known = false;
    for (PendingWrite write : session.pending()) {
      known |= write.number() == expected;
      if (write.number() == number) {
        onResponse(write);
        write.onRejected();
      }
    }
    if (!known) {
      renumber(session);
    }
    if (session.onGap(expected)) {
      resend(session);
    }
  }

  /// Handles a rejection by a remote primary.
  void onRejected(long sessionId, long number, ErrorCode code) {
    find(sessionId, number).ifPresent(w -> onRejected(w.session(), w.write(), code));
  }

  /// Handles a write that the primary rejected without appending it to the log. If `code` is
  /// NO_PRIMARY, the write is resent later. Otherwise the client gets the error, unless an earlier
  /// attempt to send the same write may still be committed.
  void onRejected(WriteSession session, PendingWrite write, ErrorCode code) {
    onResponse(write);
    write.onRejected();
    if (code != ErrorCode.NO_PRIMARY && !write.mayBeLogged() && !write.isComplete()) {
      fail(
          session,
          write,
          new RequestRejectedException(
              code,
              "write rejected: the cluster cannot accept more writes at the moment; retry soon"));
    }
  }

  /// Records that `acked` voters have the write on disk, which satisfies its `ack` level.
  void onAcked(long sessionId, long number, int acked) {
    find(sessionId, number).ifPresent(w -> acked(w.session(), w.write(), acked));
  }

  /// Responds with OK to an ack=primary write once it is on the primary's disk. Does nothing if the
  /// cluster is read-only, because the write will then be rejected when it is applied, and the
  /// client must get that rejection.
  void accepted(WriteSession session, PendingWrite write) {
    if (!write.isComplete() && !machine.get().isReadOnly()) {
      finish(session, write).accepted();
    }
  }

  void acked(WriteSession session, PendingWrite write, int acked) {
    onResponse(write);
    if (write.ack() == AckLevel.PRIMARY) {
      accepted(session, write);
      return;
    }
    write.onAcked(acked);
    if (write.applied().isPresent() && !write.isComplete()) {
      finish(session, write)
          .applied(
              write.applied().get().outcome(),
              write.applied().get().duplicate(),
              OptionalInt.of(acked));
    }
  }

  /// Tells flow control that the primary has handled the most recent attempt to forward this write.
  private void onResponse(PendingWrite write) {
    if (write.forwardId() > 0) {
      forwards.onResponse(write.forwardId(), monotonic.nanos());
      write.onForwardHandled();
    }
  }

  private Optional<Waiting> find(long sessionId, long number) {
    WriteSession session = sessionsById.get(sessionId);
    if (session != null) {
      for (PendingWrite write : session.pending()) {
        if (write.number() == number) {
          return Optional.of(new Waiting(session, write));
        }
      }
    }
    return Optional.empty();
  }

  /// Called when the command with `key` has been applied. Responds to the pending writes that were
  /// waiting for that command.
  public void onApplied(RequestKey key, Outcome outcome, boolean duplicate) {
    List<Waiting> waiters = waiting.get(RequestName.of(key));
    if (waiters == null) {
      return;
    }
    for (Waiting waiter : List.copyOf(waiters)) {
      PendingWrite write = waiter.write();
      if (!isDecidedBy(key, write)) {
        continue;
      }
      if (write.forwardId() > 0 && !write.wasResent()) {
        forwards.onRoundTrip(monotonic.nanos() - write.sentNanos());
      }
      onResponse(write);
      if (write.applied().isEmpty() && !write.key().payload().equals(key.payload())) {
        // A different request with the same id was executed first, so report the conflict.
        duplicates.respondIfDuplicate(write.key(), finish(waiter.session(), write));
        continue;
      }
      write.onApplied(outcome, duplicate);

      onApplied(waiter, outcome, duplicate);
    }
  }

  /// Returns whether the applied command with `key` decides the response to `write`, which has the
  /// same request id. If it does not, `write` waits for its own command:
  ///
  /// - A write by another login must not get the rejection of a revoked login.
  /// - A write with other content is a conflict only if the command has used up the request id.
  private boolean isDecidedBy(RequestKey key, PendingWrite write) {
    return write.key().hasSameLoginAs(key)
        && (write.key().payload().equals(key.payload())
            || duplicates.findEarlier(write.key()).isPresent());
  }

  private void onApplied(Waiting waiter, Outcome outcome, boolean duplicate) {
    PendingWrite write = waiter.write();
    switch (write.ack()) {
      case MAJORITY ->
          finish(waiter.session(), write).applied(outcome, duplicate, OptionalInt.empty());

      case ALL -> {
        if (write.acked() > 0) {
          acked(waiter.session(), write, write.acked());
        } else {
          write.onAwaitingAcks();
        }
      }
      case PRIMARY -> {
        // The write was applied before the primary's acknowledgement arrived, so respond now.
        WriteReply reply = finish(waiter.session(), write);
        if (outcome instanceof Outcome.Rejected) {
          reply.applied(outcome, duplicate, OptionalInt.empty());
        } else {
          reply.accepted();
        }
      }
    }
  }

  /// Removes a pending write, and returns its reply, to which the caller must pass the result.
  @CheckReturnValue
  private WriteReply finish(WriteSession session, PendingWrite write) {
    writeTimes.observe(Unit.nanosToSeconds(monotonic.nanos() - write.arrivedNanos()));
    session.remove(write);

    if (session.isEmpty()) {
      active.remove(session);
      held.remove(session);
    }
    RequestName name = RequestName.of(write.key());
    List<Waiting> waiters = waiting.get(name);
    if (waiters != null) {
      waiters.removeIf(w -> w.write() == write);
      if (waiters.isEmpty()) {
        waiting.remove(name);
      }
    }
    return write.complete();
  }

  /// Fails a pending write. If the error is retryable, the session becomes blocked: its later
  /// writes are rejected until the client retries this write.
  ///
  /// The session may already be blocked by another failed write. `write` is always older than that
  /// write and must be retried first, so `blockedBy` is overwritten.
  private void fail(WriteSession session, PendingWrite write, RequestRejectedException rejection) {
    List<PendingWrite> pending = List.copyOf(session.pending());
    WriteReply reply = finish(session, write);
    if (rejection.code().retry() && write.isRetryable()) {
      session.block(write.key().requestId());
      failLaterWrites(session, write, pending.subList(pending.indexOf(write) + 1, pending.size()));
    }
    reply.failed(rejection);
  }

  /// Fails the writes that follow a failed write, because they must not take effect before it is
  /// retried. This includes writes that were already sent. Otherwise they would be resent to the
  /// next primary, whose log may lack the failed write.
  private void failLaterWrites(
      WriteSession session, PendingWrite failed, List<PendingWrite> behind) {
    for (PendingWrite later : behind) {
      if (!later.isRetryable()) {
        continue;
      }
      finish(session, later)
          .failed(later.mayBeLogged() ? unknownOutcome() : blockedBy(failed.key().requestId()));
    }
  }

  /// Fails all pending writes: with TIMEOUT if they may be in a log, otherwise with `rejection`.
  public void failAll(RequestRejectedException rejection) {
    for (WriteSession session : List.copyOf(active)) {
      failAll(session, rejection);
    }
  }

  private void failAll(WriteSession session, RequestRejectedException rejection) {
    while (!session.isEmpty()) {
      PendingWrite oldest = session.pending().getFirst();
      fail(session, oldest, oldest.mayBeLogged() ? unknownOutcome() : rejection);
    }
  }

  /// Fails writes that have timed out, and resends writes that have had no response.
  public void onTime(long nowNanos) {
    forwards.onTime(nowNanos);
    boolean isLate = false;
    for (WriteSession session : List.copyOf(active)) {
      failOverdue(session, nowNanos);
      if (!session.isEmpty() && channel.isOpen()) {
        PendingWrite oldest = session.pending().getFirst();
        boolean isLost =
            oldest.isInFlight() && nowNanos - oldest.sentNanos() >= forwards.resendNanos();
        if (isLost || (!oldest.isInFlight() && !held.contains(session))) {
          session.onResendAll();
          resend(session);
        }
        isLate |= isLost;
      }
    }
    if (isLate && !channel.isLocal()) {
      forwards.onResent();
    }
  }

  private void failOverdue(WriteSession session, long nowNanos) {
    while (!session.isEmpty()) {
      PendingWrite oldest = session.pending().getFirst();
      long waited = nowNanos - oldest.arrivedNanos();
      if (waited >= timeoutNanos && oldest.mayBeLogged()) {
        fail(session, oldest, unknownOutcome());
      } else if (waited >= timeoutNanos && held.contains(session)) {
        fail(session, oldest, linkSaturated());
      } else if (waited >= Math.min(HOLD_NANOS, timeoutNanos)
          && !oldest.mayBeLogged()
          && !held.contains(session)) {
        fail(session, oldest, noPrimary(oldest));
      } else {
        return;
      }
    }
  }

  private static RequestRejectedException linkSaturated() {
    return new RequestRejectedException(
        ErrorCode.BUSY,
        "write rejected: the link between this server and the primary is saturated; retry soon");
  }

  /// Returns a NO_PRIMARY error for `write`. If the client chose the request_id, it may already
  /// have sent the same write to another server. The error message then warns that the write may
  /// still take effect.
  private static RequestRejectedException noPrimary(PendingWrite write) {
    return new RequestRejectedException(
        ErrorCode.NO_PRIMARY,
        write.isRetryable()
            ? "this attempt to write was rejected: no primary reachable. An earlier attempt that got TIMEOUT"
                + " may still be committed; retry with the same request_id"
            : "write rejected: no primary reachable; retry the request");
  }

  private static RequestRejectedException unknownOutcome() {
    return new RequestRejectedException(
        ErrorCode.TIMEOUT,
        "timed out: the write may still take effect; retry with the same request_id");
  }

  /// Fails the pending writes of a closed connection. Those that are already in a log may still
  /// take effect. No write of this session may be submitted afterwards.
  public void drop(WriteSession session) {
    for (PendingWrite write : List.copyOf(session.pending())) {
      finish(session, write)
          .failed(write.mayBeLogged() ? unknownOutcome() : RequestRejectedException.closed());
    }
    sessionsById.remove(session.id());
  }

  /// Returns a session id for a single command that this server proposes on its own behalf.
  long newSessionId() {
    return nextSessionId++;
  }

  /// Returns the arrival time of the oldest pending write.
  OptionalLong oldestNanos() {
    return active.stream()
        .filter(session -> !session.isEmpty())
        .mapToLong(session -> session.pending().getFirst().arrivedNanos())
        .min();
  }

  /// Returns the time that writes waited before they were proposed or forwarded. May be called from
  /// any thread.
  public Histogram queueTimes() {
    return queueTimes;
  }

  /// Returns the response times of writes, including failed ones. May be called from any thread.
  public Histogram writeTimes() {
    return writeTimes;
  }

  public boolean isEmpty() {
    return active.isEmpty();
  }

  /// Returns the number of sessions that have sent a write and have not been dropped.
  public int sessions() {
    return sessionsById.size();
  }
}
