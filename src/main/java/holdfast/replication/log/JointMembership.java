package holdfast.replication.log;

import java.util.ArrayList;
import java.util.List;

/// The memberships whose majorities are needed for a commit. Normally only `latest` is needed, and
/// `before` equals it. If `latest` changes the set of voters, a majority of the previous
/// membership, `before`, is needed as well until the change is known to be committed (DESIGN, rule
/// 27).
///
/// Votes, check quorum and read indexes use only `latest`, as in thesis §4.1: the majorities of two
/// memberships that differ by one voter always overlap.
public record JointMembership(Membership before, Membership latest) {
  static JointMembership of(Membership only) {
    return new JointMembership(only, only);
  }

  /// Returns whether the latest membership changes the voters and is not known to be committed.
  public boolean pending() {
    return !before.equals(latest);
  }

  /// Returns whether `id` is a member of `latest` or of `before`.
  public boolean contains(ServerId id) {
    return latest.member(id).isPresent() || before.member(id).isPresent();
  }

  /// Returns the members to replicate to. These are the current members, plus any member whose
  /// removal is still pending, because its acknowledgement still counts towards a commit.
  public List<Member> members() {
    List<Member> all = new ArrayList<>(latest.members());
    for (Member member : before.members()) {
      if (latest.member(member.id()).isEmpty()) {
        all.add(member);
      }
    }
    return all;
  }
}
