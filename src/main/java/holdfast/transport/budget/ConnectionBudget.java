package holdfast.transport.budget;

import holdfast.api.service.ClientChannel;
import holdfast.quota.LifeCycle;
import holdfast.quota.Quota;
import holdfast.quota.Quotas;
import holdfast.util.MonotonicClock;
import java.time.Duration;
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
import java.util.concurrent.atomic.AtomicInteger;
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
/// An account that exceeds its share of the budget loses its largest connections. Memory stays
/// charged until it is freed, even after its connection was evicted.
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

  /// The fraction (1/n) of the budget that one account may hold in requests and unread responses.
  private static final int SHARE_DIVISOR = 8;

  /// An account's minimum share, which fits one connection's full queues.
  private static final long SHARE_BYTES_MIN = 8 << 20;

  /// The number of requests that a connection may send before its address's quota applies.
  static final int FREE_REQUESTS = 10;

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
  private final long shareBytes;
  private final Quotas quotas;
  private final AtomicLong used = new AtomicLong();

  /// The part of `used` that evicted and closed connections are about to free. Evicting further
  /// connections would not free it any sooner.
  private final AtomicLong usedByClosed = new AtomicLong();

  // These two exclude evicted and closed connections.
  private final AtomicLong usedByUnauthenticated = new AtomicLong();
  private final Map<Long, Long> usedByAccount = new ConcurrentHashMap<>();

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

  /// Creates the budget of a port that no account uses.
  public ConnectionBudget(long bytesMax, long unauthenticatedBytesMax) {
    this(
        bytesMax,
        unauthenticatedBytesMax,
        new Quotas(Duration.ofSeconds(1), 1 << 20, MonotonicClock.SYSTEM, Long::toString));
  }

  /// @param unauthenticatedBytesMax the part of `bytesMax` that unauthenticated clients may use
  /// @param quotas supplies the quota of each reservation
  public ConnectionBudget(long bytesMax, long unauthenticatedBytesMax, Quotas quotas) {
    this.shareBytes = Math.max(SHARE_BYTES_MIN, bytesMax / SHARE_DIVISOR);
    this.quotas = quotas;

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

  /// Returns the number of connections that can be evicted.
  public int connections() {
    return reservations.size();
  }

  private long usedByOpen() {
    return used.get() - usedByClosed.get();
  }

  private long usedBy(long account) {
    return usedByAccount.getOrDefault(account, 0L);
  }

  /// Returns the usage at which a round of evictions ends, given the `limit` at which it begins.
  private static long target(long limit) {
    return limit - limit / EVICTION_DIVISOR;
  }

  /// Returns whether memory is low even after the evicted connections have freed theirs.
  private boolean isLow() {
    return usedByOpen() > target(bytesMax);
  }

  /// Returns the bytes that unauthenticated clients hold beyond their reserve.
  private long beyondReserve() {
    return Math.max(0, usedByUnauthenticated.get() - unauthenticatedBytesMax / RESERVE_DIVISOR);
  }

  /// Returns whether memory would be low even after evicting unauthenticated clients.
  private boolean isLowForUsers() {
    return usedByOpen() - beyondReserve() > target(bytesMax);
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

  /// @param account the account whose memory has changed, or 0
  private void evictIfFull(long account) {
    boolean isOverShare = account != 0 && usedBy(account) > shareBytes;
    if (!(isOverShare || isFull()) || evicting.isHeldByCurrentThread() || !evicting.tryLock()) {
      return;
    }
    try {
      if (isOverShare) {
        evictLargestOf(account);
      }
      if (isFull()) {
        evictToTarget();
      }
    } finally {
      evicting.unlock();
    }
  }

  private boolean isFull() {
    return usedByOpen() > bytesMax || usedByUnauthenticated.get() > unauthenticatedBytesMax;
  }

  private void evictLargestOf(long account) {
    List<Candidate> own = new ArrayList<>();
    for (Reservation reservation : reservations) {
      if (reservation.account() == account) {
        reservation.recount(); // credits the memory that was freed since the last count
        own.add(new Candidate(reservation, reservation.own.steps, 0));
      }
    }
    own.sort(Candidate.ORDER);
    for (int i = 0; i < own.size() && usedBy(account) > target(shareBytes); i++) {
      own.get(i).reservation.evict();
    }
  }

  private void evictToTarget() {
    for (Candidate candidate : unauthenticated()) {
      if (usedByUnauthenticated.get() <= target(unauthenticatedBytesMax)
          && !(isLow() && beyondReserve() > 0)) {
        break;
      }
      candidate.reservation.evict();
    }
    if (isLow()) {
      evictWhileLow(slowReaders());
    }
    if (usedByOpen() > bytesMax) {
      evictWhileLow(authenticated());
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

  /// Bytes that change often, and are therefore charged to the budget only in steps.
  private static final class Held {
    final AtomicLong bytes = new AtomicLong();

    /// The part that is charged. Written under the reservation's lock.
    volatile long steps;

    void recount() {
      long now = bytes.get();
      steps = now <= UNCHARGED_BYTES ? 0 : Math.ceilDiv(now, STEP_BYTES) * STEP_BYTES;
    }
  }

  /// What one connection holds: its memory, and its part of a [Quota].
  public final class Reservation implements ClientChannel.Memory, AutoCloseable {
    private final String origin;
    private final long openedNanos = System.nanoTime();

    private final LifeCycle lifeCycle = new LifeCycle();

    /// The number of requests read, up to one more than `FREE_REQUESTS`.
    private final AtomicInteger requests = new AtomicInteger();

    /// The bytes held for requests and responses, as opposed to `events` and the fixed `overhead`.
    private final Held own = new Held();

    private final Held events = new Held();

    /// This connection's queued frames that are counted in `queuesByFrame`, oldest first. Guarded
    /// by this object's lock.
    private final ArrayDeque<byte[]> trackedFrames = new ArrayDeque<>(0);

    // Written under this object's lock.
    private long overhead;
    private volatile long counted;
    private volatile boolean isTrusted;
    private volatile long user;

    /// Whether the connection is evicted or closed.
    private volatile boolean isClosed;

    private volatile Runnable evict = () -> {};
    private volatile LongSupplier writeNanos = () -> 0;

    private Reservation(String origin) {
      this.origin = origin;
    }

    /// Returns the connection's life cycle. An eviction moves it to CLOSING, and `close` to CLOSED.
    public LifeCycle lifeCycle() {
      return lifeCycle;
    }

    /// Returns the quota of the signed-in account, or else that of the client's address.
    public Quota quota() {
      return isTrusted ? quotas.ofAccount(user) : addressQuota();
    }

    /// Returns the quota that applies while the client is unauthenticated.
    public Quota addressQuota() {
      return requests.get() > FREE_REQUESTS
          ? quotas.ofAddress(origin)
          : quotas.ofNewConnections(origin);
    }

    /// Counts a request towards `FREE_REQUESTS`.
    public void onRequest() {
      if (requests.get() <= FREE_REQUESTS) {
        requests.incrementAndGet();
      }
    }

    /// Runs `handler` for a request of `bytes` bytes, as soon as the quota allows it. Does nothing
    /// if the connection starts to close first.
    public void handleRequest(int bytes, Runnable handler) {
      onRequest();
      Quota quota = quota();
      add(bytes);
      try {
        if (quota.awaitInput(lifeCycle, LifeCycle.State.CLOSING, bytes)) {
          try (var _ = quota.beginWork(lifeCycle)) {
            if (lifeCycle.isOpen()) {
              handler.run();
            }
          }
        }
      } finally {
        add(-bytes);
      }
    }

    /// Waits until the quota allows input that is not a whole request, or the connection is closed.
    public void awaitInput() {
      Quota quota = quota();
      quota.awaitInput(lifeCycle, LifeCycle.State.CLOSED, 0);
      quota.beginWork(lifeCycle).close();
    }

    /// Makes the connection eligible for eviction.
    ///
    /// @param close the callback that closes the connection when it is evicted. It is called on any
    ///   thread, and must not block.
    public void onEvict(Runnable close) {
      evict = close;
      synchronized (this) {
        if (!isClosed) {
          reservations.add(this);
          return;
        }
      }
      if (!lifeCycle.hasReached(LifeCycle.State.CLOSED)) {
        close.run();
      }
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
      return own.bytes.get() + events.bytes.get() > GUARANTEED_BYTES
          && writeNanos.getAsLong() >= nanos;
    }

    /// Changes the memory that this connection holds by `bytes`, which may be negative. An increase
    /// is charged to the budget at once. A decrease is credited only at the next `releaseUnused`.
    @Override
    public void add(long bytes) {
      add(own, bytes);
    }

    @Override
    public void addEvents(long bytes) {
      add(events, bytes);
    }

    private void add(Held held, long bytes) {
      long now = held.bytes.addAndGet(bytes);
      if ((now > UNCHARGED_BYTES && now > held.steps) || (isClosed && now < held.steps)) {
        count();
      }
    }

    /// Registers a frame that this connection is about to queue, so that a frame shared by several
    /// connections is charged to the budget only once. An event for many clients is encoded as one
    /// byte array, which would otherwise be charged once per client. Call this before queuing the
    /// frame and passing its size to `addEvents`.
    public void onQueued(byte[] frame) {
      if (used.get() <= bytesMax / 2 || !isTrusted) {
        return;
      }
      synchronized (this) {
        if (!isClosed) {
          trackedFrames.add(frame);
          if (queuesByFrame.merge(frame, 1, Integer::sum) > 1) {
            used.addAndGet(-frame.length);
          }
        }
      }
    }

    /// Unregisters frames that were written, in queue order. The caller must first subtract their
    /// size with `addEvents`.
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
    /// with `addEvents`.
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
        used.addAndGet(frame.length);
      }
    }

    /// Sets the memory that the connection holds for its lifetime in addition to
    /// `CONNECTION_BYTES`, such as TLS state.
    public void setOverhead(long bytes) {
      synchronized (this) {
        overhead = isClosed ? overhead : CONNECTION_BYTES + bytes;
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
      book(-1);
      user = newUser;
      isTrusted = true;
      book(1);
    }

    /// Returns the account whose share this connection counts towards, or 0 if there is none.
    private long account() {
      return isTrusted ? user : 0;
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
        book(-1);
        isTrusted = false;
        book(1);
      }
      evictIfFull(0);
    }

    @Override
    public boolean isAuthenticated() {
      return isTrusted;
    }

    @Override
    public boolean allows(long bytes) {
      return bytes <= GUARANTEED_BYTES || used.get() <= target(bytesMax);
    }

    /// An account stops sending requests well below its share, so that a client that merely
    /// pipelines requests is not evicted.
    @Override
    public boolean allowsRequests(long bytes) {
      return bytes <= GUARANTEED_BYTES
          || (isTrusted && allows(bytes) && usedBy(user) <= shareBytes / 2);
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
      if (own.bytes.get() < own.steps || events.bytes.get() < events.steps) {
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
      markClosed();
      synchronized (this) {
        overhead = 0;
      }
      count();
      lifeCycle.advanceTo(LifeCycle.State.CLOSED);
    }

    /// Closes the connection. From now on, it reads and queues nothing.
    private void evict() {
      if (markClosed()) {
        recount();
        lifeCycle.advanceTo(LifeCycle.State.CLOSING);
        evict.run();
      }
    }

    /// Returns false if the connection was already evicted or closed.
    private synchronized boolean markClosed() {
      boolean wasOpen = !isClosed;
      reservations.remove(this);
      book(-1);
      isClosed = true;
      book(1);
      return wasOpen;
    }

    private void count() {
      recount();
      evictIfFull(account());
    }

    private synchronized void recount() {
      long countedBefore = counted;
      long ownBefore = own.steps;
      own.recount();
      events.recount();
      counted = overhead + own.steps + events.steps;
      used.addAndGet(counted - countedBefore);
      book(counted - countedBefore, own.steps - ownBefore);
      if (isClosed) {
        untrackAll();
      }
    }

    /// Adds this connection to the totals of its kind, or removes it if `sign` is -1. Call this
    /// before and after changing its kind.
    private void book(int sign) {
      book(sign * counted, sign * own.steps);
    }

    private void book(long bytes, long ownBytes) {
      if (isClosed) {
        usedByClosed.addAndGet(bytes);
      } else if (!isTrusted) {
        usedByUnauthenticated.addAndGet(bytes);
      } else if (user != 0 && ownBytes != 0) {
        usedByAccount.merge(user, ownBytes, (old, more) -> old + more == 0 ? null : old + more);
      }
    }
  }
}
