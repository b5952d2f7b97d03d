package holdfast.gateway.irc;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.EventCursor;
import holdfast.api.InvalidRequestException;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.service.Response;
import holdfast.wire.ErrorMessages;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/// The reply to one line from a client. Collects the reply's lines, and sends the requests needed
/// to build them.
///
/// If the client's line has a label (`labeled-response`), the reply echoes it. A one-line reply
/// carries the label directly, a longer reply is sent as a labeled batch, and an empty reply is
/// sent as a labeled ACK.
///
/// A request blocks the client's thread until its response arrives. If it fails because the cluster
/// is changing its primary or is busy, it is retried with the same request_id for up to a minute.
/// No further line is read from the client meanwhile, so commands stay in order.
final class Reply {
  /// The number of rows to request at a time when a list is fetched in pages.
  static final int PAGE = 200;

  /// How long a request is retried.
  private static final Duration RETRY_TIMEOUT = Duration.ofMinutes(1);

  private static final long RETRY_INTERVAL_MS = 200;

  /// The retry interval of a login while the password hashers are busy.
  private static final long LOGIN_RETRY_INTERVAL_MS = 1_000;

  private static final long LOGIN_DELAY_MAX_MS = 5_000;

  /// Maximum number of lines that are held back while a reply is being built. If more lines have
  /// been collected, they are sent before the next request is made.
  private static final int PART_LINES = 200;

  /// Time allowed for delivering the last line of a connection.
  private static final Duration LAST_LINE_TIMEOUT = Duration.ofSeconds(1);

  private static final byte[] NOTHING = {};

  private final IrcClient client;
  private final int bytes;

  /// Lines that are not yet queued for the client. The replica thread adds the lines of events.
  private final Queue<ServerLine> waiting = new ConcurrentLinkedQueue<>();

  /// Lines that follow the reply but are not part of it.
  private final Queue<ServerLine> after = new ConcurrentLinkedQueue<>();

  private Optional<String> label = Optional.empty();

  /// The name of the IRC batch that wraps a labeled reply. Empty until the first part of the reply
  /// has been sent.
  private Optional<String> batch = Optional.empty();

  /// For a labeled reply, the log position of the last write made by the command. The events caused
  /// by that write are sent as part of the reply.
  private volatile Optional<String> index = Optional.empty();

  /// Whether this reply has abandoned a write after a minute of retries. The connection must then
  /// be closed. The session keeps writes in order, so it would reject every later write while it
  /// waits for a retry that never comes.
  private boolean hasGivenUp;

  private volatile boolean isFinished;

  /// Thrown if a request is rejected. The message is meant for the user.
  static final class RejectedException extends Exception {
    private static final long serialVersionUID = 1L;

    private final ErrorCode code;

    private RejectedException(Response.Rejected rejected) {
      super(ErrorMessages.of(rejected), null, false, false);
      this.code = rejected.code();
    }

    ErrorCode code() {
      return code;
    }
  }

  /// @param bytes the length of the client's line, which is charged to the connection while a
  ///   request is in flight; 0 if the reply is unsolicited
  Reply(IrcClient client, int bytes) {
    this.client = client;
    this.bytes = bytes;
  }

  IrcClient client() {
    return client;
  }

  /// Runs a command and sends its reply. If the command's input cannot form a valid request, for
  /// example because it contains control characters, sends an error reply.
  void run(Consumer<Reply> command) {
    try {
      try {
        command.accept(this);
      } catch (InvalidRequestException e) {
        numeric(Numeric.UNKNOWN_ERROR, "*", ErrorMessages.of(e));
      }
      if (index.isPresent() && !hasGivenUp) {
        awaitEvents(this::finish);
      }
    } catch (CancellationException _) {
      // The connection is closed already, or will be closed below.
    }
    if (hasGivenUp) {
      end(
          "the cluster did not confirm your last command within a minute; reconnect, or try another server");
    }
    finish();
    client.channel().flush();
  }

  // ---- lines

  /// Sets the label from the client's line. It is ignored unless the client has `labeled-response`.
  void setLabel(Optional<String> tag) {
    label = tag.filter(_ -> client.has(Capability.LABELED_RESPONSE));
  }

  void line(ServerLine line) {
    waiting.add(line);
  }

  /// Adds a line from the server.
  void line(String command, String... params) {
    line(new ServerLine(client.server(), command, params));
  }

  /// Adds a NOTICE from the server to the client.
  void notice(String text) {
    line("NOTICE", client.nick(), text);
  }

  /// Adds a numeric addressed to the client's nick, followed by its standard text if it has one.
  void numeric(Numeric numeric, String... params) {
    List<String> all = new ArrayList<>();
    all.add(client.nick());
    all.addAll(List.of(params));
    if (!numeric.text().isEmpty()) {
      all.add(numeric.text());
    }
    line(new ServerLine(Map.of(), client.server(), numeric.code(), all));
  }

  /// Adds a FAIL standard reply: the command, a code, optional context, and a description.
  void fail(String... params) {
    line("FAIL", params);
  }

  /// Adds a line that follows the reply but is not part of it.
  void after(ServerLine line) {
    after.add(line);
  }

  /// Returns whether the event at `cursor` was caused by this reply's last write.
  boolean isCauseOf(String cursor) {
    return index.map(token -> EventCursor.isCausedBy(cursor, token)).orElse(false);
  }

  /// Queues the lines collected so far, so that no later event overtakes them.
  void queuePart() {
    client.queue(take(false), bytes == 0);
  }

  /// Queues the rest of the reply. Further calls have no effect.
  void finish() {
    if (!isFinished) {
      isFinished = true;
      if (index.isPresent()) {
        client.setLabeledReply(Optional.empty());
      }
      List<ServerLine> lines = take(true);
      lines.addAll(after);
      client.queue(lines, bytes == 0);
    }
  }

  /// Sends the lines collected so far and an ERROR with the reason, then closes the connection.
  void end(String why) {
    queuePart();
    client.channel().closeAfterFlush(ServerLine.closing(why).encode(), LAST_LINE_TIMEOUT);
  }

  /// Removes the collected lines, and returns them with their label.
  ///
  /// @param isLast whether the reply is complete
  private List<ServerLine> take(boolean isLast) {
    List<ServerLine> lines = new ArrayList<>();
    for (ServerLine line = waiting.poll(); line != null; line = waiting.poll()) {
      lines.add(line);
    }
    if (label.isEmpty()) {
      return lines;
    }
    if (batch.isEmpty() && isLast) {
      if (lines.isEmpty()) {
        lines.add(new ServerLine(client.server(), "ACK"));
      }
      if (lines.size() == 1 || lines.getFirst().command().equals("BATCH")) {
        lines.set(0, lines.getFirst().with("label", label.get()));
        return lines;
      }
    }
    String name = batch.orElseGet(client::newBatch);
    lines.replaceAll(line -> line.with("batch", name));
    if (batch.isEmpty()) {
      batch = Optional.of(name);
      lines.addFirst(
          new ServerLine(client.server(), "BATCH", "+" + name, "labeled-response")
              .with("label", label.get()));
    }
    if (isLast) {
      lines.add(new ServerLine(client.server(), "BATCH", "-" + name));
    }
    return lines;
  }

  // ---- requests

  /// Sends a request, and waits for its OK.
  <P extends OkPayload> P request(ClientRequest request, Class<P> type) throws RejectedException {
    return type.cast(request(request, () -> {}));
  }

  /// Sends a request like `request`, but returns empty if it is rejected.
  <P extends OkPayload> Optional<P> tryRequest(ClientRequest request, Class<P> type) {
    try {
      return Optional.of(request(request, type));
    } catch (RejectedException _) {
      return Optional.empty();
    }
  }

  /// Returns the value of one of the account's preferences.
  Optional<String> preference(String name) throws RejectedException {
    ClientRequest request =
        new ClientRequest.Preferences(RequestHeader.PLAIN, Optional.empty(), Optional.of(name));
    return Optional.ofNullable(
        request(request, OkPayload.Preferences.class).preferences().get(name));
  }

  /// Sends a request, and waits for its OK.
  ///
  /// @param beforeEvents runs when the OK arrives, before any later event is delivered to the
  ///   client. It often runs on the replica thread, so it must not block.
  OkPayload request(ClientRequest request, Runnable beforeEvents) throws RejectedException {
    if (hasGivenUp) {
      throw new CancellationException();
    }
    if (waiting.size() > PART_LINES) {
      queuePart();
      // A read waits until the client's queue is short, so the queue must be sent first.
      client.channel().flush();
    }
    long begun = System.nanoTime();
    while (true) {
      switch (submit(request, beforeEvents)) {
        case Response.Ok ok -> {
          return ok.payload();
        }
        case Response.Rejected rejected -> awaitRetry(request, rejected, begun);
      }
    }
  }

  private Response submit(ClientRequest request, Runnable beforeEvents) {
    return client.await(result ->
        client
            .session()
            .submit(
                request,
                bytes,
                response -> {
                  if (response instanceof Response.Ok ok) {
                    expectEvents(ok.payload());
                    beforeEvents.run();
                  }
                  result.complete(response);
                  return NOTHING;
                }));
  }

  /// If the reply is labeled and `payload` is the OK of a write, arranges for the write's events to
  /// be added to this reply. Those events arrive after the OK.
  private void expectEvents(OkPayload payload) {
    Optional<String> written =
        switch (payload) {
          case OkPayload.Written ok -> Optional.of(ok.index());
          case OkPayload.Sent sent -> Optional.of(sent.index());
          default -> Optional.empty();
        };
    if (label.isPresent() && written.isPresent()) {
      index = written;
      client.setLabeledReply(Optional.of(this));
    }
  }

  /// Waits until a rejected request may be retried, or throws if it may not.
  private void awaitRetry(ClientRequest request, Response.Rejected rejected, long begunNanos)
      throws RejectedException {
    boolean isLogin = request instanceof ClientRequest.Login;
    if (isLogin && rejected.code() == ErrorCode.SHUTTING_DOWN) {
      // Disconnect at once, so that the client tries its next server. After a reply that reports a
      // failed sign-in, many clients would stop reconnecting.
      RejectedException unavailable = new RejectedException(rejected);
      end(unavailable.getMessage());
      throw unavailable;
    }
    long wantedMs = rejected.retryAfterMs().orElse(0);
    // Do not retry a login if the server demands a long delay, as it does after several wrong
    // passwords. The IRC client would time out before the retry.
    if (!rejected.code().retry()
        || (isLogin && wantedMs > LOGIN_DELAY_MAX_MS)
        || System.nanoTime() - begunNanos >= RETRY_TIMEOUT.toNanos()) {
      hasGivenUp = request instanceof ClientRequest.Write && rejected.code().retry();
      throw new RejectedException(rejected);
    }
    long delayMs = Math.max(wantedMs, isLogin ? LOGIN_RETRY_INTERVAL_MS : RETRY_INTERVAL_MS);
    client.<Boolean>await(over -> over.completeOnTimeout(true, delayMs, TimeUnit.MILLISECONDS));
  }

  /// Waits until all events caused by the client's earlier requests have been delivered.
  ///
  /// @param then runs before any later event is delivered, and must not block
  void awaitEvents(Runnable then) {
    client.<Response>await(result ->
        client
            .session()
            .submitAfterEvents(
                bytes,
                response -> {
                  then.run();
                  result.complete(response);
                  return NOTHING;
                }));
  }

  /// Returns the key after which the next page starts, or empty after the last page.
  static <T> Optional<String> nextPage(boolean more, List<T> rows, Function<T, String> key) {
    return more ? Optional.of(key.apply(rows.getLast())) : Optional.empty();
  }
}
