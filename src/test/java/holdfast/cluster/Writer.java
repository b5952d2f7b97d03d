package holdfast.cluster;

import static holdfast.protocol.RawClient.json;

import holdfast.protocol.RawClient;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import tools.jackson.databind.JsonNode;

/// A client that writes numbered messages to a room, one at a time, and records the
/// acknowledgements. It retries each message with the same request id, on any server, until it is
/// acknowledged.
public final class Writer implements AutoCloseable {
  public static final String PASSWORD = "correct horse";

  /// How long to wait for a response before switching to the next server. It matches the client
  /// library, which waits 400 ms before its PING and 300 ms after it.
  private static final int TIMEOUT_MS = 700;

  /// Timeout for requests that hash a password. They are slow on a busy machine, and retries would
  /// slow them further.
  private static final int HASHING_TIMEOUT_MS = 20_000;

  private static final long BACKOFF_MS = 20;

  /// Delay between two messages. Without it, the writers would take CPU time from servers that are
  /// starting or electing a primary.
  private static final long PAUSE_MS = 10;

  /// Delay between two messages while the test waits for something else, such as a server's start.
  private static final long SLOW_PAUSE_MS = 50;

  /// How long the short delay stays in effect after the test has waited for messages. Tests inject
  /// their faults in this period.
  private static final Duration FAST_PERIOD = Duration.ofSeconds(2);

  /// The prefix of a reply. It contains no spaces. Versions 1.0 and 1.1 parse different mentions
  /// from it.
  private static final String MENTIONS = "@%s,@channel,`@writer0`,";

  /// An acknowledged message, and the time of its acknowledgement.
  record Acknowledged(String text, long seq, long nanos) {}

  private final String name;
  private final String room;
  private final int timeoutMs;
  private final String padding;
  private final List<Integer> ports;
  private final List<Acknowledged> acknowledged = new ArrayList<>();
  private final CountDownLatch ready = new CountDownLatch(1);
  private final Thread thread;
  private Optional<RawClient> client = Optional.empty();
  private Optional<String> token = Optional.empty();
  private boolean isLoggedIn;
  private int portIndex;
  private final AtomicInteger rejections = new AtomicInteger();
  private volatile boolean stopping;
  private volatile boolean maySlowDown;
  private volatile Optional<String> addressee = Optional.empty();
  private volatile long fastUntilNanos = System.nanoTime();
  private volatile Optional<String> failure = Optional.empty();

  private Writer(
      String name, String room, List<Integer> ports, int first, int timeoutMs, String padding) {
    this.timeoutMs = timeoutMs;
    this.padding = padding;
    this.name = name;
    this.room = room;
    this.ports = List.copyOf(ports);
    this.portIndex = first % ports.size();
    this.thread = Thread.ofVirtual().name(name).unstarted(this::run);
  }

  /// Starts a writer at the port with index `first` in `ports`. It creates the room if necessary.
  public static Writer start(String name, String room, List<Integer> ports, int first) {
    return start(name, room, ports, first, TIMEOUT_MS, "");
  }

  /// Like the other overload, with a custom timeout for slow links.
  ///
  /// @param padding a prefix for each text; must not contain spaces
  public static Writer start(
      String name, String room, List<Integer> ports, int first, int timeoutMs, String padding) {
    Writer writer = new Writer(name, room, ports, first, timeoutMs, padding);
    writer.thread.start();
    return writer;
  }

  private void run() {
    try {
      retryUntilOk("REGISTER", credentials(), name + "-register", false);
      retryUntilOk("CREATE_ROOM", json("{'room':'" + room + "'}"), name + "-create", true);
      retryUntilOk("JOIN_ROOM", json("{'room':'" + room + "'}"), name + "-join", true);
      long parentSeq = 1;
      for (int number = 1; !stopping; number++) {
        Optional<String> mentioned = addressee;
        String text = padding + mentioned.map(MENTIONS::formatted).orElse("") + name + " " + number;
        String more = mentioned.isPresent() ? ",'reply_to':" + parentSeq : "";
        JsonNode sent =
            retryUntilOk(
                "SEND",
                json("{'to':'%s','text':'%s'%s}".formatted(room, text, more)),
                name + number,
                true);
        parentSeq = Math.max(1, sent.path("seq").asLong() - 1);
        synchronized (acknowledged) {
          acknowledged.add(new Acknowledged(text, sent.path("seq").asLong(), System.nanoTime()));
        }
        ready.countDown();
        Thread.sleep(
            maySlowDown && System.nanoTime() - fastUntilNanos > 0 ? SLOW_PAUSE_MS : PAUSE_MS);
      }
    } catch (InterruptedException e) {
      // The writer was closed.
    } catch (RuntimeException e) {
      failure = Optional.of(name + ": " + e);
    } finally {
      disconnect();
      ready.countDown();
    }
  }

  private String credentials() {
    return json("{'username':'%s','password':'%s'}".formatted(name, PASSWORD));
  }

  /// Retries a request until it succeeds, and returns the payload of the response.
  private JsonNode retryUntilOk(String type, String payload, String requestId, boolean loggedIn)
      throws InterruptedException {
    while (true) {
      try {
        RawClient connection = connection(loggedIn);
        JsonNode reply = connection.ask(type, payload, "'request_id':'" + requestId + "'");
        connection.discardEvents();
        JsonNode body = reply.path("payload");
        if (reply.path("type").asString().equals("OK")
            || body.path("code").asString().equals("ROOM_EXISTS")) {
          return body;
        }
        if (!body.path("retry").asBoolean()) {
          throw new IllegalStateException(type + " was rejected: " + reply);
        }
        if (body.path("code").asString().equals("SHUTTING_DOWN")) {
          switchServer();
        }
        rejections.incrementAndGet();
        Thread.sleep(BACKOFF_MS);
      } catch (IOException | AssertionError e) {
        switchServer();
        Thread.sleep(BACKOFF_MS);
      }
    }
  }

  private RawClient connection(boolean loggedIn) throws IOException {
    if (client.isEmpty()) {
      RawClient opened = RawClient.connect(ports.get(portIndex));
      client = Optional.of(opened);
      opened.setTimeoutMs(token.isPresent() ? timeoutMs : HASHING_TIMEOUT_MS);
    }
    if (loggedIn && !isLoggedIn) {
      String proof = token.map(t -> json("{'token':'" + t + "'}")).orElse(credentials());
      token = Optional.of(client.get().ok("LOGIN", proof).path("token").asString());
      client.get().setTimeoutMs(timeoutMs);
      isLoggedIn = true;
    }
    return client.get();
  }

  private void switchServer() throws InterruptedException {
    disconnect();
    portIndex = (portIndex + 1) % ports.size();
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
  }

  private void disconnect() {
    try {
      if (client.isPresent()) {
        client.get().close();
      }
    } catch (IOException e) {
      // The connection is abandoned in any case.
    }
    client = Optional.empty();
    isLoggedIn = false;
  }

  String name() {
    return name;
  }

  public List<Acknowledged> acknowledged() {
    synchronized (acknowledged) {
      return List.copyOf(acknowledged);
    }
  }

  /// Returns the number of retryable errors received so far.
  int rejections() {
    return rejections.get();
  }

  Optional<String> failure() {
    return failure;
  }

  public void awaitReady() throws InterruptedException {
    if (!ready.await(ServerProcesses.TIMEOUT_SECONDS, TimeUnit.SECONDS) || failure.isPresent()) {
      throw new AssertionError(name + " never wrote a message: " + failure.orElse("no OK"));
    }
  }

  /// Makes each further message a reply that mentions `other`. The room must not be empty.
  void replyAndMention(String other) {
    addressee = Optional.of(other);
  }

  /// Lets this writer slow down while the test is not waiting for its messages.
  void allowSlowdown() {
    maySlowDown = true;
  }

  /// Waits until `more` further messages are acknowledged.
  public void awaitMore(int more) throws InterruptedException {
    awaitMore(List.of(this), more);
  }

  /// Waits until each of `writers` has `more` further messages acknowledged.
  public static void awaitMore(List<Writer> writers, int more) throws InterruptedException {
    int[] before = writers.stream().mapToInt(writer -> writer.acknowledged().size()).toArray();
    for (int i = 0; i < before.length; i++) {
      Writer writer = writers.get(i);
      int wanted = before[i] + more;
      ServerProcesses.await(
          writer.name + " acknowledged " + wanted,
          () -> {
            writers.forEach(
                each -> each.fastUntilNanos = System.nanoTime() + FAST_PERIOD.toNanos());
            return writer.acknowledged().size() >= wanted || writer.failure.isPresent();
          });
      if (writer.failure.isPresent()) {
        throw new AssertionError(writer.failure.get());
      }
    }
  }

  /// Stops after the current message.
  public void stop() throws InterruptedException {
    stopping = true;
    if (!thread.join(Duration.ofSeconds(ServerProcesses.TIMEOUT_SECONDS))) {
      throw new AssertionError(name + " got no acknowledgement for its last message");
    }
    if (failure.isPresent()) {
      throw new AssertionError(failure.get());
    }
  }

  /// Returns the longest time between two acknowledgements.
  public long longestGapMs() {
    List<Acknowledged> all = acknowledged();
    long longest = 0;
    for (int i = 1; i < all.size(); i++) {
      longest = Math.max(longest, all.get(i).nanos() - all.get(i - 1).nanos());
    }
    return TimeUnit.NANOSECONDS.toMillis(longest);
  }

  @Override
  public void close() {
    stopping = true;
    thread.interrupt();
    disconnect();
  }
}
