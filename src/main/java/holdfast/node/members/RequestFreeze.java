package holdfast.node.members;

import holdfast.replication.log.Membership;
import java.util.function.BooleanSupplier;

/// Decides whether remembered requests must be kept for a member that may submit them again
/// (survivor rule 8). Owned by the replica thread.
public final class RequestFreeze {
  private final BooleanSupplier frozen;
  private final BooleanSupplier rescues;
  private final BooleanSupplier mayFreeze;

  /// @param frozen whether remembered requests are kept because a member has no vote
  ///   (`DedupFreeze.outside`)
  /// @param rescues whether a member may have writes of a lost timeline left to log again
  /// @param mayFreeze whether log and requests may be kept for members without a vote:
  ///   `survivor.takeover` is on, and what is kept has not reached its limit
  public RequestFreeze(BooleanSupplier frozen, BooleanSupplier rescues, BooleanSupplier mayFreeze) {
    this.frozen = frozen;
    this.rescues = rescues;
    this.mayFreeze = mayFreeze;
  }

  boolean isOn() {
    return frozen.getAsBoolean();
  }

  /// Whether requests must be kept once `next` follows `current`: a member has no vote, or one that
  /// has got its vote back has not submitted all yet. Ends at the limit, and begins again only with
  /// the next change.
  boolean isNeeded(Membership current, Membership next) {
    boolean oneIsOutside = next.voters().size() < next.members().size();
    boolean isWanted =
        isOn() ? oneIsOutside || rescues.getAsBoolean() : oneIsOutside && !next.equals(current);
    return isWanted && mayFreeze.getAsBoolean();
  }
}
