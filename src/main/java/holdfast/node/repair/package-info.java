/// Keeps the members' databases complete and equal. [Scrubber] and [DigestComparison] detect a
/// corrupt database, [SnapshotManager] sends a snapshot to a member that needs one, and
/// [IndexRepair] triggers the rebuild of a corrupt index.
///
/// A server that has lost its database rebuilds the database from the log if the log is complete.
/// Otherwise the server waits for a snapshot. While it waits, it votes and acknowledges entries,
/// but serves no clients and never counts as in sync. It becomes a candidate only after the other
/// servers have failed to elect a primary. If it wins, it transfers the primary role immediately.
package holdfast.node.repair;
