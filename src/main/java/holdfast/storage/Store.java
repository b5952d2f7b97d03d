package holdfast.storage;

import holdfast.chat.ChatState;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.LogReader;
import holdfast.replication.log.Membership;
import holdfast.replication.log.StoredLog;
import holdfast.storage.snapshot.RescuedWrites;
import holdfast.storage.snapshot.SnapshotStore;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// A server's log and database, as used by the replica thread. The log is on disk when `save`
/// returns. The database follows in transactions that several steps share; readers see what was
/// applied once it is committed. After a crash it may be a little older than the log.
///
/// Methods that change something may throw DiskFullException. Then `rollback` must follow. They may
/// also throw DiskFailedException, after which the server must exit: it may have lost a vote.
public interface Store extends LogReader {
  /// The identity of this directory: 128 random bits, hex. It is durable before anything else is
  /// written.
  String memberKey();

  /// The id of the cluster, once its founding entry is applied.
  Optional<String> clusterId();

  /// The key that signs the cluster's login tokens.
  Optional<byte[]> tokenKey();

  /// The salt of all keys that are derived from the cluster's secret: the random id that the
  /// cluster was founded with. A restored cluster has another id and the same salt, so that clients
  /// know it again.
  Optional<String> keySalt();

  /// The state that the replication core starts from.
  StoredLog storedLog(Membership configured);

  /// See `StoredLog.hasState`. Without state the chat tables are empty and must not be used.
  boolean hasState();

  long appliedIndex();

  /// The id of the last applied command; 0 at first.
  long appliedId();

  byte[] runningDigest();

  /// The chat tables, including the changes of the open transaction.
  ChatState chat();

  /// Clients' writes from a timeline that this server has left.
  RescuedWrites rescue();

  /// Snapshots, for the threads that send and receive them.
  SnapshotStore snapshots();

  /// Saves one step of the core with one sync.
  ///
  /// @param hardState empty: unchanged
  /// @param entries consecutive; they replace all entries from their first index on
  /// @param commitIndex what a start will apply
  void save(Optional<HardState> hardState, List<LogEntry> entries, long commitIndex);

  /// The commit index that was saved last.
  long savedCommitIndex();

  /// Opens a transaction for applying commands, unless one is open.
  void begin();

  /// Records that everything up to the log's `index`, whose command has this `id`, is applied.
  void setApplied(long index, long id, byte[] runningDigest);

  /// Allows replies about applied commands before their transaction is committed. Later reads wait
  /// for the commit, or for a rollback, after which the commands are applied again. Only commands
  /// committed by the cluster may be announced.
  void announceApplied();

  /// Commits the open transaction, if any, and shows its changes to readers. The entries that it
  /// applied must have been saved.
  void commit();

  /// The time until the open transaction should be committed; empty if there is none.
  OptionalLong commitDueNanos();

  /// The last log index that is applied and committed to the database.
  long committedIndex();

  /// Undoes everything applied since the last commit. If a `ChatMachine` has applied commands since
  /// then, a new one must be created.
  void rollback();

  /// Deletes the oldest log files, as far as their entries end at `upToIndex`, which must be
  /// committed to the database, and at least `keepBytes` remain. Nothing is deleted while a member
  /// is outside, because its own writes can only be found by comparing it with the common log. Only
  /// damaged files go even then. Returns the new start of the log, if it has moved.
  Optional<LogPosition> compact(long upToIndex, long keepBytes);

  /// The index up to which the log must be compacted, because a read has found damage.
  OptionalLong damagedUpTo();

  /// As `read`, but returns nothing if the log is damaged where the database has the entries.
  List<LogEntry> readIfIntact(long fromIndex, int entriesMax, long bytesMax);

  /// The folder with damaged parts of the log, until an operator deletes it.
  Optional<Path> logEvidence();

  /// Sets `StoredLog.doubtTerm` to 0. Costs nothing if it is.
  void endDoubt();

  /// The index of the last log entry.
  long lastIndex();

  /// The size of the log in bytes.
  long logBytes();

  /// The size of the log since a member went outside, roughly; 0 if none is outside.
  long logBytesSinceHeld();

  /// How long the log's syncs take, in ms: the fastest of the last few; 0 if there were fewer.
  long syncMs();

  /// Returns whether there is enough space to write again after a DiskFullException.
  boolean hasRoom();
}
