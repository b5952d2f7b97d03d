package holdfast.command;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAddress;
import holdfast.api.ServerStatus;
import holdfast.client.ChatClient;
import holdfast.client.ClientSettings;
import holdfast.client.HostPort;
import holdfast.console.ConsoleRehearsal;
import holdfast.demo.LocalCluster;
import holdfast.demo.WriteLoad;
import holdfast.operate.ClusterStatus;
import holdfast.operate.Poll;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.server.Server;
import holdfast.server.StartException;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// The `rehearse` command: a training run for the JVM's ahead-of-time cache (JEP 483, 514 and 515).
/// It runs servers and clients in one process under light load, heavy load and failovers. The
/// cached classes and method profiles make later servers start and warm up faster.
@Command(
    name = "rehearse",
    hidden = true,
    description = "Run a cluster in this process to record the JVM's start-up cache.",
    footer = {"", "Used by setup_distributed.sh build.", "Example: rehearse --dir /tmp"},
    mixinStandardHelpOptions = true)
final class RehearseCommand implements Callable<Integer> {
  private static final Logger log = LoggerFactory.getLogger(RehearseCommand.class);

  private static final int SERVERS = 3;
  private static final int ROUNDS = 500;
  private static final int PAGE = 50;
  private static final String NAME = "rehearsing";
  private static final String ROOM = "#rehearsal";
  private static final String PASSWORD = "rehearsal only";
  private static final List<String> ANY_HTTP_PORTS =
      List.of("http.address=127.0.0.1:0", "web.address=127.0.0.1:0");

  /// These only read, because environment variables could point them to another cluster.
  private static final List<String> SHORT_COMMANDS =
      List.of("status", "health 1", "user list", "room list", "retention");

  private static final Duration CONSOLE_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration REHEARSAL_TIMEOUT = Duration.ofMinutes(3).plus(CONSOLE_TIMEOUT);
  private static final Duration START_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration STATUS_TIMEOUT = Duration.ofMillis(500);
  private static final Duration LIGHT_LOAD_DURATION = Duration.ofSeconds(3);

  /// Duration of the heavy load. It is long enough for the JIT compilers to finish, and for the JVM
  /// to collect method profiles of a server under load.
  private static final Duration HEAVY_LOAD_DURATION = Duration.ofSeconds(10);

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      defaultValue = "${sys:java.io.tmpdir}",
      description = "Directory for temporary data (default: ${DEFAULT-VALUE}).")
  private Path directory = Path.of(".");

  private final Map<ServerId, Server> running = new TreeMap<>();

  /// @throws IOException if the cluster hangs, so that the build fails instead of hanging
  @Override
  public Integer call() throws Exception {
    FutureTask<Integer> rehearsal = new FutureTask<>(this::rehearse);
    Thread.ofPlatform().name("rehearsal").daemon().start(rehearsal);
    try {
      return rehearsal.get(REHEARSAL_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (TimeoutException e) {
      throw new IOException(
          "the rehearsal did not finish in %d s; try again when the machine is less busy"
              .formatted(REHEARSAL_TIMEOUT.toSeconds()),
          e);
    }
  }

  private Integer rehearse() throws Exception {
    try (LocalCluster cluster = LocalCluster.create(SERVERS, ANY_HTTP_PORTS, directory)) {
      try {
        for (Member member : cluster.members()) {
          start(cluster, member.id());
        }
        awaitAllUp(cluster);
        fetchMetrics();
        visitPage(URI.create(running.values().iterator().next().web().orElseThrow()));
        WriteLoad.run(cluster.members(), 1, Duration.ZERO, LIGHT_LOAD_DURATION);
        WriteLoad.run(cluster.members(), 64, Duration.ZERO, LIGHT_LOAD_DURATION);
        WriteLoad.run(cluster.members(), 256, Duration.ZERO, HEAVY_LOAD_DURATION);
        chat(cluster);
      } finally {
        running.values().forEach(Server::close);
      }
    }
    return 0;
  }

  private void start(LocalCluster cluster, ServerId id) throws StartException {
    running.put(id, Server.start(cluster.config(), id));
  }

  /// Waits until every server follows one primary, and returns it.
  private static ServerId awaitAllUp(LocalCluster cluster)
      throws InterruptedException, IOException {
    return Poll.until(START_TIMEOUT, () -> primaryOfAll(cluster.members()))
        .orElseThrow(
            () -> new IOException("the servers did not form a cluster within " + START_TIMEOUT));
  }

  private static Optional<ServerId> primaryOfAll(List<Member> members) throws InterruptedException {
    return ClusterStatus.query(members, STATUS_TIMEOUT)
        .primary()
        .filter(primary -> primary.status().servers().stream().allMatch(ServerStatus::up))
        .map(primary -> primary.member().id());
  }

  private void fetchMetrics() throws IOException {
    for (Server server : running.values()) {
      try (InputStream metrics = server.metrics().orElseThrow().toURL().openStream()) {
        metrics.readAllBytes();
      }
    }
  }

  /// Loads the web client, and sends one request over a WebSocket.
  private static void visitPage(URI page) throws IOException {
    try (InputStream content = page.toURL().openStream()) {
      content.readAllBytes();
    }
    CompletableFuture<Void> answered = new CompletableFuture<>();
    WebSocket.Listener listener =
        new WebSocket.Listener() {
          @Override
          public CompletionStage<?> onText(WebSocket socket, CharSequence text, boolean isLast) {
            answered.complete(null);
            return answered;
          }
        };
    try (HttpClient client = HttpClient.newHttpClient()) {
      WebSocket socket =
          client
              .newWebSocketBuilder()
              .header("Origin", page.toString())
              .buildAsync(URI.create("ws://" + page.getAuthority() + "/ws"), listener)
              .join();
      socket.sendText("PING", true).thenCompose(_ -> answered).join();
      socket.abort();
      client.shutdownNow();
    }
  }

  /// Exercises common room requests and the console, then keeps writing while servers stop and
  /// crash.
  private void chat(LocalCluster cluster) throws Exception {
    try (ChatClient writer = ChatClient.open(settings(cluster))) {
      ChatClient.await(writer.register(NAME, PASSWORD));
      ChatClient.await(writer.login(NAME, PASSWORD));
      ChatClient.await(
          writer.ask(
              new ClientRequest.CreateRoom(RequestHeader.PLAIN, ROOM, "", false),
              OkPayload.Written.class));
      for (int i = 0; i < ROUNDS; i++) {
        ChatClient.await(writer.send(ROOM, "line " + i));
        ChatClient.await(writer.history(ROOM, PAGE));
        ChatClient.await(
            writer.ask(
                new ClientRequest.Conversations(RequestHeader.PLAIN, Optional.empty(), PAGE),
                OkPayload.Conversations.class));
        ChatClient.await(
            writer.ask(
                new ClientRequest.Search(
                    RequestHeader.PLAIN, "line", Optional.empty(), Optional.empty(), PAGE),
                OkPayload.SearchResults.class));
      }
      Path state = cluster.config().file().resolveSibling("console");
      ConsoleRehearsal.run(settings(cluster), NAME, PASSWORD, ROOM, state, CONSOLE_TIMEOUT)
          .ifPresent(failure -> log.warn("the console will start more slowly", failure));
      runShortCommands(cluster);
      restart(cluster, awaitAllUp(cluster), Server::stop, writer);
      // To its peers and clients, a server that closes without stopping has crashed.
      restart(cluster, awaitAllUp(cluster), Server::close, writer);
      String connected = writer.server().map(ServerAddress::serverId).orElse("1");
      restart(cluster, new ServerId(Integer.parseInt(connected)), Server::close, writer);
    }
  }

  /// Runs the commands that operators wait for. Only the classes that they load matter.
  private static void runShortCommands(LocalCluster cluster) {
    var _ = ClusterStatus.storedMembers(cluster.config());
    SHORT_COMMANDS.forEach(command -> run(cluster, command.split(" ", -1)));
    run(cluster, "backup", cluster.config().file().resolveSibling("rehearsal.backup").toString());
    HoldfastCommand.commandLine().execute("--help");
  }

  private static void run(LocalCluster cluster, String... words) {
    String[] arguments =
        Stream.concat(Stream.of(words), Stream.of("--config", cluster.config().file().toString()))
            .toArray(String[]::new);
    HoldfastCommand.commandLine(arguments).execute(arguments);
  }

  private void restart(LocalCluster cluster, ServerId id, Consumer<Server> exit, ChatClient writer)
      throws Exception {
    Server server = running.remove(id);
    Thread leaving = Thread.ofPlatform().start(() -> exit.accept(server));
    while (leaving.isAlive()) {
      ChatClient.await(writer.send("@" + NAME, "one after the other"));
    }
    start(cluster, id);
    awaitAllUp(cluster);
  }

  private static ClientSettings settings(LocalCluster cluster) {
    List<HostPort> servers =
        cluster.members().stream()
            .map(member -> new HostPort(member.host(), member.clientPort()))
            .toList();
    return ClientSettings.of(servers, NAME);
  }
}
