package holdfast.replication;

import holdfast.replication.PeerMessage.VoteDenial;
import holdfast.replication.RoleState.Backup;
import holdfast.replication.RoleState.Candidate;
import holdfast.replication.RoleState.PreCandidate;
import holdfast.replication.RoleState.Votes;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.MembershipReader;
import holdfast.replication.log.ReplicatedLog;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.Timeline;
import holdfast.replication.member.Quorum;
import holdfast.util.Check;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/// Holds this server's hard state and role, and handles every event that changes them (thesis §3.4,
/// §4.2.3, §6.2, §9.6).
final class Elections {
  /// How long a server without a database waits before starting its own election, once it has
  /// denied its vote to a candidate with an outdated log. The value is a multiple of the maximum
  /// election timeout.
  private static final int TIMEOUTS_AFTER_REJECTION = 2;

  /// How long a server without a database waits before starting its own election, if it receives no
  /// vote request. It waits so that a server that still has its database can win. It cannot wait
  /// forever, because all voters may have lost their databases, and no primary would then be
  /// elected. The value is a multiple of the maximum election timeout.
  private static final int TIMEOUTS_WITHOUT_CANDIDATE = 20;

  /// How long a server that may not start elections keeps following a silent primary. Its election
  /// timer never expires, so nothing else would make it forget that primary. On a slow link, the
  /// parts of its first snapshot delay heartbeats by more than one timeout. The value is a multiple
  /// of the maximum election timeout.
  private static final int TIMEOUTS_TO_FORGET = 5;

  private final ServerId self;
  private final ReplicaSettings settings;
  private final byte[] noop;
  private final ReplicatedLog log;
  private final Outbox outbox;
  private final ElectionTimer timer;
  private final ElectionTimeout timeout;
  private final TimelineFilter filter;
  private final RollbackGuard rollback;

  /// The peers whose process is known to have crashed or exited. They cannot respond, and none of
  /// them is primary.
  private final TreeSet<ServerId> dead = new TreeSet<>();

  /// The primary that this server followed most recently, or empty once this server is primary
  /// itself. During an election, this is usually the server that has failed.
  private Optional<ServerId> previousPrimary = Optional.empty();

  private final HardStateTracker hardState;

  private RoleState state;

  /// The term and tick of this server's most recent vote request.
  private Optional<Candidacy> candidacy = Optional.empty();

  private record Candidacy(long term, long requestTick) {}

  private PrimaryPreference preference = PrimaryPreference.NONE;

  /// The earliest tick at which this server may start an election. This limit applies only if the
  /// server has lost its database.
  private long lastResortTick;

  /// Whether the last tick had `mayCampaign` set to false.
  private boolean campaignBlocked;

  /// Creates the election state of a backup without a known primary, regardless of the server's
  /// previous role.
  ///
  /// The server grants no vote during its first `electionTicksMin` ticks. It may have acknowledged
  /// a heartbeat just before it stopped, and the primary relies on it not to vote for that long
  /// after a heartbeat. A server that has never saved a term has acknowledged nothing, and may vote
  /// immediately.
  Elections(
      ServerId self,
      ReplicaSettings settings,
      HardState hardState,
      byte[] noop,
      ReplicatedLog log,
      Outbox outbox,
      ElectionTimer timer,
      TimelineFilter filter) {
    this.self = self;
    this.settings = settings;
    this.noop = noop;
    this.log = log;
    this.outbox = outbox;
    this.timer = timer;
    this.timeout = timer.timeout();
    this.filter = filter;
    this.rollback = new RollbackGuard(log);
    this.lastResortTick = afterTimeouts(TIMEOUTS_WITHOUT_CANDIDATE);
    this.hardState = new HardStateTracker(hardState);
    this.state =
        hardState.equals(HardState.INITIAL)
            ? Backup.WITHOUT_PRIMARY
            : new Backup(Optional.empty(), settings.electionTicksMin());
  }

  /// Moves to the next term, because this server has lost entries of the current term. The current
  /// primary believes that this server still has those entries, and would never resend them. When
  /// it sees the new term in a response, it steps down, and the next primary probes this server's
  /// log again.
  ///
  /// This server records a vote for itself, so that it votes for no other server in the new term.
  void leaveTerm() {
    hardState.vote(Timeline.termAfter(hardState.term()), self);
  }

  RollbackGuard rollback() {
    return rollback;
  }

  /// Handles a peer's report on this server's log, which may reveal a rollback.
  void onLogSeen(Event.LogSeen report) {
    rollback.onReport(report, hardState.term());
    skipForgottenTerms();
  }

  /// Moves past the terms that this server may have used before it was rolled back. That deposes
  /// the current primary, as `leaveTerm` does.
  void skipForgottenTerms() {
    if (rollback.mustSkip(hardState.term())) {
      becomeBackup(rollback.state().term(), Backup.WITHOUT_PRIMARY);
      leaveTerm();
    }
  }

  /// Returns whether this server lacks, or may lack, entries that it has acknowledged.
  private boolean isIncomplete() {
    return log.mayHaveLostEntries() || rollback.isPending();
  }

  /// Sets the primary preference. This server starts elections later than servers that are
  /// preferred to it.
  void prefer(PrimaryPreference wanted) {
    preference = wanted;
    timer.setPreferenceDelay(this::preferenceDelay);
  }

  /// Returns this server's extra election delay in ticks. It adds one interval for each preferred
  /// voter that is not known to be dead. The interval is longer than the random delay after a
  /// primary's crash, so the preferred voter starts its election first.
  private int preferenceDelay() {
    return preference.preferredTo(self, membership().voters(), dead)
        * (settings.failoverTicksMax() + 1);
  }

  RoleState state() {
    return state;
  }

  long term() {
    return hardState.term();
  }

  /// Returns the primary of the current term, or empty if it is unknown or known to be dead.
  Optional<ServerId> primary() {
    if (filter.higherPrimary().isPresent()) {
      return Optional.empty();
    }
    return switch (state) {
      case Backup backup -> backup.primary().filter(id -> !dead.contains(id));
      case PreCandidate candidate -> Optional.empty();
      case Candidate candidate -> Optional.empty();
      case Primary primary -> Optional.of(self);
    };
  }

  private Membership membership() {
    return log.memberships().latest();
  }

  // ---- time and links

  /// Advances the election timer and, on a primary, the heartbeat timer.
  ///
  /// A primary that has lost contact with a quorum steps down, and starts a new election after a
  /// short delay. This helps when all servers were paused together: the backups still follow the
  /// old primary, and would wait for a full timeout before starting an election. If another primary
  /// has been elected meanwhile, the early election is harmless, because the voters deny their
  /// votes.
  void onTick(Event.Tick tick) {
    int elapsed = tick.elapsed();
    int listened = tick.listened();
    Check.that(
        1 <= listened && listened <= elapsed,
        "invalid tick event: elapsed is %d and listened is %d, but listened must be from 1 to elapsed",
        elapsed,
        listened);
    filter.onTick(listened);
    if (!tick.mayCampaign() || filter.higherPrimary().isPresent()) {
      stepDown();
      timer.advance(listened);
      timer.restart(); // keep a full timeout until elections are allowed again
      campaignBlocked = !tick.mayCampaign();
      if (campaignBlocked
          && state instanceof Backup backup
          && timer.now() - backup.aliveUntil() >= (long) TIMEOUTS_TO_FORGET * timeout.max()) {
        becomeBackup(hardState.term(), Backup.WITHOUT_PRIMARY);
      }
      return;
    }
    if (campaignBlocked) {
      // Elections have just become allowed, so start one soon to bootstrap the cluster. There is no
      // primary to wait for.
      campaignBlocked = false;
      timer.shorten();
    }
    if (state instanceof Primary primary) {
      timer.advance(elapsed);
      if (primary.members().isQuorumActive(timer.now()) && !primary.isRemoved()) {
        primary.onTick(timer.now());
      } else {
        campaignSoon(hardState.term());
      }
      return;
    }
    timer.advance(listened);
    if (winsAlone() && !(state instanceof Candidate)) {
      becomeCandidate(false);
    } else if (timer.expired()) {
      onElectionTimeout();
    }
  }

  /// See `Replica.ticksToTimer`.
  int ticksToTimer() {
    if (state instanceof Primary primary) {
      return primary.ticksToTimer(timer.now());
    }
    return winsAlone() ? 1 : timer.remainingTicks();
  }

  private boolean winsAlone() {
    return !isIncomplete() && Quorum.reached(membership(), self::equals);
  }

  /// Starts a pre-vote if this server is eligible to become primary, and otherwise restarts the
  /// election timer. A removed server remains eligible until it knows that its removal is
  /// committed, because it may be the only server that has the new membership in its log (thesis
  /// §4.2.2).
  private void onElectionTimeout() {
    boolean counts = membership().counts(self) || log.memberships().joint().before().counts(self);
    if (counts && mayHaveNewestLog() && (log.hasState() || isLastResort())) {
      becomePreCandidate();
    } else {
      becomeBackup(hardState.term(), Backup.WITHOUT_PRIMARY);
      timer.restart();
    }
  }

  /// Returns false if this server's log must not win an election. If all servers were rolled back,
  /// one of them has the newest log, but it needs other voters to confirm that.
  private boolean mayHaveNewestLog() {
    return !log.mayHaveLostEntries()
        && rollback
            .denialOf(log.last(), hardState.term())
            .map(denial -> denial == VoteDenial.ROLLED_BACK && membership().voters().size() > 1)
            .orElse(true);
  }

  /// Returns whether this server may start an election even though it has lost its database. That
  /// is allowed once the servers that still have a database have had enough time to win an
  /// election.
  private boolean isLastResort() {
    return timer.now() >= lastResortTick;
  }

  private long afterTimeouts(int count) {
    return timer.now() + (long) count * timeout.max();
  }

  /// Records that the process of `peer` has died. If `peer` was the primary, this server starts an
  /// election after a short delay and does not wait for the full timeout.
  void onPeerDied(ServerId peer) {
    dead.add(peer);
    switch (state) {
      case Backup backup -> {
        if (backup.primary().equals(Optional.of(peer))) {
          timer.restartSoonAfter(0);
        }
      }
      case PreCandidate candidate -> {
        if (candidate.before().primary().equals(Optional.of(peer))) {
          timer.restartSoonAfter(0);
        }
        countVotes();
      }
      case Candidate candidate -> countVotes();
      case Primary primary -> primary.onPeerDied(peer);
    }
  }

  void onPeerAlive(ServerId peer) {
    filter.onContact(peer);
    boolean wasDead = dead.remove(peer);
    switch (state) {
      case Backup backup -> {
        if (wasDead && backup.primary().equals(Optional.of(peer))) {
          followAgain(backup);
        }
      }
      case PreCandidate candidate -> {
        if (wasDead && candidate.before().primary().equals(Optional.of(peer))) {
          followAgain(candidate.before());
        }
      }
      case Candidate candidate -> {}
      case Primary primary -> primary.onPeerAlive(peer);
    }
  }

  /// Resumes following the primary after the link to it is restored. The primary may have restarted
  /// meanwhile and lost its role. This server therefore starts an election unless a heartbeat
  /// arrives within two heartbeat intervals plus a round trip.
  private void followAgain(Backup backup) {
    int ticks = 2 * settings.heartbeatTicks() + timeout.roundTripTicks();
    long aliveUntil = Math.min(backup.aliveUntil(), timer.now() + ticks);
    becomeBackup(hardState.term(), new Backup(backup.primary(), aliveUntil));
    timer.restartSoonAfter(ticks);
  }

  // ---- elections: the voter

  void onRequestVote(ServerId from, PeerMessage.RequestVote request) {
    Optional<VoteDenial> denial =
        voteRules()
            .denialOf(from, request)
            .or(() -> rollback.denialOf(request.last(), hardState.term()));
    boolean granted = denial.isEmpty();
    if (denial.equals(Optional.of(VoteDenial.LOG_BEHIND))) {
      lastResortTick = Math.min(lastResortTick, afterTimeouts(TIMEOUTS_AFTER_REJECTION));
    }
    if (request.preVote()) {
      long term = granted ? request.term() : hardState.term();
      outbox.sendAfterSync(from, new PeerMessage.VoteResponse(term, true, denial));
      if (granted && state instanceof Backup) {
        timer.yieldToCandidate();
      }
      campaignSoonIfCandidateCannotWin(denial);
      return;
    }
    // A vote request that is denied because the primary is alive does not raise this server's term.
    if (request.term() > hardState.term()
        && !denial.equals(Optional.of(VoteDenial.PRIMARY_ALIVE))) {
      becomeBackup(request.term(), Backup.WITHOUT_PRIMARY);
    }
    if (granted || denial.equals(Optional.of(VoteDenial.ROLLED_BACK))) {
      if (!(state instanceof Backup)) {
        becomeBackup(hardState.term(), Backup.WITHOUT_PRIMARY);
      }
      hardState.vote(hardState.term(), from);
      timer.restart();
    }
    outbox.sendAfterSync(from, new PeerMessage.VoteResponse(hardState.term(), false, denial));
  }

  /// Shortens the election timer if this server has just denied its vote to a candidate with an
  /// outdated log, and that candidate therefore cannot win. The candidate can expect no vote from
  /// this server, from the previous primary or from a dead server. It cannot win if the remaining
  /// voters are too few for a quorum.
  private void campaignSoonIfCandidateCannotWin(Optional<VoteDenial> denial) {
    if (denial.equals(Optional.of(VoteDenial.LOG_BEHIND)) && state instanceof Backup) {
      Set<ServerId> unavailable = silent();
      unavailable.add(self);
      if (!Quorum.reached(membership(), voter -> !unavailable.contains(voter))) {
        timer.shorten();
      }
    }
  }

  private VoteRules voteRules() {
    LogPosition last = log.lastPossible();
    return switch (state) {
      case Backup backup -> {
        boolean alive = timer.now() < backup.aliveUntil();
        Optional<ServerId> livePrimary = backup.primary().filter(id -> alive && !dead.contains(id));
        yield new VoteRules(
            hardState.current(), last, livePrimary, alive && backup.primary().isEmpty());
      }
      case PreCandidate candidate ->
          new VoteRules(hardState.current(), last, Optional.empty(), false);
      case Candidate candidate -> new VoteRules(hardState.current(), last, Optional.empty(), false);
      case Primary primary -> new VoteRules(hardState.current(), last, Optional.of(self), false);
    };
  }

  // ---- elections: the candidate

  void onVoteResponse(ServerId from, PeerMessage.VoteResponse response) {
    if (membership().member(from).isEmpty()) {
      return;
    }
    // Measure round-trip times only with real votes, which are requested once per term. Pre-vote
    // requests are retried in the same term, so a response cannot be matched to its request.
    candidacy
        .filter(request -> !response.preVote() && response.term() == request.term())
        .filter(_ -> state instanceof Candidate || state instanceof PreCandidate)
        .ifPresent(request -> timeout.onVote(from, request.requestTick(), timer.now()));
    if (!response.granted() && response.term() > hardState.term()) {
      learnTerm(response.term());
      return;
    }
    switch (state) {
      case PreCandidate(var votes, var before) -> {
        if (response.preVote()) {
          record(votes, from, response, hardState.term() + 1);
        }
      }
      case Candidate(var votes) -> {
        if (!response.preVote()) {
          record(votes, from, response, hardState.term());
        }
      }
      case Backup backup -> {} // the response arrived after the election ended
      case Primary primary -> {} // the response arrived after the election was won
    }
  }

  private void record(
      Votes votes, ServerId from, PeerMessage.VoteResponse response, long requestedTerm) {
    if (response.denial().equals(Optional.of(VoteDenial.ROLLED_BACK))) {
      // Like any denial, it carries the voter's own term, which for a pre-vote can be any.
      if (response.preVote() || response.term() == requestedTerm) {
        votes.grantedIfUnanimous(from);
      }
    } else if (response.denial().isPresent()) {
      // Ignore STALE_TERM. The response has no higher term, so the request that was denied must be
      // from an earlier election.
      if (response.denial().get() != VoteDenial.STALE_TERM) {
        votes.denied(from, response.denial().get());
      }
    } else if (response.term() == requestedTerm) {
      votes.granted(from);
    }
    countVotes();
  }

  private void countVotes() {
    switch (state) {
      case PreCandidate(var votes, var before) -> {
        switch (votes.outcome(membership(), dead)) {
          case WON -> becomeCandidate(false);
          case LOST -> endPreVote(votes, before);
          case OPEN -> {}
        }
      }
      case Candidate(var votes) -> {
        switch (votes.outcome(membership(), dead)) {
          case WON -> becomePrimary();
          // This server has lost the election. The usual cause is a split vote, in which no
          // candidate wins, so assume that there is no primary to follow.
          case LOST -> endCandidacy(Backup.WITHOUT_PRIMARY, !votes.deniedForLog());
          case OPEN -> retrySoonIfSplit(votes);
        }
      }
      case Backup backup -> {}
      case Primary primary -> {}
    }
  }

  /// Ends a pre-vote that this server has lost. If a voter reported that the previous primary is
  /// alive, this server follows that primary again. Otherwise it forgets the primary. The pre-vote
  /// may have failed because too many voters are dead. In that case, the previous primary has no
  /// quorum either, and clients must be told that there is no primary.
  private void endPreVote(Votes votes, Backup before) {
    boolean primaryAlive = votes.deniedFor(VoteDenial.PRIMARY_ALIVE);
    boolean soon = (!primaryAlive || isDead(before.primary())) && !votes.deniedForLog();
    endCandidacy(primaryAlive ? before : Backup.WITHOUT_PRIMARY, soon);
  }

  private void endCandidacy(Backup backup, boolean againSoon) {
    becomeBackup(hardState.term(), backup);
    if (againSoon) {
      timer.restartSoonAfter(0);
    }
  }

  /// Schedules an early new election if the vote is split. The vote counts as split if this server
  /// can no longer win without the vote of the previous primary, which has probably failed. If the
  /// previous primary's vote does arrive before the new election starts, it is counted as usual.
  private void retrySoonIfSplit(Votes votes) {
    if (votes.deniedFor(VoteDenial.ALREADY_VOTED)
        && !votes.deniedForLog()
        && votes.outcome(membership(), silent()) == Votes.Outcome.LOST) {
      timer.restartSoonAfter(0);
    }
  }

  /// Returns the servers from which no vote is expected: the dead ones and the previous primary.
  private Set<ServerId> silent() {
    Set<ServerId> silent = new TreeSet<>(dead);
    previousPrimary.ifPresent(silent::add);
    return silent;
  }

  private boolean isDead(Optional<ServerId> primary) {
    return primary.isPresent() && dead.contains(primary.get());
  }

  /// Adopts a higher term seen in a response, stepping down if this server is primary. Also
  /// schedules an early election: the responding server rejects all messages from lower terms, so
  /// it needs a primary of a new term. Does nothing if this server is a backup that follows a live
  /// primary.
  void learnTerm(long term) {
    if (voteRules().livePrimary().filter(id -> !id.equals(self)).isEmpty()) {
      campaignSoon(term);
    }
  }

  /// Becomes a backup without a primary in `term`, and starts an election after a short timeout.
  private void campaignSoon(long term) {
    becomeBackup(term, Backup.WITHOUT_PRIMARY);
    timer.restartSoonAfter(0);
  }

  void onTakeOver(ServerId from, PeerMessage.TakeOver takeOver) {
    if (takeOver.term() == hardState.term()
        && primary().equals(Optional.of(from))
        && !from.equals(self)
        && log.hasState()
        && !isIncomplete()
        && membership().counts(self)) {
      becomeCandidate(true);
    }
  }

  // ---- following a primary

  /// Follows `from` as the primary of `term`. Returns false if the term is stale. The sender need
  /// not be in this server's membership, which may be outdated (thesis §4.1).
  boolean tryFollow(ServerId from, long term) {
    if (term < hardState.term()) {
      return false;
    }
    dead.remove(from);
    boolean another =
        term == hardState.term() && primary().map(known -> !known.equals(from)).orElse(false);
    Check.that(!another, "found two primaries in term %d: %s and %s", term, primary(), from);
    becomeBackup(term, new Backup(Optional.of(from), timer.now() + timeout.min()));
    timer.restart();
    timer.onPrimary();
    previousPrimary = Optional.of(from);
    lastResortTick = afterTimeouts(TIMEOUTS_WITHOUT_CANDIDATE);
    return true;
  }

  /// Adopts the election timing from a heartbeat, and follows its sender. Returns false if the term
  /// is stale.
  boolean onHeartbeat(ServerId from, PeerMessage.Heartbeat heartbeat) {
    if (heartbeat.term() >= hardState.term()) {
      timeout.adopt(heartbeat.timing());
    }
    return tryFollow(from, heartbeat.term());
  }

  // ---- changes of role

  private void becomeBackup(long term, Backup backup) {
    hardState.enter(term);
    switch (state) {
      case Backup already -> {}
      case PreCandidate candidate -> timer.restart();
      case Candidate candidate -> timer.restart();
      case Primary primary -> {
        primary.rejectReads();
        timer.restart();
      }
    }
    state = backup;
  }

  private void becomePreCandidate() {
    Backup before =
        switch (state) {
          case Backup backup -> backup;
          case PreCandidate again -> again.before();
          case Candidate lost -> Backup.WITHOUT_PRIMARY;
          case Primary primary ->
              throw new IllegalStateException(
                  "cannot start a pre-vote: this server is already primary");
        };
    timer.onAttempt();
    timer.restart();
    if (isDead(before.primary())) {
      timer.restartSoonAfter(timeout.roundTripTicks());
    }
    state = new PreCandidate(ownVote(), before);
    requestVotes(Timeline.termAfter(hardState.term()), true, false);
  }

  private void becomeCandidate(boolean takeOver) {
    hardState.vote(Timeline.termAfter(hardState.term()), self);
    candidacy = Optional.of(new Candidacy(hardState.term(), timer.now()));
    timeout.reset();
    timer.restart();
    state = new Candidate(ownVote());
    requestVotes(hardState.term(), false, takeOver);
  }

  private Votes ownVote() {
    Votes votes = new Votes();
    if (rollback.isPending()) {
      votes.grantedIfUnanimous(self);
    } else {
      votes.granted(self);
    }
    return votes;
  }

  private void requestVotes(long term, boolean preVote, boolean takeOver) {
    for (ServerId voter : membership().voters()) {
      if (!voter.equals(self)) {
        outbox.sendAfterSync(
            voter, new PeerMessage.RequestVote(term, preVote, takeOver, log.last()));
      }
    }
    countVotes();
  }

  private Primary newPrimary() {
    return new Primary(self, hardState.term(), settings, log, outbox, timer, preference);
  }

  private void becomePrimary() {
    timer.onPrimary();
    previousPrimary = Optional.empty();
    Primary primary = newPrimary();
    state = primary;
    if (!primary.bootstrapNeeded()) {
      primary.append(noop);
    }
  }

  // ---- timelines

  /// Steps down to backup in the same term. Used when there is a primary of a higher timeline, or
  /// when this server must not start elections.
  void stepDown() {
    if (!(state instanceof Backup)) {
      becomeBackup(hardState.term(), Backup.WITHOUT_PRIMARY);
    }
  }

  Optional<Membership> soloMembership(boolean forced) {
    return forced
        ? soloRules(filter::isSilent).flatMap(SoloRules::forcedMembership)
        : soloMembership(filter::isSilent);
  }

  /// Returns whether this server could safely create a timeline once the other voter has been
  /// silent for long enough.
  boolean canGoSoloOnceSilent() {
    return soloMembership(voter -> true).isPresent();
  }

  private Optional<Membership> soloMembership(Predicate<ServerId> silent) {
    return filter.higherPrimary().isPresent() || isIncomplete()
        ? Optional.empty()
        : soloRules(silent).flatMap(SoloRules::safeMembership);
  }

  private Optional<SoloRules> soloRules(Predicate<ServerId> silent) {
    return settings.survivorTicks() == 0 || primary().isPresent() || !log.hasState()
        ? Optional.empty()
        : Optional.of(
            new SoloRules(
                self, Timeline.of(hardState.term()), membership(), log.appliedIndex(), silent));
  }

  /// Creates a timeline with this server as its primary, if that is still allowed (DESIGN, rule
  /// 29). The new term, the vote and the timeline's first entry are made durable together, before
  /// any message is sent. Log entries after the applied index are kept, and are committed together
  /// with that first entry.
  void onTimelineProposed(MembershipReader memberships, Event.TimelineProposed event) {
    int highest = Math.max(Timeline.of(hardState.term()).number(), filter.highestNumber());
    long term = new Timeline(highest + 1, self.value()).firstTerm();
    LogEntry entry = new LogEntry(log.last().index() + 1, term, event.command());
    Optional<Membership> proposed = memberships.membershipOf(entry);
    Optional<Membership> wanted = soloMembership(event.forced());
    if (proposed.isPresent() && wanted.map(proposed.get()::hasSameMembers).orElse(false)) {
      hardState.vote(term, self);
      filter.onTimelineCreated();
      timer.onPrimary();
      previousPrimary = Optional.empty();
      Primary primary = newPrimary();
      state = primary;
      primary.append(event.command());
    }
  }

  Optional<Membership> automaticChange() {
    return state instanceof Primary primary
        ? primary.automaticChange(dead::contains)
        : Optional.empty();
  }

  // ---- the end of a step

  /// Returns the hard state if it has changed since the last call.
  Optional<HardState> takeUnsaved() {
    return hardState.takeUnsaved();
  }

  void checkInvariants() {
    hardState.checkInvariants(log.last());
    if (state instanceof Primary primary) {
      primary.checkInvariants();
    }
  }

  /// Decides whether an isolated server may create a timeline (DESIGN, rules 28 and 37). Has no
  /// side effects.
  ///
  /// @param own the timeline of this server's term
  /// @param latest the latest membership in this server's log
  /// @param appliedIndex this server's applied index; entries up to it are known to be committed,
  ///   even after a restart
  /// @param silent tests whether a server has been silent for `ReplicaSettings.survivorTicks`
  private record SoloRules(
      ServerId self,
      Timeline own,
      Membership latest,
      long appliedIndex,
      Predicate<ServerId> silent) {
    /// Returns the membership for a new timeline, or empty if creating a timeline could lose
    /// committed entries. Creating a timeline is safe if this server is one of exactly two voters.
    /// Every commit then needs both voters, so this server has every committed entry. The two-voter
    /// membership must be the latest membership in the log, and must be committed.
    Optional<Membership> safeMembership() {
      boolean isSafe =
          latest.voters().size() == 2
              && latest.counts(self)
              && latest.isBootstrapped()
              // The membership must be from this server's current timeline. A server that is moving
              // to a timeline may have copied only the log from before that timeline began. Its
              // membership is then outdated (DESIGN, rule 32b).
              && Timeline.of(latest.term()).equals(own)
              && latest.index() <= appliedIndex;
      return isSafe && latest.voters().stream().allMatch(id -> id.equals(self) || silent.test(id))
          ? Optional.of(alone())
          : Optional.empty();
    }

    /// Returns the membership for a new timeline that is forced by an operator. Committed entries
    /// may be lost.
    Optional<Membership> forcedMembership() {
      boolean known = latest.member(self).flatMap(Member::key).isPresent();
      return latest.isBootstrapped() && known ? Optional.of(alone()) : Optional.empty();
    }

    /// Returns the membership with this server as the only voter and all others as learners.
    private Membership alone() {
      List<Member> members =
          latest.members().stream()
              .map(member -> member.withVote(member.id().equals(self)))
              .toList();
      return new Membership(0, members, latest.retired());
    }
  }

  /// Tracks this server's term and vote, and whether they have changed since they were last saved.
  private static final class HardStateTracker {
    private HardState current;
    private HardState saved;

    HardStateTracker(HardState stored) {
      current = stored;
      saved = stored;
    }

    HardState current() {
      return current;
    }

    long term() {
      return current.term();
    }

    /// Moves to `term`, and clears the vote if the term is new.
    void enter(long term) {
      Check.that(
          term >= current.term(), "new term %d is below the current term %d", term, current.term());
      if (term > current.term()) {
        current = new HardState(term, Optional.empty());
      }
    }

    /// Records a vote for `candidate` in `term`, which must not be lower than the current term.
    void vote(long term, ServerId candidate) {
      current = new HardState(term, Optional.of(candidate));
    }

    /// Returns the hard state if it has changed since the last call.
    Optional<HardState> takeUnsaved() {
      Optional<HardState> changed = current.equals(saved) ? Optional.empty() : Optional.of(current);
      saved = current;
      return changed;
    }

    /// Checks that the term never decreases, and that a vote does not change within its term.
    void checkInvariants(LogPosition last) {
      Check.that(
          current.term() >= saved.term()
              && current.term() >= last.term()
              && (current.term() > saved.term()
                  || saved.vote().isEmpty()
                  || current.vote().equals(saved.vote())),
          "hard state %s conflicts with the saved hard state %s or the last log position %s",
          current,
          saved,
          last);
    }
  }
}
