package holdfast.tools;

import holdfast.cluster.ServerProcesses;
import holdfast.cluster.Writer;
import holdfast.protocol.RawClient;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import tools.jackson.databind.JsonNode;

/// Runs the cases of `test-scripts/distances.sh` that need real TCP. The script starts three
/// servers in network namespaces.
///
/// Arguments: the first three octets of the servers' addresses, the namespace of the network
/// between them, the round-trip time in ms, and the names of the cases.
public final class DistantSites {
  private static final int SERVERS = 3;
  private static final int CLIENT_PORT = 8091;
  private static final String CREDENTIALS =
      "{'username':'anna','password':'%s'}".formatted(Writer.PASSWORD);

  /// Idle time after which the previous load no longer affects the send windows or TCP.
  private static final long IDLE_MS = 3_000;

  private static final int OUTSTANDING = 64;
  private static final int CHARACTERS = 4_000;
  private static final int BURSTS = 4;
  private static final long BURST_SECONDS = 10;

  private static final int OUTAGES = 5;
  private static final long OUTAGE_MS = 4_000;

  /// Each outage is this much longer than the previous one, so that it ends at a different phase of
  /// the timers.
  private static final long OUTAGE_STEP_MS = 170;

  private static final long WAIT_MS_MAX = 1_000;
  private static final int WAIT_ROUND_TRIPS_MAX = 4;

  private final String net;
  private final String namespace;
  private final long roundTripMs;

  private DistantSites(String net, String namespace, long roundTripMs) {
    this.net = net;
    this.namespace = namespace;
    this.roundTripMs = roundTripMs;
  }

  /// Runs the cases, and exits with 1 if one fails.
  public static void main(String[] arguments) throws Exception {
    DistantSites sites = new DistantSites(arguments[0], arguments[1], Long.parseLong(arguments[2]));
    try (RawClient client = sites.connect(sites.awaitPrimary())) {
      write(client, "REGISTER", CREDENTIALS);
    }
    boolean passed = true;
    for (String name : List.of(arguments).subList(3, arguments.length)) {
      passed &=
          switch (name) {
            case "narrow" -> sites.narrow();
            case "outage" -> sites.outage();
            default -> throw new IllegalArgumentException("unknown case: " + name);
          };
    }
    System.exit(passed ? 0 : 1);
  }

  /// Sends bursts of long messages through the primary and through a backup in turn.
  private boolean narrow() throws Exception {
    long terms = 0;
    List<Long> rates = new ArrayList<>();
    for (int burst = 0; burst < BURSTS; burst++) {
      int primary = awaitPrimary();
      try (RawClient client = login(burst % 2 == 0 ? primary : primary % SERVERS + 1)) {
        TimeUnit.MILLISECONDS.sleep(IDLE_MS);
        long term = term();
        rates.add(burst(client) / BURST_SECONDS);
        terms += term() - term;
      }
    }
    return report(
        terms == 0, "narrow: %d elections; messages per second: %s".formatted(terms, rates));
  }

  /// Sends one burst and returns the number of acknowledged messages.
  private static long burst(RawClient client) throws IOException {
    long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(BURST_SECONDS);
    Queue<String> outstanding = new ArrayDeque<>();
    long acknowledged = 0;
    do {
      while (outstanding.size() < OUTSTANDING && System.nanoTime() - endNanos < 0) {
        outstanding.add(client.send("SEND", message("x".repeat(CHARACTERS))));
      }
      acknowledged += isOk(client.reply(outstanding.remove())) ? 1 : 0;
      client.discardEvents();
    } while (!outstanding.isEmpty() || System.nanoTime() - endNanos < 0);
    return acknowledged;
  }

  /// Cuts a backup's link while clients write there and at the primary, and checks the median
  /// recovery time.
  private boolean outage() throws Exception {
    List<Long> waits = new ArrayList<>();
    for (int round = 0; round < OUTAGES; round++) {
      waits.add(waitAfterOutage(OUTAGE_MS + round * OUTAGE_STEP_MS));
    }
    Collections.sort(waits);
    long targetMs = WAIT_MS_MAX + WAIT_ROUND_TRIPS_MAX * roundTripMs;
    return report(
        waits.get(OUTAGES / 2) <= targetMs,
        "outage: clients waited %s ms longer than the link was down; the target is %d ms"
            .formatted(waits, targetMs));
  }

  private long waitAfterOutage(long outageMs) throws Exception {
    int primary = awaitPrimary();
    int backup = primary % SERVERS + 1;
    AtomicBoolean isOver = new AtomicBoolean();
    try (RawClient near = login(primary);
        RawClient far = login(backup);
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Future<?> others =
          threads.submit(() -> {
            while (!isOver.get()) {
              write(near, "SEND", message("meanwhile"));
            }
            return near;
          });
      TimeUnit.MILLISECONDS.sleep(IDLE_MS);
      setLink(backup, "nomaster");
      Future<?> waiting = threads.submit(() -> write(far, "SEND", message("during the outage")));
      TimeUnit.MILLISECONDS.sleep(outageMs);
      setLink(backup, "master", "internet");
      long healedNanos = System.nanoTime();
      waiting.get();
      long waitedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - healedNanos);
      isOver.set(true);
      others.get();
      return waitedMs;
    }
  }

  private void setLink(int site, String... state) throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(List.of("ip", "-n", namespace, "link", "set", "far" + site));
    command.addAll(List.of(state));
    if (new ProcessBuilder(command).inheritIO().start().waitFor() != 0) {
      throw new IOException("failed: " + command);
    }
  }

  private static boolean report(boolean passed, String text) {
    System.out.println((passed ? "ok    " : "FAILS ") + text);
    return passed;
  }

  // ---- clients

  private RawClient connect(int server) throws IOException {
    return RawClient.connect(InetAddress.getByName(net + "." + server), CLIENT_PORT);
  }

  private RawClient login(int server) throws IOException {
    RawClient client = connect(server);
    write(client, "LOGIN", CREDENTIALS);
    return client;
  }

  private JsonNode hello(int server) throws IOException {
    try (RawClient client = connect(server)) {
      return client.ok("HELLO", "{}");
    }
  }

  /// Waits until all servers name the same primary.
  private int awaitPrimary() throws InterruptedException {
    List<String> named = new ArrayList<>();
    ServerProcesses.await(
        "a primary",
        () -> {
          named.clear();
          for (int server = 1; server <= SERVERS; server++) {
            named.add(hello(server).path("primary").asString(""));
          }
          return !named.getFirst().isEmpty()
              && Collections.frequency(named, named.getFirst()) == SERVERS;
        });
    return Integer.parseInt(named.getFirst());
  }

  private long term() throws IOException, InterruptedException {
    return hello(awaitPrimary()).path("term").asLong();
  }

  private static String message(String text) {
    return "{'to':'@anna','text':'%s'}".formatted(text);
  }

  /// Retries a request, as a client does, until it succeeds.
  private static JsonNode write(RawClient client, String type, String payload) throws IOException {
    String requestId = "'request_id':'" + UUID.randomUUID() + "'";
    JsonNode reply = client.ask(type, payload, requestId);
    while (reply.path("payload").path("retry").asBoolean(false)) {
      reply = client.ask(type, payload, requestId);
    }
    return RawClient.okPayload(reply);
  }

  private static boolean isOk(JsonNode reply) {
    return reply.path("type").asString().equals("OK");
  }
}
