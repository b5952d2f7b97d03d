package holdfast.session;

import holdfast.api.service.ClientChannel;
import holdfast.api.service.ClientProtocol;
import holdfast.session.limits.DiskBudget;
import holdfast.session.limits.RateLimits;
import holdfast.storage.SqliteStore;
import java.time.Duration;
import java.util.function.LongSupplier;

/// This server's clients, as any thread sees them: their connections, who is online, and the limits
/// on what they may do. Their logins belong to the replica thread (`SessionRegistry`). Thread-safe.
public final class Clients {
  private final FlushQueue flushQueue = new FlushQueue();
  private final ClientConnections connections = new ClientConnections(flushQueue);
  private final Presence presence = new Presence();
  private final RateLimits limits = new RateLimits();
  private final RequestGate gate;
  private final NameCache names;
  private final DiskBudget diskBudget;
  private final LongSupplier time;
  private final Duration tokenLifetime;

  /// @param time the cluster's time, ms since the epoch
  /// @param diskFree free bytes on the fullest disk of a server; 0: not known
  /// @param tokenLifetime the setting `token.lifetime`
  public Clients(
      SqliteStore store, LongSupplier time, LongSupplier diskFree, Duration tokenLifetime) {
    this.time = time;
    this.tokenLifetime = tokenLifetime;
    this.gate = new RequestGate(store.hasState());
    this.names = new NameCache(store.reads());
    this.diskBudget = new DiskBudget(time, diskFree);
  }

  /// Registers a new connection, with the allowance of its origin.
  public ClientConnection open(ClientChannel channel, ClientProtocol protocol) {
    return connections.open(channel, protocol, limits.allowance(channel.origin()));
  }

  /// The cluster's time, ms since the epoch.
  LongSupplier time() {
    return time;
  }

  Duration tokenLifetime() {
    return tokenLifetime;
  }

  /// The open connections of all protocols.
  public ClientConnections connections() {
    return connections;
  }

  /// Whether requests are accepted at all.
  public RequestGate gate() {
    return gate;
  }

  /// How often a client may make certain requests.
  public RateLimits limits() {
    return limits;
  }

  /// How much strangers may write.
  public DiskBudget diskBudget() {
    return diskBudget;
  }

  /// Who is online, at any server.
  public Presence presence() {
    return presence;
  }

  /// The names of accounts and rooms.
  public NameCache names() {
    return names;
  }

  FlushQueue flushQueue() {
    return flushQueue;
  }
}
