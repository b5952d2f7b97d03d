package holdfast.service.purge;

import holdfast.chat.Command;
import holdfast.chat.model.ConversationId;
import holdfast.node.host.Workers;
import holdfast.node.status.ClusterViews;
import holdfast.storage.Reads;
import holdfast.storage.chat.ConversationReads.Ended;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Deletes messages that no user can read any more. A message is deleted a day after its room was
/// closed or, for a direct message, a day after both accounts were deleted. The primary proposes
/// the deletions in batches. The state machine checks each batch when it is applied
/// (`MessageRules.purge`), and SQLite reuses the space.
public final class MessagePurge implements Workers.Work {
  private static final Logger log = LoggerFactory.getLogger(MessagePurge.class);

  /// Number of messages per command. It is small because other writes wait for the command, and a
  /// slow disk takes several milliseconds per message.
  static final int BATCH_MESSAGES = 20;

  /// Maximum number of closed rooms and deleted accounts that one database read returns.
  private static final int ENDED_PER_READ = 100;

  private static final long BATCH_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /// How many times the primary searches for messages to purge in each retention period. For a
  /// period of one day, that is once every ten minutes.
  private static final int CHECKS = 144;

  /// Maximum number of times that the same batch is proposed before it is postponed to the next
  /// check. The limit is needed because a proposal may have no effect. For example, the state
  /// machine ignores purges while a former voter could still rejoin the cluster with writes that
  /// refer to the purged messages.
  private static final int PROPOSALS_MAX = 10;

  private final Reads reads;
  private final ClusterViews views;
  private final long retentionMs;
  private final Consumer<Command> propose;
  private final Deque<ConversationId> conversations = new ArrayDeque<>();

  /// How far the search for messages to purge has progressed: the last closed room or deleted
  /// account whose conversations have been queued for purging.
  private Ended last = Ended.NONE;

  private List<Long> batch = List.of();
  private int proposals;

  /// @param retentionMs how long a message is kept after it has become unreadable
  /// @param propose proposes an internal command
  public MessagePurge(
      Reads reads, ClusterViews views, long retentionMs, Consumer<Command> propose) {
    this.reads = reads;
    this.views = views;
    this.retentionMs = retentionMs;
    this.propose = propose;
  }

  @Override
  public long step() {
    try {
      return views.current().isPrimary() && purge() ? BATCH_INTERVAL_NANOS : checkNanos();
    } catch (RuntimeException e) {
      if (Thread.currentThread().isInterrupted()) {
        return DONE;
      }
      log.warn("cannot purge the messages of closed rooms and deleted accounts; will retry", e);
      return checkNanos();
    }
  }

  private long checkNanos() {
    return TimeUnit.MILLISECONDS.toNanos(retentionMs) / CHECKS;
  }

  /// Proposes the next batch, or looks for more conversations. Returns false if there is nothing to
  /// do for now.
  private boolean purge() {
    if (conversations.isEmpty() && !findMore()) {
      return false;
    }
    while (!conversations.isEmpty()) {
      List<Long> next =
          reads.run(view -> view.conversations().oldest(conversations.element(), BATCH_MESSAGES));
      if (!next.isEmpty()) {
        return propose(next);
      }
      conversations.remove();
    }
    return true;
  }

  private boolean propose(List<Long> next) {
    proposals = next.equals(batch) ? proposals + 1 : 1;
    batch = next;
    if (proposals > PROPOSALS_MAX) {
      proposals = 0;
      return false;
    }
    propose.accept(new Command.Purge(0, conversations.element(), batch));
    return true;
  }

  private boolean findMore() {
    List<Ended> found =
        reads.run(
            view -> view.conversations().ended(last, views.time() - retentionMs, ENDED_PER_READ));
    found.forEach(ended -> conversations.addAll(ended.conversations()));
    if (!found.isEmpty()) {
      last = found.getLast();
    }
    return !found.isEmpty();
  }

  @Override
  public void close() {}
}
