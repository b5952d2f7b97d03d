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

/// Deletes messages that nobody can read any more: those of rooms that were closed, and between
/// accounts that were deleted, a day ago. The primary proposes it in slices. The rules check each
/// one when it is applied (`MessageRules.purge`), and SQLite uses the space again.
public final class MessagePurge implements Workers.Work {
  private static final Logger log = LoggerFactory.getLogger(MessagePurge.class);

  /// Messages in one command. Other writes wait for it, on a slow disk some milliseconds for each.
  static final int SLICE = 20;

  /// Closed rooms and deleted accounts in one read.
  private static final int ENDED = 100;

  private static final long SLICE_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /// Checks in the time for which messages are kept: every ten minutes for a day.
  private static final int CHECKS = 144;

  /// A slice that is still there after as many proposals waits for the next check. A member may be
  /// outside, for example.
  private static final int PROPOSALS_MAX = 10;

  private final Reads reads;
  private final ClusterViews views;
  private final long unreadMs;
  private final Consumer<Command> propose;
  private final Deque<ConversationId> conversations = new ArrayDeque<>();

  /// All up to here have been dealt with.
  private Ended last = Ended.NONE;

  private List<Long> slice = List.of();
  private int proposals;

  /// @param unreadMs how long nobody could read a message before it is deleted
  /// @param propose submits a command of this server itself
  public MessagePurge(Reads reads, ClusterViews views, long unreadMs, Consumer<Command> propose) {
    this.reads = reads;
    this.views = views;
    this.unreadMs = unreadMs;
    this.propose = propose;
  }

  @Override
  public long step() {
    try {
      return views.current().isPrimary() && purge() ? SLICE_PAUSE_NANOS : checkNanos();
    } catch (RuntimeException e) {
      if (Thread.currentThread().isInterrupted()) {
        return OVER;
      }
      log.warn("messages that nobody can read were not deleted; the next attempt follows", e);
      return checkNanos();
    }
  }

  private long checkNanos() {
    return TimeUnit.MILLISECONDS.toNanos(unreadMs) / CHECKS;
  }

  /// Proposes the next slice, or looks for more. Returns false if there is nothing to do for now.
  private boolean purge() {
    if (conversations.isEmpty() && !findMore()) {
      return false;
    }
    while (!conversations.isEmpty()) {
      List<Long> next = reads.oldest(conversations.element(), SLICE);
      if (!next.isEmpty()) {
        return propose(next);
      }
      conversations.remove();
    }
    return true;
  }

  private boolean propose(List<Long> next) {
    proposals = next.equals(slice) ? proposals + 1 : 1;
    slice = next;
    if (proposals > PROPOSALS_MAX) {
      proposals = 0;
      return false;
    }
    propose.accept(new Command.Purge(0, conversations.element(), slice));
    return true;
  }

  private boolean findMore() {
    List<Ended> found = reads.ended(last, views.time() - unreadMs, ENDED);
    found.forEach(ended -> conversations.addAll(ended.conversations()));
    if (!found.isEmpty()) {
      last = found.getLast();
    }
    return !found.isEmpty();
  }

  @Override
  public void close() {}
}
