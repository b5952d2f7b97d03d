package holdfast.operate.supervise;

import holdfast.api.ServerStatus;
import holdfast.client.ChatException;
import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.operate.BackgroundProcess;
import holdfast.operate.BackgroundProcess.Started;
import holdfast.operate.ClusterStatus;
import holdfast.operate.ExitStatus;
import holdfast.operate.Launch;
import holdfast.operate.LocalAddresses;
import holdfast.operate.PidFile;
import holdfast.operate.ProcessState;
import holdfast.operate.SupervisorSocket;
import holdfast.operate.SupervisorSocket.Request;
import holdfast.operate.SupervisorSocket.Response;
import holdfast.operate.SupervisorSocket.Row;
import holdfast.operate.SupervisorSocket.Run;
import holdfast.operate.SupervisorSocket.Start;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.server.LeftoverDirectories;
import holdfast.storage.sqlite.LockHolder;
import holdfast.util.Backoff;
import holdfast.util.FileOwner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Supervises the servers on this machine: restarts those that crash, and optionally replaces those
/// that lose their log. Servers that `up` or an earlier supervisor has started are adopted. Other
/// commands send their requests to its [SupervisorSocket], so one thread starts and stops all these
/// processes, and knows why each has ended.
public final class Supervisor {
  public static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  /// The back-off before a restart.
  static final Backoff RESTART = new Backoff(Duration.ofSeconds(1), Duration.ofMinutes(1));

  /// The back-off is reset once a server has run this long.
  private static final Duration STABLE_AFTER = Duration.ofMinutes(1);

  /// Exit statuses after which a restart would fail the same way: the configuration is invalid, the
  /// cluster rejected the server, or its data directory is unusable.
  private static final Set<Integer> PERMANENT_FAILURES =
      Set.of(ExitStatus.USAGE_ERROR, ExitStatus.REJECTED);

  /// Number of log lines printed for a server that failed.
  private static final int LOG_LINES_SHOWN = 3;

  /// The delay before an interrupted replacement is resumed.
  private static final Duration RESUME_AFTER = Duration.ofSeconds(3);

  private static final Logger log = LoggerFactory.getLogger(Supervisor.class);

  private final Launch ownLaunch;
  private final boolean ownsAll;
  private final Optional<Duration> replaceAfter;
  private final CountDownLatch ended = new CountDownLatch(1);
  private final List<Supervised> servers = new ArrayList<>();

  /// The servers that may turn out to belong to this machine.
  private final List<Member> pending;

  /// The commands that may still send a request. The supervisor does not exit before them.
  private final Set<ProcessHandle> holders = new HashSet<>();

  private volatile boolean isStopping;
  private ServerConfig config;

  /// The last logged reason why no server is running yet.
  private String reason = "";

  /// The last logged reason why there is no socket.
  private String socketProblem = "";

  private enum State {
    /// To be started or adopted.
    WAITING,
    RUNNING,
    /// Exited with one of the `PERMANENT_FAILURES`.
    REJECTED,
    /// Shut down on purpose, or run by systemd or in a terminal.
    STOPPED
  }

  /// A server that belongs to this supervisor.
  private static final class Supervised {
    private Member member;

    /// As chosen by the last `up` or `restart`, or else this supervisor's own.
    private Launch launch;

    private State state = State.WAITING;

    /// The latest process.
    private Optional<ProcessHandle> process = Optional.empty();

    /// Empty if that process was adopted.
    private Optional<Started> started = Optional.empty();

    /// The latest process that a command has asked for. The command may want its exit status.
    private Optional<Started> requested = Optional.empty();

    /// Whether the latest process has announced that it shuts down on purpose.
    private boolean isExiting;

    /// If the server is running, the time at which its process was started. If it is down, the
    /// earliest time at which it may be restarted.
    private long nanos = System.nanoTime();

    /// Number of consecutive failures.
    private int failures;

    /// Since when the server is down, or empty if it has been up since its last start.
    private Optional<Long> deadNanos = Optional.of(System.nanoTime());

    private Supervised(Member member, Launch launch) {
      this.member = member;
      this.launch = launch;
    }

    private boolean isActive() {
      return state == State.WAITING || state == State.RUNNING;
    }

    private Row row() throws IOException {
      Optional<Integer> status =
          requested.isPresent() ? requested.get().exit().status() : Optional.empty();
      return new Row(
          member.id(),
          isActive(),
          requested.map(one -> new Run(one.pid(), one.logStart(), status)));
    }
  }

  /// @param members the servers to run, of which those on other machines are ignored
  /// @param ownsAll whether any other server that a command starts belongs to this supervisor too
  /// @param replaceAfter how long a server must be down before it is replaced, or empty to never
  ///   replace one
  public Supervisor(
      ServerConfig config,
      List<String> sets,
      List<Member> members,
      boolean ownsAll,
      Optional<Duration> replaceAfter) {
    this.config = config;
    this.ownLaunch = Launch.of(config, sets, Map.of());
    this.pending = new ArrayList<>(members);
    this.ownsAll = ownsAll;
    this.replaceAfter = replaceAfter;
  }

  /// Keeps the servers running. Returns when all of them have been shut down or `stop` is called.
  /// The result is false if any of them exited with one of the `PERMANENT_FAILURES`.
  public boolean run() throws IOException, InterruptedException {
    try (SupervisorSocket socket = new SupervisorSocket(config.dataDir())) {
      while (!isStopping && !isOver()) {
        adoptLocalServers();
        serve(socket);
        for (Supervised server : List.copyOf(servers)) {
          try {
            poll(server);
          } catch (IOException e) {
            log.error("server {}: {}", server.member.id(), e.getMessage());
            fail(server, Duration.ZERO);
          }
          if (replaceAfter.isPresent()
              && server.deadNanos.isPresent()
              && server.state != State.STOPPED) {
            replaceIfDead(server, replaceAfter.get());
          }
        }
      }
      boolean isClean = servers.stream().noneMatch(one -> one.state == State.REJECTED);
      stopProcesses(servers, log::info);
      return isClean;
    } finally {
      ended.countDown();
    }
  }

  private boolean isOver() {
    holders.removeIf(command -> !ProcessState.isRunning(command));
    return holders.isEmpty()
        && pending.isEmpty()
        && servers.stream()
            .noneMatch(
                one -> replaceAfter.isPresent() ? one.state != State.STOPPED : one.isActive());
  }

  /// Shuts down all servers, and waits until they have exited.
  public void stop() {
    isStopping = true;
    try {
      ended.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Moves the servers whose address belongs to this machine from `pending` to `servers`. This
  /// method is called on every poll, because at boot the network may be down and host names may not
  /// resolve yet.
  private void adoptLocalServers() {
    List<Member> here = pending.stream().filter(config::isLocal).toList();
    here.forEach(member -> servers.add(new Supervised(member, ownLaunch)));
    pending.removeAll(here);
    if (!servers.isEmpty()) {
      pending.retainAll(
          config.local().isPresent() ? List.of() : LocalAddresses.unresolvable(pending));
    } else if (!LocalAddresses.whyNotLocal(config, pending).equals(reason)) {
      reason = LocalAddresses.whyNotLocal(config, pending);
      log.warn("no server can be started yet, because {}", reason);
    }
  }

  /// Executes requests, or waits for one. The servers are kept running even without a socket, for
  /// example on a full disk.
  private void serve(SupervisorSocket socket) throws InterruptedException {
    try {
      socket.listen();
      socketProblem = "";
    } catch (IOException e) {
      if (!socketProblem.equals(e.getClass().getName())) {
        socketProblem = e.getClass().getName();
        log.error("other commands cannot reach this supervisor: {}", FileOwner.describe(e));
      }
    }
    try {
      socket.serve(POLL_INTERVAL, this::handle);
    } catch (IOException e) {
      log.warn("a request failed: {}", e.toString());
    }
  }

  private Response handle(Request request) throws InterruptedException {
    List<String> lines = new ArrayList<>();
    Consumer<String> printer =
        line -> {
          log.info(line);
          lines.add(line);
        };
    try {
      boolean isGraceful = true;
      switch (request.verb()) {
        case STATUS -> {}
        case HOLD -> ProcessHandle.of(request.pid()).ifPresent(holders::add);
        case START -> {
          Start start = request.start().orElseThrow(() -> new IOException("no server named"));
          ProcessHandle.of(request.pid()).ifPresent(holders::add);
          onStart(start, printer);
        }
        case STOP -> isGraceful = onStop(request.ids(), printer);
        case EXITING ->
            servers.forEach(one ->
                one.isExiting |= one.process.filter(it -> it.pid() == request.pid()).isPresent());
      }
      List<Row> rows = new ArrayList<>();
      for (Supervised server : servers) {
        rows.add(server.row());
      }
      return new Response(rows, lines, isGraceful, Optional.empty());
    } catch (IOException e) {
      log.error("{} failed: {}", request.verb(), FileOwner.describe(e));
      return new Response(List.of(), lines, false, Optional.of(FileOwner.describe(e)));
    }
  }

  private void onStart(Start request, Consumer<String> printer)
      throws IOException, InterruptedException {
    ServerId id = request.member().id();
    Optional<Supervised> known =
        servers.stream().filter(one -> one.member.id().equals(id)).findAny();
    if (known.isEmpty() && !pending.removeIf(one -> one.id().equals(id)) && !ownsAll) {
      return;
    }
    request.launch().checkReadable();
    BackgroundProcess.checkRestart(config, id);
    Supervised server = known.orElseGet(() -> new Supervised(request.member(), request.launch()));
    if (known.isEmpty()) {
      servers.add(server);
    }
    if (server.state != State.RUNNING) {
      adopt(server);
    }
    stopProcesses(List.of(server), printer);
    server.member = request.member();
    server.launch = request.launch();
    server.state = State.WAITING;
    server.failures = 0;
    server.deadNanos = Optional.of(System.nanoTime());
    start(server);
    server.requested = server.started;
    try {
      config = reload(); // `join` changes the servers and the secret.
    } catch (ConfigException e) {
      log.warn("this supervisor keeps its old settings: {}", e.getMessage());
    }
  }

  private boolean onStop(List<ServerId> ids, Consumer<String> printer)
      throws IOException, InterruptedException {
    pending.removeIf(one -> ids.isEmpty() || ids.contains(one.id()));
    List<Supervised> chosen =
        servers.stream()
            .filter(one -> one.state != State.STOPPED)
            .filter(one -> ids.isEmpty() || ids.contains(one.member.id()))
            .toList();
    for (Supervised server : chosen) {
      if (server.state != State.RUNNING) {
        printer.accept("server %s will not be restarted".formatted(server.member.id()));
      }
      server.state = State.STOPPED;
    }
    return stopProcesses(chosen, printer);
  }

  private boolean stopProcesses(List<Supervised> chosen, Consumer<String> printer)
      throws IOException, InterruptedException {
    Map<ServerId, ProcessHandle> running = new TreeMap<>();
    for (Supervised server : chosen) {
      server
          .process
          .filter(ProcessState::isRunning)
          .ifPresent(it -> running.put(server.member.id(), it));
      server.process = Optional.empty(); // Its announcement must be ignored.
      server.isExiting = false;
    }
    return BackgroundProcess.stop(config, running, printer);
  }

  private void poll(Supervised server) throws IOException {
    if (server.state == State.RUNNING && server.process.filter(ProcessState::isRunning).isEmpty()) {
      onExit(server);
    }
    if (server.state == State.RUNNING || server.state == State.STOPPED) {
      return;
    }
    server.launch.keepBuild();
    if (server.isExiting) {
      onShutDown(server); // The announcement was read after the exit.
    } else if (System.nanoTime() - server.nanos >= 0
        && !adopt(server)
        && server.state == State.WAITING
        && !isStopping) {
      start(server);
    }
  }

  /// Adopts the process in the pid file, or leaves the server to whatever else runs it. Returns
  /// false if it does not run.
  private boolean adopt(Supervised server) throws IOException {
    PidFile file = PidFile.of(config, server.member.id());
    Optional<LockHolder> other = file.startedElsewhere();
    Optional<ProcessHandle> process = file.running();
    if (process.isPresent()) {
      watch(server, process.get().pid(), Optional.empty());
    } else if (other.isPresent()) {
      log.warn(
          "server {} is left alone: {} was not started by up", server.member.id(), other.get());
      server.state = State.STOPPED;
    }
    return process.isPresent() || other.isPresent();
  }

  private void start(Supervised server) throws IOException {
    Started started = BackgroundProcess.start(config, server.member.id(), server.launch);
    watch(server, started.pid(), Optional.of(started));
  }

  private static void watch(Supervised server, long pid, Optional<Started> started) {
    server.state = State.RUNNING;
    server.process = ProcessHandle.of(pid);
    server.started = started;
    server.isExiting = false;
    server.nanos = System.nanoTime();
    log.info("server {} is running: pid {}", server.member.id(), pid);
  }

  private void onShutDown(Supervised server) throws IOException {
    log.info("server {} was shut down and will not be restarted", server.member.id());
    server.state = State.STOPPED;
    PidFile file = PidFile.of(config, server.member.id());
    if (file.running().isEmpty()) {
      file.delete();
    }
  }

  private void onExit(Supervised server) throws IOException {
    // Only the parent of a process learns its exit status.
    Optional<Integer> status =
        server.started.isPresent() ? server.started.get().exit().status() : Optional.empty();
    if (server.started.isPresent() && status.isEmpty()) {
      return; // Java has not reaped it yet.
    }
    if (server.isExiting || status.equals(Optional.of(0))) {
      onShutDown(server);
      return;
    }
    boolean isRejected = status.filter(PERMANENT_FAILURES::contains).isPresent();
    server.state = isRejected ? State.REJECTED : State.WAITING;
    Duration backoff = fail(server, Duration.ofNanos(System.nanoTime() - server.nanos));
    log.warn(
        "server {} {}: {}",
        server.member.id(),
        status.map(one -> "ended with exit status " + one).orElse("has crashed or was killed"),
        isRejected
            ? "a restart would fail the same way, so check its log, fix the cause, and run `up`"
            : "restarting in " + backoff.toSeconds() + " s");
    if (server.started.isPresent()) {
      server.started.get().lastLines(LOG_LINES_SHOWN).forEach(line -> log.warn("  {}", line));
    }
  }

  /// Records a failure and schedules the restart. Returns the back-off.
  private static Duration fail(Supervised server, Duration ran) {
    server.failures = ran.compareTo(STABLE_AFTER) >= 0 ? 1 : server.failures + 1;
    Duration backoff = RESTART.after(server.failures);
    server.nanos = System.nanoTime() + backoff.toNanos();
    server.deadNanos = server.deadNanos.or(() -> Optional.of(System.nanoTime()));
    return backoff;
  }

  /// Considers replacing a server that has been down for `after`.
  private void replaceIfDead(Supervised server, Duration after) throws InterruptedException {
    ServerId id = server.member.id();
    Path marker = ServerReplacement.marker(config, id);
    ClusterStatus status = ClusterStatus.queryCluster(config);
    Optional<ClusterStatus.Response> primary =
        status.primary().filter(_ -> status.choice().conflict().isEmpty());
    Optional<ServerStatus> row = primary.flatMap(view -> view.row(server.member));
    boolean isUp = row.filter(ServerStatus::up).isPresent();
    Duration down = Duration.ofNanos(System.nanoTime() - server.deadNanos.orElseThrow());
    try {
      if (isUp && server.state == State.RUNNING) {
        server.deadNanos = Optional.empty();
        Files.deleteIfExists(marker);
      } else if (primary.isEmpty() || isUp) {
        // Downtime counts only while a primary reports the server as down.
        server.deadNanos = Optional.of(System.nanoTime());
      } else if (down.compareTo(row.isEmpty() ? RESUME_AFTER : after) >= 0) {
        server.deadNanos = Optional.of(System.nanoTime());
        // A voter that restarted without data keeps running if all its peers in the config file
        // have been replaced: it dials no server that could reject it.
        if (server.state == State.RUNNING
            && row.map(ServerStatus::voter).orElse(Files.exists(marker))
            && LeftoverDirectories.clusterOf(config.directory(id)).isEmpty()) {
          stopProcesses(List.of(server), log::info);
          server.state = State.WAITING;
          replace(server);
        } else if (server.state == State.REJECTED) {
          replace(server);
        }
      }
    } catch (ChatException | ConfigException | IOException e) {
      log.warn("cannot replace server {} now: {}", id, e.getMessage());
    }
  }

  private ServerConfig load() throws ConfigException {
    return ServerConfig.load(config.file(), System.getenv(), ownLaunch.sets());
  }

  private ServerConfig reload() throws ConfigException {
    ServerConfig current = load();
    if (!current.dataDir().equals(config.dataDir())) {
      throw new ConfigException("data.dir has changed: correct it, or restart supervise");
    }
    return current;
  }

  private void replace(Supervised dead) throws ConfigException, IOException, InterruptedException {
    ServerId id = dead.member.id();
    Optional<Member> successor =
        new ServerReplacement(reload(), dead.launch.sets(), dead.member).run();
    config = load();
    servers.remove(dead);
    if (successor.isEmpty()) {
      log.warn("server {} was removed by an operator: delete its line in {}", id, config.file());
      return;
    }
    servers.add(new Supervised(successor.get(), dead.launch));
    log.warn(
        "server {} stayed down and was replaced by server {}, which {} now lists. The old data directory is kept",
        id,
        successor.get().id(),
        config.file());
  }
}
