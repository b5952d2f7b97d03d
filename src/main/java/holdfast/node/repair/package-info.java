/// Keeps the members' databases complete and equal. [Scrubber] and [DigestComparison] find one that
/// differs, and [SnapshotManager] sends a copy to a member that needs one.
package holdfast.node.repair;
