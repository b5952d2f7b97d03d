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

/// A chat client that survives server failures.
///
/// The client uses one server at a time and learns the other addresses from it. When that server
/// crashes, stops responding or asks the client to leave, the client connects to another one and
/// signs in again. It resumes after the last event received, and retries pending requests in order
/// with the same request_ids, so that none takes effect twice. Requests are retried for up to 60 s.
/// Then they fail with ChatException.Timeout, and their outcome is unknown.
///
/// All methods are thread-safe. Futures complete on their own virtual threads, and fail with
/// ChatException.Rejected or ChatException.Timeout. A method blocks its caller while 1,024 writes
/// or 256 reads are pending.
public final class ChatClient implements AutoCloseable {
  /// Maximum number of pending writes.
  public static final int WRITES_MAX = 1_024;

  /// Maximum number of pending reads, logins and logouts.
  public static final int READS_MAX = 256;

  /// The number of random bits in the prefix that makes this client's request_ids unique.
  private static final int CLIENT_BITS = 96;

  private final Semaphore writes = new Semaphore(WRITES_MAX, true);
  private final Semaphore reads = new Semaphore(READS_MAX, true);
  private final AtomicLong numbers = new AtomicLong();
  private final String requestPrefix;
  private final ClientTimeouts timeouts;
  private final ClientLoop loop;

  private ChatClient(ClientSettings settings, Listener listener) {
    byte[] random = new byte[CLIENT_BITS / Byte.SIZE];
    new SecureRandom().nextBytes(random);
    this.requestPrefix = HexFormat.of().formatHex(random) + "-";
    this.timeouts = settings.timeouts();
    this.loop = new ClientLoop(settings, listener);
  }

  /// Opens a client, which starts to look for a server. Requests may be made immediately; the
  /// listener is notified when a server is found.
  public static ChatClient open(ClientSettings settings, Listener listener) {
    ChatClient client = new ChatClient(settings, listener);
    client.loop.start();
    return client;
  }

  /// Opens a client that ignores events and notices.
  public static ChatClient open(ClientSettings settings) {
    return open(settings, new Listener() {});
  }

  /// Returns the server in use, or empty while there is none.
  public Optional<ServerAddress> server() {
    return loop.connectedServer();
  }

  /// Changes to the cluster of the last [Notice.OtherCluster]. Returns false if there was none, or
  /// if the client's own cluster has had a primary since.
  public boolean switchCluster() {
    return loop.acceptOtherCluster();
  }

  /// Returns whether the client can write. A response to STATUS updates this.
  public Availability availability() {
    return loop.availability;
  }

  /// Returns the newest token for signing in again later, or empty if the client is not signed in.
  /// Servers reissue the token while the cluster rotates its secret.
  public Optional<String> token() {
    return loop.token();
  }

  /// Returns the unique prefix of this client's request_ids. The client appends numbers to it;
  /// callers may append any other suffix.
  public String requestPrefix() {
    return requestPrefix;
  }

  /// Returns the `index` of a command that the current or last server has applied, or empty if none
  /// is known. Callers can put this index in the `since` field of a write request.
  public Optional<String> applied() {
    return loop.applied();
  }

  /// Returns the `since` for a new message. An index from before an outage protects against a new
  /// room of the same name, but servers reject it after a day. So a direct message gets none until
  /// a server is in use.
  public Optional<String> sinceFor(String conversation) {
    return applied().filter(_ -> conversation.startsWith("#") || server().isPresent());
  }

  /// Returns true if this client generated `requestId`. Use it to distinguish this client's
  /// messages from those sent by another client of the same account.
  public boolean isOwn(String requestId) {
    return requestId.startsWith(requestPrefix);
  }

  /// Sends a request, such as `new ClientRequest.Ban(RequestHeader.PLAIN, "#room", "eve")`.
  ///
  /// A write gets a new request_id unless its header has one. Writes with the same request_id and
  /// `since` take effect only once, even if another client retries the write days later. Cancelling
  /// the future stops the retries, but an attempt in flight may still succeed.
  ///
  /// After a LOGIN, the client signs in automatically on each server that it fails over to. It
  /// keeps the password in memory until LOGOUT, in case a server rejects the token. Requests made
  /// after a LOGIN or LOGOUT are not sent until its response has arrived.
  ///
  /// @param responseType the type of the request's OK payload; see docs/PROTOCOL.md
  public <T extends OkPayload> CompletableFuture<T> ask(
      ClientRequest request, Class<T> responseType) {
    return ask(request, responseType, true);
  }

  /// Sends a request. Unless it `expires`, it is retried until it has an outcome or is cancelled.
  /// That is safe for a write: once its `since` is too old, it is rejected with FORGOTTEN.
  public <T extends OkPayload> CompletableFuture<T> ask(
      ClientRequest request, Class<T> responseType, boolean expires) {
    long number = numbers.incrementAndGet();
    Semaphore permits =
        PendingRequest.Kind.of(request) == PendingRequest.Kind.WRITE ? writes : reads;
    Optional<String> applied =
        request instanceof ClientRequest.Send send ? sinceFor(send.to()) : applied();
    permits.acquireUninterruptibly();
    long deadline = System.nanoTime() + timeouts.requestTimeout().toNanos();
    PendingRequest<T> pending =
        new PendingRequest<>(
            number, request, requestPrefix + number, applied, responseType, deadline);
    pending.expires = expires;
    var _ =
        pending.future.whenComplete((_, failure) -> {
          permits.release();
          if (failure instanceof CancellationException) {
            loop.post(new ClientLoop.Event.Cancelled(pending));
          }
        });
    loop.post(new ClientLoop.Event.Submitted(pending));
    return pending.future;
  }

  /// Builds a request from unchecked input and sends it. Invalid input fails the future with
  /// BAD_REQUEST, as a server would.
  public <T extends OkPayload> CompletableFuture<T> ask(
      Function<RequestHeader, ClientRequest> request, Class<T> responseType) {
    try {
      return ask(request.apply(RequestHeader.PLAIN), responseType);
    } catch (InvalidRequestException e) {
      return CompletableFuture.failedFuture(
          new ChatException.Rejected(ErrorCode.BAD_REQUEST, e.getMessage(), false, Duration.ZERO));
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

  /// Waits for a response.
  ///
  /// @throws ChatException if the request fails
  public static <T> T await(CompletableFuture<T> response) {
    try {
      return response.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof ChatException why) {
        throw why;
      }
      throw e;
    }
  }

  /// Closes the client. Pending requests fail with ChatException.Timeout, and the listener is no
  /// longer called.
  @Override
  public void close() {
    loop.close();
  }

  /// Receives a client's events and notices, in order, on one thread. If the listener blocks, a
  /// bounded number of events is queued. After that the client stops reading, and the server may
  /// close the connection with SLOW_CONSUMER.
  ///
  /// The listener may send requests, but must not wait long for their responses. A response may be
  /// queued behind events that cannot be read until the listener returns.
  public interface Listener {
    /// Receives an event. Each event is delivered exactly once and in order, across failovers.
    default void onEvent(ServerEvent event) {}

    /// Receives a notice about the connection. While 256 notices are queued, newer ones are
    /// dropped.
    default void onNotice(Notice notice) {}
  }
}
