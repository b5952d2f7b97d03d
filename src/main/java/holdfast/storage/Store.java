package holdfast.storage;

import holdfast.chat.ChatState;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Membership;
import holdfast.replication.log.StoredLog;
import holdfast.replication.log.StoredLog.LogReader;
import holdfast.storage.snapshot.RescuedWrites;
import holdfast.storage.snapshot.SnapshotStore;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// A server's log, hard state and chat tables, as used by the replica thread.
///
/// Work is done in steps, from `beginStep` to `endStep` or `rollback`. One database transaction may
/// contain several steps (group commit). Readers see what was applied once it is committed.
///
/// Methods that change something may throw DiskFullException. Then `rollback` undoes the open step
/// and everything applied since the last commit, but not the entries appended by earlier steps.
/// They may also throw DiskFailedException, after which the server must exit: it may have lost a
/// vote.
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

  /// Begins a step. Only with `sync` may it append entries or save hard state, and `endStep` then
  /// waits until these are on disk. Applied changes alone may be lost in a power failure, and are
  /// then applied again from the log. Waits if the index is too far behind; throws
  /// DiskFullException, without beginning a step, if the index cannot continue.
  void beginStep(boolean sync);

  /// Makes `endStep` wait until the applied changes are on disk, too.
  void syncApplied();

  void saveHardState(HardState hardState);

  /// Appends consecutive `entries`. If the log reaches the first one's index, it is truncated there
  /// first.
  void append(List<LogEntry> entries);

  /// Records that everything up to the log's `index`, whose command has this `id`, is applied.
  void setApplied(long index, long id, byte[] runningDigest);

  /// Allows replies about applied commands before their transaction is committed. Later reads wait
  /// for the commit, or for a rollback, after which the commands are applied again. Only commands
  /// committed by the cluster may be announced.
  void announceApplied();

  /// Ends the step. If it throws DiskFullException, the step has failed and `rollback` must follow.
  void endStep();

  /// Commits the open transaction, if any, and shows its changes to readers. No step may be open.
  /// If it throws DiskFullException, nothing is committed and `rollback` must follow.
  void commit();

  /// The time until the open transaction should be committed; empty if there is none.
  OptionalLong commitDueNanos();

  /// The last log index that is applied and committed to the database.
  long committedIndex();

  /// Undoes the open step and everything applied since the last commit; does nothing without a
  /// transaction. If a `ChatMachine` has applied commands since then, a new one must be created.
  void rollback();

  /// Deletes log entries up to `upToIndex`, which must be applied, in the open step, while at least
  /// `keepBytes` of the log remain. Only whole rows are deleted: a limited number per call, and not
  /// more than one if it has more than `bytesMax`, so the caller repeats it later. Nothing is
  /// deleted while a member is outside, because its own writes can only be found by comparing it
  /// with the common log. Returns the new start of the log, if it has moved.
  Optional<LogPosition> compact(long upToIndex, long keepBytes, long bytesMax);

  /// The index of the last log entry.
  long lastIndex();

  /// The size of the log in bytes.
  long logBytes();

  /// The size of the log since a member went outside, counted in whole rows; 0 if none is outside.
  long logBytesSinceHeld();

  /// How long the log's syncs take, in ms: the fastest of the last few; 0 if there were fewer.
  long syncMs();

  /// Returns whether there is enough space to write again after a DiskFullException.
  boolean hasRoom();
}
