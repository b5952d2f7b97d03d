package holdfast.protocol;

import static org.awaitility.Awaitility.await;

import holdfast.chat.model.ChatLimits;
import holdfast.config.ConfigException;
import holdfast.config.LocalSecret;
import holdfast.config.OperatorKey;
import holdfast.config.ServerConfig;
import holdfast.node.repair.Scrubber;
import holdfast.replication.log.ServerId;
import holdfast.server.JoinClient;
import holdfast.server.Preallocation;
import holdfast.server.Server;
import holdfast.server.StartException;
import holdfast.service.push.PushSender;
import holdfast.util.Processes;
import holdfast.util.TempDirectories;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Servers of one cluster in this process, on free loopback ports, in a folder of the test.
public final class TestServers implements AutoCloseable {
  public static final String PASSWORD = "correct horse";

  /// The payload of a request for which an account repeats its password.
  static final String PASSWORD_ONLY = "{'password':'" + PASSWORD + "'}";

  /// Long time-outs, so that a busy machine does not cause an election in a test about something
  /// else.
  private static final String CALM = "election.timeout=2s-3s";

  /// Real hashes would take most of the time of all tests.
  private static final int HASH_KIB = 64;

  /// Writing the default 56 MiB of zeros would be most of the cost of starting a server.
  private static final Preallocation SMALL_FILES = new Preallocation(1 << 20, 0);

  /// The defaults, except for cheap password hashes and small files.
  public static final Server.Dependencies CHEAP =
      with(InstantSource.system(), ChatLimits.defaults());

  private static final AtomicInteger names = new AtomicInteger();

  /// The server to which a test connects, by its role.
  enum Door {
    PRIMARY,
    BACKUP
  }

  /// An account with one of its tokens.
  public record Person(String name, String token) {}

  /// See `shared`.
  private static Optional<TestServers> shared = Optional.empty();

  private final List<Server> servers = new ArrayList<>();
  private final List<Integer> clientPorts = new ArrayList<>();
  private ServerConfig config;
  private List<Server.Dependencies> surroundings = List.of();
  private List<String> sets = List.of();

  /// Three servers for all tests of this process that need no settings, leave every server running
  /// and work with fresh names.
  static synchronized TestServers shared() throws Exception {
    if (shared.isEmpty()) {
      Path folder = TempDirectories.create("shared-servers");
      TestServers started = start(folder, 3);
      shared = Optional.of(started);
      Runtime.getRuntime().addShutdownHook(new Thread(() -> started.closeAndDelete(folder)));
    }
    return shared.get();
  }

  private void closeAndDelete(Path folder) {
    close();
    try (Stream<Path> files = Files.walk(folder)) {
      files.sorted(Comparator.reverseOrder()).map(Path::toFile).forEach(File::delete);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public static TestServers start(Path folder, int count, String... sets) throws Exception {
    return startAt(folder, FreePorts.take(2 * count), sets);
  }

  /// Starts servers whose data `prepare` makes from their configuration file.
  static TestServers startPrepared(Path folder, int count, Consumer<Path> prepare, String... sets)
      throws Exception {
    return start(
        folder, FreePorts.take(2 * count), Collections.nCopies(count, CHEAP), prepare, sets);
  }

  /// Starts a server for each of the wall clocks.
  static TestServers startWithClocks(Path folder, List<InstantSource> clocks, String... sets)
      throws Exception {
    return start(
        folder,
        FreePorts.take(2 * clocks.size()),
        clocks.stream().map(clock -> with(clock, ChatLimits.defaults())).toList(),
        sets);
  }

  static TestServers startWithLimits(Path folder, int count, ChatLimits limits, String... sets)
      throws Exception {
    return start(
        folder,
        FreePorts.take(2 * count),
        Collections.nCopies(count, with(InstantSource.system(), limits)),
        sets);
  }

  static TestServers startWithPush(Path folder, int count, PushSender.Settings push)
      throws Exception {
    var surroundings =
        new Server.Dependencies(
            InstantSource.system(),
            ChatLimits.defaults(),
            HASH_KIB,
            push,
            Scrubber.Settings.DEFAULT,
            SMALL_FILES);
    return start(folder, FreePorts.take(2 * count), Collections.nCopies(count, surroundings));
  }

  static TestServers startWithClockAndPush(
      Path folder, InstantSource clock, PushSender.Settings push, String... sets) throws Exception {
    var surroundings =
        new Server.Dependencies(
            clock, ChatLimits.defaults(), HASH_KIB, push, Scrubber.Settings.DEFAULT, SMALL_FILES);
    return start(folder, FreePorts.take(2), List.of(surroundings), sets);
  }

  static TestServers startWithScrub(Path folder, int count, Scrubber.Settings scrub, String... sets)
      throws Exception {
    var surroundings =
        new Server.Dependencies(
            InstantSource.system(),
            ChatLimits.defaults(),
            HASH_KIB,
            PushSender.Settings.DEFAULT,
            scrub,
            SMALL_FILES);
    return start(folder, FreePorts.take(2 * count), Collections.nCopies(count, surroundings), sets);
  }

  /// Starts servers at these ports: for each its client port, then its peer port.
  static TestServers startAt(Path folder, List<Integer> ports, String... sets) throws Exception {
    return start(folder, ports, Collections.nCopies(ports.size() / 2, CHEAP), sets);
  }

  private static Server.Dependencies with(InstantSource clock, ChatLimits limits) {
    return new Server.Dependencies(
        clock,
        limits,
        HASH_KIB,
        PushSender.Settings.DEFAULT,
        Scrubber.Settings.DEFAULT,
        SMALL_FILES);
  }

  private static TestServers start(
      Path folder, List<Integer> ports, List<Server.Dependencies> surroundings, String... sets)
      throws Exception {
    return start(folder, ports, surroundings, _ -> {}, sets);
  }

  private static TestServers start(
      Path folder,
      List<Integer> ports,
      List<Server.Dependencies> surroundings,
      Consumer<Path> prepare,
      String... sets)
      throws Exception {
    int count = surroundings.size();
    TestServers cluster = new TestServers();
    cluster.surroundings = surroundings;
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < count; i++) {
      text.append(
          "server.%d=127.0.0.1:%d:%d\n".formatted(i + 1, ports.get(2 * i), ports.get(2 * i + 1)));
      cluster.clientPorts.add(ports.get(2 * i));
    }
    Path file = Files.writeString(folder.resolve("servers.properties"), text);
    prepare.accept(file);
    List<String> all = new ArrayList<>(List.of(CALM, "http.address=off", "web.address=off"));
    all.addAll(Arrays.asList(sets));
    cluster.sets = all;
    cluster.config = ServerConfig.load(file, Map.of(), all);
    try {
      for (int i = 0; i < count; i++) {
        cluster.servers.add(cluster.startServer(i + 1, surroundings.get(i)));
      }
      cluster.awaitPrimary();
      return cluster;
    } catch (Exception | AssertionError e) {
      cluster.close();
      throw e;
    }
  }

  /// Waits until each server knows the primary.
  void awaitPrimary() throws IOException {
    for (int port : clientPorts) {
      try (RawClient client = RawClient.connect(port)) {
        awaitPrimary(client);
      }
    }
  }

  /// Waits until the client's server knows the primary, which it returns.
  private static String awaitPrimary(RawClient client) {
    Callable<String> named =
        () -> {
          if (primaryOf(client).isEmpty()) {
            // Any account will do: the read is answered once there is a primary.
            client.ask("LOGIN", "{'username':'nobody','password':'none'}");
          }
          return primaryOf(client);
        };
    return await("a primary").until(named, primary -> !primary.isEmpty());
  }

  /// The primary that the client's server names. Empty if it knows none.
  private static String primaryOf(RawClient client) throws IOException {
    return client.ask("HELLO", "{}").path("payload").path("primary").asString("");
  }

  /// Adds one more server with the next number, through server `seed`.
  void join(int seed) throws Exception {
    List<Integer> ports = FreePorts.take(2);
    clientPorts.add(ports.get(0));
    servers.add(
        Server.join(
            config,
            JoinClient.of(
                config,
                new ServerId(servers.size() + 1),
                "127.0.0.1:%d:%d".formatted(ports.get(0), ports.get(1)),
                "127.0.0.1:" + config.server(new ServerId(seed)).peerPort())));
  }

  /// Replaces server `number`, which has ended, by a new one with the next number.
  void replace(int number) throws Exception {
    List<Integer> ports = FreePorts.take(2);
    int next = servers.size() + 1;
    try (RawClient operator = operator(primary())) {
      operator.ok(
          "REPLACE_SERVER",
          "{'server_id':'%d','successor':'%d','host':'127.0.0.1','client_port':%d,'peer_port':%d}"
              .formatted(number, next, ports.get(0), ports.get(1)));
    }
    Files.writeString(
        config.file(),
        Files.readString(config.file())
            .replaceFirst(
                "server\\.%d=.*".formatted(number),
                "server.%d=127.0.0.1:%d:%d".formatted(next, ports.get(0), ports.get(1))));
    reload();
    clientPorts.add(ports.get(0));
    servers.add(Server.start(config, new ServerId(next), surroundings.getFirst()));
  }

  /// Reads the configuration again, for the next restarts.
  void reload() throws ConfigException {
    config = ServerConfig.load(config.file(), Map.of(), sets);
  }

  /// Restarts server `number`, which has ended.
  void restart(int number) throws StartException {
    servers.set(number - 1, startServer(number, surroundings.getFirst()));
  }

  private Server startServer(int number, Server.Dependencies dependencies) throws StartException {
    return Processes.withoutForks(() -> Server.start(config, new ServerId(number), dependencies));
  }

  int size() {
    return servers.size();
  }

  /// The client port of server `number`, from 1.
  public int port(int number) {
    return clientPorts.get(number - 1);
  }

  ServerConfig config() {
    return config;
  }

  /// Server `number`, from 1.
  public Server server(int number) {
    return servers.get(number - 1);
  }

  /// How many slow consumers server `number` has disconnected. Needs `http.address`. A test that
  /// sees this number rise must read at once: the server waits only seconds for its last frame.
  long slowConsumers(int number) throws IOException {
    String prefix = "holdfast_replies_total{result=\"SLOW_CONSUMER\"} ";
    try (InputStream metrics = server(number).metrics().orElseThrow().toURL().openStream()) {
      return new String(metrics.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> line.startsWith(prefix))
          .mapToLong(line -> (long) Double.parseDouble(line.substring(prefix.length())))
          .findFirst()
          .orElseThrow();
    }
  }

  /// A connection to server `number` with operator authentication.
  RawClient operator(int number) throws Exception {
    ServerId id = new ServerId(number);
    RawClient client = client(number);
    String nonce = client.ok("ADMIN", "{}").path("nonce").asString();
    String proof = new OperatorKey(LocalSecret.forCommand(config), "any").proof(nonce, id);
    client.ok("ADMIN", "{'proof':'%s'}".formatted(proof));
    return client;
  }

  public RawClient client(int number) throws IOException {
    return RawClient.connect(port(number));
  }

  /// The number of the primary, as reported by the first server that answers.
  public int primary() throws IOException {
    try (RawClient client = anyClient()) {
      return Integer.parseInt(awaitPrimary(client));
    }
  }

  private RawClient anyClient() throws IOException {
    for (int port : clientPorts) {
      try {
        return RawClient.connect(port);
      } catch (ConnectException e) {
        // Dead: try the next one.
      }
    }
    throw new ConnectException("all servers are dead");
  }

  /// A server that is not the primary.
  public int backup() throws IOException {
    return primary() % servers.size() + 1;
  }

  int number(Door door) throws IOException {
    return switch (door) {
      case PRIMARY -> primary();
      case BACKUP -> backup();
    };
  }

  RawClient client(Door door) throws IOException {
    return client(number(door));
  }

  /// A name that no other test uses.
  static String freshName(String stem) {
    return stem + "-" + names.incrementAndGet();
  }

  /// Makes an account with a fresh name.
  public Person person(String stem) throws IOException {
    return register(freshName(stem));
  }

  /// Makes an account with exactly this name, on servers that no other test uses.
  Person register(String name) throws IOException {
    try (RawClient client = client(1)) {
      client.ok("REGISTER", credentials(name));
      return new Person(name, client.ok("LOGIN", credentials(name)).path("token").asString());
    }
  }

  public static String credentials(String name) {
    return "{'username':'%s','password':'%s'}".formatted(name, PASSWORD);
  }

  /// A connection to server `number`, logged in. It first waits until that server has caught up, so
  /// that it gets no events of earlier writes.
  RawClient as(Person person, int number) throws IOException {
    try (RawClient before = client(number)) {
      before.ok("LOGIN", "{'token':'%s'}".formatted(person.token()));
      before.ok("ROOMS", "{}", "'read':'linearizable'");
    }
    RawClient client = client(number);
    client.ok("LOGIN", "{'token':'%s'}".formatted(person.token()));
    return client;
  }

  RawClient as(Person person, Door door) throws IOException {
    return as(person, number(door));
  }

  /// Ends all servers. Each may be restarted.
  void endAll() {
    servers.forEach(Server::close);
  }

  @Override
  public void close() {
    endAll();
  }
}
