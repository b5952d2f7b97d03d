package holdfast.session;

import holdfast.api.ErrorCode;
import holdfast.api.EventCursor;
import holdfast.api.service.ClientChannel;
import holdfast.api.service.ClientProtocol;
import holdfast.api.service.Response;
import holdfast.api.service.SharedEvent;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One client's connection, independent of the protocol: its login, its open requests, and its
/// queue of answers and events. Each request gets exactly one answer. Thread-safe, except for
/// methods whose comment names the thread that calls them.
public final class ClientConnection {
  /// Reads that one connection may run at the same time; further ones wait.
  private static final int CONCURRENT_READS_MAX = 8;

  /// A read starts only when fewer bytes than this are queued for the client.
  private static final long READ_QUEUED_BYTES_MAX = 256 << 10;

  /// A client that reads nothing for this long is disconnected.
  public static final Duration STALLED_MAX = Duration.ofMinutes(2);

  /// Events held back until the OK of a write with ack=all has been sent.
  private static final int HELD_EVENTS_MAX = 4_096;

  /// Time for queued frames to leave before the connection closes. Input that arrives meanwhile is
  /// read and dropped: unread input would make the kernel reset the connection, and the last ERROR
  /// would be lost.
  public static final Duration DRAIN = Duration.ofSeconds(1);

  /// Like `DRAIN`, for a client that reads too slowly: data already in its kernel buffers leaves
  /// first.
  private static final Duration SLOW_DRAIN = Duration.ofSeconds(10);

  /// Time for open requests to finish after the client has closed its sending side.
  private static final Duration LAST_REPLIES_MAX = Duration.ofSeconds(10);

  private static final byte[] NOTHING = {};

  private static final Logger log = LoggerFactory.getLogger(ClientConnection.class);

  private final long number;
  private final ClientChannel channel;
  private final ClientProtocol protocol;
  private final Function<SharedEvent, byte[]> eventEncoder;
  private final RateLimits.Allowance allowance;
  private final FlushQueue flushQueue;
  private final ResultCounts answers;
  private final RequestWindow window;
  private final SerialExecutor executor;
  private final Semaphore readSlots = new Semaphore(CONCURRENT_READS_MAX, true);
  private final WriteSession session = new WriteSession();
  private final OperatorAuth operatorAuth = new OperatorAuth();
  private final TypingLimit typingLimit = new TypingLimit();

  /// Written by the replica thread.
  private volatile String client = "";

  private volatile Optional<Login> login = Optional.empty();

  /// Number of logouts. Written by the replica thread; a running catch-up compares it to detect
  /// that its login has ended.
  private final AtomicInteger epoch = new AtomicInteger();

  /// Replica thread: this connection is in the `FlushQueue`.
  private boolean awaitsFlush;

  /// Written by the replica thread: see `visibleId()`.
  private volatile long visibleId;

  /// Replica thread: events are pushed as they happen. Before that, missed events are sent, and
  /// `position` is the last one sent.
  private boolean live;

  /// Replica thread.
  private EventCursor.Position position = new EventCursor.Position(0, 0);

  /// Written by the replica thread.
  private volatile EventCursor.Position eventsFrom = position;

  private final Set<String> pendingTokenVoids = ConcurrentHashMap.newKeySet();

  /// Replica thread: writes with ack=all that are applied but not yet answered, and the events held
  /// back until then.
  private final Set<WriteReply> unansweredWrites = new HashSet<>();

  private final List<byte[]> heldEvents = new ArrayList<>();

  /// Completes when the newest write is answered. Replaced only by the connection's serial
  /// executor.
  private volatile CompletableFuture<Void> lastWrite = CompletableFuture.completedFuture(null);

  /// @param answers counts what this connection is answered
  public ClientConnection(
      long number,
      ClientChannel channel,
      ClientProtocol protocol,
      RateLimits.Allowance allowance,
      FlushQueue flushQueue,
      ResultCounts answers) {
    this.number = number;
    this.channel = channel;
    this.protocol = protocol;
    this.eventEncoder = protocol::event;
    this.allowance = allowance;
    this.flushQueue = flushQueue;
    this.answers = answers;
    this.window = new RequestWindow(channel.memory(), channel::isClosed);
    this.executor = new SerialExecutor("client-" + number + "-steps", channel::close);
  }

  /// Identifies the connection in the log.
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

  /// The rate limits of this connection.
  public RateLimits.Allowance allowance() {
    return allowance;
  }

  /// Replica thread: this connection's writes, in order.
  public WriteSession session() {
    return session;
  }

  /// Only for tasks of this connection's serial executor.
  public OperatorAuth operatorAuth() {
    return operatorAuth;
  }

  /// Replica thread.
  public TypingLimit typingLimit() {
    return typingLimit;
  }

  // ---- login

  /// The name of the client's program, for the list of sessions; empty until HELLO.
  public String client() {
    return client;
  }

  public void setClient(String name) {
    client = name;
  }

  /// See `ClientChannel.setIdleTimeout`.
  public void setSilenceMax(Duration most) {
    channel.setIdleTimeout(most);
  }

  public Optional<Login> login() {
    return login;
  }

  /// The id of the account that is logged in; 0 without a login.
  public long accountOrZero() {
    return login.map(Login::account).orElse(0L);
  }

  /// Replica thread: logs in. Events after `from` are to be sent.
  public void logIn(Login newLogin, EventCursor.Position from) {
    login = Optional.of(newLogin);
    position = from;
    eventsFrom = from;
    session.blockedBy = Optional.empty();
    channel.memory().markAuthenticated(newLogin.account());
  }

  /// The client has proved to be an operator's: its connection is not closed in favour of
  /// strangers.
  public void trustOperator() {
    channel.memory().markAuthenticated(0);
  }

  /// Replica thread: the login continues after a change of the password at `time`, as long as the
  /// token of the new generation does.
  public void renewLogin(long generation, long time) {
    login =
        login.map(old -> new Login(old.account(), old.username(), generation, old.session(), time));
  }

  /// Replica thread.
  public void logOut() {
    login = Optional.empty();
    live = false;
    epoch.incrementAndGet();
  }

  /// Number of logouts. A background task for a login compares it to detect that the login has
  /// ended.
  public int epoch() {
    return epoch.get();
  }

  /// The request_ids of this connection's writes that void tokens and are not yet applied on this
  /// server.
  public Set<String> pendingTokenVoids() {
    return pendingTokenVoids;
  }

  // ---- requests

  /// Counts a request as open until its answer is queued.
  ///
  /// @param bytes its length as it was received
  /// @param encoder encodes the answer
  public Responder beginRequest(int bytes, Function<Response, byte[]> encoder) {
    window.beginRequest(bytes);
    return new Responder(this, encoder);
  }

  /// The connection is closed. The requests of a client that has not signed in are forgotten, as
  /// far as they have not begun: they could hold memory long after it.
  public void onClosed() {
    if (login.isEmpty()) {
      executor.discard();
      window.discard();
    }
  }

  /// Runs a task after this connection's earlier ones: on the calling thread, unless one of those
  /// is still in the background. The task must end in an answer.
  public void run(Runnable task) {
    executor.run(task);
  }

  /// Like `run`, on another thread, for a task that may wait. Meanwhile the connection is read, and
  /// PING is answered.
  public void runInBackground(Runnable task) {
    executor.runInBackground(task);
  }

  /// Waits until another request may be read, or the connection is closing.
  public void awaitRoom() {
    window.awaitRoom();
  }

  /// Whether all requests are answered.
  public boolean isAnswered() {
    return window.isEmpty();
  }

  /// Waits until at most `left` requests are open, but no longer than `LAST_REPLIES_MAX`.
  public void awaitReplies(int left) {
    if (!window.awaitAtMost(left, LAST_REPLIES_MAX)) {
      log.debug("client {} is closed with requests open", number);
    }
  }

  /// Registers a new write. The caller completes the returned future when the write is answered.
  public CompletableFuture<Void> beginWrite() {
    CompletableFuture<Void> answered = new CompletableFuture<>();
    lastWrite = answered;
    return answered;
  }

  /// Completes when the newest write is answered.
  public CompletableFuture<Void> lastWrite() {
    return lastWrite;
  }

  /// Registers a read. Until `endRead` it takes more of the request window than other requests.
  public void beginRead() {
    window.beginRead();
  }

  public void endRead() {
    window.endRead();
  }

  /// Waits until fewer than `CONCURRENT_READS_MAX` reads of this connection run and the client has
  /// taken most of its queued replies. Returns false if the connection is closed, or was closed now
  /// because the client reads nothing. After true, the caller must call `releaseReadSlot`.
  public boolean acquireReadSlot() throws InterruptedException {
    readSlots.acquire();
    if (channel.isClosed() || !channel.awaitBelow(READ_QUEUED_BYTES_MAX, STALLED_MAX)) {
      readSlots.release();
      closeSlow("the client does not read its replies; reconnect and repeat the request");
      return false;
    }
    return true;
  }

  public void releaseReadSlot() {
    readSlots.release();
  }

  // ---- answers

  /// Answers an open request.
  void answer(Response answer, Function<Response, byte[]> encoder) {
    push(encode(answer, encoder));
    // After queuing the frame: once no request is open, the connection may close its queue.
    window.end(1);
  }

  private <A extends Response> byte[] encode(A answer, Function<? super A, byte[]> encoder) {
    switch (answer) {
      case Response.Ok _ -> answers.ok();
      case Response.Rejected refused -> answers.error(refused.code());
    }
    return encodeSafely(answer, encoder);
  }

  /// A failure of the protocol closes this connection, and does not reach the replica thread.
  private <T> byte[] encodeSafely(T told, Function<? super T, byte[]> encoder) {
    try {
      return encoder.apply(told);
    } catch (RuntimeException e) {
      log.error("client {}: cannot be told {}", number, told.getClass().getSimpleName(), e);
      channel.close();
      return NOTHING;
    }
  }

  // ---- events

  /// Replica thread: whether events are pushed as they happen.
  public boolean isLive() {
    return live;
  }

  /// Replica thread: marks missed events as sent; from now on events are pushed as they happen.
  public void goLive() {
    live = true;
  }

  /// Replica thread: the last event sent while catching up.
  public EventCursor.Position position() {
    return position;
  }

  /// Replica thread.
  public void sentUpTo(EventCursor.Position reached) {
    position = reached;
  }

  /// The position after which this login receives events.
  public EventCursor.Position eventsFrom() {
    return eventsFrom;
  }

  /// Replica thread: holds back events until the write of `reply`, which is applied already, is
  /// answered.
  public void holdEvents(WriteReply reply) {
    unansweredWrites.add(reply);
  }

  /// Replica thread: the write of `reply` is answered. Sends the events held back if no other write
  /// holds them.
  public void releaseEvents(WriteReply reply) {
    if (unansweredWrites.remove(reply) && unansweredWrites.isEmpty()) {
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

  /// Replica thread: queues an event. It follows the OK of the write that caused it.
  public void push(SharedEvent event) {
    if (channel.isClosed()) {
      return;
    }
    byte[] frame = encodeSafely(event, eventEncoder);
    if (unansweredWrites.isEmpty()) {
      push(frame);
    } else if (heldEvents.size() < HELD_EVENTS_MAX) {
      heldEvents.add(frame);
    } else {
      closeSlow(
          "too many events while a write with ack=all waited; reconnect and resume with the cursor");
    }
  }

  /// Queues an event immediately, even while others are held back. Never blocks.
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
    // Also without bytes `flush` must follow: it says what the protocol knows by now.
    if (frame.length == 0 || channel.send(frame)) {
      flushQueue.queued(this);
    } else {
      closeSlow("the client reads too slowly; reconnect and resume with the cursor");
    }
  }

  /// Replica thread: marks the connection as waiting for `FlushQueue.flush`. Returns false if it
  /// was marked already.
  boolean awaitFlush() {
    boolean isNew = !awaitsFlush;
    awaitsFlush = true;
    return isNew;
  }

  /// Replica thread: sends the queued frames. They may reveal the effects of all commands up to
  /// `id`.
  void flush(long id) {
    awaitsFlush = false;
    visibleId = Math.max(visibleId, id);
    channel.flush();
  }

  void flush() {
    channel.flush();
  }

  /// The last command whose effects this client may have seen. Its reads must include that command,
  /// or fail.
  public long visibleId() {
    return visibleId;
  }

  public boolean awaitBelow(long bytes, Duration within) throws InterruptedException {
    return channel.awaitBelow(bytes, within);
  }

  // ---- closing

  /// Sends the queued frames, then closes.
  public void closeAfterFlush() {
    channel.closeAfterFlush(NOTHING, DRAIN);
  }

  /// Sends the queued frames and a last ERROR, then closes.
  public void closeWith(ErrorCode code, String message) {
    closeWith(new Response.Rejected(code, message), protocol::notice);
  }

  /// Sends the queued frames and a last refusal, then closes.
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

  /// Asks the client to connect to another server, while this one still answers its requests. A
  /// client that does so between two requests has no request that fails or is repeated.
  public void askToLeave(String reason) {
    pushError(ErrorCode.SHUTTING_DOWN, reason);
  }
}
