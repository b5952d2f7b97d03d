package holdfast.client;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.InvalidRequestException;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAddress;
import holdfast.api.ServerEvent;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/// A client of a chat cluster that survives failures of its servers.
///
/// The client uses one server at a time and learns the other addresses from it. When that server
/// dies, stops answering or asks it to leave, the client connects to another one, logs in again,
/// resumes the events after the last one received, and repeats unanswered requests in order with
/// the same request_ids, so that none takes effect twice. Requests are repeated for up to 60 s.
/// Then they fail with ChatException.Timeout, and their outcome is unknown.
///
/// All methods are safe for any thread. Futures complete on their own virtual threads,
/// exceptionally with ChatException.Refused (a server refused the request) or
/// ChatException.Timeout. A method blocks its caller while 1,024 writes, or 256 reads, are
/// unanswered.
public final class ChatClient implements AutoCloseable {
  /// Maximum number of unanswered writes.
  public static final int WRITES_MAX = 1_024;

  /// Maximum number of unanswered reads, logins and logouts.
  public static final int READS_MAX = 256;

  /// Random bits in the prefix of this client's request_ids, which makes them unique.
  private static final int CLIENT_BITS = 96;

  private final Semaphore writes = new Semaphore(WRITES_MAX, true);
  private final Semaphore reads = new Semaphore(READS_MAX, true);
  private final AtomicLong numbers = new AtomicLong();
  private final String requestPrefix;
  private final ClientTimeouts timing;
  private final ClientLoop loop;

  private ChatClient(ClientSettings settings, Listener listener) {
    byte[] chance = new byte[CLIENT_BITS / Byte.SIZE];
    new SecureRandom().nextBytes(chance);
    this.requestPrefix = HexFormat.of().formatHex(chance) + "-";
    this.timing = settings.timing();
    this.loop = new ClientLoop(settings, listener);
  }

  /// Opens a client, which starts to look for a server. Requests may be made immediately; the
  /// listener is told when a server is found.
  public static ChatClient open(ClientSettings settings, Listener listener) {
    ChatClient client = new ChatClient(settings, listener);
    client.loop.start();
    return client;
  }

  /// Opens a client that ignores events and notices.
  public static ChatClient open(ClientSettings settings) {
    return open(settings, new Listener() {});
  }

  /// The server in use; empty while there is none.
  public Optional<ServerAddress> server() {
    return loop.connectedServer();
  }

  /// The newest token of the login, for a later one; empty without a login. Servers sign it anew
  /// while the cluster replaces its secret.
  public Optional<String> token() {
    return loop.token();
  }

  /// The beginning of this client's request_ids, which no other client has. The client appends
  /// numbers; its user may append anything else.
  public String requestPrefix() {
    return requestPrefix;
  }

  /// An `index` that a server has applied, for a write's `since`; empty while no server is in use.
  public Optional<String> applied() {
    return loop.applied();
  }

  /// Returns true if the message with this request_id was sent by this client, and not by another
  /// one of the same account.
  public boolean isOwn(String requestId) {
    return requestId.startsWith(requestPrefix);
  }

  /// Makes a request, such as `new ClientRequest.Ban(RequestHeader.PLAIN, "#room", "eve")`.
  ///
  /// A write gets a new request_id unless its header has one. With the same request_id and `since`
  /// it takes effect once, also when another client repeats it days later. Cancelling the future
  /// withdraws a request: it is not repeated any more, but an attempt under way may still succeed.
  ///
  /// A LOGIN also holds on every server used later. Its password stays in memory until LOGOUT, in
  /// case the token is refused. Requests after a LOGIN or LOGOUT wait for its reply.
  ///
  /// @param answer the request's OK payload, see docs/PROTOCOL.md
  public <T extends OkPayload> CompletableFuture<T> ask(ClientRequest request, Class<T> answer) {
    long number = numbers.incrementAndGet();
    Semaphore permits =
        PendingRequest.Kind.of(request) == PendingRequest.Kind.WRITE ? writes : reads;
    Optional<String> applied = applied();
    permits.acquireUninterruptibly();
    long deadline = System.nanoTime() + timing.repeatFor().toNanos();
    PendingRequest<T> pending =
        new PendingRequest<>(number, request, requestPrefix + number, applied, answer, deadline);
    var _ =
        pending.future.whenComplete((_, failure) -> {
          permits.release();
          if (failure instanceof CancellationException) {
            loop.post(new ClientLoop.Event.Withdrawn(pending));
          }
        });
    loop.post(new ClientLoop.Event.Submitted(pending));
    return pending.future;
  }

  /// Builds a request from unchecked input and makes it. Invalid input fails the future with
  /// BAD_REQUEST, as a server would.
  public <T extends OkPayload> CompletableFuture<T> ask(
      Function<RequestHeader, ClientRequest> request, Class<T> answer) {
    try {
      return ask(request.apply(RequestHeader.PLAIN), answer);
    } catch (InvalidRequestException e) {
      return CompletableFuture.failedFuture(
          new ChatException.Refused(ErrorCode.BAD_REQUEST, e.getMessage(), false, Duration.ZERO));
    }
  }

  public CompletableFuture<OkPayload.Registered> register(String username, String password) {
    return ask(
        header -> new ClientRequest.Register(header, username, password, Optional.empty()),
        OkPayload.Registered.class);
  }

  public CompletableFuture<OkPayload.LoggedIn> login(String username, String password) {
    return ask(
        header -> ClientRequest.Login.byPassword(header, username, password),
        OkPayload.LoggedIn.class);
  }

  /// Sends a message to an `@account` or a `#room`.
  public CompletableFuture<OkPayload.Sent> send(String to, String text) {
    return ask(
        header -> new ClientRequest.Send(header, to, text, Optional.empty()), OkPayload.Sent.class);
  }

  /// Returns the newest messages of a conversation.
  public CompletableFuture<OkPayload.History> history(String conversation, int limit) {
    return ask(
        header ->
            new ClientRequest.History(
                header, conversation, Optional.empty(), Optional.empty(), limit),
        OkPayload.History.class);
  }

  /// Waits for a reply.
  ///
  /// @throws ChatException if the request fails
  public static <T> T await(CompletableFuture<T> reply) {
    try {
      return reply.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof ChatException why) {
        throw why;
      }
      throw e;
    }
  }

  /// Closes the client. Unanswered requests fail with ChatException.Timeout, and the listener is no
  /// longer called.
  @Override
  public void close() {
    loop.close();
  }

  /// Receives a client's events and notices, in order, on one thread. The listener may block. Then
  /// a bounded number of events is queued, after which the client stops reading, and the server may
  /// close the connection with SLOW_CONSUMER. The listener may make requests, but must not wait
  /// long for their replies: a reply may come after events that wait for this listener.
  public interface Listener {
    /// Receives an event. Each event is delivered exactly once and in order, across failovers.
    default void onEvent(ServerEvent event) {}

    /// Receives a notice about the connection. While 256 notices are queued, newer ones are
    /// dropped.
    default void onNotice(Notice notice) {}
  }
}
