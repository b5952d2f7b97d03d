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

/// What a primary knows of the other members in its term, after etcd's `tracker.ProgressTracker`:
/// who answers, who is in sync, and how many may fail.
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

  /// The memberships that `others` covers.
  private JointMembership views;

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
    this.rounds = new HeartbeatRounds(ElectionTimeout.RISE_MAX * settings.electionTicksMax());
    this.views = log.memberships().views();
    cover(views);
  }

  /// Covers the members of the memberships in force.
  void followMembership() {
    if (!views.equals(log.memberships().views())) {
      cover(log.memberships().views());
    }
  }

  private void cover(JointMembership next) {
    views = next;
    others.keySet().removeIf(peer -> !views.contains(peer));
    for (Member member : views.members()) {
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

  /// Records who is in sync, and returns the number of a new heartbeat round.
  long beginRound() {
    others.forEach((peer, progress) -> progress.recordInSync(now, isInSync(peer)));
    return rounds.begin(now, log.last().index());
  }

  long latestRound() {
    return rounds.latest();
  }

  /// The tick when `round` was sent; empty if it is too old to matter.
  Optional<Long> sentTick(long round) {
    return rounds.sentTick(round);
  }

  boolean hasAcked(ServerId voter, long round) {
    return voter.equals(self) || progress(voter).map(p -> p.ackedRound() >= round).orElse(false);
  }

  /// Check quorum (thesis §6.2): returns whether a quorum has acknowledged a heartbeat round that
  /// was *sent* within the last election time-out. A voter that acknowledged it grants no other
  /// vote for that long, so this primary steps down before a new one can be elected.
  boolean hearsQuorum(long tick) {
    long since = tick - timeout.min() + 1;
    return Quorum.reached(
        membership(),
        voter ->
            voter.equals(self)
                || startTick >= since
                || progress(voter).map(p -> p.ackedRoundOf(since)).orElse(false));
  }

  // ---- the state of a member

  long matchIndex(ServerId peer) {
    return peer.equals(self) ? log.syncedIndex() : progress(peer).map(Progress::match).orElse(0L);
  }

  /// Returns whether `peer` runs and can be reached. That says nothing about its log: see
  /// `isInSync`.
  boolean isUp(ServerId peer) {
    long since = now - timeout.max();
    return peer.equals(self) || progress(peer).map(p -> p.ackedRoundOf(since)).orElse(false);
  }

  /// Returns whether `peer` has answered within an election time-out and is not known to have died.
  boolean answers(ServerId peer) {
    long since = now - timeout.min();
    return peer.equals(self) || progress(peer).map(p -> p.answersSince(since)).orElse(false);
  }

  /// Returns whether `peer` is in sync, so that it can acknowledge new entries within an election
  /// time-out: it answers, needs no snapshot, and has on disk what this log had so long ago. Thesis
  /// §4.2.1 demands the same of a server before it gets a vote. A member that cannot apply an entry
  /// which this primary has applied is not in sync either.
  ///
  /// Only voters in sync count wherever the question is whether the cluster can do without another
  /// one: in membership changes, hand-overs, `failuresTolerated` and for writes with ack=all. A
  /// voter that needs a snapshot may answer for hours without acknowledging anything. It keeps its
  /// vote, since it can still elect a primary, which then finishes its copy. As a learner it could
  /// not: of three servers that lose another one, the last would wait for that very one.
  boolean isInSync(ServerId peer) {
    return answers(peer)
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

  /// Returns whether `voter` has been silent for an election time-out: the shortest one if its
  /// process is known to have died.
  boolean isGone(ServerId voter, boolean dead) {
    long since = now - (dead ? timeout.min() : timeout.max());
    return startTick < since && !progress(voter).map(p -> p.ackedRoundOf(since)).orElse(false);
  }

  /// See `Replica.heldByVoters`. A new primary gives every voter an election time-out to answer.
  long heldByVoters() {
    boolean isNew = startTick >= now - timeout.max();
    long held = Long.MAX_VALUE;
    for (ServerId voter : membership().voters()) {
      Optional<Progress> following =
          progress(voter)
              .filter(p -> p.state() != Progress.State.SNAPSHOT)
              .filter(p -> answers(voter) || (isNew && !p.isDead()));
      held = Math.min(held, following.map(Progress::match).orElse(held));
    }
    return held;
  }

  // ---- snapshots

  /// See `Replica.lacking`.
  List<ServerId> lacking() {
    List<ServerId> lacking = new ArrayList<>();
    others.forEach((peer, progress) -> {
      if (progress.state() == Progress.State.SNAPSHOT
          && (!progress.strayed() || hasAppliedFounding())) {
        lacking.add(peer);
      }
    });
    return lacking;
  }

  /// See `Replica.strayed`.
  boolean strayed(ServerId peer) {
    return hasAppliedFounding() && progress(peer).map(Progress::strayed).orElse(false);
  }

  /// Returns whether a snapshot of this server has the entry that founded its timeline. Without
  /// that entry the receiver would hold an older list of voters with the current term, and could go
  /// on alone without what this timeline acknowledged (survivor rule 7b).
  private boolean hasAppliedFounding() {
    long founded = log.memberships().applied().term();
    return log.termAt(log.commitIndex()).equals(Optional.of(term))
        && Timeline.of(founded).equals(Timeline.of(term));
  }

  /// The other voters that answer, in the order in which they should stand for election if this
  /// server dies: those in sync first, since others would refuse the rest; then by preference and
  /// by distance, as the nearest has the newest log.
  List<ServerId> successors(PrimaryPreference preference) {
    Comparator<ServerId> order =
        Comparator.<ServerId>comparingInt(voter -> isInSync(voter) ? 0 : 1)
            .thenComparingInt(preference::rank)
            .thenComparingInt(voter -> timeout.roundTripTo(voter).orElse(0))
            .thenComparing(Comparator.naturalOrder());
    return membership().voters().stream()
        .filter(voter -> !voter.equals(self) && answers(voter))
        .sorted(order)
        .toList();
  }

  // ---- what the cluster can do without

  /// How many more voters may fail before the cluster stops. 0 while a voter in sync may not know
  /// that the latest membership is committed: a list that waits for a dead voter would stop the
  /// others.
  int failuresTolerated() {
    Membership list = membership();
    List<ServerId> inSync =
        list.voters().stream().filter(voter -> list.counts(voter) && isInSync(voter)).toList();
    if (!log.hasState() || inSync.stream().anyMatch(voter -> appliedIndex(voter) < list.index())) {
      return 0;
    }
    boolean lastSurvivor =
        settings.survivorTicks() > 0 && inSync.size() == 2 && inSync.equals(list.voters());
    return Math.max(0, inSync.size() - list.quorum()) + (lastSurvivor ? 1 : 0);
  }

  private long appliedIndex(ServerId peer) {
    return peer.equals(self)
        ? log.appliedIndex()
        : progress(peer).map(Progress::appliedIndex).orElse(0L);
  }

  /// Returns whether `peer` can take over the primary role. Proposals are refused meanwhile, so it
  /// must be in sync. If this primary cannot apply an entry, its successor must have applied that
  /// entry: the role then cannot circle among servers that share the fault.
  boolean maySucceed(ServerId peer) {
    return !peer.equals(self)
        && membership().counts(peer)
        && isInSync(peer)
        && (!log.isApplyStopped() || appliedIndex(peer) > log.appliedIndex());
  }

  /// The member to hand over to if none is named: the one with the highest match index.
  Optional<ServerId> successor() {
    Optional<ServerId> best = Optional.empty();
    for (ServerId peer : others.keySet()) {
      if (maySucceed(peer) && (best.isEmpty() || matchIndex(peer) > matchIndex(best.get()))) {
        best = Optional.of(peer);
      }
    }
    return best;
  }

  /// When each heartbeat round of this term was sent, and where the log ended then. Rounds count
  /// from 1; old ones are dropped.
  private static final class HeartbeatRounds {
    private final int ticksKept;

    /// By the first round of each tick, that tick.
    private final TreeMap<Long, Long> ticks = new TreeMap<>();

    /// By tick, the last index of the log at its first round.
    private final TreeMap<Long, Long> lastIndexes = new TreeMap<>();

    private long latest;

    HeartbeatRounds(int ticksKept) {
      this.ticksKept = ticksKept;
    }

    long latest() {
      return latest;
    }

    /// @param lastIndex the last index of this primary's log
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

    /// The last index of the log at the first round since `tick`. 0 if there was none.
    long lastIndexSince(long tick) {
      Map.Entry<Long, Long> first = lastIndexes.ceilingEntry(tick);
      return first == null ? 0 : first.getValue();
    }

    /// Empty if the round is too old to matter.
    Optional<Long> sentTick(long round) {
      return Optional.ofNullable(ticks.floorEntry(round)).map(Map.Entry::getValue);
    }
  }
}
