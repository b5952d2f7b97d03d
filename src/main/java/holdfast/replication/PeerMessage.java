package holdfast.replication;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JacksonInject;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import java.util.List;
import java.util.Optional;

/// The messages between replicas. `term` is the sender's current term, except in a pre-vote.
@JsonIgnoreProperties(value = "term", allowSetters = true)
public sealed interface PeerMessage {
  @JacksonInject("term")
  long term();

  /// Requests a vote (thesis §3.4).
  ///
  /// If `preVote` is set, `term` is the candidate's next term, and the receiver does not adopt it
  /// (thesis §9.6). If `takeOver` is set, the primary itself requested this election, so a voter
  /// may grant its vote even though the primary is alive (thesis §3.10).
  record RequestVote(long term, boolean preVote, boolean takeOver, LogPosition last)
      implements PeerMessage {
    @Override
    public String toString() {
      return "REQUEST_VOTE"
          + (preVote ? " pre_vote" : "")
          + (takeOver ? " take_over" : "")
          + " term=%d last=%s".formatted(term, last);
    }
  }

  /// The response to a vote request. The vote is granted if `denial` is empty. A granted pre-vote
  /// carries the requested term; all other responses carry the voter's own term.
  record VoteResponse(long term, boolean preVote, Optional<VoteDenial> denial)
      implements PeerMessage {
    public boolean granted() {
      return denial.isEmpty();
    }

    /// Returns whether the vote is granted, or counts in a unanimous election.
    public boolean supports() {
      return granted() || denial.get() == VoteDenial.ROLLED_BACK;
    }

    @Override
    public String toString() {
      return "VOTE_RESPONSE"
          + (preVote ? " pre_vote" : "")
          + " term=%d ".formatted(term)
          + denial.map(reason -> "denied " + reason).orElse("granted");
    }
  }

  /// Carries the log entries that follow `prev`. A message without entries probes for the match
  /// index (thesis §3.5).
  record Replicate(long term, LogPosition prev, List<LogEntry> entries, long commitIndex)
      implements PeerMessage {
    public Replicate {
      entries = List.copyOf(entries);
    }

    @Override
    public String toString() {
      return "REPLICATE term=%d prev=%s entries=%s commit=%d"
          .formatted(term, prev, spanOf(entries), commitIndex);
    }
  }

  /// Announces the commit index, capped at the receiver's match index. It is sent when there is no
  /// REPLICATE to carry the new commit index. It is not acknowledged: if it is lost, the next
  /// heartbeat repeats the commit index.
  record Commit(long term, long commitIndex) implements PeerMessage {
    @Override
    public String toString() {
      return "COMMIT term=%d commit=%d".formatted(term, commitIndex);
    }
  }

  /// Confirms that the sender's log matches the primary's up to `matchIndex`, and is on disk up to
  /// that index.
  record ReplicateAck(long term, long matchIndex) implements PeerMessage {
    @Override
    public String toString() {
      return "REPLICATE_ACK term=%d match=%d".formatted(term, matchIndex);
    }
  }

  /// Rejects a REPLICATE because the entry at its `prev` is missing or has another term (thesis
  /// §3.5, conflict back-off by term). If the REPLICATE's term is stale, `prevIndex` is 0 and
  /// `conflict` is `NONE`.
  ///
  /// @param prevIndex the `prev` index of the rejected REPLICATE
  /// @param conflict the conflicting term and its first index in the sender's log. If that log is
  ///   too short, the term is 0 and the index is one past its end.
  record ReplicateConflict(long term, long prevIndex, LogPosition conflict) implements PeerMessage {
    @Override
    public String toString() {
      return "REPLICATE_CONFLICT term=%d prev=%d conflict=%s".formatted(term, prevIndex, conflict);
    }
  }

  /// Shows that the primary is alive. `round` numbers the heartbeat rounds of this term.
  record Heartbeat(long term, long commitIndex, long round, ElectionTiming timing)
      implements PeerMessage {
    @Override
    public String toString() {
      return "HEARTBEAT term=%d round=%d commit=%d".formatted(term, round, commitIndex);
    }
  }

  /// Acknowledges a heartbeat.
  ///
  /// @param round the heartbeat's round, or `NO_ROUND` if its term is stale
  /// @param lastIndex the last index on the sender's disk
  /// @param lacksState see `StoredLog.hasState`
  /// @param applyStopped see `Event.ApplyStopped`; servers before release 1.2 do not report it
  record HeartbeatAck(
      long term,
      long round,
      long lastIndex,
      long appliedIndex,
      @JsonInclude(NON_DEFAULT) boolean lacksState,
      @JsonInclude(NON_DEFAULT) boolean applyStopped)
      implements PeerMessage {
    public static final long NO_ROUND = 0;

    @Override
    public String toString() {
      return "HEARTBEAT_ACK term=%d round=%d last=%d applied=%d"
          .formatted(term, round, lastIndex, appliedIndex);
    }
  }

  /// Asks the receiver to start an election immediately, for a planned hand-over (thesis §3.10).
  record TakeOver(long term) implements PeerMessage {
    @Override
    public String toString() {
      return "TAKE_OVER term=%d".formatted(term);
    }
  }

  /// Asks the primary of a higher timeline for a snapshot that includes the log, so that the sender
  /// can join that timeline. `term` is the sender's term in its current, lower timeline (DESIGN,
  /// rules 30 and 32).
  record TakeMeIn(long term) implements PeerMessage {
    @Override
    public String toString() {
      return "TAKE_ME_IN term=%d".formatted(term);
    }
  }

  /// Formats the first and the last of `entries` for a trace.
  private static String spanOf(List<LogEntry> entries) {
    return switch (entries.size()) {
      case 0 -> "none";
      case 1 -> entries.getFirst().toString();
      default -> entries.getFirst() + ".." + entries.getLast();
    };
  }

  /// Why a vote or pre-vote was denied.
  enum VoteDenial {
    /// The candidate's term is older than the voter's.
    STALE_TERM,
    /// The voter considers a primary alive, and that primary did not request this election
    /// (`RequestVote.takeOver`).
    PRIMARY_ALIVE,
    /// The voter voted for another candidate in this term.
    ALREADY_VOTED,
    /// The candidate's log lacks entries that the voter has (thesis §3.6.1).
    LOG_BEHIND,
    /// The voter belongs to a bootstrapped cluster, and the candidate's log is empty.
    NOT_FOUNDED,
    /// The voter would grant its vote, but has forgotten entries (`Replica.isRolledBack`). The vote
    /// counts only if all voters support the candidate, whose log is then the newest.
    ROLLED_BACK
  }

  /// Election timing that the primary sends with each heartbeat, so that voters do not start
  /// elections too early or at the same time.
  ///
  /// @param timeoutTicks the effective minimum election timeout, or 0 to use the configured one
  /// @param roundTripTicks the round-trip time to the farthest responsive voter
  /// @param rank the number of voters that start an election before the receiver if the primary
  ///   fails
  record ElectionTiming(int timeoutTicks, int roundTripTicks, int rank) {
    /// The timing to use before anything is measured.
    public static final ElectionTiming UNKNOWN = new ElectionTiming(0, 0, 0);
  }
}
