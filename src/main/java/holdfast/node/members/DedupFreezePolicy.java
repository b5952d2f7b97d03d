package holdfast.node.members;

import holdfast.replication.log.Membership;
import java.util.function.BooleanSupplier;

/// Decides whether the expiry of deduplication entries must be frozen. A member that has lost its
/// vote may return and resubmit writes, and duplicates among them must still be recognized (DESIGN,
/// rule 33). Owned by the replica thread.
public final class DedupFreezePolicy {
  private final BooleanSupplier frozen;
  private final BooleanSupplier rescues;
  private final BooleanSupplier mayFreeze;

  /// @param frozen whether expiry is currently frozen because a member has no vote
  ///   (`DedupFreeze.outside`)
  /// @param rescues whether a member may still have to replay writes of a lost timeline
  /// @param mayFreeze whether `survivor.takeover` is on, and the retained log and deduplication
  ///   entries are below their limits
  public DedupFreezePolicy(
      BooleanSupplier frozen, BooleanSupplier rescues, BooleanSupplier mayFreeze) {
    this.frozen = frozen;
    this.rescues = rescues;
    this.mayFreeze = mayFreeze;
  }

  boolean isOn() {
    return frozen.getAsBoolean();
  }

  /// Returns true if the expiry of deduplication entries must be frozen once the membership `next`
  /// replaces `current`. The freeze starts when a member has no vote. It lasts until that member
  /// has regained its vote and replayed all its writes.
  ///
  /// The freeze ends early if the retained log or the deduplication table reaches its size limit.
  /// It does not start again until the next membership change.
  boolean isNeeded(Membership current, Membership next) {
    boolean hasNonVoter = next.voters().size() < next.members().size();
    boolean isWanted =
        isOn() ? hasNonVoter || rescues.getAsBoolean() : hasNonVoter && !next.equals(current);
    return isWanted && mayFreeze.getAsBoolean();
  }
}
