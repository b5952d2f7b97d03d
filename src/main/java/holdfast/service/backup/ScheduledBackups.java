package holdfast.service.backup;

import holdfast.api.ServerStats;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.StoredFile;
import holdfast.config.ServerConfig;
import holdfast.config.ServerConfig.BackupConfig;
import holdfast.node.Node;
import holdfast.node.ReadConsistency;
import holdfast.node.host.WorkerThread;
import holdfast.node.host.Workers;
import holdfast.node.status.ClusterView;
import holdfast.node.status.ClusterViews;
import holdfast.node.status.Condition;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.SnapshotPart;
import holdfast.service.backup.BackupDirectory.Backup;
import holdfast.storage.FileDirectory;
import holdfast.storage.restore.BackupFile;
import holdfast.storage.restore.StateFile;
import holdfast.storage.snapshot.SnapshotStore;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.StoreException;
import holdfast.util.Disks;
import holdfast.util.Durations;
import holdfast.util.FileOwner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Makes the daily backups, on a thread of its own, when `BackupSchedule` says that it is this
/// server's turn. A failed backup does not affect the server, and is retried.
///
/// A backup is incomplete as long as some attached files are missing from it. Those files are added
/// as this server fetches them from the other servers. If that takes too long, the next server in
/// line makes another backup.
///
/// Every server deletes its expired backups when the cluster has a new one, whichever server made
/// it.
public final class ScheduledBackups {
  private static final Logger log = LoggerFactory.getLogger(ScheduledBackups.class);

  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

  /// Interval at which the directory is rescanned, and newly arrived files are added to an
  /// incomplete backup.
  private static final Duration SCAN_INTERVAL = Duration.ofMinutes(1);

  private static final Duration RETRY_AFTER = Duration.ofMinutes(10);

  /// How long `close` waits for the thread to stop writing to the directory.
  private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(2);

  private final ServerId self;
  private final Optional<BackupDirectory> directory;
  private final BackupSchedule schedule;
  private final int keep;
  private final InstantSource clock;

  /// Held while a backup reads the store.
  private final Semaphore reading = new Semaphore(1);

  /// The start time of the newest complete backup in the directory, in ms since the epoch, or 0 if
  /// there is none.
  private volatile long last;

  /// The start times of this cluster's complete backups in the directory, newest first.
  private volatile List<Long> completeTimes = List.of();

  /// The newest backup in the directory, if it is incomplete.
  private Optional<Backup> incomplete = Optional.empty();

  /// The id of this server's cluster. Empty until the backup thread has learned it.
  private Optional<String> clusterId = Optional.empty();

  // The current warnings. `failure` is about the directory or the last attempt, `missingFiles`
  // about the incomplete backup, and `notPruned` about the last deletion of old backups.
  // `corrupt`, `sharedFiles` and `heldSpace` are about the disk.
  private final AtomicReference<Optional<Condition>> failure = noWarning();
  private final AtomicReference<Optional<Condition>> missingFiles = noWarning();
  private final AtomicReference<Optional<Condition>> notPruned = noWarning();
  private final AtomicReference<Optional<Condition>> corrupt = noWarning();
  private final AtomicReference<Optional<Condition>> sharedFiles = noWarning();
  private final AtomicReference<Optional<Condition>> heldSpace = noWarning();

  private Optional<Workers.Worker> worker = Optional.empty();

  /// This server's uploaded files.
  public interface OwnCopies {
    /// Hashes the copy of `file`, and has it replaced if it is corrupt.
    void verifyAgain(StoredFile file) throws IOException;
  }

  /// @param config empty if this server makes no daily backups
  public ScheduledBackups(
      ServerId self, Optional<BackupConfig> config, String clusterName, InstantSource clock) {
    this.self = self;
    this.directory = config.map(given -> new BackupDirectory(given, clusterName, clock));
    this.schedule =
        new BackupSchedule(self, config.map(BackupConfig::hour).orElse(0), clock.millis());
    this.keep = config.map(BackupConfig::keep).orElse(1);
    this.clock = clock;
    directory.ifPresent(this::scan);
  }

  /// Returns the files of the daily backups, newest first.
  public static List<Path> newestFirst(ServerConfig config, InstantSource clock)
      throws IOException {
    if (config.backups().isEmpty()) {
      return List.of();
    }
    BackupDirectory all = new BackupDirectory(config.backups().get(), config.clusterName(), clock);
    return all.newestFirst().stream().map(Backup::file).toList();
  }

  /// Returns the start time of the newest complete backup in this server's directory, in ms since
  /// the epoch, or 0 if there is none. Returns empty if this server makes no daily backups.
  /// Thread-safe.
  public Optional<Long> last() {
    return directory.map(_ -> last);
  }

  /// Returns the value of `ServerStats.backups`. Thread-safe.
  public Optional<List<Long>> reported() {
    return Optional.of(completeTimes.stream().limit(ServerStats.BACKUPS_MAX).toList())
        .filter(times -> !times.isEmpty());
  }

  /// Returns whether the daily backups are on the disk of `dataDirectory`, or may be.
  public static boolean areOnDiskOf(Path dataDirectory, ServerConfig config) {
    try {
      return config.backups().isPresent()
          && Disks.isSameDisk(dataDirectory, config.backups().get().directory());
    } catch (IOException e) {
      return true;
    }
  }

  /// Starts the backup thread, if backups are configured.
  public void start(Node node, SnapshotStore snapshots, OwnCopies files, Path dataDirectory) {
    worker =
        directory.map(backups ->
            WorkerThread.start(
                "backup", new BackupTask(backups, node, snapshots, files, dataDirectory)));
  }

  /// Stops the backup thread, and waits until it no longer reads the store. The thread may still be
  /// verifying a large copy when this returns.
  public void close(Duration timeout) {
    worker.ifPresent(running -> running.close(JOIN_TIMEOUT));
    try {
      if (!reading.tryAcquire(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
        log.warn("the running backup did not stop within {} ms", timeout.toMillis());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Returns the warnings for STATUS. Thread-safe.
  public List<Condition> warnings(ClusterView view) {
    if (directory.isEmpty()) {
      return List.of();
    }
    return Stream.of(
            failure.get(),
            missingFiles.get(),
            notPruned.get(),
            corrupt.get(),
            sharedFiles.get(),
            heldSpace.get(),
            schedule.warning(clock.millis(), last, view.servers()))
        .flatMap(Optional::stream)
        .toList();
  }

  private void scan(BackupDirectory backups) {
    try {
      backups.checkVisible();
      List<Backup> all =
          clusterId.isPresent() ? backups.newestFirst(clusterId.get()) : backups.newestFirst();
      incomplete = all.stream().findFirst().filter(newest -> !newest.isComplete());
      List<Long> times =
          all.stream()
              .filter(Backup::isComplete)
              .map(backup -> backup.startTime().toEpochMilli())
              .toList();
      last = times.isEmpty() ? 0 : times.getFirst();
      completeTimes = clusterId.isPresent() ? times : List.of();
      List<Path> mismatched = backups.corrupt();
      if (mismatched.isEmpty()) {
        corrupt.set(Optional.empty());
      } else {
        warn(corrupt, new Condition.BackupsCorrupt(self, mismatched));
      }
    } catch (IOException e) {
      onFailure(e);
    }
  }

  private void onFailure(Exception cause) {
    String reason = cause instanceof IOException e ? FileOwner.describe(e) : cause.getMessage();
    warn(failure, new Condition.BackupFailed(self, RETRY_AFTER, reason));
  }

  private static AtomicReference<Optional<Condition>> noWarning() {
    return new AtomicReference<>(Optional.empty());
  }

  /// Sets a warning, and logs it unless it was already set.
  private static void warn(AtomicReference<Optional<Condition>> warning, Condition condition) {
    if (!warning.getAndSet(Optional.of(condition)).equals(Optional.of(condition))) {
      log.warn(condition.text());
    }
  }

  private final class BackupTask implements Workers.Work {
    private final BackupDirectory backups;
    private final Node node;
    private final SnapshotStore snapshots;
    private final OwnCopies files;
    private final Path dataDirectory;
    private long scanDueNanos = System.nanoTime();
    private boolean isCatchingUp;

    /// When the last backup that was skipped for lack of space was due.
    private long skippedDue;

    /// The backups that the other running servers reported at the last step.
    private Set<Long> reportedByOthers = Set.of();

    /// The newest backups that are or were in other directories. They are remembered because
    /// another server may keep fewer than this one.
    private final NavigableSet<Long> madeElsewhere = new TreeSet<>();

    /// Whether a backup may have expired since the last successful deletion.
    private boolean isPruneDue = true;

    /// Whether the backups may have links to the server's files.
    private boolean mayShareFiles = true;

    BackupTask(
        BackupDirectory backups,
        Node node,
        SnapshotStore snapshots,
        OwnCopies files,
        Path dataDirectory) {
      this.files = files;
      this.dataDirectory = dataDirectory;
      this.backups = backups;
      this.node = node;
      this.snapshots = snapshots;
    }

    @Override
    public long step() throws InterruptedException {
      Optional<String> currentClusterId = node.views().current().clusterId();
      if (System.nanoTime() - scanDueNanos >= 0 || !currentClusterId.equals(clusterId)) {
        clusterId = currentClusterId;
        scan(backups);
        deleteInterruptedCopy();
        completeNewest();
        pruneIfDue();
        checkSpace();
        scanDueNanos = System.nanoTime() + SCAN_INTERVAL.toNanos();
      }
      if (followOthers()) {
        isPruneDue = true;
        pruneIfDue();
      }
      if (!isOurTurn()) {
        return CHECK_INTERVAL.toNanos();
      }
      // Rescan the directory before starting a backup. The order in which the servers take turns
      // can change, so another server that shares the directory may already have made the backup.
      scan(backups);
      if (!isOurTurn()) {
        return CHECK_INTERVAL.toNanos();
      }
      try {
        backups.create();
        BackupSpace space = backups.space(dataDirectory);
        if (!isSufficient(space)) {
          skip(space);
        } else if (isUpToDate()) {
          make();
        }
        return CHECK_INTERVAL.toNanos();
      } catch (IOException | StoreException e) {
        onFailure(e);
        return RETRY_AFTER.toNanos();
      }
    }

    /// Returns true if the local database contains every acknowledged write. A server that has just
    /// returned may be days behind, and its copy must not count as today's backup.
    private boolean isUpToDate() throws InterruptedException {
      try {
        node.consistency().confirm(ReadConsistency.CATCH_UP_TIMEOUT);
        isCatchingUp = false;
      } catch (RequestRejectedException e) {
        if (!isCatchingUp) {
          log.info("daily backup: postponed until this server is up to date ({})", e.getMessage());
        }
        isCatchingUp = true;
      }
      return !isCatchingUp;
    }

    /// Deletes the partial copy that remains if the server was killed during a backup. It could
    /// otherwise occupy the space that the next backup needs.
    private void deleteInterruptedCopy() {
      try {
        DataDirectory.delete(backups.temporaryFile(self.toString()));
      } catch (IOException e) {
        // The scan or the next backup reports an unusable directory, with a better diagnosis.
        log.debug("daily backup: cannot delete the partial copy", e);
      }
    }

    private boolean isSufficient(BackupSpace space) throws IOException {
      return space.isSufficient(0) || space.isSufficient(backups.usage(uploads()).deletedBytes());
    }

    private FileDirectory uploads() {
      return FileDirectory.in(dataDirectory);
    }

    /// Warns that there is no space for a backup. The backup waits until `checkSpace` finds enough,
    /// or until the next one is due.
    private void skip(BackupSpace space) {
      Condition skipped =
          new Condition.BackupSkipped(
              self, backups.path(), space.requiredBytes(), space.freeBytes());
      if (!wasSkipped()) {
        log.warn(skipped.text());
      }
      failure.set(Optional.of(skipped));
      long due = schedule.due(clock.millis());
      if (due != skippedDue) {
        skippedDue = due;
        prune(true);
        checkSpace();
      }
    }

    private boolean wasSkipped() {
      return failure.get().filter(Condition.BackupSkipped.class::isInstance).isPresent();
    }

    /// Updates the warnings about disk space. This server's next backup would also clear the one
    /// about a skipped backup, but another server may make the backups from now on.
    private void checkSpace() {
      if (!Files.isDirectory(backups.path())) {
        return;
      }
      try {
        separateFiles();
        BackupSpace space = backups.space(dataDirectory);
        if (wasSkipped() && isSufficient(space)) {
          failure.set(Optional.empty());
        }
        boolean isShort = space.freeBytes() < space.comfortableBytes();
        long held = isShort ? backups.usage(uploads()).heldBytes() : 0;
        if (space.isHeldBy(held)) {
          warn(heldSpace, new Condition.BackupsHoldSpace(self, backups.path(), held, keep));
        } else {
          heldSpace.set(Optional.empty());
        }
      } catch (IOException e) {
        // The scan or the next backup reports an unusable directory, with a better diagnosis.
        log.debug("daily backup: cannot measure the disk space", e);
      }
    }

    /// Gives the backups of a cluster's only server their own copies of the uploaded files. With a
    /// link, one bad sector would destroy a file and all its backups. Other clusters have copies on
    /// their other servers.
    private void separateFiles() {
      if (clusterId.isEmpty() || node.views().current().membership().members().size() > 1) {
        sharedFiles.set(Optional.empty());
        return;
      }
      if (!mayShareFiles) {
        return;
      }
      try {
        List<StoredFile> linked =
            backups.separateFrom(uploads(), backups.space(dataDirectory).comfortableBytes());
        mayShareFiles = !linked.isEmpty();
        if (mayShareFiles) {
          long bytes = linked.stream().mapToLong(StoredFile::size).sum();
          warn(
              sharedFiles,
              new Condition.BackupSharesFiles(self, backups.path(), linked.size(), bytes));
        } else {
          sharedFiles.set(Optional.empty());
        }
      } catch (IOException e) {
        if (!Thread.currentThread().isInterrupted()) {
          warn(sharedFiles, new Condition.BackupFailed(self, SCAN_INTERVAL, FileOwner.describe(e)));
        }
      }
    }

    /// Records the backups that the other servers report. Returns true if there are new ones in
    /// other directories.
    private boolean followOthers() {
      long now = clock.millis();
      Set<Long> reported =
          node.views().current().servers().stream()
              .filter(row -> row.up() && !row.serverId().equals(self.toString()))
              .flatMap(row -> row.vitals().stream())
              .flatMap(stats ->
                  Stream.concat(
                      stats.lastBackup().stream(), stats.backups().orElse(List.of()).stream()))
              .filter(time -> time > 0 && !BackupSchedule.isFuture(time, now))
              .collect(Collectors.toSet());
      boolean hasNew = !reportedByOthers.containsAll(reported);
      reportedByOthers = reported;
      if (!hasNew) {
        return false;
      }
      // A server that shares this directory has pruned it already.
      scan(backups);
      List<Long> remote = reported.stream().filter(time -> !completeTimes.contains(time)).toList();
      madeElsewhere.removeIf(time -> BackupSchedule.isFuture(time, now));
      madeElsewhere.addAll(remote);
      while (madeElsewhere.size() > Math.max(keep, ServerStats.BACKUPS_MAX)) {
        madeElsewhere.removeFirst();
      }
      return !remote.isEmpty();
    }

    private boolean isOurTurn() {
      ClusterView view = node.views().current();
      Optional<String> primary = ClusterViews.name(view.primary());
      long now = clock.millis();
      return clusterId.isPresent()
          && !(wasSkipped() && skippedDue == schedule.due(now))
          && incomplete
              .filter(backup -> schedule.waitsForFiles(now, backup.startTime().toEpochMilli()))
              .isEmpty()
          && schedule.isOurTurn(now, last, primary, view.servers(), node.suspects());
    }

    private void make() throws InterruptedException, IOException, StoreException {
      long startNanos = System.nanoTime();
      Backup backup = backups.begin(clock.instant());
      StateFile made = copy(backup.file());
      failure.set(Optional.empty());
      log.info(
          "daily backup: copied and verified {} accounts and {} messages in {}",
          made.accounts(),
          made.messages(),
          Durations.format(System.nanoTime() - startNanos));
      incomplete = Optional.of(backup);
      verifyFiles(backup);
      completeNewest();
      prune(false);
      checkSpace();
      backups.verifyAll();
      scan(backups);
    }

    private void verifyFiles(Backup backup) {
      try {
        for (StoredFile corrupt : backups.verifyFiles(backup)) {
          // It may be a hard link to the server's copy, from which it will be replaced.
          files.verifyAgain(corrupt);
        }
      } catch (IOException e) {
        log.warn("daily backup: cannot verify the attached files: {}", FileOwner.describe(e));
      }
    }

    /// If the newest backup is incomplete, copies its missing files from this server's data
    /// directory. Warns if files are still missing afterwards, unless some server has a newer
    /// complete backup.
    private void completeNewest() {
      long newestComplete =
          BackupSchedule.newest(clock.millis(), last, node.views().current().servers());
      Optional<Condition> problem =
          incomplete.flatMap(backup ->
              complete(backup).filter(_ -> backup.startTime().toEpochMilli() > newestComplete));
      problem.ifPresentOrElse(
          condition -> warn(missingFiles, condition), () -> missingFiles.set(Optional.empty()));
    }

    /// Tries to complete a backup. Returns the reason why it is still incomplete, or empty on
    /// success.
    private Optional<Condition> complete(Backup backup) {
      mayShareFiles = true;
      try {
        int missing =
            backups.complete(backup, uploads(), backups.space(dataDirectory).reserveBytes());
        if (missing > 0) {
          return Optional.of(new Condition.BackupLacksFiles(self, backup.file(), missing));
        }
        log.info("daily backup: {} is complete", backups.completePath(backup));
        isPruneDue = true;
        scan(backups);
        return Optional.empty();
      } catch (IOException e) {
        // A server that shares the directory may have completed the backup concurrently.
        scan(backups);
        return incomplete.map(
            still -> new Condition.BackupFilesFailed(self, still.file(), FileOwner.describe(e)));
      }
    }

    /// Deletes expired backups, but not before this cluster has a complete one.
    private void pruneIfDue() {
      if (isPruneDue && clusterId.isPresent() && (last > 0 || !reportedByOthers.isEmpty())) {
        prune(false);
      }
    }

    private void prune(boolean isSkipped) {
      long newest = reportedByOthers.stream().max(Long::compare).orElse(0L);
      try {
        backups.prune(
            new BackupExpiry(clusterId.orElseThrow(), keep, schedule),
            new BackupExpiry.Elsewhere(madeElsewhere, newest),
            isSkipped);
        notPruned.set(Optional.empty());
        isPruneDue = false;
      } catch (IOException e) {
        warn(notPruned, new Condition.BackupsNotPruned(self, FileOwner.describe(e)));
        isPruneDue = true;
      }
      scan(backups);
    }

    private StateFile copy(Path file) throws InterruptedException, IOException, StoreException {
      reading.acquire();
      StoreReader store = new StoreReader(snapshots);
      try {
        return BackupFile.<InterruptedException>write(
            backups.temporaryFile(self.toString()), file, store::part, (_, _) -> {});
      } finally {
        store.close();
      }
    }

    @Override
    public void close() {}
  }

  /// Reads the store part by part. Closes itself after the last part.
  private final class StoreReader {
    private final SnapshotStore snapshots;
    private Optional<SnapshotStore.Source> source = Optional.empty();
    private boolean isClosed;

    StoreReader(SnapshotStore snapshots) {
      this.snapshots = snapshots;
    }

    SnapshotPart part(String reached) throws InterruptedException {
      if (source.isEmpty()) {
        source = Optional.of(snapshots.source(0, false));
      }
      SnapshotPart part = source.get().next(reached, true).orElseThrow();
      if (part.last()) {
        close();
      }
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      return part;
    }

    void close() {
      if (!isClosed) {
        isClosed = true;
        source.ifPresent(SnapshotStore.Source::close);
        reading.release();
      }
    }
  }
}
