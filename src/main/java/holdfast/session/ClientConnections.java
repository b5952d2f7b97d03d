package holdfast.session;

import holdfast.api.service.ClientChannel;
import holdfast.api.service.ClientProtocol;
import holdfast.quota.LifeCycle;
import holdfast.session.limits.RateLimits;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// The open client connections of this server, across all protocols. Thread-safe.
public final class ClientConnections {
  private final Set<ClientConnection> open = ConcurrentHashMap.newKeySet();
  private final AtomicLong lastNumber = new AtomicLong();
  private final FlushQueue flushQueue;
  private final ResultCounts responseCounts = new ResultCounts();

  ClientConnections(FlushQueue flushQueue) {
    this.flushQueue = flushQueue;
  }

  /// Opens a connection, and arranges for everything that it holds to be released.
  ///
  /// @param onClosing releases what is held for the connection outside this package
  ClientConnection open(
      ClientChannel channel,
      ClientProtocol protocol,
      RateLimits.Allowance allowance,
      Consumer<ClientConnection> onClosing) {
    ClientConnection connection =
        new ClientConnection(
            lastNumber.incrementAndGet(), channel, protocol, allowance, flushQueue, responseCounts);
    open.add(connection);
    channel
        .lifeCycle()
        .when(
            LifeCycle.State.CLOSING,
            () -> {
              connection.onClosing();
              onClosing.accept(connection);
            });
    channel.lifeCycle().when(LifeCycle.State.CLOSED, () -> open.remove(connection));
    return connection;
  }

  public int size() {
    return open.size();
  }

  public boolean isEmpty() {
    return open.isEmpty();
  }

  public void forEach(Consumer<ClientConnection> action) {
    open.forEach(action);
  }

  public boolean allMatch(Predicate<ClientConnection> condition) {
    return open.stream().allMatch(condition);
  }

  /// Returns the counts of all responses by result, including errors that belong to no request.
  public ResultCounts responseCounts() {
    return responseCounts;
  }
}
