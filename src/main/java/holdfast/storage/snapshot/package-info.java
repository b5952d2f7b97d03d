/// Complete copies of the state: snapshots for members that are too far behind, backups for
/// operators, and new clusters that are restored from a copy. The writes rescued from a lost
/// timeline are here, too. Start with [Snapshots]. [BackupFile] writes a backup, and [Salvage]
/// reads what is left of a corrupt database.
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
/// Installing a snapshot from a later timeline is a [TimelineMove]. The client writes after the
/// last common log entry are saved in `rescued.db`. They are later resubmitted one at a time, under
/// their original request ids (survivor rules 7 and 9).
package holdfast.storage.snapshot;
