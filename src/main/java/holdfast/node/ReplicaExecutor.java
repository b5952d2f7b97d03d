package holdfast.node;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.Command;
import holdfast.node.host.Host;
import holdfast.node.host.NodeSettings;
import holdfast.node.members.ChangeResult;
import holdfast.node.status.ReplicaHeartbeat;
import holdfast.session.ClientConnection;
import holdfast.session.Clients;
import holdfast.session.PendingWrite;
import holdfast.session.SessionRegistry;
import holdfast.session.WriteReply;
import holdfast.session.WriteSession;
import holdfast.storage.Reads;
import holdfast.storage.SqliteStore;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.util.ProcessEnd;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.Peers;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;

/// The replica thread, and the only way for other threads to reach what it owns: the
/// `ReplicaDriver` and the `SessionRegistry`. A task is given both. Tasks run in the order in which
/// they were queued. Only `call` and `await` block. Thread-safe.
public final class ReplicaExecutor {
  /// Additional time for the replica thread to respond after a wait's own deadline. A thread that
  /// is later than that is blocked by its disk.
  private static final Duration RESPONSE_MAX = Duration.ofSeconds(2);

  private final ReplicaDriver driver;
  private final SessionRegistry sessions;
  private final TaskQueue tasks = new TaskQueue();
  private final ReplicaLoop loop;
  private final Thread thread;

  /// A read waits for the store's open transaction to be committed.
  private volatile boolean commitRequested;

  ReplicaExecutor(
      NodeSettings settings, SqliteStore store, Peers peers, Clients clients, Host host) {
    this.sessions =
        new SessionRegistry(settings.self(), store, peers, clients, task -> tasks.add(task, 0));
    this.loop = new ReplicaLoop(settings, store, peers, sessions, host, tasks::runUntil);
    this.driver = loop.driver();
    this.thread = ProcessEnd.criticalThread("replica").unstarted(() -> runUntilDamage(store, host));
  }

  // ---- tasks

  /// Queues the task of a request. Refuses if the server is stopping or the queue is full.
  public void run(BiConsumer<ReplicaDriver, SessionRegistry> task) throws RequestRejectedException {
    tasks.offer(() -> task.accept(driver, sessions), 0);
  }

  /// Runs the task of a request and returns its result. If this throws, the task has not run and
  /// never will.
  public <T> T call(BiFunction<ReplicaDriver, SessionRegistry, T> task)
      throws RequestRejectedException, InterruptedException {
    return tasks.call(() -> task.apply(driver, sessions), RESPONSE_MAX);
  }

  /// Queues a task that must not be lost, even if the queue is full. The caller bounds the number
  /// of such tasks, for example to one per connection. Returns false if the server is stopping.
  public boolean post(BiConsumer<ReplicaDriver, SessionRegistry> task) {
    return tasks.add(() -> task.accept(driver, sessions), 0);
  }

  /// Queues a frame or a link's event, ahead of all other tasks. Waits while too many are queued.
  ///
  /// @param bytes the memory that the task holds
  void postFromPeer(Runnable task, int bytes) {
    tasks.addFromPeer(task, bytes);
  }

  /// Waits for a result that the replica thread provides `within` the given time.
  public static <T> T await(CompletableFuture<T> future, Duration within)
      throws RequestRejectedException, InterruptedException {
    try {
      return future.get(within.plus(RESPONSE_MAX).toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RequestRejectedException refused) {
        throw refused;
      }
      throw new IllegalStateException("task of the replica thread failed", e.getCause());
    } catch (TimeoutException e) {
      throw timedOut();
    }
  }

  static RequestRejectedException timedOut() {
    return new RequestRejectedException(
        ErrorCode.BUSY,
        "timed out: this server is overloaded; repeat the request, or use another server");
  }

  // ---- writes

  /// Submits a client's write, or fails it if the queue is full.
  public void submit(WriteSession session, PendingWrite write) {
    try {
      tasks.offer(() -> driver.pendingWrites().submit(session, write), write.body.length);
    } catch (RequestRejectedException e) {
      failEarly(session, write.retryableId(), write.reply, e);
    }
  }

  /// Fails a write that was not submitted, in its place among the connection's writes. The
  /// connection's request window bounds the number of these tasks.
  public void failEarly(
      WriteSession session,
      Optional<String> requestId,
      WriteReply reply,
      RequestRejectedException refusal) {
    if (!post((_, _) -> driver.pendingWrites().failEarly(session, requestId, reply, refusal))) {
      reply.failed(RequestRejectedException.shuttingDown());
    }
  }

  /// Submits a command of this server itself, which may be lost. Does nothing if a member cannot
  /// read it.
  public void propose(Command command) {
    byte[] body = CommandCodec.body(command);
    tasks.tryOffer(() -> driver.requests().proposeIfReadable(body), body.length);
  }

  /// Requests a change of the cluster. Completes within `MembershipManager.CHANGE_NANOS_MAX`, or
  /// never if the server stops.
  public CompletableFuture<ChangeResult> change(
      BiConsumer<ReplicaDriver, CompletableFuture<ChangeResult>> request) {
    CompletableFuture<ChangeResult> result = new CompletableFuture<>();
    try {
      run((_, _) -> request.accept(driver, result));
    } catch (RequestRejectedException e) {
      result.complete(new ChangeResult.Refused(e.getMessage()));
    }
    return result;
  }

  /// Replica thread: ends the login of `connection`.
  public void logOut(ClientConnection connection) {
    sessions.logOut(connection);
  }

  // ---- the thread

  ReplicaLoop loop() {
    return loop;
  }

  void start() {
    thread.start();
  }

  /// Accepts no more tasks, and waits for the thread to end. Returns false if it still runs. An
  /// interrupt does not end the wait, because the caller then closes what the thread uses.
  boolean stop(Duration within) {
    tasks.close();
    long deadlineNanos = System.nanoTime() + within.toNanos();
    boolean interrupted = false;
    while (thread.isAlive() && deadlineNanos - System.nanoTime() > 0) {
      try {
        thread.join(Duration.ofNanos(deadlineNanos - System.nanoTime()));
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    return !thread.isAlive();
  }

  /// Restarts the server if a damaged file can be discarded, and the next start can do without it.
  private void runUntilDamage(SqliteStore store, Host host) {
    try {
      runLoop(store.reads());
    } catch (RuntimeException e) {
      boolean isDiscarded = e instanceof DiskFailedException failed && store.discardCorrupt(failed);
      if (!isDiscarded && !store.discardSuspected(e)) {
        throw e;
      }
      tasks.close();
      loop.abandon();
      host.restart();
    }
  }

  /// Waits for tasks or the next tick, then makes a pass.
  private void runLoop(Reads reads) {
    sessions.bindToCurrentThread();
    reads.onWaiting(this::onReadWaiting);
    ReplicaHeartbeat heartbeat = driver.views().heartbeat();
    while (tasks.isOpen()) {
      heartbeat.passed();
      if (!commitRequested) {
        long rest = loop.restNanos();
        if (rest > 0) {
          tasks.await(rest);
        }
      }
      if (commitRequested) {
        commitRequested = false;
        loop.commitStore();
      }
      loop.pass();
    }
    // Reads that arrived after the last pass may wait for it.
    loop.commitStore();
  }

  private void onReadWaiting() {
    // The replica thread itself reads: it must commit now.
    if (Thread.currentThread().equals(thread)) {
      loop.commitStore();
    } else {
      commitRequested = true;
      tasks.wakeUp();
    }
  }
}
