package holdfast.gateway.http;

import holdfast.transport.budget.FairQueue;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;

/// Gives connections turns on a few platform threads, round-robin by client address. In one turn, a
/// connection decrypts and parses the result of one read. Jetty's own queue is first-come,
/// first-served, so during a flood each step of a legitimate request would wait behind all of the
/// attacker's connections. Thread-safe.
final class ReadScheduler implements AutoCloseable {
  /// While established connections are waiting, only one turn in every `TURNS_PER_NEW_CONNECTION`
  /// goes to a new connection. During a burst, most new connections therefore wait for their first
  /// turn. That is cheap, because they have not yet allocated memory for TLS and HTTP.
  private static final int TURNS_PER_NEW_CONNECTION = 8;

  /// The number of tasks between two calls of `backPressure`.
  private static final int TASKS_PER_BATCH = 16;

  private final int threadsMax;
  private final Runnable backPressure;
  private final ExecutorService threads;
  private final AtomicLong tasks = new AtomicLong();

  // Guarded by `this`. A connection has at most one queued turn, and at most one queued
  // eviction.
  private final Queue<Runnable> evictions = new ArrayDeque<>();
  private final FairQueue<Runnable> firstTurns = new FairQueue<>(Integer.MAX_VALUE);
  private final FairQueue<Runnable> laterTurns = new FairQueue<>(Integer.MAX_VALUE);
  private long turns;
  private int busyThreads;

  /// @param backPressure is called after every `TASKS_PER_BATCH` tasks. The tasks pass work to
  ///   other threads, and `backPressure` blocks until those threads have caught up.
  ReadScheduler(String threadName, int threadsMax, Runnable backPressure) {
    this.backPressure = backPressure;
    this.threadsMax = threadsMax;
    threads =
        Executors.newCachedThreadPool(Thread.ofPlatform().name(threadName).daemon().factory());
  }

  /// Queues a connection's turn, which must not block or throw.
  ///
  /// @param origin the client's address; see `Origin`
  synchronized void submit(String origin, Runnable turn, boolean isFirst) {
    (isFirst ? firstTurns : laterTurns).add(origin, turn);
    startThread();
  }

  /// Removes the turn of a closed connection, so that its memory is freed.
  synchronized void cancel(String origin, Runnable turn) {
    firstTurns.remove(origin, turn);
    laterTurns.remove(origin, turn);
  }

  /// Queues the closing of an evicted connection. It runs before any waiting turn, because the
  /// budget has already given the connection's memory to other connections. `close` must not block
  /// or throw.
  synchronized void evict(Runnable close) {
    evictions.add(close);
    startThread();
  }

  private void startThread() {
    if (busyThreads < threadsMax && !threads.isShutdown()) {
      busyThreads++;
      threads.execute(this::runAll);
    }
  }

  private void runAll() {
    for (Optional<Runnable> task = next(); task.isPresent(); task = next()) {
      task.get().run();
      if (tasks.incrementAndGet() % TASKS_PER_BATCH == 0) {
        backPressure.run();
      }
    }
  }

  /// Takes the next task. If there is none, the calling thread no longer counts as busy.
  private synchronized Optional<Runnable> next() {
    if (!evictions.isEmpty()) {
      return Optional.of(evictions.remove());
    }
    Optional<Runnable> turn =
        ++turns % TURNS_PER_NEW_CONNECTION == 0
            ? firstTurns.poll().or(laterTurns::poll)
            : laterTurns.poll().or(firstTurns::poll);
    if (turn.isEmpty()) {
      busyThreads--;
    }
    return turn;
  }

  @Override
  public synchronized void close() {
    threads.shutdown();
  }
}
