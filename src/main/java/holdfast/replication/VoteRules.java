package holdfast.replication;

import holdfast.replication.PeerMessage.VoteDenial;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.ServerId;
import java.util.Optional;

/// Decides whether to grant a vote. Has no side effects.
///
/// @param livePrimary the primary that this server considers alive, if any
/// @param aliveUnknown whether an unknown primary must be assumed to be alive, because this server
///   has just started
record VoteRules(
    HardState hardState, LogPosition last, Optional<ServerId> livePrimary, boolean aliveUnknown) {
  /// Returns why this server denies its vote, or empty to grant it. The candidate need not be in
  /// this server's membership, which may be outdated. That is safe, because the candidate counts
  /// the votes according to its own membership.
  Optional<VoteDenial> denialOf(ServerId candidate, PeerMessage.RequestVote request) {
    if (request.term() < hardState.term()) {
      return Optional.of(VoteDenial.STALE_TERM);
    }
    // Deny the vote while a primary is alive, with two exceptions. The first is that the candidate
    // is that primary, which has then evidently stepped down. The second is a take-over, in which
    // the primary itself requested the election (thesis §3.10, §4.2.3).
    boolean otherAlive = livePrimary.isPresent() && !livePrimary.get().equals(candidate);
    if ((otherAlive || aliveUnknown) && !request.takeOver()) {
      return Optional.of(VoteDenial.PRIMARY_ALIVE);
    }
    if (request.last().index() == 0 && last.index() > 0) {
      return Optional.of(VoteDenial.NOT_FOUNDED);
    }
    boolean votedForAnother =
        hardState.vote().isPresent() && !hardState.vote().get().equals(candidate);
    if (request.term() == hardState.term() && votedForAnother) {
      return Optional.of(VoteDenial.ALREADY_VOTED);
    }
    return request.last().compareTo(last) < 0
        ? Optional.of(VoteDenial.LOG_BEHIND)
        : Optional.empty();
  }
}
