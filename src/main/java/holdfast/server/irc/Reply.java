package holdfast.server.irc;

import holdfast.api.ClientRequest;
import holdfast.api.EventCursor;
import holdfast.api.InvalidRequestException;
import holdfast.api.OkPayload;
import holdfast.api.service.Answer;
import holdfast.check.Check;
import holdfast.wire.ErrorSentences;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/// The answer to one line of a client: lines, and the requests that they need, one after the other.
///
/// A request that fails because the cluster changes its primary, or is busy, is repeated with its
/// request_id for up to a minute. The client sends no further line meanwhile, so nothing overtakes.
///
/// Each step runs after the one before, on whatever thread has its answer, and must not block.
public final class Reply {
  /// How long a request is repeated.
  private static final Duration REPEAT_MAX = Duration.ofMinutes(1);

  private static final long REPEAT_PAUSE_MS = 200;

  /// A login is repeated while too many others have their passwords hashed.
  private static final long LOGIN_PAUSE_MS = 1_000;

  private static final long LOGIN_PAUSE_MAX_MS = 5_000;

  /// Number of lines after which an incomplete answer is sent in part.
  private static final int PART_LINES = 200;

  private final IrcClient client;
  private final int bytes;
  private final Runnable done;
  private final AnswerLines lines;
  private Optional<Runnable> next = Optional.empty();

  /// The last write, whose events belong to this answer if it has a label.
  private volatile Optional<String> index = Optional.empty();

  /// @param label of the client's line; empty: it has none
  /// @param bytes the length of the client's line, which counts as memory until it is answered
  /// @param done runs when the answer is complete and about to be sent
  public Reply(IrcClient client, Optional<String> label, int bytes, Runnable done) {
    this.client = client;
    this.lines = new AnswerLines(client, label);
    this.bytes = bytes;
    this.done = done;
  }

  /// Runs requests that no line of the client has asked for.
  public static void background(IrcClient client, Consumer<Reply> work) {
    Reply reply = new Reply(client, Optional.empty(), 0, () -> {});
    work.accept(reply);
    client.send(reply.proceed());
  }

  /// Answers another line than the one that asked.
  public void label(Optional<String> other) {
    lines.setLabel(other);
  }

  public IrcClient client() {
    return client;
  }

  // ---- lines

  public void line(ServerLine line) {
    lines.add(line);
  }

  /// Adds a line that follows the answer and is no part of it.
  public void after(ServerLine line) {
    lines.addAfter(line);
  }

  /// Whether an event was caused by this answer's last write, and is to be shown with it.
  public boolean isCauseOf(String cursor) {
    return index.map(token -> EventCursor.isOf(cursor, token)).orElse(false);
  }

  /// Adds a numeric to the client's nick, with its text if it has one.
  public void numeric(Numeric numeric, String... params) {
    List<String> all = new ArrayList<>();
    all.add(client.nick());
    all.addAll(List.of(params));
    if (!numeric.text().isEmpty()) {
      all.add(numeric.text());
    }
    line(new ServerLine(Map.of(), client.server(), numeric.code(), all));
  }

  /// Queues what there is, so that no event comes before it. It is sent with the next step.
  public void sendNow() {
    client.queue(lines.take(false));
  }

  /// Sends what there is and a last line, and closes the connection.
  public void end(String why) {
    sendNow();
    client.endWith(why);
  }

  // ---- requests

  /// Sends a request after this step. One of both follows: `then`, with the OK of the type that the
  /// request has, or `refused`.
  public <P extends OkPayload> void ask(
      ClientRequest request, Class<P> type, Consumer<P> then, Consumer<Answer.Refused> refused) {
    long begun = System.nanoTime();
    follow(() ->
        attempt(
            request,
            begun,
            answer -> {
              switch (answer) {
                case Answer.Ok ok -> then.accept(type.cast(ok.payload()));
                case Answer.Refused no -> refused.accept(no);
              }
            }));
  }

  /// Runs `then` once the client has been sent every event that its earlier requests caused.
  public void afterEvents(Runnable then) {
    follow(() ->
        client
            .session()
            .submitAfterEvents(
                bytes,
                _ -> {
                  then.run();
                  return proceed();
                }));
  }

  /// Runs a part of a command. What no request may hold, such as control characters, is refused.
  public void attempt(Runnable part) {
    try {
      part.run();
    } catch (InvalidRequestException e) {
      numeric(Numeric.UNKNOWN_ERROR, "*", ErrorSentences.of(e));
    }
  }

  private void follow(Runnable step) {
    Check.that(next.isEmpty(), "a step of an answer asks for two requests");
    next = Optional.of(step);
  }

  private void attempt(ClientRequest request, long begun, Consumer<Answer> then) {
    Function<Answer, byte[]> encoder =
        answer -> {
          if (answer instanceof Answer.Refused refused && isRepeated(request, refused, begun)) {
            long shortest =
                request instanceof ClientRequest.Login ? LOGIN_PAUSE_MS : REPEAT_PAUSE_MS;
            long pause = Math.max(shortest, refused.retryAfterMs().orElse(0));
            later(
                pause,
                () -> {
                  attempt(request, begun, then);
                  client.channel().resume();
                });
            return IrcClient.nothing();
          }
          if (lines.hasLabel() && answer instanceof Answer.Ok ok) {
            expectEvents(ok.payload());
          }
          attempt(() -> then.accept(answer));
          if (request instanceof ClientRequest.Write
              && answer instanceof Answer.Refused refused
              && refused.code().retry()) {
            // The session takes no further write before this one.
            end("a change was not made within a minute; connect again, perhaps to another server");
          }
          return proceed();
        };
    client.session().submit(request, bytes, encoder);
  }

  /// The events of a write follow its OK.
  private void expectEvents(OkPayload payload) {
    index =
        switch (payload) {
          case OkPayload.Written written -> Optional.of(written.index());
          case OkPayload.Sent sent -> Optional.of(sent.index());
          default -> index;
        };
    if (index.isPresent()) {
      client.setAsker(Optional.of(this));
    }
  }

  private boolean isRepeated(ClientRequest request, Answer.Refused refused, long begun) {
    // After wrong passwords the pause is longer than clients wait.
    boolean isTooLong =
        request instanceof ClientRequest.Login
            && refused.retryAfterMs().orElse(0) > LOGIN_PAUSE_MAX_MS;
    return refused.code().retry()
        && !isTooLong
        && !client.channel().isClosed()
        && System.nanoTime() - begun < REPEAT_MAX.toNanos();
  }

  /// Runs a task on a virtual thread, later.
  public static void later(long ms, Runnable task) {
    CompletableFuture.delayedExecutor(
            ms, TimeUnit.MILLISECONDS, work -> Thread.ofVirtual().name("irc-later").start(work))
        .execute(task);
  }

  /// Ends a step: begins the next one, or returns the lines of the answer.
  public byte[] proceed() {
    if (next.isEmpty() && index.isPresent()) {
      afterEvents(() -> index = Optional.empty());
    }
    if (next.isPresent()) {
      Runnable step = next.get();
      next = Optional.empty();
      if (lines.size() > PART_LINES) {
        sendNow();
      }
      // The step may be over before this returns: nothing of this answer is touched any more.
      step.run();
      return IrcClient.nothing();
    }
    if (lines.hasLabel()) {
      client.setAsker(Optional.empty());
    }
    byte[] all = lines.take(true);
    done.run();
    return all;
  }
}
