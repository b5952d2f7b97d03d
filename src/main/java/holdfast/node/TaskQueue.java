package holdfast.node;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/// The input of the replica thread: tasks from other threads, in two queues. Those from other
/// servers run first, so that a primary sees its heartbeats answered under any client load. A full
/// queue refuses a client's task, and makes a link's thread wait.
final class TaskQueue {
  /// Capacity of the clients' queue in tasks.
  static final int QUEUE_MAX = 65_536;

  /// Capacity of the clients' queue in bytes of commands.
  static final int BYTES_MAX = 16 << 20;

  /// Capacity of the peers' queue in bytes of frames.
  static final int PEER_BYTES_MAX = 4 << 20;

  /// The memory of a task besides its frame.
  private static final int TASK_BYTES = 128;

  /// Tasks run from each queue per call.
  static final int BATCH_MAX = 4_096;

  /// Interval at which a waiting `addFromPeer` checks whether the queue is closed.
  private static final long PEER_WAIT_MS = 100;

  private final Queue<Queued> fromPeers = new ConcurrentLinkedQueue<>();
  private final Semaphore peerBytes = new Semaphore(PEER_BYTES_MAX, true);
  private final Queue<Queued> fromClients = new ConcurrentLinkedQueue<>();

  /// The content of `fromClients`. Concurrent callers may exceed a limit by one task each.
  private final AtomicLong queuedTasks = new AtomicLong();

  private final AtomicLong queuedBytes = new AtomicLong();

  /// Has a permit if `await` must not wait.
  private final Semaphore signal = new Semaphore(0);

  private volatile boolean closed;

  private record Queued(Runnable task, int bytes) {}

  /// Queues a client's task that holds `bytes` of memory, even if the queue is full. Returns false
  /// if it is closed.
  boolean add(Runnable task, int bytes) {
    if (closed) {
      return false;
    }
    queuedTasks.incrementAndGet();
    queuedBytes.addAndGet(bytes);
    fromClients.add(new Queued(task, bytes));
    wakeUp();
    return true;
  }

  /// Like `add`, but also returns false if the queue is full.
  boolean tryOffer(Runnable task, int bytes) {
    return queuedTasks.get() < QUEUE_MAX && queuedBytes.get() < BYTES_MAX && add(task, bytes);
  }

  /// Like `tryOffer`, but throws the refusal for a client.
  void offer(Runnable task, int bytes) throws RequestRejectedException {
    if (!tryOffer(task, bytes)) {
      throw closed
          ? RequestRejectedException.shuttingDown()
          : new RequestRejectedException(
              ErrorCode.BUSY,
              "not done: this server is overloaded; repeat the request, or use another server");
    }
  }

  /// Runs `task` and returns its result. Withdraws it if it has not begun `within` the given time.
  /// One that has begun is awaited: it may have answered its request.
  <T> T call(Supplier<T> task, Duration within)
      throws RequestRejectedException, InterruptedException {
    AtomicBoolean claimed = new AtomicBoolean();
    CompletableFuture<T> result = new CompletableFuture<>();
    offer(
        () -> {
          if (claimed.compareAndSet(false, true)) {
            result.complete(task.get());
          }
        },
        0);
    try {
      return result.get(within.toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException | ExecutionException e) {
      if (claimed.compareAndSet(false, true)) {
        throw ReplicaExecutor.timedOut();
      }
    } catch (InterruptedException e) {
      if (claimed.compareAndSet(false, true)) {
        throw e;
      }
      Thread.currentThread().interrupt();
    }
    return result.join();
  }

  /// Queues a task from a link to another server, which holds `bytes` of memory. Waits while the
  /// queue is full.
  void addFromPeer(Runnable task, int bytes) {
    int permits = Math.min(TASK_BYTES + bytes, PEER_BYTES_MAX);
    try {
      while (!closed) {
        if (peerBytes.tryAcquire(permits, PEER_WAIT_MS, TimeUnit.MILLISECONDS)) {
          fromPeers.add(new Queued(task, permits));
          wakeUp();
          return;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Whether tasks are still accepted.
  boolean isOpen() {
    return !closed;
  }

  /// Closes the queue and wakes its waiting thread.
  void close() {
    closed = true;
    wakeUp();
  }

  /// Ends an `await`, or the next one unless `runUntil` comes first.
  void wakeUp() {
    if (signal.availablePermits() == 0) {
      signal.release();
    }
  }

  /// Replica thread: waits for a task, at most `nanos`. An interrupt closes the queue.
  void await(long nanos) {
    try {
      if (fromPeers.isEmpty() && fromClients.isEmpty()) {
        boolean _ = signal.tryAcquire(nanos, TimeUnit.NANOSECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (Thread.currentThread().isInterrupted()) {
      close();
    }
  }

  /// Replica thread: runs queued tasks, those from peers first. Starts none after `deadlineNanos`
  /// (System.nanoTime).
  void runUntil(long deadlineNanos) {
    signal.drainPermits();
    for (int i = 0;
        i < BATCH_MAX && !fromPeers.isEmpty() && System.nanoTime() - deadlineNanos < 0;
        i++) {
      Queued next = fromPeers.remove();
      peerBytes.release(next.bytes);
      next.task.run();
    }
    for (int i = 0;
        i < BATCH_MAX && !fromClients.isEmpty() && System.nanoTime() - deadlineNanos < 0;
        i++) {
      Queued next = fromClients.remove();
      queuedTasks.decrementAndGet();
      queuedBytes.addAndGet(-next.bytes);
      next.task.run();
    }
  }
}
