package holdfast.storage;

import holdfast.chat.ChatState;
import holdfast.chat.Command.WriteCodec;
import holdfast.chat.dedup.RequestTable.DedupFreeze;
import holdfast.check.Check;
import holdfast.check.LatencyHistogram;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Membership;
import holdfast.replication.log.Membership.MembershipReader;
import holdfast.replication.log.StoredLog;
import holdfast.storage.Reads.Connections;
import holdfast.storage.Reads.ReaderPool;
import holdfast.storage.chat.AppliedState;
import holdfast.storage.chat.SqliteChatState;
import holdfast.storage.index.ConversationIndex;
import holdfast.storage.index.SearchFile;
import holdfast.storage.index.SearchIndexer;
import holdfast.storage.log.LogTable;
import holdfast.storage.log.RedoLog;
import holdfast.storage.log.RedoRecord;
import holdfast.storage.log.ServerLog;
import holdfast.storage.snapshot.Snapshots;
import holdfast.storage.snapshot.SqliteRescuedWrites;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskCondition;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.SpareRoom;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import holdfast.storage.sqlite.WriteAheadLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A server's data directory:
///
/// - `holdfast.db` has the log, hard state, memberships and chat tables. It only changes in
///   transactions, so it is consistent after a crash at any moment.
/// - The redo log has the newest entries and hard state. They are on disk there before a step ends.
/// - `search.db` has the full-text index. It is updated in the background and can be rebuilt.
///
/// All methods but `reads`, `check` and `syncTimes` belong to the replica thread.
public final class SqliteStore implements Store, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(SqliteStore.class);
  private static final int SEARCH_CACHE_KIB = 1024;

  /// The maximum size of log entries that wait for their rows. Beyond it the transaction is
  /// committed at once.
  private static final long WAITING_BYTES_MAX = 1L << 20;

  public final Sqlite main; // tests limit its size

  private final DataDirectory data;
  private final String memberKey;
  private final AppliedState state;
  private final ServerLog serverLog;
  private final SqliteChatState chat;
  private final SqliteRescuedWrites rescuedWrites;
  private final Checkpointer checkpointer;
  private final Reads reads;
  private final Snapshots snapshots;
  private final PreparedQuery saveRedo;
  private final Optional<RedoLog> redo;
  private final DiskCondition disk;
  private final long commitDelayNanos;

  public final WriteAheadLog writeAheadLog; // tests close it to make syncs fail

  private final Deque<AutoCloseable> toClose;

  /// The number of the last step that changed the log or the hard state.
  private long sequence;

  /// Whether a database transaction is open, and since when.
  private boolean uncommitted;

  private long uncommittedSinceNanos;

  /// Whether a step is open, whether it may change log and hard state, and whether its applied
  /// changes must be synced, too.
  private boolean inStep;

  private boolean syncing;
  private boolean syncingApplied;

  /// The last commit failed because the disk was full. Until one succeeds, every step is committed
  /// at once, because only a commit shows whether there is space again.
  private boolean commitFailed;

  /// The freeze for which `heldBytesBefore` was measured: the size of the log up to its index.
  private DedupFreeze heldMeasured = DedupFreeze.NOTHING;

  private long heldBytesBefore;

  /// Opens the directory, or creates it if it is missing. Returns when the index is complete; after
  /// a restore, that takes a few seconds per million messages.
  public static SqliteStore open(
      Path directory, StoreSettings settings, MembershipReader memberships, WriteCodec writes)
      throws StoreException {
    return StoreFiles.open(
        directory,
        memberships,
        writes,
        files -> new SqliteStore(files, settings, memberships, writes));
  }

  private SqliteStore(
      StoreFiles files, StoreSettings settings, MembershipReader memberships, WriteCodec writes)
      throws IOException, StoreException {
    data = files.data();
    disk = new DiskCondition(data.directory());
    main = files.main();
    memberKey = files.memberKey();
    toClose = files.toClose();
    saveRedo = main.prepare("UPDATE redo SET sequence = ?, written = ?");
    commitDelayNanos = settings.commitDelayNanos();
    sequence = main.number("SELECT sequence FROM redo");
    redo = beginRedo(data, settings.redoFileBytes());
    // Makes all committed data durable.
    main.checkpoint(Sqlite.CheckpointMode.TRUNCATE);
    main.run("PRAGMA synchronous=NORMAL");
    // What is deleted is overwritten with zeros.
    main.run("PRAGMA secure_delete=ON");
    data.reserveLog(settings.walBytesReserved());
    writeAheadLog = data.writeAheadLog(this::onDurable);
    toClose.push(writeAheadLog);
    state = new AppliedState(main);
    serverLog = new ServerLog(new LogTable(main, memberships, state.appliedIndex()));
    rescuedWrites = new SqliteRescuedWrites(main, state, writes);
    ConversationIndex index = ConversationIndex.open(main, settings.indexTailMax());
    chat = new SqliteChatState(main, state, index);
    SearchFile searchFile = SearchFile.open(data.search(), memberKey, state.appliedId());
    toClose.push(searchFile);
    Sqlite searched = Sqlite.openToRead(data.main(), SEARCH_CACHE_KIB);
    toClose.push(searched);
    SearchIndexer search = new SearchIndexer(searched, searchFile);
    toClose.push(search);
    checkpointer = new Checkpointer(data, files.mainFile(), writeAheadLog);
    toClose.push(checkpointer);
    if (settings.background()) {
      search.start();
      checkpointer.start();
    }
    List<Connections> readers = new ArrayList<>();
    for (int i = 0; i < ReaderPool.THREADS; i++) {
      Connections reader = Connections.open(data);
      toClose.push(reader);
      readers.add(reader);
    }
    ReaderPool pool = new ReaderPool(readers, settings.readsWaitingMax());
    toClose.push(pool);
    reads =
        new Reads(
            pool, index, settings, clusterId().orElse(""), state.appliedId(), state.timelines());
    snapshots = new Snapshots(data, new SpareRoom(data.directory()), memberKey);
  }

  /// Starts a redo log, which a start after a crash will read.
  private Optional<RedoLog> beginRedo(DataDirectory data, int fileBytes) throws IOException {
    if (fileBytes == 0) {
      return Optional.empty();
    }
    Optional<RedoLog> begun = RedoLog.begin(data, fileBytes, sequence);
    begun.ifPresent(toClose::push);
    begun.ifPresent(_ -> saveRedo.with(sequence, sequence).update());
    return begun;
  }

  /// Called by the thread that synced.
  private void onDurable(WriteAheadLog.Commit upTo) {
    redo.ifPresent(redoLog -> redoLog.covered(upTo.sequence()));
  }

  @Override
  public String memberKey() {
    return memberKey;
  }

  @Override
  public Optional<String> clusterId() {
    return state.clusterId();
  }

  @Override
  public Optional<byte[]> tokenKey() {
    return state.tokenKey();
  }

  @Override
  public Optional<String> keySalt() {
    return state.keySalt();
  }

  @Override
  public StoredLog storedLog(Membership configured) {
    return serverLog.storedLog(configured, state.appliedIndex());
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
  public SqliteRescuedWrites rescue() {
    return rescuedWrites;
  }

  @Override
  public void beginStep(boolean sync) {
    Check.that(!inStep, "a step has begun");
    if (!uncommitted) {
      main.begin();
      uncommitted = true;
      uncommittedSinceNanos = System.nanoTime();
    }
    serverLog.begin();
    inStep = true;
    syncing = sync;
    syncingApplied = false;
  }

  @Override
  public void syncApplied() {
    Check.that(inStep, "no step has begun");
    syncingApplied = true;
  }

  @Override
  public void saveHardState(HardState hardState) {
    checkSynced();
    serverLog.saveHardState(hardState);
  }

  @Override
  public void append(List<LogEntry> entries) {
    checkSynced();
    if (!entries.isEmpty()) {
      serverLog.append(entries, state.appliedIndex());
    }
  }

  private void checkSynced() {
    Check.that(inStep && syncing, "this needs a step that is synced");
  }

  @Override
  public void setApplied(long index, long id, byte[] runningDigest) {
    Check.that(inStep, "no step has begun");
    Check.that(index <= serverLog.last().index(), "applied %d beyond %s", index, serverLog.last());
    state.setApplied(index, id, runningDigest);
  }

  @Override
  public void announceApplied() {
    Check.that(inStep, "no step has begun");
    reads.announced(clusterId().orElse(""), state.appliedId());
  }

  @Override
  public void endStep() {
    Check.that(inStep, "no step has begun");
    boolean mustCommit =
        redo.isEmpty()
            || commitDelayNanos == 0
            || syncingApplied
            || commitFailed
            || serverLog.cutsRows()
            || state.addsTimeline()
            || serverLog.waitingBytes() > WAITING_BYTES_MAX;
    if (mustCommit) {
      commitStep();
    } else if (serverLog.hasStaged()) {
      if (inRedo(serverLog.step(sequence + 1))) {
        sequence++;
        serverLog.kept();
      } else {
        commitStep();
      }
    }
    inStep = false;
  }

  /// Commits the transaction with the open step and makes it durable. The redo log is written last,
  /// because its records cannot be rolled back.
  private void commitStep() {
    boolean staged = serverLog.hasStaged();
    RedoRecord step = serverLog.step(staged ? sequence + 1 : sequence);
    commitTransaction(step.sequence());
    if (syncingApplied || (staged && !inRedo(step))) {
      disk.timed(writeAheadLog::sync);
    }
    afterCommit();
  }

  private boolean inRedo(RedoRecord step) {
    return redo.isPresent() && disk.timed(() -> redo.get().append(step));
  }

  @Override
  public void commit() {
    Check.that(!inStep, "a step has begun");
    if (uncommitted) {
      commitTransaction(sequence);
      afterCommit();
    }
  }

  @Override
  public OptionalLong commitDueNanos() {
    return uncommitted
        ? OptionalLong.of(Math.max(0, uncommittedSinceNanos + commitDelayNanos - System.nanoTime()))
        : OptionalLong.empty();
  }

  private void commitTransaction(long upTo) {
    boolean failedBefore = commitFailed;
    commitFailed = true;
    serverLog.writeRows(state.committedIndex());
    redo.ifPresent(redoLog -> saveRedo.with(upTo, redoLog.written()).update());
    state.flush();
    main.query("COMMIT").update();
    commitFailed = false;
    uncommitted = false;
    sequence = upTo;
    serverLog.rowsCommitted();
    state.committed();
    chat.committed();
    rescuedWrites.committed();
    writeAheadLog.committed(new WriteAheadLog.Commit(sequence, state.appliedIndex()));
    if (failedBefore) {
      // The failed commit may be complete in the write-ahead log on disk, with the same number but
      // other content. A start must not find that one instead of this.
      writeAheadLog.sync();
    }
  }

  private void afterCommit() {
    reads.published(state.appliedId(), state.timelines());
    checkpointer.afterCommit(main);
  }

  @Override
  public long syncMs() {
    return disk.syncMs();
  }

  /// How long each sync of the log took, for any thread.
  public LatencyHistogram syncTimes() {
    return disk.syncTimes();
  }

  @Override
  public boolean hasRoom() {
    return disk.hasRoom();
  }

  @Override
  public long committedIndex() {
    return state.committedIndex();
  }

  @Override
  public void rollback() {
    if (inStep) {
      inStep = false;
      serverLog.takeBack();
    }
    if (!uncommitted) {
      return;
    }
    uncommitted = false;
    heldMeasured = DedupFreeze.NOTHING;
    serverLog.rowsRolledBack();
    state.rolledBack();
    chat.rolledBack();
    rescuedWrites.rolledBack();
    main.rollBack();
    reads.published(state.appliedId(), state.timelines());
  }

  @Override
  public List<LogEntry> read(long fromIndex, int entriesMax, long bytesMax) {
    return serverLog.read(fromIndex, entriesMax, bytesMax);
  }

  @Override
  public Optional<LogPosition> compact(long upToIndex, long keepBytes, long bytesMax) {
    Check.that(inStep, "no step has begun");
    return state.held().outside()
        ? Optional.empty()
        : serverLog.compact(upToIndex, state.appliedIndex(), keepBytes, bytesMax);
  }

  @Override
  public long lastIndex() {
    return serverLog.last().index();
  }

  @Override
  public long logBytes() {
    return serverLog.bytes();
  }

  /// The last log index at which all members were inside, while one is outside.
  public OptionalLong heldIndex() {
    return state.held().index();
  }

  @Override
  public long logBytesSinceHeld() {
    DedupFreeze freeze = state.held();
    if (!freeze.outside()) {
      return 0;
    }
    if (!freeze.equals(heldMeasured)) {
      heldBytesBefore = serverLog.bytes() - serverLog.bytesAfter(freeze.index().orElseThrow());
      heldMeasured = freeze;
    }
    return serverLog.bytes() - heldBytesBefore;
  }

  /// Reads for any thread.
  public Reads reads() {
    return reads;
  }

  @Override
  public Snapshots snapshots() {
    return snapshots;
  }

  /// A check for another thread, which must end before `close`.
  public DatabaseCheck check() {
    return new DatabaseCheck(data);
  }

  /// Undoes an open step, commits, stops the store's threads and unlocks the directory.
  @Override
  public void close() {
    try {
      endInOrder();
    } catch (DiskFullException | DiskFailedException e) {
      log.warn(
          "the last steps could not be committed; the next start will recover them from the redo log: {}",
          e.getMessage());
    } finally {
      StoreFiles.closeAll(toClose);
    }
  }

  /// Commits everything, so that the next start need not read the redo log.
  private void endInOrder() {
    if (inStep) {
      rollback();
    }
    if (serverLog.isWaiting() && !uncommitted) {
      main.begin();
      uncommitted = true;
    }
    commit();
    if (redo.isPresent()) {
      saveRedo.with(sequence, 0).update();
    }
  }
}
