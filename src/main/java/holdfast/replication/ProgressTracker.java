package holdfast.replication;

import holdfast.replication.log.JointMembership;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ReplicatedLog;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.Timeline;
import holdfast.replication.member.Quorum;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/// Tracks the other members during a primary's term: which are responsive, which are in sync, and
/// how many failures the cluster tolerates. Modeled on etcd's `tracker.ProgressTracker`.
final class ProgressTracker {
  private final ServerId self;
  private final long term;
  private final ReplicaSettings settings;
  private final ElectionTimeout timeout;
  private final ReplicatedLog log;
  private final long startTick;
  private final TreeMap<ServerId, Progress> others = new TreeMap<>();
  private final HeartbeatRounds rounds;
  private long now;

  /// The joint membership from which `others` was last built.
  private JointMembership tracked;

  ProgressTracker(
      ServerId self,
      long term,
      ReplicaSettings settings,
      ReplicatedLog log,
      long startTick,
      ElectionTimeout timeout) {
    this.self = self;
    this.term = term;
    this.settings = settings;
    this.timeout = timeout;
    this.log = log;
    this.startTick = startTick;
    this.now = startTick;
    this.rounds = new HeartbeatRounds(ElectionTimeout.FACTOR_MAX * settings.electionTicksMax());
    this.tracked = log.memberships().joint();
    track(tracked);
  }

  /// Updates the tracked members if the membership has changed.
  void updateMembers() {
    if (!tracked.equals(log.memberships().joint())) {
      track(log.memberships().joint());
    }
  }

  private void track(JointMembership next) {
    tracked = next;
    others.keySet().removeIf(peer -> !tracked.contains(peer));
    for (Member member : tracked.members()) {
      if (!member.id().equals(self)) {
        others.computeIfAbsent(member.id(), id -> new Progress(log.last().index() + 1, settings));
      }
    }
  }

  private Membership membership() {
    return log.memberships().latest();
  }

  Optional<Progress> progress(ServerId peer) {
    return Optional.ofNullable(others.get(peer));
  }

  void forEach(BiConsumer<ServerId, Progress> action) {
    others.forEach(action);
  }

  // ---- heartbeats

  void onTick(long tick) {
    now = tick;
  }

  /// Records which members are in sync, and returns the number of a new heartbeat round.
  long beginRound() {
    others.forEach((peer, progress) -> progress.recordInSync(now, isInSync(peer)));
    return rounds.begin(now, log.last().index());
  }

  long latestRound() {
    return rounds.latest();
  }

  /// Returns the tick when `round` was sent, or empty if it is too old to matter.
  Optional<Long> sentTick(long round) {
    return rounds.sentTick(round);
  }

  boolean hasAcked(ServerId voter, long round) {
    return voter.equals(self) || progress(voter).map(p -> p.ackedRound() >= round).orElse(false);
  }

  /// Implements check quorum (thesis §6.2). Returns whether a quorum has acknowledged a heartbeat
  /// round that was *sent* within the last election timeout. After receiving a heartbeat, a voter
  /// denies its vote to other servers for one election timeout. Measuring from the time of sending
  /// therefore ensures that this primary steps down before a new primary can be elected.
  ///
  /// A voter also counts if it has acknowledged new entries within the last election timeout,
  /// however long ago they were sent. This is needed on a congested link, where heartbeats are
  /// queued behind entries. Each REPLICATE restarts the voter's election timer, just as a heartbeat
  /// does.
  boolean isQuorumActive(long tick) {
    long since = tick - timeout.min() + 1;
    return Quorum.reached(
        membership(),
        voter ->
            voter.equals(self)
                || startTick >= since
                || progress(voter)
                    .map(p -> p.ackedRoundOf(since) || p.advancedSince(since))
                    .orElse(false));
  }

  // ---- the state of a member

  long matchIndex(ServerId peer) {
    return peer.equals(self) ? log.syncedIndex() : progress(peer).map(Progress::match).orElse(0L);
  }

  /// Returns whether `peer` is running and reachable. This says nothing about its log; see
  /// `isInSync`.
  boolean isUp(ServerId peer) {
    long since = now - timeout.max();
    return peer.equals(self) || progress(peer).map(p -> p.ackedRoundOf(since)).orElse(false);
  }

  /// Returns whether `peer` has responded within the election timeout and is not known to have
  /// died.
  boolean isResponsive(ServerId peer) {
    long since = now - timeout.min();
    return peer.equals(self) || progress(peer).map(p -> p.respondedSince(since)).orElse(false);
  }

  /// Returns whether `peer` is in sync, which means that it can acknowledge new entries within an
  /// election timeout. That requires all of the following:
  ///
  /// - It is responsive, has its database and needs no snapshot.
  /// - Its disk has every entry that was in the primary's log one election timeout ago. Thesis
  ///   §4.2.1 has the same condition for promoting a learner.
  /// - It is not stuck on an entry that this primary has applied.
  ///
  /// Membership changes, hand-overs, `failuresTolerated` and writes with ack=all rely only on
  /// voters that are in sync. Being responsive is not enough, because a voter that needs a snapshot
  /// may respond for hours without acknowledging any entry.
  ///
  /// Although a voter that needs a snapshot is not in sync, it is not demoted. Its vote may be
  /// needed to elect the primary that will finish the transfer. For example, if one of three voters
  /// were demoted and another then failed, the last voter could not be elected.
  boolean isInSync(ServerId peer) {
    return isResponsive(peer)
        && matchIndex(peer) >= rounds.lastIndexSince(now - timeout.max())
        && progress(peer)
            .map(p ->
                p.state() != Progress.State.SNAPSHOT
                    && !p.lacksState()
                    && !p.isStoppedBefore(log.appliedIndex()))
            .orElse(peer.equals(self));
  }

  /// Returns whether `peer` has been in sync at each heartbeat for `ReplicaSettings.caughtUpTicks`.
  boolean hasStayedInSync(ServerId peer) {
    long since = now - settings.caughtUpTicks();
    return progress(peer).map(p -> p.inSyncSince(since)).orElse(false);
  }

  /// Returns whether `voter` has been silent for long enough to be demoted. The limit is the
  /// maximum election timeout, or the minimum election timeout if the voter's process is known to
  /// have died.
  boolean isGone(ServerId voter, boolean dead) {
    long since = now - (dead ? timeout.min() : timeout.max());
    return startTick < since && !progress(voter).map(p -> p.ackedRoundOf(since)).orElse(false);
  }

  /// See `Replica.minVoterMatchIndex`. During the first election timeout of a term, voters that
  /// have not responded yet also count, unless they are known to be dead.
  long minVoterMatchIndex() {
    boolean isNew = startTick >= now - timeout.max();
    long held = Long.MAX_VALUE;
    for (ServerId voter : membership().voters()) {
      Optional<Progress> following =
          progress(voter)
              .filter(p -> p.state() != Progress.State.SNAPSHOT)
              .filter(p -> isResponsive(voter) || (isNew && !p.isDead()));
      held = Math.min(held, following.map(Progress::match).orElse(held));
    }
    return held;
  }

  // ---- snapshots

  /// See `Replica.membersNeedingSnapshot`.
  List<ServerId> membersNeedingSnapshot() {
    List<ServerId> members = new ArrayList<>();
    others.forEach((peer, progress) -> {
      if (progress.state() == Progress.State.SNAPSHOT
          && (!progress.isOnLowerTimeline() || hasAppliedTimelineStart())) {
        members.add(peer);
      }
    });
    return members;
  }

  /// See `Replica.isOnLowerTimeline`.
  boolean isOnLowerTimeline(ServerId peer) {
    return hasAppliedTimelineStart()
        && progress(peer).map(Progress::isOnLowerTimeline).orElse(false);
  }

  /// Returns whether this server has applied the first entry of its timeline, so that a snapshot
  /// would contain that entry. A snapshot without that entry would give its receiver the current
  /// term but an outdated membership. With that membership, the receiver might make itself the only
  /// voter, even though it lacks entries that were committed in this timeline (DESIGN, rule 32b).
  private boolean hasAppliedTimelineStart() {
    long membershipTerm = log.memberships().applied().term();
    return log.termAt(log.commitIndex()).equals(Optional.of(term))
        && Timeline.of(membershipTerm).equals(Timeline.of(term));
  }

  /// Returns the other responsive voters, in the order in which they should start elections if this
  /// server fails. Voters in sync come first, because a lagging voter would not get enough votes.
  /// Ties are broken by the operator's preference, and then by round-trip time, since the nearest
  /// voter usually has the newest log.
  List<ServerId> successors(PrimaryPreference preference) {
    Comparator<ServerId> order =
        Comparator.<ServerId>comparingInt(voter -> isInSync(voter) ? 0 : 1)
            .thenComparingInt(preference::rank)
            .thenComparingInt(voter -> timeout.roundTripTo(voter).orElse(0))
            .thenComparing(Comparator.naturalOrder());
    return membership().voters().stream()
        .filter(voter -> !voter.equals(self) && isResponsive(voter))
        .sorted(order)
        .toList();
  }

  // ---- fault tolerance and hand-over

  /// Returns how many more voter failures the cluster tolerates. Returns 0 until all in-sync voters
  /// have applied the latest membership. Before that, a voter may consider the change pending, and
  /// still require a majority of the previous membership.
  int failuresTolerated() {
    Membership latest = membership();
    List<ServerId> inSync =
        latest.voters().stream().filter(voter -> latest.counts(voter) && isInSync(voter)).toList();
    if (!log.hasState()
        || inSync.stream().anyMatch(voter -> appliedIndex(voter) < latest.index())) {
      return 0;
    }
    boolean lastSurvivor =
        settings.survivorTicks() > 0 && inSync.size() == 2 && inSync.equals(latest.voters());
    return Math.max(0, inSync.size() - latest.quorum()) + (lastSurvivor ? 1 : 0);
  }

  private long appliedIndex(ServerId peer) {
    return peer.equals(self)
        ? log.appliedIndex()
        : progress(peer).map(Progress::appliedIndex).orElse(0L);
  }

  /// Returns whether `peer` can take over the primary role. It must be in sync, because the primary
  /// rejects all proposals during a hand-over until the target has caught up. If this primary is
  /// stuck on an entry that it cannot apply, `peer` must have applied that entry. Otherwise servers
  /// that are stuck on the same entry would pass the role back and forth.
  boolean canTakeOver(ServerId peer) {
    return !peer.equals(self)
        && membership().counts(peer)
        && isInSync(peer)
        && (!log.isApplyStopped() || appliedIndex(peer) > log.appliedIndex());
  }

  /// Returns the default target of a hand-over: the eligible voter with the highest match index.
  Optional<ServerId> successor() {
    Optional<ServerId> best = Optional.empty();
    for (ServerId peer : others.keySet()) {
      if (canTakeOver(peer) && (best.isEmpty() || matchIndex(peer) > matchIndex(best.get()))) {
        best = Optional.of(peer);
      }
    }
    return best;
  }

  /// Records when each heartbeat round of this term was sent, and the last log index at that time.
  /// Rounds are numbered from 1. Old rounds are discarded.
  private static final class HeartbeatRounds {
    private final int ticksKept;

    /// Maps the number of a heartbeat round to the tick when it began. Only the first round of each
    /// tick is recorded.
    private final TreeMap<Long, Long> ticks = new TreeMap<>();

    /// Maps a tick to the last log index at the time when that tick's first heartbeat round began.
    private final TreeMap<Long, Long> lastIndexes = new TreeMap<>();

    private long latest;

    HeartbeatRounds(int ticksKept) {
      this.ticksKept = ticksKept;
    }

    long latest() {
      return latest;
    }

    /// Starts a round and returns its number. `lastIndex` is the last index of the primary's log.
    long begin(long tick, long lastIndex) {
      latest++;
      if (lastIndexes.putIfAbsent(tick, lastIndex) == null) {
        ticks.put(latest, tick);
      }
      while (lastIndexes.firstKey() < tick - ticksKept) {
        lastIndexes.pollFirstEntry();
        ticks.pollFirstEntry();
      }
      return latest;
    }

    /// Returns the last log index as of the first heartbeat round that began at `tick` or later, or
    /// 0 if no round has begun since then.
    long lastIndexSince(long tick) {
      Map.Entry<Long, Long> first = lastIndexes.ceilingEntry(tick);
      return first == null ? 0 : first.getValue();
    }

    /// Returns the tick when `round` was sent, or empty if the round was discarded.
    Optional<Long> sentTick(long round) {
      return Optional.ofNullable(ticks.floorEntry(round)).map(Map.Entry::getValue);
    }
  }
}
