/// Whole copies of the state: snapshots for members that are too far behind, backups for operators,
/// new clusters made from either, and the writes rescued from a lost timeline. Start with
/// [Snapshots]; [BackupFile] writes a backup, and [Salvage] reads what is left of a damaged
/// database.
///
/// A copy is sent in parts: [SnapshotSource] reads them from a running server, each in a short
/// transaction, and [SnapshotBuilder] puts them together on the receiver's disk, or in an
/// operator's backup. Rows come in the order of the commands that made them, so any server with the
/// same history can continue ([SnapshotCursor]). A received copy is verified, upgraded to this
/// schema and given an index; then one rename at the next start installs it ([SnapshotInstall]).
/// The receiver's identity, term and vote are written into it before. A crash at any instant leaves
/// the old state or the new one.
///
/// A snapshot of a later timeline is a [TimelineMove]: client writes that only this server's log
/// holds behind the last common entry are kept in the table `rescued`, and are logged again later,
/// one at a time and under their own request ids (docs/DESIGN.md).
package holdfast.storage.snapshot;
