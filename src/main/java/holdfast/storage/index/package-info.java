/// Indexes that are derived from the chat tables: messages by conversation ([ConversationIndex],
/// the place to start), messages by word ([SearchIndexer]), and the request deduplication table
/// ([DedupTableLoader]). All of them are local to a server and can be rebuilt. They are neither
/// copied to nor compared with other servers.
///
/// An index is also a second record of its rows, so it helps to detect corruption:
///
/// - A message is shown (`VerifiedMessages`) or copied (`RowVerifier`) only if its row and the
///   conversation index agree. A primary that finds a mismatch transfers its role.
/// - [IndexCheck] compares all indexes with the rows, during `check` and at the startup of a small
///   database.
/// - [IndexCorruption] records a mismatch. `IndexRepair` schedules a rebuild once other servers
///   have confirmed the rows.
///
/// Rows have no checksum. A single server therefore cannot detect a bit flip in a value that no
/// index repeats. Neither can `restore`, because a backup has no index.
package holdfast.storage.index;
