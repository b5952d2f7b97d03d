package holdfast.simulation;

import holdfast.replication.log.ServerId;
import holdfast.util.Backoff;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/// The time bounds of `Simulation`. A correct cluster loses time by chance in two ways: a vote
/// splits, or a snapshot has to be sent again. A bound grows only when one of these is observed,
/// and only up to a fixed cap. So a stall fails at the basic bound, and a livelock at the cap.
final class TimeBounds {
  /// The time without a commit after a primary is paused, if no vote splits: the maximum election
  /// timeout of 1.2 s, and the election. The typical time is half of that.
  private static final long FAILOVER_US = 2 * Scheduler.SECOND;

  /// The cost of a split vote. A candidate that cannot tell that it has lost waits for another
  /// election timeout. The pre-vote and the vote then take a round trip and two fsyncs each.
  private static final long SPLIT_VOTE_US = 1_500 * Scheduler.MS;

  /// Maximum number of split votes that extend the deadline of one failover.
  ///
  /// A vote splits if two timers expire within a one-way trip and an fsync. That is at most 60 ms
  /// in either direction, or a window of 150 ms in whole ticks. The first timeouts are spread over
  /// 600 ms. Those of the retries are spread over at least 150, 300 and 600 ms, and then 1,200 ms
  /// (`ElectionTimer`). So successive votes split with a probability of at most about 1/4, 1, 1/2,
  /// 1/4, and then 1/8 each. Eight in a row have a probability of 1 in 131,000. Three seeds in 40
  /// pause five primaries, so chance exceeds the cap in 1 seed in 350,000.
  ///
  /// That is pessimistic. Of 7,760 measured failovers, with distant servers overrepresented, 342
  /// had one split vote, 9 had two, and 2 had three. Those without one took at most 1.51 s.
  private static final int SPLIT_VOTES_MAX = 7;

  /// The time in which a healed cluster must serve or converge, if no snapshot is repeated.
  private static final long PROGRESS_US = 20 * Scheduler.SECOND;

  /// The time from the start of a snapshot to the next one for the same member. It is a copy of
  /// `SnapshotBackoff.DELAY`, so that a longer back-off in the product fails.
  private static final Backoff SNAPSHOT_BACKOFF =
      new Backoff(Duration.ofSeconds(10), Duration.ofMinutes(10));

  /// The time to send and install a snapshot, once its back-off has expired.
  private static final long SNAPSHOT_US = 10 * Scheduler.SECOND;

  /// Maximum number of snapshot retries whose back-off extends a deadline.
  ///
  /// A snapshot transfer is retried if a fault interrupts it. It is also retried if log compaction
  /// passes the snapshot's last index. Transfers start at least 0, 10, 30 and 70 s after the first.
  /// Only a fifth transfer exceeds the cap. It requires write load after 70 s. The load normally
  /// stops within 40 s: 10 s of faults, and one timeout without a quorum. The third transfer missed
  /// the basic bound in 1 of 6,300 seeds. Assume that each later transfer fails with a probability
  /// of 1/10. Chance then exceeds the cap in 1 seed in 630,000.
  private static final int SNAPSHOT_RETRIES_MAX = 3;

  /// The cap of `awaitProgress`: the basic bound, and the back-offs of all retries.
  private static final long PROGRESS_US_MAX =
      PROGRESS_US
          + IntStream.rangeClosed(1, SNAPSHOT_RETRIES_MAX).mapToLong(TimeBounds::backoffUs).sum();

  /// A member, in the term of the primary that sends it snapshots. A new term resets the back-off.
  private record Receiver(long term, ServerId id) {}

  private final Scheduler scheduler;
  private final Map<Long, Set<ServerId>> candidates = new HashMap<>();

  /// The number of terms with more than one candidate.
  private int splitVotes;

  /// The attempts per receiver. The primary's count is never higher, but may be lower: it also
  /// starts again when the member catches up.
  private final Map<Receiver, Integer> snapshotAttempts = new HashMap<>();

  /// The time by which a retry of each snapshot so far would be installed.
  private long snapshotsDueUs;

  TimeBounds(Scheduler scheduler) {
    this.scheduler = scheduler;
  }

  /// Records that `candidate` has requested a vote, not a pre-vote.
  void onVoteRequested(long term, ServerId candidate) {
    Set<ServerId> rivals = candidates.computeIfAbsent(term, _ -> new HashSet<>());
    if (rivals.add(candidate) && rivals.size() == 2) {
      splitVotes++;
    }
  }

  /// Records that the primary of `term` has started a snapshot transfer.
  void onSnapshotStarted(long term, ServerId to) {
    int attempts = snapshotAttempts.merge(new Receiver(term, to), 1, Integer::sum);
    long retryUs = scheduler.now() + backoffUs(Math.min(attempts, SNAPSHOT_RETRIES_MAX));
    snapshotsDueUs = Math.max(snapshotsDueUs, retryUs + SNAPSHOT_US);
  }

  private static long backoffUs(int attempts) {
    return TimeUnit.MICROSECONDS.convert(SNAPSHOT_BACKOFF.after(attempts));
  }

  /// Runs until `done` is true. Returns false if that takes longer than a failover may.
  boolean awaitFailover(BooleanSupplier done) {
    long start = scheduler.now();
    int before = splitVotes;
    return await(
        done,
        () -> start + FAILOVER_US + Math.min(splitVotes - before, SPLIT_VOTES_MAX) * SPLIT_VOTE_US);
  }

  /// Runs until `done` is true. Returns false if that takes longer than a healed cluster may.
  boolean awaitProgress(BooleanSupplier done) {
    long start = scheduler.now();
    return await(
        done, () -> Math.clamp(snapshotsDueUs, start + PROGRESS_US, start + PROGRESS_US_MAX));
  }

  private boolean await(BooleanSupplier done, LongSupplier deadline) {
    while (scheduler.now() < deadline.getAsLong()) {
      if (scheduler.runUntil(done, deadline.getAsLong())) {
        return true;
      }
    }
    return false;
  }
}
