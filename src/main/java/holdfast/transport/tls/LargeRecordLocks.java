package holdfast.transport.tls;

import holdfast.transport.budget.ConnectionBudget;
import holdfast.util.Backoff;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.locks.LockSupport;

/// Lets each user have only one large TLS record decrypted at a time, by means of one lock per
/// user. All unauthenticated clients count as one user. Thread-safe.
///
/// A record full of key updates occupies a carrier thread for 0.2 s, and cannot be recognized
/// before it is decrypted. `RecordLimits` closes the connection afterwards, but an attacker can
/// repeat the attack on many connections. The user's lock is therefore released only when the
/// record produces application data, which normally takes microseconds. Otherwise the lock is held
/// until it expires.
final class LargeRecordLocks {
  /// Records up to this size are decrypted without a lock. Sign-in requests are small, so an
  /// attacker who holds the lock of the unauthenticated clients cannot delay them, unless a client
  /// sends further requests in the same record.
  static final int SMALL_RECORD_BYTES = 1 << 10;

  private static final Duration EXPIRY = Duration.ofSeconds(30);
  private static final Backoff RETRY = new Backoff(Duration.ofNanos(50_000), Duration.ofSeconds(1));

  /// Expired locks are removed when there are more locks than this.
  private static final int SWEEP_SIZE = 1_024;

  /// When each lock expires, by `Reservation.user`. Guarded by `this`.
  private final Map<OptionalLong, Long> expiryNanos = new HashMap<>();

  /// Returns the listener that takes and releases the locks for one connection.
  LimitedRecords.Listener listener(Socket socket, ConnectionBudget.Reservation reservation) {
    return new LimitedRecords.Listener() {
      private OptionalLong user = OptionalLong.empty();
      private boolean isLocked;

      @Override
      public void beforeDecryption(int recordBytes) throws IOException {
        isLocked = recordBytes > SMALL_RECORD_BYTES;
        user = reservation.user();
        for (int failures = 1; isLocked && !tryLock(user); failures++) {
          if (socket.isClosed() || Thread.currentThread().isInterrupted()) {
            throw new SocketException("the connection was closed before its input was decrypted");
          }
          LockSupport.parkNanos(RETRY.after(failures).toNanos());
          // The client may have signed in meanwhile.
          user = reservation.user();
        }
      }

      @Override
      public void onApplicationData() {
        if (isLocked) {
          unlock(user);
        }
      }
    };
  }

  private synchronized boolean tryLock(OptionalLong user) {
    long now = System.nanoTime();
    if (expiryNanos.getOrDefault(user, now) - now > 0) {
      return false;
    }
    if (expiryNanos.size() > SWEEP_SIZE) {
      expiryNanos.values().removeIf(expiry -> expiry - now <= 0);
    }
    expiryNanos.put(user, now + EXPIRY.toNanos());
    return true;
  }

  private synchronized void unlock(OptionalLong user) {
    expiryNanos.remove(user);
  }
}
