package holdfast.replication;

import holdfast.replication.PeerMessage.VoteDenial;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.Quorum;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/// A replica's role with the state that belongs to it and ends with it.
sealed interface RoleState
    permits RoleState.Backup, RoleState.PreCandidate, RoleState.Candidate, Primary {
  /// Follows the primary of its term, if it knows one.
  ///
  /// @param heardUntil the primary counts as alive before this tick; 0 if none was heard in this
  ///   term
  record Backup(Optional<ServerId> primary, long heardUntil) implements RoleState {
    static final Backup WITHOUT_PRIMARY = new Backup(Optional.empty(), 0);
  }

  /// Asks whether it could win an election in the next term, without entering that term (thesis
  /// §9.6).
  ///
  /// @param before the previous state, which is restored if the voters refuse
  record PreCandidate(Votes votes, Backup before) implements RoleState {}

  /// Asks for votes in its term; has voted for itself.
  record Candidate(Votes votes) implements RoleState {}

  /// The answers to one round of vote or pre-vote requests. A grant replaces an earlier refusal by
  /// the same voter, which may be a late answer to the previous round.
  final class Votes {
    enum Outcome {
      WON,
      /// Too few voters can still grant their vote for a quorum.
      LOST,
      OPEN
    }

    /// By voter; an empty value is a granted vote.
    private final TreeMap<ServerId, Optional<VoteDenial>> answers = new TreeMap<>();

    void granted(ServerId voter) {
      answers.put(voter, Optional.empty());
    }

    void denied(ServerId voter, VoteDenial denial) {
      answers.putIfAbsent(voter, Optional.of(denial));
    }

    /// Counts the votes by the *candidate's* membership, because voters answer unknown candidates,
    /// too. No answer is expected from the `dead`.
    Outcome outcome(Membership membership, Set<ServerId> dead) {
      if (Quorum.reached(membership, this::hasGranted)) {
        return Outcome.WON;
      }
      boolean possible =
          Quorum.reached(
              membership,
              voter -> hasGranted(voter) || (!answers.containsKey(voter) && !dead.contains(voter)));
      return possible ? Outcome.OPEN : Outcome.LOST;
    }

    /// Returns whether a voter refused because of the candidate's log. Asking again soon would not
    /// help.
    boolean refusedForTheLog() {
      return refusedFor(VoteDenial.LOG_BEHIND) || refusedFor(VoteDenial.NOT_FOUNDED);
    }

    /// Returns whether a voter refused for this reason.
    boolean refusedFor(VoteDenial reason) {
      return answers.containsValue(Optional.of(reason));
    }

    private boolean hasGranted(ServerId voter) {
      return answers.containsKey(voter) && answers.get(voter).isEmpty();
    }
  }
}
