package holdfast.session;

import holdfast.api.service.ClientChannel;
import holdfast.api.service.ClientProtocol;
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

  ClientConnection open(
      ClientChannel channel, ClientProtocol protocol, RateLimits.Allowance allowance) {
    ClientConnection connection =
        new ClientConnection(
            lastNumber.incrementAndGet(), channel, protocol, allowance, flushQueue, responseCounts);
    open.add(connection);
    return connection;
  }

  public void onClosed(ClientConnection connection) {
    open.remove(connection);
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
