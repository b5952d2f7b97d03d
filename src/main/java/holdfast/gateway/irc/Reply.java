package holdfast.gateway.irc;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.EventCursor;
import holdfast.api.InvalidRequestException;
import holdfast.api.OkPayload;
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

/// The answer to one line of a client: its lines, and the requests that they need. With a label the
/// lines show which line they answer (labeled-response): one line has the label itself, several are
/// a batch, and none is an ACK.
///
/// A request blocks the client's thread until it is answered. One that fails because the cluster
/// changes its primary, or is busy, is repeated with its request_id for up to a minute. No further
/// line of the client is read meanwhile, so nothing overtakes.
final class Reply {
  /// Rows that one request asks for.
  static final int PAGE = 200;

  /// How long a request is repeated.
  private static final Duration REPEAT_MAX = Duration.ofMinutes(1);

  private static final long REPEAT_PAUSE_MS = 200;

  /// A login is repeated while too many others have their passwords hashed.
  private static final long LOGIN_PAUSE_MS = 1_000;

  private static final long LOGIN_PAUSE_MAX_MS = 5_000;

  /// Number of lines after which an incomplete answer is sent in part.
  private static final int PART_LINES = 200;

  /// Time for the last line of a connection to arrive.
  private static final Duration LAST_LINE_MAX = Duration.ofSeconds(1);

  private static final byte[] NOTHING = {};

  private final IrcClient client;
  private final int bytes;

  /// Lines that are not yet queued for the client. The replica thread adds those of events.
  private final Queue<ServerLine> waiting = new ConcurrentLinkedQueue<>();

  /// Lines that follow the answer and are no part of it.
  private final Queue<ServerLine> after = new ConcurrentLinkedQueue<>();

  private Optional<String> label = Optional.empty();

  /// The name of the batch, once a part of a labeled answer is sent.
  private Optional<String> batch = Optional.empty();

  /// The last write, whose events belong to this answer if it has a label.
  private volatile Optional<String> index = Optional.empty();

  /// A write was repeated in vain. The session takes no further write before this one.
  private boolean hasGivenUp;

  private volatile boolean isFinished;

  /// A request was refused. The message is a sentence for the user.
  static final class Refusal extends Exception {
    private static final long serialVersionUID = 1L;

    private final ErrorCode code;

    private Refusal(Response.Rejected refused) {
      super(ErrorMessages.of(refused), null, false, false);
      this.code = refused.code();
    }

    ErrorCode code() {
      return code;
    }
  }

  /// @param bytes the length of the client's line, which counts as memory until it is answered
  Reply(IrcClient client, int bytes) {
    this.client = client;
    this.bytes = bytes;
  }

  IrcClient client() {
    return client;
  }

  /// Runs a command, and sends its answer. What no request may hold, such as control characters, is
  /// refused.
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
      // The connection is closed, or is closed below.
    }
    if (hasGivenUp) {
      end("a change was not made within a minute; connect again, perhaps to another server");
    }
    finish();
    client.channel().flush();
  }

  // ---- lines

  /// Sets the label of the line that this answers, which counts if the client has the capability.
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

  /// Adds a numeric to the client's nick, with its text if it has one.
  void numeric(Numeric numeric, String... params) {
    List<String> all = new ArrayList<>();
    all.add(client.nick());
    all.addAll(List.of(params));
    if (!numeric.text().isEmpty()) {
      all.add(numeric.text());
    }
    line(new ServerLine(Map.of(), client.server(), numeric.code(), all));
  }

  /// Adds a standard reply: the command, a code, perhaps some context, and a sentence.
  void fail(String... params) {
    line("FAIL", params);
  }

  /// Adds a line that follows the answer and is no part of it.
  void after(ServerLine line) {
    after.add(line);
  }

  /// Whether an event was caused by this answer's last write, and is to be shown with it.
  boolean isCauseOf(String cursor) {
    return index.map(token -> EventCursor.isCausedBy(cursor, token)).orElse(false);
  }

  /// Queues the lines so far, so that no later event comes before them.
  void queuePart() {
    client.queue(take(false));
  }

  /// Queues the rest of the answer, unless that is done.
  void finish() {
    if (!isFinished) {
      isFinished = true;
      if (index.isPresent()) {
        client.setAsker(Optional.empty());
      }
      List<ServerLine> lines = take(true);
      lines.addAll(after);
      client.queue(lines);
    }
  }

  /// Sends the lines so far, says why the connection ends, and closes it.
  void end(String why) {
    queuePart();
    client
        .channel()
        .closeAfterFlush(client.encode(List.of(ServerLine.closing(why))), LAST_LINE_MAX);
  }

  /// Removes the waiting lines, and returns them with their label.
  ///
  /// @param isLast no more will come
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
  <P extends OkPayload> P ask(ClientRequest request, Class<P> type) throws Refusal {
    return type.cast(ask(request, () -> {}));
  }

  /// Like `ask`, for a request whose refusal is not shown: then the result is empty.
  <P extends OkPayload> Optional<P> tryAsk(ClientRequest request, Class<P> type) {
    try {
      return Optional.of(ask(request, type));
    } catch (Refusal _) {
      return Optional.empty();
    }
  }

  /// Sends a request, and waits for its OK.
  ///
  /// @param beforeEvents runs with the OK, before the client is told of any later event; often on
  ///   the replica thread, so it must not block
  OkPayload ask(ClientRequest request, Runnable beforeEvents) throws Refusal {
    if (hasGivenUp) {
      throw new CancellationException();
    }
    if (waiting.size() > PART_LINES) {
      queuePart();
    }
    long begun = System.nanoTime();
    while (true) {
      switch (submit(request, beforeEvents)) {
        case Response.Ok ok -> {
          return ok.payload();
        }
        case Response.Rejected refused -> pauseOrGiveUp(request, refused, begun);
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
                answer -> {
                  if (answer instanceof Response.Ok ok) {
                    expectEvents(ok.payload());
                    beforeEvents.run();
                  }
                  result.complete(answer);
                  return NOTHING;
                }));
  }

  /// The events of a write follow its OK, and belong to a labeled answer.
  private void expectEvents(OkPayload payload) {
    Optional<String> written =
        switch (payload) {
          case OkPayload.Written ok -> Optional.of(ok.index());
          case OkPayload.Sent sent -> Optional.of(sent.index());
          default -> Optional.empty();
        };
    if (label.isPresent() && written.isPresent()) {
      index = written;
      client.setAsker(Optional.of(this));
    }
  }

  /// Waits until a refused request is to be repeated, or throws if it is not.
  private void pauseOrGiveUp(ClientRequest request, Response.Rejected refused, long begunNanos)
      throws Refusal {
    boolean isLogin = request instanceof ClientRequest.Login;
    long wantedMs = refused.retryAfterMs().orElse(0);
    // After wrong passwords the pause is longer than clients wait.
    if (!refused.code().retry()
        || (isLogin && wantedMs > LOGIN_PAUSE_MAX_MS)
        || System.nanoTime() - begunNanos >= REPEAT_MAX.toNanos()) {
      hasGivenUp = request instanceof ClientRequest.Write && refused.code().retry();
      throw new Refusal(refused);
    }
    long pauseMs = Math.max(wantedMs, isLogin ? LOGIN_PAUSE_MS : REPEAT_PAUSE_MS);
    client.<Boolean>await(over -> over.completeOnTimeout(true, pauseMs, TimeUnit.MILLISECONDS));
  }

  /// Waits until the client has been told of every event that its earlier requests caused.
  ///
  /// @param then runs before it is told of a later one, and must not block
  void awaitEvents(Runnable then) {
    client.<Response>await(result ->
        client
            .session()
            .submitAfterEvents(
                bytes,
                answer -> {
                  then.run();
                  result.complete(answer);
                  return NOTHING;
                }));
  }

  /// The key after which the next page begins; empty after the last page.
  static <T> Optional<String> nextPage(boolean more, List<T> rows, Function<T, String> key) {
    return more ? Optional.of(key.apply(rows.getLast())) : Optional.empty();
  }
}
