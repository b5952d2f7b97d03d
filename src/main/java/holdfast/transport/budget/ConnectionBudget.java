package holdfast.transport.budget;

import holdfast.api.service.ClientChannel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// A memory budget that all connections of a port share. It covers partial lines, requests in
/// flight, TLS state and queued frames. Each connection, whatever its protocol, has a `Reservation`
/// that tracks its part. Thread-safe.
///
/// When the budget is exhausted, connections are evicted in this order: unauthenticated clients,
/// slow readers, and then the connections of the user who holds the most memory. Unauthenticated
/// clients always keep a small reserve, so that users can still sign in.
public final class ConnectionBudget {
  /// The bytes that each connection may hold even when memory is low.
  public static final int GUARANTEED_BYTES = 64 << 10;

  /// A client is stalled if one write to it takes this long.
  public static final long STALLED_WRITE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// When the budget is exhausted, a client counts as a slow reader if one write to it takes this
  /// long.
  static final long SLOW_WRITE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /// The bytes that a connection may hold before anything is charged to the budget. Most requests
  /// fit within this allowance, so they need not update the shared counters.
  static final int UNCHARGED_BYTES = 2 << 10;

  /// The maximum line length in bytes that an unauthenticated client may still send when memory is
  /// low.
  static final int UNAUTHENTICATED_LINE_BYTES = 16 << 10;

  /// A reservation is charged to the budget in multiples of this size, rounded up.
  static final int STEP_BYTES = 4 << 10;

  /// The memory of a connection that has sent nothing yet.
  static final int CONNECTION_BYTES = 2 << 10;

  /// The memory of a queue's reference to a frame that is shared with other queues.
  private static final int REFERENCE_BYTES = 16;

  /// Determines how much is evicted in one round. When the memory limit is reached, a round frees
  /// the budget's size divided by this value. When the connection limit is reached, a round evicts
  /// the number of eligible connections divided by this value. Evicting in bulk keeps rounds rare,
  /// which matters because each round scans all reservations.
  private static final int EVICTION_DIVISOR = 8;

  /// The fraction (1/n) of `unauthenticatedBytesMax` that stays reserved for unauthenticated
  /// clients, no matter how much memory signed-in users hold.
  private static final int RESERVE_DIVISOR = 8;

  /// Maximum number of connections evicted at once to admit new connections. An evicted connection
  /// takes a moment to close, and keeps its file descriptor after its replacement has been
  /// admitted. This maximum bounds the number of those extra file descriptors.
  private static final int EVICTION_BATCH_MAX = 256;

  /// The number of connections that one user may keep even when the connection limit is reached.
  static final int USER_CONNECTIONS = 64;

  /// How long an unauthenticated client is given to sign in before a new connection from the same
  /// address may evict it.
  private static final long SIGN_IN_GRACE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /// `makeRoom` may evict signed-in connections of the busiest address to admit clients from other
  /// addresses. It does so only while there are fewer unauthenticated connections than this. An
  /// attacker who connects without signing in can therefore evict only a few users.
  private static final int NEWCOMERS_MAX = 16;

  /// How long `makeRoom` remembers that it found no room for an address. Each search scans all
  /// reservations on the accepting thread, so a flood must not cause one search per connection.
  private static final long REJECTION_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final long bytesMax;
  private final long unauthenticatedBytesMax;
  private final AtomicLong used = new AtomicLong();
  private final AtomicLong usedByUnauthenticated = new AtomicLong();

  /// The number of queues that hold each frame, keyed by the frame's identity. The count lets a
  /// shared frame be charged only once. Frames are added to this map only while more than half of
  /// the budget is used, so the bookkeeping usually costs nothing.
  @SuppressWarnings("ArrayAsKeyOfSetOrMap")
  private final Map<byte[], Integer> queuesByFrame = new ConcurrentHashMap<>();

  private final Set<Reservation> reservations = ConcurrentHashMap.newKeySet();
  private final ReentrantLock evicting = new ReentrantLock();

  /// Slots that evictions have freed and new connections have not taken yet. Guarded by `evicting`.
  private int freeSlots;

  /// The addresses for which `makeRoom` has found no room since `rejectedSinceNanos`. Both fields
  /// are guarded by `evicting`.
  private final Set<String> rejectedOrigins = new HashSet<>();

  private long rejectedSinceNanos = System.nanoTime();

  /// @param unauthenticatedBytesMax the part of `bytesMax` that unauthenticated clients may use
  public ConnectionBudget(long bytesMax, long unauthenticatedBytesMax) {
    this.bytesMax = bytesMax;
    this.unauthenticatedBytesMax = unauthenticatedBytesMax;
  }

  /// Opens the reservation of a new connection.
  ///
  /// @param origin see `Origin`
  public Reservation open(String origin) {
    Reservation reservation = new Reservation(origin);
    reservation.setOverhead(0);
    return reservation;
  }

  /// Returns the bytes charged to the budget.
  public long used() {
    return used.get();
  }

  private boolean isLow() {
    return used.get() > bytesMax - bytesMax / EVICTION_DIVISOR;
  }

  /// Returns the bytes that unauthenticated clients hold beyond their reserve.
  private long beyondReserve() {
    return Math.max(0, usedByUnauthenticated.get() - unauthenticatedBytesMax / RESERVE_DIVISOR);
  }

  /// Returns whether memory would be low even after evicting unauthenticated clients.
  private boolean isLowForUsers() {
    return used.get() - beyondReserve() > bytesMax - bytesMax / EVICTION_DIVISOR;
  }

  /// Evicts connections to make room for a new connection from `origin`. Returns false if no
  /// connection can be evicted.
  ///
  /// This method evicts an eighth of the unauthenticated connections that are eligible (see
  /// `SIGN_IN_GRACE_NANOS`). If no unauthenticated connection is eligible, it evicts an eighth of
  /// the connections of the user who has the most, provided that this user has more than
  /// `USER_CONNECTIONS`.
  ///
  /// Finally, an address that holds more than half of all connections must give some up for clients
  /// at other addresses. Otherwise it could fill the server by registering many accounts.
  public boolean makeRoom(String origin) {
    evicting.lock();
    try {
      if (freeSlots > 0) {
        freeSlots--;
        return true;
      }
      long now = System.nanoTime();
      if (now - rejectedSinceNanos > REJECTION_NANOS) {
        rejectedOrigins.clear();
        rejectedSinceNanos = now;
      }
      boolean hasRoom = !rejectedOrigins.contains(origin) && evictFor(origin, now);
      if (!hasRoom) {
        rejectedOrigins.add(origin);
      }
      return hasRoom;
    } finally {
      evicting.unlock();
    }
  }

  private boolean evictFor(String origin, long now) {
    List<Candidate> candidates = unauthenticated();
    List<Candidate> excess = excessOfBusiestAddress();
    boolean isBusiest = !excess.isEmpty() && excess.getFirst().isOf(origin);
    boolean isOtherOrigin =
        !isBusiest && !candidates.isEmpty() && !candidates.getFirst().isOf(origin);
    List<Candidate> evictable =
        candidates.stream()
            .filter(candidate ->
                isOtherOrigin || now - candidate.reservation.openedNanos > SIGN_IN_GRACE_NANOS)
            .toList();
    return evictSome(evictable)
        || evictSome(connectionsOfBusiestUser())
        || (!isBusiest && candidates.size() < NEWCOMERS_MAX && evictSome(excess));
  }

  private boolean evictSome(List<Candidate> candidates) {
    int count =
        Math.min((candidates.size() + EVICTION_DIVISOR - 1) / EVICTION_DIVISOR, EVICTION_BATCH_MAX);
    candidates.stream().limit(count).forEach(candidate -> candidate.reservation.evict());
    freeSlots = Math.max(0, count - 1);
    return count > 0;
  }

  private List<Candidate> connectionsOfBusiestUser() {
    return authenticated().stream()
        .collect(Collectors.groupingBy(candidate -> candidate.reservation.user))
        .values()
        .stream()
        .filter(all -> all.size() > USER_CONNECTIONS)
        .max(Comparator.comparingInt(List::size))
        .orElse(List.of());
  }

  /// If one address has signed in on more than half of all connections, returns its connections in
  /// excess of that half. An address may always keep `USER_CONNECTIONS`.
  private List<Candidate> excessOfBusiestAddress() {
    int half = Math.max(USER_CONNECTIONS, reservations.size() / 2);
    return reservations.stream()
        .filter(reservation -> reservation.isTrusted)
        .collect(Collectors.groupingBy(reservation -> reservation.origin))
        .values()
        .stream()
        .flatMap(all -> all.stream().skip(half))
        .map(reservation -> new Candidate(reservation, reservation.counted, 0))
        .toList();
  }

  private void evictIfFull() {
    boolean isFull = used.get() > bytesMax || usedByUnauthenticated.get() > unauthenticatedBytesMax;
    if (!isFull || evicting.isHeldByCurrentThread() || !evicting.tryLock()) {
      return;
    }
    try {
      long unauthenticatedTarget =
          unauthenticatedBytesMax - unauthenticatedBytesMax / EVICTION_DIVISOR;
      for (Candidate candidate : unauthenticated()) {
        if (usedByUnauthenticated.get() <= unauthenticatedTarget
            && !(isLow() && beyondReserve() > 0)) {
          break;
        }
        candidate.reservation.evict();
      }
      if (isLow()) {
        evictWhileLow(slowReaders());
      }
      if (used.get() > bytesMax) {
        evictWhileLow(authenticated());
      }
    } finally {
      evicting.unlock();
    }
  }

  private void evictWhileLow(List<Candidate> candidates) {
    for (Candidate candidate : candidates) {
      if (!isLow()) {
        return;
      }
      candidate.reservation.evict();
    }
  }

  /// A connection that may be evicted. Its sizes are copied when the eviction starts, because sort
  /// keys must not change during a sort.
  ///
  /// @param ownerBytes the total held by all connections of the same user or, if the client is
  ///   unauthenticated, of the same address
  private record Candidate(Reservation reservation, long bytes, long ownerBytes) {
    static final Comparator<Candidate> ORDER =
        Comparator.comparingLong(Candidate::ownerBytes)
            .thenComparingLong(Candidate::bytes)
            .reversed()
            .thenComparingLong(candidate -> candidate.reservation.openedNanos);

    boolean isOf(String origin) {
      return reservation.origin.equals(origin);
    }
  }

  /// Returns the connections that hold memory because their clients read too slowly, largest first.
  private List<Candidate> slowReaders() {
    return candidates(
        reservation -> reservation.hasBacklog(SLOW_WRITE_NANOS), reservation -> reservation);
  }

  /// Returns the unauthenticated connections in eviction order. Those of the address that holds the
  /// most memory come first. Ties go to the largest connection, and then to the oldest.
  private List<Candidate> unauthenticated() {
    return candidates(reservation -> !reservation.isTrusted, reservation -> reservation.origin);
  }

  /// Returns the signed-in connections in eviction order. Those of the user who holds the most
  /// memory come first. Ties go to the largest connection, and then to the oldest.
  private List<Candidate> authenticated() {
    return candidates(reservation -> reservation.isTrusted, reservation -> reservation.user);
  }

  private List<Candidate> candidates(
      Predicate<Reservation> which, Function<Reservation, Object> owner) {
    Map<Object, Long> byOwner = new HashMap<>();
    List<Candidate> found = new ArrayList<>();
    for (Reservation reservation : reservations) {
      if (which.test(reservation)) {
        found.add(new Candidate(reservation, reservation.counted, 0));
        byOwner.merge(owner.apply(reservation), reservation.counted, Long::sum);
      }
    }
    found.replaceAll(candidate ->
        new Candidate(
            candidate.reservation,
            candidate.bytes,
            byOwner.get(owner.apply(candidate.reservation))));
    found.sort(Candidate.ORDER);
    return found;
  }

  /// The memory of one connection.
  public final class Reservation implements ClientChannel.Memory, AutoCloseable {
    private final String origin;
    private final long openedNanos = System.nanoTime();

    /// The bytes held for requests and frames, as opposed to the fixed `overhead`.
    private final AtomicLong held = new AtomicLong();

    /// This connection's queued frames that are counted in `queuesByFrame`, oldest first. Guarded
    /// by this object's lock.
    private final ArrayDeque<byte[]> trackedFrames = new ArrayDeque<>(0);

    // Written under this object's lock.
    private long overhead;
    private volatile long steps;
    private volatile long counted;
    private volatile boolean isTrusted;
    private volatile long user;
    private volatile boolean isClosed;
    private boolean isEvicted;
    private volatile Runnable evict = () -> {};
    private volatile LongSupplier writeNanos = () -> 0;

    private Reservation(String origin) {
      this.origin = origin;
    }

    /// Makes the connection eligible for eviction.
    ///
    /// @param close the callback that closes the connection when it is evicted. It is called at
    ///   most once, on any thread, and must not block.
    public void onEvict(Runnable close) {
      evict = close;
      reservations.add(this);
    }

    /// Lets the budget recognize a slow reader.
    ///
    /// @param writeNanos returns the duration of the current write, or 0 if there is none; must not
    ///   block
    public void watchWrites(LongSupplier writeNanos) {
      this.writeNanos = writeNanos;
    }

    /// Returns whether the connection holds more than `GUARANTEED_BYTES` and its current write has
    /// taken at least `nanos`.
    private boolean hasBacklog(long nanos) {
      return held.get() > GUARANTEED_BYTES && writeNanos.getAsLong() >= nanos;
    }

    /// Changes the memory that this connection holds by `bytes`, which may be negative. An increase
    /// is charged to the budget at once. A decrease is credited only at the next `releaseUnused`.
    @Override
    public void add(long bytes) {
      long now = held.addAndGet(bytes);
      if ((now > UNCHARGED_BYTES && now > steps) || (isClosed && now < steps)) {
        count();
      }
    }

    /// Registers a frame that this connection is about to queue, so that a frame shared by several
    /// connections is charged to the budget only once. An event for many clients is encoded as one
    /// byte array, which would otherwise be charged once per client. Call this before queuing the
    /// frame and passing its size to `add`.
    public void onQueued(byte[] frame) {
      if (used.get() <= bytesMax / 2 || !isTrusted) {
        return;
      }
      synchronized (this) {
        if (!isClosed && !isEvicted) {
          trackedFrames.add(frame);
          if (queuesByFrame.merge(frame, 1, Integer::sum) > 1) {
            used.addAndGet(REFERENCE_BYTES - frame.length);
          }
        }
      }
    }

    /// Unregisters frames that were written, in queue order. The caller must first subtract their
    /// size with `add`.
    @SuppressWarnings("ReferenceEquality") // Only identical arrays share memory.
    public synchronized void onWritten(List<byte[]> frames) {
      if (!trackedFrames.isEmpty()) {
        recount();
        for (byte[] frame : frames) {
          if (trackedFrames.peek() == frame) {
            untrackFirst();
          }
        }
      }
    }

    /// Unregisters all frames after they were discarded. The caller must first subtract their size
    /// with `add`.
    public synchronized void onDiscarded() {
      recount();
      untrackAll();
    }

    private void untrackAll() {
      while (!trackedFrames.isEmpty()) {
        untrackFirst();
      }
    }

    private void untrackFirst() {
      byte[] frame = trackedFrames.remove();
      if (queuesByFrame.compute(frame, (_, queues) -> queues > 1 ? queues - 1 : null) != null) {
        used.addAndGet(frame.length - REFERENCE_BYTES);
      }
    }

    /// Sets the memory that the connection holds for its lifetime in addition to
    /// `CONNECTION_BYTES`, such as TLS state.
    public void setOverhead(long bytes) {
      synchronized (this) {
        overhead = isClosed ? 0 : CONNECTION_BYTES + bytes;
      }
      count();
    }

    /// Adds to the memory that the connection holds for its lifetime, such as its thread or TLS
    /// state.
    public void addOverhead(long bytes) {
      synchronized (this) {
        overhead += isClosed ? 0 : bytes;
      }
      count();
    }

    @Override
    public synchronized void markAuthenticated(long newUser) {
      user = newUser;
      if (!isTrusted) {
        isTrusted = true;
        usedByUnauthenticated.addAndGet(-counted);
      }
    }

    /// Returns the argument of `markAuthenticated`, or empty if the client is unauthenticated.
    public OptionalLong user() {
      return isTrusted ? OptionalLong.of(user) : OptionalLong.empty();
    }

    @Override
    public void markUnauthenticated() {
      synchronized (this) {
        if (!isTrusted) {
          return;
        }
        isTrusted = false;
        usedByUnauthenticated.addAndGet(counted);
      }
      evictIfFull();
    }

    @Override
    public boolean isAuthenticated() {
      return isTrusted;
    }

    @Override
    public boolean allows(long bytes) {
      return bytes <= GUARANTEED_BYTES || !isLow();
    }

    /// Returns whether the connection may read more of a line, given that it already holds `bytes`
    /// of that line. An unauthenticated client may exceed `UNAUTHENTICATED_LINE_BYTES` only while
    /// all unauthenticated clients together use less than half of their quota.
    public boolean allowsInput(long bytes) {
      return isTrusted
          ? allows(bytes)
          : bytes <= UNAUTHENTICATED_LINE_BYTES
              || usedByUnauthenticated.get() < unauthenticatedBytesMax / 2;
    }

    /// Returns freed memory to the budget. Call this about once a second.
    ///
    /// If memory is low and this connection's client has stopped reading, the connection is also
    /// evicted. Otherwise its backlog would keep memory low, which limits every other connection to
    /// `GUARANTEED_BYTES`.
    public void releaseUnused() {
      if (held.get() < steps) {
        count();
      }
      if (isLowForUsers() && hasBacklog(STALLED_WRITE_NANOS)) {
        evict();
      }
    }

    /// Marks the connection as closed. Bytes that it still holds stay charged until they are
    /// subtracted with `add`.
    @Override
    public void close() {
      reservations.remove(this);
      synchronized (this) {
        isClosed = true;
        overhead = 0;
      }
      count();
    }

    private void count() {
      recount();
      evictIfFull();
    }

    private synchronized void recount() {
      long now = isEvicted ? 0 : held.get();
      steps = now <= UNCHARGED_BYTES ? 0 : (now + STEP_BYTES - 1) / STEP_BYTES * STEP_BYTES;
      long before = counted;
      counted = isEvicted ? 0 : overhead + steps;
      used.addAndGet(counted - before);
      if (!isTrusted) {
        usedByUnauthenticated.addAndGet(counted - before);
      }
      if (isEvicted || isClosed) {
        untrackAll();
      }
    }

    private void evict() {
      reservations.remove(this);
      synchronized (this) {
        if (isClosed || isEvicted) {
          return;
        }
        isEvicted = true;
      }
      count();
      evict.run();
    }
  }
}
