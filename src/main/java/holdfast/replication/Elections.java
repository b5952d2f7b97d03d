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

/// Elections: this server's hard state and role, and every event that changes them (thesis §3.4,
/// §4.2.3, §6.2, §9.6).
final class Elections {
  /// A server without a database leaves the others this many of the longest election time-outs
  /// after it has refused a candidate for its log,
  private static final int REFUSED_TIMEOUTS = 2;

  /// and this many if nobody asks for its vote: the only database may be that of a learner.
  private static final int SILENT_TIMEOUTS = 20;

  private final ServerId self;
  private final ReplicaSettings settings;
  private final byte[] noop;
  private final ReplicatedLog log;
  private final Outbox outbox;
  private final ElectionTimer timer;
  private final ElectionTimeout timeout;
  private final TimelineFilter filter;

  /// Peers whose process is known to have died. They send no answers, and none of them is primary.
  private final TreeSet<ServerId> dead = new TreeSet<>();

  /// The last primary whose heartbeats were heard; empty once there is a new one. In an election it
  /// is usually the server that fell silent.
  private Optional<ServerId> followed = Optional.empty();

  private final HardStateTracker hardState;

  private RoleState state;

  /// When this server last asked for votes in its term, and the term.
  private Optional<Candidacy> candidacy = Optional.empty();

  private record Candidacy(long term, long askedTick) {}

  private PrimaryPreference preference = PrimaryPreference.NONE;

  /// Without a database, this server stands for election only from this tick on.
  private long lastResortTick;

  /// Whether this server must not stand for election, as of the last tick.
  private boolean heldBack;

  /// Starts as a backup that knows no primary, whatever role the server had before. For
  /// `electionTicksMin` it grants no vote, because it may have acknowledged a heartbeat just before
  /// it stopped; unless it has never saved a term, so that it has acknowledged none.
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
    this.lastResortTick = afterTimeouts(SILENT_TIMEOUTS);
    this.hardState = new HardStateTracker(hardState);
    this.state =
        hardState.equals(HardState.INITIAL)
            ? Backup.WITHOUT_PRIMARY
            : new Backup(Optional.empty(), settings.electionTicksMin());
  }

  /// Enters the next term without giving a vote in it, because entries of this term are lost. Its
  /// primary relies on what this server has acknowledged, and would never send it again. It learns
  /// the new term from an answer, and the next primary starts afresh.
  void leaveTerm() {
    hardState.vote(Timeline.termAfter(hardState.term()), self);
  }

  /// Sets the preferred primary: this server stands for election later than those preferred to it.
  void prefer(PrimaryPreference wanted) {
    preference = wanted;
    timer.leaveHeadStart(this::headStart);
  }

  /// The ticks this server waits longer than others: for each preferred voter that may be alive,
  /// more than the spread of the short time-outs after a primary's death.
  private int headStart() {
    return preference.preferredTo(self, membership().voters(), dead)
        * (settings.diedTicksMax() + 1);
  }

  RoleState state() {
    return state;
  }

  long term() {
    return hardState.term();
  }

  /// The primary of the current term, if known. Empty if its process is known to have died.
  Optional<ServerId> primary() {
    if (filter.superior().isPresent()) {
      return Optional.empty();
    }
    return switch (state) {
      case Backup backup -> backup.primary().filter(id -> !dead.contains(id));
      case PreCandidate asking -> Optional.empty();
      case Candidate asking -> Optional.empty();
      case Primary primary -> Optional.of(self);
    };
  }

  private Membership membership() {
    return log.memberships().latest();
  }

  // ---- time and links

  /// Advances the time. A primary that hears no quorum steps down, and soon stands for election
  /// again: if all servers were paused together, the others still follow it and would wait for its
  /// silence first. If there is a new primary, its heartbeat arrives earlier or the voters refuse.
  void onTick(Event.Tick tick) {
    int elapsed = tick.elapsed();
    int listened = tick.listened();
    Check.that(1 <= listened && listened <= elapsed, "a tick of %d, %d", elapsed, listened);
    filter.onTick(listened);
    if (!tick.mayStand() || filter.superior().isPresent()) {
      stepDown();
      timer.advance(listened);
      timer.restart(); // a whole time-out, once it may stand again
      heldBack = !tick.mayStand();
      return;
    }
    if (heldBack) {
      // Servers found a cluster as soon as they may: there is no primary to wait for.
      heldBack = false;
      timer.shorten();
    }
    if (state instanceof Primary primary) {
      timer.advance(elapsed);
      if (primary.members().hearsQuorum(timer.now()) && !primary.hasLeft()) {
        primary.onTick(timer.now());
      } else {
        standSoon(hardState.term());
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
    return winsAlone() ? 1 : timer.left();
  }

  private boolean winsAlone() {
    return !log.isInDoubt() && Quorum.reached(membership(), self::equals);
  }

  /// Starts a pre-vote. A server that does not count as a voter only waits, since it could not win.
  /// One that the latest membership leaves out stands for election until it knows that this
  /// membership is committed: it may be the only one whose log has it (thesis §4.2.2).
  private void onElectionTimeout() {
    boolean counts = membership().counts(self) || log.memberships().views().before().counts(self);
    if (counts && !log.isInDoubt() && (log.hasState() || isLastResort())) {
      becomePreCandidate();
    } else {
      becomeBackup(hardState.term(), Backup.WITHOUT_PRIMARY);
      timer.restart();
    }
  }

  /// Whether servers with a database have had their chance to win.
  private boolean isLastResort() {
    return timer.now() >= lastResortTick;
  }

  private long afterTimeouts(int count) {
    return timer.now() + (long) count * timeout.max();
  }

  /// Records that the process of `peer` died. If it was primary, this server soon stands for
  /// election instead of waiting for the whole time-out.
  void onPeerDied(ServerId peer) {
    dead.add(peer);
    switch (state) {
      case Backup backup -> {
        if (backup.primary().equals(Optional.of(peer))) {
          timer.restartSoonAfter(0);
        }
      }
      case PreCandidate asking -> {
        if (asking.before().primary().equals(Optional.of(peer))) {
          timer.restartSoonAfter(0);
        }
        countVotes();
      }
      case Candidate asking -> countVotes();
      case Primary primary -> primary.onPeerDied(peer);
    }
  }

  void onPeerAlive(ServerId peer) {
    filter.onHeard(peer);
    boolean wasDead = dead.remove(peer);
    switch (state) {
      case Backup backup -> {
        if (wasDead && backup.primary().equals(Optional.of(peer))) {
          followAgain(backup);
        }
      }
      case PreCandidate asking -> {
        if (wasDead && asking.before().primary().equals(Optional.of(peer))) {
          followAgain(asking.before());
        }
      }
      case Candidate asking -> {}
      case Primary primary -> primary.onPeerAlive(peer);
    }
  }

  /// There is a link to the primary again. If its process has restarted, it is no longer primary:
  /// it has two heartbeat intervals and a round trip to send a heartbeat.
  private void followAgain(Backup backup) {
    int ticks = 2 * settings.heartbeatTicks() + timeout.roundTripTicks();
    long heardUntil = Math.min(backup.heardUntil(), timer.now() + ticks);
    becomeBackup(hardState.term(), new Backup(backup.primary(), heardUntil));
    timer.restartSoonAfter(ticks);
  }

  // ---- elections: the voter

  void onRequestVote(ServerId from, PeerMessage.RequestVote request) {
    Optional<VoteDenial> denial = voteRules().denialOf(from, request);
    boolean granted = denial.isEmpty();
    if (denial.equals(Optional.of(VoteDenial.LOG_BEHIND))) {
      lastResortTick = Math.min(lastResortTick, afterTimeouts(REFUSED_TIMEOUTS));
    }
    if (request.preVote()) {
      long term = granted ? request.term() : hardState.term();
      outbox.sendAfterSync(from, new PeerMessage.VoteResponse(term, true, denial));
      if (granted && state instanceof Backup) {
        timer.giveWay();
      }
      standSoonInPlaceOf(denial);
      return;
    }
    // A candidate that would unseat a live primary does not change this server's term.
    if (request.term() > hardState.term()
        && !denial.equals(Optional.of(VoteDenial.PRIMARY_ALIVE))) {
      becomeBackup(request.term(), Backup.WITHOUT_PRIMARY);
    }
    if (granted) {
      if (!(state instanceof Backup)) {
        becomeBackup(hardState.term(), Backup.WITHOUT_PRIMARY);
      }
      hardState.vote(hardState.term(), from);
      timer.restart();
    }
    outbox.sendAfterSync(from, new PeerMessage.VoteResponse(hardState.term(), false, denial));
  }

  /// Stands for election soon after refusing a candidate whose log is behind, if no quorum is
  /// possible without this server while the primary is silent. That candidate cannot win, so there
  /// is nothing to wait for.
  private void standSoonInPlaceOf(Optional<VoteDenial> denial) {
    if (denial.equals(Optional.of(VoteDenial.LOG_BEHIND)) && state instanceof Backup) {
      Set<ServerId> notWith = silent();
      notWith.add(self);
      if (!Quorum.reached(membership(), voter -> !notWith.contains(voter))) {
        timer.shorten();
      }
    }
  }

  private VoteRules voteRules() {
    LogPosition last = log.lastPossible();
    return switch (state) {
      case Backup backup -> {
        boolean alive = timer.now() < backup.heardUntil();
        Optional<ServerId> heard = backup.primary().filter(id -> alive && !dead.contains(id));
        yield new VoteRules(hardState.current(), last, heard, alive && backup.primary().isEmpty());
      }
      case PreCandidate asking -> new VoteRules(hardState.current(), last, Optional.empty(), false);
      case Candidate asking -> new VoteRules(hardState.current(), last, Optional.empty(), false);
      case Primary primary -> new VoteRules(hardState.current(), last, Optional.of(self), false);
    };
  }

  // ---- elections: the candidate

  void onVoteResponse(ServerId from, PeerMessage.VoteResponse response) {
    if (membership().member(from).isEmpty()) {
      return;
    }
    // Only votes are asked for once in a term, so that it is certain which request was answered.
    candidacy
        .filter(asked -> !response.preVote() && response.term() == asked.term())
        .filter(_ -> state instanceof Candidate || state instanceof PreCandidate)
        .ifPresent(asked -> timeout.onVote(from, asked.askedTick(), timer.now()));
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
      case Backup backup -> {} // late
      case Primary primary -> {} // late
    }
  }

  private void record(
      Votes votes, ServerId from, PeerMessage.VoteResponse response, long termAskedFor) {
    if (response.denial().isPresent()) {
      // STALE_TERM without a higher term answers a request of an earlier term.
      if (response.denial().get() != VoteDenial.STALE_TERM) {
        votes.denied(from, response.denial().get());
      }
    } else if (response.term() == termAskedFor) {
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
          // Usually a split vote. The voters that answered have no primary.
          case LOST -> endCandidacy(Backup.WITHOUT_PRIMARY, !votes.refusedForTheLog());
          case OPEN -> standAgainSoonIfSplit(votes);
        }
      }
      case Backup backup -> {}
      case Primary primary -> {}
    }
  }

  /// Ends a lost pre-vote. The previous primary is followed again only if a voter reports that it
  /// is alive. If too many voters are dead instead, the primary has lost its quorum, too, and
  /// clients must learn that there is none.
  private void endPreVote(Votes votes, Backup before) {
    boolean lives = votes.refusedFor(VoteDenial.PRIMARY_ALIVE);
    boolean soon = (!lives || isDead(before.primary())) && !votes.refusedForTheLog();
    endCandidacy(lives ? before : Backup.WITHOUT_PRIMARY, soon);
  }

  private void endCandidacy(Backup backup, boolean againSoon) {
    becomeBackup(hardState.term(), backup);
    if (againSoon) {
      timer.restartSoonAfter(0);
    }
  }

  /// Stands for election again soon if the votes were split and only the silent primary's vote
  /// could still decide. If that vote arrives after all, it counts.
  private void standAgainSoonIfSplit(Votes votes) {
    if (votes.refusedFor(VoteDenial.ALREADY_VOTED)
        && !votes.refusedForTheLog()
        && votes.outcome(membership(), silent()) == Votes.Outcome.LOST) {
      timer.restartSoonAfter(0);
    }
  }

  /// The servers from which no vote is expected: the dead ones, and the primary that fell silent.
  private Set<ServerId> silent() {
    Set<ServerId> silent = new TreeSet<>(dead);
    followed.ifPresent(silent::add);
    return silent;
  }

  private boolean isDead(Optional<ServerId> primary) {
    return primary.isPresent() && dead.contains(primary.get());
  }

  /// Adopts the higher term of an answer, unless this server follows a live primary. Then the
  /// server with the higher term can be elected in the next one. If this server is primary, it
  /// steps down, at the cost of one election.
  void learnTerm(long term) {
    if (voteRules().heardPrimary().filter(id -> !id.equals(self)).isEmpty()) {
      standSoon(term);
    }
  }

  /// Becomes a backup without a primary in `term` and stands for election after a short time-out.
  private void standSoon(long term) {
    becomeBackup(term, Backup.WITHOUT_PRIMARY);
    timer.restartSoonAfter(0);
  }

  void onTakeOver(ServerId from, PeerMessage.TakeOver takeOver) {
    if (takeOver.term() == hardState.term()
        && primary().equals(Optional.of(from))
        && !from.equals(self)
        && log.hasState()
        && !log.isInDoubt()
        && membership().counts(self)) {
      becomeCandidate(true);
    }
  }

  // ---- following a primary

  /// Follows `from` as the primary of `term`. Returns false if the term is over. The sender need
  /// not be in this server's membership, which may lag (thesis §4.1).
  boolean follows(ServerId from, long term) {
    if (term < hardState.term()) {
      return false;
    }
    dead.remove(from);
    boolean another =
        term == hardState.term() && primary().map(known -> !known.equals(from)).orElse(false);
    Check.that(!another, "two primaries in term %d: %s and %s", term, primary(), from);
    becomeBackup(term, new Backup(Optional.of(from), timer.now() + timeout.min()));
    timer.restart();
    timer.onPrimary();
    followed = Optional.of(from);
    lastResortTick = afterTimeouts(SILENT_TIMEOUTS);
    return true;
  }

  /// Follows the sender as above, with the election time-out that it tells.
  boolean onHeartbeat(ServerId from, PeerMessage.Heartbeat heartbeat) {
    if (heartbeat.term() >= hardState.term()) {
      timeout.follow(heartbeat.timing());
    }
    return follows(from, heartbeat.term());
  }

  // ---- changes of role

  private void becomeBackup(long term, Backup backup) {
    hardState.enter(term);
    switch (state) {
      case Backup already -> {}
      case PreCandidate asking -> timer.restart();
      case Candidate asking -> timer.restart();
      case Primary primary -> {
        primary.refuseReads();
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
          case Primary primary -> throw new IllegalStateException("a primary asks for votes");
        };
    timer.onAttempt();
    timer.restart();
    if (isDead(before.primary())) {
      timer.restartSoonAfter(timeout.roundTripTicks());
    }
    Votes votes = new Votes();
    votes.granted(self);
    state = new PreCandidate(votes, before);
    askForVotes(Timeline.termAfter(hardState.term()), true, false);
  }

  private void becomeCandidate(boolean takeOver) {
    hardState.vote(Timeline.termAfter(hardState.term()), self);
    candidacy = Optional.of(new Candidacy(hardState.term(), timer.now()));
    timeout.reset();
    timer.restart();
    Votes votes = new Votes();
    votes.granted(self);
    state = new Candidate(votes);
    askForVotes(hardState.term(), false, takeOver);
  }

  private void askForVotes(long term, boolean preVote, boolean takeOver) {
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
    followed = Optional.empty();
    Primary primary = newPrimary();
    state = primary;
    if (!primary.foundingWanted()) {
      primary.append(noop);
    }
  }

  // ---- timelines

  /// Steps down to backup in the same term: there is a primary of a higher timeline, or of another
  /// cluster than this server would found.
  void stepDown() {
    if (!(state instanceof Backup)) {
      becomeBackup(hardState.term(), Backup.WITHOUT_PRIMARY);
    }
  }

  Optional<Membership> foundable(boolean forced) {
    return forced
        ? foundingRules(filter::isSilent).flatMap(FoundingRules::foundableByForce)
        : foundable(filter::isSilent);
  }

  /// Returns whether only the other voter's silence is missing to found a timeline without loss.
  boolean foundableOnceSilent() {
    return foundable(voter -> true).isPresent();
  }

  private Optional<Membership> foundable(Predicate<ServerId> silent) {
    return filter.superior().isPresent() || log.isInDoubt()
        ? Optional.empty()
        : foundingRules(silent).flatMap(FoundingRules::foundable);
  }

  private Optional<FoundingRules> foundingRules(Predicate<ServerId> silent) {
    return settings.survivorTicks() == 0 || primary().isPresent() || !log.hasState()
        ? Optional.empty()
        : Optional.of(
            new FoundingRules(
                self, Timeline.of(hardState.term()), membership(), log.appliedIndex(), silent));
  }

  /// Founds a timeline, if that is still allowed (survivor rule 4). Term, vote and entry are made
  /// durable together, before any message leaves. Entries after the applied index are kept and are
  /// committed with the founding entry.
  void onTimelineFounded(MembershipReader memberships, Event.TimelineFounded founded) {
    int highest = Math.max(Timeline.of(hardState.term()).number(), filter.highestNumber());
    long term = new Timeline(highest + 1, self.value()).firstTerm();
    LogEntry entry = new LogEntry(log.last().index() + 1, term, founded.command());
    Optional<Membership> stated = memberships.membershipOf(entry);
    Optional<Membership> wanted = foundable(founded.forced());
    if (stated.isPresent() && wanted.map(stated.get()::statesSame).orElse(false)) {
      hardState.vote(term, self);
      filter.onFounded();
      timer.onPrimary();
      followed = Optional.empty();
      Primary primary = newPrimary();
      state = primary;
      primary.append(founded.command());
    }
  }

  Optional<Membership> ownChange() {
    return state instanceof Primary primary ? primary.ownChange(dead::contains) : Optional.empty();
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

  /// The rules by which a server that is cut off may found a timeline (survivor rules 3 and 12), as
  /// decisions that change nothing.
  ///
  /// @param own the timeline of this server's term
  /// @param latest the latest membership in its log
  /// @param appliedIndex everything up to here is known to be committed, and that knowledge is on
  ///   disk
  /// @param silent whether a server has not been heard for `ReplicaSettings.survivorTicks`
  private record FoundingRules(
      ServerId self,
      Timeline own,
      Membership latest,
      long appliedIndex,
      Predicate<ServerId> silent) {
    /// The membership to found a timeline with, if this server has everything that its timeline has
    /// acknowledged or will acknowledge. That holds if there are two voters, since both are needed
    /// for every commit, and if their membership is committed with no later one in the log.
    Optional<Membership> foundable() {
      boolean both =
          latest.voters().size() == 2
              && latest.counts(self)
              && latest.founded()
              // Otherwise this log, which was copied or received, may end before its own timeline
              // was
              // founded (rule 7b).
              && Timeline.of(latest.term()).equals(own)
              && latest.index() <= appliedIndex;
      return both && latest.voters().stream().allMatch(id -> id.equals(self) || silent.test(id))
          ? Optional.of(alone())
          : Optional.empty();
    }

    /// The membership to found a timeline with when an operator demands it, without that guarantee.
    Optional<Membership> foundableByForce() {
      boolean known = latest.member(self).flatMap(Member::key).isPresent();
      return latest.founded() && known ? Optional.of(alone()) : Optional.empty();
    }

    /// The membership with this server as the only voter and all others as learners.
    private Membership alone() {
      List<Member> members =
          latest.members().stream()
              .map(member -> member.withVote(member.id().equals(self)))
              .toList();
      return new Membership(0, members, latest.retired());
    }
  }

  /// This server's term and vote, and what of them was handed out for saving.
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

    /// Enters `term`, without a vote if it is a later one.
    void enter(long term) {
      Check.that(term >= current.term(), "term %d after %d", term, current.term());
      if (term > current.term()) {
        current = new HardState(term, Optional.empty());
      }
    }

    /// Votes for `candidate` in `term`, which is the current or a later one.
    void vote(long term, ServerId candidate) {
      current = new HardState(term, Optional.of(candidate));
    }

    /// Returns the hard state if it has changed since the last call.
    Optional<HardState> takeUnsaved() {
      Optional<HardState> changed = current.equals(saved) ? Optional.empty() : Optional.of(current);
      saved = current;
      return changed;
    }

    /// The term never falls, and a vote does not change within its term.
    void checkInvariants(LogPosition last) {
      Check.that(
          current.term() >= saved.term()
              && current.term() >= last.term()
              && (current.term() > saved.term()
                  || saved.vote().isEmpty()
                  || current.vote().equals(saved.vote())),
          "hard state %s after %s, log ends at %s",
          current,
          saved,
          last);
    }
  }
}
