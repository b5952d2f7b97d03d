package holdfast.quota;

import static java.util.concurrent.TimeUnit.MICROSECONDS;

import holdfast.util.LogThrottle;
import holdfast.util.MonotonicClock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The [Quota] of each account and address on one server. A quota exists only while it is in use,
/// so look it up for each use instead of keeping it. Thread-safe.
public final class Quotas {
  /// Maximum number of owners that the log keeps track of.
  private static final int REPORTED_MAX = 100;

  /// Minimum interval between two log lines about the same owner.
  private static final Duration LOG_INTERVAL = Duration.ofMinutes(10);

  private static final Logger log = LoggerFactory.getLogger(Quotas.class);

  final MonotonicClock clock;
  final Yielding yielding = new Yielding();

  /// The time in which an owner earns one microsecond of processing time.
  final long microsecondNanos;

  /// The time in which an owner earns one byte.
  final long byteNanos;

  private final LongFunction<String> accountNames;
  private final Map<Long, Quota> accounts = new ConcurrentHashMap<>();
  private final Map<String, Quota> addresses = new ConcurrentHashMap<>();
  private final Map<String, Quota> newConnections = new ConcurrentHashMap<>();
  private final List<Map<?, Quota>> tables = List.of(accounts, addresses, newConnections);
  private final Quota operators;
  private final WritePool writePool;

  private final LogThrottle throttledLog = new LogThrottle(LOG_INTERVAL, 1, REPORTED_MAX);

  private final LongAdder throttledAccounts = new LongAdder();
  private final LongAdder throttledAddresses = new LongAdder();

  /// The owner of a quota. At most one of the components is not empty.
  public record Owner(String account, String address) {}

  /// @param timePerSecond the processing time that each owner may use per second
  /// @param bytesPerSecond the bytes of commands that each owner may write per second
  /// @param accountNames returns the name of the account with an id; must not block
  public Quotas(
      Duration timePerSecond,
      long bytesPerSecond,
      MonotonicClock clock,
      LongFunction<String> accountNames) {
    this.clock = clock;
    this.writePool = new WritePool(clock);
    this.byteNanos = TokenBucket.perSecond(bytesPerSecond);
    this.microsecondNanos = Duration.ofSeconds(1).dividedBy(timePerSecond.dividedBy(1_000));
    this.accountNames = accountNames;
    this.operators = new Quota(this, Optional.empty());
  }

  /// Returns the quota of an account. Account 0 stands for operators and servers, which are exempt.
  public Quota ofAccount(long account) {
    return account == 0
        ? operators
        : accounts.computeIfAbsent(
            account,
            id -> new Quota(this, Optional.of(() -> new Owner(accountNames.apply(id), ""))));
  }

  /// Returns the quota of the unauthenticated clients at an address.
  public Quota ofAddress(String origin) {
    return addresses.computeIfAbsent(
        origin, key -> new Quota(this, Optional.of(() -> new Owner("", key))));
  }

  /// Returns the quota of the connections at an address that have not had the time to sign in yet.
  /// It limits only how long their threads keep those of other clients waiting. Users behind a
  /// proxy share an address, so one of them must not be able to delay the others' sign-in.
  public Quota ofNewConnections(String origin) {
    return newConnections.computeIfAbsent(origin, _ -> new Quota(this, Optional.empty()));
  }

  /// Charges the time that this server took to apply a command and to queue its events, and the
  /// command's length.
  ///
  /// @param account see `ofAccount`
  public void onApplied(long account, long nanos, int bytes) {
    long nowNanos = clock.nanos();
    writePool.onApplied(nanos, nowNanos);
    ofAccount(account).onApplied(nanos, bytes, nowNanos);
  }

  /// Removes the quotas that are not in use. Call this about once a second. A thread that has just
  /// looked up such a quota may still use it, which loses at most the charge for one request.
  public void removeIdle() {
    tables.forEach(table -> table.values().removeIf(Quota::isIdle));
  }

  /// Returns the number of quotas in use.
  public int size() {
    return tables.stream().mapToInt(Map::size).sum();
  }

  /// Returns how often an account has had to wait. Only the log names it.
  public long throttledAccounts() {
    return throttledAccounts.sum();
  }

  /// Returns how often an address has had to wait.
  public long throttledAddresses() {
    return throttledAddresses.sum();
  }

  void onThrottled(Owner owner) {
    (owner.account().isEmpty() ? throttledAddresses : throttledAccounts).increment();
    String name =
        owner.account().isEmpty() ? "address " + owner.address() : "account " + owner.account();
    if (throttledLog.next(name, clock.nanos()).isPresent()) {
      log.warn(
          "{} has exceeded its quota: its requests are slowed down (see quota.time and quota.bytes)",
          name);
    }
  }

  public WritePool writePool() {
    return writePool;
  }

  static long micros(long nanos) {
    return Math.ceilDiv(nanos, MICROSECONDS.toNanos(1));
  }
}
