package holdfast.transport.budget;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/// Limits the total number of connections on the ports that share it. At the limit, unauthenticated
/// connections are evicted to admit new ones (`ConnectionBudget.makeRoom`). Thread-safe.
public final class ConnectionLimit {
  /// Maximum number of connections that are being sent a rejection. Further ones are closed without
  /// a response.
  private static final int REJECTIONS_MAX = 256;

  private final ConnectionBudget budget;
  private final int connectionsMax;
  private final AtomicInteger open = new AtomicInteger();
  private final AtomicInteger rejections = new AtomicInteger();

  public ConnectionLimit(ConnectionBudget budget, int connectionsMax) {
    this.budget = budget;
    this.connectionsMax = connectionsMax;
  }

  /// Returns the memory budget of these connections.
  public ConnectionBudget budget() {
    return budget;
  }

  /// Returns the number of admitted connections.
  public int openConnections() {
    return open.get();
  }

  /// Counts a new connection. Returns empty if the caller must close it without a response.
  ///
  /// @param origin see `Origin`
  public Optional<Ticket> admit(String origin) {
    if (open.incrementAndGet() <= connectionsMax || budget.makeRoom(origin)) {
      return Optional.of(new Ticket(open, false));
    }
    open.decrementAndGet();
    if (rejections.incrementAndGet() <= REJECTIONS_MAX) {
      return Optional.of(new Ticket(rejections, true));
    }
    rejections.decrementAndGet();
    return Optional.empty();
  }

  /// The slot of one connection.
  public static final class Ticket {
    private final AtomicInteger count;
    private final boolean isRejected;
    private final AtomicBoolean isReleased = new AtomicBoolean();

    private Ticket(AtomicInteger count, boolean isRejected) {
      this.count = count;
      this.isRejected = isRejected;
    }

    /// Returns whether the connection exceeds the limit, and may only be sent a rejection.
    public boolean isRejected() {
      return isRejected;
    }

    /// Frees the slot. Further calls have no effect.
    public void release() {
      if (isReleased.compareAndSet(false, true)) {
        count.decrementAndGet();
      }
    }
  }
}
