package holdfast.gateway.irc;

import holdfast.api.RequestHeader;
import holdfast.api.service.ChatSession;
import holdfast.api.service.ClientChannel;
import holdfast.quota.LifeCycle;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The state of one IRC client. It is changed by commands, on the connection's thread, and by tasks
/// that look up data for events, on a temporary virtual thread. Commands and tasks never run
/// concurrently. The replica thread reads the state when it formats events.
final class IrcClient {
  /// The prefix of the `request_id`s of IRC clients.
  private static final String REQUEST_PREFIX = "irc.";

  /// Estimated memory of a queued or running task, including its thread's stack.
  private static final int TASK_BYTES = 3 << 10;

  /// Estimated memory of one room, read marker or monitored nick.
  private static final int ENTRY_BYTES = 160;

  /// Maximum number of queued tasks. A client is disconnected if it would exceed this limit.
  private static final int TASKS_MAX = 4_096;

  /// Maximum time that a command waits for queued tasks, which other users can cause at will.
  private static final long TASKS_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(50);

  private static final Logger log = LoggerFactory.getLogger(IrcClient.class);

  private final ChatSession session;
  private final ClientChannel channel;
  private final IrcConnection.Shared shared;
  private final ReadMarkers markers = new ReadMarkers();
  private final Multiline multiline = new Multiline();
  private final LeftRooms leftRooms = new LeftRooms();
  private final Replay replay = new Replay(this);

  /// The bytes that `chargeState` has charged to the memory budget.
  private final AtomicLong chargedBytes = new AtomicLong();

  private final AtomicLong requests = new AtomicLong();
  private final AtomicLong batches = new AtomicLong();

  /// The rooms that the client knows it is in, because this server has sent it a JOIN line for
  /// each.
  private final Set<String> rooms = ConcurrentHashMap.newKeySet();

  /// The nicks that the client watches with MONITOR.
  private final Set<String> monitored = ConcurrentHashMap.newKeySet();

  /// Queued tasks that look up data for events. This queue's lock guards the queue and `hasThread`.
  private final Queue<Task> tasks = new ArrayDeque<>(2);

  private boolean hasThread;

  /// Held while a command or a task runs.
  private final ReentrantLock commandLock = new ReentrantLock(true);

  private volatile Set<Capability> capabilities = Set.of();
  private volatile String nick = "*";
  private volatile Optional<SignedIn> account = Optional.empty();
  private volatile boolean isRegistered;
  private volatile Profiles.Profile profile = new Profiles.Profile("", "", Optional.empty());

  /// The labeled reply in progress, if any. If the labeled command made a write, the events of that
  /// write are sent as part of this reply.
  private volatile Optional<Reply> labeledReply = Optional.empty();

  /// @param bytes the task's memory, including the event that it holds
  private record Task(Consumer<Reply> work, int bytes) {}

  /// The account that is signed in.
  ///
  /// @param device the name of the device; each device of an account has its own event cursor
  /// @param connection distinguishes this connection from the device's earlier connections
  /// @param token the token with which this connection can send LOGIN again
  /// @param cursor the position of the event stream at sign-in
  /// @param guest whether this is a guest account, which has no password and is deleted after the
  ///   connection ends. IRC clients are told that a guest has no account.
  record SignedIn(
      String username,
      String device,
      String connection,
      String token,
      String cursor,
      boolean guest) {
    /// Returns a copy for a guest who has now chosen a password.
    SignedIn registered() {
      return new SignedIn(username, device, connection, token, cursor, false);
    }
  }

  IrcClient(ChatSession session, ClientChannel channel, IrcConnection.Shared shared) {
    this.session = session;
    this.channel = channel;
    this.shared = shared;
  }

  ChatSession session() {
    return session;
  }

  ClientChannel channel() {
    return channel;
  }

  IrcConnection.Shared shared() {
    return shared;
  }

  String server() {
    return shared.name();
  }

  ReadMarkers markers() {
    return markers;
  }

  Replay replay() {
    return replay;
  }

  Multiline multiline() {
    return multiline;
  }

  /// Charges the state that a client can enlarge to the connection's memory budget, or releases it
  /// if the connection is closed. Call this after that state has changed. Thread-safe.
  void chargeState() {
    long entries =
        (long) rooms.size() + monitored.size() + markers.size() + leftRooms.size() + replay.size();
    long bytes = channel.isClosed() ? 0 : entries * ENTRY_BYTES + multiline.bytes();
    channel.memory().add(bytes - chargedBytes.getAndSet(bytes));
    if (bytes > 0 && channel.isClosed()) {
      chargeState(); // `onClosed` may have run in the meantime.
    }
  }

  LeftRooms leftRooms() {
    return leftRooms;
  }

  Set<String> rooms() {
    return rooms;
  }

  Set<String> monitored() {
    return monitored;
  }

  Set<Capability> capabilities() {
    return capabilities;
  }

  void setCapabilities(Set<Capability> requested) {
    capabilities = Set.copyOf(requested);
  }

  boolean has(Capability capability) {
    return capabilities.contains(capability);
  }

  /// Returns the nick, or `*` if there is none yet. After sign-in, the nick is the account's name.
  String nick() {
    return nick;
  }

  void setNick(String name) {
    nick = name;
  }

  /// Follows the rename of the account. Its profile is stored under the nick, and moves with it.
  void onRenamed(String name) {
    shared.profiles().remove(this);
    nick = name;
    markRegistered();
  }

  Optional<SignedIn> account() {
    return account;
  }

  /// Returns whether the user has signed in as a guest, without a password.
  boolean isGuest() {
    return account.filter(SignedIn::guest).isPresent();
  }

  void signIn(SignedIn signedIn) {
    account = Optional.of(signedIn);
  }

  /// Returns whether the client has completed IRC registration, and may use all commands.
  boolean isRegistered() {
    return isRegistered;
  }

  void markRegistered() {
    isRegistered = true;
    shared.profiles().add(this);
    if (channel.isClosed()) {
      // `onClosed` may have run before this client was added to the profiles. Remove the client
      // here, because nothing else would.
      shared.profiles().remove(this);
    }
  }

  /// Returns the profile that the client has set for its user.
  Profiles.Profile profile() {
    return profile;
  }

  void setProfile(Profiles.Profile newProfile) {
    profile = newProfile;
  }

  /// Returns this user's source prefix, `nick!user@host`.
  String source() {
    return shared.source(nick);
  }

  // ---- requests

  /// Returns a header with a new request_id, which makes a write idempotent.
  RequestHeader newWrite() {
    return RequestHeader.of(connectionPrefix() + requests.incrementAndGet());
  }

  /// Returns a new name for a batch of lines.
  String newBatch() {
    return Long.toString(batches.incrementAndGet(), Character.MAX_RADIX);
  }

  void setLabeledReply(Optional<Reply> reply) {
    labeledReply = reply;
  }

  /// Returns the labeled reply that the event at `cursor` belongs to, if any.
  Optional<Reply> replyFor(String cursor) {
    return labeledReply.filter(reply -> reply.isCauseOf(cursor));
  }

  /// Returns the prefix of this connection's request ids.
  private String connectionPrefix() {
    return account.map(own -> devicePrefix() + own.connection() + ".").orElse(REQUEST_PREFIX);
  }

  /// Returns the prefix of this device's request ids, on all its connections.
  private String devicePrefix() {
    return account.map(own -> REQUEST_PREFIX + own.device() + ".").orElse(REQUEST_PREFIX);
  }

  /// Returns whether this connection sent the request.
  boolean isOwn(String requestId) {
    return requestId.startsWith(connectionPrefix());
  }

  /// Returns whether this device sent the request, on this connection or an earlier one.
  boolean isOfDevice(String requestId) {
    return requestId.startsWith(devicePrefix());
  }

  // ---- the thread

  /// Runs a command on the calling thread, after the queued tasks unless they take too long.
  void runCommand(Runnable command) {
    commandLock.lock();
    try {
      runWaiting(TASKS_NANOS_MAX);
      command.run();
    } finally {
      chargeState();
      commandLock.unlock();
    }
  }

  /// Queues a task that sends lines to the client other than in reply to a command. The task may
  /// make blocking requests to build those lines. This method never blocks.
  ///
  /// @param textLength the number of characters that `work` holds
  void sendUnsolicited(int textLength, Consumer<Reply> work) {
    Task task = new Task(work, TASK_BYTES + Character.BYTES * textLength);
    boolean isFull;
    synchronized (tasks) {
      isFull = tasks.size() >= TASKS_MAX;
      if (!isFull) {
        tasks.add(task);
      }
      if (!hasThread) {
        hasThread = true;
        Thread.ofVirtual().name("irc-client").start(this::runAll);
      }
    }
    if (isFull) {
      channel.close();
    } else {
      channel.memory().addEvents(task.bytes());
    }
  }

  private void runAll() {
    while (true) {
      synchronized (tasks) {
        if (tasks.isEmpty()) {
          hasThread = false;
          return;
        }
      }
      runCommand(() -> {});
    }
  }

  /// Runs the tasks that are queued now, but starts none after `nanosMax`. May only be called from
  /// a command or a task.
  void runWaiting(long nanosMax) {
    long startNanos = System.nanoTime();

    int count;
    synchronized (tasks) {
      count = tasks.size();
    }
    for (int i = 0; i < count && System.nanoTime() - startNanos < nanosMax; i++) {
      Task task;
      synchronized (tasks) {
        task = tasks.poll();
      }
      if (task == null) {
        return; // A nested `runWaiting` has run the remaining tasks.
      }
      try (var _ = channel.quota().beginWork(channel.lifeCycle())) {
        if (!channel.isClosed()) {
          new Reply(this, 0).run(task.work());
        }
      } catch (RuntimeException | Error e) {
        log.error("internal error: closed the connection of IRC client {}", channel.remote(), e);
        channel.close();
      } finally {
        channel.memory().addEvents(-task.bytes());
      }
    }
  }

  /// Runs a task on its own virtual thread after `ms` milliseconds.
  static void later(long ms, Runnable task) {
    CompletableFuture.delayedExecutor(
            ms, TimeUnit.MILLISECONDS, work -> Thread.ofVirtual().name("irc-later").start(work))
        .execute(task);
  }

  /// Passes a new future to `begin`, and waits until that future completes.
  ///
  /// @throws CancellationException if the connection is closed, or closes meanwhile
  <T> T await(Consumer<CompletableFuture<T>> begin) {
    CompletableFuture<T> result = new CompletableFuture<>();
    if (!channel.isClosed()) {
      begin.accept(result);
    }
    Thread self = Thread.currentThread();
    CompletableFuture<T> _ = result.whenComplete((_, _) -> LockSupport.unpark(self));
    boolean isOpen = true;
    while (isOpen && !result.isDone()) {
      isOpen = channel.lifeCycle().park(LifeCycle.State.CLOSING, Long.MAX_VALUE);
    }

    result.cancel(false);
    return result.join();
  }

  void onClosed() {
    chargeState();
    shared.profiles().remove(this);
  }

  // ---- lines

  /// Sends an unsolicited line now.
  void send(ServerLine line) {
    queue(List.of(line), true);
    channel.flush();
  }

  /// Queues lines for the next flush. Disconnects the client if its queue is full.
  ///
  /// @param isUnsolicited whether the lines count as events; see `ClientChannel.Memory.addEvents`
  void queue(List<ServerLine> lines, boolean isUnsolicited) {
    if (lines.isEmpty() || channel.isClosed()) {
      return;
    }
    byte[] frame = ServerLine.encode(lines);
    if (!isUnsolicited) {
      channel.quota().chargeFrame(frame.length);
    }
    if (!(isUnsolicited ? channel.sendEvent(frame) : channel.send(frame)) && !channel.isClosed()) {
      channel.close();
    }
  }
}
