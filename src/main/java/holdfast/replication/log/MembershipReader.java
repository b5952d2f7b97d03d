package holdfast.replication.log;

import java.util.Optional;

/// Recognizes membership entries. The replication core treats commands as opaque bytes, so the
/// server supplies an implementation that can parse them.
@FunctionalInterface
public interface MembershipReader {
  /// Returns the membership in `entry`, with the entry's index and term, or empty if it is another
  /// kind of entry. Must be cheap, because it is called for every appended entry.
  Optional<Membership> membershipOf(LogEntry entry);
}
