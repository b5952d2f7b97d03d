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

/// Runs servers of this machine: starts those that die again, and replaces those that stay dead.
/// Servers that run already, started by `up` or an earlier supervisor, are watched.
public final class Supervisor {
  private static final Duration LOOK_EVERY = Duration.ofMillis(500);

  /// The longest pause before a server starts again. The first one is 1 s, and each further failure
  /// doubles it.
  private static final Duration PAUSE_MAX = Duration.ofMinutes(1);

  /// Run time after which the next failure counts as the first.
  private static final Duration STABLE_AFTER = Duration.ofMinutes(1);

  /// Exit statuses after which another start would fail the same way: the configuration is invalid,
  /// or the cluster or the data directory refuses the server.
  private static final Set<Integer> REFUSALS = Set.of(2, 4);

  /// Number of log lines printed for a dead server.
  private static final int LINES_TOLD = 3;

  /// Maximum number of server numbers tried for a replacement. One may belong to a server that has
  /// left.
  private static final int IDS_TRIED_MAX = 8;

  private static final Logger log = LoggerFactory.getLogger(Supervisor.class);

  private final ServerConfig config;
  private final List<String> sets;
  private final Optional<Duration> replaceAfter;
  private final CountDownLatch stopping = new CountDownLatch(1);
  private final CountDownLatch ended = new CountDownLatch(1);
  private final List<Supervised> servers = new ArrayList<>();

  /// Why no server runs yet, as logged.
  private String reason = "";

  /// A server that is kept running.
  private static final class Supervised {
    private final Member member;

    /// A member to join through, for a replacement, which is not in the configuration file.
    private final Optional<Member> seed;

    private Optional<ProcessHandle> process = Optional.empty();

    /// Absent if the server already ran.
    private Optional<BackgroundProcess.Started> started = Optional.empty();

    /// When the process began, or may begin again.
    private long nanos = System.nanoTime();

    /// Failures in a row.
    private int failures;

    private boolean isRefused;

    /// Since when the cluster misses the server; empty if it was up after its last failure.
    private Optional<Long> deadNanos = Optional.empty();

    private Supervised(Member member, Optional<Member> seed) {
      this.member = member;
      this.seed = seed;
    }
  }

  /// @param sets override settings of the file, as `--set` does
  /// @param replaceAfter how long a server must be dead before it is replaced; empty: never
  public Supervisor(ServerConfig config, List<String> sets, Optional<Duration> replaceAfter) {
    this.config = config;
    this.sets = List.copyOf(sets);
    this.replaceAfter = replaceAfter;
  }

  /// Keeps those of `members` that belong to this machine running, until all were shut down or
  /// `stop` is called. Returns whether none was refused.
  public boolean run(List<Member> members)
      throws ExecutionException, IOException, InterruptedException {
    List<Member> sought = new ArrayList<>(members);
    try {
      boolean isOver = false;
      while (!isOver && !stopping.await(LOOK_EVERY.toMillis(), TimeUnit.MILLISECONDS)) {
        find(sought);
        for (Supervised server : List.copyOf(servers)) {
          try {
            look(server);
          } catch (IOException e) {
            log.error("server {}: {}", server.member.id(), e.getMessage());
            fail(server, Duration.ZERO);
          }
        }
        if (replaceAfter.isPresent()) {
          replaceDead(replaceAfter.get());
        }
        isOver =
            sought.isEmpty()
                && servers.stream().allMatch(one -> one.isRefused && replaceAfter.isEmpty());
      }
      Map<ServerId, ProcessHandle> running = new TreeMap<>();
      servers.forEach(one -> one.process.ifPresent(it -> running.put(one.member.id(), it)));
      BackgroundProcess.stop(config, running, log::info);
      return servers.stream().noneMatch(one -> one.isRefused);
    } finally {
      ended.countDown();
    }
  }

  /// Shuts down all servers, and returns when they have ended.
  public void stop() {
    stopping.countDown();
    try {
      ended.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Takes those of `sought` whose address belongs to this machine. At boot, host names may not be
  /// resolvable yet, and the network may be down.
  private void find(List<Member> sought) {
    List<Member> here = sought.stream().filter(config::isLocal).toList();
    here.forEach(member -> servers.add(new Supervised(member, Optional.empty())));
    sought.removeAll(here);
    if (!servers.isEmpty()) {
      sought.retainAll(config.local().isPresent() ? List.of() : LocalAddresses.unknown(sought));
    } else if (!LocalAddresses.whyNotHere(config, sought).equals(reason)) {
      reason = LocalAddresses.whyNotHere(config, sought);
      log.warn("waiting: {}", reason);
    }
  }

  private void look(Supervised server) throws IOException {
    if (server.process.isPresent()) {
      if (!server.process.get().isAlive()) {
        onEnd(server);
      }
    } else if (!server.isRefused && System.nanoTime() - server.nanos >= 0) {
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
    log.info("server {} runs: process {}", id, server.process.get().pid());
  }

  private void onEnd(Supervised server) throws IOException {
    ServerId id = server.member.id();
    PidFile file = PidFile.of(config, id);
    // The status of a process that another command started is unknown. `down` deletes the file.
    int status =
        server.started.map(one -> one.process().exitValue()).orElseGet(() -> file.exists() ? 1 : 0);
    server.process = Optional.empty();
    if (status == 0) {
      log.info("server {} was shut down, and is not started again", id);
      file.delete();
      servers.remove(server);
      return;
    }
    server.isRefused = REFUSALS.contains(status);
    Duration pause = fail(server, Duration.ofNanos(System.nanoTime() - server.nanos));
    log.warn(
        "server {} ended with exit status {}: {}",
        id,
        status,
        server.isRefused
            ? "it needs an operator"
            : "it starts again in " + pause.toSeconds() + " s");
    if (server.started.isPresent()) {
      server.started.get().lastLines(LINES_TOLD).forEach(line -> log.warn("  {}", line));
    }
  }

  /// Sets when a server that has failed may start again. Returns the pause until then.
  private static Duration fail(Supervised server, Duration ran) {
    server.failures = ran.compareTo(STABLE_AFTER) >= 0 ? 1 : server.failures + 1;
    Duration pause = pause(server.failures);
    server.nanos = System.nanoTime() + pause.toNanos();
    server.deadNanos = server.deadNanos.or(() -> Optional.of(System.nanoTime()));
    return pause;
  }

  static Duration pause(int failures) {
    long seconds = 1L << Math.min(failures - 1, Integer.SIZE);
    return Duration.ofSeconds(Math.min(seconds, PAUSE_MAX.toSeconds()));
  }

  /// Replaces servers that the cluster has missed for `after` since they failed.
  private void replaceDead(Duration after) throws InterruptedException {
    for (Supervised server : List.copyOf(servers)) {
      if (server.deadNanos.isEmpty()) {
        continue;
      }
      Optional<ClusterStatus.Answer> primary = ClusterStatus.askCluster(config).primary();
      boolean isUp =
          primary.flatMap(view -> view.row(server.member)).filter(ServerStatus::up).isPresent();
      if (primary.isEmpty() || isUp) {
        // Without a primary it is unknown whether the cluster misses the server.
        server.deadNanos =
            isUp && !server.isRefused ? Optional.empty() : Optional.of(System.nanoTime());
      } else if (System.nanoTime() - server.deadNanos.get() >= after.toNanos()) {
        server.deadNanos = Optional.of(System.nanoTime());
        replace(server, primary.get());
      }
    }
  }

  /// Gives the server's address to a new one with an unused number.
  private void replace(Supervised dead, ClusterStatus.Answer primary) throws InterruptedException {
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
            "server {} is dead and was replaced by server {}. Its data directory is kept. Write server.{}={} in place of its line into {}, on all machines{}",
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
    log.warn("server {} is dead, and replacing it failed: {}", old.id(), why);
  }
}
