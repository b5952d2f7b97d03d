/// Complete copies of the state, for members that are too far behind and for backups. Start with
/// [Snapshots].
///
/// A copy is sent in parts. [SnapshotSource] reads them from a running server, each in a short
/// transaction. It pauses only while clients are writing (`Pacer`), and compresses only on slow
/// links ([CompressionChoice]). [SnapshotBuilder] assembles the parts on the receiver's disk, or in
/// a backup. Rows are sent in the order of the commands that created them, so any server with the
/// same history can resume a transfer ([SnapshotCursor]).
///
/// A received snapshot is verified and indexed. At the next startup, one rename installs it
/// ([SnapshotInstall]). It contains no identity, term or vote: the receiver keeps those in its log.
/// A crash at any point leaves either the old state or the new one.
///
/// Installing a snapshot from a later timeline is a [TimelineMove], which first rescues the client
/// writes after the last common log entry.
package holdfast.storage.snapshot;
