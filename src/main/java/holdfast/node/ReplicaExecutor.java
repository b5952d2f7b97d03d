package holdfast.node;

import holdfast.api.ErrorCode;
import holdfast.api.RequestHeader.AckLevel;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.ChatState;
import holdfast.chat.Command;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.Webhook;
import holdfast.node.host.Host;
import holdfast.node.host.NodeSettings;
import holdfast.node.members.ChangeResult;
import holdfast.node.status.ReplicaHeartbeat;
import holdfast.quota.Quota;
import holdfast.session.ClientConnection;
import holdfast.session.Clients;
import holdfast.session.LocalClient;
import holdfast.session.PendingWrite;
import holdfast.session.RequestGate;
import holdfast.session.SessionRegistry;
import holdfast.session.WriteReply;
import holdfast.storage.Reads;
import holdfast.storage.SqliteStore;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.util.ProcessEnd;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.Peers;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;

/// Runs the replica thread. Other threads can use the objects owned by the replica thread only by
/// queueing tasks here. Each task receives the `ReplicaDriver` and the `SessionRegistry`. Tasks run
/// in the order in which they were queued. Only `call` and `await` block. Thread-safe.
public final class ReplicaExecutor {
  /// Extra time that a caller waits for the replica thread after the caller's own deadline. If the
  /// replica thread has still not responded, it is probably blocked on the disk.
  private static final Duration RESPONSE_GRACE = Duration.ofSeconds(2);

  /// IRC sends each of a message's first 100 lines with a header of about 128 bytes. A message of
  /// many short lines therefore takes as many write slots as a long one.
  private static final int LINE_BYTES = 128;

  private static final int LINES_MAX = 100;

  private final ReplicaDriver driver;
  private final SessionRegistry sessions;
  private final SqliteStore store;
  private final TaskQueue tasks = new TaskQueue();
  private final ReplicaLoop loop;
  private final Thread thread;

  /// Set while a read waits for the store's open transaction to be committed.
  private volatile boolean commitRequested;

  ReplicaExecutor(
      NodeSettings settings, SqliteStore store, Peers peers, Clients clients, Host host) {
    this.store = store;
    this.sessions =
        new SessionRegistry(settings.self(), store, peers, clients, task -> tasks.add(task, 0));
    this.loop = new ReplicaLoop(settings, store, peers, sessions, host, tasks::runUntil);
    this.driver = loop.driver();
    this.thread = ProcessEnd.criticalThread("replica").unstarted(() -> runUntilCorruption(host));
  }

  // ---- tasks

  /// Queues a task for a request, and charges it to the calling thread's quota. Rejects the request
  /// if the server is stopping or the queue is full.
  public void run(BiConsumer<ReplicaDriver, SessionRegistry> task) throws RequestRejectedException {
    Optional<Quota> quota = Quota.current();
    tasks.offer(
        () -> {
          long startNanos = System.nanoTime();
          task.accept(driver, sessions);
          quota.ifPresent(payer -> payer.chargeSince(startNanos));
        },
        0);
  }

  /// Runs a task for a request, and returns its result. If this method throws, the task has not run
  /// and never will.
  public <T> T call(BiFunction<ReplicaDriver, SessionRegistry, T> task)
      throws RequestRejectedException, InterruptedException {
    return tasks.call(Quota.charged(() -> task.apply(driver, sessions)), RESPONSE_GRACE);
  }

  /// Runs a short `query` on the applied state, which it must not change. Unlike `Reads.run`, this
  /// does not commit the open SQL transaction, which is costly between the batches of an import.
  public <T> T lookUp(Function<ChatState, T> query)
      throws RequestRejectedException, InterruptedException {
    return call((_, _) -> query.apply(store.chat()));
  }

  /// Queues a task that must not be lost. The task is accepted even if the queue is full, so the
  /// caller must limit how many tasks it posts, for example to one per connection. Returns false if
  /// the server is stopping.
  public boolean post(BiConsumer<ReplicaDriver, SessionRegistry> task) {
    return tasks.add(() -> task.accept(driver, sessions), 0);
  }

  /// Queues a task for a peer frame or link event, ahead of all client tasks. Blocks while the
  /// peers' queue is full.
  ///
  /// @param bytes the memory that the task holds
  void postFromPeer(Runnable task, int bytes) {
    tasks.addFromPeer(task, bytes);
  }

  /// Waits for a future that the replica thread is expected to complete before the timeout.
  public static <T> T await(CompletableFuture<T> future, Duration timeout)
      throws RequestRejectedException, InterruptedException {
    try {
      return future.get(timeout.plus(RESPONSE_GRACE).toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RequestRejectedException rejected) {
        throw rejected;
      }
      throw new IllegalStateException("a task failed on the replica thread", e.getCause());
    } catch (TimeoutException e) {
      throw timedOut();
    }
  }

  static RequestRejectedException timedOut() {
    return new RequestRejectedException(
        ErrorCode.BUSY, "timed out: this server is overloaded; retry, or use another server");
  }

  // ---- writes

  /// Submits a client's write as soon as the calling thread's quota allows it. `reply` always gets
  /// a result, even if the connection closes or the queue is full.
  ///
  /// @param isRetryable whether the client chose the request_id
  /// @param startNanos when the request started (`System.nanoTime`); `requestTimeout` counts from
  ///   then, without the time spent waiting for the quota
  public void submit(
      ClientConnection connection,
      Command.Write command,
      AckLevel ack,
      boolean isRetryable,
      WriteReply reply,
      long startNanos) {
    RequestKey key = command.request();
    byte[] body = CommandCodec.body(command);
    long elapsedNanos = System.nanoTime() - startNanos;
    int epoch = connection.epoch();
    String text = command instanceof Command.Send send ? send.content().text() : "";
    int bytes = body.length + LINE_BYTES * (int) text.lines().limit(LINES_MAX).count();
    try {
      Quota.Scope slot = connection.awaitWriteSlot(bytes).orElseThrow(this::stalled);
      long arrivedNanos = System.nanoTime() - elapsedNanos;
      Runnable task =
          () -> begin(connection, command, body, ack, isRetryable, reply, slot, arrivedNanos);
      try {
        if (key.login().isPresent() && connection.epoch() != epoch) {
          // The login ended during the wait. Its writes would only fill the log with rejections.
          throw RequestGate.notLoggedIn();
        }
        tasks.offer(task, body.length);
      } catch (RequestRejectedException e) {
        slot.close();
        throw e;
      }
    } catch (RequestRejectedException e) {
      failEarly(connection, Optional.of(key.requestId()).filter(_ -> isRetryable), reply, e);
    }
  }

  /// Submits writes that the replica thread takes in one step, so that they share one fsync and one
  /// message to each backup. Other clients' writes wait for all of them. Unless this method throws,
  /// each reply gets a result.
  ///
  /// @param replies one for each command
  public void submitAll(
      ClientConnection connection, List<Command.Write> commands, List<? extends WriteReply> replies)
      throws RequestRejectedException {
    if (commands.isEmpty()) {
      return;
    }
    List<byte[]> bodies = commands.stream().map(CommandCodec::body).toList();
    int bytes = bodies.stream().mapToInt(body -> body.length).sum();
    Quota.Scope slot = connection.awaitWriteSlot(bytes).orElseThrow(this::stalled);
    long arrivedNanos = System.nanoTime();
    Runnable task =
        () -> {
          for (int i = 0; i < commands.size(); i++) {
            begin(
                connection,
                commands.get(i),
                bodies.get(i),
                AckLevel.MAJORITY,
                false,
                replies.get(i),
                i == commands.size() - 1 ? slot : () -> {},
                arrivedNanos);
          }
        };
    try {
      tasks.offer(task, bytes);
    } catch (RequestRejectedException e) {
      slot.close();
      throw e;
    }
  }

  /// Passes a write to `PendingWrites`, and closes `slot` when it ends. Runs on the replica thread.
  private void begin(
      ClientConnection connection,
      Command.Write command,
      byte[] body,
      AckLevel ack,
      boolean isRetryable,
      WriteReply reply,
      Quota.Scope slot,
      long arrivedNanos) {
    RequestKey key = command.request();
    Optional<LocalClient> client = sessions.find(connection);
    // Like a login, a webhook may have been revoked during the wait.
    if (client.isEmpty() || sessions.isRevokedPost(command)) {
      slot.close();
      reply.failed(
          client.isEmpty()
              ? RequestRejectedException.closed()
              : new RequestRejectedException(ErrorCode.BAD_CREDENTIALS, Webhook.NOT_VALID));
      return;
    }
    client.get().onSubmit(command);
    WriteReply tracked =
        client.get().track(key, reply, isUnapplied -> release(key, slot, reply, isUnapplied));
    driver
        .pendingWrites()
        .submit(
            client.get().writes(),
            new PendingWrite(key, body, ack, isRetryable, tracked, arrivedNanos));
  }

  private RequestRejectedException stalled() {
    return new RequestRejectedException(
        driver.views().current().primary().isEmpty() ? ErrorCode.NO_PRIMARY : ErrorCode.BUSY,
        "this attempt to write was rejected: the cluster has committed nothing for several seconds; retry with the same request_id");
  }

  /// Frees the slot of a write that has ended, and tells `reply`. Both are deferred while the write
  /// may still be applied.
  private void release(RequestKey key, Quota.Scope slot, WriteReply reply, boolean isUnapplied) {
    Quota.Scope release =
        () -> {
          slot.close();
          reply.released();
        };
    if (isUnapplied && driver.pendingWrites().duplicates().findEarlier(key).isEmpty()) {
      sessions.unappliedWrites().hold(key, release);
    } else {
      release.close();
    }
  }

  /// Fails a write that was never submitted. The failure is queued as a task, so that it stays in
  /// order with the connection's other writes. The task is accepted even if the queue is full,
  /// which is safe because each connection can have only a limited number of open requests.
  public void failEarly(
      ClientConnection connection,
      Optional<String> requestId,
      WriteReply reply,
      RequestRejectedException rejection) {
    boolean isQueued =
        post((_, _) ->
            sessions
                .find(connection)
                .ifPresentOrElse(
                    client ->
                        driver
                            .pendingWrites()
                            .failEarly(client.writes(), requestId, reply, rejection),
                    () -> reply.failed(rejection)));
    if (!isQueued) {
      reply.failed(RequestRejectedException.shuttingDown());
    }
  }

  /// Passes the stored outcome to `reply` if the request `key` is a duplicate. Returns false if it
  /// is not.
  public boolean respondIfDuplicate(ClientConnection connection, RequestKey key, WriteReply reply)
      throws RequestRejectedException, InterruptedException {
    return call((_, _) ->
        driver
            .pendingWrites()
            .duplicates()
            .respond(
                key,
                sessions
                    .find(connection)
                    .map(client -> client.track(key, reply, _ -> {}))
                    .orElse(reply)));
  }

  /// Releases everything that the replica thread holds for a connection that has started to close.
  public void onClosing(ClientConnection connection) {
    post((_, _) ->
        sessions
            .remove(connection)
            .ifPresent(client -> driver.pendingWrites().drop(client.writes())));
  }

  /// Proposes a command on behalf of this server, with no guarantee of delivery. Does nothing if
  /// any member runs a release that is too old to read the command.
  public void propose(Command command) {
    byte[] body = CommandCodec.body(command);
    tasks.tryOffer(() -> driver.requests().proposeIfReadable(body), body.length);
  }

  /// Requests a change to the cluster. The future completes within
  /// `MembershipManager.CHANGE_TIMEOUT_NANOS`, or never if the server stops.
  public CompletableFuture<ChangeResult> change(
      BiConsumer<ReplicaDriver, CompletableFuture<ChangeResult>> request) {
    CompletableFuture<ChangeResult> result = new CompletableFuture<>();
    try {
      run((_, _) -> request.accept(driver, result));
    } catch (RequestRejectedException e) {
      result.complete(new ChangeResult.Rejected(e.getMessage()));
    }
    return result;
  }

  // ---- the thread

  ReplicaLoop loop() {
    return loop;
  }

  void start() {
    thread.start();
  }

  /// Stops accepting tasks, and waits for the thread to exit. Returns false if it is still running.
  /// The wait is uninterruptible, because the caller then closes resources that the thread uses.
  boolean stop(Duration timeout) {
    tasks.close();
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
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

  /// Runs the event loop. If the loop fails because of a corrupt file that can be discarded,
  /// restarts the server without that file.
  private void runUntilCorruption(Host host) {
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

  /// Alternates between waiting for a task or timer and running a pass, until the queue is closed.
  private void runLoop(Reads reads) {
    sessions.bindToCurrentThread();
    reads.onWaiting(() -> {
      commitRequested = true;
      tasks.wakeUp();
    });
    ReplicaHeartbeat heartbeat = driver.views().heartbeat();
    while (tasks.isOpen()) {
      heartbeat.passed();
      if (!commitRequested) {
        long idleNanos = loop.idleNanos();
        if (idleNanos > 0) {
          tasks.await(idleNanos);
        }
      }
      if (commitRequested) {
        commitRequested = false;
        loop.commitStore();
      }
      loop.pass();
    }
    // Commit the SQL transaction one last time, because reads that arrived after the last pass may
    // be waiting for it.
    loop.commitStore();
    // End the remaining requests, so that their threads exit.
    tasks.runRemaining();
    driver.pendingWrites().failAll(RequestRejectedException.shuttingDown());
  }
}
