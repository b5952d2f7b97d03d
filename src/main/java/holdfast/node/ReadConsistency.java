package holdfast.node;

import holdfast.api.ErrorCode;
import holdfast.api.IndexToken;
import holdfast.api.RequestHeader;
import holdfast.api.service.RequestRejectedException;
import holdfast.session.ClientConnection;
import holdfast.storage.Reads;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Makes this server's copy recent enough for a read, and for a refusal that may be due to a
/// lagging copy. Thread-safe; most methods block the calling (virtual) thread.
public final class ReadConsistency {
  /// Time to wait for a primary to confirm a refusal, or for this server to catch up with a cursor
  /// or an index.
  public static final Duration CATCH_UP = Duration.ofSeconds(2);

  private final ReplicaExecutor replicaExecutor;
  private final Reads reads;

  ReadConsistency(ReplicaExecutor replicaExecutor, Reads reads) {
    this.replicaExecutor = replicaExecutor;
    this.reads = reads;
  }

  // ---- refusals

  /// Reads this server's copy.
  public interface Query<T> {
    T answer() throws RequestRejectedException, InterruptedException;
  }

  /// Runs `query`. If it is refused because something is absent, confirms a read index and runs it
  /// again.
  public <T> T confirmed(Query<T> query) throws RequestRejectedException, InterruptedException {
    try {
      return query.answer();
    } catch (RequestRejectedException e) {
      if (!e.mayBeCausedByLag()) {
        throw e;
      }
      confirmAbsence();
      return query.answer();
    }
  }

  /// Looks something up. If `isDoubtful` holds for the result, confirms a read index and looks
  /// again.
  public <T> T confirmed(Supplier<T> lookup, Predicate<T> isDoubtful)
      throws RequestRejectedException, InterruptedException {
    T found = lookup.get();
    if (!isDoubtful.test(found)) {
      return found;
    }
    confirmAbsence();
    return lookup.get();
  }

  /// Waits until everything acknowledged anywhere before this call is applied here (thesis §6.4).
  /// Fails with NO_PRIMARY if no primary confirms the read index within `within`, or with BEHIND if
  /// this server does not catch up by then.
  public void confirm(Duration within) throws RequestRejectedException, InterruptedException {
    CompletableFuture<Void> done = new CompletableFuture<>();
    long deadline = System.nanoTime() + within.toNanos();
    replicaExecutor.run((driver, _) -> driver.readIndexes().confirm(done, deadline));
    ReplicaExecutor.await(done, within);
  }

  /// Called before a refusal due to something being absent: ensures that no acknowledged write is
  /// missing here. Fails with BEHIND if no primary confirms that.
  public void confirmAbsence() throws RequestRejectedException, InterruptedException {
    try {
      confirm(CATCH_UP);
    } catch (RequestRejectedException e) {
      throw new RequestRejectedException(
          ErrorCode.BEHIND,
          "not found on this server, and no primary confirmed that; repeat the request, or use another server");
    }
  }

  /// Waits until the write with this `index` is applied here, as `awaitApplied` does. Returns at
  /// once if it was made in another cluster: a restore has replaced its history by this one.
  public void awaitMinIndex(String index) throws RequestRejectedException, InterruptedException {
    Optional<Long> id = idOf(index);
    if (id.isPresent()) {
      awaitApplied(id.get(), CATCH_UP);
    }
  }

  /// Waits until the command `id` is applied here. If its timeline was lost, waits for the start of
  /// the timeline that replaced it. Fails with BEHIND after `within`. Also returns if the command's
  /// timeline does not arrive in that time and a primary confirms that this server is up to date:
  /// the servers of that timeline may be gone for good.
  public void awaitApplied(long id, Duration within)
      throws RequestRejectedException, InterruptedException {
    try {
      // A new timeline is committed at once, so readers know all of them.
      awaitIndex(() -> reads.timelines().indexOf(id), within);
    } catch (RequestRejectedException e) {
      if (e.code() != ErrorCode.BEHIND || !reads.timelines().isAhead(id)) {
        throw e;
      }
      confirmAbsence();
    }
  }

  /// The `index` of the command `id` as clients see it.
  public String indexOf(long id) {
    return IndexToken.text(reads.clusterId(), id);
  }

  /// The last applied command as clients see it; empty until this server belongs to a cluster. Does
  /// not wait.
  public Optional<String> appliedIndexToken() {
    return reads.clusterId().isEmpty() ? Optional.empty() : Optional.of(indexOf(reads.appliedId()));
  }

  /// The `since` of a request's key.
  public Optional<Long> since(RequestHeader header) {
    return header.since().map(index -> idOf(index).orElse(0L));
  }

  /// The command that an `index` stands for; empty if it is of another cluster.
  public Optional<Long> idOf(String index) {
    return IndexToken.idIn(reads.clusterId(), index);
  }

  /// Waits until reads include everything that `connection` may have seen.
  public void awaitVisible(ClientConnection connection) {
    reads.awaitVisible(connection.visibleId());
  }

  /// Waits until the log is applied here up to `index`. Fails with BEHIND after `within`.
  public void awaitIndex(long index, Duration within)
      throws RequestRejectedException, InterruptedException {
    awaitIndex(() -> index, within);
  }

  private void awaitIndex(LongSupplier index, Duration within)
      throws RequestRejectedException, InterruptedException {
    CompletableFuture<Void> done = new CompletableFuture<>();
    long deadline = System.nanoTime() + within.toNanos();
    replicaExecutor.run(
        (driver, _) -> driver.readIndexes().await(index.getAsLong(), done, deadline));
    ReplicaExecutor.await(done, within);
  }
}
