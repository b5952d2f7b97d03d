package holdfast.console;

import static holdfast.api.RequestHeader.PLAIN;

import holdfast.api.ClientRequest;
import holdfast.api.InvalidRequestException;
import holdfast.api.OkPayload;
import holdfast.api.OkPayload.HistoryMessage;
import holdfast.api.RequestHeader;
import holdfast.api.RequestTypes;
import holdfast.client.ChatClient;
import holdfast.client.ChatException;
import holdfast.console.Arguments.BadLineException;
import holdfast.wire.ErrorMessages;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;

/// Sends requests, counts those in flight, and reports their errors. The futures that this class
/// returns complete under the [SessionLock], so their callbacks may use the session's state.
final class Requests {
  /// Maximum number of rows in a page.
  static final int ROWS = 200;

  static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

  /// Maximum time for which an input line or an event waits for a lookup.
  private static final long LOOKUP_TIMEOUT_MS = 5_000;

  /// How long a script waits for the event of an acknowledged write, which a failover may delay.
  private static final long EVENT_TIMEOUT_MS = 60_000;

  private static final Executor NEW_THREAD = Thread::startVirtualThread;

  private final UserInterface ui;
  private final SessionLock lock;
  private final ChatClient client;
  private final Connection connection;
  private final Runnable onError;

  /// Limits `sendAsync`, so that a burst of events cannot make a command's `send` block.
  private final Semaphore asyncReads = new Semaphore(ChatClient.READS_MAX / 2, true);

  /// Number of requests whose responses have not been handled yet.
  private int inFlight;

  private volatile boolean isClosed;

  /// Sends a request: [#send] in a session, or the client library outside one.
  interface Sender {
    <T extends OkPayload> CompletableFuture<T> send(ClientRequest request, Class<T> type);
  }

  /// @param onError runs whenever a line is reported to have failed
  Requests(
      UserInterface ui,
      SessionLock lock,
      ChatClient client,
      Connection connection,
      Runnable onError) {
    this.ui = ui;
    this.lock = lock;
    this.client = client;
    this.connection = connection;
    this.onError = onError;
  }

  /// Returns the client library. Its own futures complete without the lock.
  ChatClient client() {
    return client;
  }

  <T extends OkPayload> CompletableFuture<T> send(ClientRequest request, Class<T> type) {
    return send(request, type, true);
  }

  /// @param expires whether the request times out during an outage
  <T extends OkPayload> CompletableFuture<T> send(
      ClientRequest request, Class<T> type, boolean expires) {
    return underLock(client.ask(request, type, expires));
  }

  /// Builds a request and sends it. Invalid input is reported like a rejection.
  <T extends OkPayload> CompletableFuture<T> send(
      Function<RequestHeader, ClientRequest> request, Class<T> type) {
    return underLock(client.ask(request, type));
  }

  /// Sends a read from another thread. Use it where events or pages can cause any number of reads:
  /// `ChatClient.ask` blocks while too many are in flight, and the caller holds the lock.
  <T extends OkPayload> CompletableFuture<T> sendAsync(ClientRequest request, Class<T> type) {
    var permit = CompletableFuture.runAsync(asyncReads::acquireUninterruptibly, NEW_THREAD);
    var reply = permit.thenComposeAsync(_ -> client.ask(request, type), NEW_THREAD);
    return underLock(reply.whenComplete((_, _) -> asyncReads.release()));
  }

  /// Waits for the lock on a new thread, because the library's thread must first release the
  /// request's permit.
  private <T> CompletableFuture<T> underLock(CompletableFuture<T> reply) {
    Executor locked = task -> NEW_THREAD.execute(() -> lock.run(task));
    return reply.isDone() ? reply : reply.whenCompleteAsync((_, _) -> {}, locked);
  }

  /// Fetches a message. The result is empty if it does not exist, or if the user has hidden it.
  CompletableFuture<Optional<HistoryMessage>> fetch(String name, long seq) {
    var request = new ClientRequest.History(PLAIN, name, Optional.of(seq + 1), Optional.empty(), 1);
    return sendAsync(request, OkPayload.History.class)
        .thenApply(page -> page.messages().stream().filter(one -> one.seq() == seq).findFirst());
  }

  /// Sends a request, and passes its response to `done` when it arrives.
  <T extends OkPayload> void ask(ClientRequest request, Class<T> type, Consumer<T> done) {
    handle(send(request, type), done);
  }

  <T extends OkPayload> void ask(
      Function<RequestHeader, ClientRequest> request, Class<T> type, Consumer<T> done) {
    handle(send(request, type), done);
  }

  /// Sends a background request, whose failure is not reported to the user.
  <T extends OkPayload> void askQuietly(ClientRequest request, Class<T> type, Consumer<T> done) {
    handle(send(request, type), done, _ -> {});
  }

  /// Sends a request, and prints its response as the table that `rows` formats.
  <T extends OkPayload> void list(
      ClientRequest request, Class<T> type, Function<T, List<String>> rows) {
    handle(
        send(request, type),
        response -> {
          ui.response(RequestTypes.of(request), response);
          ui.rows(rows.apply(response));
        });
  }

  /// Sends a write, and prints `text` when it succeeds. Pass an empty `text` if the write causes an
  /// event that tells the user about the change anyway.
  void change(ClientRequest.Write request, String text) {
    change(send(request, OkPayload.Written.class), text);
  }

  void change(CompletableFuture<?> written, String text) {
    reportWaiting("this change, for up to a minute");
    handle(written, text.isEmpty() ? _ -> {} : _ -> ui.info(text));
  }

  /// Passes the result of `reply` to `done` when it arrives, or prints the error. Does not block.
  <T> void handle(CompletableFuture<T> reply, Consumer<? super T> done) {
    handle(reply, done, why -> error(ConsoleTexts.failure(why)));
  }

  <T> void handle(
      CompletableFuture<T> reply, Consumer<? super T> done, Consumer<ChatException> onFailure) {
    var _ = whenHandled(reply, done, onFailure);
  }

  /// Works like `handle`, and returns a future that completes after the callback has run.
  <T> CompletableFuture<T> whenHandled(
      CompletableFuture<T> reply, Consumer<? super T> done, Consumer<ChatException> onFailure) {
    inFlight++;
    // A timeout may complete `reply` without the lock.
    return reply.whenComplete((response, failure) ->
        lock.run(() -> {
          inFlight--;
          if (failure == null) {
            attempt(() -> done.accept(response));
          } else if (cause(failure) instanceof ChatException known) {
            onFailure.accept(known);
          } else if (cause(failure) instanceof BadLineException bad) {
            error(bad.getMessage());
          } else {
            error(failure.toString());
          }
        }));
  }

  /// Runs `action`, and prints the error if it rejects the user's input.
  void attempt(Runnable action) {
    try {
      action.run();
    } catch (BadLineException e) {
      error(e.getMessage());
    } catch (InvalidRequestException e) {
      error(ErrorMessages.of(e));
    }
  }

  static Throwable cause(Throwable failure) {
    return failure instanceof CompletionException ? failure.getCause() : failure;
  }

  /// Prints the error of a user's request, unless the console has ended.
  void error(String text) {
    if (!isClosed) {
      onError.run();
      ui.error(text);
    }
  }

  /// Tells the user that `what` is delayed, if there is an outage.
  void reportWaiting(String what) {
    if (!ui.isScript() && connection.isOutage()) {
      ui.info("Waiting for the servers: " + what);
    }
  }

  /// Releases the lock briefly to wait for `lookup`, and returns true if it has succeeded. Does not
  /// wait if the client has already been disconnected for that long.
  boolean awaitBriefly(CompletableFuture<?> lookup) {
    boolean isLost = connection.isLostSince(ui.now() - LOOKUP_TIMEOUT_MS);
    return lock.succeeds(lookup, isLost ? 0 : LOOKUP_TIMEOUT_MS);
  }

  /// In a script, holds the next line back until the event of an acknowledged write has made
  /// `isApplied` true. That line may refer to the newest message. Releases the lock meanwhile.
  void awaitEventInScript(BooleanSupplier isApplied) {
    if (ui.isScript()) {
      inFlight++;
      lock.await(isApplied, EVENT_TIMEOUT_MS);
      inFlight--;
      if (!isApplied.getAsBoolean()) {
        error("The line was executed, but later lines may not see its effect. Check /history.");
      }
    }
  }

  boolean isIdle() {
    return inFlight == 0;
  }

  /// Records that the console has ended.
  void close() {
    isClosed = true;
  }

  boolean isClosed() {
    return isClosed;
  }
}
