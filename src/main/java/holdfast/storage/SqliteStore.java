package holdfast.storage;

import holdfast.chat.ChatState;
import holdfast.chat.Command.WriteCodec;
import holdfast.chat.dedup.DedupFreeze;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Membership;
import holdfast.replication.log.MembershipReader;
import holdfast.replication.log.RollbackState;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.StoredLog;
import holdfast.storage.Reads.Connections;
import holdfast.storage.chat.AppliedState;
import holdfast.storage.chat.SqliteChatState;
import holdfast.storage.index.ConversationIndex;
import holdfast.storage.index.IndexCorruption;
import holdfast.storage.index.SearchFile;
import holdfast.storage.index.SearchIndexer;
import holdfast.storage.log.LogFiles;
import holdfast.storage.log.LogRepair;
import holdfast.storage.log.PositionsFile;
import holdfast.storage.rescue.SqliteRescuedWrites;
import holdfast.storage.snapshot.DatabaseTrust;
import holdfast.storage.snapshot.SnapshotInstall;
import holdfast.storage.snapshot.Snapshots;
import holdfast.storage.sqlite.Ballast;
import holdfast.storage.sqlite.CorruptionMarker;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.DiskMonitor;
import holdfast.storage.sqlite.SpareSpace;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import holdfast.storage.sqlite.StoreException.Kind;
import holdfast.storage.sqlite.SyncedFile;
import holdfast.util.Check;
import io.prometheus.metrics.core.metrics.Histogram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The [Store] of a server, backed by its data directory:
///
/// - `log/` holds what is specific to this server: identity, term, vote and entries.
/// - `holdfast.db` holds the replicated state, up to its applied index.
/// - `search.db` holds the full-text index. It may be deleted.
/// - `positions` holds what is needed to notice that a server was rolled back.
///
/// Only the replica thread may call its methods, except for `reads`, `check`, `trust`, `syncTimes`
/// and those marked as thread-safe.
public final class SqliteStore implements Store, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(SqliteStore.class);
  private static final int MAIN_CACHE_KIB = 16 * 1024;
  private static final int SEARCH_CACHE_KIB = 1024;

  public final Sqlite main; // tests limit its size

  private final DataDirectory data;
  private final LogFiles logFiles;
  private final PositionsFile positions;
  private final SyncedFile writeAheadLog;
  private final AppliedState state;
  private final boolean hasState;
  private final ConversationIndex index;
  private final SqliteChatState chat;
  private final SqliteRescuedWrites rescuedWrites;
  private final Checkpointer checkpointer;
  private final Reads reads;
  private final Snapshots snapshots;
  private final DatabaseTrust trust;
  private final DiskMonitor disk;
  private final LogReplay replay;
  private final Optional<String> whyUnverified;

  /// True if this start could not repair a database that was suspected of being corrupt.
  private final boolean isKeptSuspected;

  /// The last entry that may have been applied before a crash that left an invalid frame in the
  /// write-ahead log, or 0 if this start did not follow such a crash.
  private final long reappliedUpTo;

  /// The index that a replaced database must reach before it may be served, or 0.
  private volatile long replayTarget;

  private final long commitDelayNanos;

  /// The resources to close, most recently opened first.
  private final Deque<AutoCloseable> opened;

  /// When the open transaction began, or empty if there is none.
  private OptionalLong openSinceNanos = OptionalLong.empty();

  /// True if the last commit failed because the disk was full. Until a commit succeeds, every
  /// transaction is committed without the usual delay, because only a commit shows whether there is
  /// space again.
  private boolean commitFailed;

  /// A cache for `logBytesSinceFreeze`. Log compaction is suspended during a `DedupFreeze`.
  /// `bytesBeforeFreeze` is the size of the log up to the index at which the freeze
  /// `measuredFreeze` began.
  private DedupFreeze measuredFreeze = DedupFreeze.NONE;

  private long bytesBeforeFreeze;

  /// Opens a directory that has no daily backups.
  public static SqliteStore open(
      Path directory, StoreSettings settings, MembershipReader memberships, WriteCodec writes)
      throws StoreException {
    return open(directory, settings, memberships, writes, LogReplay.WITHOUT_BACKUPS);
  }

  /// Opens the directory, creating it if necessary, and installs a pending snapshot. After a
  /// restore, indexing takes a few seconds per million messages.
  public static SqliteStore open(
      Path directory,
      StoreSettings settings,
      MembershipReader memberships,
      WriteCodec writes,
      LogReplay replay)
      throws StoreException {
    for (boolean isRetry = false; ; isRetry = true) {
      Deque<AutoCloseable> opened = new ArrayDeque<>();
      try {
        SqliteStore store =
            new SqliteStore(directory, settings, memberships, writes, replay, opened);
        opened = new ArrayDeque<>();
        Ballast.create(directory);
        return store;
      } catch (DiskFailedException e) {
        if (isRetry || !DatabaseFile.markIfCorrupt(e)) {
          throw e.corruptFile().isPresent()
              ? DataDirectory.corruptionError(e.corruptFile().get(), e.getMessage())
              : unusable(directory, e);
        }
      } catch (DiskFullException | IOException | StoreException e) {
        if (!isFull(directory, e)) {
          throw e instanceof StoreException rejection ? rejection : unusable(directory, e);
        }
        if (!Ballast.delete(directory)) {
          throw new StoreException(
              Kind.DISK,
              "the disk of data directory %s is full: free some space and restart the server (%s)"
                  .formatted(directory, e.getMessage()),
              e);
        }
      } finally {
        closeAll(opened);
      }
    }
  }

  /// Returns whether the directory could not be opened because its disk is full or a quota is
  /// exhausted.
  static boolean isFull(Path directory, Throwable failure) {
    Throwable cause = failure instanceof StoreException ? failure.getCause() : failure;
    return cause instanceof DiskFullException
        || (cause instanceof IOException io && DiskMonitor.isFull(directory, io));
  }

  private static StoreException unusable(Path directory, Exception cause) {
    return StoreException.disk("cannot use data directory %s".formatted(directory), cause);
  }

  private SqliteStore(
      Path directory,
      StoreSettings settings,
      MembershipReader memberships,
      WriteCodec writes,
      LogReplay replay,
      Deque<AutoCloseable> opened)
      throws IOException, StoreException {
    this.opened = opened;
    this.replay = replay;
    commitDelayNanos = settings.commitDelayNanos();
    data = register(DataDirectory.lockForServer(directory));
    disk = new DiskMonitor(data.directory());
    SpareSpace space = new SpareSpace(data.directory());
    Snapshots.cleanUp(data, space);
    if (!LogFiles.existsIn(directory)) {
      DatabaseFile.requireAbsent(data);
      LogFiles.create(directory, settings.log(), LogFiles.Cluster.UNKNOWN, 0, LogPosition.NONE);
    }
    boolean hasDroppedFrames = DatabaseFile.prepare(data, memberships, replay);
    isKeptSuspected = CorruptionMarker.SUSPECTED.exists(data.main());
    logFiles = openLog(settings.log(), memberships, writes);
    opened.push(logFiles);
    positions = new PositionsFile(data.directory(), logFiles.memberKey());
    DatabaseFile.reconcileWith(logFiles, data, replay);
    whyUnverified = PageConversion.run(data, space);
    SyncedFile mainFile = register(new SyncedFile(data.main()));
    main = register(Sqlite.open(data.main(), MAIN_CACHE_KIB, "journal_mode=WAL"));
    main.run("PRAGMA synchronous=NORMAL");
    SnapshotInstall.dropCopiedLog(main);
    main.checkpoint(Sqlite.CheckpointMode.TRUNCATE);
    data.preallocateWal(settings.walBytesReserved());
    writeAheadLog = register(new SyncedFile(DataDirectory.withSuffix(data.main(), "-wal")));
    // The log's background thread may still be fsyncing `writeAheadLog`, so wait for that thread
    // before the file is closed.
    opened.push(logFiles::awaitBackground);
    state = new AppliedState(main);
    hasState = state.appliedIndex() >= logFiles.start().index();
    reappliedUpTo = hasDroppedFrames ? lastIndex() : 0;
    if (CorruptionMarker.REPLAYING.exists(data.main())) {
      replayTarget = lastAcknowledged();
      endReplayIfDone();
    }
    recordCluster();
    rescuedWrites = register(new SqliteRescuedWrites(data, state::timelines, writes));
    index = DatabaseFile.openIndex(main, settings.indexTailMax());
    chat = new SqliteChatState(main, state, index);
    SearchFile words = register(SearchFile.open(data.search(), memberKey(), appliedId()));
    List<Connections> readers = new ArrayList<>();
    for (int i = 0; i < ReaderPool.THREADS; i++) {
      readers.add(register(Connections.open(data)));
    }
    ReaderPool pool = register(new ReaderPool(readers));
    reads =
        new Reads(pool, index, settings, clusterId().orElse(""), appliedId(), state.timelines());
    Sqlite searched = register(Sqlite.openQueryOnly(data.main(), SEARCH_CACHE_KIB));
    SearchIndexer search =
        register(new SearchIndexer(searched, index.corruption(), words, reads::announcedId));
    checkpointer = register(new Checkpointer(data.main(), mainFile, settings.log().clock()));
    if (settings.log().background()) {
      search.start();
      checkpointer.start();
    }
    snapshots = new Snapshots(data, space, logFiles, index);
    trust = new DatabaseTrust(data);
  }

  /// Returns what is known about the database's integrity: whether other servers have confirmed its
  /// rows, and whether it is marked as corrupt.
  public DatabaseTrust trust() {
    return trust;
  }

  /// Repairs the log if it is corrupt, installs a pending snapshot, and opens the log.
  private LogFiles openLog(
      LogFiles.Settings settings, MembershipReader memberships, WriteCodec writes)
      throws IOException {
    Path directory = data.directory();
    if (SnapshotInstall.isReady(data)) {
      // Verify every log file first, because installing a snapshot from a later timeline may read
      // the whole log.
      LogRepair.open(directory, settings, memberships, DatabaseFile.applied(data), true).close();
      SnapshotInstall.runIfReady(data, settings, memberships, writes);
    }
    return LogRepair.open(directory, settings, memberships, DatabaseFile.applied(data), false);
  }

  private <T extends AutoCloseable> T register(T resource) {
    opened.push(resource);
    return resource;
  }

  /// Copies the cluster id and key salt from the database to the log, so that the server remains a
  /// member if it loses its database.
  private void recordCluster() {
    state
        .clusterId()
        .ifPresent(
            id -> logFiles.setCluster(new LogFiles.Cluster(id, state.keySalt().orElseThrow())));
  }

  /// Returns the last entry that is known to be final. The saved commit index lags after a crash,
  /// but an only member commits its whole log, unless it has to wait for an operator.
  private long lastAcknowledged() {
    boolean commitsAll =
        LogReplay.isOnlyMember(logFiles)
            && storedLog(new Membership(0, List.of())).lostTailTerm() == 0
            && !rollbackState().isPending();
    return commitsAll ? lastIndex() : savedCommitIndex();
  }

  private void endReplayIfDone() {
    if (state.committedIndex() >= replayTarget) {
      replayTarget = 0;
      try {
        CorruptionMarker.REPLAYING.delete(data.main());
      } catch (IOException e) {
        log.warn("cannot delete a marker, so the next start will: {}", e.toString());
      }
    }
  }

  /// Returns the index that the database must reach before clients may read it, or 0 if it has.
  /// Until then, a database that was replaced shows the past. Thread-safe.
  public long replayTarget() {
    return replayTarget;
  }

  // ---- the log

  @Override
  public String memberKey() {
    return logFiles.memberKey();
  }

  @Override
  public StoredLog storedLog(Membership configured) {
    return logFiles.storedLog(configured, state.appliedIndex());
  }

  @Override
  public void save(Optional<HardState> hardState, List<LogEntry> entries, long commitIndex) {
    Check.that(
        entries.isEmpty() || entries.getFirst().index() > state.committedIndex(),
        "cannot save entries that would overwrite applied entries; the applied index is %d",
        state.committedIndex());
    disk.timed(() -> logFiles.append(hardState.orElse(logFiles.hardState()), entries, commitIndex));
  }

  @Override
  public long savedCommitIndex() {
    return logFiles.commitIndex();
  }

  @Override
  public List<LogEntry> read(long fromIndex, int entriesMax, long bytesMax) {
    return logFiles.read(fromIndex, entriesMax, bytesMax);
  }

  @Override
  public Optional<LogPosition> compact(long upToIndex, long keepBytes) {
    Check.that(
        !hasState || upToIndex <= committedIndex(),
        "cannot compact the log up to index %d, which is not committed to the database",
        upToIndex);
    if (!hasState) {
      return Optional.empty();
    }
    if (!state.dedupFreeze().outside()) {
      return logFiles.compact(upToIndex, keepBytes, writeAheadLog::sync);
    }
    OptionalLong corruptUpTo = corruptUpTo();
    if (corruptUpTo.isEmpty()) {
      return Optional.empty();
    }
    measuredFreeze = DedupFreeze.NONE;
    return logFiles.compact(
        Math.min(upToIndex, corruptUpTo.getAsLong()), keepBytes, writeAheadLog::sync);
  }

  @Override
  public OptionalLong corruptUpTo() {
    return hasState ? logFiles.corruptUpTo() : OptionalLong.empty();
  }

  @Override
  public List<LogEntry> readIfIntact(long fromIndex, int entriesMax, long bytesMax) {
    try {
      return read(fromIndex, entriesMax, bytesMax);
    } catch (DiskFailedException e) {
      if (e.corruptFile().isEmpty() || fromIndex > committedIndex()) {
        throw e;
      }
      return List.of();
    }
  }

  @Override
  public Optional<Path> logQuarantine() {
    return logFiles.quarantineDirectory();
  }

  @Override
  public void clearLostTail() {
    logFiles.clearLostTail();
  }

  @Override
  public RollbackState rollbackState() {
    return positions.rollback();
  }

  @Override
  public void saveRollbackState(RollbackState rollback) {
    positions.saveRollback(rollback);
  }

  @Override
  public Map<ServerId, LogPosition> seenPositions() {
    return positions.seen();
  }

  @Override
  public void saveSeenPositions(Map<ServerId, LogPosition> seen) {
    positions.saveSeen(seen);
  }

  /// Prepares for recovery from the corruption that `failure` reports, and returns whether a
  /// restart will recover from it. A corrupt database is marked, so that the next startup rebuilds
  /// or replaces it. A corrupt log file is compacted away now if the database has applied its
  /// entries, and is otherwise dropped at the next startup.
  public boolean discardCorrupt(DiskFailedException failure) {
    if (DatabaseFile.markIfCorrupt(failure)) {
      return true;
    }
    OptionalLong corruptUpTo = logFiles.corruptUpTo();
    if (corruptUpTo.isEmpty() || failure.corruptFile().isEmpty()) {
      return false;
    }
    var _ = compact(Math.min(corruptUpTo.getAsLong(), committedIndex()), 0);
    return true;
  }

  /// Marks the database as corrupt if a faulty index or a recovery is the likely cause of
  /// `failure`, and returns whether it was marked.
  ///
  /// `failure` is a broken invariant or a constraint violation that occurred while applying a
  /// command. If an index is already known to disagree with its rows, the same failure would recur
  /// after every restart unless the database is rebuilt or replaced. So would a failure to apply an
  /// entry again after recovery has dropped an invalid frame. Any other failure is probably a bug,
  /// which must not cost every server its database.
  public boolean discardSuspected(RuntimeException failure) {
    boolean isDiskFailure =
        failure instanceof DiskFailedException && !Sqlite.isConstraintViolation(failure);
    boolean isReapplied = state.committedIndex() < reappliedUpTo;
    if (isDiskFailure || !(isReapplied || index.corruption().fault().isPresent())) {
      return false;
    }
    log.warn("cannot apply a command to the corrupt database", failure);
    return isReapplied
        ? DatabaseFile.markMixed(data.main(), failure)
        : DatabaseFile.markIfCorrupt(new DiskFailedException(data.main(), failure.toString()));
  }

  @Override
  public long lastIndex() {
    return logFiles.last().index();
  }

  @Override
  public long logBytes() {
    return logFiles.bytes();
  }

  @Override
  public long logBytesSinceFreeze() {
    DedupFreeze freeze = state.dedupFreeze();
    if (!freeze.outside()) {
      return 0;
    }
    if (!freeze.equals(measuredFreeze)) {
      bytesBeforeFreeze = logFiles.bytes() - logFiles.bytesAfter(freeze.index().orElseThrow());
      measuredFreeze = freeze;
    }
    return logFiles.bytes() - bytesBeforeFreeze;
  }

  @Override
  public long syncMs() {
    return disk.syncMs();
  }

  /// Returns the histogram of the log's fsync durations. Thread-safe.
  public Histogram syncTimes() {
    return disk.syncTimes();
  }

  @Override
  public boolean hasFreeSpace() {
    return disk.hasFreeSpace();
  }

  // ---- the database

  @Override
  public boolean hasState() {
    return hasState;
  }

  @Override
  public Optional<String> clusterId() {
    return hasState ? state.clusterId() : Optional.of(logFiles.cluster().id());
  }

  @Override
  public Optional<byte[]> tokenKey() {
    return state.tokenKey();
  }

  @Override
  public Optional<String> keySalt() {
    return hasState ? state.keySalt() : Optional.of(logFiles.cluster().keySalt());
  }

  @Override
  public long appliedIndex() {
    return state.appliedIndex();
  }

  @Override
  public long appliedId() {
    return state.appliedId();
  }

  @Override
  public byte[] runningDigest() {
    return state.runningDigest();
  }

  @Override
  public ChatState chat() {
    return chat;
  }

  @Override
  public void begin() {
    if (openSinceNanos.isEmpty()) {
      main.begin();
      openSinceNanos = OptionalLong.of(System.nanoTime());
    }
  }

  @Override
  public void setApplied(long index, long id, byte[] runningDigest) {
    Check.that(openSinceNanos.isPresent(), "no transaction is open");
    state.setApplied(index, id, runningDigest);
  }

  @Override
  public void announceApplied() {
    reads.announced(clusterId().orElse(""), state.appliedId());
  }

  @Override
  public void commit() {
    if (openSinceNanos.isEmpty()) {
      return;
    }
    commitFailed = true;
    state.flush(logFiles.positionAt(state.appliedIndex()).term());
    main.query("COMMIT").update();
    commitFailed = false;
    openSinceNanos = OptionalLong.empty();
    state.committed();
    chat.committed();
    recordCluster();
    if (replayTarget > 0) {
      endReplayIfDone();
    }
    reads.published(state.appliedId(), state.timelines());
    checkpointer.afterCommit(main);
  }

  /// Returns the time until the open transaction should be committed. A transaction that adds a
  /// timeline is due immediately, because reader threads do not see the new timeline until the
  /// commit.
  @Override
  public OptionalLong commitDueNanos() {
    if (openSinceNanos.isEmpty()) {
      return openSinceNanos;
    }
    long left = openSinceNanos.getAsLong() + commitDelayNanos - System.nanoTime();
    return OptionalLong.of(commitFailed || state.addsTimeline() ? 0 : Math.max(0, left));
  }

  @Override
  public long committedIndex() {
    return state.committedIndex();
  }

  @Override
  public void rollback() {
    if (openSinceNanos.isEmpty()) {
      return;
    }
    openSinceNanos = OptionalLong.empty();
    state.rolledBack();
    chat.rolledBack();
    main.rollBack();
    reads.published(state.appliedId(), state.timelines());
  }

  /// Returns the read interface, which any thread may use.
  public Reads reads() {
    return reads;
  }

  @Override
  public Snapshots snapshots() {
    return snapshots;
  }

  @Override
  public SqliteRescuedWrites rescuedWrites() {
    return rescuedWrites;
  }

  /// Returns what is known about corruption of the database's indexes. Thread-safe.
  public IndexCorruption indexCorruption() {
    return index.corruption();
  }

  /// Returns why the database has no page checksums, or empty if it has them. Thread-safe.
  public Optional<String> whyUnverified() {
    return whyUnverified;
  }

  /// Returns whether this is the cluster's only member, and a restart is likely to rebuild its
  /// corrupt database without a loss. Reads the backups. Thread-safe.
  public boolean mayRebuildAlone() {
    return !isKeptSuspected
        && LogReplay.isOnlyMember(logFiles)
        && replay.seemsPossible(logFiles, data);
  }

  /// Returns whether `search.db` was found corrupt and deleted since startup. Thread-safe.
  public boolean isSearchIndexLost() {
    return Files.notExists(data.search());
  }

  /// Creates a check to run on another thread. The check must finish before this store is closed.
  public DatabaseCheck check() {
    return new DatabaseCheck(data, index.corruption(), logFiles);
  }

  /// Rolls back any open transaction, stops the store's threads and unlocks the directory.
  @Override
  public void close() {
    if (opened.isEmpty()) {
      return;
    }
    try {
      rollback();
      // Save the commit index by appending a log record without entries.
      logFiles.append(logFiles.hardState(), List.of(), state.committedIndex());
      index.mergeAll();
    } catch (DiskFullException | DiskFailedException e) {
      log.warn("the store was not closed cleanly: {}", e.getMessage());
    } finally {
      closeAll(opened);
    }
  }

  private static void closeAll(Deque<AutoCloseable> opened) {
    while (!opened.isEmpty()) {
      try {
        opened.pop().close();
      } catch (Exception e) {
        // Close the remaining resources anyway. The directory lock comes last.
        log.warn("failed to close a resource of the data directory", e);
      }
    }
  }
}
