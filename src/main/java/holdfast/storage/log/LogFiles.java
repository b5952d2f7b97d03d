package holdfast.storage.log;

import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.LogReader;
import holdfast.replication.log.Membership;
import holdfast.replication.log.MembershipReader;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.StoredLog;
import holdfast.storage.log.LogFile.Step;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskCondition;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.util.Check;
import holdfast.util.OwnerOnly;
import holdfast.util.ProcessEnd;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A server's identity, term, vote, commit index and entries, in numbered files in `log/`.
///
/// The log is the chain of files up to the first one without a seal. Each step appends one record
/// to that file, with one sync. Every file begins with a [Head] that repeats all that must outlive
/// older files. So a start reads only the newest file, and compaction deletes the oldest.
///
/// A step that changes the term, the vote or the membership is followed by an empty one before
/// anybody relies on it. So the loss of the last record never costs any of these, only other
/// entries: see `doubtTerm`. A damaged older file is expendable: see `damagedUpTo`.
///
/// Owned by the replica thread; `read`, `verify` and the synchronized methods are for any thread.
/// Methods throw DiskFullException and DiskFailedException as those of `Store` do.
public final class LogFiles implements LogReader, AutoCloseable {
  /// A folder that is not a log yet, or no longer.
  private static final String UNFINISHED = "log-unfinished";

  private static final int FORMAT = 1;
  private static final int MEMBER_KEY_BYTES = 16;

  /// A file takes entries for this long, so that old ones can be deleted from a short log, too.
  private static final Duration FILE_AGE_MAX = Duration.ofHours(6);

  private static final Logger log = LoggerFactory.getLogger(LogFiles.class);

  /// How the log is written.
  ///
  /// @param fileBytes the size of a file; only a single larger step exceeds it
  /// @param background whether files are allocated and deleted by threads of the log, one for each
  public record Settings(int fileBytes, InstantSource clock, boolean background) {
    /// For a log that is only read or created.
    public static final Settings OFFLINE = new Settings(0, InstantSource.system(), false);
  }

  /// The cluster that a log belongs to; see `Store.keySalt`.
  public record Cluster(String id, String keySalt) {
    /// Not founded, or not recorded yet.
    public static final Cluster UNKNOWN = new Cluster("", "");
  }

  /// The state of the log when a file begins.
  ///
  /// @param firstFile earlier files belong to a log that a snapshot has replaced
  /// @param allocated the length of the file then
  /// @param begun ms since the epoch
  /// @param erasesTails see `LogFile.eraseTail`. Version 1.0.0 neither writes nor reads this
  private record Head(
      String memberKey,
      Cluster cluster,
      long firstFile,
      long allocated,
      long begun,
      HardState hardState,
      long commitIndex,
      LogSummary summary,
      boolean erasesTails) {
    byte[] encode() throws IOException {
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      DataOutputStream out = new DataOutputStream(bytes);
      out.writeInt(FORMAT);
      out.writeUTF(memberKey);
      out.writeUTF(cluster.id());
      out.writeUTF(cluster.keySalt());
      out.writeLong(firstFile);
      out.writeLong(allocated);
      out.writeLong(begun);
      out.writeLong(hardState.term());
      out.writeInt(hardState.vote().map(ServerId::value).orElse(0));
      out.writeLong(commitIndex);
      out.write(summary.encode());
      out.writeBoolean(erasesTails);
      return bytes.toByteArray();
    }

    static Head decode(byte[] bytes) throws IOException {
      DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
      if (in.readInt() != FORMAT) {
        throw new IOException("a newer version of Holdfast wrote its log: start that version");
      }
      return new Head(
          in.readUTF(),
          new Cluster(in.readUTF(), in.readUTF()),
          in.readLong(),
          in.readLong(),
          in.readLong(),
          new HardState(
              in.readLong(), Optional.of(in.readInt()).filter(id -> id > 0).map(ServerId::new)),
          in.readLong(),
          LogSummary.decode(in),
          in.read() > 0);
    }
  }

  private final Path folder;
  private final Settings settings;
  private final MembershipReader memberships;
  private final Optional<ExecutorService> background;
  private final DamageFiles damageFiles;

  /// Oldest first. Guarded by `this`, as `summary` is.
  private final List<LogFile> files = new ArrayList<>();

  private LogSummary summary;

  /// The head of the newest file.
  private volatile Head head;

  private Cluster cluster;
  private HardState hardState;
  private long commitIndex;

  /// Term, vote or membership are in the last record only.
  private boolean needsRepeat;

  /// What followed the last intact record at the start, until `open` has erased it.
  private Optional<LogTail> tail;

  private long doubtTerm;

  /// The newest file that is known to be damaged. Written under `this`.
  private volatile Optional<LogFile> damaged = Optional.empty();

  /// The size of all files but the newest.
  private long sealedBytes;

  /// The next file was begun but the disk was full, so the newest one may be sealed.
  private boolean isRolling;

  /// The background work: on the next file, and on files that are to be deleted.
  private CompletableFuture<Void> allocation = CompletableFuture.completedFuture(null);

  private CompletableFuture<Void> deletion = CompletableFuture.completedFuture(null);

  // ---- opening

  public static boolean existsIn(Path directory) {
    return Files.exists(directory.resolve(DataDirectory.LOG));
  }

  /// Creates the log of a new server, with a new member key.
  ///
  /// @param start the position before its first entry
  public static void create(
      Path directory, Settings settings, Cluster cluster, long term, LogPosition start)
      throws IOException {
    byte[] key = new byte[MEMBER_KEY_BYTES];
    new SecureRandom().nextBytes(key);
    Path draft = directory.resolve(UNFINISHED);
    DataDirectory.deleteFolder(draft);
    OwnerOnly.createDirectory(draft);
    LogFile first = new LogFile(draft, 1);
    first.allocate(settings.fileBytes());
    Head head =
        new Head(
            HexFormat.of().formatHex(key),
            cluster,
            first.number,
            Files.size(first.path),
            settings.clock().millis(),
            new HardState(term, Optional.empty()),
            start.index(),
            new LogSummary(start),
            true);
    try {
      first.begin(head.encode(), start.index() + 1);
    } finally {
      first.close();
    }
    Files.move(draft, directory.resolve(DataDirectory.LOG), StandardCopyOption.ATOMIC_MOVE);
    DataDirectory.sync(directory);
  }

  /// Reads the log of `directory` without changing it.
  ///
  /// @throws DiskFailedException if a file is missing, or the newest one is damaged before its last
  ///   record
  public static LogFiles look(Path directory, MembershipReader memberships) throws IOException {
    return new LogFiles(directory.resolve(DataDirectory.LOG), Settings.OFFLINE, memberships);
  }

  /// Reads the log as `look` does, and prepares it for appending.
  public static LogFiles open(Path directory, Settings settings, MembershipReader memberships)
      throws IOException {
    LogFiles opened = new LogFiles(directory.resolve(DataDirectory.LOG), settings, memberships);
    try {
      opened.deleteStrays();
      opened.newest().rewriteLast();
      opened.dropTail();
      opened.repeatIfNeeded();
      opened.allocateNext();
      return opened;
    } catch (IOException | RuntimeException e) {
      opened.close();
      throw e;
    }
  }

  private LogFiles(Path folder, Settings settings, MembershipReader memberships)
      throws IOException {
    this.folder = folder;
    this.settings = settings;
    this.memberships = memberships;
    this.damageFiles = new DamageFiles(folder);
    long number = numbers().stream().findFirst().orElse(1L);
    LogFile newest;
    do {
      newest = new LogFile(folder, number++);
      if (!Files.exists(newest.path)) {
        throw new DiskFailedException(newest.path, "the file is missing");
      }
      files.add(newest);
    } while (newest.readSeal() || hasLostSeal(newest));
    Path path = newest.path;
    head =
        Head.decode(
            newest.readHead().orElseThrow(() -> new DiskFailedException(path, "it has no head")));
    if (Files.size(path) < head.allocated()) {
      throw new DiskFailedException(path, "the file was cut off");
    }
    files.removeIf(file -> file.number < head.firstFile());
    damaged = damaged.filter(files::contains);
    sealedBytes = files.stream().mapToLong(LogFile::bytes).sum();
    summary = head.summary();
    cluster = head.cluster();
    hardState = head.hardState();
    commitIndex = head.commitIndex();
    tail = Optional.of(newest.replay(summary.last().index() + 1, this::onSaved));
    doubtTerm =
        kindOf(tail.get()) == LogTail.Kind.DAMAGED ? hardState.term() : damageFiles.doubtTerm();
    background =
        settings.background()
            ? Optional.of(
                Executors.newFixedThreadPool(
                    2, ProcessEnd.criticalThread("log").daemon().factory()))
            : Optional.empty();
  }

  private List<Long> numbers() throws IOException {
    try (Stream<Path> all = Files.list(folder)) {
      return all.map(path -> path.getFileName().toString())
          .filter(name -> name.matches("[0-9]{10}"))
          .map(Long::valueOf)
          .sorted()
          .toList();
    }
  }

  /// Whether `file`, which has no intact seal, had one; then it is noted as damaged. A seal is
  /// written after the head of the next file, and before the steps that continue the same log
  /// there.
  private boolean hasLostSeal(LogFile file) throws IOException {
    LogFile next = new LogFile(folder, file.number + 1);
    Optional<byte[]> begun = Files.exists(next.path) ? next.readHead() : Optional.empty();
    boolean wasSealed =
        begun.isPresent()
            ? file.hasTracesOfSeal()
                || (Head.decode(begun.get()).firstFile() < next.number
                    && (next.hasSteps() || next.readSeal()))
            : Files.exists(next.path) && next.readSeal();
    if (wasSealed) {
      file.onSealLost();
      onDamaged(file, file.damagedAt(0));
    }
    return wasSealed;
  }

  private LogTail.Kind kindOf(LogTail found) {
    return found.kind(hardState, head.erasesTails());
  }

  /// Erases what follows the last intact record. The doubt and the evidence are on disk first.
  private void dropTail() throws IOException {
    LogTail dropped = tail.orElseThrow();
    tail = Optional.empty();
    LogFile file = newest();
    String record =
        "%s: dropped the last record, at byte %d".formatted(file.path, dropped.offset());
    switch (kindOf(dropped)) {
      case EMPTY -> {
        return;
      }
      case TORN -> log.warn("{}: it is torn, so it was never acknowledged", record);
      case DAMAGED_REPEAT -> {
        damageFiles.keep(file, dropped);
        log.warn("{}: it is damaged, but had no entries; check the disk", record);
      }
      case DAMAGED -> {
        damageFiles.markDoubt(doubtTerm);
        damageFiles.keep(file, dropped);
        log.error(
            "{}: it is damaged, and may have had acknowledged entries; check the disk", record);
      }
    }
    file.eraseTail();
  }

  /// Deletes the files of a replaced log, and those after the newest.
  private void deleteStrays() throws IOException {
    for (long number : numbers()) {
      if (number < head.firstFile() || number > newest().number) {
        deleteDurably(new LogFile(folder, number));
      }
    }
  }

  /// Files must vanish in order, or a power failure would leave a gap.
  private void deleteDurably(LogFile file) throws IOException {
    Files.deleteIfExists(file.path);
    DataDirectory.sync(folder);
  }

  // ---- what the log holds

  /// The identity of this directory: 128 random bits, hex.
  public String memberKey() {
    return head.memberKey();
  }

  /// Known at the latest when the first file is deleted.
  public Cluster cluster() {
    return cluster;
  }

  public synchronized HardState hardState() {
    return hardState;
  }

  /// The commit index of the last step. Applying up to it is all the recovery that a start needs.
  public long commitIndex() {
    return commitIndex;
  }

  /// The position before the first entry that is kept.
  public synchronized LogPosition start() {
    return summary.positionAt(startIndex(0));
  }

  /// The index before the first entry once the oldest `dropped` files are deleted.
  private long startIndex(int dropped) {
    return files.stream().skip(dropped).mapToLong(LogFile::firstIndex).min().orElseThrow() - 1;
  }

  public synchronized LogPosition last() {
    return summary.last();
  }

  public synchronized LogPosition positionAt(long index) {
    return summary.positionAt(index);
  }

  /// Whether the log has the entry at `position`, or begins right after it.
  public synchronized boolean has(LogPosition position) {
    return start().index() <= position.index()
        && position.index() <= last().index()
        && positionAt(position.index()).equals(position);
  }

  /// Terms and memberships up to `index`.
  public synchronized LogSummary summary(long index) {
    return summary.upTo(index);
  }

  /// The size of the entries on disk.
  public long bytes() {
    return sealedBytes + newest().bytes();
  }

  /// The size of the entries after `index`, or a few kilobytes less.
  public long bytesAfter(long index) {
    long sum = 0;
    for (LogFile file : files().reversed()) {
      if (file.firstIndex() <= index) {
        try {
          return sum + file.bytesAfter(index);
        } catch (IOException | DiskFailedException e) {
          var _ = onUnreadable(file, e);
          return sum + file.bytes();
        }
      }
      sum += file.bytes();
    }
    return sum;
  }

  /// The state that the replication core starts from.
  ///
  /// @param appliedIndex that of the database, which is of no use if the log begins after it
  public synchronized StoredLog storedLog(Membership configured, long appliedIndex) {
    LogPosition start = start();
    boolean hasState = appliedIndex >= start.index();
    long applied = hasState ? appliedIndex : Math.max(commitIndex, start.index());
    return new StoredLog(
        hardState,
        start,
        last(),
        summary.termsAfter(start.index()),
        summary.membershipsFrom(applied).stream()
            .map(entry -> memberships.membershipOf(entry).orElseThrow())
            .toList(),
        configured,
        applied,
        Math.max(applied, commitIndex),
        hasState,
        doubtTerm);
  }

  /// As in `LogReader`, but returns nothing if the entry at `fromIndex` is not in the log.
  ///
  /// @throws DiskFailedException if the entries are damaged
  @Override
  public List<LogEntry> read(long fromIndex, int entriesMax, long bytesMax) {
    List<LogEntry> found = new ArrayList<>();
    long[] bytes = {0};
    boolean wantsMore = true;
    while (wantsMore && found.size() < entriesMax) {
      long next = fromIndex + found.size();
      Optional<Span> span = spanOf(next);
      if (span.isEmpty()) {
        break;
      }
      LogFile file = span.get().file();
      try {
        wantsMore =
            file.read(
                next,
                Math.min(span.get().lastIndex(), fromIndex + entriesMax - 1),
                entry -> {
                  bytes[0] += entry.command().length;
                  return (found.isEmpty() || bytes[0] <= bytesMax) && found.add(entry);
                });
      } catch (IOException | DiskFailedException e) {
        failUnlessDeleted(file, e);
      }
    }
    return found;
  }

  /// @param lastIndex the last entry of the file that no later file replaces
  private record Span(LogFile file, long lastIndex) {}

  private synchronized Optional<Span> spanOf(long index) {
    long last = summary.last().index();
    for (LogFile file : files.reversed()) {
      if (file.firstIndex() <= index) {
        return index <= last ? Optional.of(new Span(file, last)) : Optional.empty();
      }
      last = Math.min(last, file.firstIndex() - 1);
    }
    return Optional.empty();
  }

  /// Reads every record and every seal, newest file first.
  ///
  /// @throws DiskFailedException if one is damaged
  public void verify() {
    for (LogFile file : files().reversed()) {
      try {
        file.verify();
      } catch (IOException | DiskFailedException e) {
        failUnlessDeleted(file, e);
      }
    }
  }

  private void failUnlessDeleted(LogFile file, Exception cause) {
    if (files().contains(file)) {
      throw onUnreadable(file, cause);
    }
  }

  private synchronized List<LogFile> files() {
    return List.copyOf(files);
  }

  private synchronized LogFile newest() {
    return files.getLast();
  }

  // ---- damage

  /// See `StoredLog.doubtTerm`. Survives restarts and snapshots, until `endDoubt`.
  public long doubtTerm() {
    return doubtTerm;
  }

  /// Forgets the doubt, if there is one.
  public void endDoubt() {
    if (doubtTerm > 0) {
      try {
        damageFiles.clearDoubt();
      } catch (IOException e) {
        throw DiskCondition.failure(folder, e);
      }
      doubtTerm = 0;
    }
  }

  /// The folder with the damaged parts that were dropped, until an operator deletes it.
  public Optional<Path> evidence() {
    return damageFiles.evidence();
  }

  /// The index up to which `compact` must go to drop all files that are known to be damaged.
  public OptionalLong damagedUpTo() {
    if (damaged.isEmpty()) {
      return OptionalLong.empty();
    }
    synchronized (this) {
      int dropped = damaged.map(files::indexOf).orElseThrow() + 1;
      return OptionalLong.of(dropped < files.size() ? startIndex(dropped) : last().index());
    }
  }

  /// Notes `file` as damaged, and returns the failure that says so.
  ///
  /// @throws DiskFailedException if the file cannot even be opened, which is no damage
  private DiskFailedException onUnreadable(LogFile file, Exception cause) {
    if (cause instanceof FileNotFoundException || cause instanceof FileSystemException) {
      throw new DiskFailedException(file.path + " cannot be read: " + cause.getMessage(), cause);
    }
    DiskFailedException damage =
        cause instanceof DiskFailedException found
            ? found
            : new DiskFailedException(file.path, "it cannot be read: " + cause.getMessage());
    onDamaged(file, damage);
    return damage;
  }

  private void onDamaged(LogFile file, DiskFailedException failure) {
    synchronized (this) {
      if (!files.contains(file)
          || damaged.filter(known -> known.number >= file.number).isPresent()) {
        return;
      }
      damaged = Optional.of(file);
    }
    log.warn("{}; check the disk", failure.getMessage());
  }

  /// Verifies the sealed files that have entries after `index`, for `damagedUpTo`.
  void findDamageAfter(long index) {
    for (LogFile file : sealedAfter(index).reversed()) {
      try {
        file.verifyOnce();
      } catch (IOException | DiskFailedException e) {
        var _ = onUnreadable(file, e);
      }
    }
  }

  private synchronized List<LogFile> sealedAfter(long index) {
    int first = files.size() - 1;
    while (first > 0 && startIndex(first) > index) {
      first--;
    }
    return List.copyOf(files.subList(first, files.size() - 1));
  }

  /// Keeps the damaged file as evidence, and the files with entries after `index` up to
  /// `upToIndex`, of which this may be the only copy.
  void keepFiles(long index, long upToIndex) throws IOException {
    List<LogFile> kept = new ArrayList<>(sealedAfter(index));
    kept.removeAll(sealedAfter(upToIndex));
    damaged.ifPresent(kept::add);
    if (index < last().index() && last().index() < upToIndex) {
      kept.add(newest());
    }
    for (LogFile file : kept) {
      damageFiles.keep(file);
    }
  }

  /// Replaces the log by an empty one after `start`, as `replace` does, and marks the doubt first.
  void restartInDoubt(LogSummary start) throws IOException {
    long term = start.last().term();
    HardState state = term > hardState.term() ? new HardState(term, Optional.empty()) : hardState;
    damageFiles.markDoubt(state.term());
    replace(start, state, cluster, _ -> List.of());
  }

  // ---- writing

  /// Saves one step with one sync, or with two if it changes term, vote or membership.
  ///
  /// @param entries consecutive; they replace all entries from their first index on
  public void append(HardState state, List<LogEntry> entries, long committed) {
    // After a full disk the step may come again although only its repeat has failed.
    List<LogEntry> added =
        needsRepeat
            ? entries.stream()
                .dropWhile(e -> e.index() <= commitIndex && has(e.position()))
                .toList()
            : entries;
    checkFollows(added, committed);
    Step step = new Step(state, Math.max(commitIndex, committed), added);
    LogFile file = newest();
    boolean isDone =
        file.overflows(step, settings.fileBytes())
            || settings.clock().millis() - head.begun() > FILE_AGE_MAX.toMillis();
    try {
      if (isRolling || (isDone && file.hasGrown())) {
        roll();
      }
      write(step);
      repeatIfNeeded();
    } catch (IOException e) {
      throw DiskCondition.failure(folder, e);
    }
  }

  private void write(Step step) throws IOException {
    newest().append(step);
    onSaved(step);
  }

  private void repeatIfNeeded() throws IOException {
    if (needsRepeat) {
      write(new Step(hardState, commitIndex, List.of()));
    }
  }

  private void checkFollows(List<LogEntry> entries, long committed) {
    LogPosition before = last();
    if (!entries.isEmpty() && entries.getFirst().index() <= before.index()) {
      long first = entries.getFirst().index();
      Check.that(first > commitIndex, "entry %d would undo committed %d", first, commitIndex);
      before = positionAt(first - 1);
    }
    for (LogEntry entry : entries) {
      if (entry.index() != before.index() + 1 || entry.term() < before.term()) {
        Check.that(false, "%s does not follow %s", entry, before);
      }
      before = entry.position();
    }
    Check.that(committed <= before.index(), "committed %d beyond %s", committed, before);
  }

  private synchronized void onSaved(Step step) {
    Optional<LogPosition> membership = summary.lastMembership();
    for (LogEntry entry : step.entries()) {
      summary.add(entry, memberships.membershipOf(entry).isPresent());
    }
    needsRepeat =
        !step.hardState().equals(hardState) || !summary.lastMembership().equals(membership);
    hardState = step.hardState();
    commitIndex = step.commitIndex();
  }

  /// Continues the log in the next file. The seal decides: without it the next file is ignored.
  private void roll() throws IOException {
    LogFile old = newest();
    Head before = head;
    LogFile next;
    try {
      next = beginNext(head.firstFile());
      old.seal();
    } catch (IOException e) {
      head = before;
      isRolling = true;
      throw e;
    }
    isRolling = false;
    sealedBytes += old.bytes();
    synchronized (this) {
      files.add(next);
    }
    allocateNext();
    old.trim();
  }

  private LogFile beginNext(long firstFile) throws IOException {
    LogFile next = new LogFile(folder, newest().number + 1);
    if (allocation.handle((_, failure) -> failure != null).join()) {
      next.allocate(0);
    }
    head =
        new Head(
            head.memberKey(),
            cluster,
            firstFile,
            Files.size(next.path),
            settings.clock().millis(),
            hardState,
            commitIndex,
            summary,
            true);
    try {
      next.begin(head.encode(), last().index() + 1);
      if (isRolling) {
        next.eraseTail(); // The head of the failed attempt may have been longer.
      }
    } finally {
      next.close();
    }
    return next;
  }

  private void allocateNext() {
    LogFile next = new LogFile(folder, newest().number + 1);
    allocation =
        after(allocation.exceptionally(_ -> null), () -> next.allocate(settings.fileBytes()));
  }

  private interface Work {
    void run() throws IOException;
  }

  private CompletableFuture<Void> after(CompletableFuture<Void> earlier, Work work) {
    Runnable task =
        () -> {
          try {
            work.run();
          } catch (IOException e) {
            throw new DiskFailedException(folder + ": " + e.getMessage(), e);
          }
        };
    return background.isPresent()
        ? earlier.thenRunAsync(task, background.get())
        : earlier.thenRun(task);
  }

  /// Sets the cluster that later files name.
  public void belongsTo(Cluster founded) {
    cluster = founded;
  }

  /// Deletes the oldest files, as far as their entries end at `upToIndex` and at least `keepBytes`
  /// remain. Returns the new start of the log, if it has moved. A damaged file is kept as evidence.
  ///
  /// @param syncDatabase makes everything up to `upToIndex` durable there; runs before a file is
  ///   deleted, in the background
  public Optional<LogPosition> compact(long upToIndex, long keepBytes, Runnable syncDatabase) {
    if (!isRolling && damaged.equals(Optional.of(newest()))) {
      rollOrFail();
    }
    List<LogFile> gone = new ArrayList<>();
    long left = bytes();
    for (LogFile file : files()) {
      left -= file.bytes();
      if (file.equals(newest()) || left < keepBytes || startIndex(gone.size() + 1) > upToIndex) {
        break;
      }
      gone.add(file);
    }
    if (gone.isEmpty()) {
      return Optional.empty();
    }
    try {
      if (deletion.isDone()) {
        deletion.join();
      }
    } catch (CompletionException e) {
      throw new DiskFailedException("log files cannot be deleted: " + e.getMessage(), e);
    }
    if (!head.cluster().equals(cluster)) {
      rollOrFail();
    }
    Optional<LogFile> evidence;
    synchronized (this) {
      evidence = damaged.filter(gone::contains);
      damaged = damaged.filter(_ -> evidence.isEmpty());
      files.removeAll(gone);
      summary.onDeleted(startIndex(0));
    }
    sealedBytes -= gone.stream().mapToLong(LogFile::bytes).sum();
    deletion =
        after(
            deletion,
            () -> {
              syncDatabase.run();
              evidence.ifPresent(this::keepIfPossible);
              for (LogFile file : gone) {
                deleteDurably(file);
              }
            });
    return Optional.of(start());
  }

  private void rollOrFail() {
    try {
      roll();
    } catch (IOException e) {
      throw DiskCondition.failure(folder, e);
    }
  }

  /// For a file whose entries are safe elsewhere.
  private void keepIfPossible(LogFile file) {
    try {
      damageFiles.keep(file);
    } catch (IOException e) {
      log.warn("{} cannot be kept as evidence: {}", file.path, e.getMessage());
    }
  }

  /// Replaces all entries by those of a snapshot, atomically: the new files count only when the old
  /// log is sealed. The log must be closed then, also after a failure; `open` deletes the other
  /// files.
  ///
  /// @param start the summary of everything before the new entries
  /// @param entriesAfter the next entries after an index, all committed; none at the end
  public void replace(
      LogSummary start, HardState state, Cluster of, LongFunction<List<LogEntry>> entriesAfter)
      throws IOException {
    LogFile old = newest();
    try {
      summary = start;
      hardState = state;
      cluster = of;
      commitIndex = start.last().index();
      LogFile first = beginNext(old.number + 1);
      files.clear();
      damaged = Optional.empty();
      files.add(first);
      sealedBytes = 0;
      allocateNext();
      List<LogEntry> entries = entriesAfter.apply(last().index());
      while (!entries.isEmpty()) {
        append(state, entries, entries.getLast().index());
        entries = entriesAfter.apply(last().index());
      }
      old.seal();
    } finally {
      old.close();
    }
  }

  /// Waits until the background work is done.
  public void awaitBackground() {
    CompletableFuture.allOf(allocation, deletion).exceptionally(_ -> null).join();
  }

  @Override
  public void close() throws IOException {
    awaitBackground();
    background.ifPresent(ExecutorService::shutdown);
    newest().close();
  }
}
