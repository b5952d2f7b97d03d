package holdfast.replication;

import holdfast.replication.Effects.Envelope;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.ServerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Collects the messages and responses of the current step.
final class Outbox {
  private final List<Envelope> beforeSync = new ArrayList<>();
  private final List<Envelope> afterSync = new ArrayList<>();
  private final List<ReplicaResponse> responses = new ArrayList<>();

  /// Queues a message that may be sent before the fsync. Use this only for a primary's REPLICATE,
  /// COMMIT, HEARTBEAT and TAKE_OVER, which promise nothing about the sender's disk (thesis
  /// §10.2.1).
  void sendBeforeSync(ServerId to, PeerMessage message) {
    beforeSync.add(new Envelope(to, message));
  }

  void sendAfterSync(ServerId to, PeerMessage message) {
    afterSync.add(new Envelope(to, message));
  }

  void respond(ReplicaResponse response) {
    responses.add(response);
  }

  /// Returns the effects of this step, and clears the outbox. If the hard state has changed, all
  /// messages wait for the fsync, even those queued with `sendBeforeSync`. Without that wait, a
  /// message could carry a term that this server then forgets in a crash.
  Effects drain(
      Optional<HardState> changed,
      List<LogEntry> entries,
      long commitIndex,
      boolean bootstrapNeeded) {
    if (changed.isPresent()) {
      afterSync.addAll(0, beforeSync);
      beforeSync.clear();
    }
    Effects effects =
        new Effects(
            beforeSync, changed, entries, afterSync, commitIndex, responses, bootstrapNeeded);
    beforeSync.clear();
    afterSync.clear();
    responses.clear();
    return effects;
  }
}
