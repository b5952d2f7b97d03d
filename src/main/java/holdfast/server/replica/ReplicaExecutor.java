package holdfast.server.replica;

import holdfast.api.ErrorCode;
import holdfast.api.EventCursor;
import holdfast.chat.ChatMachine;
import holdfast.chat.Command;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.RequestKey;
import holdfast.replication.Event;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.server.cluster.ChangeResult;
import holdfast.server.session.ClientConnection;
import holdfast.server.session.Login;
import holdfast.server.session.PendingWrite;
import holdfast.server.session.PresenceNotifier;
import holdfast.server.session.RequestRefused;
import holdfast.server.session.SessionRegistry;
import holdfast.server.session.WriteReply;
import holdfast.server.session.WriteSession;
import holdfast.storage.snapshot.UnreplayableWrite;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.PeerFrame;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Runs tasks on the replica thread for other threads. Some methods block the calling (virtual)
/// thread until the result is there. Thread-safe, except for methods marked otherwise.
public final class ReplicaExecutor {
  /// Additional time for the replica thread to respond after a wait's own deadline. A thread that
  /// is later than that is blocked by its disk.
  static final Duration RESPONSE_MAX = Duration.ofSeconds(2);

  private final ReplicaTaskQueue tasks;
  private final ReplicaDriver driver;
  private final SessionRegistry sessionRegistry;

  public ReplicaExecutor(
      ReplicaTaskQueue tasks, ReplicaDriver driver, SessionRegistry sessionRegistry) {
    this.sessionRegistry = sessionRegistry;
    this.tasks = tasks;
    this.driver = driver;
  }

  // ---- writes

  public void submit(WriteSession session, PendingWrite write) {
    if (!tasks.offer(() -> driver.pendingWrites().submit(session, write), write.body.length)) {
      write.reply.failed(RequestRefused.shuttingDown());
    }
  }

  /// Submits a command of this server itself, which may be lost. Does nothing if a member cannot
  /// read it.
  public void propose(Command command) {
    byte[] body = CommandCodec.body(command);
    tasks.offer(() -> {
      if (driver.members().versions().refusal(body).isEmpty()) {
        driver.proposeOwn(body);
      }
    });
  }

  /// Fails a write that could not be turned into a command, in its place among the connection's
  /// writes.
  public void failEarly(
      WriteSession session, Optional<String> requestId, WriteReply reply, RequestRefused refusal) {
    if (!tasks.offer(() -> driver.pendingWrites().failEarly(session, requestId, reply, refusal))) {
      reply.failed(RequestRefused.shuttingDown());
    }
  }

  /// The remembered result of a request, as of the last applied command.
  public Optional<ChatMachine.Remembered> remembered(RequestKey key)
      throws RequestRefused, InterruptedException {
    return call(() -> driver.pendingWrites().repeats().remembered(key));
  }

  /// Answers a repeat with its first outcome. Returns false if the request is not known to be one.
  public boolean answerRepeat(RequestKey key, WriteReply reply)
      throws RequestRefused, InterruptedException {
    return call(() -> driver.pendingWrites().repeats().answer(key, reply));
  }

  /// The refusal of a request that may have been applied and forgotten.
  public Optional<RequestRefused> forgotten(RequestKey key)
      throws RequestRefused, InterruptedException {
    return call(() -> driver.pendingWrites().repeats().forgotten(key));
  }

  /// Whether no write of this server's clients waits for its outcome.
  public boolean isAnswered() throws RequestRefused, InterruptedException {
    return call(() -> driver.pendingWrites().isEmpty());
  }

  // ---- sessions

  /// Logs a connection in, as `SessionRegistry.logIn` does.
  public boolean logIn(
      ClientConnection connection, Login login, EventCursor.Position position, Runnable ok)
      throws RequestRefused, InterruptedException {
    return call(() -> sessionRegistry.logIn(connection, login, position, ok));
  }

  /// Waits until the session of a connection's login is in the replicated state, where it can be
  /// ended. LOGIN does not wait for that.
  public void awaitLogged(ClientConnection connection, Login login)
      throws RequestRefused, InterruptedException {
    await(call(() -> sessionRegistry.whenLogged(connection, login)), RESPONSE_MAX);
  }

  /// Ends the login of `connection`, then runs `ok` on the replica thread.
  public void logOut(ClientConnection connection, Runnable ok)
      throws RequestRefused, InterruptedException {
    call(() -> {
      sessionRegistry.logOut(connection);
      ok.run();
      return true;
    });
  }

  /// Replica thread: ends the login of `connection`.
  public void logOut(ClientConnection connection) {
    sessionRegistry.logOut(connection);
  }

  /// Logs out a closed connection and drops its writes that no server has logged yet.
  public void onClosed(ClientConnection connection) {
    tasks.offer(() -> {
      sessionRegistry.logOut(connection);
      driver.pendingWrites().drop(connection.session());
    });
  }

  /// Tells the others of `conversation` that the connection's account is typing, then runs `ok` on
  /// the replica thread.
  public void typing(ClientConnection connection, ConversationId conversation, Runnable ok)
      throws RequestRefused {
    boolean isQueued =
        tasks.offer(() -> {
          sessionRegistry.typingNotifier().onRequest(connection, conversation);
          ok.run();
        });
    if (!isQueued) {
      throw RequestRefused.shuttingDown();
    }
  }

  /// Runs `task` on the replica thread, after the events of everything that was answered before.
  public void afterEvents(Runnable task) throws RequestRefused {
    if (!tasks.offer(task)) {
      throw RequestRefused.shuttingDown();
    }
  }

  /// See `SessionRegistry.caughtUp`.
  public void caughtUp(ClientConnection connection, int epoch, EventCursor.Position position) {
    tasks.offer(() -> sessionRegistry.caughtUp(connection, epoch, position));
  }

  /// See `SessionRegistry.pushPresence`.
  public void pushPresence(List<PresenceNotifier.Notification> found) {
    tasks.offer(() -> sessionRegistry.pushPresence(found));
  }

  // ---- operators

  /// Transfers the primary role to `target`, or else to the most up-to-date voter. Returns false if
  /// the server is stopping.
  public boolean transferRole(Optional<ServerId> target) {
    return tasks.offer(() -> driver.add(new Event.TakeOverRequested(target)));
  }

  /// Whether this server is primary and `server` is in sync with it.
  public boolean isInSync(ServerId server) throws RequestRefused, InterruptedException {
    return call(() -> driver.isInSync(server));
  }

  public long appliedIndex() throws RequestRefused, InterruptedException {
    return call(driver::appliedIndex);
  }

  /// The running digest at an index, if it is remembered.
  public Optional<byte[]> digestAt(long index) throws RequestRefused, InterruptedException {
    return call(() -> driver.digestAt(index));
  }

  /// Submits a membership change to the current primary. Completes within
  /// `MembershipManager.CHANGE_NANOS_MAX`, or never if the server stops.
  public CompletableFuture<ChangeResult> change(MemberChange change) {
    return ask(result -> driver.members().request(change, result));
  }

  /// Founds a cluster by order of an operator. Completes like `change`.
  public CompletableFuture<ChangeResult> foundCluster() {
    return ask(driver.founding::order);
  }

  private CompletableFuture<ChangeResult> ask(Consumer<CompletableFuture<ChangeResult>> request) {
    CompletableFuture<ChangeResult> result = new CompletableFuture<>();
    if (!tasks.offer(() -> request.accept(result))) {
      result.complete(new ChangeResult.Refused("this server is stopping; use another server"));
    }
    return result;
  }

  /// Lets this server continue alone at an operator's request.
  public CompletableFuture<ChangeResult> survive() throws RequestRefused {
    CompletableFuture<ChangeResult> result = new CompletableFuture<>();
    if (!tasks.offer(() -> driver.takeover().survive(result))) {
      throw RequestRefused.shuttingDown();
    }
    return result;
  }

  /// Deletes the unreplayable writes up to `position`.
  public void forgetUnreplayable(long position) throws RequestRefused, InterruptedException {
    CompletableFuture<Void> done = new CompletableFuture<>();
    if (!tasks.offer(() -> driver.rescue().forget(position, done))) {
      throw RequestRefused.shuttingDown();
    }
    await(done, RESPONSE_MAX);
  }

  /// Writes that could not be logged again, with the counts of all.
  public record Unreplayables(PeerFrame.Rescue counts, List<UnreplayableWrite> writes) {}

  /// The first `count` unreplayable writes after `position`.
  public Unreplayables unreplayables(long position, int count)
      throws RequestRefused, InterruptedException {
    return call(() ->
        new Unreplayables(driver.rescue().counts(), driver.rescue().unreplayable(position, count)));
  }

  private <T> T call(Supplier<T> work) throws RequestRefused, InterruptedException {
    CompletableFuture<T> result = new CompletableFuture<>();
    if (!tasks.offer(() -> result.complete(work.get()))) {
      throw RequestRefused.shuttingDown();
    }
    return await(result, RESPONSE_MAX);
  }

  /// Waits for a result of the replica thread.
  static <T> T await(CompletableFuture<T> future, Duration within)
      throws RequestRefused, InterruptedException {
    try {
      return future.get(within.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RequestRefused refused) {
        throw refused;
      }
      throw new IllegalStateException("task of the replica thread failed", e.getCause());
    } catch (TimeoutException e) {
      throw new RequestRefused(
          ErrorCode.BUSY,
          "timed out: this server is overloaded; repeat the request, or use another server");
    }
  }
}
