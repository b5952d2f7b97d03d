package holdfast.transport.tls;

import holdfast.transport.budget.FairQueue;
import java.util.concurrent.TimeUnit;

/// Limits the number of concurrent TLS handshakes, because each needs as much memory as a hundred
/// requests. A handshake beyond the limit waits for a slot before it allocates anything. Slots are
/// granted round-robin by client address. Thread-safe.
public final class HandshakeSlots {
  /// Maximum number of concurrent handshakes: about as many as the CPUs can compute in a fraction
  /// of a second.
  static final int SLOTS = 256;

  /// The timeout of a whole handshake.
  private static final long HANDSHAKE_MAX_NANOS = TimeUnit.SECONDS.toNanos(10);

  /// The timeout for the client's next message while other handshakes are waiting for a slot.
  private static final long CLIENT_WAIT_MAX_NANOS = TimeUnit.SECONDS.toNanos(2);

  // Guarded by this object's lock.
  private final FairQueue<Slot> waiting = new FairQueue<>(Integer.MAX_VALUE);
  private int taken;

  /// The slot of one handshake.
  public final class Slot {
    private final String origin;
    private final Runnable onGranted;
    private boolean isTaken;
    private boolean isReleased;
    private long sinceNanos;

    /// When the server started waiting for the client. The client's timeout is measured from here,
    /// so it excludes the time that the server spends computing.
    private long awaitedNanos;

    private Slot(String origin, Runnable onGranted) {
      this.origin = origin;
      this.onGranted = onGranted;
    }

    /// Returns whether the slot has been granted, so that the handshake may proceed.
    public boolean isTaken() {
      synchronized (HandshakeSlots.this) {
        return isTaken;
      }
    }

    /// Records that the server has computed its part of the handshake and now waits for the client.
    /// This starts the client's timeout.
    public void awaitClient(long nowNanos) {
      synchronized (HandshakeSlots.this) {
        awaitedNanos = nowNanos;
      }
    }

    /// Returns whether the handshake must be aborted: either it has timed out as a whole, or the
    /// client is slow to respond while other handshakes are waiting for a slot.
    public boolean isOverdue(long nowNanos) {
      synchronized (HandshakeSlots.this) {
        if (!isTaken || isReleased) {
          return false;
        }
        return nowNanos - sinceNanos > HANDSHAKE_MAX_NANOS
            || (!waiting.isEmpty() && nowNanos - awaitedNanos > CLIENT_WAIT_MAX_NANOS);
      }
    }

    /// Releases the slot, or stops waiting for it.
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
      grantNext();
    }
  }

  /// Requests a slot. If no slot is free, the request waits, and `onGranted` runs once it is
  /// granted.
  public Slot slot(String origin, Runnable onGranted) {
    Slot slot = new Slot(origin, onGranted);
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

  private void grantNext() {
    Slot next;
    synchronized (this) {
      if (taken >= SLOTS || waiting.isEmpty()) {
        return;
      }
      next = waiting.poll().orElseThrow();
      take(next);
    }
    next.onGranted.run();
  }
}
