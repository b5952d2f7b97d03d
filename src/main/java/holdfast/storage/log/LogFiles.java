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
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskMonitor;
import holdfast.util.Check;
import holdfast.util.Directories;
import holdfast.util.DurableFiles;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Stores a server's identity, term, vote, commit index and log entries, in numbered files in
/// `log/`.
///
/// The log consists of the files up to and including the first unsealed file. Each step of the
/// replica thread appends one record to that file, with one fsync. Every file begins with a
/// [Header], which repeats all the state that must survive the deletion of older files. Startup
/// therefore needs to read only the newest file, and compaction can simply delete the oldest files.
///
/// A step that changes the term, the vote or the membership is followed by an empty step before
/// anything relies on the change. The last record therefore never holds the only copy of such a
/// change. If the last record is corrupt, only ordinary entries can be lost: see `lostTailTerm`. A
/// corrupt older file can be dropped: see `corruptUpTo`.
///
/// Owned by the replica thread; any thread may call `read`, `verify` and the synchronized methods.
/// Methods throw DiskFullException and DiskFailedException as described in `Store`.
public final class LogFiles implements LogReader, AutoCloseable {
  /// The staging directory for a new log.
  private static final String STAGING = "log-unfinished";

  private static final int FORMAT = 1;
  private static final int MEMBER_KEY_BYTES = 16;

  /// A new file is started after this long, so that old entries can be deleted even if the log
  /// grows slowly.
  private static final Duration FILE_AGE_MAX = Duration.ofHours(6);

  private static final Logger log = LoggerFactory.getLogger(LogFiles.class);

  /// Settings for writing the log.
  ///
  /// @param fileBytes the size of a file; it is exceeded only if a single step is larger
  /// @param background whether background threads allocate and delete files
  public record Settings(int fileBytes, InstantSource clock, boolean background) {
    /// Settings for a log that is only read or created.
    public static final Settings OFFLINE = new Settings(0, InstantSource.system(), false);
  }

  /// Identifies the cluster of a log. For `keySalt`, see `Store.keySalt`.
  public record Cluster(String id, String keySalt) {
    /// The cluster has not been bootstrapped, or the log has not recorded it yet.
    public static final Cluster UNKNOWN = new Cluster("", "");
  }

  /// The first record of a file: the state of the log when the file was started.
  ///
  /// @param firstFile the number of this log's first file; earlier files belong to a log that a
  ///   snapshot has replaced
  /// @param allocated the length of the file when it was started
  /// @param createdAt ms since the epoch
  /// @param erasesTails whether the writer uses `LogFile.eraseTail`. Release 1.0.0 neither writes
  ///   nor reads this field
  private record Header(
      String memberKey,
      Cluster cluster,
      long firstFile,
      long allocated,
      long createdAt,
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
      out.writeLong(createdAt);
      out.writeLong(hardState.term());
      out.writeInt(hardState.vote().map(ServerId::value).orElse(0));
      out.writeLong(commitIndex);
      out.write(summary.encode());
      out.writeBoolean(erasesTails);
      return bytes.toByteArray();
    }

    static Header decode(byte[] bytes) throws IOException {
      DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
      if (in.readInt() != FORMAT) {
        throw new IOException(
            "the log was written by a newer version of Holdfast: start the server with that release");
      }
      return new Header(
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

  private final Path logDirectory;
  private final Settings settings;
  private final MembershipReader memberships;
  private final Optional<ExecutorService> background;
  private final CorruptionFiles corruptionFiles;

  /// The files of the log, oldest first. This list and `summary` are guarded by `this`.
  private final List<LogFile> files = new ArrayList<>();

  private LogSummary summary;

  /// The header of the newest file.
  private volatile Header header;

  private Cluster cluster;
  private HardState hardState;
  private long commitIndex;

  /// True if the last record changed the term, vote or membership, and the empty step that must
  /// follow it has not been written yet.
  private boolean needsEmptyStep;

  /// The bytes that followed the last intact record at startup. Empty once `open` has erased them.
  private Optional<LogTail> tail;

  private long lostTailTerm;

  /// The newest file that is known to be corrupt. Written while holding `this`.
  private volatile Optional<LogFile> corruptFile = Optional.empty();

  /// The size of all files but the newest.
  private long sealedBytes;

  /// True if the switch to the next file failed because the disk was full. The newest file may
  /// already be sealed, so the switch must be completed before the next append.
  private boolean isRolling;

  /// The pending background work: preallocating the next file, and deleting compacted files.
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
    Path staging = directory.resolve(STAGING);
    Directories.deleteRecursively(staging);
    OwnerOnly.createDirectory(staging);
    LogFile first = new LogFile(staging, 1);
    first.allocate(settings.fileBytes());
    Header header =
        new Header(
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
      first.writeHeader(header.encode(), start.index() + 1);
    } finally {
      first.close();
    }
    Files.move(staging, directory.resolve(DataDirectory.LOG), StandardCopyOption.ATOMIC_MOVE);
    DurableFiles.sync(directory);
  }

  /// Reads the log of `directory` without modifying it.
  ///
  /// @throws DiskFailedException if a file is missing, or the newest file is corrupt before its
  ///   last record
  public static LogFiles inspect(Path directory, MembershipReader memberships) throws IOException {
    return new LogFiles(directory.resolve(DataDirectory.LOG), Settings.OFFLINE, memberships);
  }

  /// Reads the log as `inspect` does, and prepares it for appending.
  public static LogFiles open(Path directory, Settings settings, MembershipReader memberships)
      throws IOException {
    LogFiles opened = new LogFiles(directory.resolve(DataDirectory.LOG), settings, memberships);
    try {
      opened.deleteObsoleteFiles();
      opened.newest().rewriteLast();
      opened.dropTail();
      opened.appendEmptyStepIfNeeded();
      opened.allocateNext();
      return opened;
    } catch (IOException | RuntimeException e) {
      opened.close();
      throw e;
    }
  }

  private LogFiles(Path logDirectory, Settings settings, MembershipReader memberships)
      throws IOException {
    this.logDirectory = logDirectory;
    this.settings = settings;
    this.memberships = memberships;
    this.corruptionFiles = new CorruptionFiles(logDirectory);
    long number = numbers().stream().findFirst().orElse(1L);
    LogFile newest;
    do {
      newest = new LogFile(logDirectory, number++);
      if (!Files.exists(newest.path)) {
        throw new DiskFailedException(newest.path, "the file is missing");
      }
      files.add(newest);
    } while (newest.readSeal() || hasLostSeal(newest));
    Path path = newest.path;
    header =
        Header.decode(
            newest
                .readHeader()
                .orElseThrow(
                    () -> new DiskFailedException(path, "the header is missing or corrupt")));
    if (Files.size(path) < header.allocated()) {
      throw new DiskFailedException(path, "the file is truncated");
    }
    files.removeIf(file -> file.number < header.firstFile());
    corruptFile = corruptFile.filter(files::contains);
    sealedBytes = files.stream().mapToLong(LogFile::bytes).sum();
    summary = header.summary();
    cluster = header.cluster();
    hardState = header.hardState();
    commitIndex = header.commitIndex();
    tail = Optional.of(newest.replay(summary.last().index() + 1, this::onSaved));
    lostTailTerm =
        kindOf(tail.get()) == LogTail.Kind.CORRUPT
            ? hardState.term()
            : corruptionFiles.lostTailTerm();
    background =
        settings.background()
            ? Optional.of(
                Executors.newFixedThreadPool(
                    2, ProcessEnd.criticalThread("log").daemon().factory()))
            : Optional.empty();
  }

  private List<Long> numbers() throws IOException {
    return Directories.list(logDirectory).stream()
        .map(path -> path.getFileName().toString())
        .filter(name -> name.matches("[0-9]{10}"))
        .map(Long::valueOf)
        .sorted()
        .toList();
  }

  /// Returns whether `file`, which has no intact seal, was sealed once. If so, records it as
  /// corrupt.
  ///
  /// The answer is inferred from the order of writes when the log switches files: first the next
  /// file's header, then this file's seal, and only then any steps in the next file. Steps or a
  /// seal in the next file therefore prove that this file was sealed, unless the next file begins a
  /// replacement log (see `replace`).
  private boolean hasLostSeal(LogFile file) throws IOException {
    LogFile next = new LogFile(logDirectory, file.number + 1);
    Optional<byte[]> nextHeader = Files.exists(next.path) ? next.readHeader() : Optional.empty();
    boolean wasSealed =
        nextHeader.isPresent()
            ? file.hasTracesOfSeal()
                || (Header.decode(nextHeader.get()).firstFile() < next.number
                    && (next.hasSteps() || next.readSeal()))
            : Files.exists(next.path) && next.readSeal();
    if (wasSealed) {
      file.onSealLost();
      onCorrupt(file, file.corruptionAt(0));
    }
    return wasSealed;
  }

  private LogTail.Kind kindOf(LogTail found) {
    return found.kind(hardState, header.erasesTails());
  }

  /// Erases the bytes after the last intact record. If they are a corrupt record, it is quarantined
  /// first. If that record may have contained entries, a marker file also records the possible
  /// loss.
  private void dropTail() throws IOException {
    LogTail dropped = tail.orElseThrow();
    tail = Optional.empty();
    LogFile file = newest();
    String record = "%s: dropped the last record at byte %d".formatted(file.path, dropped.offset());
    switch (kindOf(dropped)) {
      case EMPTY -> {
        return;
      }
      case TORN ->
          log.warn(
              "{}: the record is incomplete. That is normal after a crash or a full disk; otherwise check the disk",
              record);
      case CORRUPT_WITHOUT_ENTRIES -> {
        corruptionFiles.quarantine(file, dropped);
        log.warn("{}: the record is corrupt, but contained no entries; check the disk", record);
      }
      case CORRUPT -> {
        corruptionFiles.markLostTail(lostTailTerm);
        corruptionFiles.quarantine(file, dropped);
        log.error(
            "{}: the record is corrupt, and may have contained acknowledged entries; check the disk",
            record);
      }
    }
    file.eraseTail();
  }

  /// Deletes the files of an earlier log that a snapshot has replaced. Also deletes any files
  /// numbered above the current file, `newest()`, because they never became part of the log.
  private void deleteObsoleteFiles() throws IOException {
    for (long number : numbers()) {
      if (number < header.firstFile() || number > newest().number) {
        deleteDurably(new LogFile(logDirectory, number));
      }
    }
  }

  /// Deletes a file and fsyncs the directory. Deletions must reach the disk in order, or a power
  /// failure could leave a gap.
  private void deleteDurably(LogFile file) throws IOException {
    Files.deleteIfExists(file.path);
    DurableFiles.sync(logDirectory);
  }

  // ---- what the log holds

  /// Returns the identity of this directory: 128 random bits, in hex.
  public String memberKey() {
    return header.memberKey();
  }

  /// Returns the cluster that this log belongs to. The result may be `UNKNOWN` until the first
  /// compaction, which saves the cluster in a file header before it deletes any file.
  public Cluster cluster() {
    return cluster;
  }

  public synchronized HardState hardState() {
    return hardState;
  }

  /// Returns the commit index of the last step. Recovery after a crash consists of applying the
  /// entries up to it.
  public long commitIndex() {
    return commitIndex;
  }

  /// Returns the position before the first retained entry.
  public synchronized LogPosition start() {
    return summary.positionAt(startIndex(0));
  }

  /// Returns the index that would precede the log's first entry if its oldest files were deleted.
  ///
  /// @param dropped the number of files that would be deleted
  private long startIndex(int dropped) {
    return files.stream().skip(dropped).mapToLong(LogFile::firstIndex).min().orElseThrow() - 1;
  }

  public synchronized LogPosition last() {
    return summary.last();
  }

  public synchronized LogPosition positionAt(long index) {
    return summary.positionAt(index);
  }

  /// Returns whether the log contains the entry at `position`, or begins right after it.
  public synchronized boolean has(LogPosition position) {
    return start().index() <= position.index()
        && position.index() <= last().index()
        && positionAt(position.index()).equals(position);
  }

  /// Returns the terms and memberships up to `index`.
  public synchronized LogSummary summary(long index) {
    return summary.upTo(index);
  }

  /// Returns the size of the entries on disk.
  public long bytes() {
    return sealedBytes + newest().bytes();
  }

  /// Returns the size of the entries after `index`. The result may be a few kilobytes too low.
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

  /// Returns the state that the replication core starts from.
  ///
  /// @param appliedIndex the applied index of the database; if the log begins after it, the server
  ///   has no usable state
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
        lostTailTerm);
  }

  /// Reads entries as specified by `LogReader`, but returns an empty list if the entry at
  /// `fromIndex` is not in the log.
  ///
  /// @throws DiskFailedException if the entries are corrupt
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

  /// The log file from which to read a requested entry, and how far that file may be read.
  ///
  /// @param lastIndex the index of the file's last valid entry; later files have replaced any
  ///   entries after it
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

  /// Verifies every record and every seal, newest file first.
  ///
  /// @throws DiskFailedException if any of them is corrupt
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

  // ---- corruption

  /// See `StoredLog.lostTailTerm`. The value survives restarts and snapshots, until `clearLostTail`
  /// is called.
  public long lostTailTerm() {
    return lostTailTerm;
  }

  /// Resets `lostTailTerm` to 0, durably.
  public void clearLostTail() {
    if (lostTailTerm > 0) {
      try {
        corruptionFiles.clearLostTail();
      } catch (IOException e) {
        throw DiskMonitor.failure(logDirectory, e);
      }
      lostTailTerm = 0;
    }
  }

  /// Returns the directory with the quarantined parts of the log, or empty if it does not exist.
  /// Only an operator deletes it.
  public Optional<Path> quarantineDirectory() {
    return corruptionFiles.quarantineDirectory();
  }

  /// Returns the index up to which the log must be compacted to drop all files that are known to be
  /// corrupt, or empty if there are none.
  public OptionalLong corruptUpTo() {
    if (corruptFile.isEmpty()) {
      return OptionalLong.empty();
    }
    synchronized (this) {
      int dropped = corruptFile.map(files::indexOf).orElseThrow() + 1;
      return OptionalLong.of(dropped < files.size() ? startIndex(dropped) : last().index());
    }
  }

  /// Records `file` as corrupt, and returns an exception that reports this.
  ///
  /// @throws DiskFailedException if the file cannot be opened at all, which does not count as
  ///   corruption
  private DiskFailedException onUnreadable(LogFile file, Exception cause) {
    if (cause instanceof FileNotFoundException || cause instanceof FileSystemException) {
      throw new DiskFailedException("cannot read " + file.path + ": " + cause.getMessage(), cause);
    }
    DiskFailedException corruption =
        cause instanceof DiskFailedException found
            ? found
            : new DiskFailedException(file.path, "read failed: " + cause.getMessage());
    onCorrupt(file, corruption);
    return corruption;
  }

  private void onCorrupt(LogFile file, DiskFailedException failure) {
    synchronized (this) {
      if (!files.contains(file)
          || corruptFile.filter(known -> known.number >= file.number).isPresent()) {
        return;
      }
      corruptFile = Optional.of(file);
    }
    log.warn("{}; check the disk", failure.getMessage());
  }

  /// Verifies the sealed files that contain entries after `index`. Corruption does not throw; call
  /// `corruptUpTo` afterwards to see whether any was found.
  void verifyAfter(long index) {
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

  /// Quarantines the corrupt file, and all files that contain entries in the range (`index`,
  /// `upToIndex`]. These files are about to be deleted, and may hold the only copy of those
  /// entries.
  void quarantineFiles(long index, long upToIndex) throws IOException {
    List<LogFile> toQuarantine = new ArrayList<>(sealedAfter(index));
    toQuarantine.removeAll(sealedAfter(upToIndex));
    corruptFile.ifPresent(toQuarantine::add);
    if (index < last().index() && last().index() < upToIndex) {
      toQuarantine.add(newest());
    }
    for (LogFile file : toQuarantine) {
      corruptionFiles.quarantine(file);
    }
  }

  /// Records durably that entries may be lost, then replaces the log with an empty one that follows
  /// `start`. See `replace`.
  void resetWithLostTail(LogSummary start) throws IOException {
    long term = start.last().term();
    HardState state = term > hardState.term() ? new HardState(term, Optional.empty()) : hardState;
    corruptionFiles.markLostTail(state.term());
    replace(start, state, cluster, _ -> List.of());
  }

  // ---- writing

  /// Saves one step with one fsync, or with two if it changes the term, vote or membership.
  ///
  /// @param entries consecutive entries, which replace all entries from their first index on
  public void append(HardState state, List<LogEntry> entries, long committed) {
    // Skip any committed entries that are already in the log. The caller passes such entries when
    // it retries a step that was saved but reported as failed. That happens if the disk filled up
    // during the second write: the empty step that follows a change of term, vote or membership.
    List<LogEntry> added =
        needsEmptyStep
            ? entries.stream()
                .dropWhile(e -> e.index() <= commitIndex && has(e.position()))
                .toList()
            : entries;
    checkFollows(added, committed);
    Step step = new Step(state, Math.max(commitIndex, committed), added);
    LogFile file = newest();
    boolean isFullOrOld =
        file.overflows(step, settings.fileBytes())
            || Math.abs(settings.clock().millis() - header.createdAt()) > FILE_AGE_MAX.toMillis();
    try {
      if (isRolling || (isFullOrOld && file.hasAppendedSteps())) {
        roll();
      }
      write(step);
      appendEmptyStepIfNeeded();
    } catch (IOException e) {
      throw DiskMonitor.failure(logDirectory, e);
    }
  }

  private void write(Step step) throws IOException {
    newest().append(step);
    onSaved(step);
  }

  private void appendEmptyStepIfNeeded() throws IOException {
    if (needsEmptyStep) {
      write(new Step(hardState, commitIndex, List.of()));
    }
  }

  private void checkFollows(List<LogEntry> entries, long committed) {
    LogPosition before = last();
    if (!entries.isEmpty() && entries.getFirst().index() <= before.index()) {
      long first = entries.getFirst().index();
      Check.that(
          first > commitIndex,
          "cannot append entry %d: it would replace a committed entry (the commit index is %d)",
          first,
          commitIndex);
      before = positionAt(first - 1);
    }
    for (LogEntry entry : entries) {
      if (entry.index() != before.index() + 1 || entry.term() < before.term()) {
        Check.that(
            false,
            "cannot append entry %s after %s: indexes must be consecutive, and terms must not decrease",
            entry,
            before);
      }
      before = entry.position();
    }
    Check.that(
        committed <= before.index(),
        "commit index %d is past the last entry %s",
        committed,
        before);
  }

  private synchronized void onSaved(Step step) {
    Optional<LogPosition> membership = summary.lastMembership();
    for (LogEntry entry : step.entries()) {
      summary.add(entry, memberships.membershipOf(entry).isPresent());
    }
    needsEmptyStep =
        !step.hardState().equals(hardState) || !summary.lastMembership().equals(membership);
    hardState = step.hardState();
    commitIndex = step.commitIndex();
  }

  /// Switches the log to the next file. The switch takes effect when the old file is sealed: if
  /// that seal is missing at startup, the next file is ignored.
  private void roll() throws IOException {
    LogFile old = newest();
    Header before = header;
    LogFile next;
    try {
      next = beginNext(header.firstFile());
      old.seal();
    } catch (IOException e) {
      header = before;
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
    LogFile next = new LogFile(logDirectory, newest().number + 1);
    if (allocation.handle((_, failure) -> failure != null).join()) {
      next.allocate(0);
    }
    header =
        new Header(
            header.memberKey(),
            cluster,
            firstFile,
            Files.size(next.path),
            settings.clock().millis(),
            hardState,
            commitIndex,
            summary,
            true);
    try {
      next.writeHeader(header.encode(), last().index() + 1);
      if (isRolling) {
        next.eraseTail(); // The header of the failed attempt may have been longer.
      }
    } finally {
      next.close();
    }
    return next;
  }

  private void allocateNext() {
    LogFile next = new LogFile(logDirectory, newest().number + 1);
    allocation =
        after(allocation.exceptionally(_ -> null), () -> next.allocate(settings.fileBytes()));
  }

  private interface IoTask {
    void run() throws IOException;
  }

  private CompletableFuture<Void> after(CompletableFuture<Void> earlier, IoTask work) {
    Runnable task =
        () -> {
          try {
            work.run();
          } catch (IOException e) {
            throw new DiskFailedException(logDirectory + ": " + e.getMessage(), e);
          }
        };
    return background.isPresent()
        ? earlier.thenRunAsync(task, background.get())
        : earlier.thenRun(task);
  }

  /// Sets the cluster that will be recorded in the headers of new log files.
  public void setCluster(Cluster newCluster) {
    cluster = newCluster;
  }

  /// Deletes the oldest files, as long as they contain no entry after `upToIndex` and at least
  /// `keepBytes` remain. A corrupt file is quarantined. Returns the new start of the log, or empty
  /// if nothing was deleted.
  ///
  /// @param syncDatabase makes the database durable up to `upToIndex`; runs in the background,
  ///   before any file is deleted
  public Optional<LogPosition> compact(long upToIndex, long keepBytes, Runnable syncDatabase) {
    if (!isRolling && corruptFile.equals(Optional.of(newest()))) {
      rollOrFail();
    }
    List<LogFile> obsolete = new ArrayList<>();
    long left = bytes();
    for (LogFile file : files()) {
      left -= file.bytes();
      if (file.equals(newest())
          || left < keepBytes
          || startIndex(obsolete.size() + 1) > upToIndex) {
        break;
      }
      obsolete.add(file);
    }
    if (obsolete.isEmpty()) {
      return Optional.empty();
    }
    try {
      if (deletion.isDone()) {
        deletion.join();
      }
    } catch (CompletionException e) {
      throw new DiskFailedException("cannot delete log files: " + e.getMessage(), e);
    }
    if (!header.cluster().equals(cluster)) {
      rollOrFail();
    }
    Optional<LogFile> toQuarantine;
    synchronized (this) {
      toQuarantine = corruptFile.filter(obsolete::contains);
      corruptFile = corruptFile.filter(_ -> toQuarantine.isEmpty());
      files.removeAll(obsolete);
      summary.onDeleted(startIndex(0));
    }
    sealedBytes -= obsolete.stream().mapToLong(LogFile::bytes).sum();
    deletion =
        after(
            deletion,
            () -> {
              syncDatabase.run();
              toQuarantine.ifPresent(this::tryQuarantine);
              for (LogFile file : obsolete) {
                deleteDurably(file);
              }
            });
    return Optional.of(start());
  }

  private void rollOrFail() {
    try {
      roll();
    } catch (IOException e) {
      throw DiskMonitor.failure(logDirectory, e);
    }
  }

  /// Tries to quarantine a file. A failure is only logged, because the file's entries are safely
  /// stored in the database.
  private void tryQuarantine(LogFile file) {
    try {
      corruptionFiles.quarantine(file);
    } catch (IOException e) {
      log.warn("cannot quarantine {}: {}", file.path, e.getMessage());
    }
  }

  /// Atomically replaces all entries with those of a snapshot: the new files take effect only when
  /// the old log is sealed. The caller must then close the log, even after a failure. The next
  /// `open` deletes the obsolete files.
  ///
  /// @param start the summary of everything before the new entries
  /// @param entriesAfter returns the next committed entries after an index, or an empty list at the
  ///   end
  public void replace(
      LogSummary start,
      HardState state,
      Cluster newCluster,
      LongFunction<List<LogEntry>> entriesAfter)
      throws IOException {
    LogFile old = newest();
    try {
      summary = start;
      hardState = state;
      cluster = newCluster;
      commitIndex = start.last().index();
      LogFile first = beginNext(old.number + 1);
      files.clear();
      corruptFile = Optional.empty();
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
