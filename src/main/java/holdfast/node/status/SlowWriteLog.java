package holdfast.node.status;

import holdfast.replication.Effects;
import holdfast.replication.Replica;
import holdfast.replication.Role;
import holdfast.replication.log.ServerId;
import holdfast.util.Durations;
import holdfast.util.Latencies;
import holdfast.util.LogThrottle;
import holdfast.util.MonotonicClock;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.snapshots.Unit;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Measures write latency, and logs slow writes. The primary logs how long each stage of a slow
/// write took. It measures per step of the core, so entries appended in the same step share one
/// measurement. A backup logs only how long its clients waited. Owned by the replica thread.
public final class SlowWriteLog {
  static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /// Minimum interval between two log lines.
  static final Duration LOG_INTERVAL = Duration.ofSeconds(10);

  private static final String OUTAGE =
      "slow writes: clients are waiting because there is no primary";

  /// Maximum number of steps that are measured at a time.
  private static final int STEPS_MAX = 4_096;

  private static final Logger log = LoggerFactory.getLogger(SlowWriteLog.class);

  private final MonotonicClock monotonic;
  private final LogThrottle throttle = new LogThrottle(LOG_INTERVAL);
  private final Histogram commitTimes =
      Latencies.histogram(
          "holdfast_log_commit_seconds",
          "On the primary: time from appending entries until a quorum has them on disk");

  /// The steps of the core that are being measured, in log order. A step stays in `uncommitted`
  /// until its entries are committed, and then in `committed` until they are applied.
  private final ArrayDeque<Step> uncommitted = new ArrayDeque<>();

  private final ArrayDeque<Step> committed = new ArrayDeque<>();

  /// The arrival time of the oldest write proposed since the last step.
  private OptionalLong arrivedNanos = OptionalLong.empty();

  /// The longest wait of a local client during the current period of slow writes, or 0 if no write
  /// is slow.
  private long waitedNanos;

  /// The time at which a client was first seen waiting while there was no primary, or empty while
  /// there is a primary.
  private OptionalLong outageNanos = OptionalLong.empty();

  /// The timings of the log entries that the primary appended in one step of the core.
  private static final class Step {
    final long lastIndex;
    final long arrivedNanos;
    final long startNanos;
    long syncedNanos;
    long committedNanos;

    /// The voters that had not acknowledged the step when it was found to be slow.
    List<ServerId> missing = List.of();

    Step(long lastIndex, long arrivedNanos, long startNanos) {
      this.lastIndex = lastIndex;
      this.arrivedNanos = arrivedNanos;
      this.startNanos = startNanos;
      this.syncedNanos = startNanos;
    }
  }

  public SlowWriteLog(MonotonicClock monotonic) {
    this.monotonic = monotonic;
  }

  /// Called when this primary proposes a write from a local client.
  public void onProposed(long writeArrivedNanos) {
    if (arrivedNanos.isEmpty() || writeArrivedNanos - arrivedNanos.getAsLong() < 0) {
      arrivedNanos = OptionalLong.of(writeArrivedNanos);
    }
  }

  /// Called after a step of the core, before its effects are executed.
  public void onStep(Replica replica, Effects effects) {
    if (replica.role() != Role.PRIMARY) {
      uncommitted.clear();
      committed.clear();
      arrivedNanos = OptionalLong.empty();
      return;
    }
    if (effects.entries().isEmpty() && uncommitted.isEmpty()) {
      return;
    }
    long now = monotonic.nanos();
    while (!uncommitted.isEmpty() && uncommitted.getFirst().lastIndex <= effects.commitIndex()) {
      Step step = uncommitted.removeFirst();
      step.committedNanos = now;
      commitTimes.observe(Unit.nanosToSeconds(now - step.startNanos));
      committed.add(step);
    }
    if (!effects.entries().isEmpty() && uncommitted.size() < STEPS_MAX) {
      uncommitted.add(new Step(effects.entries().getLast().index(), arrivedNanos.orElse(now), now));
      arrivedNanos = OptionalLong.empty();
    }
  }

  /// Returns the time that each step's entries took to reach a quorum. May be called from any
  /// thread.
  public Histogram commitTimes() {
    return commitTimes;
  }

  /// Called when the step's effects are on disk, and everything up to `appliedIndex` is applied.
  public void onPersisted(Effects effects, long appliedIndex) {
    if (effects.entries().isEmpty() && committed.isEmpty()) {
      return;
    }
    long now = monotonic.nanos();
    if (!effects.entries().isEmpty() && !uncommitted.isEmpty()) {
      uncommitted.getLast().syncedNanos = now;
    }
    while (!committed.isEmpty() && committed.getFirst().lastIndex <= appliedIndex) {
      Step step = committed.removeFirst();
      if (now - step.arrivedNanos >= SLOW_NANOS) {
        log(step, now);
      }
    }
  }

  private void log(Step step, long now) {
    throttle
        .next(now)
        .ifPresent(more ->
            log.warn(
                "slow write: {} in total (queue {}, disk {}, quorum {}{}, apply {}) at log index {}{}",
                Durations.format(now - step.arrivedNanos),
                Durations.format(step.startNanos - step.arrivedNanos),
                Durations.format(step.syncedNanos - step.startNanos),
                Durations.format(step.committedNanos - step.syncedNanos),
                step.missing.isEmpty() ? "" : " (waited for servers " + step.missing + ")",
                Durations.format(now - step.committedNanos),
                step.lastIndex,
                more));
  }

  /// Logs once per outage that clients are waiting for a primary.
  private void onOutage(long now) {
    if (outageNanos.isEmpty()) {
      outageNanos = OptionalLong.of(now);
      log.warn(OUTAGE);
    }
  }

  private void onPrimary(long now) {
    if (outageNanos.isPresent()) {
      log.info("resolved after {}: {}", Durations.format(now - outageNanos.getAsLong()), OUTAGE);
      outageNanos = OptionalLong.empty();
    }
  }

  /// Performs the periodic checks.
  ///
  /// @param oldestNanos the arrival time of the oldest pending write from a local client
  public void onTime(Replica replica, OptionalLong oldestNanos, long now) {
    if (!uncommitted.isEmpty()) {
      Step oldest = uncommitted.getFirst();
      if (now - oldest.syncedNanos >= SLOW_NANOS / 2) {
        oldest.missing =
            replica.membership().voters().stream()
                .filter(voter -> replica.matchIndex(voter) < oldest.lastIndex)
                .toList();
      }
    }
    if (oldestNanos.isEmpty()) {
      // No write is pending, so any write that `onProposed` recorded was rejected. Forget its
      // arrival time.
      arrivedNanos = OptionalLong.empty();
    }
    Optional<ServerId> primary = replica.primary();
    if (primary.isPresent()) {
      onPrimary(now);
    }
    long waited = now - oldestNanos.orElse(now);
    if (waited >= SLOW_NANOS) {
      waitedNanos = Math.max(waitedNanos, waited);
    } else if (waitedNanos > 0) {
      if (primary.isEmpty()) {
        onOutage(now);
      } else if (replica.role() != Role.PRIMARY) {
        long longest = waitedNanos;
        throttle
            .next(now)
            .ifPresent(more ->
                log.warn(
                    "slow write: a client waited {} for the primary, server {}; see its log{}",
                    Durations.format(longest),
                    primary.get(),
                    more));
      }
      waitedNanos = 0;
    }
  }
}
