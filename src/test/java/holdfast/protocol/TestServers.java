package holdfast.protocol;

import static org.awaitility.Awaitility.await;

import holdfast.chat.model.ChatLimits;
import holdfast.config.ConfigException;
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

/// An in-process cluster for tests. Its servers listen on free loopback ports, and store their data
/// in the test's directory.
public final class TestServers implements AutoCloseable {
  public static final String PASSWORD = "correct horse";

  /// The payload of a request that requires the user to confirm the password.
  static final String PASSWORD_ONLY = "{'password':'" + PASSWORD + "'}";

  /// A long election timeout, so that a busy machine does not cause an election in an unrelated
  /// test.
  private static final String LONG_ELECTION_TIMEOUT = "election.timeout=2s-3s";

  /// The memory cost of a password hash. With the real cost, hashing would dominate the run time of
  /// the tests.
  private static final int HASH_KIB = 64;

  /// Writing the default 56 MiB of zeros would be most of the cost of starting a server.
  private static final Preallocation SMALL_FILES = new Preallocation(1 << 20, 0);

  private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

  /// The defaults, except for cheap password hashes and small files.
  public static final Server.Dependencies CHEAP =
      with(InstantSource.system(), ChatLimits.defaults());

  /// In a setting, stands for the number of the server that reads it. Not replaced on a restart.
  static final String SERVER_NUMBER = "{server}";

  private static final AtomicInteger names = new AtomicInteger();

  /// Selects the server that a test connects to, by its current role.
  enum ServerRole {
    PRIMARY,
    BACKUP
  }

  /// An account with one of its tokens.
  public record TestUser(String name, String token) {}

  /// The cluster that `shared()` returns, once it has been started.
  private static Optional<TestServers> shared = Optional.empty();

  private final List<Server> servers = new ArrayList<>();
  private final List<Integer> clientPorts = new ArrayList<>();
  private ServerConfig config;
  private List<Server.Dependencies> dependencies = List.of();
  private List<String> settings = List.of();

  /// Returns a three-server cluster that all tests of this process share. A test may use it if it
  /// needs no special settings, stops no server, exhausts no limit of its address, and uses only
  /// fresh names.
  static synchronized TestServers shared() throws Exception {
    if (shared.isEmpty()) {
      Path directory = TempDirectories.create("shared-servers");
      TestServers started = start(directory, 3);
      shared = Optional.of(started);
      Runtime.getRuntime().addShutdownHook(new Thread(() -> started.closeAndDelete(directory)));
    }
    return shared.get();
  }

  private void closeAndDelete(Path directory) {
    close();
    try (Stream<Path> files = Files.walk(directory)) {
      files.sorted(Comparator.reverseOrder()).map(Path::toFile).forEach(File::delete);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public static TestServers start(Path directory, int count, String... settings) throws Exception {
    return startAt(directory, FreePorts.take(2 * count), settings);
  }

  /// Starts servers after `prepare` has created their data. `prepare` receives the path of the
  /// configuration file.
  static TestServers startPrepared(
      Path directory, int count, Consumer<Path> prepare, String... settings) throws Exception {
    return start(
        directory, FreePorts.take(2 * count), Collections.nCopies(count, CHEAP), prepare, settings);
  }

  /// Starts one server per wall clock.
  static TestServers startWithClocks(Path directory, List<InstantSource> clocks, String... settings)
      throws Exception {
    return start(
        directory,
        FreePorts.take(2 * clocks.size()),
        clocks.stream().map(clock -> with(clock, ChatLimits.defaults())).toList(),
        settings);
  }

  static TestServers startWithLimits(
      Path directory, int count, ChatLimits limits, String... settings) throws Exception {
    return start(
        directory,
        FreePorts.take(2 * count),
        Collections.nCopies(count, with(InstantSource.system(), limits)),
        settings);
  }

  static TestServers startWithPush(Path directory, int count, PushSender.Settings push)
      throws Exception {
    var dependencies =
        new Server.Dependencies(
            InstantSource.system(),
            ChatLimits.defaults(),
            HASH_KIB,
            push,
            Scrubber.Settings.DEFAULT,
            SMALL_FILES,
            HEAP_BYTES);
    return start(directory, FreePorts.take(2 * count), Collections.nCopies(count, dependencies));
  }

  static TestServers startWithClockAndPush(
      Path directory, InstantSource clock, PushSender.Settings push, String... settings)
      throws Exception {
    var dependencies =
        new Server.Dependencies(
            clock,
            ChatLimits.defaults(),
            HASH_KIB,
            push,
            Scrubber.Settings.DEFAULT,
            SMALL_FILES,
            HEAP_BYTES);
    return start(directory, FreePorts.take(2), List.of(dependencies), settings);
  }

  static TestServers startWithScrub(
      Path directory, int count, Scrubber.Settings scrub, String... settings) throws Exception {
    var dependencies =
        new Server.Dependencies(
            InstantSource.system(),
            ChatLimits.defaults(),
            HASH_KIB,
            PushSender.Settings.DEFAULT,
            scrub,
            SMALL_FILES,
            HEAP_BYTES);
    return start(
        directory, FreePorts.take(2 * count), Collections.nCopies(count, dependencies), settings);
  }

  /// Starts servers that size the memory budget of their connections for a heap of `heapBytes`.
  static TestServers startWithHeap(Path directory, int count, long heapBytes, String... settings)
      throws Exception {
    var dependencies =
        new Server.Dependencies(
            InstantSource.system(),
            ChatLimits.defaults(),
            HASH_KIB,
            PushSender.Settings.DEFAULT,
            Scrubber.Settings.DEFAULT,
            SMALL_FILES,
            heapBytes);
    return start(
        directory, FreePorts.take(2 * count), Collections.nCopies(count, dependencies), settings);
  }

  /// Starts servers on these ports: the client port and peer port of server 1, then those of server
  /// 2, and so on.
  static TestServers startAt(Path directory, List<Integer> ports, String... settings)
      throws Exception {
    return start(directory, ports, Collections.nCopies(ports.size() / 2, CHEAP), settings);
  }

  private static Server.Dependencies with(InstantSource clock, ChatLimits limits) {
    return new Server.Dependencies(
        clock,
        limits,
        HASH_KIB,
        PushSender.Settings.DEFAULT,
        Scrubber.Settings.DEFAULT,
        SMALL_FILES,
        HEAP_BYTES);
  }

  private static TestServers start(
      Path directory,
      List<Integer> ports,
      List<Server.Dependencies> dependencies,
      String... settings)
      throws Exception {
    return start(directory, ports, dependencies, _ -> {}, settings);
  }

  private static TestServers start(
      Path directory,
      List<Integer> ports,
      List<Server.Dependencies> dependencies,
      Consumer<Path> prepare,
      String... settings)
      throws Exception {
    int count = dependencies.size();
    TestServers cluster = new TestServers();
    cluster.dependencies = dependencies;
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < count; i++) {
      text.append(
          "server.%d=127.0.0.1:%d:%d\n".formatted(i + 1, ports.get(2 * i), ports.get(2 * i + 1)));
      cluster.clientPorts.add(ports.get(2 * i));
    }
    Path file = Files.writeString(directory.resolve("servers.properties"), text);
    prepare.accept(file);
    List<String> all =
        new ArrayList<>(List.of(LONG_ELECTION_TIMEOUT, "http.address=off", "web.address=off"));
    all.add("backup.dir=off");
    all.add("quota.bytes=256MiB"); // Many tests fill a log or a queue from one account.
    all.addAll(Arrays.asList(settings));
    cluster.settings = all;
    cluster.config = ServerConfig.load(file, Map.of(), all);
    try {
      for (int i = 0; i < count; i++) {
        String number = Integer.toString(i + 1);
        List<String> own = all.stream().map(line -> line.replace(SERVER_NUMBER, number)).toList();
        cluster.servers.add(
            startServer(ServerConfig.load(file, Map.of(), own), i + 1, dependencies.get(i)));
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

  /// Waits until the client's server knows the primary, and returns the primary's id.
  private static String awaitPrimary(RawClient client) {
    Callable<String> named =
        () -> {
          if (primaryOf(client).isEmpty()) {
            // A LOGIN for an unknown account blocks until there is a primary.
            client.ask("LOGIN", "{'username':'nobody','password':'none'}");
          }
          return primaryOf(client);
        };
    return await("a primary").until(named, primary -> !primary.isEmpty());
  }

  /// Returns the primary that the client's server reports, or an empty string if it knows none.
  private static String primaryOf(RawClient client) throws IOException {
    return client.ask("HELLO", "{}").path("payload").path("primary").asString("");
  }

  /// Adds a server with the next free number. It joins through server `seed`.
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

  /// Replaces the stopped server `number` with a new server that has the next free number.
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
    servers.add(Server.start(config, new ServerId(next), dependencies.getFirst()));
  }

  /// Reloads the configuration, which applies to later restarts.
  void reload() throws ConfigException {
    config = ServerConfig.load(config.file(), Map.of(), settings);
  }

  /// Restarts the stopped server `number`.
  void restart(int number) throws StartException {
    servers.set(number - 1, startServer(config, number, dependencies.getFirst()));
  }

  private static Server startServer(
      ServerConfig config, int number, Server.Dependencies dependencies) throws StartException {
    return Processes.withoutForks(() -> Server.start(config, new ServerId(number), dependencies));
  }

  int size() {
    return servers.size();
  }

  /// Returns the client port of server `number`, counting from 1.
  public int port(int number) {
    return clientPorts.get(number - 1);
  }

  ServerConfig config() {
    return config;
  }

  /// Returns server `number`, counting from 1.
  public Server server(int number) {
    return servers.get(number - 1);
  }

  /// Returns the number of slow consumers that server `number` has disconnected. Requires
  /// `http.address`. A test that sees this number rise must read immediately, because the server
  /// waits only a few seconds to deliver its last frame.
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

  /// Returns a connection to server `number` that is authenticated as an operator.
  public RawClient operator(int number) throws Exception {
    return client(number).asOperator(config, number);
  }

  public RawClient client(int number) throws IOException {
    return RawClient.connect(port(number));
  }

  /// Returns the number of the primary, as reported by the first server that is running.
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
        // This server is down: try the next one.
      }
    }
    throw new ConnectException("all servers are down");
  }

  /// Returns the number of a server that is not the primary.
  public int backup() throws IOException {
    return primary() % servers.size() + 1;
  }

  int number(ServerRole role) throws IOException {
    return switch (role) {
      case PRIMARY -> primary();
      case BACKUP -> backup();
    };
  }

  RawClient client(ServerRole role) throws IOException {
    return client(number(role));
  }

  /// Returns a name that no other test uses.
  static String freshName(String stem) {
    return stem + "-" + names.incrementAndGet();
  }

  /// Registers an account with a fresh name.
  public TestUser newUser(String stem) throws IOException {
    return register(freshName(stem));
  }

  /// Registers an account with exactly this name. Do not use it on the shared cluster.
  TestUser register(String name) throws IOException {
    try (RawClient client = client(1)) {
      client.ok("REGISTER", credentials(name));
      return new TestUser(name, client.ok("LOGIN", credentials(name)).path("token").asString());
    }
  }

  public static String credentials(String name) {
    return "{'username':'%s','password':'%s'}".formatted(name, PASSWORD);
  }

  /// Returns a connection to server `number` that is logged in as `user`. It first waits until that
  /// server has caught up, so that the connection gets no events of earlier writes.
  public RawClient as(TestUser user, int number) throws IOException {
    try (RawClient before = client(number)) {
      before.ok("LOGIN", "{'token':'%s'}".formatted(user.token()));
      before.ok("ROOMS", "{}", "'read':'linearizable'");
    }
    RawClient client = client(number);
    client.ok("LOGIN", "{'token':'%s'}".formatted(user.token()));
    return client;
  }

  RawClient as(TestUser user, ServerRole role) throws IOException {
    return as(user, number(role));
  }

  /// Waits until every server has applied all acknowledged writes. After a restart, each of them
  /// then accepts the token of `user` without a primary.
  void awaitApplied(TestUser user) throws IOException {
    for (int number = 1; number <= size(); number++) {
      as(user, number).close();
    }
  }

  /// Closes all servers. They can be restarted.
  void closeAll() {
    servers.forEach(Server::close);
  }

  @Override
  public void close() {
    closeAll();
  }
}
