package holdfast.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.HotSpotDiagnosticMXBean;
import holdfast.api.ClientRequest;
import holdfast.api.SampleRequests;
import holdfast.protocol.TestServers.TestUser;
import holdfast.replication.log.ServerId;
import holdfast.util.Cases;
import holdfast.wire.ClientCodec;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/// Tests the layer between the sockets and `PendingWrites`, which the simulation omits. Clients of
/// all protocols pipeline random requests, and end their connections in random ways, while logins
/// are revoked, the primary changes, and a server crashes. The seed determines what each client
/// does, but not how their threads interleave. `-Dchurn.seed=N` repeats a seed.
@Tag("slow")
@Isolated("counts the threads and the heap of the whole process")
final class ConnectionChurnTest {
  private static final int SERVERS = 3;
  private static final int ROUNDS = 3;
  private static final int ACCOUNTS = 4;
  private static final int CLIENTS = 48;
  private static final int REQUESTS_MAX = 120;

  /// The heap for which each server sizes its budget, so that a flood causes evictions.
  private static final long HEAP_BYTES = 48 << 20;

  /// Together, these exceed the requests that one account may have in flight.
  private static final int POSTERS = 3;

  private static final int POSTS = 1_000;

  private static final int FLOODERS = 64;
  private static final int FLOOD_REQUESTS = 20_000;
  private static final Duration FLOOD_PHASE_TIMEOUT = Duration.ofSeconds(90);

  /// More than the flooders' requests take, and half of the share at which evictions begin.
  private static final long QUEUED_BYTES = 4 << 20;

  /// The growth of the heap that is allowed during a flood, beyond the memory that is charged.
  private static final long UNCHARGED_BYTES_MAX = 24 << 20;

  private static final Duration SETTLE_TIMEOUT = Duration.ofSeconds(60);
  private static final Pattern RESPONSE =
      Pattern.compile("^\\{\"type\":\"(OK|ERROR)\",\"id\":(\\d+)");
  private static final Pattern VIRTUAL_THREAD = Pattern.compile("#\\d+ \"(?!.*Poller).*\" virtual");
  private static final Pattern LABEL = Pattern.compile("^@(?:\\S*;)?label=(\\d+)");

  /// Every request type. QUIT is left out, because it is one of the ways to end a connection.
  private static final List<ClientRequest> SAMPLES =
      SampleRequests.all().stream().filter(one -> !(one instanceof ClientRequest.Quit)).toList();

  private static final List<String> IRC_COMMANDS =
      List.of(
          "JOIN #r",
          "PART #r",
          "NAMES #log",
          "TOPIC #r :news",
          "WHO #log",
          "WHOIS bob",
          "LIST",
          "PRIVMSG bob :hi",
          "CHATHISTORY LATEST #log * 20",
          "MODE #log",
          "AWAY :lunch",
          "AWAY",
          "MONITOR + bob",
          "INVITE bob #r",
          "MARKREAD #log",
          "HELP",
          "LUSERS",
          "NONSENSE");

  private enum Protocol {
    JSON,
    WEBSOCKET,
    IRC
  }

  private enum Ending {
    /// Reads all responses, and then sends QUIT.
    QUIT,
    /// Closes the sending side, and reads to the end.
    HALF_CLOSE,
    /// Reads nothing until it has sent all requests, and then ends like QUIT.
    READ_LATE,
    /// Reads some of the responses, and resets the connection.
    RESET,
    /// Reads nothing, and resets the connection at the end of the round.
    NEVER_READ
  }

  @TempDir private Path directory;

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();

  /// The texts of the messages to `#log` that got OK.
  private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();

  private TestServers servers;
  private TestUser owner;

  /// The number of the server that is down, or 0.
  private volatile int crashed;

  /// A token of this cluster's future, for requests that block their connection for two seconds.
  private String futureIndex;

  static Stream<Integer> seeds() {
    Optional<Integer> chosen = Optional.ofNullable(Integer.getInteger("churn.seed"));
    int first = Cases.seed();
    return chosen.map(Stream::of).orElse(IntStream.range(first, first + Cases.of(5)).boxed());
  }

  @AfterEach
  void stop() {
    resetAll();
    threads.shutdownNow();
    servers.close();
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void everyRequestGetsOneResponseAndClosedConnectionsLeaveNothingBehind(int seed)
      throws Exception {
    start();
    int threadsBefore = virtualThreads().size();
    Random random = new Random(seed);
    for (int round = 0; round < ROUNDS; round++) {
      round("r" + round, random, /* hasCrash= */ round == ROUNDS / 2);
    }
    pipelinePosts(1 + random.nextInt(SERVERS));
    flood(random);
    assertWritesKeptTheirOrder();
    for (int number = 1; number <= SERVERS; number++) {
      await("server %d releases everything, seed %d".formatted(number, seed))
          .atMost(SETTLE_TIMEOUT)
          .untilAsserted(
              servers.server(number)::clientResources,
              held -> assertTrue(held.values().stream().allMatch(n -> n == 0), held::toString));
    }
    await("virtual threads exit, seed " + seed)
        .atMost(SETTLE_TIMEOUT)
        .until(this::virtualThreads, stacks -> stacks.size() <= threadsBefore);
  }

  private void start() throws Exception {
    servers =
        TestServers.startWithHeap(
            directory,
            SERVERS,
            HEAP_BYTES,
            "web.address=127.0.0.1:0",
            "irc.port=" + FreePorts.take(SERVERS).getFirst());
    servers.register("alice");
    owner = servers.register("bob");
    try (RawClient bob = servers.as(owner, 1)) {
      bob.ok("CREATE_ROOM", "{'room':'#r'}");
      String index = bob.ok("CREATE_ROOM", "{'room':'#log'}").path("index").asString();
      futureIndex = index.substring(0, index.lastIndexOf('.')) + ".zzzzz";
      bob.ok("CREATE_WEBHOOK", "{'room':'#r','secret':'%s','name':'ci'}".formatted(secret()));
    }
  }

  private static String secret() {
    return "x7Kq".repeat(10);
  }

  private void round(String name, Random random, boolean hasCrash) throws Exception {
    List<TestUser> users = new ArrayList<>();
    for (int i = 0; i < ACCOUNTS; i++) {
      users.add(servers.register(name + "-user-" + i));
      try (RawClient client = servers.as(users.getLast(), 1)) {
        client.ok("JOIN_ROOM", "{'room':'#log'}", "'ack':'all'");
      }
    }
    List<Callable<Object>> work = new ArrayList<>();
    for (int i = 0; i < CLIENTS; i++) {
      work.add(new Client(name + "-" + i, pick(users, random), new Random(random.nextLong())));
    }
    TestUser revoked = pick(users, random);
    int doomed = hasCrash ? servers.primary() : 0;
    work.add(random.nextInt(work.size()), () -> revoke(revoked, 1 + doomed % SERVERS));
    work.add(random.nextInt(work.size()), hasCrash ? () -> crash(doomed) : this::changePrimary);
    for (Future<Object> result : threads.invokeAll(work)) {
      result.get();
    }
    resetAll();
    if (hasCrash) {
      servers.restart(doomed);
      crashed = 0;
    }
    servers.awaitPrimary();
  }

  private JsonNode revoke(TestUser user, int number) throws IOException {
    try (RawClient client = servers.client(number)) {
      client.ask("LOGIN", "{'token':'%s'}".formatted(user.token()));
      return client.ask("LOGOUT", "{'all':true}");
    }
  }

  /// Stops a server without a hand-over or a notice to its clients, while writes are in flight.
  private int crash(int number) {
    int before = acknowledged.size();
    await()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> acknowledged.size() > before + CLIENTS / 2);
    crashed = number;
    servers.server(number).close();
    return number;
  }

  private JsonNode changePrimary() throws Exception {
    try (RawClient operator = servers.operator(servers.primary())) {
      return operator.ask("TRANSFER_PRIMARY", "{'server_id':'%d'}".formatted(servers.backup()));
    }
  }

  private static <T> T pick(List<T> from, Random random) {
    return from.get(random.nextInt(from.size()));
  }

  /// Opens a socket whose `close` resets the connection.
  private Socket connect(int port) throws IOException {
    Socket socket = new Socket();
    sockets.add(socket);
    socket.setReceiveBufferSize(4 << 10);
    socket.setSoLinger(true, 0);
    socket.setSoTimeout(RawClient.TIMEOUT_MS);
    socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    return socket;
  }

  private void resetAll() {
    for (Socket socket : sockets) {
      try {
        socket.close();
      } catch (IOException e) {
        throw new AssertionError(e);
      }
    }
    sockets.clear();
  }

  /// One connection. Its requests are numbered from 0, and so are their responses.
  private final class Client implements Callable<Object> {
    private final String name;
    private final TestUser user;
    private final Random random;
    private final Protocol protocol;
    private final Ending ending;
    private final int server;
    private final List<String> requests = new ArrayList<>();
    private final Map<Integer, String> textsByRequest = new HashMap<>();
    private final Set<Integer> responses = new HashSet<>();
    private Socket socket;
    private BufferedReader in;
    private OutputStream out;

    /// Whether the server has announced that it closes the connection.
    private boolean isDismissed;

    Client(String name, TestUser user, Random random) {
      this.name = name;
      this.user = user;
      this.random = random;
      protocol = pick(List.of(Protocol.values()), random);
      ending = pick(List.of(Ending.values()), random);
      server = 1 + random.nextInt(SERVERS);
      if (protocol != Protocol.IRC) {
        requests.add(json("LOGIN", "{'token':'%s'}".formatted(user.token()), ""));
      }
      for (int left = random.nextInt(REQUESTS_MAX); left >= 0; left--) {
        requests.add(protocol == Protocol.IRC ? ircRequest() : jsonRequest());
      }
    }

    private String jsonRequest() {
      int kind = random.nextInt(100);
      if (kind < 30) {
        String ack = pick(List.of("majority", "majority", "all", "primary"), random);
        return json(
            "SEND",
            "{'to':'#log','text':'%s'}".formatted(newText()),
            "'request_id':'%s-%d','ack':'%s',".formatted(name, requests.size(), ack));
      }
      if (kind < 35) {
        return json("POST_WEBHOOK", "{'secret':'%s','text':'x'}".formatted(secret()), "");
      }
      if (kind == 35) {
        return json("EXISTS", "{'username':'bob'}", "'min_index':'%s',".formatted(futureIndex));
      }
      if (kind < 40) {
        return json("TYPING", "{'conversation':'#log'}" + " ".repeat(random.nextInt(20_000)), "");
      }
      if (kind < 45) {
        return json("HISTORY", "{'conversation':'#log','limit':200}", "");
      }
      Optional<String> id = Optional.of(Integer.toString(requests.size()));
      return new String(ClientCodec.request(id, pick(SAMPLES, random)), UTF_8).strip();
    }

    private String json(String type, String payload, String header) {
      return RawClient.json(
          "{'type':'%s','id':%d,%s'payload':%s}".formatted(type, requests.size(), header, payload));
    }

    private String ircRequest() {
      String command =
          random.nextInt(3) == 0 ? "PRIVMSG #log :" + newText() : pick(IRC_COMMANDS, random);
      return "@label=%d %s".formatted(requests.size(), command);
    }

    private String newText() {
      textsByRequest.put(requests.size(), name + " " + requests.size());
      return textsByRequest.get(requests.size());
    }

    @Override
    public Object call() throws Exception {
      try {
        run();
      } catch (IOException e) {
        if (crashed != server) {
          throw e;
        }
      }
      return this;
    }

    private boolean mayBeCutOff() {
      return isDismissed || crashed == server;
    }

    private void run() throws Exception {
      if (!open()) {
        return;
      }
      Future<?> sent = threads.submit(this::sendAll);
      switch (ending) {
        case QUIT -> readAndQuit();
        case READ_LATE -> {
          awaitBriefly(sent);
          readAndQuit();
        }
        case HALF_CLOSE -> {
          readUntil(Integer.MAX_VALUE);
          assertComplete();
        }
        case RESET -> {
          readUntil(random.nextInt(requests.size()));
          socket.close();
        }
        case NEVER_READ -> awaitBriefly(sent);
      }
    }

    /// Waits until the requests are sent. The server may stop reading before then.
    private void awaitBriefly(Future<?> sent) throws Exception {
      try {
        sent.get(1, TimeUnit.SECONDS);
      } catch (TimeoutException _) {
        // Continue with the remaining requests unsent.
      }
    }

    /// Connects. Returns false if an IRC client cannot sign in, because its token was revoked.
    private boolean open() throws Exception {
      String web = servers.server(server).web().orElseThrow();
      socket =
          connect(
              switch (protocol) {
                case JSON -> servers.port(server);
                case WEBSOCKET -> URI.create(web).getPort();
                case IRC ->
                    servers
                        .config()
                        .ircPort(servers.config().server(new ServerId(server)))
                        .orElseThrow();
              });
      if (protocol == Protocol.WEBSOCKET) {
        RawWebSocket webSocket = RawWebSocket.open(socket, URI.create(web), web);
        in = new BufferedReader(new InputStreamReader(webSocket.lines(), UTF_8));
        out = webSocket.lineSink();
      } else {
        in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
        out = socket.getOutputStream();
      }
      return protocol != Protocol.IRC || signInToIrc();
    }

    private boolean signInToIrc() throws IOException {
      send("CAP REQ :sasl batch labeled-response message-tags echo-message server-time");
      send("AUTHENTICATE PLAIN");
      send(IrcSocket.plain(user.name(), user.token()));
      send("CAP END\nNICK x\nUSER x 0 * :X");
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        if (line.contains(" 376 ") || line.contains(" 904 ")) {
          return line.contains(" 376 ");
        }
      }
      return false;
    }

    private void send(String line) throws IOException {
      out.write((line + "\n").getBytes(UTF_8));
    }

    private void sendAll() {
      try {
        for (String request : requests) {
          send(request);
        }
        if (ending == Ending.HALF_CLOSE) {
          if (protocol == Protocol.WEBSOCKET) {
            out.close();
          } else {
            socket.shutdownOutput();
          }
        }
      } catch (IOException _) {
        // The connection was reset. The reading thread decides whether that is a fault.
      }
    }

    private void readAndQuit() throws IOException {
      readUntil(requests.size());
      assertComplete();
      if (!mayBeCutOff()) {
        send("QUIT");
        readUntil(Integer.MAX_VALUE);
      }
    }

    /// Reads until `count` requests have their response, or the connection ends.
    private void readUntil(int count) throws IOException {
      try {
        while (responses.size() < count) {
          String line = in.readLine();
          if (line == null) {
            return;
          }
          onLine(line);
        }
      } catch (SocketException e) {
        assertTrue(mayBeCutOff(), () -> this + " was reset: " + e);
      }
    }

    private void onLine(String line) {
      isDismissed |= protocol == Protocol.IRC && line.startsWith("ERROR ");
      Matcher response = (protocol == Protocol.IRC ? LABEL : RESPONSE).matcher(line);
      if (response.find()) {
        int number = Integer.parseInt(response.group(response.groupCount()));
        assertTrue(responses.add(number), () -> this + " got a second response: " + line);
        assertFalse(line.contains("\"code\":\"INTERNAL\""), () -> requests.get(number) + line);
        boolean isStored = line.contains("\"seq\":") || line.contains(" PRIVMSG #log ");
        if (isStored && textsByRequest.containsKey(number)) {
          acknowledged.add(textsByRequest.get(number));
        }
      }
    }

    private void assertComplete() {
      List<String> missing =
          IntStream.range(0, requests.size())
              .filter(number -> !responses.contains(number))
              .mapToObj(number -> requests.get(number).strip().replaceAll(" +", " "))
              .toList();
      assertTrue(mayBeCutOff() || missing.isEmpty(), () -> this + " got no response to " + missing);
    }

    @Override
    public String toString() {
      return "client %s (%s, %s, server %d)".formatted(name, protocol, ending, server);
    }
  }

  /// Pipelines posts as the webhook's creator, so that the queued posts fill the quota that the
  /// first ones wait for. A blocking request in front lets the queues fill.
  private void pipelinePosts(int number) throws Exception {
    TestUser creator = servers.register("poster");
    String secret = "p0St".repeat(10);
    try (RawClient client = servers.as(creator, number)) {
      client.ok("CREATE_ROOM", "{'room':'#posts'}");
      client.ok(
          "CREATE_WEBHOOK", "{'room':'#posts','secret':'%s','name':'cron'}".formatted(secret));
    }
    Callable<Object> poster =
        () -> {
          try (RawClient client = servers.as(creator, number)) {
            client.send("EXISTS", "{'username':'bob'}", "'min_index':'%s'".formatted(futureIndex));
            List<String> ids = new ArrayList<>();
            for (int i = 0; i < POSTS; i++) {
              ids.add(client.send("POST_WEBHOOK", "{'secret':'%s','text':'x'}".formatted(secret)));
            }
            for (String id : ids) {
              assertFalse(client.reply(id).toString().contains("INTERNAL"));
            }
            return client.ok("PING", "{}");
          }
        };
    for (Future<Object> result : threads.invokeAll(Collections.nCopies(POSTERS, poster))) {
      result.get();
    }
  }

  /// Pipelines requests on many connections without reading, until the server has evicted most of
  /// them. Meanwhile, the heap must not grow much beyond the memory that the server has charged.
  private void flood(Random random) throws Exception {
    int number = 1 + random.nextInt(SERVERS);
    TestUser user = servers.register("flooder");
    String login =
        RawClient.json("{'type':'LOGIN','payload':{'token':'%s'}}\n".formatted(user.token()));
    byte[] requests = "HELP\n".repeat(FLOOD_REQUESTS).getBytes(UTF_8);
    List<Socket> flooders = new ArrayList<>();
    for (int i = 0; i < FLOODERS; i++) {
      Socket socket = connect(servers.port(number));
      socket.getOutputStream().write(login.getBytes(UTF_8));
      assertTrue(socket.getInputStream().read() > 0);
      flooders.add(socket);
    }
    long before = liveHeapBytes();
    for (Socket socket : flooders) {
      var _ =
          threads.submit(() -> {
            socket.getOutputStream().write(requests);
            return socket;
          });
    }
    // Measuring the heap stops the servers too, for longer the more that earlier tests have left on
    // it. So measure only once the kernel's buffers are full, and responses queue up in the server.
    await("the flooders' responses are queued")
        .atMost(FLOOD_PHASE_TIMEOUT)
        .pollInterval(Duration.ofMillis(20))
        .until(
            servers.server(number)::clientResources,
            held -> held.get("bytes") > QUEUED_BYTES || held.get("connections") < FLOODERS);
    await("the flooders are evicted")
        .atMost(FLOOD_PHASE_TIMEOUT)
        .pollInterval(Duration.ofMillis(300))
        .until(
            () -> {
              long grown = liveHeapBytes() - before;
              long allowed = HEAP_BYTES / 8 * 3 + UNCHARGED_BYTES_MAX;
              assertTrue(grown < allowed, "the heap has grown by %d MiB".formatted(grown >> 20));
              return servers.server(number).clientResources();
            },
            held -> held.get("connections") < FLOODERS / 4);
    resetAll();
  }

  private static long liveHeapBytes() {
    System.gc();
    return ManagementFactory.getMemoryPoolMXBeans().stream()
        .filter(pool -> pool.getType() == MemoryType.HEAP)
        .mapToLong(pool -> pool.getCollectionUsage().getUsed())
        .sum();
  }

  /// Asserts that `#log` has every acknowledged message, and each client's messages once and in the
  /// order in which they were sent.
  private void assertWritesKeptTheirOrder() throws IOException {
    Set<String> missing = new HashSet<>(acknowledged);
    Map<String, Integer> lastByClient = new HashMap<>();
    try (RawClient bob = servers.as(owner, 1)) {
      long seq = 0;
      for (boolean hasMore = true; hasMore; ) {
        JsonNode page =
            bob.ok("HISTORY", "{'conversation':'#log','after':%d,'limit':200}".formatted(seq));
        for (JsonNode message : page.path("messages")) {
          String text = message.path("text").asString();
          String[] words = text.split(" ", -1);
          int number = Integer.parseInt(words[1]);
          assertTrue(lastByClient.getOrDefault(words[0], -1) < number, "out of order: " + text);
          lastByClient.put(words[0], number);
          missing.remove(text);
          seq = message.path("seq").asLong();
        }
        hasMore = page.path("more").asBoolean();
      }
    }
    assertFalse(acknowledged.isEmpty());
    assertEquals(Set.of(), missing);
    System.out.printf(
        "%d acknowledged messages of %d clients%n", acknowledged.size(), lastByClient.size());
  }

  /// Returns the stack of each virtual thread, so that a failure shows which one is left.
  private List<String> virtualThreads() throws IOException {
    Path dump = directory.resolve("threads.txt");
    Files.deleteIfExists(dump);
    ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
        .dumpThreads(dump.toString(), HotSpotDiagnosticMXBean.ThreadDumpFormat.TEXT_PLAIN);
    return Stream.of(Files.readString(dump).split("\n\n"))
        .filter(stack -> VIRTUAL_THREAD.matcher(stack).lookingAt())
        .toList();
  }
}
