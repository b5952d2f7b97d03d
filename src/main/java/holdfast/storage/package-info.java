/// The store of one server: [SqliteStore] writes on the replica thread, [Reads] reads on any
/// thread. [DatabaseFile] checks the database at the start, [TableDigests] hashes it for
/// comparisons, [Checkpointer] empties its write-ahead log, and [FileDirectory] holds uploaded
/// files.
///
/// The sub-packages hold its parts: `sqlite` (connections, files, schema), `log` (what belongs to
/// this server), `chat` (tables), `index` (what is derived from them), `snapshot`.
package holdfast.storage;
