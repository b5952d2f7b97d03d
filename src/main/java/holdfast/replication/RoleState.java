package holdfast.replication;

import holdfast.replication.PeerMessage.VoteDenial;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.Quorum;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/// A replica's role, together with the state that exists only in that role.
sealed interface RoleState
    permits RoleState.Backup, RoleState.PreCandidate, RoleState.Candidate, Primary {
  /// The state of a backup, which follows the primary of its term once that primary is known.
  ///
  /// @param aliveUntil the tick until which the primary is considered alive, or 0 if no primary was
  ///   seen in this term
  record Backup(Optional<ServerId> primary, long aliveUntil) implements RoleState {
    static final Backup WITHOUT_PRIMARY = new Backup(Optional.empty(), 0);
  }

  /// The state of a pre-candidate, which asks the voters whether it could win an election in the
  /// next term, without entering that term (thesis §9.6).
  ///
  /// @param before the server's previous state as a backup, which is restored if its primary turns
  ///   out to be alive
  record PreCandidate(Votes votes, Backup before) implements RoleState {}

  /// The state of a candidate, which has voted for itself and requests votes in its term.
  record Candidate(Votes votes) implements RoleState {}

  /// The responses to one round of vote or pre-vote requests. If a voter first denies its vote and
  /// then grants it, the grant counts, because the denial may have been a late response to the
  /// previous round.
  final class Votes {
    enum Outcome {
      WON,
      /// A quorum is no longer possible.
      LOST,
      OPEN
    }

    /// The response of each voter. An empty value is a granted vote.
    private final TreeMap<ServerId, Optional<VoteDenial>> responses = new TreeMap<>();

    void granted(ServerId voter) {
      responses.put(voter, Optional.empty());
    }

    /// Records the support of a voter that was rolled back; see `VoteDenial.ROLLED_BACK`.
    void grantedIfUnanimous(ServerId voter) {
      responses.put(voter, Optional.of(VoteDenial.ROLLED_BACK));
    }

    void denied(ServerId voter, VoteDenial denial) {
      responses.putIfAbsent(voter, Optional.of(denial));
    }

    /// Returns the outcome of the election so far. Only voters in `membership`, which is the
    /// *candidate's* membership, are counted; the voters' own memberships may differ. No response
    /// is expected from the servers in `dead`.
    Outcome outcome(Membership membership, Set<ServerId> dead) {
      if (wins(membership, _ -> false)) {
        return Outcome.WON;
      }
      boolean possible =
          wins(membership, voter -> !responses.containsKey(voter) && !dead.contains(voter));
      return possible ? Outcome.OPEN : Outcome.LOST;
    }

    /// Returns whether the candidate wins if the voters in `expected` also grant their votes.
    private boolean wins(Membership membership, Predicate<ServerId> expected) {
      Predicate<ServerId> grants = expected.or(this::hasGranted);
      return Quorum.reached(membership, grants)
          || Quorum.unanimous(membership, grants.or(this::isRolledBack));
    }

    /// Returns whether a voter denied its vote because of the candidate's log or its own. In that
    /// case, retrying the election early would not help.
    boolean deniedForLog() {
      return deniedFor(VoteDenial.LOG_BEHIND)
          || deniedFor(VoteDenial.NOT_FOUNDED)
          || deniedFor(VoteDenial.ROLLED_BACK);
    }

    /// Returns whether any voter denied its vote for this reason.
    boolean deniedFor(VoteDenial reason) {
      return responses.containsValue(Optional.of(reason));
    }

    private boolean hasGranted(ServerId voter) {
      return responses.containsKey(voter) && responses.get(voter).isEmpty();
    }

    private boolean isRolledBack(ServerId voter) {
      return Optional.of(VoteDenial.ROLLED_BACK).equals(responses.get(voter));
    }
  }
}
