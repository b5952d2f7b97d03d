package holdfast.transport.tls;

import holdfast.transport.budget.FairQueue;
import java.util.concurrent.TimeUnit;

/// Limits the TLS handshakes that are under way: each takes as much memory as a hundred requests.
/// Further ones wait before they cost anything, and addresses take turns. For any number of
/// threads.
public final class HandshakeSlots {
  /// As many as the processors can compute in a fraction of a second.
  static final int SLOTS = 256;

  /// Time of a whole handshake.
  private static final long HANDSHAKE_MAX_NANOS = TimeUnit.SECONDS.toNanos(10);

  /// Time for the other side's next message while others wait.
  private static final long AWAITED_MAX_NANOS = TimeUnit.SECONDS.toNanos(2);

  // Guarded by this object's lock.
  private final FairQueue<Slot> waiting = new FairQueue<>(Integer.MAX_VALUE);
  private int taken;

  /// The place of one handshake.
  public final class Slot {
    private final String origin;
    private final Runnable begin;
    private boolean isTaken;
    private boolean isReleased;
    private long sinceNanos;

    /// When this server had last something to compute. What it takes for others does not count
    /// against this handshake.
    private long awaitedNanos;

    private Slot(String origin, Runnable begin) {
      this.origin = origin;
      this.begin = begin;
    }

    /// Whether the handshake may go on.
    public boolean isTaken() {
      synchronized (HandshakeSlots.this) {
        return isTaken;
      }
    }

    /// This server has computed its part: the other side's time begins.
    public void awaitOther(long nowNanos) {
      synchronized (HandshakeSlots.this) {
        awaitedNanos = nowNanos;
      }
    }

    /// Whether the handshake has taken too long, or the other side does not go on while others
    /// wait.
    ///
    /// @param isAwaited whether the other side must act next, not this server
    public boolean isOverdue(long nowNanos, boolean isAwaited) {
      synchronized (HandshakeSlots.this) {
        if (!isTaken || isReleased) {
          return false;
        }
        if (!isAwaited) {
          awaitedNanos = nowNanos;
        }
        return nowNanos - sinceNanos > HANDSHAKE_MAX_NANOS
            || (!waiting.isEmpty() && nowNanos - awaitedNanos > AWAITED_MAX_NANOS);
      }
    }

    /// The handshake has ended, or will not begin.
    public void release() {
      synchronized (HandshakeSlots.this) {
        if (isReleased) {
          return;
        }
        isReleased = true;
        if (!isTaken) {
          waiting.remove(origin, this);
          return;
        }
        taken--;
      }
      giveNext();
    }
  }

  /// Returns a slot. If it is not taken yet, `begin` runs when it is.
  public Slot slot(String origin, Runnable begin) {
    Slot slot = new Slot(origin, begin);
    synchronized (this) {
      if (taken < SLOTS) {
        take(slot);
      } else {
        waiting.add(origin, slot);
      }
    }
    return slot;
  }

  private void take(Slot slot) {
    taken++;
    slot.isTaken = true;
    slot.sinceNanos = System.nanoTime();
    slot.awaitedNanos = slot.sinceNanos;
  }

  private void giveNext() {
    Slot next;
    synchronized (this) {
      if (taken >= SLOTS || waiting.isEmpty()) {
        return;
      }
      next = waiting.poll().orElseThrow();
      take(next);
    }
    next.begin.run();
  }
}
