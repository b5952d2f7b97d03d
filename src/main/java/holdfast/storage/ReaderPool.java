package holdfast.storage;

import holdfast.quota.Quota;
import holdfast.storage.sqlite.Threads;
import holdfast.util.ProcessEnd;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// A small pool of platform threads for database reads, with a bounded queue. Virtual threads must
/// not read directly, because native calls would pin their carrier threads. A read is charged to
/// its caller's `Quota`, and overtakes the reads of callers that have used more of theirs.
final class ReaderPool implements AutoCloseable {
  static final int THREADS = 2;

  /// How much later a read is ranked if its caller has used up its quota.
  private static final long HANDICAP_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

  private final BlockingQueue<Job<?>> queue =
      new PriorityBlockingQueue<>(THREADS, Comparator.comparingLong(Job::rank));
  private final int waitingMax;
  private final long originNanos = System.nanoTime();
  private final List<Thread> threads = new ArrayList<>();
  private volatile boolean closing;

  /// @param rank the job with the lowest rank runs first
  private record Job<T>(
      Function<Reads.Connections, T> work,
      Optional<Quota> quota,
      long rank,
      CompletableFuture<T> result) {
    void run(Reads.Connections reader) {
      long startNanos = System.nanoTime();
      try {
        result.complete(work.apply(reader));
      } catch (RuntimeException | Error e) {
        result.completeExceptionally(e);
      }
      quota.ifPresent(payer -> payer.chargeSince(startNanos));
    }
  }

  ReaderPool(List<Reads.Connections> readers, int waitingMax) {
    this.waitingMax = waitingMax;
    for (int i = 0; i < readers.size(); i++) {
      Reads.Connections reader = readers.get(i);
      threads.add(
          ProcessEnd.criticalThread("reader-" + (i + 1)).daemon().start(() -> serve(reader)));
    }
  }

  private void serve(Reads.Connections reader) {
    try {
      while (!closing) {
        queue.take().run(reader);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Runs `work` on a reader thread and waits for the result. Rethrows any exception of `work`.
  ///
  /// @throws RejectedReadException if the queue is full, the pool is closing, or the caller is
  ///   interrupted
  <T> T read(Function<Reads.Connections, T> work) {
    Optional<Quota> quota = Quota.current();
    long handicapNanos = (long) (HANDICAP_NANOS_MAX * quota.map(Quota::usage).orElse(0.0));
    Job<T> job =
        new Job<>(
            work,
            quota,
            System.nanoTime() - originNanos + handicapNanos,
            new CompletableFuture<>());
    if (closing || !offer(job)) {
      throw new RejectedReadException(
          closing ? "the store is closing" : "too many reads are waiting; try again", false);
    }
    if (closing) {
      // Reject the waiting jobs again, because this job may have been queued after `close` emptied
      // the queue.
      rejectWaiting();
    }
    try {
      return job.result().get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new RejectedReadException("interrupted while waiting for a read", false);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      // Only runtime exceptions and errors are stored.
      throw (RuntimeException) e.getCause();
    }
  }

  private synchronized boolean offer(Job<?> job) {
    return queue.size() < waitingMax && queue.offer(job);
  }

  private void rejectWaiting() {
    List<Job<?>> waiting = new ArrayList<>();
    queue.drainTo(waiting);
    for (Job<?> job : waiting) {
      job.result().completeExceptionally(new RejectedReadException("the store is closing", false));
    }
  }

  /// Waits for the running reads and rejects the waiting ones. The connections stay open.
  @Override
  public void close() {
    closing = true;
    threads.forEach(Thread::interrupt);
    threads.forEach(Threads::join);
    rejectWaiting();
  }
}
