package holdfast.replication;

import holdfast.replication.PeerMessage.VoteDenial;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.ReplicatedLog;
import holdfast.replication.log.RollbackState;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.Timeline;
import java.util.Optional;
import java.util.TreeMap;

/// Detects that this server was rolled back to an older copy of itself, and restricts its votes
/// until it has caught up (DESIGN, rule 25).
///
/// A peer's report is only a lower bound: this server may also have forgotten later entries, terms
/// and votes. It therefore skips more terms than it can have forgotten. It then cannot vote twice
/// in a term, or follow a primary that still counts on its lost entries. Any entry of a later term
/// comes from a primary that was elected since, and so proves that this log is complete again.
final class RollbackGuard {
  /// The most elections that are assumed to have happened since a peer last saw this server's log.
  static final int TERMS_SKIPPED = 100_000;

  private final ReplicatedLog log;
  private RollbackState state = RollbackState.NONE;

  /// For each peer that has reported forgotten entries, the index up to which it still has them. A
  /// shorter log is not the newest, even if all voters agree: that peer may be a learner, or a
  /// voter that the rolled-back servers have forgotten.
  private final TreeMap<ServerId, Long> indexesAtPeers = new TreeMap<>();

  RollbackGuard(ReplicatedLog log) {
    this.log = log;
  }

  RollbackState state() {
    return state;
  }

  boolean isPending() {
    return state.isPending();
  }

  /// Continues from the state that was saved before a restart.
  void resume(RollbackState saved) {
    state = saved;
    endIfCaughtUp();
  }

  /// Compares a peer's report with the log.
  ///
  /// @param term this server's current term
  void onReport(Event.LogSeen report, long term) {
    LogPosition seen = report.position();
    // A move to a higher timeline may shorten the log. But no server returns to a lower timeline.
    boolean isForgotten = Timeline.of(seen.term()).compareTo(Timeline.of(term)) >= 0 && lacks(seen);
    if (isForgotten && seen.term() > state.term()) {
      state =
          new RollbackState(Timeline.termAfter(Math.max(term, seen.term()), TERMS_SKIPPED), true);
    }
    if (isForgotten && isPending()) {
      indexesAtPeers.put(report.peer(), Math.min(seen.index(), report.peerLastIndex()));
    } else {
      indexesAtPeers.remove(report.peer());
    }
  }

  /// A log that ends in a later term normally has the entry, or has lost it to a newer primary. But
  /// an only voter elects itself, and may have done so before it met the peer.
  private boolean lacks(LogPosition seen) {
    return seen.compareTo(log.lastPossible()) > 0
        || (log.memberships().latest().voters().size() == 1
            && !log.mayHaveLostEntries()
            && !log.matches(seen));
  }

  /// Returns whether this server may have used `term` before it was rolled back. Terms of another
  /// timeline are skipped only once the server has moved to it.
  boolean mustSkip(long term) {
    return state.term() > 0
        && term <= state.term()
        && Timeline.of(term).equals(Timeline.of(state.term()));
  }

  /// Returns this server's response to a candidate for which it would otherwise vote, or empty to
  /// grant the vote. The candidate may be this server.
  ///
  /// @param term this server's current term
  Optional<VoteDenial> denialOf(LogPosition candidateLast, long term) {
    if (!isPending()) {
      return Optional.empty();
    }
    boolean mayBeNewest =
        term > state.term()
            && indexesAtPeers.values().stream().allMatch(index -> index <= candidateLast.index());
    return Optional.of(mayBeNewest ? VoteDenial.ROLLED_BACK : VoteDenial.LOG_BEHIND);
  }

  void endIfCaughtUp() {
    if (isPending() && log.last().term() > state.term()) {
      end(state.term());
    }
  }

  /// Ends the restriction, and ignores later reports of the same loss. That includes the loss of a
  /// corrupt record, so call this before `ReplicatedLog.acceptLoss`.
  void acceptLoss() {
    end(Math.max(state.term(), log.mayHaveLostEntries() ? log.lastPossible().term() : 0));
  }

  private void end(long term) {
    state = new RollbackState(term, false);
    indexesAtPeers.clear();
  }
}
