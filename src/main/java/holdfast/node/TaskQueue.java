package holdfast.node;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRefused;
import holdfast.transport.PeerInbox;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/// The input of the replica thread: frames from other servers, which it reads from the sockets
/// itself, and tasks from other threads in two queues. Input from servers is processed first, so
/// that a primary sees its heartbeats answered under any client load. Queuing a client's task never
/// blocks: the caller may be an I/O thread, which serves many connections.
final class TaskQueue {
  /// Capacity of each queue in tasks.
  static final int QUEUE_MAX = 65_536;

  /// Capacity of the clients' queue in bytes of commands.
  static final int BYTES_MAX = 16 << 20;

  /// Tasks run from each queue per call.
  static final int BATCH_MAX = 4_096;

  /// Interval at which a waiting `addFromPeer` checks whether the queue is closed.
  private static final long PEER_WAIT_MS = 100;

  private final BlockingQueue<Runnable> fromPeers = new ArrayBlockingQueue<>(QUEUE_MAX);
  private final Queue<Queued> fromClients = new ConcurrentLinkedQueue<>();

  /// The content of `fromClients`. Concurrent callers may exceed a limit by one task each.
  private final AtomicLong queuedTasks = new AtomicLong();

  private final AtomicLong queuedBytes = new AtomicLong();
  private final PeerInbox inbox;
  private volatile boolean closed;

  private record Queued(Runnable task, int bytes) {}

  TaskQueue(PeerInbox inbox) {
    this.inbox = inbox;
  }

  /// Queues a client's task that holds `bytes` of memory, even if the queue is full. Returns false
  /// if it is closed.
  boolean add(Runnable task, int bytes) {
    if (closed) {
      return false;
    }
    queuedTasks.incrementAndGet();
    queuedBytes.addAndGet(bytes);
    fromClients.add(new Queued(task, bytes));
    inbox.wakeUp();
    return true;
  }

  /// Like `add`, but also returns false if the queue is full.
  boolean tryOffer(Runnable task, int bytes) {
    return queuedTasks.get() < QUEUE_MAX && queuedBytes.get() < BYTES_MAX && add(task, bytes);
  }

  /// Like `tryOffer`, but throws the refusal for a client.
  void offer(Runnable task, int bytes) throws RequestRefused {
    if (!tryOffer(task, bytes)) {
      throw closed
          ? RequestRefused.shuttingDown()
          : new RequestRefused(
              ErrorCode.BUSY,
              "not done: this server is overloaded; repeat the request, or use another server");
    }
  }

  /// Runs `task` and returns its result. Withdraws it if it has not begun `within` the given time.
  /// One that has begun is awaited: it may have answered its request.
  <T> T call(Supplier<T> task, Duration within) throws RequestRefused, InterruptedException {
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

  /// Queues a task about a link to another server. The link's thread waits while the queue is full.
  void addFromPeer(Runnable task) {
    try {
      while (!closed) {
        if (fromPeers.offer(task, PEER_WAIT_MS, TimeUnit.MILLISECONDS)) {
          inbox.wakeUp();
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
    inbox.wakeUp();
  }

  /// Replica thread: waits for a frame or a task, at most `nanos`. An interrupt closes the queue.
  void await(long nanos) {
    if (fromPeers.isEmpty() && fromClients.isEmpty()) {
      inbox.await(nanos);
    }
    if (Thread.currentThread().isInterrupted()) {
      close();
    }
  }

  /// Replica thread: processes arrived frames, then runs queued tasks, those about links first.
  /// Starts none after `deadlineNanos` (System.nanoTime).
  void runUntil(long deadlineNanos) {
    inbox.receive();
    for (int i = 0;
        i < BATCH_MAX && !fromPeers.isEmpty() && System.nanoTime() - deadlineNanos < 0;
        i++) {
      fromPeers.remove().run();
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
