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

/// The primary role for one term. It appends commands to the log, replicates them, advances the
/// commit index, confirms reads and performs hand-overs.
final class Primary implements RoleState {
  /// The maximum number of batches read from disk per step for one lagging member. This keeps steps
  /// short.
  private static final int DISK_BATCHES_PER_STEP = 1;

  /// A planned hand-over (thesis §3.10).
  ///
  /// @param requestTick when TAKE_OVER was last sent
  private record HandOver(ServerId target, long sinceTick, Optional<Long> requestTick) {}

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

  /// The order in which the other voters should start elections if this server fails.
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

  /// Returns whether the next entry must be the one that bootstraps the cluster. That is the case
  /// if the log is empty and no membership has been bootstrapped. The empty log need not start at
  /// index 0, because a cluster can be bootstrapped from a restored database.
  boolean bootstrapNeeded() {
    return !membership().isBootstrapped() && log.last().equals(log.compactedPosition());
  }

  boolean committedInOwnTerm() {
    return log.termAt(log.commitIndex()).equals(Optional.of(term));
  }

  /// Returns whether this primary is handing over its role, and therefore rejects proposals. A
  /// primary that has lost its database is always handing over, because it cannot serve clients.
  /// Its only task is to replicate its log to a successor.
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
    members.updateMembers();
  }

  /// Appends the bootstrap entry, unless it is no longer needed or could never be committed. To be
  /// committed, the entry must list member keys for a quorum of voters, because votes and
  /// acknowledgements count only from members with a key.
  void onBootstrapProposed(MembershipReader memberships, byte[] command) {
    if (!bootstrapNeeded()) {
      return;
    }
    Optional<Membership> proposed =
        memberships.membershipOf(new LogEntry(log.last().index() + 1, term, command));
    if (proposed.isPresent() && Quorum.reached(proposed.get(), id -> true)) {
      append(command);
    }
  }

  /// Appends proposals in order. Once one is rejected, all later ones are rejected too, so that
  /// they cannot be reordered.
  void onProposed(List<Event.Proposal> proposals) {
    Optional<ReplicaResponse.Reason> rejection = Optional.empty();
    for (Event.Proposal proposal : proposals) {
      rejection = rejection.or(() -> rejectionOf(proposal.command().length));
      if (rejection.isPresent()) {
        outbox.respond(new ReplicaResponse.Rejected(proposal.proposalId(), rejection.get()));
      } else {
        append(proposal.command());
        outbox.respond(new ReplicaResponse.Appended(proposal.proposalId(), log.last()));
      }
    }
  }

  private Optional<ReplicaResponse.Reason> rejectionOf(int bytes) {
    if (handingOver()) {
      return Optional.of(ReplicaResponse.Reason.HANDING_OVER);
    }
    boolean full =
        uncommittedBytes > 0 && uncommittedBytes + bytes > settings.uncommittedBytesMax();
    // Before the bootstrap entry, there is no cluster that could commit a command.
    return full || bootstrapNeeded() ? Optional.of(ReplicaResponse.Reason.BUSY) : Optional.empty();
  }

  // ---- the membership

  /// Appends the membership change in `command`, unless `denialOf` rejects it.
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

  /// Returns the reason why no membership change can start now, or empty if a change can start. A
  /// primary knows which membership is committed only after it has committed an entry of its own
  /// term (thesis §4.1, and its erratum). Only one change may be pending at a time.
  private Optional<ChangeDenial> notReady() {
    if (!committedInOwnTerm() || !membership().isBootstrapped() || isRemoved()) {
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
        members::isResponsive,
        members::isInSync,
        members::hasStayedInSync,
        settings.survivorTicks() > 0);
  }

  /// Returns whether this server must step down because a committed membership change has removed
  /// it from the voters (thesis §4.2.2).
  boolean isRemoved() {
    return membership().isBootstrapped()
        && !log.memberships().joint().pending()
        && !membership().isVoter(self);
  }

  ChangeStep nextStep(MemberChange change) {
    Optional<ChangeDenial> notReady = notReady();
    if (notReady.isEmpty()) {
      return rules().nextStep(change);
    }
    if (notReady.equals(Optional.of(ChangeDenial.CHANGE_PENDING))) {
      return new ChangeStep.Later(
          "the change at log index %d is waiting for a majority".formatted(membership().index()));
    }
    return new ChangeStep.Later(
        handingOver()
            ? "the primary is handing over its role"
            : "the primary has not committed an entry in its term yet");
  }

  /// See `Replica.automaticChange`.
  ///
  /// @param dead tests whether a server's process is known to have died
  Optional<Membership> automaticChange(Predicate<ServerId> dead) {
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

  /// Returns the number of ticks until the next heartbeat is due. Returns 1 if the hand-over
  /// timeout or the check-quorum timeout may expire before then.
  int ticksToTimer(long tick) {
    long toHeartbeat = heartbeatTick + settings.heartbeatTicks() - tick;
    return toHeartbeat > 1 && handOver.isEmpty() && members.isQuorumActive(tick + toHeartbeat)
        ? (int) toHeartbeat
        : 1;
  }

  private void beginRound() {
    long round = members.beginRound();
    heartbeatTick = now;
    members.forEach((peer, progress) -> {
      long known = Math.min(log.commitIndex(), progress.match());
      int rank = successors.contains(peer) ? successors.indexOf(peer) : successors.size();
      outbox.sendBeforeSync(
          peer, new PeerMessage.Heartbeat(term, known, round, timeout.timingFor(rank)));
      progress.commitSent(known);
      progress.onHeartbeatSent(round);
    });
  }

  // ---- responses from the other members

  void onReplicateAck(ServerId from, PeerMessage.ReplicateAck ack) {
    Check.that(
        ack.matchIndex() <= log.last().index(),
        "member %s acknowledged index %d, but the log ends at %s",
        from,
        ack.matchIndex(),
        log.last());
    members.progress(from).ifPresent(progress -> progress.onAck(ack.matchIndex(), now));
  }

  void onReplicateConflict(ServerId from, PeerMessage.ReplicateConflict rejection) {
    members
        .progress(from)
        .ifPresent(progress -> progress.onConflict(rejection.prevIndex(), retryNext(rejection)));
  }

  /// Returns the next index to probe after a backup has reported a conflict. If the primary's log
  /// has entries of the conflicting term, the two logs may match up to the last of those entries.
  /// Otherwise all the backup's entries of that term will be replaced (thesis §3.5).
  ///
  /// If the index found in this way is already compacted, the primary first probes at the
  /// compaction point. The logs may still match there, in which case the backup needs no snapshot.
  private long retryNext(PeerMessage.ReplicateConflict rejection) {
    LogPosition conflict = rejection.conflict();
    long next =
        log.lastIndexOf(conflict.term())
            .map(index -> Math.max(index + 1, conflict.index()))
            .orElse(conflict.index());
    long begin = log.compactedPosition().index();
    boolean mayReachBegin = conflict.term() > 0 && rejection.prevIndex() > begin;
    return mayReachBegin ? Math.max(next, begin + 1) : next;
  }

  void onHeartbeatAck(ServerId from, PeerMessage.HeartbeatAck ack) {
    Optional<Long> sentTick = members.sentTick(ack.round());
    Check.that(
        ack.round() <= members.latestRound(),
        "member %s acknowledged a heartbeat round that was never sent: %s",
        from,
        ack);
    // If any server has applied a membership entry, that entry is committed, even if this primary
    // has not counted a quorum for it. This matters when a removed server has learned from an
    // earlier primary that its removal is committed, and has shut down. This primary could
    // otherwise wait forever for that server's acknowledgement.
    log.memberships().committedSomewhereUpTo(Math.min(ack.appliedIndex(), log.last().index()));
    if (sentTick.isPresent()) {
      if (membership().isVoter(from)) {
        timeout.onResponse(from, sentTick.get(), now);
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
      outbox.respond(new ReplicaResponse.ReadRejected(readId));
    }
  }

  /// Rejects all waiting reads, because this server is no longer primary.
  void rejectReads() {
    reads.takeAll().forEach(outbox::respond);
  }

  void onTakeOverRequested(Optional<ServerId> wanted) {
    Optional<ServerId> target =
        wanted.isPresent() ? wanted.filter(members::canTakeOver) : members.successor();
    if (target.isPresent()) {
      handOver = Optional.of(new HandOver(target.get(), now, Optional.empty()));
    }
  }

  // ---- the end of a step

  /// Advances the commit index, confirms reads and sends entries, once for all events of the step.
  void finishStep() {
    advanceCommit();
    confirmReads();
    beginReadRound();
    members.forEach(this::replicate);
    if (!log.hasState() && handOver.isEmpty()) {
      onTakeOverRequested(Optional.empty());
    }
    handOver = handOver.map(this::requestTakeOver);
  }

  /// Advances the commit index to the highest index that a quorum has on disk. Entries of older
  /// terms are committed only by committing a later entry of the current term, never by counting
  /// replicas (Figure 8, thesis §3.6.2). This server counts itself only up to its synced index
  /// (thesis §10.2.1). While a change of voters is pending, majorities of both memberships are
  /// needed.
  private void advanceCommit() {
    members.updateMembers();
    long index = Quorum.index(log.memberships().joint(), members::matchIndex);
    if (index > log.commitIndex() && log.termAt(index).equals(Optional.of(term))) {
      log.commit(index);
      while (!uncommitted.isEmpty() && uncommitted.getFirst().lastIndex() <= index) {
        uncommittedBytes -= uncommitted.removeFirst().bytes();
      }
      members.updateMembers();
    }
  }

  private void confirmReads() {
    reads
        .takeReady(round -> Quorum.reached(membership(), voter -> members.hasAcked(voter, round)))
        .forEach(outbox::respond);
  }

  /// Starts a heartbeat round for waiting reads. Requires a committed entry of this term, because
  /// only then is the primary's commit index up to date (thesis §6.4).
  private void beginReadRound() {
    if (!reads.needsRound() || !committedInOwnTerm()) {
      return;
    }
    boolean alone = Quorum.reached(membership(), self::equals);
    if (!alone) {
      beginRound();
    }
    reads.assign(members.latestRound(), log.commitIndex());
    if (alone) {
      confirmReads();
    }
  }

  private void replicate(ServerId peer, Progress progress) {
    boolean sent = false;
    int diskBatches = 0;
    while (progress.entriesAllowed(settings) > 0
        && (progress.next() <= log.last().index() || progress.mustProbe())) {
      long next = progress.next();
      if (next <= log.compactedPosition().index()) {
        progress.becomeSnapshot();
        return;
      }
      List<LogEntry> entries = List.of();
      if (next <= log.last().index()) {
        if (!log.inMemory(next) && ++diskBatches > DISK_BATCHES_PER_STEP) {
          break;
        }
        entries =
            log.entries(next, progress.entriesAllowed(settings), progress.bytesAllowed(settings));
        if (entries.isEmpty()) {
          break; // The entries are corrupt. After compaction, the member gets a snapshot.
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

  /// Sends TAKE_OVER once the target has all entries, and resends it every heartbeat interval.
  private HandOver requestTakeOver(HandOver current) {
    boolean due =
        current.requestTick().map(tick -> now - tick >= settings.heartbeatTicks()).orElse(true);
    if (!due || members.matchIndex(current.target()) < log.last().index()) {
      return current;
    }
    // Do not wait for the fsync: TAKE_OVER promises nothing about this server's disk, and must be
    // sent even if the disk is full.
    outbox.sendBeforeSync(current.target(), new PeerMessage.TakeOver(term));
    return new HandOver(current.target(), current.sinceTick(), Optional.of(now));
  }

  void checkInvariants() {
    members.forEach((peer, progress) -> progress.checkInvariants(peer, log.last().index()));
    Check.that(
        uncommittedBytes >= 0 && (uncommittedBytes == 0 || !uncommitted.isEmpty()),
        "inconsistent count of uncommitted data: %d bytes in %d entries",
        uncommittedBytes,
        uncommitted.size());
  }
}
