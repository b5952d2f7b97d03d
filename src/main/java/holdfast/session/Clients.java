package holdfast.session;

import holdfast.api.service.ClientChannel;
import holdfast.api.service.ClientProtocol;
import holdfast.quota.Quotas;
import holdfast.session.limits.DiskBudget;
import holdfast.session.limits.RateLimits;
import holdfast.storage.SqliteStore;
import holdfast.util.ClusterTime;
import holdfast.util.MonotonicClock;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// The client-related state that is shared by all threads: connections, presence and limits. Logins
/// are managed by the replica thread, in `SessionRegistry`. Thread-safe.
public final class Clients {
  private final FlushQueue flushQueue = new FlushQueue();
  private final ClientConnections connections = new ClientConnections(flushQueue);
  private final Presence presence = new Presence();
  private final RateLimits limits = new RateLimits();
  private final RequestGate gate;
  private final NameCache names;
  private final DiskBudget diskBudget;
  private final Quotas quotas;
  private final ClusterTime time;
  private final Duration tokenLifetime;

  /// @param diskFree free bytes on the fullest disk of any server, or 0 if unknown
  /// @param tokenLifetime the setting `token.lifetime`
  /// @param quotaTime the setting `quota.time`
  /// @param quotaBytes the setting `quota.bytes`
  public Clients(
      SqliteStore store,
      ClusterTime time,
      LongSupplier diskFree,
      Duration tokenLifetime,
      Duration quotaTime,
      long quotaBytes) {
    this.time = time;
    this.tokenLifetime = tokenLifetime;
    this.gate = new RequestGate(store.hasState(), () -> store.replayTarget() > 0);
    this.names = new NameCache(store.reads());
    this.diskBudget = new DiskBudget(time, diskFree);
    this.quotas =
        new Quotas(
            quotaTime,
            quotaBytes,
            MonotonicClock.SYSTEM,
            id -> names.cachedAccountName(id).orElse("?" + id));
  }

  /// Registers a new connection and creates its rate limiters.
  ///
  /// @param onClosing is called once, when the connection starts to close; must not block
  public ClientConnection open(
      ClientChannel channel, ClientProtocol protocol, Consumer<ClientConnection> onClosing) {
    return connections.open(channel, protocol, limits.allowance(channel.origin()), onClosing);
  }

  ClusterTime time() {
    return time;
  }

  Duration tokenLifetime() {
    return tokenLifetime;
  }

  public ClientConnections connections() {
    return connections;
  }

  /// Returns the gate that decides whether this server accepts requests.
  public RequestGate gate() {
    return gate;
  }

  public Quotas quotas() {
    return quotas;
  }

  public RateLimits limits() {
    return limits;
  }

  /// Returns the disk quotas of guests and uninvited users.
  public DiskBudget diskBudget() {
    return diskBudget;
  }

  /// Returns the accounts that are online on any server.
  public Presence presence() {
    return presence;
  }

  /// Returns the cache of account and room names.
  public NameCache names() {
    return names;
  }

  FlushQueue flushQueue() {
    return flushQueue;
  }
}
