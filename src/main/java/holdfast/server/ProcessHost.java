package holdfast.server;

import holdfast.api.ServerStats;
import holdfast.config.ServerConfig;
import holdfast.node.host.Host;
import holdfast.node.host.WorkerThread;
import holdfast.node.status.Condition;
import holdfast.node.status.Exposure;
import holdfast.node.status.ServerStatsProbe;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.session.ClientConnections;
import holdfast.transport.PeerLinks;
import holdfast.transport.tls.KeySalt;
import holdfast.util.MonotonicClock;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The [Host] of a real server: system clocks, random sources and threads, and the server's exit
/// status.
final class ProcessHost implements Host {
  private static final Logger log = LoggerFactory.getLogger(ProcessHost.class);

  private final ServerConfig config;
  private final ServerId self;
  private final Exposure exposure;
  private final InstantSource wallClock;
  private final ClientConnections connections;
  private final ServerStatsProbe stats;
  private final Supplier<List<Condition>> warnings;
  private final RandomGenerator random = RandomGenerator.of("L64X128MixRandom");
  private final KeySalt ownSalt = KeySalt.ofServer();
  private final CompletableFuture<Integer> exit = new CompletableFuture<>();

  /// @param warnings see `Host.warnings`
  ProcessHost(
      ServerConfig config,
      ServerId self,
      Exposure exposure,
      InstantSource wallClock,
      ClientConnections connections,
      ServerStatsProbe stats,
      Supplier<List<Condition>> warnings) {
    this.config = config;
    this.self = self;
    this.exposure = exposure;
    this.wallClock = wallClock;
    this.connections = connections;
    this.stats = stats;
    this.warnings = warnings;
  }

  /// Returns the salt from which this server derives its keys until it belongs to a cluster. If
  /// this server bootstraps a cluster, this salt becomes the cluster's salt.
  KeySalt ownSalt() {
    return ownSalt;
  }

  /// Sets the exit status to 0, unless it is already set.
  void onClosed() {
    exit.complete(0);
  }

  boolean exitsWith(int status) {
    return exit.isDone() && !exit.isCompletedExceptionally() && exit.join() == status;
  }

  int awaitExit() throws InterruptedException {
    try {
      return exit.get();
    } catch (ExecutionException e) {
      throw new IllegalStateException("the server failed", e.getCause());
    }
  }

  @Override
  public InstantSource wallClock() {
    return wallClock;
  }

  @Override
  public MonotonicClock monotonicClock() {
    return MonotonicClock.SYSTEM;
  }

  @Override
  public RandomGenerator random() {
    return random;
  }

  @Override
  public RandomGenerator secrets() {
    return new SecureRandom();
  }

  @Override
  public String newClusterId() {
    return ownSalt.text();
  }

  @Override
  public Worker start(String name, Work work) {
    return WorkerThread.start(name, work);
  }

  @Override
  public Exposure exposure() {
    return exposure;
  }

  @Override
  public int connections() {
    return connections.size();
  }

  @Override
  public ServerStats stats() {
    return stats.now();
  }

  @Override
  public Optional<String> webUrl(Member member) {
    return config.webUrl(member);
  }

  @Override
  public List<Condition> warnings() {
    return warnings.get();
  }

  @Override
  public void restart() {
    exit.complete(Server.RESTART);
  }

  @Override
  public void onDatabaseLost() {
    if (exit.complete(Server.REMOVED)) {
      log.error(
          "this server must stop: it has lost its database, and no other server has a database that matches its log. Copy the newest backup{} to holdfast.db in {}, with `cp -p` so that it keeps its owner. If you have already done that, the backup is older than the log: run `restore` with it. Without a backup, run `restore` with the damaged-….db file in that directory to salvage the readable data. See \"A database is lost\" in REFERENCE.md",
          config.backups().map(schedule -> " in " + schedule.directory()).orElse(""),
          config.directory(self));
    }
  }

  @Override
  public boolean isRevivedAfter(String successor) {
    return RetirementMarker.isRevived(config.directory(self), successor);
  }

  @Override
  public void retire(String successor) {
    if (exit.isDone()) {
      return;
    }
    try {
      RetirementMarker.write(config.directory(self), successor);
    } catch (IOException e) {
      log.warn("cannot mark this server as retired ({}); do not restart it", e.toString());
    }
    log.error("this server must stop: {}", RetirementMarker.message(successor));
    exit.complete(Server.REMOVED);
  }

  @Override
  public void onRejected(PeerLinks.Rejection rejection) {
    if (exit.complete(Server.REMOVED)) {
      boolean isRemoved = rejection.code().equals(PeerLinks.Rejection.REMOVED);
      log.error(
          "this server must stop: {}. {}",
          rejection.sentence(),
          isRemoved
              ? RemovalMarker.advice(config, self)
              : "See \"A disk is lost\" in REFERENCE.md");
      if (isRemoved) {
        RemovalMarker.write(config.directory(self), rejection.sentence());
      }
    }
  }
}
