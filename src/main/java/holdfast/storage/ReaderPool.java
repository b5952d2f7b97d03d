package holdfast.storage;

import static java.util.Comparator.comparingLong;

import holdfast.quota.LifeCycle;
import holdfast.quota.Quota;
import holdfast.storage.sqlite.Threads;
import holdfast.util.Check;
import holdfast.util.ProcessEnd;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/// The fair queue that every database read passes, and the platform threads that serve it. Virtual
/// threads must not read directly, because native calls would pin their carrier threads.
/// Thread-safe.
///
/// A read is charged to its caller's `Quota`. The reads of one quota start in order, one at a time,
/// and not while the quota is in debt. Among quotas, the one whose earlier work is paid off first
/// goes first, as in VirtualClock scheduling (Zhang, 1990). A user who reads little therefore waits
/// for few reads, however many others have queued.
///
/// A caller that keeps results in memory while it reads more does so in a [Turn]. Few turns are
/// open at a time, which bounds that memory. The queue needs no limit of its own: each waiting
/// caller is a request or a connection, and `ConnectionBudget` limits those.
final class ReaderPool implements AutoCloseable {
  static final int THREADS = 2;

  /// Maximum number of open turns of one quota.
  static final int TURNS_PER_QUOTA_MAX = 4;

  /// Maximum number of open turns. The five accounts of the threat model cannot take them all.
  static final int TURNS_MAX = 6 * TURNS_PER_QUOTA_MAX;

  private static final ThreadLocal<Optional<Turn>> TURN = ThreadLocal.withInitial(Optional::empty);

  private final List<Thread> threads = new ArrayList<>();
  private final long originNanos = System.nanoTime();

  // Written under this object's lock. The server's own reads have no quota, and so share a key.

  /// The reads of each quota that follow its head. No set is empty.
  private final Map<Optional<Quota>, SequencedSet<Job>> waiting = new HashMap<>();

  /// The head of each quota: its one read outside open turns that is in `ranking` or running.
  private final Map<Optional<Quota>, Job> heads = new HashMap<>();

  private final Queue<Head> ranking = new PriorityQueue<>(comparingLong(Head::rankNanos));

  /// The quota of each caller whose turn is open.
  private final Map<Thread, Optional<Quota>> openTurns = new ConcurrentHashMap<>();

  /// The reads in open turns. They wait for no debt, because their callers hold memory.
  private final List<Job> continuing = new ArrayList<>();

  private boolean isClosed;

  /// The reads of one thread between [#beginTurn] and [#endTurn]. The first of them opens the turn.
  private record Turn(LifeCycle connection, BooleanSupplier isWanted) {}

  /// The head with the lowest rank goes first. It is also the first whose quota is out of debt.
  private record Head(Job job, long rankNanos, long notBeforeNanos) {}

  /// One read. The calling thread creates it.
  private final class Job {
    final Thread caller = Thread.currentThread();
    final Optional<Quota> quota = Quota.current();
    final Optional<Turn> turn = TURN.get();
    final long arrivalNanos = now();
    final CompletableFuture<Object> result = new CompletableFuture<>();
    final Function<Reads.Connections, ?> work;

    Job(Function<Reads.Connections, ?> work) {
      this.work = work;
    }

    boolean isWanted() {
      return !result.isDone() && turn.map(own -> own.isWanted().getAsBoolean()).orElse(true);
    }

    /// Returns when the quota's earlier work is paid off, or the time of arrival if it already is.
    long rankNanos() {
      long unpaidNanos = quota.map(Quota::unpaidNanos).orElse(0L);
      return unpaidNanos > 0 ? now() + unpaidNanos : arrivalNanos;
    }

    void cancel() {
      result.completeExceptionally(new RejectedReadException("the read was cancelled", false));
    }
  }

  ReaderPool(List<Reads.Connections> readers) {
    for (int i = 0; i < readers.size(); i++) {
      Reads.Connections reader = readers.get(i);
      threads.add(
          ProcessEnd.criticalThread("reader-" + (i + 1)).daemon().start(() -> serve(reader)));
    }
  }

  // ---- callers

  /// See `Reads.beginTurn`.
  Quota.Scope beginTurn(LifeCycle connection, BooleanSupplier isWanted) {
    TURN.set(Optional.of(new Turn(connection, isWanted)));
    return this::endTurn;
  }

  /// Ends the calling thread's turn, if it has one.
  void endTurn() {
    TURN.set(Optional.empty());
    if (openTurns.containsKey(Thread.currentThread())) {
      synchronized (this) {
        advance(openTurns.remove(Thread.currentThread()));
      }
    }
  }

  /// Runs `work` on a reader thread and waits for the result. Rethrows any exception of `work`.
  ///
  /// @throws RejectedReadException if the pool is closed, the caller is interrupted, or its turn is
  ///   no longer wanted
  @SuppressWarnings("unchecked") // The result is that of `work`.
  <T> T read(Function<Reads.Connections, T> work) {
    Check.that(!threads.contains(Thread.currentThread()), "a read must not start another read");
    Job job = new Job(work);
    var _ = job.result.whenComplete((_, _) -> LockSupport.unpark(job.caller));
    add(job);
    LifeCycle connection = job.turn.map(Turn::connection).orElseGet(LifeCycle::new);
    while (!job.result.isDone()) {
      if (!connection.park(LifeCycle.State.CLOSING, Long.MAX_VALUE)) {
        withdraw(job);
      }
    }
    if (!job.result.isCompletedExceptionally()) {
      return (T) job.result.resultNow();
    }
    if (job.result.exceptionNow() instanceof Error error) {
      throw error;
    }
    throw (RuntimeException) job.result.exceptionNow();
  }

  // ---- the queue

  private synchronized void add(Job job) {
    if (isClosed || !job.isWanted()) {
      job.cancel();
    } else if (openTurns.containsKey(job.caller)) {
      continuing.add(job);
      notify();
    } else {
      waiting.computeIfAbsent(job.quota, _ -> new LinkedHashSet<>()).add(job);
      advance(job.quota);
    }
  }

  /// Cancels under the lock, so that `take` opens no turn for a caller that has left.
  private synchronized void withdraw(Job job) {
    job.cancel();
    removeWaiting(job);
  }

  private void removeWaiting(Job job) {
    waiting.computeIfPresent(job.quota, (_, all) -> all.remove(job) && all.isEmpty() ? null : all);
  }

  /// Makes the quota's next read its head, if it may have one, and wakes a thread for any head.
  private void advance(Optional<Quota> quota) {
    if (waiting.containsKey(quota)
        && !heads.containsKey(quota)
        && Collections.frequency(openTurns.values(), quota) < TURNS_PER_QUOTA_MAX) {
      Job job = waiting.get(quota).getFirst();
      removeWaiting(job);
      heads.put(quota, job);
      long rankNanos = Math.max(now(), job.rankNanos());
      ranking.add(new Head(job, rankNanos, now() + quota.map(Quota::throttleNanos).orElse(0L)));
    }
    if (!ranking.isEmpty()) {
      notify();
    }
  }

  /// Waits for the read that goes next. Returns empty once the pool is closed.
  private synchronized Optional<Job> take() throws InterruptedException {
    while (!isClosed) {
      Optional<Job> next = continuing.stream().min(comparingLong(Job::rankNanos));
      boolean hasHead = !ranking.isEmpty() && openTurns.size() < TURNS_MAX;
      long waitNanos = hasHead ? ranking.element().notBeforeNanos() - now() : Long.MAX_VALUE;
      if (waitNanos <= 0
          && next.stream().allMatch(job -> job.rankNanos() > ranking.element().rankNanos())) {
        Job job = ranking.remove().job();
        if (job.turn.isPresent() && job.isWanted()) {
          openTurns.put(job.caller, job.quota);
        }
        return Optional.of(job);
      }
      if (next.isPresent()) {
        continuing.remove(next.get());
        return next;
      }
      TimeUnit.NANOSECONDS.timedWait(this, waitNanos);
    }
    return Optional.empty();
  }

  private long now() {
    return System.nanoTime() - originNanos;
  }

  // ---- the threads

  private void serve(Reads.Connections reader) {
    try {
      for (Optional<Job> job = take(); job.isPresent(); job = take()) {
        run(job.get(), reader);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void run(Job job, Reads.Connections reader) {
    long startNanos = System.nanoTime();
    try {
      if (job.isWanted()) {
        job.result.complete(job.work.apply(reader));
      } else {
        job.cancel();
      }
    } catch (RuntimeException | Error e) {
      job.result.completeExceptionally(e);
    }
    job.quota.ifPresent(payer -> payer.chargeSince(startNanos));
    synchronized (this) {
      if (heads.remove(job.quota, job)) {
        advance(job.quota);
      }
    }
  }

  /// Waits for the running reads and rejects the waiting ones. The connections stay open.
  @Override
  public void close() {
    synchronized (this) {
      isClosed = true;
      waiting.values().forEach(jobs -> jobs.forEach(Job::cancel));
      ranking.forEach(head -> head.job().cancel());
      continuing.forEach(Job::cancel);
      notifyAll();
    }
    threads.forEach(Threads::join);
  }
}
