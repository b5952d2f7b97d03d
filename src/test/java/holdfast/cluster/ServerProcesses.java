package holdfast.cluster;

import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.demo.FaultProxy;
import holdfast.protocol.FreePorts;
import holdfast.protocol.RawClient;
import holdfast.util.Processes;
import holdfast.util.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import tools.jackson.databind.JsonNode;

/// Runs servers from the jar as separate processes, in a temporary directory and on free ports of
/// 127.0.0.1. Each server has its own config file. After a failed test, the directory is kept and
/// its path is printed.
public final class ServerProcesses implements AutoCloseable {
  /// Timeout for every wait. No test asserts a duration.
  static final long TIMEOUT_SECONDS = 120;

  /// A long election timeout, so that a busy machine causes no elections. For tests that do not
  /// measure failover.
  public static final String LONG_ELECTION_TIMEOUT = "election.timeout=1500ms-3000ms";

  /// For tests that fill a log or a disk from one account.
  static final String FAST_WRITES = "quota.bytes=256MiB";

  /// Returned instead of an exit status if the process is still running.
  static final int STILL_RUNNING = -1;

  private static final int EXIT_WAIT_SECONDS = 5;

  /// The poll interval grows by this step, since each poll costs the servers CPU time.
  private static final long POLL_STEP_MS = 10;

  private static final long POLL_MAX_MS = 250;
  private static final int RESPONSE_TIMEOUT_MS = 10_000;

  private final Path workDirectory;
  private final int count;

  /// Servers 1 to `initialCount` are listed in the config files; the others join later.
  private final int initialCount;

  private final List<Integer> clientPorts;
  private final List<Integer> peerPorts;
  private final Map<Integer, Process> processes = new ConcurrentHashMap<>();

  /// Injects faults into every server started from now on.
  private Optional<FaultShim> shim = Optional.empty();

  /// The jar for every server started from now on.
  private Path jar = TestJvm.JAR;

  private final Map<List<Integer>, FaultProxy> proxies = new HashMap<>();
  private final List<String> lines;
  private boolean passed;

  private ServerProcesses(Path workDirectory, int count, int initialCount, List<String> lines)
      throws IOException {
    this.workDirectory = workDirectory;
    this.count = count;
    this.initialCount = initialCount;
    this.lines = lines;
    List<Integer> ports = FreePorts.take(2 * count);
    this.clientPorts = new ArrayList<>(ports.subList(0, count));
    this.peerPorts = new ArrayList<>(ports.subList(count, 2 * count));
    // An interrupted build must leave no servers behind.
    Runtime.getRuntime().addShutdownHook(new Thread(this::killAll));
  }

  /// Creates a directory with config files for `count` servers, without starting them.
  ///
  /// @param lines additional lines of servers.properties
  public static ServerProcesses create(int count, String... lines) throws IOException {
    return createWithSpares(count, count, lines);
  }

  /// Reserves ports for `count` servers, and lists the first `initialCount` in the config files.
  static ServerProcesses createWithSpares(int initialCount, int count, String... lines)
      throws IOException {
    ServerProcesses servers =
        new ServerProcesses(
            Files.createTempDirectory("holdfast-it-"), count, initialCount, Arrays.asList(lines));
    for (int number = 1; number <= count; number++) {
      servers.configure(number, lines);
    }
    return servers;
  }

  /// Like `create`, with a proxy for each direction between every two servers.
  public static ServerProcesses createWithProxies(int count, String... lines) throws IOException {
    return createWithProxiesAndSpares(count, count, lines);
  }

  /// Like `createWithSpares`, with proxies between the initial servers.
  static ServerProcesses createWithProxiesAndSpares(int initialCount, int count, String... lines)
      throws IOException {
    ServerProcesses servers =
        new ServerProcesses(
            Files.createTempDirectory("holdfast-it-"), count, initialCount, Arrays.asList(lines));
    for (int from = 1; from <= initialCount; from++) {
      for (int to = 1; to <= initialCount; to++) {
        if (from != to) {
          servers.proxies.put(List.of(from, to), FaultProxy.to(servers.peerPorts.get(to - 1)));
        }
      }
    }
    for (int number = 1; number <= count; number++) {
      servers.configure(number, lines);
    }
    return servers;
  }

  /// Writes the configuration file of server `number`.
  public void configure(int number, String... own) throws IOException {
    StringBuilder text = new StringBuilder();
    for (int other = 1; other <= initialCount; other++) {
      text.append(
          "server.%d=127.0.0.1:%d:%d\n"
              .formatted(other, clientPorts.get(other - 1), peerPorts.get(other - 1)));
    }
    for (String key : List.of("http.address=", "web.address=", "backup.dir=")) {
      if (Arrays.stream(own).noneMatch(line -> line.startsWith(key))) {
        text.append(key).append("off\n");
      }
    }
    for (String line : own) {
      text.append(line).append('\n');
    }
    Files.writeString(file(number), text);
  }

  /// Assigns new ports to server `number`. Its next start must be by `join`.
  void move(int number) throws IOException {
    List<Integer> ports = FreePorts.take(2);
    clientPorts.set(number - 1, ports.get(0));
    peerPorts.set(number - 1, ports.get(1));
    for (int from = 1; from <= initialCount; from++) {
      FaultProxy before = proxies.remove(List.of(from, number));
      if (before != null) {
        before.close();
      }
    }
    configureAll();
  }

  /// Rewrites all config files with the initial servers. This undoes the edits that CLI commands
  /// make to them.
  void configureAll() throws IOException {
    for (int reader = 1; reader <= count; reader++) {
      configure(reader, lines.toArray(String[]::new));
    }
  }

  public List<String> lines() {
    return lines;
  }

  Path file(int number) {
    return workDirectory.resolve("servers-" + number + ".properties");
  }

  public Path workDirectory() {
    return workDirectory;
  }

  /// Returns the servers' `java.io.tmpdir`.
  Path tempDirectory() {
    return workDirectory.resolve("temporary");
  }

  public Path directory(int number) {
    return workDirectory.resolve("data").resolve("server-" + number);
  }

  Path log(int number) {
    return workDirectory.resolve("server-" + number + ".log");
  }

  public int clientPort(int number) {
    return clientPorts.get(number - 1);
  }

  public List<Integer> clientPorts() {
    return clientPorts;
  }

  public int peerPort(int number) {
    return peerPorts.get(number - 1);
  }

  public FaultProxy proxy(int from, int to) {
    return proxies.get(List.of(from, to));
  }

  /// Disconnects server `one` from all others, in both directions.
  void isolate(int one) {
    proxies.forEach((pair, proxy) -> {
      if (pair.contains(one)) {
        proxy.silence(true, true);
      }
    });
  }

  /// Limits the bandwidth between server `one` and all others. Applies to new connections only.
  public void throttle(int one, long bytesPerSecond) {
    FaultProxy.Link in = new FaultProxy.Link(bytesPerSecond, 0, 0);
    FaultProxy.Link out = new FaultProxy.Link(bytesPerSecond, 0, 0);
    proxies.forEach((pair, proxy) -> {
      if (pair.getFirst() == one) {
        proxy.routeOver(out, in);
      } else if (pair.getLast() == one) {
        proxy.routeOver(in, out);
      }
    });
  }

  void heal() {
    proxies.values().forEach(FaultProxy::heal);
  }

  // ---- processes

  /// Starts servers from another version's jar from now on.
  public void useJar(Path otherJar) {
    jar = otherJar;
  }

  public void start(int number) throws IOException {
    run(number, List.of(), "server", Integer.toString(number));
  }

  /// Starts a server with environment variables, each given as NAME=VALUE.
  void startWith(int number, String... variables) throws IOException {
    List<String> env = new ArrayList<>(List.of("env"));
    env.addAll(Arrays.asList(variables));
    run(number, env, "server", Integer.toString(number));
  }

  /// Starts a server that may open at most `filesMax` files.
  void startWithOpenFiles(int number, int filesMax) throws IOException {
    // `exec` replaces the shell by the server, so the pid is the server's.
    List<String> shell = List.of("sh", "-c", "ulimit -n " + filesMax + "; exec \"$@\"", "sh");
    run(number, shell, "server", Integer.toString(number));
  }

  /// Starts server `number` at an address that is new to the cluster, and joins through the member
  /// `seed`.
  public void join(int number, int seed) throws IOException {
    join(number, seed, clientPort(number), peerPort(number));
  }

  public void join(int number, int seed, int clientPort, int peerPort) throws IOException {
    run(
        number,
        List.of(),
        "server",
        Integer.toString(number),
        "--address",
        "127.0.0.1:%d:%d".formatted(clientPort, peerPort),
        "--seed",
        "127.0.0.1:" + peerPort(seed));
  }

  private void run(int number, List<String> wrapper, String... what) throws IOException {
    List<String> command = new ArrayList<>(wrapper);
    List<String> flags = new ArrayList<>();
    flags.add("-Djava.io.tmpdir=" + Files.createDirectories(tempDirectory()));
    proxies.forEach((pair, proxy) -> {
      if (pair.getFirst() == number) {
        flags.add("-Dholdfast.route.%d=%d".formatted(pair.getLast(), proxy.port()));
      }
    });
    command.addAll(TestJvm.commandOf(jar, flags.toArray(String[]::new)));
    command.addAll(Arrays.asList(what));
    command.addAll(List.of("--config", file(number).toString()));
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().keySet().removeIf(name -> name.startsWith("HOLDFAST_"));
    if (shim.isPresent()) {
      builder.environment().putAll(shim.get().environment(number));
    }
    builder.redirectErrorStream(true);
    builder.redirectOutput(ProcessBuilder.Redirect.appendTo(log(number).toFile()));
    Process process = Processes.start(builder);
    process.getOutputStream().close();
    processes.put(number, process);
  }

  /// Returns a fault injector for servers started from now on. Skips the test if there is no C
  /// compiler.
  FaultShim withFaults() throws IOException, InterruptedException {
    return withFaultsIfPossible()
        .orElseThrow(() -> Programs.missing("gcc cannot compile faults.c"));
  }

  /// Like `withFaults`, but returns empty if there is no C compiler.
  Optional<FaultShim> withFaultsIfPossible() throws IOException, InterruptedException {
    shim = FaultShim.compile(Files.createDirectories(tempDirectory()));
    return shim;
  }

  /// Returns the environment for CLI commands, which gives them the same wall clock as the servers.
  Map<String, String> environmentOfCommands() throws IOException {
    return shim.isPresent() ? shim.get().environment(0) : Map.of();
  }

  public void startAll() throws IOException {
    for (int number = 1; number <= initialCount; number++) {
      start(number);
    }
  }

  /// Kills a server with SIGKILL and waits for it to exit.
  public void kill(int number) throws InterruptedException {
    processes.get(number).destroyForcibly();
    awaitExit(number);
  }

  /// Sends a signal: STOP, CONT or TERM.
  public void signal(int number, String name) throws IOException, InterruptedException {
    long pid = processes.get(number).pid();
    int status =
        Processes.start(new ProcessBuilder("kill", "-" + name, Long.toString(pid)).inheritIO())
            .waitFor();
    if (status != 0) {
      throw new IOException("kill -" + name + " " + pid + " failed");
    }
  }

  void stopAll() throws InterruptedException {
    killAll();
    for (int number : List.copyOf(processes.keySet())) {
      awaitExit(number);
    }
  }

  /// Kills all servers without waiting.
  private void killAll() {
    processes.values().forEach(Process::destroyForcibly);
  }

  public boolean isAlive(int number) {
    return processes.get(number).isAlive();
  }

  /// Waits for a server to exit and returns its exit status.
  public int awaitExit(int number) throws InterruptedException {
    Process process = processes.get(number);
    if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      throw new AssertionError("server " + number + " did not exit; see " + log(number));
    }
    return process.exitValue();
  }

  /// Returns a server's exit status, or `STILL_RUNNING` if it has not exited after several election
  /// timeouts.
  int awaitExitBriefly(int number) throws InterruptedException {
    Process process = processes.get(number);
    return process.waitFor(EXIT_WAIT_SECONDS, TimeUnit.SECONDS)
        ? process.exitValue()
        : STILL_RUNNING;
  }

  // ---- requests to servers

  public interface Condition {
    boolean holds() throws IOException, InterruptedException;
  }

  /// Waits until `condition` holds. An IOException counts as false, since a server may not be
  /// reachable yet.
  public static void await(String what, Condition condition) throws InterruptedException {
    await(what, TIMEOUT_SECONDS, condition);
  }

  private static void await(String what, long seconds, Condition condition) {
    try {
      Awaitility.await(what)
          .pollInSameThread()
          .dontCatchUncaughtExceptions()
          .pollDelay(Duration.ZERO)
          .pollInterval(
              (count, _) -> Duration.ofMillis(Math.min(count * POLL_STEP_MS, POLL_MAX_MS)))
          .atMost(Duration.ofSeconds(seconds))
          .ignoreExceptionsInstanceOf(IOException.class)
          .until(condition::holds);
    } catch (ConditionTimeoutException e) {
      throw new AssertionError("timed out waiting for: " + what, e);
    }
  }

  /// Returns the payload of the server's response to HELLO, or empty if it does not respond.
  public Optional<JsonNode> hello(int number) {
    try (RawClient client = RawClient.connect(clientPort(number))) {
      client.setTimeoutMs(RESPONSE_TIMEOUT_MS);
      return Optional.of(client.ok("HELLO", "{}"));
    } catch (IOException | AssertionError e) {
      return Optional.empty();
    }
  }

  /// Returns a connection to a server that is authenticated as an operator.
  public RawClient operator(int number) throws IOException, ConfigException {
    return RawClient.connect(clientPort(number))
        .asOperator(ServerConfig.load(file(1), environmentOfCommands(), List.of()), number);
  }

  public JsonNode status(int number) throws IOException {
    try (RawClient client = RawClient.connect(clientPort(number))) {
      client.setTimeoutMs(RESPONSE_TIMEOUT_MS);
      return client.ok("STATUS", "{}");
    }
  }

  /// Waits until all servers in `among` agree on a primary among themselves, and returns its
  /// number. Each must also have applied a command: the cluster is not bootstrapped until its first
  /// entry is replicated.
  public int awaitPrimary(List<Integer> among) throws InterruptedException {
    int[] found = {0};
    await(
        "a primary among " + among + " in " + workDirectory,
        () -> {
          Set<String> named = new HashSet<>();
          int primary = 0;
          for (int number : among) {
            Optional<JsonNode> hello = hello(number);
            named.add(
                hello
                    .filter(h -> h.has("index"))
                    .map(h -> h.path("primary").asString(""))
                    .orElse(""));
            if (hello.map(h -> h.path("role").asString().equals("PRIMARY")).orElse(false)) {
              primary = number;
            }
          }
          found[0] = primary;
          return primary > 0 && named.equals(Set.of(Integer.toString(primary)));
        });
    return found[0];
  }

  public int awaitPrimary() throws InterruptedException {
    return awaitPrimary(Stream.iterate(1, n -> n + 1).limit(initialCount).toList());
  }

  /// Waits until all of `among` report exactly these voters.
  void awaitVoters(List<Integer> voters, List<Integer> among) throws InterruptedException {
    awaitVoters(voters, among, TIMEOUT_SECONDS);
  }

  /// Like the other overload, with a custom timeout for servers that must receive a lot of data
  /// first.
  void awaitVoters(List<Integer> voters, List<Integer> among, long seconds)
      throws InterruptedException {
    await(
        "voters " + voters + " at " + among + " in " + workDirectory,
        seconds,
        () -> {
          for (int number : among) {
            List<Integer> found = new ArrayList<>();
            for (JsonNode server : status(number).path("servers")) {
              if (server.path("voter").asBoolean()) {
                found.add(Integer.parseInt(server.path("server_id").asString()));
              }
            }
            if (!found.equals(voters)) {
              return false;
            }
          }
          return true;
        });
  }

  public List<Integer> all() {
    return Stream.iterate(1, n -> n + 1).limit(count).toList();
  }

  public List<Integer> allBut(Integer... excluded) {
    return all().stream().filter(n -> !Arrays.asList(excluded).contains(n)).toList();
  }

  public long term(int number) {
    return hello(number).map(h -> h.path("term").asLong()).orElse(0L);
  }

  public String logText(int number) throws IOException {
    return Files.readString(log(number));
  }

  /// Marks the test as passed, so that `close` deletes the directory.
  public void passed() {
    passed = true;
  }

  @Override
  public void close() throws IOException {
    killAll();
    try {
      for (Process process : processes.values()) {
        process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    for (FaultProxy proxy : proxies.values()) {
      proxy.close();
    }
    if (passed) {
      try (Stream<Path> files = Files.walk(workDirectory)) {
        for (Path path : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(path);
        }
      }
    } else {
      System.out.println("test failed; the servers' files are in " + workDirectory);
    }
  }
}
