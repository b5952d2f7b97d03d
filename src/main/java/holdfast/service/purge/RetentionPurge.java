package holdfast.service.purge;

import holdfast.chat.Command;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Retention;
import holdfast.chat.model.Retention.Cutoff;
import holdfast.node.host.Workers;
import holdfast.node.status.ClusterViews;
import holdfast.storage.Reads;
import holdfast.storage.chat.RetentionReads;
import holdfast.storage.chat.RetentionReads.Due;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Deletes the messages that are older than the [Retention] allows. The primary proposes them in
/// small batches, one at a time, and `RetentionRules` checks them again. No progress is kept
/// outside the replicated state, so a new primary simply starts a pass of its own.
public final class RetentionPurge implements Workers.Work {
  private static final Logger log = LoggerFactory.getLogger(RetentionPurge.class);

  /// The number of messages per command. It is small because other writes wait for the command.
  static final int BATCH_MESSAGES = 32;

  private static final Duration BATCH_INTERVAL = Duration.ofMillis(20);

  /// A batch that has had no effect after this many intervals was lost or rejected.
  private static final int WAITS_MAX = 250;

  /// Counts from the start of a pass, because a pass deletes only what was due then.
  private static final Duration PASS_INTERVAL = Duration.ofHours(1);

  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(30);

  /// How often the setting and this server's role are checked between passes.
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  private final Reads reads;
  private final ClusterViews views;
  private final long requestAgeMs;
  private final Consumer<Command> propose;

  /// The setting that this server enforces: `OFF` unless it is the primary.
  private Retention enforced = Retention.OFF;

  private Optional<Pass> pass = Optional.empty();

  /// The cluster time at which the next pass starts.
  private long nextPassMs;

  /// @param requestAgeMs see `ChatLimits`
  /// @param propose proposes an internal command
  public RetentionPurge(
      Reads reads, ClusterViews views, long requestAgeMs, Consumer<Command> propose) {
    this.reads = reads;
    this.views = views;
    this.requestAgeMs = requestAgeMs;
    this.propose = propose;
  }

  @Override
  public long step() {
    Retention retention = views.current().isPrimary() ? views.retention() : Retention.OFF;
    if (!retention.equals(enforced)) {
      enforced = retention;
      pass = Optional.empty();
      nextPassMs = 0;
    }
    try {
      if (pass.isEmpty() && enforced.isActive() && views.time() >= nextPassMs) {
        startPass();
      }
      pass.ifPresent(Pass::step);
    } catch (RuntimeException e) {
      if (Thread.currentThread().isInterrupted()) {
        return DONE;
      }
      log.warn("cannot delete the messages that are older than the retention; will retry", e);
      retryLater();
    }
    return (pass.isPresent() ? BATCH_INTERVAL : POLL_INTERVAL).toNanos();
  }

  private void startPass() {
    long now = views.time();
    pass =
        reads
            .run(view -> view.retention().loggedBefore(now, requestAgeMs))
            .map(loggedBefore -> new Pass(new Cutoff(now - enforced.ageMs(), loggedBefore)));
    nextPassMs = now + (pass.isPresent() ? PASS_INTERVAL : RETRY_INTERVAL).toMillis();
  }

  private void retryLater() {
    pass = Optional.empty();
    nextPassMs = views.time() + RETRY_INTERVAL.toMillis();
  }

  @Override
  public void close() {}

  /// Finds the conversations with old messages, and then deletes those messages in log order. That
  /// is their order on disk, so each batch writes few pages and frees them completely.
  private final class Pass {
    private final Cutoff cutoff;

    /// The oldest message of each conversation that is due, and has not been proposed.
    private final Queue<Due> oldest = new PriorityQueue<>(Comparator.comparingLong(Due::id));

    private Optional<ConversationId> searchedUpTo = Optional.empty();
    private boolean isSearched;

    /// The last message of the batch in flight.
    private Optional<Due> awaited = Optional.empty();

    private int waits;

    Pass(Cutoff cutoff) {
      this.cutoff = cutoff;
    }

    void step() {
      if (!isSearched) {
        isSearched = reads.run(view -> search(view.retention()));
        return;
      }
      List<Due> batch = reads.run(view -> nextBatch(view.retention()));
      if (!batch.isEmpty()) {
        propose.accept(new Command.Expire(0, batch.stream().map(Due::id).toList()));
        awaited = Optional.of(batch.getLast());
        waits = 0;
      } else if (awaited.isEmpty()) {
        pass = Optional.empty();
      } else if (++waits > WAITS_MAX) {
        retryLater();
      }
    }

    /// Examines the next conversations. Returns true if there are none.
    private boolean search(RetentionReads rows) {
      List<ConversationId> page = rows.conversations(searchedUpTo);
      for (ConversationId conversation : page) {
        rows.oldest(conversation, cutoff).ifPresent(oldest::add);
        searchedUpTo = Optional.of(conversation);
      }
      return page.isEmpty();
    }

    /// Returns the next batch, which is empty while the previous one is in flight.
    private List<Due> nextBatch(RetentionReads rows) {
      awaited = awaited.filter(rows::exists);
      List<Due> batch = new ArrayList<>();
      while (awaited.isEmpty() && batch.size() < BATCH_MESSAGES && !oldest.isEmpty()) {
        batch.add(oldest.remove());
        rows.after(batch.getLast(), cutoff).ifPresent(oldest::add);
      }
      return batch;
    }
  }
}
