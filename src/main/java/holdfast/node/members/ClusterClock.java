package holdfast.node.members;

import holdfast.node.status.Condition;
import holdfast.replication.log.ServerId;
import holdfast.util.MonotonicClock;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;

/// The cluster time, which the primary writes into log entries (DESIGN, "Determinism and time").
/// Owned by the replica thread.
///
/// The time starts at the last entry's timestamp, advances with the monotonic clock, and is
/// corrected towards the median of the voters' wall clocks. The time never goes backwards: if it is
/// ahead of the median, it runs slower.
///
/// If some voters' clocks are unknown, several of the known clocks could be the median. Of those,
/// the clock nearest to the cluster time is used, so that a single wrong clock has no effect.
public final class ClusterClock {
  /// A voter's clock reading is valid for this long.
  private static final long READING_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

  /// If the cluster time is ahead of the median of the voters' clocks by more than this, the
  /// cluster time runs `SLOWDOWN_FACTOR` times slower.
  private static final long AHEAD_MAX_MS = 100;

  private static final int SLOWDOWN_FACTOR = 10;

  /// The smallest forward jump of the cluster time that counts as large. A large jump could expire
  /// recent deduplication entries, so it is delayed until their expiry has been frozen. The value
  /// is half of `ChatLimits.requestAgeMs`.
  private static final long JUMP_MIN_MS = Duration.ofHours(12).toMillis();

  /// The largest forward jump of the cluster time while this server continues alone. The server
  /// then has no other clock to compare with. A jump of days is plausible if the server was
  /// switched off, but a jump of months suggests that its clock is wrong.
  private static final long JUMP_ALONE_MAX_MS = Duration.ofDays(30).toMillis();

  private static final long NANOS_PER_MS = 1_000_000;

  private final ServerId self;
  private final InstantSource wallClock;
  private final MonotonicClock monotonic;
  private final Map<ServerId, Reading> others = new ConcurrentSkipListMap<>();

  /// The cluster time was `timeMs` when the monotonic clock read `timeNanos`. Since then it has
  /// advanced at 1/`slowdown` of normal speed.
  private long timeMs;

  private long timeNanos;
  private int slowdown = 1;

  /// The time of the last entry that this server created or saw in its log.
  private long entryMs;

  /// The median of the voters' clocks. Falls back to the cluster time while fewer than a majority
  /// of the clocks are known.
  private volatile long medianMs;

  /// See `waitsToJump()`.
  private boolean waitsToJump;

  /// A reading of another server's wall clock, with the local monotonic time of its arrival.
  private record Reading(long wallMs, long receivedNanos) {
    long at(long nowNanos) {
      return wallMs + (nowNanos - receivedNanos) / NANOS_PER_MS;
    }
  }

  /// @param wallClock this server's wall clock
  public ClusterClock(ServerId self, InstantSource wallClock, MonotonicClock monotonic) {
    this.self = self;
    this.wallClock = wallClock;
    this.monotonic = monotonic;
    this.timeNanos = monotonic.nanos();
  }

  /// Returns this server's wall clock as it is sent to peers: ms since the epoch, never negative.
  public long wallMs() {
    return Math.max(0, wallClock.millis());
  }

  /// Records another server's wall clock, received with a vote or a heartbeat ack.
  public void onPeerClock(ServerId server, long wallMs) {
    others.put(server, new Reading(wallMs, monotonic.nanos()));
  }

  /// Sets the cluster time to the timestamp of the newest log entry. Does nothing if this server
  /// created that entry or has seen it before.
  public void onNewestEntry(long newestMs) {
    if (newestMs != entryMs) {
      entryMs = newestMs;
      timeMs = newestMs;
      timeNanos = monotonic.nanos();
      slowdown = 1;
    }
  }

  /// Corrects the cluster time towards the median of the wall clocks of `voters`. The primary calls
  /// this at the start of its term, and periodically afterwards.
  ///
  /// @param alone whether this server continues alone as the only voter
  /// @param frozen whether expiry of deduplication entries is frozen (`DedupFreeze.outside`)
  public void follow(List<ServerId> voters, boolean alone, boolean frozen) {
    long now = monotonic.nanos();
    long elapsed = elapsedMs(now);
    timeMs += elapsed;
    timeNanos += elapsed * slowdown * NANOS_PER_MS;
    long median = median(voters, now);
    medianMs = alone && entryMs > 0 && median - timeMs > JUMP_ALONE_MAX_MS ? timeMs : median;
    slowdown = timeMs - medianMs > AHEAD_MAX_MS ? SLOWDOWN_FACTOR : 1;
    waitsToJump = entryMs > 0 && medianMs - timeMs >= JUMP_MIN_MS && !frozen;
    if (medianMs > timeMs && !waitsToJump) {
      timeMs = medianMs;
      timeNanos = now;
    }
  }

  /// Returns true if a large forward jump of the cluster time is pending. The jump would expire
  /// recent deduplication entries, so the primary must first log an entry that freezes their
  /// expiry. It accepts no writes until then.
  public boolean waitsToJump() {
    return waitsToJump;
  }

  /// Returns the timestamp that an entry would get now.
  public long now() {
    return timeMs + elapsedMs(monotonic.nanos());
  }

  /// Returns the time for the next entry.
  public long stamp() {
    entryMs = now();
    return entryMs;
  }

  private long elapsedMs(long now) {
    return (now - timeNanos) / (slowdown * NANOS_PER_MS);
  }

  /// Returns the median of the voters' clocks. If some clocks are unknown, several values could be
  /// the median, and the value nearest to the cluster time is returned. If fewer than a majority of
  /// the clocks are known, returns the cluster time.
  private long median(List<ServerId> voters, long now) {
    List<Long> clocks = new ArrayList<>();
    for (ServerId voter : voters) {
      clockOf(voter, now).ifPresent(clocks::add);
    }
    int minority = voters.size() / 2;
    boolean hasHistory = entryMs > 0;
    if (clocks.isEmpty() || (clocks.size() <= minority && hasHistory)) {
      return timeMs;
    }
    Collections.sort(clocks);
    int lowest = Math.max(0, clocks.size() - 1 - minority);
    int highest = Math.min(clocks.size() - 1, minority);
    long nearest = clocks.get(lowest);
    for (long clock : clocks.subList(lowest, highest + 1)) {
      if (Math.abs(clock - timeMs) < Math.abs(nearest - timeMs)) {
        nearest = clock;
      }
    }
    return nearest;
  }

  private Optional<Long> clockOf(ServerId voter, long now) {
    return voter.equals(self)
        ? Optional.of(wallMs())
        : Optional.ofNullable(others.get(voter))
            .filter(reading -> now - reading.receivedNanos() <= READING_NANOS_MAX)
            .map(reading -> reading.at(now));
  }

  /// Returns how far a voter's clock is ahead of the median, or empty if that is unknown. May be
  /// called from any thread. The result is meaningful only on the primary.
  public Optional<Long> offsetMs(ServerId voter) {
    return clockOf(voter, monotonic.nanos()).map(clock -> clock - medianMs);
  }

  /// Returns warnings about clocks that are off by more than `skewMax`. Called on the primary.
  public List<Condition> warnings(List<ServerId> voters, Duration skewMax) {
    List<Condition> warnings = new ArrayList<>();
    for (ServerId voter : voters) {
      long offset = offsetMs(voter).orElse(0L);
      if (Math.abs(offset) > skewMax.toMillis()) {
        warnings.add(new Condition.ClockOff(voter, offset));
      }
    }
    if (timeMs - medianMs > skewMax.toMillis()) {
      warnings.add(new Condition.TimeAhead(self, timeMs - medianMs));
    }
    return warnings;
  }
}
