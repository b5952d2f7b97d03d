package holdfast.demo;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.client.ChatClient;
import holdfast.client.ClientSettings;
import holdfast.client.ClientTimeouts;
import holdfast.client.HostPort;
import holdfast.operate.Poll;
import holdfast.replication.log.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/// A steady load from several writers. Each writer has its own account and client. All writers send
/// numbered messages to the same recipient, and each waits for an acknowledgement before it sends
/// its next message.
public final class SteadyLoad implements AutoCloseable {
  /// How long to wait for the cluster to recover before the drill fails.
  static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(30);

  /// The timeouts of the writers' clients. Requests are retried for a day, so that they outlast any
  /// outage caused by a user of `demo --web`.
  private static final ClientTimeouts TIMEOUTS =
      ClientTimeouts.STANDARD.withRequestTimeout(Duration.ofDays(1));

  private static final String READER = "reader";

  /// When a write was first sent, and when it was acknowledged (System.nanoTime).
  record Write(String writer, long begun, long acknowledged) {}

  private final Duration interval;
  private final LossCheck check;
  private final Map<String, ChatClient> writers = new LinkedHashMap<>();
  private final List<Thread> threads = new ArrayList<>();

  // Guarded by `this`.
  /// Ordered by time of acknowledgement.
  private final List<Write> writes = new ArrayList<>();

  private int inFlight;
  private boolean paused = true;
  private Optional<String> failure = Optional.empty();

  private SteadyLoad(Duration interval, LossCheck check) {
    this.interval = interval;
    this.check = check;
  }

  /// Registers the accounts, spread across the servers. The writers wait for `resume`.
  ///
  /// @param interval the minimum time between the starts of two messages from one writer
  public static SteadyLoad start(
      int writers, Duration interval, LossCheck check, List<Member> servers)
      throws InterruptedException, DrillException {
    signUp(READER, servers.getFirst()).close();
    SteadyLoad load = new SteadyLoad(interval, check);
    try {
      for (int i = 1; i <= writers; i++) {
        String name = "writer-" + i;
        ChatClient client = signUp(name, servers.get(i % servers.size()));
        load.writers.put(name, client);
        load.threads.add(Thread.ofVirtual().name(name).start(() -> load.write(name, client)));
      }
      return load;
    } catch (DrillException | InterruptedException e) {
      load.close();
      throw e;
    }
  }

  /// Opens a client of the account that receives the messages.
  static ChatClient reader(Member server) throws InterruptedException, DrillException {
    return signUp(READER, server);
  }

  private static ChatClient signUp(String name, Member server)
      throws InterruptedException, DrillException {
    return signUp(name, "password of " + name, server, new ChatClient.Listener() {});
  }

  /// Opens a client connected to `server`, registers an account and signs in. The registration is
  /// idempotent, so a second call with the same name only signs in.
  public static ChatClient signUp(
      String name, String password, Member server, ChatClient.Listener listener)
      throws InterruptedException, DrillException {
    List<HostPort> first = List.of(new HostPort(server.host(), server.clientPort()));
    ChatClient client = ChatClient.open(new ClientSettings(first, "demo", TIMEOUTS), listener);
    RequestHeader header = RequestHeader.of("register-" + name);
    try {
      await(
          client.ask(
              new ClientRequest.Register(header, name, password, Optional.empty()),
              OkPayload.Registered.class),
          name + " cannot register");
      await(client.login(name, password), name + " cannot sign in");
      return client;
    } catch (DrillException | InterruptedException e) {
      client.close();
      throw e;
    }
  }

  /// Waits up to `RECOVERY_TIMEOUT` for a response.
  ///
  /// @param failure the prefix of the exception's message if the request fails
  public static <T> T await(Future<T> reply, String failure)
      throws InterruptedException, DrillException {
    try {
      return reply.get(RECOVERY_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw new DrillException(failure + ": " + e.getCause().getMessage());
    } catch (TimeoutException e) {
      throw new DrillException(
          failure + ": no server responded within " + RECOVERY_TIMEOUT.toSeconds() + " s");
    }
  }

  private void write(String name, ChatClient client) {
    try {
      for (long number = 1; ; number++) {
        long begun = begin();
        String text = "message " + number + " of " + name;
        check.add(name, text, client.send("@" + READER, text).get().seq());
        onAcknowledged(name, begun);
        Thread.sleep(interval.minusNanos(System.nanoTime() - begun));
      }
    } catch (InterruptedException e) {
      // The load has ended.
    } catch (ExecutionException e) {
      synchronized (this) {
        failure = Optional.of(name + ": " + e.getCause().getMessage());
      }
    }
  }

  /// Waits while the load is paused. Returns the start time of the next message.
  private synchronized long begin() throws InterruptedException {
    while (paused) {
      wait();
    }
    inFlight++;
    return System.nanoTime();
  }

  private synchronized void onAcknowledged(String writer, long begun) {
    inFlight--;
    writes.add(new Write(writer, begun, System.nanoTime()));
  }

  /// Continues sending after `pause`.
  public synchronized void resume() {
    paused = false;
    notifyAll();
  }

  /// Stops sending, and waits until every sent message is acknowledged.
  public void pause() throws InterruptedException, DrillException {
    synchronized (this) {
      paused = true;
    }
    awaitThat(() -> inFlight == 0, "a message was not acknowledged");
  }

  /// Waits until every writer has an acknowledgement for a message sent after `instant`.
  public void awaitProgressSince(long instant) throws InterruptedException, DrillException {
    for (String writer : writers.keySet()) {
      awaitThat(
          () ->
              writesSince(instant).stream()
                  .anyMatch(write -> write.writer().equals(writer) && write.begun() - instant > 0),
          "no write was acknowledged");
    }
  }

  private void awaitThat(BooleanSupplier condition, String otherwise)
      throws InterruptedException, DrillException {
    Poll.Probe<Boolean, DrillException> probe =
        () -> {
          synchronized (this) {
            checkFailures();
            return Optional.of(true).filter(_ -> condition.getAsBoolean());
          }
        };
    if (Poll.until(RECOVERY_TIMEOUT, probe).isEmpty()) {
      throw new DrillException(otherwise + " within " + RECOVERY_TIMEOUT.toSeconds() + " s");
    }
  }

  /// @throws DrillException if a write was rejected, which stops its writer
  synchronized void checkFailures() throws DrillException {
    if (failure.isPresent()) {
      throw new DrillException("the cluster unexpectedly rejected a message from " + failure.get());
    }
  }

  /// Returns each writer's longest time without an acknowledgement since `instant`.
  public List<Duration> longestWaitsSince(long instant) {
    Map<String, Long> last = new HashMap<>();
    Map<String, Long> longest = new HashMap<>();
    for (Write write : writesSince(instant)) {
      long wait = write.acknowledged() - last.getOrDefault(write.writer(), instant);
      longest.merge(write.writer(), wait, Math::max);
      last.put(write.writer(), write.acknowledged());
    }
    return writers.keySet().stream()
        .map(writer -> Duration.ofNanos(longest.getOrDefault(writer, 0L)))
        .toList();
  }

  /// Returns the writes that were acknowledged after `instant`, the oldest first.
  synchronized List<Write> writesSince(long instant) {
    int first = writes.size();
    while (first > 0 && writes.get(first - 1).acknowledged() - instant > 0) {
      first--;
    }
    return List.copyOf(writes.subList(first, writes.size()));
  }

  @Override
  public void close() {
    threads.forEach(Thread::interrupt);
    writers.values().forEach(ChatClient::close);
  }
}
