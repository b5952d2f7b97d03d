package holdfast.gateway.irc;

import holdfast.api.RequestHeader;
import holdfast.api.service.ChatSession;
import holdfast.api.service.ClientChannel;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The state of one IRC client. Commands change it on the connection's thread, and lookups for
/// events on a virtual thread that exists only while there is work; one at a time. Events read it
/// on the replica thread.
final class IrcClient {
  /// Marks the requests of IRC clients in `request_id`.
  private static final String REQUESTS = "irc.";

  /// Memory of a task that waits or runs, with the stack of its thread.
  private static final int TASK_BYTES = 3 << 10;

  /// Tasks that may wait; a client whose events cause more is disconnected.
  private static final int TASKS_MAX = 4_096;

  /// Interval at which a waiting thread checks whether the connection is closed.
  private static final long CHECK_MS = 200;

  private static final Logger log = LoggerFactory.getLogger(IrcClient.class);

  private final ChatSession session;
  private final ClientChannel channel;
  private final IrcConnection.Shared shared;
  private final ReadMarkers markers = new ReadMarkers();
  private final AtomicLong requests = new AtomicLong();
  private final AtomicLong batches = new AtomicLong();

  /// The rooms whose window the client has open.
  private final Set<String> rooms = ConcurrentHashMap.newKeySet();

  /// The names that the client has given to MONITOR.
  private final Set<String> monitored = ConcurrentHashMap.newKeySet();

  /// Lookups for events that have not begun. Guarded by itself, as is `hasThread`.
  private final Queue<Runnable> tasks = new ArrayDeque<>(2);

  private boolean hasThread;

  /// Held while a command or a task runs.
  private final ReentrantLock turn = new ReentrantLock(true);

  private volatile Set<Capability> capabilities = Set.of();
  private volatile Set<Capability> eventCapabilities = Set.of();
  private volatile String nick = "*";
  private volatile Optional<SignedIn> account = Optional.empty();
  private volatile boolean isWelcome;
  private volatile Profiles.Profile profile = new Profiles.Profile("", "", Optional.empty());

  /// The reply that gets the events which it causes.
  private volatile Optional<Reply> asker = Optional.empty();

  /// The account that is signed in.
  ///
  /// @param device one of the account's devices; each has a place in the stream of events
  /// @param connection tells this connection from the device's earlier ones
  /// @param token for a further LOGIN on this connection
  /// @param cursor where the stream of events was at the sign-in
  /// @param guest without a password: the account ends with the connection, and IRC calls it none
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

  Set<String> rooms() {
    return rooms;
  }

  Set<String> monitored() {
    return monitored;
  }

  Set<Capability> capabilities() {
    return capabilities;
  }

  void setCapabilities(Set<Capability> asked) {
    capabilities = Set.copyOf(asked);
    eventCapabilities =
        asked.stream()
            .filter(EventLines.CAPABILITIES::contains)
            .collect(Collectors.toUnmodifiableSet());
  }

  /// The client's capabilities that change how events are encoded.
  Set<Capability> eventCapabilities() {
    return eventCapabilities;
  }

  boolean has(Capability capability) {
    return capabilities.contains(capability);
  }

  /// The nick, which is the account's name once it has signed in; `*` before there is one.
  String nick() {
    return nick;
  }

  void setNick(String name) {
    nick = name;
  }

  Optional<SignedIn> account() {
    return account;
  }

  /// Whether the user has entered without a password.
  boolean isGuest() {
    return account.filter(SignedIn::guest).isPresent();
  }

  void signIn(SignedIn signedIn) {
    account = Optional.of(signedIn);
  }

  /// Whether the client has been welcomed, and may use all commands.
  boolean isWelcome() {
    return isWelcome;
  }

  void welcome() {
    isWelcome = true;
    shared.profiles().add(this);
    if (channel.isClosed()) {
      // `onClosed` may have run before the line above.
      shared.profiles().remove(this);
    }
  }

  /// What the client says about its user.
  Profiles.Profile profile() {
    return profile;
  }

  void setProfile(Profiles.Profile said) {
    profile = said;
  }

  /// How lines name this user as their source.
  String source() {
    return shared.source(nick);
  }

  // ---- requests

  /// The header of a write that is made once, however often it is repeated.
  RequestHeader newWrite() {
    return RequestHeader.of(connectionPrefix() + requests.incrementAndGet());
  }

  /// A name for a batch of lines.
  String newBatch() {
    return Long.toString(batches.incrementAndGet(), Character.MAX_RADIX);
  }

  void setAsker(Optional<Reply> reply) {
    asker = reply;
  }

  /// The answer that an event belongs to, if it does.
  Optional<Reply> askerOf(String cursor) {
    return asker.filter(reply -> reply.isCauseOf(cursor));
  }

  /// Begins the ids of this connection's requests.
  private String connectionPrefix() {
    return account.map(own -> devicePrefix() + own.connection() + ".").orElse(REQUESTS);
  }

  /// Begins the ids of this device's requests, on all its connections.
  private String devicePrefix() {
    return account.map(own -> REQUESTS + own.device() + ".").orElse(REQUESTS);
  }

  /// Whether this connection sent the request.
  boolean isOwn(String requestId) {
    return requestId.startsWith(connectionPrefix());
  }

  /// Whether this device sent the request, on this connection or an earlier one.
  boolean isOfDevice(String requestId) {
    return requestId.startsWith(devicePrefix());
  }

  // ---- the thread

  /// Runs a command on the calling thread, after the tasks that wait.
  void runCommand(Runnable command) {
    turn.lock();
    try {
      runWaiting();
      command.run();
    } finally {
      turn.unlock();
    }
  }

  /// Runs a task, which may block, after the earlier ones. Never blocks.
  private void execute(Runnable task) {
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
      channel.memory().add(TASK_BYTES);
    }
  }

  /// Sends lines that no command has asked for, and that need requests. Never blocks.
  void tell(Consumer<Reply> work) {
    execute(() -> new Reply(this, 0).run(work));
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

  /// Runs the tasks that wait now. Only within a command or a task.
  void runWaiting() {
    int count;
    synchronized (tasks) {
      count = tasks.size();
    }
    for (int i = 0; i < count; i++) {
      Runnable task;
      synchronized (tasks) {
        task = tasks.poll();
      }
      if (task == null) {
        return; // A task has called this method, too.
      }
      try {
        task.run();
      } catch (RuntimeException | Error e) {
        log.error("IRC client {} is disconnected because of a bug", channel.remote(), e);
        channel.close();
      } finally {
        channel.memory().add(-TASK_BYTES);
      }
    }
  }

  /// Runs a task on a virtual thread of its own, later.
  static void later(long ms, Runnable task) {
    CompletableFuture.delayedExecutor(
            ms, TimeUnit.MILLISECONDS, work -> Thread.ofVirtual().name("irc-later").start(work))
        .execute(task);
  }

  /// Runs `begin`, and waits until the future that it was given is complete.
  ///
  /// @throws CancellationException if the connection is closed, or closes meanwhile
  <T> T await(Consumer<CompletableFuture<T>> begin) {
    CompletableFuture<T> result = new CompletableFuture<>();
    if (!channel.isClosed()) {
      begin.accept(result);
    }
    // The session does not answer all requests of a closed connection.
    while (!result.isDone() && !channel.isClosed()) {
      try {
        return result.get(CHECK_MS, TimeUnit.MILLISECONDS);
      } catch (TimeoutException | ExecutionException _) {
        // Checked by the loop.
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        break;
      }
    }
    result.cancel(false);
    return result.join();
  }

  void onClosed() {
    shared.profiles().remove(this);
  }

  // ---- lines

  byte[] encode(List<ServerLine> lines) {
    return ServerLine.encode(lines, capabilities);
  }

  /// Sends a line now.
  void send(ServerLine line) {
    queue(List.of(line));
    channel.flush();
  }

  /// Queues lines for the next flush. A client that does not take them is disconnected.
  void queue(List<ServerLine> lines) {
    if (!lines.isEmpty() && !channel.isClosed() && !channel.send(encode(lines))) {
      channel.close();
    }
  }
}
