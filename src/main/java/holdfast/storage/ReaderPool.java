package holdfast.storage;

import holdfast.quota.LifeCycle;
import holdfast.quota.Quota;
import holdfast.storage.sqlite.Threads;
import holdfast.util.ProcessEnd;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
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

  private final ThreadLocal<Optional<Turn>> currentTurn = ThreadLocal.withInitial(Optional::empty);
  private final List<Thread> threads = new ArrayList<>();
  private final long originNanos = System.nanoTime();

  // Guarded by `this`, as are the mutable fields of the nested classes.

  /// The quotas that have reads or turns. The server's own reads have no quota, and share a key.
  private final Map<Optional<Quota>, Share> shares = new HashMap<>();

  /// The next read of each share, apart from those in open turns.
  private final Queue<Job> heads =
      new PriorityQueue<>(Comparator.comparingLong(job -> job.rankNanos));

  /// The reads in open turns. They wait for no debt, because their callers hold memory.
  private final List<Job> continuing = new ArrayList<>();

  private int openTurns;
  private boolean isClosed;

  /// The part of the queue that belongs to one quota.
  private static final class Share {
    final SequencedSet<Job> waiting = new LinkedHashSet<>();
    int openTurns;

    /// The read that is in `heads`, or has come from there and is running.
    Optional<Job> head = Optional.empty();
  }

  /// The reads of one thread between [#beginTurn] and [#endTurn]. The first of them opens the turn.
  private static final class Turn {
    final Optional<Quota> quota = Quota.current();
    final LifeCycle connection;
    final BooleanSupplier isWanted;
    boolean isOpen;

    Turn(LifeCycle connection, BooleanSupplier isWanted) {
      this.connection = connection;
      this.isWanted = isWanted;
    }
  }

  /// One read.
  private static final class Job {
    final Optional<Quota> quota;
    final Optional<Turn> turn;
    final Function<Reads.Connections, ?> work;
    final CompletableFuture<Object> result = new CompletableFuture<>();

    /// The read with the lowest rank goes first. In an open turn, this is the time of arrival.
    long rankNanos;

    long notBeforeNanos;

    Job(Optional<Turn> turn, Function<Reads.Connections, ?> work) {
      this.quota = turn.map(own -> own.quota).orElseGet(Quota::current);
      this.turn = turn;
      this.work = work;
    }

    boolean isWanted() {
      return !result.isDone() && turn.map(own -> own.isWanted.getAsBoolean()).orElse(true);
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
    endTurn();
    currentTurn.set(Optional.of(new Turn(connection, isWanted)));
    return this::endTurn;
  }

  /// Ends the calling thread's turn, if it has one.
  void endTurn() {
    // `isOpen` needs no lock here: other threads set it only while this one waits for a read.
    currentTurn.get().filter(turn -> turn.isOpen).ifPresent(turn -> setOpen(turn, false));
    currentTurn.set(Optional.empty());
  }

  /// Runs `work` on a reader thread and waits for the result. Rethrows any exception of `work`.
  ///
  /// @throws RejectedReadException if the pool is closed, the caller is interrupted, or its turn is
  ///   no longer wanted
  @SuppressWarnings("unchecked") // The result is that of `work`.
  <T> T read(Function<Reads.Connections, T> work) {
    Job job = new Job(currentTurn.get(), work);
    Thread self = Thread.currentThread();
    var _ = job.result.whenComplete((_, _) -> LockSupport.unpark(self));
    add(job);
    LifeCycle connection = job.turn.map(turn -> turn.connection).orElseGet(LifeCycle::new);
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
    job.rankNanos = now();
    if (isClosed || !job.isWanted()) {
      job.cancel();
    } else if (job.turn.filter(turn -> turn.isOpen).isPresent()) {
      continuing.add(job);
      notify();
    } else {
      shares.computeIfAbsent(job.quota, _ -> new Share()).waiting.add(job);
      advance(job.quota);
    }
  }

  private synchronized void withdraw(Job job) {
    job.cancel();
    Optional.ofNullable(shares.get(job.quota)).ifPresent(share -> share.waiting.remove(job));
  }

  /// Moves the quota's next read to `heads` if it may start, or removes a share that is unused.
  private void advance(Optional<Quota> quota) {
    Share share = shares.get(quota);
    if (share.head.isPresent() || share.openTurns == TURNS_PER_QUOTA_MAX) {
      return;
    }
    if (!share.waiting.isEmpty()) {
      Job job = share.waiting.removeFirst();
      job.rankNanos = now() + quota.map(Quota::unpaidNanos).orElse(0L);
      job.notBeforeNanos = now() + quota.map(Quota::throttleNanos).orElse(0L);
      share.head = Optional.of(job);
      heads.add(job);
      notify();
    } else if (share.openTurns == 0) {
      shares.remove(quota);
    }
  }

  private synchronized void setOpen(Turn turn, boolean isOpen) {
    turn.isOpen = isOpen;
    openTurns += isOpen ? 1 : -1;
    shares.get(turn.quota).openTurns += isOpen ? 1 : -1;
    advance(turn.quota);
    if (!heads.isEmpty()) {
      notify();
    }
  }

  /// Waits for the read that goes next. Returns empty once the pool is closed.
  private synchronized Optional<Job> take() throws InterruptedException {
    while (!isClosed) {
      Optional<Job> next = continuing.stream().min(Comparator.comparingLong(this::currentRank));
      // The head with the lowest rank is also the first to be out of debt.
      boolean hasHead = !heads.isEmpty() && openTurns < TURNS_MAX;
      long waitNanos = hasHead ? heads.element().notBeforeNanos - now() : Long.MAX_VALUE;
      if (waitNanos <= 0
          && next.map(job -> heads.element().rankNanos < currentRank(job)).orElse(true)) {
        Job job = heads.remove();
        job.turn.filter(_ -> job.isWanted()).ifPresent(turn -> setOpen(turn, true));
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

  /// Returns the rank of a read in an open turn, which the quota's other turns may have raised.
  private long currentRank(Job job) {
    long unpaidNanos = job.quota.map(Quota::unpaidNanos).orElse(0L);
    return unpaidNanos > 0 ? now() + unpaidNanos : job.rankNanos;
  }

  private synchronized void onEnded(Job job) {
    Share share = shares.get(job.quota);
    if (share != null && share.head.equals(Optional.of(job))) {
      share.head = Optional.empty();
      advance(job.quota);
    }
  }

  private long now() {
    return System.nanoTime() - originNanos;
  }

  // ---- the threads

  private void serve(Reads.Connections reader) {
    try {
      while (take().map(job -> run(job, reader)).isPresent()) {
        // No variable refers to the last result while this thread is idle.
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private Job run(Job job, Reads.Connections reader) {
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
    onEnded(job);
    return job;
  }

  /// Waits for the running reads and rejects the waiting ones. The connections stay open.
  @Override
  public void close() {
    synchronized (this) {
      isClosed = true;
      shares.values().forEach(share -> share.waiting.forEach(Job::cancel));
      heads.forEach(Job::cancel);
      continuing.forEach(Job::cancel);
      notifyAll();
    }
    threads.forEach(Threads::join);
  }
}
