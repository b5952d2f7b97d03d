/// One SQLite database file: connection, prepared statements, schema, write-ahead log, the locked
/// data directory, and how disk errors are told apart.
///
/// Start with [DataDirectory] and [Sqlite]. [Schema] and [SchemaSteps] create and upgrade the
/// tables.
package holdfast.storage.sqlite;
