package holdfast.replication.log;

import holdfast.util.Check;
import java.util.ArrayList;
import java.util.List;

/// The memberships in the log that are in force or may still be rolled back. The latest one is in
/// force from the moment it is appended (thesis §4.1). Truncating the log restores the one before.
public final class MembershipHistory {
  private final Membership configured;
  private final MembershipReader reader;

  /// The memberships in the log, ascending by index.
  private final List<Membership> memberships;

  /// The commit index of this server.
  private long commitIndex;

  /// The highest index known to be committed anywhere: at least `commitIndex`, and the applied
  /// index of any server.
  private long knownCommittedIndex;

  private long appliedIndex;
  private JointMembership views;

  MembershipHistory(
      Membership configured, List<Membership> stated, MembershipReader reader, long appliedIndex) {
    this.configured = configured;
    this.memberships = new ArrayList<>(stated);
    this.reader = reader;
    Check.that(!configured.founded(), "configured members carry log index %d", configured.index());
    for (int i = 1; i < stated.size(); i++) {
      Check.that(
          stated.get(i - 1).index() < stated.get(i).index(),
          "memberships out of order at log index %d",
          stated.get(i).index());
    }
    this.commitIndex = appliedIndex;
    this.knownCommittedIndex = appliedIndex;
    this.appliedIndex = appliedIndex;
    this.views = viewsNow();
  }

  /// The membership in force.
  public Membership latest() {
    return memberships.isEmpty() ? configured : memberships.getLast();
  }

  /// The voter lists whose majorities a commit needs now. The object stays the same until they
  /// change.
  public JointMembership views() {
    return views;
  }

  /// The membership right before the latest one is certainly committed, since a primary states no
  /// other before that. It may be newer than the last one *known* here to be committed.
  private JointMembership viewsNow() {
    Membership latest = latest();
    if (latest.index() <= knownCommittedIndex) {
      return JointMembership.of(latest);
    }
    Membership before =
        memberships.size() > 1 ? memberships.get(memberships.size() - 2) : configured;
    // The founder of a timeline has everything of the previous one, and needs no other
    // acknowledgement.
    boolean one = before.voters().equals(latest.voters()) || latest.foundsAfter(before);
    return one ? JointMembership.of(latest) : new JointMembership(before, latest);
  }

  /// The latest committed membership; it can no longer be rolled back.
  public Membership committed() {
    return latestUpTo(commitIndex);
  }

  /// The latest applied membership; it is remembered as committed after a restart.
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
              "entry %s states a membership of %d@%d",
              entry,
              membership.index(),
              membership.term());
          memberships.add(membership);
          views = viewsNow();
        });
  }

  void truncateFrom(long index) {
    if (latest().index() < index) {
      return;
    }
    while (!memberships.isEmpty() && memberships.getLast().index() >= index) {
      memberships.removeLast();
    }
    views = viewsNow();
  }

  /// Sets this server's commit index.
  void committedUpTo(long index) {
    commitIndex = index;
    committedSomewhereUpTo(index);
  }

  /// Records that some server has applied everything up to `index`. That is committed, even if this
  /// server has not counted it yet.
  public void committedSomewhereUpTo(long index) {
    boolean newlyCommitted = latest().index() > knownCommittedIndex && latest().index() <= index;
    knownCommittedIndex = Math.max(knownCommittedIndex, index);
    if (newlyCommitted) {
      views = viewsNow();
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
