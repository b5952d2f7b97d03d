package holdfast.replication.member;

import holdfast.replication.log.JointMembership;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/// Computes majorities. A quorum is more than half of *all* voters of a membership. However, a
/// voter's votes and acknowledgements are ignored until its member key is recorded in the log (see
/// `Membership.counts`).
public final class Quorum {
  private Quorum() {}

  /// Returns whether the voters for which the predicate `has` is true form a quorum of
  /// `membership`.
  public static boolean reached(Membership membership, Predicate<ServerId> has) {
    int count = 0;
    for (ServerId voter : membership.voters()) {
      if (membership.counts(voter) && has.test(voter)) {
        count++;
      }
    }
    return count >= membership.quorum();
  }

  /// Returns whether `has` is true for all voters that count, and these form a quorum.
  public static boolean unanimous(Membership membership, Predicate<ServerId> has) {
    return reached(membership, has)
        && membership.voters().stream().filter(membership::counts).allMatch(has);
  }

  /// Returns the highest log index that is stored on a quorum of `joint.latest()` and also on a
  /// quorum of `joint.before()`. The commit index may advance at most to this index.
  public static long index(JointMembership joint, ToLongFunction<ServerId> match) {
    long index = index(joint.latest(), match);
    return joint.pending() ? Math.min(index, index(joint.before(), match)) : index;
  }

  /// Returns the highest index that is stored on a quorum of `membership`, given each voter's match
  /// index. Returns 0 if the voters accepted by `Membership.counts` are too few for a quorum.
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
