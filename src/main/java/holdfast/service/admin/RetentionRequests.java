package holdfast.service.admin;

import holdfast.api.OkPayload;
import holdfast.api.UserAdmin;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Retention;
import holdfast.node.ReadConsistency;
import holdfast.node.status.ClusterViews;
import holdfast.storage.Reads;
import java.util.List;
import java.util.Optional;

/// Tells operators how long messages are kept, and what another age would delete. Thread-safe;
/// blocks the calling virtual thread.
final class RetentionRequests {
  private final ReadConsistency consistency;
  private final Reads reads;
  private final ClusterViews views;

  RetentionRequests(ReadConsistency consistency, Reads reads, ClusterViews views) {
    this.consistency = consistency;
    this.reads = reads;
    this.views = views;
  }

  /// Returns the setting and a preview. The read is linearizable.
  OkPayload preview(UserAdmin.Retention request)
      throws RequestRejectedException, InterruptedException {
    consistency.confirm(ReadConsistency.CATCH_UP_TIMEOUT);
    Retention retention = Retention.ofPreference(reads.preference(0, Retention.PREFERENCE));
    Optional<Long> before =
        new Retention(request.days().orElse(retention.days()) * ChatLimits.DAY_MS, Optional.empty())
            .sentBefore(views.time());
    return new OkPayload.Retention(
        retention.days(),
        retention.pause().map(Retention.Pause::text),
        before,
        before.map(this::count).orElse(0L));
  }

  /// Counts the messages that were sent before `time`, including those that must wait for an import
  /// or for the deduplication table.
  private long count(long time) {
    Retention.Cutoff cutoff = new Retention.Cutoff(time, Long.MAX_VALUE);
    long count = 0;
    for (List<ConversationId> page = after(Optional.empty());
        !page.isEmpty();
        page = after(Optional.of(page.getLast()))) {
      List<ConversationId> some = page;
      count +=
          reads.run(
              view -> some.stream().mapToLong(one -> view.retention().count(one, cutoff)).sum());
    }
    return count;
  }

  private List<ConversationId> after(Optional<ConversationId> last) {
    return reads.run(view -> view.retention().conversations(last));
  }
}
