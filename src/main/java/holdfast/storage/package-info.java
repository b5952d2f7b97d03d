/// The persistent state of one server. [SqliteStore] writes on the replica thread, and [Reads]
/// reads on any thread. [DatabaseFile] checks and recovers the database at startup, [TableDigests]
/// hashes it for comparison with other servers, [Checkpointer] checkpoints its write-ahead log, and
/// [FileDirectory] holds uploaded files.
///
/// The subpackages are `sqlite` (connections, files, schema), `log` (identity, term, vote and
/// entries), `chat` (tables), `index` (data derived from the tables), `snapshot` (copies of the
/// whole state), `restore` (backups), `salvage` (corrupt databases) and `rescue` (the writes of a
/// lost timeline).
package holdfast.storage;
