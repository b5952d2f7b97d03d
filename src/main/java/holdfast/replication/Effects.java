package holdfast.replication;

import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.ServerId;
import java.util.List;
import java.util.Optional;

/// The work that the server must do after one step. A single thread does it in this order: send
/// `sendBeforeSync`, make `hardState` and `entries` durable with one fsync, send `sendAfterSync`,
/// then deliver the responses and apply commands up to `commitIndex`.
///
/// `sendBeforeSync` holds only a primary's REPLICATE, COMMIT, HEARTBEAT and TAKE_OVER. These
/// messages need not wait for the fsync, because they promise nothing about the sender's disk. The
/// list is empty if the step changes the hard state.
///
/// @param entries the entries to append, in order. If the log on disk already contains the first
///   entry's index, it must be truncated there first.
/// @param commitIndex the highest committed index; never decreases
/// @param bootstrapNeeded whether this server was elected with an empty log, and needs
///   `Event.BootstrapProposed`
public record Effects(
    List<Effects.Envelope> sendBeforeSync,
    Optional<HardState> hardState,
    List<LogEntry> entries,
    List<Effects.Envelope> sendAfterSync,
    long commitIndex,
    List<ReplicaResponse> responses,
    boolean bootstrapNeeded) {
  public Effects {
    sendBeforeSync = List.copyOf(sendBeforeSync);
    entries = List.copyOf(entries);
    sendAfterSync = List.copyOf(sendAfterSync);
    responses = List.copyOf(responses);
  }

  /// A message with its receiver.
  public record Envelope(ServerId to, PeerMessage message) {}
}
