package holdfast.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import holdfast.api.ClientRequest;
import holdfast.api.RequestHeader;
import holdfast.api.RequestTypes;
import holdfast.api.SampleRequests;
import holdfast.protocol.CostScenarios.Scenario;
import holdfast.protocol.CostScenarios.Step;
import holdfast.wire.ClientCodec;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.ToDoubleFunction;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/// Measures the CPU time of every request in the [WorstState], and prints the most expensive first.
/// Run `test-scripts/test-java.sh holdfast.protocol.RequestCosts DIRECTORY [ROUNDS]` with an empty
/// directory. It takes a few minutes.
///
/// A request that can be repeated at will should take at most about 5 ms on the replica thread, and
/// as much on virtual threads. Any other request, and the work in pools, may take 100 ms. The times
/// are medians, and include the work that follows the response, such as pushing events. An idle
/// replica thread adds about 1 ms per 100 ms of waiting. The times of an IRC command are the sum of
/// its requests. Password hashes are cheaper than in production.
public final class RequestCosts {
  private static final int ROUNDS_DEFAULT = 15;

  /// The requests whose work continues on a timer.
  private static final Set<String> DELAYED = Set.of("SET_PROFILE", "DELETE_ACCOUNT");

  private static final Duration TIMER_DELAY = Duration.ofMillis(300);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(1);

  /// The size of an oversized field. The rest of the request must still fit into the frame.
  private static final int FIELD_BYTES = ClientCodec.LINE_BYTES_MAX - 20_000;

  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();
  private static final JsonMapper JSON = new JsonMapper();

  /// The threads whose times are added up. Background maintenance is not counted.
  private enum Group {
    REPLICA("replica"),
    VIRTUAL("ForkJoinPool-\\d+-worker-\\d+"),
    POOLS("reader-\\d+|password-.*|file-.*|webhook-.*|qr-codes|web-.*");

    private final String names;

    Group(String names) {
      this.names = names;
    }
  }

  private record Cost(double replicaMs, double virtualMs, double poolsMs) {
    double unpreemptedMs() {
      return Math.max(replicaMs, virtualMs);
    }
  }

  private interface Exchange {
    /// Sends a request, and returns OK or the code of its error.
    String run() throws IOException;
  }

  private final TestServers servers;
  private final WorstState state;
  private final int rounds;
  private final Map<String, List<Cost>> costs = new LinkedHashMap<>();
  private final Map<String, String> unexpected = new LinkedHashMap<>();
  private final Map<Long, Optional<Group>> groups = new HashMap<>();

  private RequestCosts(TestServers servers, int rounds) throws IOException {
    this.servers = servers;
    this.state = new WorstState(servers);
    this.rounds = rounds;
  }

  public static void main(String[] args) throws Exception {
    RequestCosts measured =
        measure(Path.of(args[0]), args.length > 1 ? Integer.parseInt(args[1]) : ROUNDS_DEFAULT);
    measured.print();
    System.exit(measured.unexpected().isEmpty() ? 0 : 1);
  }

  /// Starts a server, builds the state, and measures each request `rounds` times.
  static RequestCosts measure(Path directory, int rounds) throws Exception {
    int ircPort = FreePorts.take(1).getFirst();
    try (TestServers servers =
        TestServers.start(
            directory, 1, "web.address=127.0.0.1:0", "irc.port=" + ircPort, "quota.time=60s")) {
      RequestCosts costs = new RequestCosts(servers, rounds);
      for (Scenario scenario : CostScenarios.all()) {
        costs.run(scenario);
      }
      costs.runOversized();
      costs.runIrc(ircPort);
      costs.runWebhooks();
      for (Scenario scenario : CostScenarios.last()) {
        costs.run(scenario);
      }
      return costs;
    }
  }

  /// Returns the requests whose outcome was not the one that they are meant to measure.
  Map<String, String> unexpected() {
    return unexpected;
  }

  private void run(Scenario scenario) throws IOException {
    List<RawClient> clients = new ArrayList<>();
    boolean isSignedIn = !scenario.account().equals(CostScenarios.UNAUTHENTICATED);
    for (int i = 0; isSignedIn && i <= scenario.idleConnections(); i++) {
      clients.add(state.connect(scenario.account()));
    }
    for (int round = 0; round < Math.min(rounds, scenario.roundsMax()); round++) {
      for (Step step : scenario.steps()) {
        if (isSignedIn) {
          run(step, round, clients.getLast());
        } else {
          try (RawClient client = servers.client(1)) {
            run(step, round, client);
          }
        }
      }
    }
    for (RawClient client : clients) {
      client.close();
    }
  }

  private void run(Step step, int round, RawClient client) throws IOException {
    String payload = state.resolve(step.payload(), round);
    String label = String.join(" ", step.type(), step.expected(), step.note()).strip();
    // A `since` of another cluster makes a withdrawal search from the first message on.
    String[] header =
        step.type().equals("WITHDRAW")
            ? new String[] {"'request_id':'w" + round + "'", "'since':'i2.00000000.0'"}
            : new String[0];
    String outcome =
        measure(
            label,
            () -> {
              JsonNode reply = client.ask(step.type(), payload, header);
              if (DELAYED.contains(step.type())) {
                LockSupport.parkNanos(TIMER_DELAY.toNanos());
              }
              return reply.at("/payload/code").asString("OK");
            });
    if (!outcome.equals(step.expected())) {
      unexpected.put(label, outcome);
    }
    client.discardEvents();
  }

  /// Sends every type of request without signing in, with one field at a time as large as a frame
  /// allows. This includes operators' requests, which are parsed before they are rejected.
  private void runOversized() throws IOException {
    Map<String, ObjectNode> frames = new LinkedHashMap<>();
    for (ClientRequest sample : SampleRequests.all()) {
      if (sample.header().equals(RequestHeader.PLAIN)) {
        JsonNode frame = JSON.readTree(ClientCodec.request(Optional.of("\"big\""), sample));
        for (Map.Entry<String, JsonNode> field : frame.path("payload").properties()) {
          ObjectNode copy = (ObjectNode) frame.deepCopy();
          oversized(field.getValue())
              .ifPresent(value -> {
                copy.withObject("/payload").set(field.getKey(), value);
                frames.put(RequestTypes.of(sample) + " with oversized " + field.getKey(), copy);
              });
        }
      }
    }
    for (int round = 0; round < Math.min(rounds, 7); round++) {
      for (Map.Entry<String, ObjectNode> frame : frames.entrySet()) {
        String line = frame.getValue().toString();
        try (RawClient client = servers.client(1)) {
          measure(
              frame.getKey(),
              () -> {
                client.line(line);
                return client.next().at("/payload/code").asString("OK");
              });
        }
      }
    }
  }

  private static Optional<JsonNode> oversized(JsonNode value) {
    if (value.isString()) {
      // Normalization sorts these two combining marks, which takes quadratic time.
      return Optional.of(JSON.stringNode("\u0301\u0316".repeat(FIELD_BYTES / 4)));
    }
    if (!value.isArray() || value.isEmpty()) {
      return Optional.empty();
    }
    ArrayNode items = JSON.createArrayNode();
    int itemBytes = value.get(0).toString().getBytes(UTF_8).length + 1;
    for (int i = 0; i < FIELD_BYTES / itemBytes; i++) {
      items.add(value.get(0));
    }
    return Optional.of(items);
  }

  private void runIrc(int port) throws IOException {
    List<IrcSocket> signedIn = new ArrayList<>();
    measure(
        "IRC sign-in",
        () -> {
          signedIn.add(IrcSocket.signIn(port, "eve", "batch draft/chathistory"));
          signedIn.getFirst().all();
          return "OK";
        });
    try (IrcSocket irc = signedIn.getFirst()) {
      for (int round = 0; round < Math.min(rounds, 5); round++) {
        for (String command : CostScenarios.ircCommands()) {
          measure(
              "IRC " + command.substring(0, Math.min(command.length(), 24)),
              () -> {
                irc.send(command);
                irc.all();
                return "OK";
              });
        }
      }
    }
  }

  private void runWebhooks() throws IOException {
    int port = URI.create(servers.server(1).web().orElseThrow()).getPort();
    for (int round = 0; round < rounds; round++) {
      for (String text : CostScenarios.webhookBodies()) {
        byte[] body = RawClient.json(text).getBytes(UTF_8);
        String head =
            "POST /hooks/%s HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: %d\r\n\r\n"
                .formatted(WorstState.WEBHOOK_SECRET, body.length);
        String label = "webhook body " + text.substring(0, text.indexOf(':'));
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
          String response =
              measure(
                  label,
                  () -> {
                    socket.getOutputStream().write(head.getBytes(UTF_8));
                    socket.getOutputStream().write(body);
                    return new String(socket.getInputStream().readAllBytes(), UTF_8);
                  });
          if (!response.contains("HTTP/1.1 200 ")) {
            unexpected.put(label, response);
          }
        }
      }
    }
  }

  private String measure(String label, Exchange exchange) throws IOException {
    Map<Long, Long> before = awaitIdle();
    String outcome = exchange.run();
    Map<Group, Double> ms = new EnumMap<>(Group.class);
    awaitIdle()
        .forEach((thread, nanos) ->
            ms.merge(
                groups.get(thread).orElseThrow(),
                (nanos - before.getOrDefault(thread, 0L)) / 1e6,
                Double::sum));
    costs
        .computeIfAbsent(label, _ -> new ArrayList<>())
        .add(new Cost(ms.get(Group.REPLICA), ms.get(Group.VIRTUAL), ms.get(Group.POOLS)));
    return outcome;
  }

  /// Waits until the server's threads have stopped working. Returns their CPU times in ns, by id.
  private Map<Long, Long> awaitIdle() throws InterruptedIOException {
    Map<Long, Long> last = Map.of();
    while (true) {
      Map<Long, Long> times = new HashMap<>();
      boolean isRunning = false;
      for (ThreadInfo thread : THREADS.getThreadInfo(THREADS.getAllThreadIds())) {
        Optional<Group> group = Optional.ofNullable(thread).flatMap(this::groupOf);
        long nanos = group.isPresent() ? THREADS.getThreadCpuTime(thread.getThreadId()) : -1;
        if (nanos >= 0) {
          times.put(thread.getThreadId(), nanos);
          isRunning |= isRunning(thread);
        }
      }
      if (!isRunning && times.equals(last)) {
        return times;
      }
      if (Thread.interrupted()) {
        throw new InterruptedIOException("the server's threads are not idle");
      }
      last = times;
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
  }

  /// Returns whether a thread has work, even if a busy machine is not running it. Jetty's threads
  /// are runnable while they wait for sockets. A carrier waits for the virtual thread that it runs.
  private static boolean isRunning(ThreadInfo thread) {
    return thread.getThreadState() == Thread.State.RUNNABLE
        ? !thread.getThreadName().startsWith("web-")
        : Objects.toString(thread.getLockName()).contains("VirtualThread");
  }

  private Optional<Group> groupOf(ThreadInfo thread) {
    return groups.computeIfAbsent(
        thread.getThreadId(),
        _ ->
            Arrays.stream(Group.values())
                .filter(group -> thread.getThreadName().matches(group.names))
                .findFirst());
  }

  private void print() {
    Map<String, Cost> medians = new HashMap<>();
    costs.forEach((label, all) ->
        medians.put(
            label,
            new Cost(
                median(all, Cost::replicaMs),
                median(all, Cost::virtualMs),
                median(all, Cost::poolsMs))));
    System.out.println("CPU time in ms\n replica  virtual    pools  request");
    medians.entrySet().stream()
        .sorted(
            Map.Entry.comparingByValue(Comparator.comparingDouble(Cost::unpreemptedMs).reversed()))
        .forEach(row ->
            System.out.printf(
                "%8.1f %8.1f %8.1f  %s%n",
                row.getValue().replicaMs(),
                row.getValue().virtualMs(),
                row.getValue().poolsMs(),
                row.getKey()));
    unexpected.forEach((label, outcome) -> System.out.printf("%s: got %s%n", label, outcome));
  }

  private static double median(List<Cost> costs, ToDoubleFunction<Cost> part) {
    return costs.stream().mapToDouble(part).sorted().toArray()[costs.size() / 2];
  }
}
