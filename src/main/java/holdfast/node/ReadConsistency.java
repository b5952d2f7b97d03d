package holdfast.node;

import holdfast.api.ErrorCode;
import holdfast.api.IndexToken;
import holdfast.api.RequestHeader;
import holdfast.api.service.RequestRejectedException;
import holdfast.node.pending.ReadIndexWaiters;
import holdfast.node.status.ClusterViews;
import holdfast.session.ClientConnection;
import holdfast.session.RequestGate;
import holdfast.storage.Reads;
import holdfast.storage.RejectedReadException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Waits until the local database is recent enough to serve a read. If a read fails with an error
/// that replication lag could explain, such as "not found", catches up and runs the read again.
/// Thread-safe. Most methods block the calling (virtual) thread.
public final class ReadConsistency {
  /// How long a request waits for this server to catch up with a cursor, a log index or a read
  /// index. The time includes waiting for the primary to confirm the read index.
  public static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(2);

  /// How long after its start a server distrusts its database. By then it has caught up, counts as
  /// lagging, or has found no primary.
  private static final Duration START_PERIOD = Duration.ofSeconds(30);

  private final ReplicaExecutor replicaExecutor;
  private final Reads reads;
  private final ClusterViews views;
  private final long startNanos = System.nanoTime();

  /// Whether a read index has been confirmed since the start.
  private volatile boolean hasCaughtUp;

  /// Whether `awaitCatchUpAfterStart` has timed out without a primary.
  private volatile boolean hasFoundNoPrimary;

  ReadConsistency(ReplicaExecutor replicaExecutor, Reads reads, ClusterViews views) {
    this.views = views;
    this.replicaExecutor = replicaExecutor;
    this.reads = reads;
  }

  // ---- rejections

  /// A read of the local database.
  public interface Query<T> {
    T run() throws RequestRejectedException, InterruptedException;
  }

  /// Runs `query` in one turn of the read queue; see `Reads.beginTurn`. Fails with NOT_LOGGED_IN if
  /// the login ends meanwhile, so that the waiting requests of a disabled account cause no load.
  ///
  /// @param epoch the connection's epoch when the request began
  public <T> T inTurn(ClientConnection connection, int epoch, Query<T> query)
      throws RequestRejectedException, InterruptedException {
    try (var _ = reads.beginTurn(connection.lifeCycle(), () -> connection.epoch() == epoch)) {
      return query.run();
    } catch (RejectedReadException e) {
      if (connection.epoch() != epoch) {
        throw RequestGate.notLoggedIn();
      }
      throw e;
    }
  }

  /// Runs `query`. If it is rejected for a reason that replication lag could explain, catches up
  /// with the primary and runs the query again.
  public <T> T confirmed(Query<T> query) throws RequestRejectedException, InterruptedException {
    try {
      return query.run();
    } catch (RequestRejectedException e) {
      if (!e.mayBeCausedByLag()) {
        throw e;
      }
      confirmAbsence();
      return query.run();
    }
  }

  /// Runs `lookup`. If `mayBeStale` returns true for the result, catches up with the primary and
  /// runs the lookup again.
  public <T> T confirmed(Supplier<T> lookup, Predicate<T> mayBeStale)
      throws RequestRejectedException, InterruptedException {
    T result = lookup.get();
    if (!mayBeStale.test(result)) {
      return result;
    }
    confirmAbsence();
    return lookup.get();
  }

  /// Waits until every write that any server acknowledged before this call is applied locally
  /// (thesis §6.4). Fails with NO_PRIMARY if no primary confirms the read index before the timeout,
  /// or with BEHIND if this server does not catch up in time.
  public void confirm(Duration timeout) throws RequestRejectedException, InterruptedException {
    await(ReadIndexWaiters::confirm, timeout);
    hasCaughtUp = true;
  }

  /// Waits until a server that has just started has applied the writes that it missed while it was
  /// down. Call it before accepting a credential, which one of them may have revoked. Fails with
  /// BEHIND if that takes too long. Succeeds if there is no primary with newer data, so that users
  /// can still read during an outage.
  public void awaitCatchUpAfterStart() throws RequestRejectedException, InterruptedException {
    if (hasCaughtUp
        || System.nanoTime() - startNanos > START_PERIOD.toNanos()
        || (hasFoundNoPrimary && views.current().primary().isEmpty())) {
      return;
    }
    try {
      confirm(CATCH_UP_TIMEOUT);
    } catch (RequestRejectedException e) {
      if (views.isBehindPrimary()) {
        throw e;
      }
      if (e.code() == ErrorCode.NO_PRIMARY) {
        hasFoundNoPrimary = true;
      }
    }
  }

  /// Ends the replay of a connection's login once this server has applied a read index. A lagging
  /// server would otherwise announce the end before the events that it lacks. Tries for as long as
  /// the login lasts, and does not block.
  ///
  /// @param epoch the connection's epoch during that login
  public void endReplay(ClientConnection connection, int epoch) {
    if (connection.isClosed() || connection.epoch() != epoch) {
      return;
    }
    CompletableFuture<Void> confirmed = new CompletableFuture<>();
    CompletableFuture<Void> _ =
        confirmed.whenComplete((_, failure) -> {
          if (failure == null) {
            var _ = replicaExecutor.post((_, sessions) -> sessions.endReplay(connection, epoch));
          } else {
            endReplay(connection, epoch);
          }
        });
    var _ =
        replicaExecutor.post((driver, _) ->
            driver
                .readIndexes()
                .confirm(confirmed, System.nanoTime() + CATCH_UP_TIMEOUT.toNanos()));
  }

  /// Catches up with the primary, so that the local database contains every acknowledged write.
  /// Call this before rejecting a request with a "not found" error, which could otherwise be caused
  /// by replication lag. Fails with BEHIND if this server cannot catch up in time.
  public void confirmAbsence() throws RequestRejectedException, InterruptedException {
    try {
      confirm(CATCH_UP_TIMEOUT);
    } catch (RequestRejectedException e) {
      throw new RequestRejectedException(
          ErrorCode.BEHIND,
          "not found on this server, which may be out of date because it cannot reach a primary or its disk is full; retry, or use another server");
    }
  }

  /// Waits until the write identified by the token `index` is applied locally; see `awaitApplied`.
  /// Returns immediately if the token was issued by another cluster, as happens after a restore,
  /// because that write will never arrive.
  public void awaitMinIndex(String index) throws RequestRejectedException, InterruptedException {
    Optional<Long> id = idOf(index);
    if (id.isPresent()) {
      awaitApplied(id.get(), CATCH_UP_TIMEOUT);
    }
  }

  /// Waits until the command `id` is applied locally, or fails with BEHIND after the timeout. There
  /// are two special cases if a last survivor has taken over and started a new timeline:
  ///
  /// - If the command was lost in the take-over, this method waits for the start of the new
  ///   timeline.
  /// - If the command belongs to a later timeline that has not reached this server by the timeout,
  ///   it may never arrive, because the servers of that timeline may be gone for good. This method
  ///   then succeeds as long as a primary confirms that this server is up to date.
  public void awaitApplied(long id, Duration timeout)
      throws RequestRejectedException, InterruptedException {
    try {
      // `reads` sees only committed SQL transactions, so it can lag behind the applied log. It
      // still knows every applied timeline, because the replica thread commits its open SQL
      // transaction as soon as it applies the start of a timeline.
      awaitIndex(() -> reads.timelines().indexOf(id), timeout);
    } catch (RequestRejectedException e) {
      if (e.code() != ErrorCode.BEHIND || !reads.timelines().isAhead(id)) {
        throw e;
      }
      confirmAbsence();
    }
  }

  /// Returns the `index` token that clients see for the command `id`.
  public String indexOf(long id) {
    return IndexToken.text(reads.clusterId(), id);
  }

  /// Returns the `index` token of the last applied command, or empty if this server has no cluster
  /// yet. Does not block.
  public Optional<String> appliedIndexToken() {
    return reads.clusterId().isEmpty() ? Optional.empty() : Optional.of(indexOf(reads.appliedId()));
  }

  /// Returns the command id in the request's `since` token, or empty if the request has none.
  /// Returns 0 if the token was issued by another cluster.
  public Optional<Long> since(RequestHeader header) {
    return header.since().map(index -> idOf(index).orElse(0L));
  }

  /// Returns the command id in an `index` token, or empty if the token belongs to another cluster.
  public Optional<Long> idOf(String index) {
    return IndexToken.idIn(reads.clusterId(), index);
  }

  /// Waits until database reads reflect everything that this connection's client may already have
  /// seen in responses and events.
  public void awaitVisible(ClientConnection connection) {
    reads.awaitVisible(connection.visibleId());
  }

  /// Waits until the log is applied locally up to `index`. Fails with BEHIND after the timeout.
  public void awaitIndex(long index, Duration timeout)
      throws RequestRejectedException, InterruptedException {
    awaitIndex(() -> index, timeout);
  }

  private void awaitIndex(LongSupplier index, Duration timeout)
      throws RequestRejectedException, InterruptedException {
    await((waiters, done, deadline) -> waiters.await(index.getAsLong(), done, deadline), timeout);
  }

  /// Registers a waiter. Runs on the replica thread.
  private interface Registration {
    void register(ReadIndexWaiters waiters, CompletableFuture<Void> done, long deadlineNanos);
  }

  /// Waits until the waiter is released, and then until the entries that released it are visible to
  /// reads. They are applied in an open SQL transaction, which a full disk can still roll back. The
  /// timeout covers only the first wait.
  private void await(Registration registration, Duration timeout)
      throws RequestRejectedException, InterruptedException {
    CompletableFuture<Void> done = new CompletableFuture<>();
    // This stage runs on the replica thread when it releases the waiter, and so before a rollback.
    CompletableFuture<Long> appliedId = done.thenApply(_ -> reads.announcedId());
    long deadline = System.nanoTime() + timeout.toNanos();
    replicaExecutor.run((driver, _) -> registration.register(driver.readIndexes(), done, deadline));
    try {
      reads.awaitVisible(ReplicaExecutor.await(appliedId, timeout));
    } catch (RejectedReadException e) {
      throw new RequestRejectedException(
          ErrorCode.BEHIND,
          "this server cannot catch up because its disk is full; use another server");
    }
  }
}
