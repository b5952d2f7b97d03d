package holdfast.simulation;

import holdfast.chat.ChatState;
import holdfast.chat.Journal;
import holdfast.chat.MemoryChatState;
import holdfast.chat.RunningDigest;
import holdfast.chat.model.EntryId;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Membership;
import holdfast.replication.log.RollbackState;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.StoredLog;
import holdfast.replication.log.Timeline;
import holdfast.storage.Store;
import holdfast.storage.rescue.RescuedWrites;
import holdfast.storage.snapshot.SnapshotStore;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.util.Check;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/// An in-memory store with the durability rules of a real disk. The log, the hard state and the
/// commit index are synced before `save` returns. Applied commands are written in transactions that
/// span several steps, and become durable only some time after they are committed. A crash loses a
/// random suffix of the transactions that are not durable yet.
class Disk implements Store {
  private static final long COMMIT_INTERVAL_NANOS = 20_000_000;

  /// The database is synced after this many committed transactions.
  private static final int DURABLE_EVERY = 8;

  private final String key;
  private final World world;
  private final Server server;

  /// The undo journal for the log, the hard state and the commit index.
  private final Journal logJournal = new Journal();

  /// The undo journal for the applied state.
  private final Journal journal = new Journal();

  private MemoryChatState chat = new MemoryChatState(journal);
  private MemoryLog log;
  private HardState hardState = HardState.INITIAL;
  private long applied;
  private long appliedId;
  private byte[] digest = new byte[RunningDigest.BYTES];
  private long committedIndex;

  /// The first index whose entry is not certain to survive a crash.
  private long firstUnsynced = 1;

  private long savedCommit;

  /// Whether the database is lost and cannot be rebuilt from the log.
  private boolean isStateless;

  /// The cluster id according to the log, while the database is lost.
  private Optional<String> lostCluster = Optional.empty();

  /// When the open transaction began, if there is one.
  private Optional<Long> transactionStartNanos = Optional.empty();

  private int commits;
  private final List<Runnable> afterCommit = new ArrayList<>();

  private final SnapshotTransfers snapshots;

  /// The rescued writes, which survive the installation of a snapshot.
  private final RescuedRows rescued = new RescuedRows();

  /// The positions of entries that were in abandoned timelines or in corrupt records.
  private final Set<LogPosition> left = new HashSet<>();

  /// The last record of the log, if it has entries and is not followed by a second copy (see
  /// `LogFiles`).
  private Optional<LastRecord> lastRecord = Optional.empty();

  private record LastRecord(List<LogEntry> added, List<LogEntry> replaced, long commitBefore) {}

  private long lostTailTerm;
  private RollbackState rollback = RollbackState.NONE;
  private Map<ServerId, LogPosition> seenPositions = Map.of();

  /// A consistent copy of the chat tables, with the log position that it reflects.
  ///
  /// @param log the log up to that position, possibly without entries
  record Snapshot(
      String name,
      LogPosition position,
      long appliedId,
      MemoryLog log,
      MemoryChatState chat,
      byte[] runningDigest) {}

  Disk(String key, World world, Server server) {
    this.key = key;
    this.world = world;
    this.server = server;
    this.log = new MemoryLog(world, LogPosition.NONE, Optional.empty());
    this.snapshots = new SnapshotTransfers(world, server, this);
  }

  private ServerProcess process() {
    return server.process().orElseThrow();
  }

  // ---- steps

  @Override
  public void begin() {
    requireSpace();
    world.invariants().observe(process());
    if (transactionStartNanos.isEmpty()) {
      transactionStartNanos = Optional.of(server.nanos());
    }
  }

  final long snapshotBytes() {
    return snapshots.bytes();
  }

  protected final void requireSpace() {
    ViolationException.unless(
        snapshots.bytes() <= server.spaceBytes(),
        "snapshots take %d bytes on the disk of server %s, which has only %d bytes of space: a write would fail",
        snapshots.bytes(),
        server.id(),
        server.spaceBytes());
    if (server.isDiskFull()) {
      throw new DiskFullException("the disk of server " + server.id() + " is full", null);
    }
  }

  @Override
  public void save(Optional<HardState> newHardState, List<LogEntry> entries, long commitIndex) {
    requireSpace();
    world.invariants().observe(process());
    HardState before = hardState;
    long commitBefore = savedCommit;
    hardState = newHardState.orElse(hardState);
    savedCommit = Math.max(savedCommit, commitIndex);
    logJournal.recordUndo(() -> {
      hardState = before;
      savedCommit = commitBefore;
    });
    lastRecord = Optional.empty();
    List<LogEntry> replaced = entries.isEmpty() ? List.of() : append(entries);
    logJournal.commit();
    process().awaitSync();
    logJournal.sync();
    firstUnsynced = last().index() + 1;
    if (!entries.isEmpty()) {
      world.invariants().synced(process(), entries);
      if (hardState.equals(before)) {
        lastRecord = Optional.of(new LastRecord(entries, replaced, commitBefore));
      }
    }
  }

  @Override
  public long savedCommitIndex() {
    return savedCommit;
  }

  /// Returns the entries that were replaced.
  private List<LogEntry> append(List<LogEntry> entries) {
    world.invariants().appends(process(), entries);
    long from = entries.getFirst().index();
    ViolationException.unless(
        from <= last().index() + 1 && from > committedIndex,
        "entries from %d are appended to a log that ends at %s, applied up to %d",
        from,
        last(),
        committedIndex);
    List<LogEntry> replaced = new ArrayList<>();
    while (last().index() >= from) {
      LogEntry removed = log.removeLast();
      replaced.addFirst(removed);
      logJournal.recordUndo(() -> log.add(removed));
    }
    for (LogEntry entry : entries) {
      ViolationException.unless(
          entry.index() == last().index() + 1 && entry.term() >= last().term(),
          "%s is appended after %s",
          entry,
          last());
      log.add(entry);
      logJournal.recordUndo(log::removeLast);
    }
    firstUnsynced = Math.min(firstUnsynced, from);
    return replaced;
  }

  @Override
  public void setApplied(long index, long id, byte[] runningDigest) {
    Check.that(transactionStartNanos.isPresent(), "no transaction is open");
    world
        .invariants()
        .digest(
            server.id(),
            process()
                .replica()
                .termAt(index)
                .map(term -> new LogPosition(term, index))
                .orElseThrow(),
            runningDigest);
    long indexBefore = applied;
    long idBefore = appliedId;
    byte[] digestBefore = digest;
    applied = index;
    appliedId = id;
    digest = runningDigest;
    journal.recordUndo(() -> {
      applied = indexBefore;
      appliedId = idBefore;
      digest = digestBefore;
    });
  }

  @Override
  public void announceApplied() {}

  @Override
  public void commit() {
    if (transactionStartNanos.isEmpty()) {
      return;
    }
    requireSpace();
    ViolationException.unless(
        applied < firstUnsynced, "%d is committed to the database, but not saved", applied);
    commitNow();
  }

  private void commitNow() {
    journal.commit();
    transactionStartNanos = Optional.empty();
    committedIndex = applied;
    if (++commits % DURABLE_EVERY == 0) {
      journal.sync();
    }
    List<Runnable> due = List.copyOf(afterCommit);
    afterCommit.clear();
    due.forEach(Runnable::run);
  }

  /// Runs `work`, which reads committed state, as soon as no transaction is open.
  void afterCommit(Runnable work) {
    if (transactionStartNanos.isEmpty()) {
      work.run();
    } else {
      afterCommit.add(work);
    }
  }

  @Override
  public OptionalLong commitDueNanos() {
    return transactionStartNanos.isPresent()
        ? OptionalLong.of(
            Math.max(0, transactionStartNanos.get() + COMMIT_INTERVAL_NANOS - server.nanos()))
        : OptionalLong.empty();
  }

  @Override
  public void rollback() {
    journal.rollback();
    transactionStartNanos = Optional.empty();
  }

  @Override
  public Optional<LogPosition> compact(long upToIndex, long keepBytes) {
    if (isStateless || chat.dedupFreeze().outside()) {
      return Optional.empty();
    }
    LogPosition before = log.compacted();
    while (true) {
      Optional<LogEntry> first = log.entry(log.compacted().index() + 1);
      if (first.isEmpty()
          || first.get().index() > upToIndex
          || log.bytes() - first.get().command().length < keepBytes) {
        return log.compacted().equals(before) ? Optional.empty() : Optional.of(log.compacted());
      }
      removeUpTo(first.get().index());
    }
  }

  protected final void removeUpTo(long index) {
    ViolationException.unless(
        index <= committedIndex,
        "compacted up to %d, but the database is committed only up to %d",
        index,
        committedIndex);
    journal.sync();
    while (log.compacted().index() < index) {
      log.removeFirst();
    }
  }

  /// Opens the store when a process starts.
  void open() {
    snapshots.tidy();
    lastRecord = Optional.empty();
    if (ready().isPresent()) {
      world.invariants().installs(server, this::install);
    }
  }

  /// Adopts the content of a real store after a restart, and checks that it has lost nothing that
  /// was durable.
  ///
  /// @param hasInstalled whether the store has installed a snapshot, which may have replaced its
  ///   log
  protected final void adopt(Store store, StoredLog stored, boolean hasInstalled) {
    boolean moved = !Timeline.of(stored.hardState().term()).equals(Timeline.of(hardState.term()));
    MemoryLog found =
        new MemoryLog(
            world,
            stored.compacted(),
            stored.memberships().stream()
                .filter(list -> list.index() <= stored.compacted().index())
                .findFirst());
    while (found.last().index() < stored.last().index()) {
      store.read(found.last().index() + 1, Integer.MAX_VALUE, Long.MAX_VALUE).forEach(found::add);
    }
    for (LogEntry entry : log.entries()) {
      ViolationException.unless(
          entry.index() <= found.compacted().index()
              || found.has(entry.position())
              || moved
              || entry.index() >= firstUnsynced
              || hasInstalled,
          "server %s had %s on disk, and has lost it",
          server.id(),
          entry);
      if (moved) {
        left.add(entry.position());
      }
    }
    log = found;
    hardState = stored.hardState();
    applied = store.appliedIndex();
    savedCommit = store.savedCommitIndex();
    if (hasInstalled) {
      world.invariants().installed();
    }
    restarted();
  }

  /// Releases resources at the end of the run.
  void discard() {}

  /// Simulates a crash or a power failure.
  void crash(RandomGenerator random) {
    logJournal.crash(random.nextInt(logJournal.unsynced() + 1));
    journal.crash(random.nextInt(journal.unsynced() + 1));
    restarted();
    snapshots.crash(random);
  }

  /// Deletes the database of a stopped server, but keeps its log.
  void loseDatabase() {
    journal.sync();
    isStateless = log.compacted().index() > 0;
    lostCluster = clusterId().filter(_ -> isStateless);
    chat = new MemoryChatState(journal);
    applied = 0;
    appliedId = 0;
    digest = new byte[RunningDigest.BYTES];
    restarted();
  }

  /// Corrupts the last record of a server that has just crashed, and repairs the log as the next
  /// start would (see `LogRepair`). Returns false if that record has no entries to lose.
  boolean corruptLastRecord() {
    Optional<LastRecord> lost =
        lastRecord
            .filter(record -> record.added().getFirst().index() > log.compacted().index())
            .filter(record ->
                Stream.concat(record.added().stream(), record.replaced().stream())
                    .allMatch(entry -> world.membershipOf(entry).isEmpty()));
    if (lost.isEmpty()) {
      return false;
    }
    MemoryLog ofDatabase = log.upTo(applied).withoutEntries();
    lost.get().added().forEach(_ -> left.add(log.removeLast().position()));
    lost.get().replaced().forEach(log::add);
    savedCommit = lost.get().commitBefore();
    if (!log.has(ofDatabase.last())) {
      log = ofDatabase;
      savedCommit = applied;
    }
    lastRecord = Optional.empty();
    lostTailTerm = hardState.term();
    logJournal.sync();
    journal.sync();
    restarted();
    return true;
  }

  boolean mayHaveLostEntries() {
    return lostTailTerm > 0;
  }

  /// Returns whether the log is certain not to be empty after a crash.
  boolean hasSyncedEntry() {
    return firstUnsynced > 1;
  }

  /// Returns whether a log that ends at `last` has everything that this server may have
  /// acknowledged.
  boolean isCoveredBy(LogPosition last) {
    return last.compareTo(last()) >= 0 && last.term() > lostTailTerm;
  }

  @Override
  public void clearLostTail() {
    lostTailTerm = 0;
  }

  @Override
  public RollbackState rollbackState() {
    return rollback;
  }

  @Override
  public void saveRollbackState(RollbackState state) {
    if (!state.equals(rollback)) {
      requireSpace();
      rollback = state;
    }
  }

  @Override
  public Map<ServerId, LogPosition> seenPositions() {
    return seenPositions;
  }

  @Override
  public void saveSeenPositions(Map<ServerId, LogPosition> positions) {
    seenPositions = positions;
  }

  /// Copies the log and the database of a stopped server, as a snapshot of its machine would.
  Disk copy() {
    Disk copy = new Disk(key, world, server);
    copy.log = log.upTo(last().index());
    copy.hardState = hardState;
    copy.savedCommit = savedCommit;
    copy.seenPositions = seenPositions;
    copy.chat = chat.copy(copy.journal);
    copy.applied = applied;
    copy.appliedId = appliedId;
    copy.digest = digest.clone();
    copy.restarted();
    return copy;
  }

  /// Closes the store on a clean shutdown.
  void close() {
    rollback();
    journal.sync();
    restarted();
  }

  private void restarted() {
    transactionStartNanos = Optional.empty();
    afterCommit.clear();
    committedIndex = applied;
    firstUnsynced = last().index() + 1;
  }

  // ---- queries

  @Override
  public String memberKey() {
    return key;
  }

  @Override
  public Optional<String> clusterId() {
    return chat.clusterId().or(() -> lostCluster);
  }

  @Override
  public Optional<String> keySalt() {
    return clusterId();
  }

  @Override
  public Optional<byte[]> tokenKey() {
    return Optional.empty();
  }

  @Override
  public ChatState chat() {
    return chat;
  }

  /// Returns the state that must be equal on servers that have applied the same entries.
  List<Object> contents() {
    return chat.tables();
  }

  HardState hardState() {
    return hardState;
  }

  @Override
  public boolean hasState() {
    return !isStateless;
  }

  @Override
  public long appliedIndex() {
    return applied;
  }

  @Override
  public long appliedId() {
    return appliedId;
  }

  @Override
  public long committedIndex() {
    return committedIndex;
  }

  @Override
  public byte[] runningDigest() {
    return digest;
  }

  /// Returns the log, for invariant checks.
  MemoryLog log() {
    return log;
  }

  LogPosition last() {
    return log.last();
  }

  @Override
  public long lastIndex() {
    return last().index();
  }

  @Override
  public long logBytes() {
    return log.bytes();
  }

  @Override
  public long logBytesSinceFreeze() {
    long from = chat.dedupFreeze().index().orElse(Long.MAX_VALUE);
    return log.entries().stream()
        .filter(e -> e.index() > from)
        .mapToLong(e -> e.command().length)
        .sum();
  }

  @Override
  public long syncMs() {
    return server.slowUs() / Scheduler.MS;
  }

  @Override
  public boolean hasFreeSpace() {
    return !server.isDiskFull();
  }

  /// Returns whether the entry, or its effect on the database, would survive a crash at this
  /// moment.
  boolean holdsDurably(LogPosition position) {
    return position.index() <= log.compacted().index()
        || left.contains(position)
        || (position.index() < firstUnsynced && log.has(position));
  }

  @Override
  public List<LogEntry> read(long fromIndex, int entriesMax, long bytesMax) {
    return log.read(fromIndex, entriesMax, bytesMax);
  }

  @Override
  public List<LogEntry> readIfIntact(long fromIndex, int entriesMax, long bytesMax) {
    return read(fromIndex, entriesMax, bytesMax);
  }

  @Override
  public OptionalLong corruptUpTo() {
    return OptionalLong.empty();
  }

  @Override
  public Optional<Path> logQuarantine() {
    return Optional.empty();
  }

  @Override
  public StoredLog storedLog(Membership configured) {
    long committed = Math.max(savedCommit, Math.max(applied, log.compacted().index()));
    return new StoredLog(
        hardState,
        log.compacted(),
        last(),
        log.terms(),
        log.memberships(),
        configured,
        isStateless ? committed : applied,
        committed,
        !isStateless,
        lostTailTerm);
  }

  // ---- snapshots

  @Override
  public SnapshotStore snapshots() {
    return snapshots;
  }

  Snapshot snapshot(String name, boolean withLog) {
    MemoryLog upToHere = log.upTo(applied);
    return new Snapshot(
        name,
        upToHere.last(),
        appliedId,
        withLog ? upToHere : upToHere.withoutEntries(),
        chat.copy(new Journal()),
        digest.clone());
  }

  /// Returns the snapshot that the next start will install.
  Optional<Snapshot> ready() {
    return snapshots.ready();
  }

  /// Atomically replaces the chat tables with the snapshot that is ready. Keeps the term and the
  /// vote, and keeps the log if it continues from the snapshot.
  void install() {
    Snapshot snapshot = snapshots.takeReady();
    LogPosition position = snapshot.position();
    Timeline own = Timeline.of(hardState.term());
    // A server without a log has nothing to lose, whatever its term
    // (`SnapshotInstall.checkUsable`).
    int higher = last().index() == 0 ? 0 : Timeline.of(position.term()).compareTo(own);
    boolean moves = higher > 0;
    if (moves) {
      rescue(snapshot.log());
    } else if (higher < 0 || position.index() < log.compacted().index()) {
      return;
    }
    if (moves || !log.has(position)) {
      log = snapshot.log().upTo(position.index());
      savedCommit = position.index();
    } else {
      log.remember(snapshot.log());
    }
    if (moves || position.term() > hardState.term()) {
      hardState = new HardState(position.term(), Optional.empty());
    }
    chat = snapshot.chat().copy(journal);
    isStateless = false;
    applied = position.index();
    appliedId = snapshot.appliedId();
    digest = snapshot.runningDigest();
    restarted();
  }

  /// Moves to a higher timeline (DESIGN, rule 32), and rescues every write after the last entry
  /// that both logs share.
  private void rescue(MemoryLog theirs) {
    List<LogEntry> own = log.entries();
    int shared = own.size();
    while (shared > 0 && !theirs.knows(own.get(shared - 1).position())) {
      shared--;
    }
    LogPosition common = shared == 0 ? log.lastKnownTo(theirs) : own.get(shared - 1).position();
    rescued.add(
        chat.messages().stream()
            .filter(message -> EntryId.indexOf(message.id()) > common.index())
            .filter(message -> EntryId.indexOf(message.id()) <= log.compacted().index())
            .toList(),
        own.subList(shared, own.size()),
        common.index() == 0 ? 0 : EntryId.of(common.term(), common.index()));
    own.forEach(entry -> left.add(entry.position()));
  }

  /// Seeds a new cluster from the state of `source`, as `DirectorySeeder` does: with no log, no
  /// members, and the first term of the next timeline.
  void restore(Disk source) {
    log = new MemoryLog(world, source.log.upTo(source.applied).last(), Optional.empty());
    chat = source.chat.copy(journal);
    chat.restoredAs("restored");
    applied = source.applied;
    appliedId = source.appliedId;
    digest = source.digest.clone();
    hardState = new HardState(EntryId.firstTermAfter(last().term()), Optional.empty());
    restarted();
  }

  // ---- rescued writes

  @Override
  public RescuedWrites rescuedWrites() {
    return rescued;
  }
}
