/// Keeps the members' databases complete and equal. [Scrubber] and [DigestComparison] tell each
/// server whether its own is damaged, and [SnapshotManager] sends a copy to a member that needs
/// one. [IndexRepair] has a damaged index rebuilt.
package holdfast.node.repair;
