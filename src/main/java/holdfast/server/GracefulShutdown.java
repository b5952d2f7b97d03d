package holdfast.server;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.node.Node;
import holdfast.node.ReplicaExecutor;
import holdfast.node.status.ClusterView;
import holdfast.node.status.ClusterViews;
import holdfast.replication.Role;
import holdfast.session.ClientConnection;
import holdfast.session.ClientConnections;
import holdfast.session.Clients;
import holdfast.session.RequestGate;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// Drains a server before it closes: transfers the primary role, lets clients move to other servers
/// while this one still serves them, and completes the remaining requests.
final class GracefulShutdown {
  /// Timeout for the transfer of the primary role.
  private static final Duration HAND_OVER_TIMEOUT = Duration.ofSeconds(2);

  /// How long clients have to disconnect voluntarily after the transfer.
  private static final Duration DISCONNECT_TIMEOUT = Duration.ofSeconds(2);

  /// Timeout for the requests that are still in flight once `DISCONNECT_TIMEOUT` has passed.
  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(3);

  private static final Duration POLL = Duration.ofMillis(2);

  private final ClusterViews views;
  private final ReplicaExecutor replicaExecutor;
  private final RequestGate gate;
  private final ClientConnections connections;
  private final Gateways gateways;

  GracefulShutdown(Node node, Clients clients, Gateways gateways) {
    this.views = node.views();
    this.replicaExecutor = node.executor();
    this.gate = clients.gate();
    this.connections = clients.connections();
    this.gateways = gateways;
  }

  /// Returns when all clients are disconnected, or after a few seconds at most.
  ///
  /// @param removed whether this server is no longer a member. It then disconnects its clients
  ///   immediately, because no primary accepts its forwarded writes.
  void run(boolean removed) {
    if (removed) {
      gateways.stopListening();
      gate.beginShutdown();
    } else {
      transferPrimaryRole();
      gateways.stopListening();
      connections.forEach(connection ->
          connection.requestReconnect(
              "this server is stopping; connect to another server. This server keeps handling your requests for a few more seconds"));
      await(connections::isEmpty, DISCONNECT_TIMEOUT);
      gate.beginShutdown();
      await(this::isDrained, DRAIN_TIMEOUT);
    }
    connections.forEach(connection ->
        connection.closeWith(
            ErrorCode.SHUTTING_DOWN, "this server has stopped; use another server"));
    await(connections::isEmpty, ClientConnection.DRAIN.plusMillis(500));
  }

  private void transferPrimaryRole() {
    ClusterView view = views.current();
    if (view.role() != Role.PRIMARY || view.membership().voters().size() == 1) {
      return;
    }
    replicaExecutor.post((driver, _) -> driver.transferPrimary(Optional.empty()));
    await(
        () -> !views.current().isPrimary() && views.current().primary().isPresent(),
        HAND_OVER_TIMEOUT);
  }

  private boolean isDrained() throws InterruptedException {
    try {
      return replicaExecutor.call((driver, _) -> driver.pendingWrites().isEmpty())
          && connections.allMatch(ClientConnection::hasNoOpenRequests);
    } catch (RequestRejectedException e) {
      return true;
    }
  }

  private interface Condition {
    boolean holds() throws InterruptedException;
  }

  private static void await(Condition condition, Duration timeout) {
    long deadline = System.nanoTime() + timeout.toNanos();
    try {
      while (!condition.holds() && System.nanoTime() - deadline < 0) {
        TimeUnit.NANOSECONDS.sleep(POLL.toNanos());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
