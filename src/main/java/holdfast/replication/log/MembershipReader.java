package holdfast.replication.log;

import java.util.Optional;

/// Recognizes membership entries. The core cannot read commands (they are JSON text), so the server
/// passes this in.
@FunctionalInterface
public interface MembershipReader {
  /// Returns the membership in `entry`, with the entry's index and term, or empty if it is another
  /// kind of entry. Must be cheap, because it is called for every appended entry.
  Optional<Membership> membershipOf(LogEntry entry);
}
