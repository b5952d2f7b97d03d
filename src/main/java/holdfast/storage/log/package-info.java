/// The append-only log, which holds everything that is specific to one server: identity, term, vote
/// and entries. Start with [LogFiles]; [LogFile] describes the format.
///
/// [LogTail] and [LogRepair] handle these cases at startup:
///
/// - **The last record is torn:** it has a sector of zeros, or the file ends inside it. It was
///   never acknowledged, and is erased.
/// - **The last record is corrupt:** it may have been acknowledged, and is quarantined. It never
///   holds the only copy of a term, vote or membership. The server moves to the next term, starts
///   no election, and votes as if its log contained every entry of the affected term. This lasts
///   until it receives an entry of a later term, or an operator runs `check accept-loss`.
/// - **An older file is corrupt:** it is quarantined, and the files before it are deleted. A server
///   that needs their entries gets a snapshot.
/// - **The newest file is corrupt before its last record:** the log counts as lost, and the server
///   must be replaced.
///
/// Known limitations: corruption that zeroes a whole sector of the last record leaves the same
/// bytes as a torn write. Only the database or a peer can then reveal the loss. A sector that is
/// garbled during a power failure looks like corruption. In a log written by release 1.0.0, the
/// last record may hold the only copy of a term, vote or membership.
package holdfast.storage.log;
