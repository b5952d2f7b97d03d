package holdfast.replication;

import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Membership;
import holdfast.replication.log.MembershipReader;
import holdfast.replication.log.ReplicatedLog;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.replication.member.MemberRules;
import holdfast.replication.member.MemberRules.ChangeDenial;
import holdfast.replication.member.MemberRules.ChangeStep;
import holdfast.replication.member.Quorum;
import holdfast.util.Check;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/// The primary's state in its term: appends commands to the log, replicates it, advances the commit
/// index, confirms reads and hands over.
final class Primary implements RoleState {
  /// Batches read from disk in one step for one lagging member, so that the step stays short.
  private static final int DISK_BATCHES_PER_STEP = 1;

  /// A planned hand-over (thesis §3.10).
  ///
  /// @param askedTick when TAKE_OVER was last sent
  private record HandOver(ServerId target, long sinceTick, Optional<Long> askedTick) {}

  private record Uncommitted(long lastIndex, long bytes) {}

  private final ServerId self;
  private final long term;
  private final ReplicaSettings settings;
  private final ElectionTimeout timeout;
  private final PrimaryPreference preference;
  private final ReplicatedLog log;
  private final Outbox outbox;
  private final ProgressTracker members;
  private final ReadIndexes reads = new ReadIndexes();
  private final ArrayDeque<Uncommitted> uncommitted = new ArrayDeque<>();
  private long uncommittedBytes;
  private long heartbeatTick;
  private long now;
  private Optional<HandOver> handOver = Optional.empty();

  /// The order in which others should stand for election if this server dies.
  private List<ServerId> successors = List.of();

  Primary(
      ServerId self,
      long term,
      ReplicaSettings settings,
      ReplicatedLog log,
      Outbox outbox,
      ElectionTimer timer,
      PrimaryPreference preference) {
    this.self = self;
    this.term = term;
    this.settings = settings;
    this.log = log;
    this.outbox = outbox;
    this.timeout = timer.timeout();
    this.preference = preference;
    this.now = timer.now();
    this.members = new ProgressTracker(self, term, settings, log, now, timeout);
    timeout.update(membership().voters(), membership().quorum() - 1);
    beginRound();
  }

  private Membership membership() {
    return log.memberships().latest();
  }

  /// Returns whether this primary was elected with an empty log and no membership in it: the first
  /// entry must found the cluster. The log may start after a copied state that the cluster is
  /// founded from.
  boolean foundingWanted() {
    return !membership().founded() && log.last().equals(log.compacted());
  }

  boolean committedInOwnTerm() {
    return log.termAt(log.commitIndex()).equals(Optional.of(term));
  }

  /// A primary without a database takes no proposals: it only brings a successor up to date.
  boolean handingOver() {
    return handOver.isPresent() || !log.hasState();
  }

  ProgressTracker members() {
    return members;
  }

  // ---- the log

  void append(byte[] command) {
    long index = log.last().index() + 1;
    log.append(new LogEntry(index, term, command));
    uncommitted.addLast(new Uncommitted(index, command.length));
    uncommittedBytes += command.length;
    members.followMembership();
  }

  /// Appends the founding entry, unless it is no longer wanted or its members could never commit
  /// it: votes and acknowledgements count only from members whose key it names.
  void onFounded(MembershipReader memberships, byte[] command) {
    if (!foundingWanted()) {
      return;
    }
    Optional<Membership> stated =
        memberships.membershipOf(new LogEntry(log.last().index() + 1, term, command));
    if (stated.isPresent() && Quorum.reached(stated.get(), id -> true)) {
      append(command);
    }
  }

  /// Appends proposals in order. After one refusal all later ones are refused, too, so that none
  /// overtakes another.
  void onProposed(List<Event.Proposal> proposals) {
    Optional<Answer.Reason> refusal = Optional.empty();
    for (Event.Proposal proposal : proposals) {
      refusal = refusal.or(() -> refusalOf(proposal.command().length));
      if (refusal.isPresent()) {
        outbox.answer(new Answer.Refused(proposal.proposalId(), refusal.get()));
      } else {
        append(proposal.command());
        outbox.answer(new Answer.Appended(proposal.proposalId(), log.last()));
      }
    }
  }

  private Optional<Answer.Reason> refusalOf(int bytes) {
    if (handingOver()) {
      return Optional.of(Answer.Reason.HANDING_OVER);
    }
    boolean full =
        uncommittedBytes > 0 && uncommittedBytes + bytes > settings.uncommittedBytesMax();
    // Before the founding entry there is no cluster that could commit a command.
    return full || foundingWanted() ? Optional.of(Answer.Reason.BUSY) : Optional.empty();
  }

  // ---- the membership

  /// Appends the membership that `command` states, unless there is a denial.
  void onChangeProposed(MembershipReader memberships, byte[] command) {
    LogEntry entry = new LogEntry(log.last().index() + 1, term, command);
    Optional<Membership> wanted = memberships.membershipOf(entry);
    if (wanted.isPresent() && denialOf(wanted.get()).isEmpty()) {
      append(command);
    }
  }

  Optional<ChangeDenial> denialOf(Membership wanted) {
    return notReady().or(() -> rules().denialOf(wanted));
  }

  /// A primary knows which membership is committed only after it has committed an entry of its own
  /// term (thesis §4.1, and its erratum). Only one change may be pending at a time.
  private Optional<ChangeDenial> notReady() {
    if (!committedInOwnTerm() || !membership().founded() || hasLeft()) {
      return Optional.of(ChangeDenial.NOT_READY);
    }
    if (membership().index() > log.commitIndex()) {
      return Optional.of(ChangeDenial.CHANGE_PENDING);
    }
    return handOver.map(_ -> ChangeDenial.HANDING_OVER);
  }

  private MemberRules rules() {
    return new MemberRules(
        self,
        membership(),
        members::answers,
        members::isInSync,
        members::hasStayedInSync,
        settings.survivorTicks() > 0);
  }

  /// Returns whether a committed membership leaves this server out: it steps down (thesis §4.2.2).
  boolean hasLeft() {
    return membership().founded()
        && !log.memberships().views().pending()
        && !membership().isVoter(self);
  }

  ChangeStep toward(MemberChange change) {
    Optional<ChangeDenial> notReady = notReady();
    if (notReady.isEmpty()) {
      return rules().toward(change);
    }
    if (notReady.equals(Optional.of(ChangeDenial.CHANGE_PENDING))) {
      return new ChangeStep.Later(
          "the change at log index %d waits for a majority".formatted(membership().index()));
    }
    return new ChangeStep.Later(
        handingOver()
            ? "the primary is handing over"
            : "the primary has committed nothing in its term yet");
  }

  /// @param dead servers whose process is known to have died
  Optional<Membership> ownChange(Predicate<ServerId> dead) {
    if (notReady().isPresent()) {
      return Optional.empty();
    }
    Optional<Membership> demotion =
        settings.survivorTicks() > 0
            ? rules().demotion(voter -> members.isGone(voter, dead.test(voter)))
            : Optional.empty();
    return demotion.or(() -> rules().promotion());
  }

  // ---- time

  void onTick(long tick) {
    now = tick;
    members.onTick(tick);
    if (now - heartbeatTick >= settings.heartbeatTicks()) {
      successors = members.successors(preference);
      timeout.update(successors, membership().quorum() - 1);
      beginRound();
    }
    if (handOver.isPresent() && now - handOver.get().sinceTick() >= timeout.max()) {
      handOver = Optional.empty();
    }
  }

  /// The ticks until the next heartbeat; 1 if something else may be due before.
  int ticksToTimer(long tick) {
    long toHeartbeat = heartbeatTick + settings.heartbeatTicks() - tick;
    return toHeartbeat > 1 && handOver.isEmpty() && members.hearsQuorum(tick + toHeartbeat)
        ? (int) toHeartbeat
        : 1;
  }

  private void beginRound() {
    long round = members.beginRound();
    heartbeatTick = now;
    members.forEach((peer, progress) -> {
      long known = Math.min(log.commitIndex(), progress.match());
      int before = successors.contains(peer) ? successors.indexOf(peer) : successors.size();
      outbox.sendBeforeSync(
          peer, new PeerMessage.Heartbeat(term, known, round, timeout.told(before)));
      progress.commitSent(known);
      progress.onHeartbeatSent(round);
    });
  }

  // ---- answers of the other members

  void onReplicateAck(ServerId from, PeerMessage.ReplicateAck ack) {
    Check.that(
        ack.matchIndex() <= log.last().index(),
        "member %s holds %d of a log of %s",
        from,
        ack.matchIndex(),
        log.last());
    members.progress(from).ifPresent(progress -> progress.onAck(ack.matchIndex(), now));
  }

  void onReplicateConflict(ServerId from, PeerMessage.ReplicateConflict refusal) {
    members
        .progress(from)
        .ifPresent(progress -> progress.onConflict(refusal.prevIndex(), retryNext(refusal)));
  }

  /// The next index to probe. If this log has entries of the conflicting term, the logs may agree
  /// up to the last of them. Otherwise all the backup's entries of that term will be replaced
  /// (thesis §3.5). The member needs a snapshot only if the logs differ where this one begins.
  private long retryNext(PeerMessage.ReplicateConflict refusal) {
    LogPosition conflict = refusal.conflict();
    long next =
        log.lastIndexOf(conflict.term())
            .map(index -> Math.max(index + 1, conflict.index()))
            .orElse(conflict.index());
    long begin = log.compacted().index();
    boolean mayReachBegin = conflict.term() > 0 && refusal.prevIndex() > begin;
    return mayReachBegin ? Math.max(next, begin + 1) : next;
  }

  void onHeartbeatAck(ServerId from, PeerMessage.HeartbeatAck ack) {
    Optional<Long> sentTick = members.sentTick(ack.round());
    Check.that(ack.round() <= members.latestRound(), "member %s acks %s", from, ack);
    // An entry that is applied anywhere is committed. Without this, a membership could wait for
    // ever for a server that has left, because the others knew that it was committed.
    log.memberships().committedSomewhereUpTo(Math.min(ack.appliedIndex(), log.last().index()));
    if (sentTick.isPresent()) {
      if (membership().isVoter(from)) {
        timeout.onAnswer(from, sentTick.get(), now);
      }
      members
          .progress(from)
          .ifPresent(progress -> {
            progress.onApplied(ack);
            progress.onHeartbeatAck(ack.round(), sentTick.get(), ack.lastIndex(), log);
          });
    }
  }

  void onTakeMeIn(ServerId from) {
    members.progress(from).ifPresent(Progress::onLowerTimeline);
  }

  void onPeerAlive(ServerId peer) {
    members.progress(peer).ifPresent(progress -> progress.onLinkUp(log.last().index()));
  }

  void onSnapshotEnded(ServerId peer, long index) {
    members
        .progress(peer)
        .ifPresent(progress -> progress.onSnapshotEnded(index, log.last().index()));
  }

  void onPeerDied(ServerId peer) {
    members.progress(peer).ifPresent(Progress::onLinkDown);
    if (handOver.isPresent() && handOver.get().target().equals(peer)) {
      handOver = Optional.empty();
    }
  }

  // ---- reads and hand-over

  void onReadRequested(long readId) {
    if (!reads.add(readId)) {
      outbox.answer(new Answer.ReadRefused(readId));
    }
  }

  /// Refuses all waiting reads, because this server is no longer primary.
  void refuseReads() {
    reads.takeAll().forEach(outbox::answer);
  }

  void onTakeOverRequested(Optional<ServerId> wanted) {
    Optional<ServerId> target =
        wanted.isPresent() ? wanted.filter(members::maySucceed) : members.successor();
    if (target.isPresent()) {
      handOver = Optional.of(new HandOver(target.get(), now, Optional.empty()));
    }
  }

  // ---- the end of a step

  /// Advances the commit index, confirms reads and sends entries, once for all events of the step.
  void finishStep() {
    advanceCommit();
    confirmReads();
    askForReads();
    members.forEach(this::replicate);
    if (!log.hasState() && handOver.isEmpty()) {
      onTakeOverRequested(Optional.empty());
    }
    handOver = handOver.map(this::askToTakeOver);
  }

  /// Advances the commit index to what a quorum holds on disk. Entries of older terms are committed
  /// only by committing one of the current term after them, never by counting replicas (Figure 8,
  /// thesis §3.6.2). This server counts itself only up to its synced index (thesis §10.2.1). While
  /// a change of voters is pending, majorities of both lists are needed.
  private void advanceCommit() {
    members.followMembership();
    long index = Quorum.index(log.memberships().views(), members::matchIndex);
    if (index > log.commitIndex() && log.termAt(index).equals(Optional.of(term))) {
      log.commit(index);
      while (!uncommitted.isEmpty() && uncommitted.getFirst().lastIndex() <= index) {
        uncommittedBytes -= uncommitted.removeFirst().bytes();
      }
      members.followMembership();
    }
  }

  private void confirmReads() {
    reads
        .takeReady(round -> Quorum.reached(membership(), voter -> members.hasAcked(voter, round)))
        .forEach(outbox::answer);
  }

  /// Starts a heartbeat round for waiting reads. Requires a committed entry of this term: only then
  /// does a primary know everything that is committed (thesis §6.4).
  private void askForReads() {
    if (!reads.roundWanted() || !committedInOwnTerm()) {
      return;
    }
    boolean alone = Quorum.reached(membership(), self::equals);
    if (!alone) {
      beginRound();
    }
    reads.asked(members.latestRound(), log.commitIndex());
    if (alone) {
      confirmReads();
    }
  }

  private void replicate(ServerId peer, Progress progress) {
    boolean sent = false;
    int diskBatches = 0;
    while (progress.entriesRoom(settings) > 0
        && (progress.next() <= log.last().index() || progress.mustProbe())) {
      long next = progress.next();
      if (next <= log.compacted().index()) {
        progress.needsSnapshot();
        return;
      }
      List<LogEntry> entries = List.of();
      if (next <= log.last().index()) {
        if (!log.inMemory(next) && ++diskBatches > DISK_BATCHES_PER_STEP) {
          break;
        }
        entries = log.entries(next, progress.entriesRoom(settings), progress.bytesRoom(settings));
        if (entries.isEmpty()) {
          break; // Damaged. Once they are compacted, the member needs a snapshot.
        }
      }
      send(peer, progress, next - 1, entries);
      sent = true;
    }
    long unsent = progress.unsentCommit(log.commitIndex());
    if (!sent && unsent > 0) {
      outbox.sendBeforeSync(peer, new PeerMessage.Commit(term, unsent));
      progress.commitSent(unsent);
    }
  }

  private void send(ServerId peer, Progress progress, long prevIndex, List<LogEntry> entries) {
    long bytes = 0;
    for (LogEntry entry : entries) {
      bytes += entry.command().length;
    }
    outbox.sendBeforeSync(
        peer,
        new PeerMessage.Replicate(term, log.positionAt(prevIndex), entries, log.commitIndex()));
    progress.sent(prevIndex, entries.size(), bytes, log.commitIndex(), now);
  }

  /// Sends TAKE_OVER once the target has all entries, and repeats it every heartbeat interval.
  private HandOver askToTakeOver(HandOver current) {
    boolean due =
        current.askedTick().map(tick -> now - tick >= settings.heartbeatTicks()).orElse(true);
    if (!due || members.matchIndex(current.target()) < log.last().index()) {
      return current;
    }
    // TAKE_OVER claims nothing about this server's disk. It must leave even when that disk is full.
    outbox.sendBeforeSync(current.target(), new PeerMessage.TakeOver(term));
    return new HandOver(current.target(), current.sinceTick(), Optional.of(now));
  }

  void checkInvariants() {
    members.forEach((peer, progress) -> progress.checkInvariants(peer, log.last().index()));
    Check.that(
        uncommittedBytes >= 0 && (uncommittedBytes == 0 || !uncommitted.isEmpty()),
        "%d uncommitted bytes in %d entries",
        uncommittedBytes,
        uncommitted.size());
  }
}
