package holdfast.replication.log;

import java.util.Optional;

/// Recognizes membership entries. The core cannot read commands (they are JSON text), so the server
/// passes this in.
@FunctionalInterface
public interface MembershipReader {
  /// Returns the membership that `entry` states, with the entry's index and term, or empty. Must be
  /// cheap: it is called for every entry that is appended.
  Optional<Membership> membershipOf(LogEntry entry);
}
