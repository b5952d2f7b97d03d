package holdfast.service.purge;

import holdfast.chat.Command;
import holdfast.node.host.Workers;
import holdfast.node.status.ClusterViews;
import holdfast.replication.log.Membership;
import holdfast.storage.Reads;
import holdfast.storage.chat.RetentionReads.Clearable;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Clears expired requests and superseded read marks. The primary proposes one small step at a
/// time, and `ClearingRules` decides what it deletes. All progress is in the replicated state.
///
/// A write that arrives during a step waits for it. Steps are therefore rare while clients write,
/// and follow each other quickly only in a quiet cluster.
public final class RequestPurge implements Workers.Work {
  private static final Logger log = LoggerFactory.getLogger(RequestPurge.class);

  /// The least number of requests per step while clients write.
  static final int BUSY_REQUESTS = 128;

  /// The step interval under light write load. It keeps steps out of the 99th percentile of write
  /// latency.
  static final Duration BUSY_INTERVAL = Duration.ofSeconds(1);

  /// The step interval under heavy write load. It keeps each batch small.
  static final Duration HEAVY_INTERVAL = Duration.ofMillis(200);

  static final int QUIET_REQUESTS = 256;
  static final Duration QUIET_INTERVAL = Duration.ofMillis(10);

  /// The cluster is quiet once nothing else has been logged for this long.
  static final Duration QUIET_AFTER = Duration.ofSeconds(5);

  /// A step that has had no effect after this long was lost.
  static final Duration STEP_TIMEOUT = Duration.ofSeconds(5);

  /// The number of passes within the age at which requests expire: one per minute of a day.
  private static final int PASSES = 1_440;

  /// How often this server's role is checked between passes.
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  private final Reads reads;
  private final ClusterViews views;
  private final long requestAgeMs;
  private final Consumer<Command> propose;

  /// The state from which the last step of this pass was proposed.
  private Optional<Clearable> proposedFrom = Optional.empty();

  /// The batch size of the last step. A size above `QUIET_REQUESTS` indicates heavy write load.
  private int proposedRequests;

  // Cluster times.
  private long proposedMs;
  private long busyUntilMs;
  private long nextPassMs;

  /// @param requestAgeMs see `ChatLimits`
  /// @param propose proposes an internal command
  public RequestPurge(
      Reads reads, ClusterViews views, long requestAgeMs, Consumer<Command> propose) {
    this.reads = reads;
    this.views = views;
    this.requestAgeMs = requestAgeMs;
    this.propose = propose;
  }

  @Override
  public long step() {
    long now = views.time();
    if (!mayClear() || now < nextPassMs) {
      proposedFrom = Optional.empty();
      return POLL_INTERVAL.toNanos();
    }
    try {
      Optional<Clearable> due = reads.run(view -> view.retention().clearable(now, requestAgeMs));
      if (due.isPresent()) {
        proposeUnlessInFlight(due.get(), now);
        return interval(now).toNanos();
      }
    } catch (RuntimeException e) {
      if (Thread.currentThread().isInterrupted()) {
        return DONE;
      }
      log.warn("cannot clear expired requests and read marks; will retry", e);
    }
    nextPassMs = now + requestAgeMs / PASSES;
    return POLL_INTERVAL.toNanos();
  }

  private Duration interval(long now) {
    if (now >= busyUntilMs) {
      return QUIET_INTERVAL;
    }
    return proposedRequests > QUIET_REQUESTS ? HEAVY_INTERVAL : BUSY_INTERVAL;
  }

  /// Returns whether this is the primary, and every member has a vote. The `DedupFreeze` alone
  /// would not do: it ends at a size limit, although a member may still be excluded.
  private boolean mayClear() {
    Membership members = views.current().membership();
    return views.current().isPrimary()
        && views.mayLog(Command.VERSION_1_6)
        && members.voters().size() == members.members().size();
  }

  private void proposeUnlessInFlight(Clearable due, long now) {
    boolean isInFlight = proposedFrom.filter(last -> last.after() == due.after()).isPresent();
    if (isInFlight && now - proposedMs < STEP_TIMEOUT.toMillis()) {
      return;
    }
    long others = proposedFrom.map(last -> due.appliedIndex() - last.appliedIndex() - 1).orElse(0L);
    if (others > 0) {
      busyUntilMs = now + QUIET_AFTER.toMillis();
    }
    // Under heavy load, clear twice as fast as clients write.
    proposedRequests =
        now < busyUntilMs
            ? Math.clamp(2 * others, BUSY_REQUESTS, Command.Clear.REQUESTS_MAX)
            : QUIET_REQUESTS;
    propose.accept(new Command.Clear(0, proposedRequests));
    proposedFrom = Optional.of(due);
    proposedMs = now;
  }

  @Override
  public void close() {}
}
