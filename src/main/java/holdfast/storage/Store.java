package holdfast.storage;

import holdfast.chat.ChatState;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.LogReader;
import holdfast.replication.log.Membership;
import holdfast.replication.log.RollbackState;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.StoredLog;
import holdfast.storage.rescue.RescuedWrites;
import holdfast.storage.snapshot.SnapshotStore;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/// A server's log and database, as used by the replica thread. The log is on disk when `save`
/// returns. Commands are applied to the database in transactions that span several steps, and
/// readers see them after the commit. After a crash, the database may lag slightly behind the log.
///
/// Methods that write may throw DiskFullException, after which the caller must call `rollback`.
/// They may also throw DiskFailedException, after which the server must exit, because it may have
/// lost a vote.
public interface Store extends LogReader {
  /// Returns the identity of this data directory: 128 random bits, in hex. The key is saved to disk
  /// before any other data.
  String memberKey();

  /// Returns the cluster id, or empty until the bootstrap entry is applied.
  Optional<String> clusterId();

  /// Returns the key that signs the cluster's login tokens.
  Optional<byte[]> tokenKey();

  /// Returns the salt for all keys that are derived from the cluster secret. The salt is the random
  /// id that the cluster was given at bootstrap. A restored cluster gets a new id but keeps the
  /// salt, so that its keys stay the same and clients still recognize it.
  Optional<String> keySalt();

  /// Returns the state that the replication core starts from.
  StoredLog storedLog(Membership configured);

  /// See `StoredLog.hasState`. If this returns false, the chat tables are empty and must not be
  /// used.
  boolean hasState();

  long appliedIndex();

  /// Returns the id of the last applied command, or 0 if there is none.
  long appliedId();

  byte[] runningDigest();

  /// Returns the chat tables, including the changes of the open transaction.
  ChatState chat();

  /// Returns the client writes that were rescued from a timeline that this server has left.
  RescuedWrites rescuedWrites();

  /// Returns the snapshot store, for the threads that send and receive snapshots.
  SnapshotStore snapshots();

  /// Saves the state and entries produced by one step of the replication core, and waits until they
  /// are on disk.
  ///
  /// @param hardState the new term and vote, or empty if they are unchanged
  /// @param entries consecutive entries, which replace all entries from their first index on
  /// @param commitIndex the index up to which entries are applied after a restart
  void save(Optional<HardState> hardState, List<LogEntry> entries, long commitIndex);

  /// Returns the most recently saved commit index.
  long savedCommitIndex();

  /// Opens a transaction for applying commands, unless one is open.
  void begin();

  /// Records that the log is applied up to `index`, whose command has the given `id`.
  void setApplied(long index, long id, byte[] runningDigest);

  /// Allows clients to be told the outcomes of the applied commands while the SQL transaction is
  /// still open. Reads that start after this call wait until the transaction ends.
  ///
  /// Call this only if the cluster has committed the commands' log entries. A rollback of the SQL
  /// transaction is then harmless, because the commands are applied again.
  void announceApplied();

  /// Commits the open transaction, if any, and makes its changes visible to readers. The entries
  /// that it applied must have been saved.
  void commit();

  /// Returns the time until the open transaction should be committed, or empty if none is open.
  OptionalLong commitDueNanos();

  /// Returns the last log index that is applied and committed to the database.
  long committedIndex();

  /// Undoes everything applied since the last commit. If a `ChatMachine` has applied commands since
  /// then, it must be replaced with a new one.
  void rollback();

  /// Deletes the oldest log files, as long as they contain no entry after `upToIndex` and at least
  /// `keepBytes` remain. `upToIndex` must be committed to the database. Returns the new start of
  /// the log, or empty if nothing was deleted.
  ///
  /// An unreachable member that was demoted from voter may return with writes that no other server
  /// has. Those writes can only be identified by comparing that member's log with this server's
  /// log. Compaction is therefore suspended while such a member may still return (DESIGN, rule 33).
  /// Corrupt files are dropped even then.
  Optional<LogPosition> compact(long upToIndex, long keepBytes);

  /// If a corrupt log file has been found, returns the index up to which the log must be compacted
  /// to drop that file.
  OptionalLong corruptUpTo();

  /// Reads log entries like `read`. If the entries are corrupt but the database has already applied
  /// them, returns an empty list instead of throwing.
  List<LogEntry> readIfIntact(long fromIndex, int entriesMax, long bytesMax);

  /// Returns the directory with the quarantined parts of the log, or empty if it does not exist.
  /// Only an operator deletes it.
  Optional<Path> logQuarantine();

  /// Resets `StoredLog.lostTailTerm` to 0. Does no I/O if it is already 0.
  void clearLostTail();

  /// Returns the state that `saveRollbackState` has saved.
  RollbackState rollbackState();

  /// Saves `state`, and waits until it is on disk. Does no I/O if it is unchanged.
  void saveRollbackState(RollbackState state);

  /// Returns the positions that `saveSeenPositions` has saved.
  Map<ServerId, LogPosition> seenPositions();

  /// Saves the last committed entry that each other member was seen to have. Never waits for an
  /// fsync or throws, so a restart may find older positions, or none.
  void saveSeenPositions(Map<ServerId, LogPosition> positions);

  /// Returns the index of the last log entry.
  long lastIndex();

  /// Returns the size of the log in bytes.
  long logBytes();

  /// Returns roughly how many bytes the log has grown since compaction was suspended, or 0 if
  /// compaction is not suspended. See `compact` for when that happens (DESIGN, rule 33).
  long logBytesSinceFreeze();

  /// Returns the log's fsync latency in ms, measured as the shortest of the last few fsyncs.
  /// Returns 0 until enough fsyncs have been measured.
  long syncMs();

  /// Returns whether there is enough space to write again after a DiskFullException.
  boolean hasFreeSpace();
}
