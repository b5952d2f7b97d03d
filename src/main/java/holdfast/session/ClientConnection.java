package holdfast.session;

import holdfast.api.ErrorCode;
import holdfast.api.EventCursor;
import holdfast.api.service.ClientChannel;
import holdfast.api.service.ClientProtocol;
import holdfast.api.service.Response;
import holdfast.api.service.SharedEvent;
import holdfast.chat.model.RequestKey;
import holdfast.session.limits.RateLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One client's connection, independent of the protocol: its login, its open requests, and its
/// queue of responses and events. Each request gets exactly one response. Thread-safe, except for
/// methods whose comment names the thread that must call them.
public final class ClientConnection {
  /// Maximum number of concurrent reads per connection. Further reads wait.
  private static final int CONCURRENT_READS_MAX = 8;

  /// A read starts only when fewer bytes than this are queued for the client.
  private static final long READ_QUEUED_BYTES_MAX = 256 << 10;

  /// A client that reads nothing for this long is disconnected.
  public static final Duration STALL_TIMEOUT = Duration.ofMinutes(2);

  /// Maximum number of events that are held back until the OK of an ack=all write has been sent.
  private static final int HELD_EVENTS_MAX = 4_096;

  /// Number of password changes that are remembered per connection. A change that has timed out may
  /// still be committed after the client has sent another.
  private static final int NEW_PASSWORD_HASHES_MAX = 4;

  /// Time allowed for sending the queued frames before the connection closes. Input that arrives
  /// during this time is read and discarded. If it were left unread, the kernel would reset the
  /// connection, and the client would not receive the final ERROR.
  public static final Duration DRAIN = Duration.ofSeconds(1);

  /// The drain timeout for a client that is disconnected for reading too slowly. It is longer than
  /// `DRAIN`, because the client must first read the backlog in its kernel buffers.
  private static final Duration SLOW_DRAIN = Duration.ofSeconds(10);

  /// Time allowed for open requests to finish after the client has closed its sending side.
  private static final Duration LAST_RESPONSES_TIMEOUT = Duration.ofSeconds(10);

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
  private final WriteSession session = new WriteSession();
  private final OperatorAuth operatorAuth = new OperatorAuth();
  private final TypingLimit typingLimit = new TypingLimit();

  /// The name that the client program gave in HELLO.
  private volatile String client = "";

  private volatile Optional<Login> login = Optional.empty();
  private volatile boolean isOperator;

  /// Number of logouts on this connection. A running catch-up stops when this number changes,
  /// because its login has then ended. Written by the replica thread.
  private final AtomicInteger epoch = new AtomicInteger();

  /// Whether this connection is in the `FlushQueue`. Replica thread only.
  private boolean awaitsFlush;

  /// See `visibleId()`. Written by the replica thread.
  private volatile long visibleId;

  /// Whether events are pushed as they happen. False while missed events are being sent. Replica
  /// thread only.
  private boolean live;

  /// How far the catch-up has progressed. During catch-up, the client receives the events that it
  /// missed while disconnected. This is the position of the last such event. Replica thread only.
  private EventCursor.Position position = new EventCursor.Position(0, 0);

  /// The position after which the current login receives events. Written by the replica thread.
  private volatile EventCursor.Position eventsFrom = position;

  private final Set<RequestKey> pendingRevocations = ConcurrentHashMap.newKeySet();

  /// The hashes produced by this connection's latest SET_PASSWORD requests, newest first.
  private volatile List<String> newPasswordHashes = List.of();

  /// The ack=all writes that are applied but have no response yet. While this set is not empty,
  /// events are collected in `heldEvents`. Replica thread only.
  private final Set<WriteReply> writesAwaitingAcks = new HashSet<>();

  private final List<byte[]> heldEvents = new ArrayList<>();

  /// A future that completes when the response to this connection's newest write has been sent.
  /// Only the connection's serial executor assigns this field.
  private volatile CompletableFuture<Void> lastWrite = CompletableFuture.completedFuture(null);

  /// @param responseCounts counts the responses sent on this connection
  public ClientConnection(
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
    this.window = new RequestWindow(channel.memory(), channel::isClosed);
    this.executor = new SerialExecutor("client-" + number + "-steps", channel::close);
  }

  /// Returns the number that identifies this connection in the server's log messages.
  public long number() {
    return number;
  }

  /// See `ClientChannel.origin`.
  public String origin() {
    return channel.origin();
  }

  /// See `ClientChannel.remote`.
  public String remote() {
    return channel.remote();
  }

  public boolean isClosed() {
    return channel.isClosed();
  }

  /// Returns the rate limiters of this connection.
  public RateLimits.Allowance allowance() {
    return allowance;
  }

  /// Returns this connection's ordered writes. Replica thread only.
  public WriteSession session() {
    return session;
  }

  /// Returns the state of operator authentication. Only this connection's serial executor may use
  /// it.
  public OperatorAuth operatorAuth() {
    return operatorAuth;
  }

  /// Replica thread only.
  public TypingLimit typingLimit() {
    return typingLimit;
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

  /// Logs this connection in. It will receive the events after `from`. Replica thread only.
  public void logIn(Login newLogin, EventCursor.Position from) {
    login = Optional.of(newLogin);
    position = from;
    eventsFrom = from;
    session.blockedBy = Optional.empty();
    channel.memory().markAuthenticated(newLogin.account());
  }

  /// Marks the client as an authenticated operator. When memory is short, unauthenticated clients
  /// are evicted before operators.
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
  /// expires at the same time as the newly issued token. Replica thread only.
  void renewLogin(long generation, long time) {
    login =
        login.map(old -> new Login(old.account(), old.username(), generation, old.session(), time));
  }

  /// Records the hash of the new password that this connection has sent with SET_PASSWORD.
  public synchronized void addNewPasswordHash(String hash) {
    newPasswordHashes =
        Stream.concat(Stream.of(hash), newPasswordHashes.stream())
            .distinct()
            .limit(NEW_PASSWORD_HASHES_MAX)
            .toList();
  }

  /// Returns whether a recent SET_PASSWORD of this connection has produced `hash`, which proves
  /// that the client knows that password. A request id or a token proves nothing of the kind: the
  /// id can be guessed, and the token copied.
  boolean knowsPassword(String hash) {
    return newPasswordHashes.contains(hash);
  }

  /// Replica thread only.
  public void logOut() {
    login = Optional.empty();
    live = false;
    epoch.incrementAndGet();
  }

  /// Returns the number of logouts on this connection. If the number changes while a background
  /// task runs, the login that the task serves has ended.
  public int epoch() {
    return epoch.get();
  }

  /// Returns the keys of the writes that sign the account out everywhere or delete it, if this
  /// connection has sent them and this server has not applied them yet.
  public Set<RequestKey> pendingRevocations() {
    return pendingRevocations;
  }

  // ---- requests

  /// Counts a request as open until its response is queued.
  ///
  /// @param bytes the length of the request as received
  /// @param encoder encodes the response
  public Responder beginRequest(int bytes, Function<Response, byte[]> encoder) {
    window.beginRequest(bytes);
    return new Responder(this, encoder);
  }

  /// Called when the connection has closed. If the client was not logged in, discards its queued
  /// requests, which could otherwise hold memory for a long time.
  public void onClosed() {
    if (login.isEmpty()) {
      executor.discard();
      window.discard();
    }
  }

  /// Runs a task after this connection's earlier tasks. It runs on the calling thread unless an
  /// earlier task is still running in the background. The task must produce a response.
  public void run(Runnable task) {
    executor.run(task);
  }

  /// Runs a task on a background thread, after this connection's earlier tasks. Use this for a task
  /// that may block. Meanwhile, the connection keeps reading and responds to PING.
  public void runInBackground(Runnable task) {
    executor.runInBackground(task);
  }

  /// Waits until another request may be read, or the connection is closing.
  public void awaitCapacity() {
    window.awaitCapacity();
  }

  /// Returns true if every request has its response.
  public boolean hasNoOpenRequests() {
    return window.isEmpty();
  }

  /// Waits until at most `left` requests still have no response. Gives up after
  /// `LAST_RESPONSES_TIMEOUT`.
  public void awaitResponses(int left) {
    if (!window.awaitAtMost(left, LAST_RESPONSES_TIMEOUT)) {
      log.debug("client {} is being closed while it still has open requests", number);
    }
  }

  /// Waits until the earlier reads have their responses, but no longer than
  /// `LAST_RESPONSES_TIMEOUT`. Call this before a request that ends the login, because reads that
  /// finish after their login has ended are rejected.
  public void awaitReads() {
    window.awaitReads(LAST_RESPONSES_TIMEOUT);
  }

  /// Registers a new write. The caller completes the returned future when it sends the response.
  public CompletableFuture<Void> beginWrite() {
    CompletableFuture<Void> responded = new CompletableFuture<>();
    lastWrite = responded;
    return responded;
  }

  /// Returns a future that completes when the newest write has its response.
  public CompletableFuture<Void> lastWrite() {
    return lastWrite;
  }

  /// Registers a read. Until `endRead` is called, the read counts as several requests towards the
  /// connection's limit on open requests.
  public void beginRead() {
    window.beginRead();
  }

  public void endRead() {
    window.endRead();
  }

  /// Waits until another read may start on this connection. Fewer than `CONCURRENT_READS_MAX` reads
  /// must be running, and the client must have received most of its queued responses.
  ///
  /// If this returns true, the caller must call `releaseReadSlot`. Returns false if the connection
  /// is closed. If the client has stopped reading, closes the connection and returns false.
  public boolean acquireReadSlot() throws InterruptedException {
    readSlots.acquire();
    if (channel.isClosed() || !channel.awaitBelow(READ_QUEUED_BYTES_MAX, STALL_TIMEOUT)) {
      readSlots.release();
      closeSlow("the client is not reading its responses; reconnect and retry the request");
      return false;
    }
    return true;
  }

  public void releaseReadSlot() {
    readSlots.release();
  }

  // ---- responses

  /// Sends the response to an open request.
  void respond(Response response, Function<Response, byte[]> encoder) {
    push(encode(response, encoder));
    // The response must be queued before the request is marked as finished. As soon as no request
    // is open, the connection may close, and a later frame would be lost.
    window.end(1);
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

  /// Returns true if events are pushed as they happen. Replica thread only.
  public boolean isLive() {
    return live;
  }

  /// Ends the catch-up: from now on, events are pushed as they happen. Replica thread only.
  public void goLive() {
    live = true;
  }

  /// Returns how far the catch-up has progressed: the position of the last event that the client
  /// received during catch-up. Replica thread only.
  public EventCursor.Position position() {
    return position;
  }

  /// Replica thread only.
  public void sentUpTo(EventCursor.Position reached) {
    position = reached;
  }

  /// Returns the position after which this login receives events.
  public EventCursor.Position eventsFrom() {
    return eventsFrom;
  }

  /// Holds back this connection's events until `reply`, the response to an ack=all write, has been
  /// sent. The write is already applied, but the client must receive its OK before its events.
  /// Replica thread only.
  public void holdEvents(WriteReply reply) {
    writesAwaitingAcks.add(reply);
  }

  /// Records that `reply` has been sent. Then sends the held events, unless another ack=all write
  /// is still waiting for its response. Replica thread only.
  public void releaseEvents(WriteReply reply) {
    if (writesAwaitingAcks.remove(reply) && writesAwaitingAcks.isEmpty()) {
      List<byte[]> frames = List.copyOf(heldEvents);
      heldEvents.clear();
      frames.forEach(this::push);
    }
  }

  /// See `ClientProtocol.seesPresenceInRooms`.
  public boolean seesPresenceInRooms() {
    return protocol.seesPresenceInRooms();
  }

  /// See `ClientProtocol.keepsToken`.
  public boolean keepsToken() {
    return protocol.keepsToken();
  }

  /// See `ClientProtocol.watches`.
  public boolean watches(String username) {
    return protocol.watches(username);
  }

  /// Queues an event. While an ack=all write is waiting for its OK, the event is held back so that
  /// the OK arrives first. Replica thread only.
  public void push(SharedEvent event) {
    if (channel.isClosed()) {
      return;
    }
    byte[] frame = encodeSafely(event, eventEncoder);
    if (writesAwaitingAcks.isEmpty()) {
      push(frame);
    } else if (heldEvents.size() < HELD_EVENTS_MAX) {
      heldEvents.add(frame);
    } else {
      closeSlow(
          "too many events accumulated while a write with ack=all was waiting for the other servers; reconnect and resume with the cursor");
    }
  }

  /// Queues an event immediately, even while other events are being held back for an ack=all write.
  /// Never blocks.
  public void pushNow(SharedEvent event) {
    push(encodeSafely(event, eventEncoder));
  }

  /// Queues an event that the caller can drop or send later. Returns false if the queue is full, or
  /// memory is short.
  public boolean offer(SharedEvent event) {
    byte[] frame = encodeSafely(event, eventEncoder);
    boolean isQueued = frame.length == 0 || channel.offer(frame);
    if (isQueued) {
      flushQueue.queued(this);
    }
    return isQueued;
  }

  /// Sends an ERROR that belongs to no request.
  public void pushError(ErrorCode code, String message) {
    push(notice(code, message));
  }

  // ---- the queue of frames

  /// Queues a frame. If the queue is full, sends SLOW_CONSUMER and disconnects the client. Never
  /// blocks.
  private void push(byte[] frame) {
    // An empty frame means that the protocol handled the event but has nothing to send. Schedule a
    // flush anyway, because the flush advances `visibleId`.
    if (frame.length == 0 || channel.send(frame)) {
      flushQueue.queued(this);
    } else {
      closeSlow("the client reads too slowly; reconnect and resume with the cursor");
    }
  }

  /// Marks the connection as waiting for `FlushQueue.flush`. Returns false if it was already
  /// marked. Replica thread only.
  boolean markForFlush() {
    boolean isNew = !awaitsFlush;
    awaitsFlush = true;
    return isNew;
  }

  /// Sends the queued frames, and records that the client may now have seen the effects of all
  /// commands up to `id`. Replica thread only.
  void flush(long id) {
    awaitsFlush = false;
    visibleId = Math.max(visibleId, id);
    channel.flush();
  }

  void flush() {
    channel.flush();
  }

  /// Returns the id of the last command whose effects this client may have seen. The client's reads
  /// must include that command, or fail.
  public long visibleId() {
    return visibleId;
  }

  public boolean awaitBelow(long bytes, Duration timeout) throws InterruptedException {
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
  private void closeSlow(String message) {
    channel.discardAndClose(notice(ErrorCode.SLOW_CONSUMER, message), SLOW_DRAIN);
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
