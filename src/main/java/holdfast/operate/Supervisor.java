package holdfast.operate;

import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAdmin;
import holdfast.api.ServerStatus;
import holdfast.client.ChatException;
import holdfast.config.ConfigException;
import holdfast.config.MemberReader;
import holdfast.config.ServerConfig;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.util.Backoff;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Supervises the servers on this machine: restarts those that crash, and optionally replaces those
/// that stay down. Servers that are already running, started by `up` or an earlier supervisor, are
/// adopted.
public final class Supervisor {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  /// The back-off before a restart.
  static final Backoff RESTART = new Backoff(Duration.ofSeconds(1), Duration.ofMinutes(1));

  /// The back-off is reset once a server has run this long.
  private static final Duration STABLE_AFTER = Duration.ofMinutes(1);

  /// Exit statuses after which a restart would fail the same way: the configuration is invalid, the
  /// cluster rejected the server, or its data directory is unusable.
  private static final Set<Integer> PERMANENT_FAILURES = Set.of(2, 4);

  /// Number of log lines printed for a server that failed.
  private static final int LOG_LINES_SHOWN = 3;

  /// Maximum number of IDs tried for a replacement server. Several attempts may be needed, because
  /// the cluster rejects the IDs of former members.
  private static final int IDS_TRIED_MAX = 8;

  private static final Logger log = LoggerFactory.getLogger(Supervisor.class);

  private final ServerConfig config;
  private final List<String> sets;
  private final Optional<Duration> replaceAfter;
  private final CountDownLatch stopping = new CountDownLatch(1);
  private final CountDownLatch ended = new CountDownLatch(1);
  private final List<Supervised> servers = new ArrayList<>();

  /// The last logged reason why no server is running yet.
  private String reason = "";

  /// A server that is kept running.
  private static final class Supervised {
    private final Member member;

    /// The member that a replacement server contacts to join the cluster, or empty for other
    /// servers. A replacement server needs this contact because it is not in the config file.
    private final Optional<Member> seed;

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

    /// When the server failed, or empty if it has recovered since its last failure.
    private Optional<Long> deadNanos = Optional.empty();

    private Supervised(Member member, Optional<Member> seed) {
      this.member = member;
      this.seed = seed;
    }
  }

  /// @param sets overrides of the config file, as with `--set`
  /// @param replaceAfter how long a server must be down before it is replaced, or empty to never
  ///   replace one
  public Supervisor(ServerConfig config, List<String> sets, Optional<Duration> replaceAfter) {
    this.config = config;
    this.sets = List.copyOf(sets);
    this.replaceAfter = replaceAfter;
  }

  /// Keeps the given servers running, ignoring those that belong to other machines. Returns when
  /// all of them have been shut down or `stop` is called. The result is false if any of them exited
  /// with one of the `PERMANENT_FAILURES`.
  public boolean run(List<Member> members)
      throws ExecutionException, IOException, InterruptedException {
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
        }
        if (replaceAfter.isPresent()) {
          replaceDead(replaceAfter.get());
        }
        isOver =
            pending.isEmpty()
                && servers.stream().allMatch(one -> one.isRejected && replaceAfter.isEmpty());
      }
      Map<ServerId, ProcessHandle> running = new TreeMap<>();
      servers.forEach(one -> one.process.ifPresent(it -> running.put(one.member.id(), it)));
      BackgroundProcess.stop(config, running, log::info);
      return servers.stream().noneMatch(one -> one.isRejected);
    } finally {
      ended.countDown();
    }
  }

  /// Shuts down all servers, and waits until they have exited.
  public void stop() {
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
    here.forEach(member -> servers.add(new Supervised(member, Optional.empty())));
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
    if (server.process.isPresent()) {
      if (!server.process.get().isAlive()) {
        onExit(server);
      }
    } else if (!server.isRejected && System.nanoTime() - server.nanos >= 0) {
      start(server);
    }
  }

  private void start(Supervised server) throws IOException {
    ServerId id = server.member.id();
    server.process = PidFile.of(config, id).running();
    server.started = Optional.empty();
    if (server.process.isEmpty()) {
      BackgroundProcess.Started started =
          server.seed.isEmpty()
              ? BackgroundProcess.start(config, id, sets)
              : BackgroundProcess.join(config, server.member, server.seed.get(), sets);
      server.started = Optional.of(started);
      server.process = Optional.of(started.process().toHandle());
    }
    server.nanos = System.nanoTime();
    log.info("server {} is running: pid {}", id, server.process.get().pid());
  }

  private void onExit(Supervised server) throws IOException {
    ServerId id = server.member.id();
    PidFile file = PidFile.of(config, id);
    // The exit status is unknown if this supervisor did not start the process. In that case, a
    // missing pid file means that `down` stopped the server, and anything else counts as a crash.
    int status =
        server.started.map(one -> one.process().exitValue()).orElseGet(() -> file.exists() ? 1 : 0);
    server.process = Optional.empty();
    if (status == 0) {
      log.info("server {} was shut down and will not be restarted", id);
      file.delete();
      servers.remove(server);
      return;
    }
    server.isRejected = PERMANENT_FAILURES.contains(status);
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

  /// Replaces the servers that have failed and have stayed down for at least the given time.
  private void replaceDead(Duration after) throws InterruptedException {
    for (Supervised server : List.copyOf(servers)) {
      if (server.deadNanos.isEmpty()) {
        continue;
      }
      Optional<ClusterStatus.Response> primary = ClusterStatus.queryCluster(config).primary();
      boolean isUp =
          primary.flatMap(view -> view.row(server.member)).filter(ServerStatus::up).isPresent();
      if (primary.isEmpty() || isUp) {
        // Downtime counts only while a primary reports the server as down, and no primary does so
        // now. Stop counting if the server is up and its last exit was not a permanent failure.
        // Otherwise count again from zero.
        server.deadNanos =
            isUp && !server.isRejected ? Optional.empty() : Optional.of(System.nanoTime());
      } else if (System.nanoTime() - server.deadNanos.get() >= after.toNanos()) {
        server.deadNanos = Optional.of(System.nanoTime());
        replace(server, primary.get());
      }
    }
  }

  /// Replaces `dead` with a new server that has the same address and an unused ID.
  private void replace(Supervised dead, ClusterStatus.Response primary)
      throws InterruptedException {
    Member old = dead.member;
    int highest =
        Stream.concat(primary.members().stream(), config.servers().stream())
            .mapToInt(member -> member.id().value())
            .max()
            .orElseThrow();
    String why = "";
    for (int id = highest + 1; id <= Math.min(highest + IDS_TRIED_MAX, ServerId.MAX); id++) {
      Member fresh =
          new Member(
              new ServerId(id),
              old.host(),
              old.clientPort(),
              old.peerPort(),
              false,
              Optional.empty());
      MemberChange.Replace change = new MemberChange.Replace(old.id(), fresh);
      try (OperatorClient client = new OperatorClient(config, log::info)) {
        client.ask(
            new ServerAdmin.ReplaceServer(RequestHeader.PLAIN, change), OkPayload.Empty.class);
        log.warn(
            "server {} stayed down and was replaced by server {}. Its data directory is kept. Replace its line with server.{}={} in {} on all machines{}",
            old.id(),
            id,
            id,
            MemberReader.text(fresh),
            config.file(),
            config.local().isPresent() ? ", and set local.server=" + id + " on this one" : "");
        servers.remove(dead);
        servers.add(new Supervised(fresh, Optional.of(primary.member())));
        return;
      } catch (ChatException | ConfigException | IOException e) {
        why = e.getMessage();
      }
    }
    log.warn("server {} is down, and replacing it failed: {}", old.id(), why);
  }
}
