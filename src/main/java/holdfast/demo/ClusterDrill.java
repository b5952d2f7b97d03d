package holdfast.demo;

import holdfast.api.ServerStatus;
import holdfast.config.ConfigException;
import holdfast.operate.ClusterStatus;
import holdfast.operate.Poll;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;

/// A cluster of real server processes under a steady load, with methods to kill servers and to
/// verify the result.
public final class ClusterDrill implements AutoCloseable {
  private static final Duration STATUS_TIMEOUT = Duration.ofMillis(500);

  /// How long a wait may see no progress. It is generous, because a starting JVM shows none.
  static final Duration STALL_TIMEOUT = Duration.ofSeconds(60);

  private final ProgressWait progress = new ProgressWait(STALL_TIMEOUT);
  private final LocalCluster cluster;
  private final LossCheck acknowledged = new LossCheck();
  private Optional<SteadyLoad> load = Optional.empty();

  private ClusterDrill(LocalCluster cluster) {
    this.cluster = cluster;
  }

  /// Creates a cluster without starting it.
  public static ClusterDrill of(int servers, List<String> sets)
      throws IOException, ConfigException {
    return in(Path.of(System.getProperty("java.io.tmpdir")), servers, sets);
  }

  /// Creates a cluster without starting it, with its temporary directory in `parent`.
  public static ClusterDrill in(Path parent, int servers, List<String> sets)
      throws IOException, ConfigException {
    return new ClusterDrill(LocalCluster.create(servers, sets, parent));
  }

  public LocalCluster cluster() {
    return cluster;
  }

  ProgressWait progress() {
    return progress;
  }

  /// Returns the record of acknowledged messages. Other senders may add their messages to it.
  public LossCheck acknowledged() {
    return acknowledged;
  }

  /// Starts all servers. Returns the elected primary's status.
  public ClusterStatus.Response startAll()
      throws IOException, InterruptedException, DrillException {
    for (Member member : cluster.members()) {
      cluster.start(member.id());
    }
    return awaitPrimary(0, STALL_TIMEOUT);
  }

  /// Registers the writers and starts them.
  public void startLoad(int writers, Duration interval)
      throws InterruptedException, DrillException {
    SteadyLoad started = SteadyLoad.start(writers, interval, acknowledged, cluster.members());
    load = Optional.of(started);
    started.resume();
    started.awaitProgressSince(System.nanoTime());
  }

  /// Continues the load after `compare`.
  public void resumeLoad() throws InterruptedException, DrillException {
    load().resume();
    load().awaitProgressSince(System.nanoTime());
  }

  private SteadyLoad load() {
    return load.orElseThrow();
  }

  /// @throws DrillException if a write was rejected, which stops its writer
  void checkLoad() throws DrillException {
    load().checkFailures();
  }

  /// Returns the load's writes that were acknowledged after `instant` (System.nanoTime).
  List<SteadyLoad.Write> writesSince(long instant) {
    return load().writesSince(instant);
  }

  /// Returns the current status of the cluster.
  public ClusterStatus status() throws InterruptedException {
    return ClusterStatus.query(cluster.running(), STATUS_TIMEOUT);
  }

  /// Returns the current primary, waiting for an election if necessary.
  public Member primary() throws InterruptedException, DrillException {
    return awaitPrimary(0, SteadyLoad.RECOVERY_TIMEOUT).member();
  }

  /// A killed primary.
  ///
  /// @param term the term in which it was primary
  /// @param instant time just before the kill (System.nanoTime)
  public record Crash(ServerId id, long term, long instant) {}

  /// Kills the current primary.
  public Crash killPrimary() throws InterruptedException, DrillException {
    ClusterStatus.Response primary = awaitPrimary(0, SteadyLoad.RECOVERY_TIMEOUT);
    ServerId id = primary.member().id();
    return new Crash(id, primary.status().term(), cluster.kill(id));
  }

  /// Waits until every writer has an acknowledgement from the next primary.
  public Failover awaitFailover(Crash crash) throws InterruptedException, DrillException {
    // Ask for STATUS only after the outage, so that measuring it does not prolong it.
    load().awaitProgressSince(System.nanoTime());
    ClusterStatus.Response successor = awaitPrimary(crash.term() + 1, SteadyLoad.RECOVERY_TIMEOUT);
    load().awaitProgressSince(System.nanoTime());
    return new Failover(
        crash.id(),
        successor.member().id(),
        load().longestWaitsSince(crash.instant()),
        successor.status().term() - crash.term());
  }

  private ClusterStatus.Response awaitPrimary(long termMin, Duration timeout)
      throws InterruptedException, DrillException {
    Optional<ClusterStatus.Response> primary =
        Poll.until(
            timeout,
            ProgressWait.INTERVAL,
            () -> status().primary().filter(p -> p.status().term() >= termMin));
    if (primary.isPresent()) {
      return primary.get();
    }
    String why =
        status()
            .view()
            .flatMap(view -> view.status().why())
            .orElse("the machine may be overloaded");
    throw new DrillException("no primary responded within " + timeout.toSeconds() + " s: " + why);
  }

  /// Waits until the primary's status meets `condition`, and returns it. A decrease in the backups'
  /// lag counts as progress.
  ClusterStatus.Response awaitPrimary(String what, Predicate<ClusterStatus.Response> condition)
      throws InterruptedException, DrillException {
    AtomicReference<ClusterStatus.Response> last = new AtomicReference<>();
    progress.await(
        what,
        () -> {
          ClusterStatus status = status();
          Optional<ClusterStatus.Response> primary = status.primary();
          primary.ifPresent(last::set);
          return primary
              .map(p -> condition.test(p) ? 0 : 1 + work(status, cluster.running(), commitIndex(p)))
              .orElse(Long.MAX_VALUE);
        });
    return last.get();
  }

  private static long commitIndex(ClusterStatus.Response server) {
    return server.own().map(ServerStatus::commitIndex).orElse(0L);
  }

  /// Returns the remaining work: the entries up to `index` that the `running` servers lack, plus
  /// one for each that does not respond. A server that has started is thus progress, even if the
  /// primary sees none of its entries until it has installed a snapshot.
  static long work(ClusterStatus status, List<Member> running, long index) {
    long work = running.stream().filter(member -> status.of(member).isEmpty()).count();
    for (Member member : running) {
      Optional<ServerStatus> row = status.primary().flatMap(primary -> primary.row(member));
      work +=
          Math.max(0, index - row.filter(ServerStatus::up).map(ServerStatus::lastIndex).orElse(0L));
    }
    return work;
  }

  /// Restarts killed servers.
  public void restart(List<ServerId> ids) throws IOException {
    for (ServerId id : ids) {
      cluster.start(id);
    }
  }

  /// Waits until every server is up, votes, and has all entries that are committed now.
  public void awaitAllUp() throws InterruptedException, DrillException {
    long committed = commitIndex(awaitPrimary(0, STALL_TIMEOUT));
    progress.await(
        "the servers to start and catch up", () -> work(status(), cluster.running(), committed));
    awaitPrimary("all servers to be up and vote", primary -> areUp(primary, committed));
  }

  private boolean areUp(ClusterStatus.Response primary, long index) {
    List<ServerStatus> rows = primary.status().servers();
    return rows.size() == cluster.members().size()
        && rows.stream().allMatch(row -> row.up() && row.voter() && row.lastIndex() >= index);
  }

  /// Pauses the load, waits until all servers have caught up, and compares their databases.
  public LossCheck.Report compare() throws InterruptedException, DrillException, SQLException {
    if (load.isPresent()) {
      load().pause();
    }
    return compare(acknowledged.entries());
  }

  /// Compares the databases, which must contain `expected`. No writer may be active.
  LossCheck.Report compare(List<LossCheck.Acknowledged> expected)
      throws InterruptedException, DrillException, SQLException {
    progress.await("all servers to apply the log", () -> LossCheck.lag(cluster.databases()));
    return LossCheck.compareSettled(cluster.databases(), expected, STALL_TIMEOUT);
  }

  @Override
  public void close() throws IOException {
    load.ifPresent(SteadyLoad::close);
    cluster.close();
  }

  /// A failover as seen by the writers.
  ///
  /// @param waits each writer's longest time without an acknowledgement
  /// @param terms number of new terms; 1 if the first election succeeded
  public record Failover(ServerId killed, ServerId successor, List<Duration> waits, long terms) {
    /// Target for the median failover after a crash, on loopback.
    public static final Duration MEDIAN_TARGET = Duration.ofMillis(300);

    /// Target for the longest failover.
    public static final Duration LONGEST_TARGET = Duration.ofMillis(1500);

    public Failover {
      waits = List.copyOf(waits);
    }

    public Duration median() {
      return median(waits);
    }

    public Duration longest() {
      return Collections.max(waits);
    }

    /// Returns the median. For an even count, returns the upper of the two middle values.
    public static Duration median(Collection<Duration> durations) {
      List<Duration> sorted = new ArrayList<>(durations);
      Collections.sort(sorted);
      return sorted.get(sorted.size() / 2);
    }
  }
}
