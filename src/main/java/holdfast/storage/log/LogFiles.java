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
import java.io.IOException;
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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/// A server's identity, term, vote, commit index and entries, in numbered files in `log/`.
///
/// The log is the chain of files up to the first one without a seal. Each step appends one record
/// to that file, with one sync. Every file begins with a [Head] that repeats all that must outlive
/// older files. So a start reads only the newest file, and compaction deletes the oldest.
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
  private record Head(
      String memberKey,
      Cluster cluster,
      long firstFile,
      long allocated,
      long begun,
      HardState hardState,
      long commitIndex,
      LogSummary summary) {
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
          LogSummary.decode(in.readAllBytes()));
    }
  }

  private final Path folder;
  private final Settings settings;
  private final MembershipReader memberships;
  private final Optional<ExecutorService> background;

  /// Oldest first. Guarded by `this`, as `summary` is.
  private final List<LogFile> files = new ArrayList<>();

  private LogSummary summary;

  /// That of the newest file.
  private volatile Head head;

  private Cluster cluster;
  private HardState hardState;
  private long commitIndex;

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
            new LogSummary(start));
    try {
      first.begin(head.encode(), start.index() + 1);
    } finally {
      first.close();
    }
    Files.move(draft, directory.resolve(DataDirectory.LOG), StandardCopyOption.ATOMIC_MOVE);
    DataDirectory.sync(directory);
  }

  /// Deletes the log of a server that does not run.
  public static void delete(Path directory) throws IOException {
    Path draft = directory.resolve(UNFINISHED);
    DataDirectory.deleteFolder(draft);
    Files.move(directory.resolve(DataDirectory.LOG), draft, StandardCopyOption.ATOMIC_MOVE);
    DataDirectory.deleteFolder(draft);
  }

  /// Reads the log of `directory` without changing it.
  ///
  /// @throws DiskFailedException if something that was once on disk is missing or damaged
  public static LogFiles look(Path directory, MembershipReader memberships) throws IOException {
    return new LogFiles(directory.resolve(DataDirectory.LOG), Settings.OFFLINE, memberships);
  }

  /// Reads the log as `look` does, and prepares it for appending.
  public static LogFiles open(Path directory, Settings settings, MembershipReader memberships)
      throws IOException {
    LogFiles log = new LogFiles(directory.resolve(DataDirectory.LOG), settings, memberships);
    try {
      log.deleteStrays();
      log.newest().rewriteLast();
      log.allocateNext();
      return log;
    } catch (IOException | RuntimeException e) {
      log.close();
      throw e;
    }
  }

  private LogFiles(Path folder, Settings settings, MembershipReader memberships)
      throws IOException {
    this.folder = folder;
    this.settings = settings;
    this.memberships = memberships;
    long number = numbers().stream().findFirst().orElse(1L);
    LogFile newest;
    do {
      newest = new LogFile(folder, number++);
      if (!Files.exists(newest.path)) {
        throw new DiskFailedException(newest.path, "the file is missing");
      }
      files.add(newest);
    } while (newest.readSeal());
    Path path = newest.path;
    head =
        Head.decode(
            newest.readHead().orElseThrow(() -> new DiskFailedException(path, "it has no head")));
    if (Files.size(path) < head.allocated() || continuesIn(new LogFile(folder, number))) {
      throw new DiskFailedException(path, "the file was cut off, or has lost its seal");
    }
    files.removeIf(file -> file.number < head.firstFile());
    sealedBytes = files.stream().mapToLong(LogFile::bytes).sum();
    summary = head.summary();
    cluster = head.cluster();
    hardState = head.hardState();
    commitIndex = head.commitIndex();
    newest.replay(summary.last().index() + 1, this::onSaved);
    background =
        settings.background()
            ? Optional.of(
                Executors.newFixedThreadPool(2, ProcessEnd.vitalThread("log").daemon().factory()))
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

  /// Whether `next` was written to, which happens only after the file before it was sealed.
  private static boolean continuesIn(LogFile next) throws IOException {
    Optional<byte[]> begun = Files.exists(next.path) ? next.readHead() : Optional.empty();
    return begun.isPresent()
        && Head.decode(begun.get()).firstFile() < next.number
        && (next.hasSteps() || next.readSeal());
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

  /// The index up to which `compact` must go to delete the sealed file `path`; empty for any other.
  public synchronized Optional<Long> lastIndexOf(Path path) {
    int dropped = files.stream().map(file -> file.path).toList().indexOf(path) + 1;
    return dropped > 0 && dropped < files.size()
        ? Optional.of(startIndex(dropped))
        : Optional.empty();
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
        } catch (IOException e) {
          throw DiskCondition.failure(file.path, e);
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
        hasState);
  }

  /// As in `LogReader`, but returns nothing if the entry at `fromIndex` is not in the log.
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
      } catch (IOException e) {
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

  /// Reads every record.
  ///
  /// @throws DiskFailedException if one is damaged
  public void verify() {
    for (LogFile file : files()) {
      try {
        file.verify();
      } catch (IOException e) {
        failUnlessDeleted(file, e);
      }
    }
  }

  private void failUnlessDeleted(LogFile file, IOException cause) {
    if (files().contains(file)) {
      throw new DiskFailedException(file.path + " cannot be read: " + cause.getMessage(), cause);
    }
  }

  private synchronized List<LogFile> files() {
    return List.copyOf(files);
  }

  private synchronized LogFile newest() {
    return files.getLast();
  }

  // ---- writing

  /// Saves one step with one sync.
  ///
  /// @param entries consecutive; they replace all entries from their first index on
  public void append(HardState state, List<LogEntry> entries, long committed) {
    checkFollows(entries, committed);
    Step step = new Step(state, Math.max(commitIndex, committed), entries);
    LogFile file = newest();
    boolean isDone =
        file.overflows(step, settings.fileBytes())
            || settings.clock().millis() - head.begun() > FILE_AGE_MAX.toMillis();
    try {
      if (isRolling || (isDone && file.hasGrown())) {
        roll();
      }
      newest().append(step);
    } catch (IOException e) {
      throw DiskCondition.failure(folder, e);
    }
    onSaved(step);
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
    hardState = step.hardState();
    commitIndex = step.commitIndex();
    for (LogEntry entry : step.entries()) {
      summary.add(entry, memberships.membershipOf(entry).isPresent());
    }
  }

  /// Continues the log in the next file. The seal decides: without it the next file is ignored.
  private void roll() throws IOException {
    isRolling = true;
    LogFile old = newest();
    Head before = head;
    LogFile next;
    try {
      next = beginNext(head.firstFile());
      old.seal();
    } catch (IOException e) {
      head = before;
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
            summary);
    try {
      next.begin(head.encode(), last().index() + 1);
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
  /// remain. Returns the new start of the log, if it has moved.
  ///
  /// @param syncDatabase makes everything up to `upToIndex` durable there; runs before a file is
  ///   deleted, in the background
  public Optional<LogPosition> compact(long upToIndex, long keepBytes, Runnable syncDatabase) {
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
      if (!head.cluster().equals(cluster)) {
        roll();
      }
    } catch (CompletionException e) {
      throw new DiskFailedException("log files cannot be deleted: " + e.getMessage(), e);
    } catch (IOException e) {
      throw DiskCondition.failure(folder, e);
    }
    synchronized (this) {
      files.removeAll(gone);
      summary.onDeleted(startIndex(0));
    }
    sealedBytes -= gone.stream().mapToLong(LogFile::bytes).sum();
    deletion =
        after(
            deletion,
            () -> {
              syncDatabase.run();
              for (LogFile file : gone) {
                deleteDurably(file);
              }
            });
    return Optional.of(start());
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
