package holdfast.replication;

import holdfast.replication.log.JointMembership;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.LogReader;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.MembershipReader;
import holdfast.replication.log.ReplicatedLog;
import holdfast.replication.log.ReplicatedLog.EntriesLostException;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.StoredLog;
import holdfast.replication.log.Timeline;
import holdfast.replication.member.MemberChange;
import holdfast.replication.member.MemberRules.ChangeDenial;
import holdfast.replication.member.MemberRules.ChangeStep;
import holdfast.util.Check;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.random.RandomGenerator;

/// The replication state machine of one server: events in, effects out. It has no clock, disk,
/// network or random source of its own, so the same events always give the same effects.
///
/// The server carries out the effects of one step before those of the next. It may take the next
/// step earlier, but then the messages in its `sendAfterSync` must wait for the previous step's
/// sync, and so must applying entries up to its commit index. After a sync the server hands in
/// `Event.Synced`.
public final class Replica {
  private final ServerId self;
  private final MembershipReader memberships;
  private final ReplicatedLog log;
  private final Elections elections;
  private final Outbox outbox = new Outbox();
  private final ElectionTimeout timeout;
  private final TimelineFilter filter;
  private long lastCommitIndex;

  /// Starts as a backup that knows no primary, whatever role the server had before. For
  /// `electionTicksMin` it grants no vote, because it may have acknowledged a heartbeat just before
  /// it stopped.
  ///
  /// @param noop the command of the first entry of a term
  public Replica(
      ServerId self,
      ReplicaSettings settings,
      StoredLog stored,
      LogReader reader,
      MembershipReader memberships,
      byte[] noop,
      RandomGenerator random) {
    this.self = self;
    this.memberships = memberships;
    this.log = new ReplicatedLog(stored, reader, memberships, settings.cacheBytesMax());
    int rank = log.memberships().latest().voters().indexOf(self);
    this.timeout = new ElectionTimeout(settings, Math.max(0, rank));
    this.filter = new TimelineFilter(settings, timeout);
    this.elections =
        new Elections(
            self,
            settings,
            stored.hardState(),
            noop,
            log,
            outbox,
            new ElectionTimer(settings, timeout, random),
            filter);
    if (log.isInDoubt() && stored.doubtTerm() == elections.term()) {
      elections.leaveTerm();
    }
    this.lastCommitIndex = log.commitIndex();
    checkInvariants();
  }

  /// Sets the operator's preferred primary. Call it before the first step, with the same preference
  /// on every server.
  public void prefer(PrimaryPreference preference) {
    elections.prefer(preference);
  }

  /// Advances the replica by one event.
  public Effects step(Event event) {
    return step(List.of(event));
  }

  /// Advances the replica by several events at once: one sync, and one REPLICATE per backup for all
  /// their proposals. Ticks are handled first, so that a primary that was paused steps down before
  /// it does anything else.
  public Effects step(List<Event> events) {
    for (Event event : events) {
      if (event instanceof Event.Tick tick) {
        elections.onTick(tick);
      }
    }
    for (Event event : events) {
      onEvent(event);
    }
    if (elections.state() instanceof Primary primary) {
      primary.finishStep();
    }
    if (!log.hasState()) {
      // Nothing will apply these entries, and they must not stay in memory.
      log.applied(log.commitIndex());
    }
    checkInvariants();
    return drainEffects();
  }

  private void onEvent(Event event) {
    switch (event) {
      case Event.Tick tick -> {} // handled first
      case Event.Received(var from, var message) -> onMessage(from, message);
      case Event.Proposed(var proposals) -> onProposed(proposals);
      case Event.Founded(var command) -> {
        if (elections.state() instanceof Primary primary) {
          primary.onFounded(memberships, command);
        }
      }
      case Event.ChangeProposed(var command) -> {
        if (elections.state() instanceof Primary primary) {
          primary.onChangeProposed(memberships, command);
        }
      }
      case Event.TimelineFounded founded -> elections.onTimelineFounded(memberships, founded);
      case Event.LossAccepted _ -> log.endDoubt();
      case Event.ReadRequested(var readId) -> {
        if (elections.state() instanceof Primary primary) {
          primary.onReadRequested(readId);
        } else {
          outbox.answer(new Answer.ReadRefused(readId));
        }
      }
      case Event.TakeOverRequested(var target) -> {
        if (elections.state() instanceof Primary primary) {
          primary.onTakeOverRequested(target);
        }
      }
      case Event.Synced(var last) -> log.synced(last);
      case Event.Applied(var index) -> log.applied(index);
      case Event.ApplyStopped _ -> log.stopApplying();
      case Event.SnapshotEnded(var peer, var index) -> {
        if (elections.state() instanceof Primary primary) {
          primary.onSnapshotEnded(peer, index);
        }
      }
      case Event.PeerDied(var peer) -> elections.onPeerDied(peer);
      case Event.PeerAlive(var peer) -> elections.onPeerAlive(peer);
    }
  }

  private void onMessage(ServerId from, PeerMessage message) {
    Timeline own = Timeline.of(elections.term());
    switch (filter.decide(from, message, own, log.last().index() == 0)) {
      case IN -> onOwnTimeline(from, message);
      case IGNORED -> {
        if (message instanceof PeerMessage.TakeMeIn wish) {
          onTakeMeIn(from, wish);
        }
      }
      case SUPERSEDED -> {
        elections.stepDown();
        outbox.sendAfterSync(from, new PeerMessage.TakeMeIn(elections.term()));
      }
    }
  }

  /// Marks a member of a lower timeline, which then gets a snapshot. Only a primary of a higher
  /// timeline may move a server to its own.
  private void onTakeMeIn(ServerId from, PeerMessage.TakeMeIn wish) {
    boolean lower = Timeline.of(wish.term()).compareTo(Timeline.of(elections.term())) < 0;
    if (lower && elections.state() instanceof Primary primary) {
      primary.onTakeMeIn(from);
    }
  }

  private void onOwnTimeline(ServerId from, PeerMessage message) {
    switch (message) {
      case PeerMessage.RequestVote request -> elections.onRequestVote(from, request);
      case PeerMessage.Replicate replicate -> onReplicate(from, replicate);
      case PeerMessage.Heartbeat heartbeat -> onHeartbeat(from, heartbeat);
      case PeerMessage.Commit commit -> {
        if (elections.follows(from, commit.term())) {
          commit(commit.commitIndex());
        }
      }
      case PeerMessage.TakeOver takeOver -> elections.onTakeOver(from, takeOver);
      case PeerMessage.VoteResponse response -> elections.onVoteResponse(from, response);
      case PeerMessage.ReplicateAck ack -> {
        if (answersPrimary(from, ack) && elections.state() instanceof Primary primary) {
          primary.onReplicateAck(from, ack);
        }
      }
      case PeerMessage.ReplicateConflict refusal -> {
        if (answersPrimary(from, refusal) && elections.state() instanceof Primary primary) {
          primary.onReplicateConflict(from, refusal);
        }
      }
      case PeerMessage.HeartbeatAck ack -> {
        if (answersPrimary(from, ack) && elections.state() instanceof Primary primary) {
          primary.onHeartbeatAck(from, ack);
        }
      }
      case PeerMessage.TakeMeIn late -> {} // it is in this timeline by now
    }
  }

  private void onProposed(List<Event.Proposal> proposals) {
    if (elections.state() instanceof Primary primary) {
      primary.onProposed(proposals);
      return;
    }
    for (Event.Proposal proposal : proposals) {
      outbox.answer(new Answer.Refused(proposal.proposalId(), Answer.Reason.NOT_PRIMARY));
    }
  }

  // ---- the backup

  private void onHeartbeat(ServerId from, PeerMessage.Heartbeat heartbeat) {
    boolean follows = elections.onHeartbeat(from, heartbeat);
    if (follows) {
      commit(heartbeat.commitIndex());
    }
    // If this server has a later term, `from` may be its primary by now and have begun a round with
    // the same number. The answer to an old round must not count for the new one.
    long round = follows ? heartbeat.round() : PeerMessage.HeartbeatAck.NO_ROUND;
    long applied = log.hasState() ? log.appliedIndex() : 0;
    outbox.sendAfterSync(
        from,
        new PeerMessage.HeartbeatAck(
            elections.term(),
            round,
            log.syncedIndex(),
            applied,
            !log.hasState(),
            log.isApplyStopped()));
  }

  /// Advances the commit index to what the primary says is committed and known to be in this log.
  private void commit(long index) {
    if (index > log.last().index()) {
      throw new EntriesLostException(index, log.last());
    }
    log.commit(Math.max(log.commitIndex(), index));
  }

  private void onReplicate(ServerId from, PeerMessage.Replicate replicate) {
    LogPosition prev = replicate.prev();
    if (!elections.follows(from, replicate.term())) {
      outbox.sendAfterSync(
          from, new PeerMessage.ReplicateConflict(elections.term(), 0, LogPosition.NONE));
    } else if (!log.matches(prev)) {
      outbox.sendAfterSync(
          from,
          new PeerMessage.ReplicateConflict(
              elections.term(), prev.index(), log.conflictAt(prev.index())));
    } else {
      log.merge(replicate.entries());
      // Not this log's last index: entries after the match may differ from the primary's.
      long match = prev.index() + replicate.entries().size();
      log.commit(Math.max(log.commitIndex(), Math.min(replicate.commitIndex(), match)));
      outbox.sendAfterSync(
          from, new PeerMessage.ReplicateAck(elections.term(), log.acknowledgeable(match)));
    }
  }

  // ---- the primary

  /// Returns whether an answer is for this server's current term. A higher term makes this server
  /// step down.
  private boolean answersPrimary(ServerId from, PeerMessage answer) {
    if (!views().contains(from)) {
      return false;
    }
    if (answer.term() > elections.term()) {
      elections.learnTerm(answer.term());
    }
    return answer.term() == elections.term();
  }

  // ---- the end of a step

  private Effects drainEffects() {
    boolean foundingWanted =
        elections.state() instanceof Primary primary && primary.foundingWanted();
    return outbox.drain(
        elections.takeUnsaved(), log.takeUnsaved(), log.commitIndex(), foundingWanted);
  }

  private void checkInvariants() {
    elections.checkInvariants();
    Check.that(
        log.commitIndex() >= lastCommitIndex,
        "commit index %d after %d",
        log.commitIndex(),
        lastCommitIndex);
    lastCommitIndex = log.commitIndex();
    log.checkInvariants();
  }

  // ---- what the server may ask

  /// The number of ticks until a timer may be due. Until then a server without input needs no
  /// `Tick`, and may hand in all of them as one.
  public int ticksToTimer() {
    return elections.ticksToTimer();
  }

  public Role role() {
    return switch (elections.state()) {
      case RoleState.Backup backup -> Role.BACKUP;
      case RoleState.PreCandidate asking -> Role.CANDIDATE;
      case RoleState.Candidate asking -> Role.CANDIDATE;
      case Primary primary -> Role.PRIMARY;
    };
  }

  /// The server that this replica is.
  public ServerId self() {
    return self;
  }

  public long term() {
    return elections.term();
  }

  /// The primary of the current term, if known. Empty if its process is known to have died.
  public Optional<ServerId> primary() {
    return elections.primary();
  }

  /// The highest index known to be committed: all entries up to it are final.
  public long commitIndex() {
    return log.commitIndex();
  }

  public LogPosition last() {
    return log.last();
  }

  /// Returns whether damage may have cost this server entries that it acknowledged. It then stands
  /// for no election, and votes only for a log that ends in a later term than the damaged one. The
  /// doubt ends when it receives an entry of such a term, or with `Event.LossAccepted`.
  public boolean isInDoubt() {
    return log.isInDoubt();
  }

  /// The position before the first entry that is still kept.
  public LogPosition compacted() {
    return log.compacted();
  }

  /// The membership in force: the latest in the log, or the configured one.
  public Membership membership() {
    return log.memberships().latest();
  }

  /// The latest membership that can no longer be rolled back.
  public Membership committedMembership() {
    return log.memberships().committed();
  }

  /// The latest membership that is applied here. Its commit index is saved first, so this server
  /// remembers the list as committed after a restart. Only then may a removed server be told to
  /// leave: until then it may be needed to commit the list.
  public Membership appliedMembership() {
    return log.memberships().applied();
  }

  /// The voter lists whose majorities a commit needs now.
  public JointMembership views() {
    return log.memberships().views();
  }

  /// Returns whether messages of the server `from` with the data directory `key` are accepted.
  /// Unknown servers are accepted, because this membership may lag; votes are counted by the
  /// receiver's membership anyway. Retired servers are refused, and so are members with another key
  /// than the log knows: they lost their disk, and with it perhaps votes and entries.
  public boolean hears(ServerId from, String key) {
    Optional<Member> member = membership().member(from).or(() -> views().before().member(from));
    return member.isPresent()
        ? member.get().key().map(key::equals).orElse(true)
        : !committedMembership().isRetired(from);
  }

  /// Returns the next step towards `change`, if this server is primary.
  public Optional<ChangeStep> toward(MemberChange change) {
    return elections.state() instanceof Primary primary
        ? Optional.of(primary.toward(change))
        : Optional.empty();
  }

  /// Returns why this primary would not append the membership `wanted` now.
  public Optional<ChangeDenial> denialOf(Membership wanted) {
    return elections.state() instanceof Primary primary
        ? primary.denialOf(wanted)
        : Optional.of(ChangeDenial.NOT_READY);
  }

  /// Returns the membership change that this primary should propose by itself: demote a voter that
  /// is silent or dead (only with `ReplicaSettings.survivorTicks`), or promote a learner that has
  /// been caught up long enough.
  public Optional<Membership> ownChange() {
    return elections.ownChange();
  }

  /// The primary of a higher timeline that this server hears. Meanwhile this server does not stand
  /// for election and takes no proposals. It has asked to join that timeline, for which it needs a
  /// snapshot of the primary's state with the log.
  public Optional<ServerId> superseded() {
    return filter.superior();
  }

  /// The membership to found a timeline with (`Event.TimelineFounded`), if this server may go on
  /// alone without losing anything acknowledged: it is one of two voters and has heard nothing from
  /// the other for `ReplicaSettings.survivorTicks` (survivor rule 3).
  public Optional<Membership> foundable() {
    return elections.foundable(false);
  }

  /// Returns whether `foundable` only waits for that silence.
  public boolean foundableOnceSilent() {
    return elections.foundableOnceSilent();
  }

  /// The membership to found a timeline with when an operator demands it, even if other members
  /// hold more. Empty while this server knows a primary of its timeline, if it is not a member of a
  /// founded cluster, and if `ReplicaSettings.survivorTicks` is 0 (survivor rule 12).
  public Optional<Membership> foundableByForce() {
    return elections.foundable(true);
  }

  /// Returns whether this server is primary and only voter of a timeline that a server founded.
  /// What it acknowledges is on one disk only.
  public boolean solo() {
    return role() == Role.PRIMARY
        && Timeline.of(term()).founder() != 0
        && membership().voters().size() == 1;
  }

  /// How many more voters may fail before the cluster stops; with `ReplicaSettings.survivorTicks`,
  /// one after the other. 0 on a server that is not primary, and while a voter in sync may not know
  /// yet that the latest membership is committed (docs/DESIGN.md, The last survivor).
  public int failuresTolerated() {
    return elections.state() instanceof Primary primary ? primary.members().failuresTolerated() : 0;
  }

  /// Returns whether this server is primary and has committed an entry of its own term. Only then
  /// does it know everything that is committed.
  public boolean committedInOwnTerm() {
    return elections.state() instanceof Primary primary && primary.committedInOwnTerm();
  }

  /// Returns whether this server is a primary that refuses proposals during a hand-over.
  public boolean handingOver() {
    return elections.state() instanceof Primary primary && primary.handingOver();
  }

  /// The term of the entry at `index`. Empty if it is compacted or beyond the end.
  public Optional<Long> termAt(long index) {
    return log.termAt(index);
  }

  /// Reads entries from `fromIndex`, which the log must have: at most `entriesMax`, and at most
  /// `bytesMax` bytes of commands, but at least one unless they are applied and damaged.
  public List<LogEntry> entries(long fromIndex, int entriesMax, long bytesMax) {
    return log.entries(fromIndex, entriesMax, bytesMax);
  }

  /// The match index of `peer`: up to there its log is known to equal this primary's and to be on
  /// its disk. 0 on a server that is not primary.
  public long matchIndex(ServerId peer) {
    return elections.state() instanceof Primary primary ? primary.members().matchIndex(peer) : 0;
  }

  /// The bytes of commands that the line to `peer` carries in a tick, if it is full of them; else
  /// 0.
  public double fullLine(ServerId peer) {
    return elections.state() instanceof Primary primary
        ? primary.members().progress(peer).map(Progress::fullLine).orElse(0.0)
        : 0;
  }

  /// The median of the last round trips to `peer`, disk included; empty if this process never
  /// measured it.
  public OptionalInt roundTripTicks(ServerId peer) {
    return timeout.roundTripTo(peer);
  }

  /// The shortest election time-out in force: `electionTicksMin`, or longer where answers take
  /// long.
  public int electionTimeoutTicks() {
    return timeout.min();
  }

  /// Returns whether `peer` acknowledged a heartbeat that this primary sent within
  /// `electionTicksMax`. True for the primary itself, false on a server that is not primary.
  public boolean isUp(ServerId peer) {
    return elections.state() instanceof Primary primary && primary.members().isUp(peer);
  }

  /// Returns whether `peer` is in sync with this primary: it answers, and acknowledges new entries
  /// within an election time-out. False on a server that is not primary.
  public boolean isInSync(ServerId peer) {
    return elections.state() instanceof Primary primary && primary.members().isInSync(peer);
  }

  /// The last entry that every other voter holds which answers and needs no snapshot. That includes
  /// the voters in sync. `Long.MAX_VALUE` if there is none; 0 on a server that is not primary.
  public long heldByVoters() {
    return elections.state() instanceof Primary primary ? primary.members().heldByVoters() : 0;
  }

  /// The members that need a snapshot: this log no longer has the entries they lack, or they are of
  /// a lower timeline. The server hands in `Event.SnapshotEnded` after each. Empty on a server that
  /// is not primary.
  public List<ServerId> lacking() {
    return elections.state() instanceof Primary primary ? primary.members().lacking() : List.of();
  }

  /// Returns whether `peer` has told this primary that it has lost its database. It still votes and
  /// acknowledges, but needs a snapshot.
  public boolean lacksState(ServerId peer) {
    return elections.state() instanceof Primary primary
        && primary.members().progress(peer).map(Progress::lacksState).orElse(false);
  }

  /// Returns whether `peer` needs a snapshot because it is of a lower timeline. Its snapshot must
  /// contain the log, too, so that it can move here (survivor rule 7). False until this primary has
  /// applied the entry that founded its own timeline.
  public boolean strayed(ServerId peer) {
    return elections.state() instanceof Primary primary && primary.members().strayed(peer);
  }

  /// Returns whether this log has the entry at `position`, which some primary knew to be committed.
  /// If so, no snapshot that ends there is needed.
  public boolean matches(LogPosition position) {
    return log.matches(position);
  }

  /// The last entry that the server has reported as both applied and synced.
  public long appliedAndSynced() {
    return Math.min(log.appliedIndex(), log.syncedIndex());
  }

  /// Records that the log entries up to `upTo`, all applied, were deleted. A member that still
  /// needs one of them appears in `lacking`.
  public void compacted(LogPosition upTo) {
    log.compacted(upTo);
  }
}
