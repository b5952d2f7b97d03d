package holdfast.replication;

import holdfast.replication.log.JointMembership;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.LogReader;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.MembershipReader;
import holdfast.replication.log.ReplicatedLog;
import holdfast.replication.log.RollbackState;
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
/// network or random source of its own, so the same events always produce the same effects.
///
/// The server must carry out the effects of the steps in order. It may compute a step while the
/// previous step's fsync is still running. It must then wait for that fsync before it sends the new
/// step's `sendAfterSync` messages or applies entries up to the new commit index. After each fsync,
/// the server submits `Event.Synced`.
public final class Replica {
  private final ServerId self;
  private final MembershipReader memberships;
  private final ReplicatedLog log;
  private final Elections elections;
  private final Outbox outbox = new Outbox();
  private final ElectionTimeout timeout;
  private final TimelineFilter filter;
  private long lastCommitIndex;

  /// Creates a backup without a known primary, regardless of the server's previous role.
  ///
  /// The server grants no vote during its first `electionTicksMin` ticks. It may have acknowledged
  /// a heartbeat just before it stopped, and the primary relies on it not to vote for that long
  /// after a heartbeat.
  ///
  /// @param noop the no-op command that a new primary appends as the first entry of its term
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
    if (log.mayHaveLostEntries() && stored.lostTailTerm() == elections.term()) {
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

  /// Restores the `rollbackState` that was saved before a restart. Call it before the first step.
  public void resume(RollbackState saved) {
    elections.rollback().resume(saved);
    elections.skipForgottenTerms();
  }

  /// Advances the replica by one event.
  public Effects step(Event event) {
    return step(List.of(event));
  }

  /// Advances the replica by several events at once, so that all their proposals share one fsync
  /// and one REPLICATE per backup. Ticks are handled first, so that a primary that was paused steps
  /// down before it does anything else.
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
    elections.rollback().endIfCaughtUp();
    if (!log.hasState()) {
      // Without a database, this server never applies entries. Mark them as applied anyway, so that
      // they can be evicted from memory.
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
      case Event.BootstrapProposed(var command) -> {
        if (elections.state() instanceof Primary primary) {
          primary.onBootstrapProposed(memberships, command);
        }
      }
      case Event.ChangeProposed(var command) -> {
        if (elections.state() instanceof Primary primary) {
          primary.onChangeProposed(memberships, command);
        }
      }
      case Event.TimelineProposed proposed -> elections.onTimelineProposed(memberships, proposed);
      case Event.LossAccepted _ -> {
        elections.rollback().acceptLoss();
        log.acceptLoss();
      }
      case Event.LogSeen report -> elections.onLogSeen(report);
      case Event.ReadRequested(var readId) -> {
        if (elections.state() instanceof Primary primary) {
          primary.onReadRequested(readId);
        } else {
          outbox.respond(new ReplicaResponse.ReadRejected(readId));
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
      case ACCEPTED -> onOwnTimeline(from, message);
      case IGNORED -> {
        if (message instanceof PeerMessage.TakeMeIn request) {
          onTakeMeIn(from, request);
        }
      }
      case SUPERSEDED -> {
        elections.stepDown();
        outbox.sendAfterSync(from, new PeerMessage.TakeMeIn(elections.term()));
      }
    }
  }

  /// Records that a member on a lower timeline needs a snapshot. Only the primary of a higher
  /// timeline may move a server to another timeline.
  private void onTakeMeIn(ServerId from, PeerMessage.TakeMeIn request) {
    boolean lower = Timeline.of(request.term()).compareTo(Timeline.of(elections.term())) < 0;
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
        if (elections.tryFollow(from, commit.term())) {
          commit(from, commit.commitIndex());
        }
      }
      case PeerMessage.TakeOver takeOver -> elections.onTakeOver(from, takeOver);
      case PeerMessage.VoteResponse response -> elections.onVoteResponse(from, response);
      case PeerMessage.ReplicateAck ack -> {
        if (isCurrentResponse(from, ack) && elections.state() instanceof Primary primary) {
          primary.onReplicateAck(from, ack);
        }
      }
      case PeerMessage.ReplicateConflict conflict -> {
        if (isCurrentResponse(from, conflict) && elections.state() instanceof Primary primary) {
          primary.onReplicateConflict(from, conflict);
        }
      }
      case PeerMessage.HeartbeatAck ack -> {
        if (isCurrentResponse(from, ack) && elections.state() instanceof Primary primary) {
          primary.onHeartbeatAck(from, ack);
        }
      }
      case PeerMessage.TakeMeIn late -> {} // the sender has joined this timeline by now
    }
  }

  private void onProposed(List<Event.Proposal> proposals) {
    if (elections.state() instanceof Primary primary) {
      primary.onProposed(proposals);
      return;
    }
    for (Event.Proposal proposal : proposals) {
      outbox.respond(
          new ReplicaResponse.Rejected(proposal.proposalId(), ReplicaResponse.Reason.NOT_PRIMARY));
    }
  }

  // ---- the backup

  private void onHeartbeat(ServerId from, PeerMessage.Heartbeat heartbeat) {
    if (elections.onHeartbeat(from, heartbeat)) {
      commit(from, heartbeat.commitIndex());
    }
    boolean follows = heartbeat.term() == elections.term();
    // Do not echo the round of a heartbeat from a stale term. The response carries this server's
    // current term, and `from` may have become primary of that term by now. It would then mistake
    // the response for an acknowledgement of a new round with the same number.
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

  /// Advances the commit index to `index`. The primary announces only indexes that this server has
  /// acknowledged, so an index beyond the end of the log means that this server was rolled back.
  private void commit(ServerId primary, long index) {
    if (index > log.last().index()) {
      elections.onLogSeen(
          new Event.LogSeen(primary, new LogPosition(elections.term(), index), index));
    } else {
      log.commit(Math.max(log.commitIndex(), index));
    }
  }

  private void onReplicate(ServerId from, PeerMessage.Replicate replicate) {
    LogPosition prev = replicate.prev();
    if (!elections.tryFollow(from, replicate.term())) {
      outbox.sendAfterSync(
          from, new PeerMessage.ReplicateConflict(elections.term(), 0, LogPosition.NONE));
    } else if (!log.matches(prev)) {
      outbox.sendAfterSync(
          from,
          new PeerMessage.ReplicateConflict(
              elections.term(), prev.index(), log.conflictAt(prev.index())));
    } else {
      log.merge(replicate.entries());
      // Do not use this log's last index: entries after the match may differ from the primary's.
      long match = prev.index() + replicate.entries().size();
      log.commit(Math.max(log.commitIndex(), Math.min(replicate.commitIndex(), match)));
      outbox.sendAfterSync(
          from, new PeerMessage.ReplicateAck(elections.term(), log.acknowledgeable(match)));
    }
  }

  // ---- the primary

  /// Returns whether `response` comes from a member and belongs to the current term. If the
  /// response has a higher term and this server is primary, it steps down.
  private boolean isCurrentResponse(ServerId from, PeerMessage response) {
    if (!jointMembership().contains(from)) {
      return false;
    }
    if (response.term() > elections.term()) {
      elections.learnTerm(response.term());
    }
    return response.term() == elections.term();
  }

  // ---- the end of a step

  private Effects drainEffects() {
    boolean bootstrapNeeded =
        elections.state() instanceof Primary primary && primary.bootstrapNeeded();
    return outbox.drain(
        elections.takeUnsaved(), log.takeUnsaved(), log.commitIndex(), bootstrapNeeded);
  }

  private void checkInvariants() {
    elections.checkInvariants();
    Check.that(
        log.commitIndex() >= lastCommitIndex,
        "the commit index moved backwards: it is %d, but was %d",
        log.commitIndex(),
        lastCommitIndex);
    lastCommitIndex = log.commitIndex();
    log.checkInvariants();
  }

  // ---- queries

  /// Returns the number of ticks until a timer may expire. Until then, an idle server need not
  /// submit any `Tick`, and may combine all elapsed ticks into one event.
  public int ticksToTimer() {
    return elections.ticksToTimer();
  }

  public Role role() {
    return switch (elections.state()) {
      case RoleState.Backup backup -> Role.BACKUP;
      case RoleState.PreCandidate candidate -> Role.CANDIDATE;
      case RoleState.Candidate candidate -> Role.CANDIDATE;
      case Primary primary -> Role.PRIMARY;
    };
  }

  /// Returns the id of this server.
  public ServerId self() {
    return self;
  }

  public long term() {
    return elections.term();
  }

  /// Returns the primary of the current term, or empty if it is unknown or known to be dead.
  public Optional<ServerId> primary() {
    return elections.primary();
  }

  /// Returns the highest index known to be committed.
  public long commitIndex() {
    return log.commitIndex();
  }

  public LogPosition last() {
    return log.last();
  }

  /// Returns whether this server may have lost acknowledged entries because its log was corrupt. If
  /// so, it starts no election, and votes only for candidates whose last entry is from a term after
  /// the loss. These restrictions end when this server receives an entry from a term after the
  /// loss, or when an operator accepts the loss (`Event.LossAccepted`).
  public boolean mayHaveLostEntries() {
    return log.mayHaveLostEntries();
  }

  /// Returns whether this server has forgotten committed entries that a peer saw it hold. If so,
  /// its vote counts only in a unanimous election, and it does not continue alone. This ends when
  /// it has caught up with a primary that was elected since, or with `Event.LossAccepted`.
  public boolean isRolledBack() {
    return elections.rollback().isPending();
  }

  /// Returns the state for `resume`. The server saves it after the entries of each step.
  public RollbackState rollbackState() {
    return elections.rollback().state();
  }

  /// Returns the position just before the first retained entry.
  public LogPosition compactedPosition() {
    return log.compactedPosition();
  }

  /// Returns the effective membership: the latest one in the log, or else the configured one.
  public Membership membership() {
    return log.memberships().latest();
  }

  /// Returns the latest committed membership.
  public Membership committedMembership() {
    return log.memberships().committed();
  }

  /// Returns the latest applied membership.
  ///
  /// After a restart, this server still knows that the applied membership is committed, because the
  /// commit index is saved before entries are applied. In contrast, it may forget that
  /// `committedMembership` is committed. A removed server may therefore be told to leave only once
  /// its removal is applied. Before that, a restart could make it necessary to commit the removal
  /// again, and that commit may need the removed server's acknowledgement.
  public Membership appliedMembership() {
    return log.memberships().applied();
  }

  /// Returns the memberships whose majorities are currently needed for a commit.
  public JointMembership jointMembership() {
    return log.memberships().joint();
  }

  /// Returns whether messages are accepted from the server `from` with the member key `key`.
  ///
  /// Unknown servers are accepted, because this server's membership may be outdated. That is safe,
  /// because only the votes of members are counted. Retired servers are rejected. A member is also
  /// rejected if its key differs from the one in the log: a new key means that it has lost its
  /// disk, and with it possibly votes and entries.
  public boolean acceptsMessagesFrom(ServerId from, String key) {
    Optional<Member> member =
        membership().member(from).or(() -> jointMembership().before().member(from));
    return member.isPresent()
        ? member.get().key().map(key::equals).orElse(true)
        : !committedMembership().isRetired(from);
  }

  /// Returns the next step towards `change`, if this server is primary.
  public Optional<ChangeStep> nextStep(MemberChange change) {
    return elections.state() instanceof Primary primary
        ? Optional.of(primary.nextStep(change))
        : Optional.empty();
  }

  /// Returns the reason why this server would reject `wanted` as the next membership now, or empty
  /// if it would append that membership to the log.
  public Optional<ChangeDenial> denialOf(Membership wanted) {
    return elections.state() instanceof Primary primary
        ? primary.denialOf(wanted)
        : Optional.of(ChangeDenial.NOT_READY);
  }

  /// Returns a membership change that this primary should propose on its own initiative. It either
  /// demotes a silent or dead voter (only with `ReplicaSettings.survivorTicks`), or promotes a
  /// learner that has been in sync for long enough.
  public Optional<Membership> automaticChange() {
    return elections.automaticChange();
  }

  /// Returns the live primary of a higher timeline, if this server knows one. While there is one,
  /// this server starts no election and accepts no proposals. It has asked to join that timeline,
  /// and is waiting for a snapshot that includes the log.
  public Optional<ServerId> higherTimelinePrimary() {
    return filter.higherPrimary();
  }

  /// Returns the membership for a new timeline in which this server is the only voter (see
  /// `Event.TimelineProposed`), or empty if that could lose committed entries. This server must be
  /// one of exactly two voters, and the other voter must have been silent for
  /// `ReplicaSettings.survivorTicks` (DESIGN, rule 28).
  public Optional<Membership> soloMembership() {
    return elections.soloMembership(false);
  }

  /// Returns whether this server could create a timeline if the other voter stayed silent for long
  /// enough. This is the check of `soloMembership`, without the condition that the voter is silent.
  public boolean canGoSoloOnceSilent() {
    return elections.canGoSoloOnceSilent();
  }

  /// Returns the membership for a new timeline that is forced by an operator. This is allowed even
  /// if other members have more entries (DESIGN, rule 37). Returns empty if this server knows a
  /// primary of its timeline, if it is not a member of a bootstrapped cluster, or if
  /// `ReplicaSettings.survivorTicks` is 0.
  public Optional<Membership> forcedSoloMembership() {
    return elections.soloMembership(true);
  }

  /// Returns whether this server is the primary and only voter of a timeline created by a survivor
  /// take-over. Acknowledged writes are then on only one disk.
  public boolean isSolo() {
    return role() == Role.PRIMARY
        && Timeline.of(term()).creator() != 0
        && membership().voters().size() == 1;
  }

  /// Returns how many more voter failures the cluster tolerates. If survivor mode is on
  /// (`ReplicaSettings.survivorTicks`), the count assumes that voters fail one at a time. Returns 0
  /// if this server is not primary, or if an in-sync voter has not yet applied the latest
  /// membership (docs/DESIGN.md, The last survivor).
  public int failuresTolerated() {
    return elections.state() instanceof Primary primary ? primary.members().failuresTolerated() : 0;
  }

  /// Returns whether this server is primary and has committed an entry of its own term. Only then
  /// is its commit index known to be up to date.
  public boolean committedInOwnTerm() {
    return elections.state() instanceof Primary primary && primary.committedInOwnTerm();
  }

  /// Returns whether this server is a primary that rejects proposals because of a hand-over.
  public boolean handingOver() {
    return elections.state() instanceof Primary primary && primary.handingOver();
  }

  /// Returns the term of the entry at `index`, or empty if it is compacted or beyond the end of the
  /// log.
  public Optional<Long> termAt(long index) {
    return log.termAt(index);
  }

  /// Reads entries starting at `fromIndex`, which must be in the log. Returns at most `entriesMax`
  /// entries and `bytesMax` bytes of commands. Returns at least one entry, unless the first one is
  /// already applied and is corrupt on disk.
  public List<LogEntry> entries(long fromIndex, int entriesMax, long bytesMax) {
    return log.entries(fromIndex, entriesMax, bytesMax);
  }

  /// Returns the match index of `peer`, up to which its log is known to match this primary's log
  /// and to be on disk. Returns 0 if this server is not primary.
  public long matchIndex(ServerId peer) {
    return elections.state() instanceof Primary primary ? primary.members().matchIndex(peer) : 0;
  }

  /// Returns the bandwidth of the link to `peer`, in command bytes per tick. Returns 0 unless
  /// replication currently saturates that link.
  public double saturatedBandwidth(ServerId peer) {
    return elections.state() instanceof Primary primary
        ? primary.members().progress(peer).map(Progress::saturatedBandwidth).orElse(0.0)
        : 0;
  }

  /// Returns the longest round-trip time from the primary to a responsive voter, as last announced.
  public int roundTripTicks() {
    return timeout.roundTripTicks();
  }

  /// Returns the median of the recent round-trip times to `peer`, including its disk latency, or
  /// empty if this process has not measured any.
  public OptionalInt roundTripTicks(ServerId peer) {
    return timeout.roundTripTo(peer);
  }

  /// Returns the effective minimum election timeout: `electionTicksMin`, or more if round-trip
  /// times are high.
  public int electionTimeoutTicks() {
    return timeout.min();
  }

  /// Returns whether `peer` has acknowledged a recent heartbeat, which is a heartbeat sent no
  /// longer ago than the maximum election timeout. A primary always considers itself up. Returns
  /// false if this server is not primary.
  public boolean isUp(ServerId peer) {
    return elections.state() instanceof Primary primary && primary.members().isUp(peer);
  }

  /// Returns whether `peer` is responsive and can acknowledge new entries within an election
  /// timeout. Returns false if this server is not primary.
  public boolean isInSync(ServerId peer) {
    return elections.state() instanceof Primary primary && primary.members().isInSync(peer);
  }

  /// Returns the lowest match index among the other voters that are responsive and need no
  /// snapshot. Every other voter that is in sync meets these conditions. Returns `Long.MAX_VALUE`
  /// if no voter meets them, and 0 if this server is not primary.
  public long minVoterMatchIndex() {
    return elections.state() instanceof Primary primary
        ? primary.members().minVoterMatchIndex()
        : 0;
  }

  /// Returns the members that need a snapshot. A member needs a snapshot if it is on a lower
  /// timeline, or if it is missing entries that this server has already compacted. The server
  /// submits `Event.SnapshotEnded` after each transfer. Returns an empty list if this server is not
  /// primary.
  public List<ServerId> membersNeedingSnapshot() {
    return elections.state() instanceof Primary primary
        ? primary.members().membersNeedingSnapshot()
        : List.of();
  }

  /// Returns whether `peer` has reported that it has lost its database. It still votes and
  /// acknowledges entries, but needs a snapshot.
  public boolean lacksState(ServerId peer) {
    return elections.state() instanceof Primary primary
        && primary.members().progress(peer).map(Progress::lacksState).orElse(false);
  }

  /// Returns whether `peer` needs a snapshot because it is on a lower timeline. That snapshot must
  /// include the log (DESIGN, rule 32). Returns false until this primary has applied the first
  /// entry of its own timeline.
  public boolean isOnLowerTimeline(ServerId peer) {
    return elections.state() instanceof Primary primary
        && primary.members().isOnLowerTimeline(peer);
  }

  /// Returns whether this log contains the committed entry at `position`. If so, this server does
  /// not need a snapshot that ends there.
  public boolean matches(LogPosition position) {
    return log.matches(position);
  }

  /// Returns the last index that the server has reported as both applied and synced.
  public long appliedAndSynced() {
    return Math.min(log.appliedIndex(), log.syncedIndex());
  }

  /// Records that the log entries up to `upTo`, which are all applied, were deleted. A member that
  /// still needs one of them appears in `membersNeedingSnapshot`.
  public void onCompacted(LogPosition upTo) {
    log.onCompacted(upTo);
  }
}
