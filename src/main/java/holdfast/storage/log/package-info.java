/// The append-only log, which holds everything that belongs to one server: identity, term, vote and
/// entries. Start with [LogFiles]; [LogFile] has the format. [LogTail] and [LogRepair] deal with
/// damage.
package holdfast.storage.log;
