package holdfast.command;

import holdfast.api.ServerStatus;
import holdfast.client.ChatException;
import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.operate.BackgroundProcess;
import holdfast.operate.ClusterStatus;
import holdfast.operate.LocalAddresses;
import holdfast.operate.PidFile;
import holdfast.operate.ProcessState;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.server.LeftoverDirectories;
import holdfast.util.Backoff;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Supervises the servers on this machine: restarts those that crash, and optionally replaces those
/// that lose their log. Servers that are already running, started by `up` or an earlier supervisor,
/// are adopted. So are the processes with which `restart` replaces them.
final class Supervisor {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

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

  /// The time allowed for another command's new process to become recognizable as the server.
  private static final Duration ADOPT_WITHIN = Duration.ofSeconds(5);

  private static final Logger log = LoggerFactory.getLogger(Supervisor.class);

  private final CommonOptions options;
  private final Optional<Duration> replaceAfter;
  private final CountDownLatch stopping = new CountDownLatch(1);
  private final CountDownLatch ended = new CountDownLatch(1);
  private final List<Supervised> servers = new ArrayList<>();
  private ServerConfig config;

  /// The last logged reason why no server is running yet.
  private String reason = "";

  /// A server that is kept running.
  private static final class Supervised {
    private final Member member;

    /// Not watched after a permanent failure, so that the disk can be unmounted.
    private final PidFile pidFile;

    private Optional<ProcessHandle> process = Optional.empty();

    /// The process as started by this supervisor, or empty if the server was already running when
    /// the supervisor found it.
    private Optional<BackgroundProcess.Started> started = Optional.empty();

    /// If the server is running, the time at which its process was started. If it is down, the
    /// earliest time at which it may be restarted.
    private long nanos = System.nanoTime();

    /// Number of consecutive failures.
    private int failures;

    private boolean isRejected;

    /// Since when the server is down, or empty if it has been up since its last start.
    private Optional<Long> deadNanos = Optional.of(System.nanoTime());

    private Supervised(ServerConfig config, Member member) {
      this.member = member;
      this.pidFile = PidFile.of(config, member.id());
    }

    /// A child counts as alive until Java has reaped it, because it has no exit status before.
    private boolean isAlive() {
      return process.isPresent()
          && (started.isPresent()
              ? started.get().process().isAlive()
              : ProcessState.isRunning(process.get()));
    }
  }

  /// @param replaceAfter how long a server must be down before it is replaced, or empty to never
  ///   replace one
  Supervisor(ServerConfig config, CommonOptions options, Optional<Duration> replaceAfter) {
    this.config = config;
    this.options = options;
    this.replaceAfter = replaceAfter;
  }

  /// Keeps the given servers running, ignoring those that belong to other machines. Returns when
  /// all of them have been shut down or `stop` is called. The result is false if any of them exited
  /// with one of the `PERMANENT_FAILURES`.
  boolean run(List<Member> members) throws IOException, InterruptedException {
    List<Member> pending = new ArrayList<>(members);
    try {
      boolean isOver = false;
      while (!isOver && !stopping.await(POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
        adoptLocalServers(pending);
        for (Supervised server : List.copyOf(servers)) {
          try {
            poll(server);
          } catch (IOException e) {
            log.error("server {}: {}", server.member.id(), e.getMessage());
            fail(server, Duration.ZERO);
          }
          if (replaceAfter.isPresent()
              && server.deadNanos.isPresent()
              && servers.contains(server)) {
            replaceIfDead(server, replaceAfter.get());
          }
        }
        isOver =
            pending.isEmpty()
                && servers.stream().allMatch(one -> one.isRejected && replaceAfter.isEmpty());
      }
      Map<ServerId, ProcessHandle> running = new TreeMap<>();
      // Stopping any other process could delete the pid file of one that `restart` has started.
      servers.stream()
          .filter(one -> one.pidFile.state() != PidFile.State.LOCKED && one.isAlive())
          .forEach(one -> one.process.ifPresent(it -> running.put(one.member.id(), it)));
      BackgroundProcess.stop(config, running, log::info);
      return servers.stream().noneMatch(one -> one.isRejected);
    } finally {
      ended.countDown();
    }
  }

  /// Shuts down all servers, and waits until they have exited.
  void stop() {
    stopping.countDown();
    try {
      ended.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Moves the servers whose address belongs to this machine from `pending` to `servers`. This
  /// method is called on every poll, because at boot the network may be down and host names may not
  /// resolve yet.
  private void adoptLocalServers(List<Member> pending) {
    List<Member> here = pending.stream().filter(config::isLocal).toList();
    here.forEach(member -> servers.add(new Supervised(config, member)));
    pending.removeAll(here);
    if (!servers.isEmpty()) {
      pending.retainAll(
          config.local().isPresent() ? List.of() : LocalAddresses.unresolvable(pending));
    } else if (!LocalAddresses.whyNotLocal(config, pending).equals(reason)) {
      reason = LocalAddresses.whyNotLocal(config, pending);
      log.warn("no server can be started yet, because {}", reason);
    }
  }

  private void poll(Supervised server) throws IOException {
    // The process is checked first, because a command locks the pid file before it ends it.
    if (server.isAlive()) {
      return;
    }
    switch (server.pidFile.state()) {
      case LOCKED -> {}
      case REPLACED -> watch(server, Optional.empty());
      case EMPTIED -> onShutDown(server);
      case UNTOUCHED -> {
        if (server.process.isPresent()) {
          onExit(server);
        } else if (!server.isRejected && System.nanoTime() - server.nanos >= 0) {
          server.pidFile.close();
          watch(server, start(server));
        }
      }
    }
  }

  /// Starts the server, unless it is running.
  private Optional<BackgroundProcess.Started> start(Supervised server) throws IOException {
    return server.pidFile.running().isPresent()
        ? Optional.empty()
        : Optional.of(BackgroundProcess.start(config, server.member.id(), options.sets()));
  }

  /// Watches the process that this supervisor has `started`, or else adopts the recorded one.
  private void watch(Supervised server, Optional<BackgroundProcess.Started> started)
      throws IOException {
    server.started = started;
    server.process =
        started.isPresent()
            ? Optional.of(started.get().process().toHandle())
            : server.pidFile.running();
    server.isRejected = false;
    server.nanos = System.nanoTime() + (server.process.isPresent() ? 0 : ADOPT_WITHIN.toNanos());
    server.pidFile.watch();
    server.process.ifPresent(
        it -> log.info("server {} is running: pid {}", server.member.id(), it.pid()));
  }

  private void onShutDown(Supervised server) throws IOException {
    log.info("server {} was shut down and will not be restarted", server.member.id());
    servers.remove(server);
    server.pidFile.close();
  }

  private void onExit(Supervised server) throws IOException {
    ServerId id = server.member.id();
    server.process = Optional.empty();
    // The exit status is unknown if this supervisor did not start the process. That counts as a
    // crash, unless the pid file is gone: `down` could not then call off a replacement.
    int unknown = server.pidFile.exists() ? 1 : 0;
    int status = server.started.map(one -> one.process().exitValue()).orElse(unknown);
    if (status == 0 && server.started.isEmpty()) {
      log.warn("server {} has no pid file; if its directory is lost, `replace` it", id);
    }
    if (status == 0) {
      onShutDown(server);
      server.pidFile.delete();
      return;
    }
    server.isRejected = PERMANENT_FAILURES.contains(status);
    if (server.isRejected) {
      server.pidFile.close();
    }
    Duration backoff = fail(server, Duration.ofNanos(System.nanoTime() - server.nanos));
    log.warn(
        "server {} ended with exit status {}: {}",
        id,
        status,
        server.isRejected
            ? "a restart would fail the same way, so check its log and fix the cause"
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
      if (isUp && server.process.isPresent()) {
        server.deadNanos = Optional.empty();
        Files.deleteIfExists(marker);
      } else if (primary.isEmpty() || isUp) {
        // Downtime counts only while a primary reports the server as down.
        server.deadNanos = Optional.of(System.nanoTime());
      } else if (down.compareTo(row.isEmpty() ? RESUME_AFTER : after) >= 0
          && server.pidFile.state() == PidFile.State.UNTOUCHED) {
        server.deadNanos = Optional.of(System.nanoTime());
        // A voter that restarted without data keeps running if all its peers in the config file
        // have been replaced: it dials no server that could reject it.
        if (server.process.isPresent()
            && row.map(ServerStatus::voter).orElse(Files.exists(marker))
            && LeftoverDirectories.clusterOf(config.directory(id)).isEmpty()) {
          server.pidFile.close(); // This stop is not final.
          BackgroundProcess.stop(config, Map.of(id, server.process.get()), log::info);
          server.process = Optional.empty();
          replace(server);
        } else if (server.isRejected) {
          replace(server);
        }
      }
    } catch (ChatException | ConfigException | IOException e) {
      log.warn("cannot replace server {} now: {}", id, e.getMessage());
    }
  }

  private void replace(Supervised dead) throws ConfigException, IOException, InterruptedException {
    ServerId id = dead.member.id();
    ServerConfig current = options.load();
    if (!current.dataDir().equals(config.dataDir())) {
      throw new ConfigException("data.dir has changed: correct it, or restart supervise");
    }
    Optional<Member> successor = new ServerReplacement(current, options.sets(), dead.member).run();
    config = options.load();
    servers.remove(dead);
    dead.pidFile.close();
    if (successor.isEmpty()) {
      log.warn("server {} was removed by an operator: delete its line in {}", id, config.file());
      return;
    }
    servers.add(new Supervised(config, successor.get()));
    log.warn(
        "server {} stayed down and was replaced by server {}, which {} now lists. The old data directory is kept",
        id,
        successor.get().id(),
        config.file());
  }
}
