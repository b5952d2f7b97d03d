/// Indexes that are derived from the chat tables: messages by conversation ([ConversationIndex],
/// the place to start), messages by word ([SearchIndexer]), and the request deduplication table
/// ([DedupTableLoader]). All of them are local to a server and can be rebuilt. They are neither
/// copied to nor compared with other servers.
///
/// An index duplicates some values of the rows, so it also helps to detect corruption:
///
/// - A message is shown (`VerifiedMessages`) or copied (`RowVerifier`) only if its row and the
///   conversation index agree. A primary that finds a mismatch transfers its role.
/// - [IndexCheck] compares all indexes with the rows. It runs during `check`, and at startup if the
///   database is small.
/// - [IndexCorruption] records a mismatch. `IndexRepair` schedules a rebuild once other servers
///   have confirmed the rows.
///
/// These checks find what page checksums cannot: lost writes, faulty memory, and corruption from
/// before a database had checksums.
package holdfast.storage.index;
