package holdfast.server;

import holdfast.api.ErrorCode;
import holdfast.node.status.ClusterViews;
import holdfast.node.status.ReplicaHeartbeat;
import holdfast.session.ClientConnection;
import holdfast.session.ClientConnections;
import holdfast.session.Clients;
import holdfast.session.RequestGate;
import holdfast.util.Durations;
import holdfast.util.ProcessEnd;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Sends clients to other servers while this server cannot serve them. That is the case if the
/// server cannot apply its log, lags far behind, has a full disk, or its replica thread is blocked,
/// usually by an unresponsive disk. The watchdog also monitors the virtual thread scheduler. It
/// runs on a dedicated thread that never accesses the disk.
final class Watchdog implements AutoCloseable {
  /// Interval between two checks.
  private static final Duration INTERVAL = Duration.ofMillis(200);

  /// The replica thread counts as blocked if this many consecutive checks find it in the same
  /// iteration of its loop. The watchdog counts checks instead of measuring time, because elapsed
  /// time would raise a false alarm after the whole process was paused.
  private static final int BLOCKED_CHECKS = 10;

  /// A connection counts as waiting for the blocked replica thread if this many consecutive checks
  /// find a request pending. One check could catch a PING or STATUS, which needs no replica thread.
  private static final int WAITING_CHECKS = 5;

  /// A lagging server closes its users' connections after this many consecutive checks. They have
  /// had that long to switch servers without a failed read.
  private static final int LAGGING_CHECKS = 10;

  private static final Logger log = LoggerFactory.getLogger(Watchdog.class);

  private final ReplicaHeartbeat heartbeat;
  private final ClusterViews views;
  private final RequestGate gate;
  private final ClientConnections connections;
  private final Gateways gateways;
  private final SchedulerProbe scheduler = new SchedulerProbe();
  private volatile boolean isBusy;
  private final int timeoutChecks;
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Thread thread;

  /// @param requestTimeout how long a request may wait for the blocked replica thread before its
  ///   connection is closed
  Watchdog(ClusterViews views, Clients clients, Gateways gateways, Duration requestTimeout) {
    this.heartbeat = views.heartbeat();
    this.views = views;
    this.gate = clients.gate();
    this.connections = clients.connections();
    this.gateways = gateways;
    this.timeoutChecks = Math.max(1, Math.toIntExact(requestTimeout.dividedBy(INTERVAL)));
    this.thread = Thread.ofPlatform().name("watchdog").daemon().unstarted(this::run);
  }

  void start() {
    thread.start();
  }

  /// Returns true if the threads of client connections have been starved for two seconds.
  boolean isBusy() {
    return isBusy;
  }

  private void run() {
    long pass = heartbeat.lastPass();
    long blockedNanos = pass;
    int checks = 0;
    int laggingChecks = 0;
    boolean sentAway = false;
    Map<ClientConnection, Integer> pending = Map.of();
    while (!isClosedAfter(INTERVAL)) {
      checkScheduler();
      long now = heartbeat.lastPass();
      checks = now == pass ? checks + 1 : 0;
      pass = now;
      // A single server has nowhere to send its clients, so they wait.
      boolean alone = views.current().membership().members().size() == 1;
      boolean hangs = checks >= BLOCKED_CHECKS && !alone;
      if (hangs != gate.isStalled()) {
        gate.setStalled(hangs);
        if (hangs) {
          blockedNanos = now;
          log.error(
              "replica thread blocked for {} ms: sending clients to other servers; check the disk",
              INTERVAL.toMillis() * checks);
        } else {
          log.info(
              "replica thread resumed after {}",
              Durations.format(System.nanoTime() - blockedNanos));
        }
      }
      boolean avoided = hangs || views.current().avoided();
      if (avoided && !sentAway) {
        String cause = hangs ? "use its disk" : "keep its data up to date";
        connections.forEach(connection ->
            connection.requestReconnect("this server cannot " + cause + "; use another server"));
      }
      sentAway = avoided;
      gateways.setAvoided(avoided);
      laggingChecks = views.isLagging() ? laggingChecks + 1 : 0;
      if (laggingChecks > LAGGING_CHECKS) {
        laggingChecks = 0;
        closeSignedIn();
      }
      pending = checks == 0 ? Map.of() : countPending(pending);
      if (checks >= timeoutChecks) {
        closeWaiting(pending);
      }
    }
  }

  private void checkScheduler() {
    SchedulerProbe.State state = scheduler.check();
    isBusy = state != SchedulerProbe.State.OK;
    if (state == SchedulerProbe.State.HUNG) {
      ProcessEnd.onHang("the threads that serve clients are starved, probably by infinite loops");
    }
  }

  private boolean isClosedAfter(Duration time) {
    try {
      return closed.await(time.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      return true;
    }
  }

  /// Returns the connections with pending requests, and how many consecutive checks found some.
  private Map<ClientConnection, Integer> countPending(Map<ClientConnection, Integer> before) {
    Map<ClientConnection, Integer> pending = new HashMap<>();
    connections.forEach(connection -> {
      if (!connection.hasNoOpenRequests()) {
        pending.put(connection, before.getOrDefault(connection, 0) + 1);
      }
    });
    return pending;
  }

  /// Closes the connections that have ignored the request to leave. One whose login was revoked
  /// could otherwise keep reading for as long as this server lacks the revocation.
  private void closeSignedIn() {
    connections.forEach(connection -> {
      if (connection.login().isPresent()) {
        connection.closeWith(
            ErrorCode.SHUTTING_DOWN, "this server is far behind the primary; use another server");
      }
    });
  }

  /// Closes the connections whose requests wait for the blocked replica thread.
  private static void closeWaiting(Map<ClientConnection, Integer> pending) {
    pending.forEach((connection, checks) -> {
      if (checks >= WAITING_CHECKS) {
        connection.closeWith(
            ErrorCode.TIMEOUT,
            "timed out: the disk of this server does not respond. Pending requests may still take effect; retry them with the"
                + " same request_id at another server");
      }
    });
  }

  @Override
  public void close() {
    closed.countDown();
  }
}
