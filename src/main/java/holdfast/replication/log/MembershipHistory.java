package holdfast.replication.log;

import holdfast.util.Check;
import java.util.ArrayList;
import java.util.List;

/// Tracks the current membership in the log, and the earlier memberships that could take effect
/// again if the log is truncated. A membership takes effect as soon as its entry is appended
/// (thesis §4.1). If that entry is truncated, the previous membership is restored.
public final class MembershipHistory {
  private final Membership configured;
  private final MembershipReader reader;

  /// The memberships in the log, ascending by index.
  private final List<Membership> memberships;

  /// The commit index of this server.
  private long commitIndex;

  /// The highest index known to be committed: the maximum of `commitIndex` and the applied indexes
  /// that other servers have reported.
  private long knownCommittedIndex;

  private long appliedIndex;
  private JointMembership joint;

  MembershipHistory(
      Membership configured, List<Membership> stored, MembershipReader reader, long appliedIndex) {
    this.configured = configured;
    this.memberships = new ArrayList<>(stored);
    this.reader = reader;
    Check.that(
        !configured.isBootstrapped(),
        "the configured membership must have log index 0, but has %d",
        configured.index());
    for (int i = 1; i < stored.size(); i++) {
      Check.that(
          stored.get(i - 1).index() < stored.get(i).index(),
          "the stored memberships are out of order at log index %d",
          stored.get(i).index());
    }
    this.commitIndex = appliedIndex;
    this.knownCommittedIndex = appliedIndex;
    this.appliedIndex = appliedIndex;
    this.joint = computeJoint();
  }

  /// Returns the effective membership.
  public Membership latest() {
    return memberships.isEmpty() ? configured : memberships.getLast();
  }

  /// Returns the memberships whose majorities are currently needed for a commit. The result is
  /// cached, and is recomputed only when it may have changed.
  public JointMembership joint() {
    return joint;
  }

  /// Computes the joint membership. Only the last two memberships matter, because a primary appends
  /// a change only after the previous one is committed. The second-to-last membership is therefore
  /// committed, even if this server's commit index has not reached it yet.
  private JointMembership computeJoint() {
    Membership latest = latest();
    if (latest.index() <= knownCommittedIndex) {
      return JointMembership.of(latest);
    }
    Membership before =
        memberships.size() > 1 ? memberships.get(memberships.size() - 2) : configured;
    // A membership that starts a timeline needs no majority of the previous voters, because the
    // server that creates the timeline already has all committed entries of the previous timeline.
    boolean one = before.voters().equals(latest.voters()) || latest.startsTimelineAfter(before);
    return one ? JointMembership.of(latest) : new JointMembership(before, latest);
  }

  /// Returns the latest committed membership.
  public Membership committed() {
    return latestUpTo(commitIndex);
  }

  /// Returns the latest applied membership, which is still known to be committed after a restart.
  public Membership applied() {
    return latestUpTo(appliedIndex);
  }

  private Membership latestUpTo(long index) {
    for (Membership membership : memberships.reversed()) {
      if (membership.index() <= index) {
        return membership;
      }
    }
    return configured;
  }

  void append(LogEntry entry) {
    reader
        .membershipOf(entry)
        .ifPresent(membership -> {
          Check.that(
              membership.index() == entry.index() && membership.term() == entry.term(),
              "the membership in log entry %s has the wrong log position %d@%d",
              entry,
              membership.index(),
              membership.term());
          memberships.add(membership);
          joint = computeJoint();
        });
  }

  void truncateFrom(long index) {
    if (latest().index() < index) {
      return;
    }
    while (!memberships.isEmpty() && memberships.getLast().index() >= index) {
      memberships.removeLast();
    }
    joint = computeJoint();
  }

  /// Sets this server's commit index.
  void committedUpTo(long index) {
    commitIndex = index;
    committedSomewhereUpTo(index);
  }

  /// Records that some server has applied everything up to `index`. Those entries are committed,
  /// even if this server's commit index is lower.
  public void committedSomewhereUpTo(long index) {
    boolean newlyCommitted = latest().index() > knownCommittedIndex && latest().index() <= index;
    knownCommittedIndex = Math.max(knownCommittedIndex, index);
    if (newlyCommitted) {
      joint = computeJoint();
    }
  }

  /// Records the applied index and drops memberships that are no longer needed.
  void appliedUpTo(long index) {
    appliedIndex = index;
    while (memberships.size() > 1 && memberships.get(1).index() <= index) {
      memberships.removeFirst();
    }
  }
}
