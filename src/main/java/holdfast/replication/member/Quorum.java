package holdfast.replication.member;

import holdfast.replication.log.JointMembership;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/// Computes majorities. A quorum is more than half of *all* voters of a membership, but only voters
/// for which `Membership.counts` is true contribute to it.
public final class Quorum {
  private Quorum() {}

  /// Returns whether a quorum of `membership` satisfies `has`.
  public static boolean reached(Membership membership, Predicate<ServerId> has) {
    int count = 0;
    for (ServerId voter : membership.voters()) {
      if (membership.counts(voter) && has.test(voter)) {
        count++;
      }
    }
    return count >= membership.quorum();
  }

  /// Returns the highest index that a quorum of both memberships holds. This is the candidate for
  /// the new commit index.
  public static long index(JointMembership joint, ToLongFunction<ServerId> match) {
    long index = index(joint.latest(), match);
    return joint.pending() ? Math.min(index, index(joint.before(), match)) : index;
  }

  /// Returns the highest index that a quorum of `membership` holds, given each voter's match index,
  /// or 0 if there is no quorum.
  static long index(Membership membership, ToLongFunction<ServerId> match) {
    List<Long> held = new ArrayList<>();
    for (ServerId voter : membership.voters()) {
      if (membership.counts(voter)) {
        held.add(match.applyAsLong(voter));
      }
    }
    if (held.size() < membership.quorum()) {
      return 0;
    }
    held.sort(Collections.reverseOrder());
    return held.get(membership.quorum() - 1);
  }
}
