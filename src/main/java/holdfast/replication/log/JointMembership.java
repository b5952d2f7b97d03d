package holdfast.replication.log;

import java.util.ArrayList;
import java.util.List;

/// The voter lists whose majorities a commit needs. Normally that is `latest` alone, and `before`
/// is the same list. While `latest` changes the voters and is not known to be committed, a majority
/// of `before` is needed as well (survivor rule 2).
///
/// Votes, check quorum and read indexes use `latest` alone, as in thesis §4.1: majorities of two
/// lists that differ by one voter always overlap.
public record JointMembership(Membership before, Membership latest) {
  static JointMembership of(Membership only) {
    return new JointMembership(only, only);
  }

  /// Returns whether the latest list changes the voters and is not known to be committed.
  public boolean pending() {
    return !before.equals(latest);
  }

  /// Whether `id` is a member of either list.
  public boolean contains(ServerId id) {
    return latest.member(id).isPresent() || before.member(id).isPresent();
  }

  /// The members to replicate to: those of the latest list, and removed ones while they count for a
  /// commit.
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
