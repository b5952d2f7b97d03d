package holdfast.replication;

import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.ServerId;
import java.util.List;
import java.util.Optional;

/// The work that one step gives to the server. One thread carries it out in the order of the
/// components: send `sendBeforeSync`, make `hardState` and `entries` durable with one sync, send
/// `sendAfterSync`, then deliver the answers and apply commands up to `commitIndex`.
///
/// `sendBeforeSync` holds only a primary's REPLICATE, COMMIT, HEARTBEAT and TAKE_OVER, which claim
/// nothing about its own disk. It is empty if the step changes the hard state.
///
/// @param entries entries to append in order. If the log on disk reaches the first one's index, it
///   is truncated there first.
/// @param commitIndex the highest final index; never falls
/// @param foundingWanted this server was elected with an empty log: hand in `Event.Founded`
public record Effects(
    List<Effects.Envelope> sendBeforeSync,
    Optional<HardState> hardState,
    List<LogEntry> entries,
    List<Effects.Envelope> sendAfterSync,
    long commitIndex,
    List<Answer> answers,
    boolean foundingWanted) {
  public Effects {
    sendBeforeSync = List.copyOf(sendBeforeSync);
    entries = List.copyOf(entries);
    sendAfterSync = List.copyOf(sendAfterSync);
    answers = List.copyOf(answers);
  }

  /// Returns whether something must be on disk before `sendAfterSync` may leave.
  public boolean mustSync() {
    return hardState.isPresent() || !entries.isEmpty();
  }

  /// A message with its receiver.
  public record Envelope(ServerId to, PeerMessage message) {}
}
