package holdfast.transport.budget;

import holdfast.api.service.ClientChannel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// One budget for the memory that all connections of a port hold: begun lines, requests without a
/// reply, TLS state, frames that wait to be sent. Each connection has a reservation in it, whatever
/// its protocol. When the budget is used up, unauthenticated clients are evicted first, down to a
/// reserve for signing in. Slow readers follow, then the connections of the user who holds most.
/// Thread-safe.
public final class ConnectionBudget {
  /// What each connection may hold, however short memory is.
  public static final int SHARE_BYTES = 64 << 10;

  /// A client is stalled if one write to it takes this long.
  public static final long STALLED_WRITE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// When the budget is used up, a client is a slow reader if one write to it takes this long.
  static final long SLOW_WRITE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /// What a connection may hold without being counted, so that most requests change nothing here.
  static final int FREE_BYTES = 2 << 10;

  /// What a stranger may send of one line, however short memory is.
  static final int STRANGER_LINE_BYTES = 16 << 10;

  /// Reservations are counted in steps of this size.
  static final int STEP_BYTES = 4 << 10;

  /// The memory of a connection on which nothing has come.
  static final int CONNECTION_BYTES = 2 << 10;

  /// The memory of a queue's reference to a frame that other queues hold, too.
  private static final int REFERENCE_BYTES = 16;

  /// Evictions free this fraction (1/n) at once, since each looks at all reservations.
  private static final int FREED = 8;

  /// Unauthenticated clients keep this fraction (1/n) of their quota, however much users hold.
  private static final int RESERVED = 8;

  /// Connections that are closed at once, at most, to make room for new ones. They take a moment to
  /// end, and meanwhile the new ones need open files, too.
  private static final int PLACES_MAX = 256;

  /// Connections that one user may have even when there is no place for new ones.
  static final int USER_CONNECTIONS = 64;

  /// A stranger has at least this time to sign in before it gives way to another of its address.
  private static final long STAY_MIN_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final long bytesMax;
  private final long strangersBytesMax;
  private final AtomicLong used = new AtomicLong();
  private final AtomicLong usedByStrangers = new AtomicLong();

  /// The queues that hold a frame, by the frame's identity. Kept only while the budget is more than
  /// half used, so that it usually costs nothing.
  @SuppressWarnings("ArrayAsKeyOfSetOrMap")
  private final Map<byte[], Integer> queuesByFrame = new ConcurrentHashMap<>();

  private final Set<Reservation> reservations = ConcurrentHashMap.newKeySet();
  private final ReentrantLock evicting = new ReentrantLock();

  /// Places of closed connections that no new one has taken. Guarded by `evicting`.
  private int places;

  /// @param strangersBytesMax the part of it that strangers may have
  public ConnectionBudget(long bytesMax, long strangersBytesMax) {
    this.bytesMax = bytesMax;
    this.strangersBytesMax = strangersBytesMax;
  }

  /// Opens the reservation of a new connection.
  ///
  /// @param origin see `Origin`
  public Reservation open(String origin) {
    Reservation reservation = new Reservation(origin);
    reservation.setOverhead(0);
    return reservation;
  }

  /// The counted bytes.
  public long used() {
    return used.get();
  }

  private boolean isShort() {
    return used.get() > bytesMax - bytesMax / FREED;
  }

  /// The bytes that unauthenticated clients hold beyond their reserve.
  private long beyondReserve() {
    return Math.max(0, usedByStrangers.get() - strangersBytesMax / RESERVED);
  }

  /// Whether memory would be short even after evicting unauthenticated clients.
  private boolean isShortForUsers() {
    return used.get() - beyondReserve() > bytesMax - bytesMax / FREED;
  }

  /// Makes room for a new connection of `origin`: closes an eighth of the strangers, or if all have
  /// come only now, of the connections of the user who has most. Returns false if nobody has more
  /// than `USER_CONNECTIONS`.
  public boolean makeRoom(String origin) {
    if (!evicting.tryLock()) {
      return true;
    }
    try {
      if (places > 0) {
        places--;
        return true;
      }
      long now = System.nanoTime();
      List<Candidate> candidates = strangers();
      boolean isOfOthers = !candidates.isEmpty() && !candidates.getFirst().isOf(origin);
      List<Candidate> passable =
          candidates.stream()
              .filter(one -> isOfOthers || now - one.reservation.openedNanos > STAY_MIN_NANOS)
              .toList();
      return evictSome(passable) || evictSome(ofTheUserWithMost());
    } finally {
      evicting.unlock();
    }
  }

  private boolean evictSome(List<Candidate> candidates) {
    int count = Math.min((candidates.size() + FREED - 1) / FREED, PLACES_MAX);
    candidates.stream().limit(count).forEach(one -> one.reservation.evict());
    places = Math.max(0, count - 1);
    return count > 0;
  }

  private List<Candidate> ofTheUserWithMost() {
    return members().stream()
        .collect(Collectors.groupingBy(one -> one.reservation.user))
        .values()
        .stream()
        .filter(all -> all.size() > USER_CONNECTIONS)
        .max(Comparator.comparingInt(List::size))
        .orElse(List.of());
  }

  private void evictIfFull() {
    boolean isFull = used.get() > bytesMax || usedByStrangers.get() > strangersBytesMax;
    if (!isFull || evicting.isHeldByCurrentThread() || !evicting.tryLock()) {
      return;
    }
    try {
      long strangersGoal = strangersBytesMax - strangersBytesMax / FREED;
      for (Candidate one : strangers()) {
        if (usedByStrangers.get() <= strangersGoal && !(isShort() && beyondReserve() > 0)) {
          break;
        }
        one.reservation.evict();
      }
      if (isShort()) {
        evictWhileShort(slowReaders());
      }
      if (used.get() > bytesMax) {
        evictWhileShort(members());
      }
    } finally {
      evicting.unlock();
    }
  }

  private void evictWhileShort(List<Candidate> candidates) {
    for (Candidate one : candidates) {
      if (!isShort()) {
        return;
      }
      one.reservation.evict();
    }
  }

  /// A reservation as it was when an eviction began: sorting needs values that do not change.
  ///
  /// @param ofOwner what all of this stranger's address, or of this user, hold
  private record Candidate(Reservation reservation, long bytes, long ofOwner) {
    static final Comparator<Candidate> ORDER =
        Comparator.comparingLong(Candidate::ofOwner)
            .thenComparingLong(Candidate::bytes)
            .reversed()
            .thenComparingLong(one -> one.reservation.openedNanos);

    boolean isOf(String origin) {
      return reservation.origin.equals(origin);
    }
  }

  /// Returns the connections that hold memory because their clients do not read, largest first.
  private List<Candidate> slowReaders() {
    return candidates(
        reservation -> reservation.hasBacklog(SLOW_WRITE_NANOS), reservation -> reservation);
  }

  /// Those of the address that holds most come first, and of these the largest, then the oldest.
  private List<Candidate> strangers() {
    return candidates(reservation -> !reservation.isTrusted, reservation -> reservation.origin);
  }

  /// Those of the user who holds most come first, and of these the largest, then the oldest.
  private List<Candidate> members() {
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
    found.replaceAll(one ->
        new Candidate(one.reservation, one.bytes, byOwner.get(owner.apply(one.reservation))));
    found.sort(Candidate.ORDER);
    return found;
  }

  /// The memory of one connection.
  public final class Reservation implements ClientChannel.Memory, AutoCloseable {
    private final String origin;
    private final long openedNanos = System.nanoTime();

    /// Bytes that change with each request.
    private final AtomicLong held = new AtomicLong();

    /// The queued frames that count in `queuesByFrame`, oldest first. Guarded by this object's
    /// lock.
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

    /// Allows the budget to close the connection with `close`, which is called once at most, by any
    /// thread, and must not block.
    public void onEvict(Runnable close) {
      evict = close;
      reservations.add(this);
    }

    /// Lets the budget recognize a slow reader.
    ///
    /// @param writeNanos returns the duration of the write in progress, or 0; must not block
    public void watchWrites(LongSupplier writeNanos) {
      this.writeNanos = writeNanos;
    }

    /// Whether the connection holds more than its share, and a write has taken `nanos` or longer.
    private boolean hasBacklog(long nanos) {
      return held.get() > SHARE_BYTES && writeNanos.getAsLong() >= nanos;
    }

    /// What is not counted any more is seen at `releaseUnused`.
    @Override
    public void add(long bytes) {
      long now = held.addAndGet(bytes);
      if ((now > FREE_BYTES && now > steps) || (isClosed && now < steps)) {
        count();
      }
    }

    /// Announces a frame that is about to be queued and added. An event for many receivers is one
    /// array: it counts for each connection, but only once in the budget.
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

    /// Ends `onQueued` for frames that have been written and taken off, in the order of the queue.
    @SuppressWarnings("ReferenceEquality") // Only the same array is the same memory.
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

    /// Ends `onQueued` for all frames, after they have been discarded and taken off.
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

    /// Sets what the connection holds as long as it exists, besides `CONNECTION_BYTES`: TLS state.
    public void setOverhead(long bytes) {
      synchronized (this) {
        overhead = isClosed ? 0 : CONNECTION_BYTES + bytes;
      }
      count();
    }

    /// Adds to what the connection holds as long as it exists: its thread, TLS state.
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
        usedByStrangers.addAndGet(-counted);
      }
    }

    /// Counts the connection as unauthenticated again.
    public void distrust() {
      synchronized (this) {
        if (!isTrusted) {
          return;
        }
        isTrusted = false;
        usedByStrangers.addAndGet(counted);
      }
      evictIfFull();
    }

    @Override
    public boolean isAuthenticated() {
      return isTrusted;
    }

    @Override
    public boolean allows(long bytes) {
      return bytes <= SHARE_BYTES || !isShort();
    }

    /// Whether the connection may receive more of a line of which it holds `bytes`. Strangers may
    /// have long lines only while there are few.
    public boolean allowsInput(long bytes) {
      return isTrusted
          ? allows(bytes)
          : bytes <= STRANGER_LINE_BYTES || usedByStrangers.get() < strangersBytesMax / 2;
    }

    /// Counts what has become free. While memory is short, evicts the connection if it is stalled:
    /// the others are limited to their share meanwhile. To be called about once a second.
    public void releaseUnused() {
      if (held.get() < steps) {
        count();
      }
      if (isShortForUsers() && hasBacklog(STALLED_WRITE_NANOS)) {
        evict();
      }
    }

    /// The connection is closed. What it still holds stays counted until `add` has taken it off.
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
      steps = now <= FREE_BYTES ? 0 : (now + STEP_BYTES - 1) / STEP_BYTES * STEP_BYTES;
      long before = counted;
      counted = isEvicted ? 0 : overhead + steps;
      used.addAndGet(counted - before);
      if (!isTrusted) {
        usedByStrangers.addAndGet(counted - before);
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
