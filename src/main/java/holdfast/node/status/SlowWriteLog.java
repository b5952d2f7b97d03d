package holdfast.node.status;

import holdfast.replication.Effects;
import holdfast.replication.Replica;
import holdfast.replication.Role;
import holdfast.replication.log.ServerId;
import holdfast.util.Durations;
import holdfast.util.Latencies;
import holdfast.util.LogThrottle;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.snapshots.Unit;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Measures how long writes take, and logs slow ones with where the time went. On the primary the
/// entries of one step are measured together; another server sees only how long its clients wait.
/// Owned by the replica thread.
public final class SlowWriteLog {
  static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /// At most one line in this time.
  static final Duration PAUSE = Duration.ofSeconds(10);

  private static final String OUTAGE = "slow writes: clients wait for a primary; there is none";

  /// Steps that are measured at once; further ones are not.
  private static final int STEPS_MAX = 4_096;

  private static final Logger log = LoggerFactory.getLogger(SlowWriteLog.class);

  private final LongSupplier nanoTime;
  private final LogThrottle throttle = new LogThrottle(PAUSE);
  private final Histogram commitTimes =
      Latencies.histogram(
          "holdfast_log_commit_seconds",
          "On the primary: time from appending entries until a quorum has them on disk");

  /// Steps with entries that are not committed yet, then those not applied yet. Both in log order.
  private final ArrayDeque<Step> uncommitted = new ArrayDeque<>();

  private final ArrayDeque<Step> committed = new ArrayDeque<>();

  /// When the oldest write arrived that was proposed since the last step.
  private OptionalLong arrivedNanos = OptionalLong.empty();

  /// The longest time that a client of this server has waited for a write, while some wait too
  /// long; 0: none does.
  private long waitedNanos;

  /// When a client was found to wait although there is no primary; empty while there is one.
  private OptionalLong outageNanos = OptionalLong.empty();

  /// The entries of one step of a primary.
  private static final class Step {
    final long lastIndex;
    final long arrivedNanos;
    final long begunNanos;
    long syncedNanos;
    long committedNanos;

    /// The voters whose disks it waited for when it was found to be slow.
    List<ServerId> missing = List.of();

    Step(long lastIndex, long arrivedNanos, long begunNanos) {
      this.lastIndex = lastIndex;
      this.arrivedNanos = arrivedNanos;
      this.begunNanos = begunNanos;
      this.syncedNanos = begunNanos;
    }
  }

  public SlowWriteLog(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /// This primary proposes a write of its own client.
  public void onProposed(long writeArrivedNanos) {
    if (arrivedNanos.isEmpty() || writeArrivedNanos - arrivedNanos.getAsLong() < 0) {
      arrivedNanos = OptionalLong.of(writeArrivedNanos);
    }
  }

  /// The core has made a step, whose effects are carried out next.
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
    long now = nanoTime.getAsLong();
    while (!uncommitted.isEmpty() && uncommitted.getFirst().lastIndex <= effects.commitIndex()) {
      Step step = uncommitted.removeFirst();
      step.committedNanos = now;
      commitTimes.observe(Unit.nanosToSeconds(now - step.begunNanos));
      committed.add(step);
    }
    if (!effects.entries().isEmpty() && uncommitted.size() < STEPS_MAX) {
      uncommitted.add(new Step(effects.entries().getLast().index(), arrivedNanos.orElse(now), now));
      arrivedNanos = OptionalLong.empty();
    }
  }

  /// Any thread: how long the entries of each step took until a quorum had them.
  public Histogram commitTimes() {
    return commitTimes;
  }

  /// The effects of the step are on disk, and everything up to `appliedIndex` is applied.
  public void onPersisted(Effects effects, long appliedIndex) {
    if (effects.entries().isEmpty() && committed.isEmpty()) {
      return;
    }
    long now = nanoTime.getAsLong();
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
                "slow write: {}: queue {}, disk {}, quorum {}{}, apply {}; log index {}{}",
                Durations.format(now - step.arrivedNanos),
                Durations.format(step.begunNanos - step.arrivedNanos),
                Durations.format(step.syncedNanos - step.begunNanos),
                Durations.format(step.committedNanos - step.syncedNanos),
                step.missing.isEmpty() ? "" : " (waited for servers " + step.missing + ")",
                Durations.format(now - step.committedNanos),
                step.lastIndex,
                more));
  }

  /// Logs once that clients wait without a primary, however many do.
  private void onOutage(long now) {
    if (outageNanos.isEmpty()) {
      outageNanos = OptionalLong.of(now);
      log.warn(OUTAGE);
    }
  }

  private void onPrimary(long now) {
    if (outageNanos.isPresent()) {
      log.info("over after {}: {}", Durations.format(now - outageNanos.getAsLong()), OUTAGE);
      outageNanos = OptionalLong.empty();
    }
  }

  /// Periodic work.
  ///
  /// @param oldestNanos when the oldest unanswered write of this server's clients arrived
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
      // It was refused.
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
