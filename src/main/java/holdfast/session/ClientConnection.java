package holdfast.session;

import holdfast.api.ErrorCode;
import holdfast.api.EventCursor;
import holdfast.api.ServerEvent;
import holdfast.api.service.ClientChannel;
import holdfast.api.service.ClientProtocol;
import holdfast.api.service.RequestRejectedException;
import holdfast.api.service.Response;
import holdfast.api.service.SharedEvent;
import holdfast.quota.LifeCycle;
import holdfast.quota.Quota;
import holdfast.session.limits.RateLimits;
import holdfast.transport.budget.Origin;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One client's connection, independent of the protocol: its login, its requests in flight, and its
/// queue of frames. Thread-safe. The replica thread keeps its own state of the connection in a
/// [LocalClient].
public final class ClientConnection {
  /// Maximum number of reads whose responses may be added to the client's queue before its length
  /// is checked again. Without it, pipelined reads would overflow the queue of a fast client.
  private static final int CONCURRENT_READS_MAX = 8;

  /// A read starts only when fewer bytes than this are queued for the client.
  private static final long READ_QUEUED_BYTES_MAX = 256 << 10;

  /// A client that reads nothing for this long is disconnected.
  public static final Duration STALL_TIMEOUT = Duration.ofMinutes(2);

  /// Time allowed for sending the queued frames before the connection closes. Input that arrives
  /// during this time is read and discarded. If it were left unread, the kernel would reset the
  /// connection, and the client would not receive the final ERROR.
  public static final Duration DRAIN = Duration.ofSeconds(1);

  /// The drain timeout for a client that is disconnected for reading too slowly. It is longer than
  /// `DRAIN`, because the client must first read the backlog in its kernel buffers.
  private static final Duration SLOW_DRAIN = Duration.ofSeconds(10);

  /// Time allowed for the next response after the client has closed its sending side. It is well
  /// above the time for which a quota delays a read.
  private static final Duration LAST_RESPONSES_TIMEOUT = Duration.ofSeconds(30);

  /// Time allowed for the next response to a read before the login ends.
  private static final Duration LAST_READS_TIMEOUT = Duration.ofSeconds(10);

  private static final byte[] EMPTY_FRAME = {};

  private static final Logger log = LoggerFactory.getLogger(ClientConnection.class);

  private final long number;
  private final ClientChannel channel;
  private final ClientProtocol protocol;
  private final Function<SharedEvent, byte[]> eventEncoder;
  private final RateLimits.Allowance allowance;
  private final FlushQueue flushQueue;
  private final ResultCounts responseCounts;
  private final RequestWindow window;
  private final SerialExecutor executor;
  private final Semaphore readSlots = new Semaphore(CONCURRENT_READS_MAX, true);

  private final OperatorAuth operatorAuth = new OperatorAuth();

  /// The name that the client program gave in HELLO.
  private volatile String client = "";

  private volatile boolean isOperator;
  private volatile boolean hasFailedRequest;

  // The replica thread publishes these.
  private volatile Optional<Login> login = Optional.empty();
  private final AtomicInteger epoch = new AtomicInteger();

  /// The cursor of the last message event that was queued since the last logout.
  private volatile Optional<String> lastMessage = Optional.empty();

  private final AtomicLong visibleId = new AtomicLong();
  private volatile EventCursor.Position eventsFrom = new EventCursor.Position(0, 0);

  /// Only the connection's serial executor assigns this field.
  private volatile CompletableFuture<Void> lastWrite = CompletableFuture.completedFuture(null);

  /// @param responseCounts counts the responses sent on this connection
  ClientConnection(
      long number,
      ClientChannel channel,
      ClientProtocol protocol,
      RateLimits.Allowance allowance,
      FlushQueue flushQueue,
      ResultCounts responseCounts) {
    this.number = number;
    this.channel = channel;
    this.protocol = protocol;
    this.eventEncoder = protocol::event;
    this.allowance = allowance;
    this.flushQueue = flushQueue;
    this.responseCounts = responseCounts;
    this.window = new RequestWindow(channel.memory(), channel.lifeCycle());
    this.executor = new SerialExecutor("client-" + number + "-steps");
  }

  /// Ends the requests that have not started, and wakes the threads that wait for the connection.
  /// Requests that are running end by themselves, because all their waits are bounded.
  void onClosing() {
    executor.drain().forEach(request -> request.reject(RequestRejectedException.closed()));
    window.onClosing();
  }

  /// Returns the number that identifies this connection in the server's log messages.
  public long number() {
    return number;
  }

  /// See `ClientChannel.origin`.
  public String origin() {
    return channel.origin();
  }

  public boolean isLoopback() {
    return Origin.isLoopback(origin());
  }

  /// See [ClientChannel#isWeb].
  public boolean isWeb() {
    return channel.isWeb();
  }

  public boolean isOperator() {
    return isOperator;
  }

  /// See `ClientChannel.remote`.
  public String remote() {
    return channel.remote();
  }

  public LifeCycle lifeCycle() {
    return channel.lifeCycle();
  }

  public boolean isClosed() {
    return channel.isClosed();
  }

  /// See `ClientChannel.isAbandoned`.
  public boolean isAbandoned() {
    return channel.isAbandoned();
  }

  ClientProtocol protocol() {
    return protocol;
  }

  ClientChannel.Memory memory() {
    return channel.memory();
  }

  RequestWindow window() {
    return window;
  }

  SerialExecutor executor() {
    return executor;
  }

  /// Returns the rate limiters of this connection.
  public RateLimits.Allowance allowance() {
    return allowance;
  }

  /// Returns the state of operator authentication. Only this connection's serial executor may use
  /// it.
  public OperatorAuth operatorAuth() {
    return operatorAuth;
  }

  // ---- login

  /// Returns the name of the client program, which is shown in the user's list of login sessions.
  /// The name is empty until the client has sent HELLO.
  public String client() {
    return client;
  }

  public void setClient(String name) {
    client = name;
  }

  /// See `ClientChannel.setIdleTimeout`.
  public void setIdleTimeout(Duration timeout) {
    channel.setIdleTimeout(timeout);
  }

  public Optional<Login> login() {
    return login;
  }

  /// Returns the id of the logged-in account, or 0 if there is none.
  public long accountOrZero() {
    return login.map(Login::account).orElse(0L);
  }

  void onLoggedIn(Login newLogin, EventCursor.Position from) {
    login = Optional.of(newLogin);
    eventsFrom = from;
    channel.memory().markAuthenticated(isOperator ? 0 : newLogin.account());
  }

  /// Marks the client as an authenticated operator. Operators are exempt from quotas, and are
  /// evicted after unauthenticated clients.
  public void markOperator() {
    isOperator = true;
    channel.memory().markAuthenticated(0);
  }

  /// Marks the client as unauthenticated again, unless it is an operator. When memory or
  /// connections are scarce, unauthenticated clients are evicted first.
  void markSignedOut() {
    if (!isOperator && !channel.isClosed()) {
      channel.memory().markUnauthenticated();
    }
  }

  /// Keeps this connection logged in after its user changed the password at `time`. The login then
  /// expires at the same time as the newly issued token.
  void renewLogin(long generation, long time) {
    login =
        login.map(old -> new Login(old.account(), old.username(), generation, old.session(), time));
  }

  void onLoggedOut() {
    login = Optional.empty();
    lastMessage = Optional.empty();
    epoch.incrementAndGet();
  }

  /// Returns the number of logouts on this connection. If the number changes while a background
  /// task runs, the login that the task serves has ended.
  public int epoch() {
    return epoch.get();
  }

  /// Returns the position after which this login receives events.
  public EventCursor.Position eventsFrom() {
    return eventsFrom;
  }

  // ---- the quota

  Quota quota() {
    return channel.quota();
  }

  /// Waits until the calling thread's quota allows a write; see `Quota.beginWrite`.
  public Optional<Quota.Scope> awaitWriteSlot(int bytes) {
    return currentQuota().beginWrite(channel.lifeCycle(), bytes);
  }

  /// Waits until the calling thread's quota has processing time left.
  public void awaitQuota() throws RequestRejectedException {
    if (!currentQuota().awaitTime(lifeCycle())) {
      throw RequestRejectedException.closed();
    }
  }

  private Quota currentQuota() {
    return Quota.current().orElseGet(this::quota);
  }

  // ---- requests

  /// Counts a request as open until its response is queued.
  ///
  /// @param bytes the length of the request as received
  /// @param encoder encodes the response
  public Responder beginRequest(int bytes, Function<Response, byte[]> encoder) {
    return new Responder(this, bytes, encoder);
  }

  /// Waits until another request may be read, or the connection is closing.
  public void awaitCapacity() {
    window.awaitCapacity();
  }

  /// Returns true if every request has its response.
  public boolean hasNoOpenRequests() {
    return window.isEmpty();
  }

  /// Returns true once a request has failed with a retryable error. From then on, the connection's
  /// writes may be blocked; see `WriteSession.blockedBy`.
  public boolean hasFailedRequest() {
    return hasFailedRequest;
  }

  /// Waits until at most `left` requests still have no response. Gives up if there is no response
  /// for `LAST_RESPONSES_TIMEOUT`.
  public void awaitResponses(int left) {
    window.awaitAtMost(left, LAST_RESPONSES_TIMEOUT);
  }

  /// Waits like `awaitResponses` until the earlier reads have their responses. Call this before a
  /// request that ends the login, because reads that finish after their login has ended are
  /// rejected.
  public void awaitReads() {
    window.awaitReads(LAST_READS_TIMEOUT);
  }

  /// Registers a new write. The caller completes the returned future when the write is finished.
  public CompletableFuture<Void> beginWrite() {
    CompletableFuture<Void> finished = new CompletableFuture<>();
    lastWrite = finished;
    return finished;
  }

  /// Returns a future that completes when the newest write is finished: it has its response, and
  /// with ack=primary it is also applied on this server, or presumed lost.
  public CompletableFuture<Void> lastWrite() {
    return lastWrite;
  }

  /// Waits until another read may start on this connection. Fewer than `CONCURRENT_READS_MAX` reads
  /// must be running, and the client must have received most of its queued responses. Disconnects a
  /// client that has stopped reading.
  public Quota.Scope beginRead() throws RequestRejectedException, InterruptedException {
    readSlots.acquire();
    if (channel.isClosed() || !channel.awaitBelow(READ_QUEUED_BYTES_MAX, STALL_TIMEOUT)) {
      readSlots.release();
      closeSlow("the client is not reading its responses; reconnect and retry the request");
      throw RequestRejectedException.closed();
    }
    return readSlots::release;
  }

  // ---- responses

  /// Queues the response to a request, and charges it to the quota.
  void respond(Response response, Function<Response, byte[]> encoder) {
    if (response instanceof Response.Rejected rejected && rejected.code().retry()) {
      hasFailedRequest = true;
    }
    send(() -> encode(response, encoder));
  }

  /// Queues an event that the client has requested, as part of a response.
  public void respondWith(SharedEvent event) {
    send(() -> encode(event));
  }

  private void send(Supplier<byte[]> encoder) {
    if (!channel.isClosed()) {
      Quota quota = quota();
      byte[] frame = quota.timed(encoder::get);
      quota.chargeFrame(frame.length);
      onPushed(frame.length == 0 || channel.send(frame));
    }
  }

  private <A extends Response> byte[] encode(A response, Function<? super A, byte[]> encoder) {
    switch (response) {
      case Response.Ok _ -> responseCounts.ok();
      case Response.Rejected rejected -> responseCounts.error(rejected.code());
    }
    return encodeSafely(response, encoder);
  }

  /// Encodes a response or an event. If the encoder throws, closes this connection, so that the
  /// exception does not reach the replica thread.
  private <T> byte[] encodeSafely(T value, Function<? super T, byte[]> encoder) {
    try {
      return encoder.apply(value);
    } catch (RuntimeException e) {
      log.error("client {}: cannot encode {}", number, value.getClass().getSimpleName(), e);
      channel.close();
      return EMPTY_FRAME;
    }
  }

  // ---- events

  byte[] encode(SharedEvent event) {
    return encodeSafely(event, eventEncoder);
  }

  /// Queues an event. Never blocks.
  void push(SharedEvent event) {
    if (!channel.isClosed()) {
      pushEvent(encode(event));
    }
  }

  void pushEvent(byte[] frame) {
    onPushed(frame.length == 0 || channel.sendEvent(frame));
  }

  /// Queues an event that the caller can drop or send later. Returns false if the queue is full, or
  /// memory is short.
  boolean offer(SharedEvent event) {
    byte[] frame = encode(event);
    boolean isQueued = frame.length == 0 || channel.offer(frame);
    if (isQueued) {
      onQueued(event);
      flushQueue.queued(this);
    }
    return isQueued;
  }

  void onQueued(SharedEvent event) {
    if (event.event() instanceof ServerEvent.Message message) {
      lastMessage = Optional.of(message.cursor());
    }
  }

  Optional<String> lastMessage() {
    return lastMessage;
  }

  /// Sends an ERROR that belongs to no request.
  void pushError(ErrorCode code, String message) {
    pushEvent(notice(code, message));
  }

  // ---- the queue of frames

  /// Schedules a flush, or disconnects the client with SLOW_CONSUMER if its queue was full. An
  /// empty frame is not queued, but needs a flush too, because the flush advances `visibleId`.
  private void onPushed(boolean isQueued) {
    if (isQueued) {
      flushQueue.queued(this);
    } else {
      closeSlow("the client reads too slowly; reconnect and resume with the cursor");
    }
  }

  /// Sends the queued frames, and records that the client may now have seen the effects of all
  /// commands up to `id`.
  void flush(long id) {
    visibleId.accumulateAndGet(id, Math::max);
    channel.flush();
  }

  void flush() {
    channel.flush();
  }

  /// Returns the id of the last command whose effects this client may have seen. The client's reads
  /// must include that command, or fail.
  public long visibleId() {
    return visibleId.get();
  }

  boolean awaitBelow(long bytes, Duration timeout) throws InterruptedException {
    return channel.awaitBelow(bytes, timeout);
  }

  // ---- closing

  /// Sends the queued frames, then closes.
  public void closeAfterFlush() {
    channel.closeAfterFlush(EMPTY_FRAME, DRAIN);
  }

  /// Sends the queued frames and a last ERROR, then closes.
  public void closeWith(ErrorCode code, String message) {
    closeWith(new Response.Rejected(code, message), protocol::notice);
  }

  /// Sends the queued frames and a final rejection, then closes.
  public void closeWith(
      Response.Rejected last, Function<? super Response.Rejected, byte[]> encoder) {
    channel.closeAfterFlush(encode(last, encoder), DRAIN);
  }

  /// Discards the queue of a client that reads too slowly, sends SLOW_CONSUMER and closes.
  void closeSlow(String message) {
    if (!channel.isClosed()) {
      channel.discardAndClose(notice(ErrorCode.SLOW_CONSUMER, message), SLOW_DRAIN);
    }
  }

  /// Encodes an error that belongs to no request.
  public byte[] notice(ErrorCode code, String message) {
    return encode(new Response.Rejected(code, message), protocol::notice);
  }

  /// Asks the client to switch to another server. This server keeps serving the client's requests
  /// in the meantime, so a client that switches between two requests has nothing to retry.
  public void requestReconnect(String reason) {
    pushError(ErrorCode.SHUTTING_DOWN, reason);
  }
}
