package holdfast.cluster;

import static holdfast.protocol.RawClient.json;

import holdfast.protocol.RawClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import tools.jackson.databind.JsonNode;

/// The cluster that `Torture` runs: its members, its writers, and their acknowledged messages.
public final class TortureCluster implements AutoCloseable {
  /// The number of servers listed in the config files; the others join later.
  static final int INITIAL_MEMBERS = 3;

  static final int MEMBERS_MAX = 5;

  /// The number of available server ids. No id is reused.
  private static final int SERVER_IDS = 60;

  private static final int WRITERS = 2;

  private static final int JOIN_ATTEMPTS_MAX = 10;

  /// Enough messages to write three times `log.keep`.
  private static final int FLOOD_MESSAGES = 400;

  private static final int FLOOD_IN_FLIGHT = 40;

  private static final int FLOOD_TEXT = 8_000;

  /// How all servers are stopped after each step.
  public enum StopMode {
    EACH_GRACEFULLY,
    EACH_KILLED,
    ALL_GRACEFULLY,
    ALL_KILLED
  }

  private record Load(String room, List<Writer> writers) {}

  public final ServerProcesses servers;
  final SplittableRandom random;
  final boolean takeoverEnabled;
  final Optional<FaultShim> faults;
  private final TreeSet<Integer> members = new TreeSet<>(List.of(1, 2, 3));

  /// The members that are not running.
  private final Set<Integer> down = new HashSet<>();

  private final List<Load> loads = new ArrayList<>();
  private int numbersUsed = INITIAL_MEMBERS;

  private TortureCluster(
      ServerProcesses servers,
      SplittableRandom random,
      boolean takeoverEnabled,
      Optional<FaultShim> faults) {
    this.servers = servers;
    this.random = random;
    this.takeoverEnabled = takeoverEnabled;
    this.faults = faults;
  }

  /// Starts a cluster whose faults will be drawn from `random`.
  ///
  /// @param takeoverEnabled whether `survivor.takeover` is on
  public static TortureCluster start(SplittableRandom random, boolean takeoverEnabled)
      throws IOException, InterruptedException {
    ServerProcesses servers =
        ServerProcesses.createWithProxiesAndSpares(
            INITIAL_MEMBERS,
            SERVER_IDS,
            // The log is not compacted while a member is not a voter, so it needs more space.
            takeoverEnabled ? "log.keep=16MiB" : "log.keep=1MiB",
            ServerProcesses.FAST_WRITES,
            "survivor.takeover=" + (takeoverEnabled ? "6s" : "off"));
    Optional<FaultShim> faults = servers.withFaultsIfPossible();
    if (faults.isEmpty()) {
      System.out.println("no C compiler: no disk and clock faults");
    }
    servers.startAll();
    servers.awaitPrimary();
    return new TortureCluster(servers, random, takeoverEnabled, faults);
  }

  // ---- members

  List<Integer> members() {
    return List.copyOf(members);
  }

  public int draw(List<Integer> among) {
    return among.get(random.nextInt(among.size()));
  }

  /// Returns whether a server may be removed. At least one server listed in the config files must
  /// remain, so that commands and joining servers can find the cluster.
  boolean mayRemove(int number) {
    return members.stream().anyMatch(other -> other <= INITIAL_MEMBERS && other != number);
  }

  int newNumber() {
    return ++numbersUsed;
  }

  /// Joins server `number` to the cluster. Retries, since a busy machine may need several attempts.
  public void join(int number, int seed) throws IOException, InterruptedException {
    for (int attempt = 0; attempt < JOIN_ATTEMPTS_MAX; attempt++) {
      servers.join(number, seed);
      ServerProcesses.await(
          "server " + number + " joins in " + servers.workDirectory(),
          () -> !servers.isAlive(number) || servers.hello(number).isPresent());
      if (servers.isAlive(number)) {
        members.add(number);
        down.remove(number);
        return;
      }
      if (servers.awaitExit(number) != 1) {
        break;
      }
    }
    throw new AssertionError("server " + number + " failed to join: " + servers.log(number));
  }

  /// Starts server `number`, which has been added to the cluster. If there is an interruption,
  /// kills and restarts it once.
  void startNew(int number, Interruption interruption) throws IOException, InterruptedException {
    List<String> lines = new ArrayList<>(servers.lines());
    lines.add(
        "server.%d=127.0.0.1:%d:%d"
            .formatted(number, servers.clientPort(number), servers.peerPort(number)));
    servers.configure(number, lines.toArray(String[]::new));
    members.add(number);
    start(number);
    if (interruption.happens()) {
      Thread.sleep(interruption.afterMs());
      stop(number, false);
      start(number);
    }
  }

  void markRemoved(int number) {
    members.remove(number);
    down.remove(number);
  }

  /// Resets the members to the servers in the config files, after a restore.
  void resetMembers() {
    members.clear();
    down.clear();
    for (int number = 1; number <= INITIAL_MEMBERS; number++) {
      members.add(number);
    }
  }

  void stop(int number, boolean graceful) throws IOException, InterruptedException {
    stop(List.of(number), graceful);
  }

  /// Stops the given servers simultaneously.
  void stop(List<Integer> numbers, boolean graceful) throws IOException, InterruptedException {
    for (int number : numbers) {
      down.add(number);
      servers.signal(number, graceful ? "TERM" : "KILL");
    }
    for (int number : numbers) {
      int status = servers.awaitExit(number);
      if (graceful && status != 0) {
        throw new AssertionError(
            "server " + number + " exited after SIGTERM with status " + status);
      }
    }
  }

  public void start(int number) throws IOException {
    servers.start(number);
    down.remove(number);
  }

  // ---- writers

  public void startWriting() throws InterruptedException {
    int load = loads.size() + 1;
    String room = "#room" + load;
    List<Writer> writers = new ArrayList<>();
    loads.add(new Load(room, writers));
    List<Integer> ports = members.stream().map(servers::clientPort).toList();
    for (int i = 0; i < WRITERS; i++) {
      writers.add(Writer.start("w" + load + "-" + i, room, ports, i));
    }
    for (Writer writer : writers) {
      writer.awaitReady();
    }
  }

  public void awaitMore(int messages) throws InterruptedException {
    for (Writer writer : loads.getLast().writers()) {
      writer.awaitMore(messages);
      checkAlive();
    }
  }

  void stopWriting() throws InterruptedException {
    for (Writer writer : loads.getLast().writers()) {
      writer.stop();
    }
  }

  /// Writes more than the log keeps, so that servers that are down will need a snapshot.
  void flood() throws InterruptedException {
    int[] sent = {0};
    ServerProcesses.await(
        "the flood is written in " + servers.workDirectory(),
        () -> {
          int port = servers.clientPort(draw(up()));
          try (RawClient client = RawClient.connect(port)) {
            client.setTimeoutMs(20_000);
            String credentials = json("{'username':'flood','password':'correct horse'}");
            client.ask("REGISTER", credentials);
            client.ok("LOGIN", credentials);
            String text = "x".repeat(FLOOD_TEXT);
            while (sent[0] < FLOOD_MESSAGES) {
              List<String> ids = new ArrayList<>();
              for (int i = 0; i < FLOOD_IN_FLIGHT; i++) {
                ids.add(client.send("SEND", json("{'to':'@flood','text':'%s'}".formatted(text))));
              }
              for (String id : ids) {
                RawClient.okPayload(client.reply(id));
                sent[0]++;
              }
              client.discardEvents();
            }
            return true;
          } catch (AssertionError e) {
            checkAlive();
            return false;
          }
        });
  }

  List<Integer> up() {
    return members.stream().filter(number -> !down.contains(number)).toList();
  }

  // ---- checks

  /// Fails if a server has exited unexpectedly.
  private void checkAlive() {
    for (int number : up()) {
      if (!servers.isAlive(number)) {
        throw new IllegalStateException(
            "server " + number + " exited unexpectedly: " + servers.log(number));
      }
    }
  }

  /// Waits until all members are running and are voters.
  void awaitMembers() throws InterruptedException {
    await("run and vote", false);
  }

  /// Like `awaitMembers`, but also waits until all have applied the same entries. The writers must
  /// be stopped.
  void awaitCaughtUp() throws InterruptedException {
    await("have caught up", true);
  }

  /// Waits until the cluster tolerates one more failure, as reported by server `number`.
  void awaitOneFailureTolerated(int number) throws InterruptedException {
    ServerProcesses.await(
        "one more failure is tolerated in " + servers.workDirectory(),
        () -> {
          checkAlive();
          return servers.status(number).path("failures_tolerated").asInt() == 1;
        });
  }

  private void await(String what, boolean caughtUp) throws InterruptedException {
    ServerProcesses.await(
        "all of " + members + " " + what + " in " + servers.workDirectory(),
        () -> {
          checkAlive();
          Set<String> primaries = new HashSet<>();
          for (int number : members) {
            primaries.add(
                servers.hello(number).map(h -> h.path("primary").asString("")).orElse(""));
          }
          String primary = primaries.iterator().next();
          return primaries.size() == 1
              && !primary.isEmpty()
              && isHealthy(Integer.parseInt(primary), caughtUp);
        });
  }

  private boolean isHealthy(int primary, boolean caughtUp) throws IOException {
    Set<Integer> voters = new TreeSet<>();
    Set<Long> applied = new HashSet<>();
    for (JsonNode server : servers.status(primary).path("servers")) {
      if (!server.path("up").asBoolean() || !server.path("voter").asBoolean()) {
        return false;
      }
      voters.add(Integer.parseInt(server.path("server_id").asString()));
      applied.add(server.path("applied_index").asLong());
    }
    boolean rescuing = servers.status(primary).path("warning").asString("").contains("replayed");
    return !rescuing && voters.equals(members) && (!caughtUp || applied.size() == 1);
  }

  public StopMode drawStopMode() {
    return StopMode.values()[random.nextInt(StopMode.values().length)];
  }

  /// Stops and restarts every server.
  public void restartAll(StopMode mode) throws IOException, InterruptedException {
    List<Integer> all = members();
    boolean graceful = mode == StopMode.EACH_GRACEFULLY || mode == StopMode.ALL_GRACEFULLY;
    if (mode == StopMode.ALL_GRACEFULLY || mode == StopMode.ALL_KILLED) {
      stop(all, graceful);
      for (int number : all) {
        start(number);
      }
    } else {
      for (int number : all) {
        stop(number, graceful);
        start(number);
        awaitMore(2);
      }
    }
    awaitMore(10);
  }

  /// Checks that every server has all messages of this round. With `checkTables`, also runs the
  /// `check` command.
  public void checkRound(boolean checkTables) throws IOException, InterruptedException {
    stopWriting();
    awaitCaughtUp();
    check(loads.getLast());
    if (checkTables) {
      Commands.Result result = Commands.run(servers, "check");
      if (result.status() != 0) {
        throw new AssertionError("check: " + result.text());
      }
    }
  }

  /// Checks all rounds.
  public void checkAll() throws IOException, InterruptedException {
    for (Load load : loads) {
      check(load);
    }
  }

  private void check(Load load) throws IOException, InterruptedException {
    if (takeoverEnabled) {
      Histories.checkAfterSplit(servers, members(), load.writers(), load.room());
    } else {
      Histories.check(servers, members(), load.writers(), load.room());
    }
  }

  public void passed() {
    servers.passed();
  }

  @Override
  public void close() throws IOException {
    loads.forEach(load -> load.writers().forEach(Writer::close));
    servers.close();
  }
}
