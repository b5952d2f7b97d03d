/// Keeps the members' databases complete and equal. [Scrubber] and [DigestComparison] detect a
/// corrupt database, [SnapshotManager] sends a snapshot to a member that needs one, and
/// [IndexRepair] triggers the rebuild of a corrupt index.
package holdfast.node.repair;
