/// Low-level access to SQLite files: connections, prepared statements, the schema, the locked data
/// directory, and the classification of disk errors.
///
/// Start with [DataDirectory] and [Sqlite]. [Schema] and [SchemaSteps] create and upgrade the
/// tables. [CorruptionMarker] lists the files that record corruption across restarts. [PageStamp]
/// describes the page checksums, and [ChecksumVfs] applies them.
package holdfast.storage.sqlite;
