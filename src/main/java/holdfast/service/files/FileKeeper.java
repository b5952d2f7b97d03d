package holdfast.service.files;

import holdfast.api.ClientRequest;
import holdfast.api.ServerStatus;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.EntryId;
import holdfast.chat.model.StoredFile;
import holdfast.node.ReadConsistency;
import holdfast.node.host.Workers;
import holdfast.node.status.ClusterView;
import holdfast.node.status.ClusterViews;
import holdfast.node.status.Condition;
import holdfast.replication.log.ServerId;
import holdfast.service.backup.BackupSpace;
import holdfast.storage.FileDirectory;
import holdfast.storage.Reads;
import holdfast.storage.chat.FileRows.SentFile;
import holdfast.util.Backoff;
import holdfast.util.LogThrottle;
import holdfast.wire.peer.PeerFrame;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps this server's file directory consistent with its database. It fetches missing files and
/// files offered by other servers. It deletes the files of deleted messages, and uploads that were
/// never sent. It also verifies every copy once a month. It runs on its own thread and polls the
/// database, so it adds no work to the replica thread. Non-private methods may be called from any
/// platform thread.
///
/// The directory is divided into *shards* by the first byte of the file id. A shard is compared
/// with the database whenever either of the two may have changed. The same comparison repairs a new
/// server, a server that was offline, and a server with a corrupt copy.
final class FileKeeper implements Workers.Work {
  private static final Logger log = LoggerFactory.getLogger(FileKeeper.class);

  private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long FAILURE_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(2);

  /// The back-off between attempts to fetch a file that no other server could supply.
  private static final Backoff RETRY = new Backoff(Duration.ofSeconds(1), Duration.ofMinutes(10));

  /// Files must be missing for this long before STATUS warns.
  private static final long MISSING_WARNING_DELAY_NANOS = TimeUnit.SECONDS.toNanos(5);

  /// How many times all shards are compared with the database during the retention period of unsent
  /// files. For a period of one day, that is once an hour. The interval between two comparisons is
  /// also the duration of a lease on a file (see `lease`).
  private static final int SWEEPS = 24;

  private static final int SHARDS = 256;
  private static final long SCRUB_SHARD_MS = TimeUnit.DAYS.toMillis(30) / SHARDS;
  private static final long SCRUB_BYTES_PER_SECOND = 5_000_000;

  /// Files up to this size count as small. When a small file must be verified before a download, it
  /// bypasses the queue in which large files wait to be hashed.
  private static final long SMALL_BYTES_MAX = 1L << 20;

  private static final int PAGE_ROWS = 500;
  private static final int URGENT_MAX = 256;

  private static final int PIECE_BYTES_MIN = 4 << 10;

  /// Maximum time by which fetching a piece may exceed the fastest fetch so far. The piece size
  /// grows while fetches stay within this limit, and shrinks otherwise. This bounds how long a
  /// heartbeat or a log entry waits behind a piece on the same link.
  private static final long PIECE_DELAY_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(50);

  private final FileService.Settings settings;
  private final FileDirectory directory;
  private final Reads reads;
  private final ReadConsistency consistency;
  private final ClusterViews views;
  private final FilePeers peers;
  private final LogThrottle failureLog = new LogThrottle(Duration.ofMinutes(1));

  /// Shards to be compared with the database.
  private final Set<String> dirty = ConcurrentHashMap.newKeySet();

  /// Files that a client is waiting for, each with the server that offered it, if any.
  private final Map<StoredFile, Optional<ServerId>> urgent = new ConcurrentHashMap<>();

  /// Files on disk that no message refers to, each with the start of its lease (`System.nanoTime`).
  private final Map<StoredFile, Long> unsent = new ConcurrentHashMap<>();

  /// Provides mutual exclusion between `lease` and the deletion of an unsent file.
  private final ReentrantLock leases = new ReentrantLock();

  private final VerifiedCopies verified;

  /// The total size of the files attached to messages, by shard, as counted against the quota.
  /// Includes files that this server is missing.
  private final Map<String, Long> sentBytes = new ConcurrentHashMap<>();

  /// The number of files that this server is missing, and the id of the last command that the count
  /// takes into account.
  private volatile PeerFrame.FileReport report = new PeerFrame.FileReport(0, 0);

  private volatile List<Condition> warnings = List.of();

  // The remaining fields are owned by the keeper's thread.

  /// The files that are attached to messages but missing on this server, newest first. The quota
  /// bounds their number.
  private final NavigableSet<MissingFile> missing =
      new TreeSet<>(
          Comparator.comparingLong(MissingFile::message)
              .reversed()
              .thenComparing(l -> l.file().id()));

  /// Missing files that no connected server had when last asked.
  private final List<MissingFile> unavailable = new ArrayList<>();

  /// Missing files for which every other member has reported that it has no intact copy.
  private final Set<StoredFile> lost = new HashSet<>();

  private final Map<StoredFile, Fetch> fetches = new HashMap<>();

  /// Quarantined files: they are on disk, but do not match their rows in the database.
  private final Set<StoredFile> quarantined = new HashSet<>();

  private final Deque<StoredFile> toScrub = new ArrayDeque<>();

  /// The id of the last applied command that the keeper has seen. Every shard changed by a command
  /// up to this id is either in `dirty` or has already been compared with the database.
  private long followedId;

  private List<ServerId> linked = List.of();
  private Optional<ServerId> lastSource = Optional.empty();
  private long pollDue = System.nanoTime();
  private long sweepDue = pollDue;
  private long retryDue = pollDue;
  private long scrubDue = pollDue;
  private int retries;
  private long completeNanos = pollDue;
  private long scrubbedSlot;

  private record MissingFile(long message, StoredFile file) {}

  FileKeeper(
      FileService.Settings settings,
      Reads reads,
      ReadConsistency consistency,
      ClusterViews views,
      FilePeers peers) {
    this.settings = settings;
    this.directory = FileDirectory.in(settings.dataDirectory());
    this.verified = new VerifiedCopies(directory);
    this.reads = reads;
    this.consistency = consistency;
    this.views = views;
    this.peers = peers;
    this.scrubbedSlot = settings.clock().millis() / SCRUB_SHARD_MS;
  }

  /// Leases the local copy of `file`, which protects the copy from deletion for an hour even if no
  /// message refers to it. An hour is long enough for a pending SEND to be either committed or
  /// lost. Returns false if this server has no copy. If it returns true, the copy is durable.
  boolean lease(StoredFile file) throws IOException {
    leases.lock();
    try {
      if (!directory.has(file)) {
        return false;
      }
      unsent.put(file, System.nanoTime());
    } finally {
      leases.unlock();
    }
    dirty.add(FileDirectory.shardOf(file.id()));
    views.files().onFileSeen();
    // The thread or process that renamed the file may not have fsynced the directory.
    directory.sync(file);
    return true;
  }

  /// Schedules `file` to be fetched before the files that no client is waiting for. The caller must
  /// wake the keeper's thread.
  void prioritize(StoredFile file, Optional<ServerId> offeredBy) {
    if (urgent.size() < URGENT_MAX) {
      urgent.merge(file, offeredBy, (before, now) -> now.or(() -> before));
    }
  }

  /// Records a new copy as verified. Its SHA-256 was computed while it was written.
  void onArrived(StoredFile file) throws IOException {
    verified.add(file);
  }

  /// Returns true if this server has an intact copy of `file`. Hashes the copy unless it has
  /// already been verified since startup.
  boolean verify(StoredFile file) throws IOException {
    return verified.contains(file) || hash(file);
  }

  /// Verifies the SHA-256 of a copy. Marks a corrupt copy, so that it is fetched again.
  boolean hash(StoredFile file) throws IOException {
    if (directory.isIntact(file)) {
      verified.add(file);
      return true;
    }
    if (directory.markCorrupt(file)) {
      log.warn("{} is corrupt: fetching it from another server", directory.path(file));
      dirty.add(FileDirectory.shardOf(file.id()));
    }
    return false;
  }

  /// Returns true if `verify` would have to hash a large file.
  boolean isSlowToVerify(StoredFile file) throws IOException {
    return file.size() > SMALL_BYTES_MAX && !verified.contains(file);
  }

  /// Returns the files on disk that no message refers to.
  List<StoredFile> unsent() {
    return List.copyOf(unsent.keySet());
  }

  /// Returns the total size of the files attached to messages, as counted against the quota.
  long sentBytes() {
    return sentBytes.values().stream().mapToLong(Long::longValue).sum();
  }

  /// Returns true if `bytes` can be added without using the space reserved for the log, a snapshot
  /// and the backups.
  boolean hasSpace(long bytes) {
    return bytes <= freeBytes();
  }

  /// Returns the free disk space minus that reserve. The result is negative if less than the
  /// reserve is free.
  long freeBytes() {
    return settings.dataDirectory().toFile().getUsableSpace() - reserveBytes();
  }

  /// Returns true if a quorum of the voters has space for `bytes`, according to their last reports.
  boolean hasSpaceOnQuorum(long bytes) {
    ClusterView view = views.current();
    long needed = reserveBytes() + bytes;
    Set<String> lowOnSpace =
        view.servers().stream()
            .filter(server ->
                server.vitals().filter(v -> v.diskUsed() > 0 && v.diskFree() < needed).isPresent())
            .map(ServerStatus::serverId)
            .collect(Collectors.toSet());
    return view.membership().voters().stream()
            .filter(id ->
                id.equals(settings.self()) ? hasSpace(bytes) : !lowOnSpace.contains(id.toString()))
            .count()
        >= view.membership().quorum();
  }

  private long reserveBytes() {
    return BackupSpace.uploadReserveBytes(settings.dataDirectory(), settings.hasBackupsOnDisk());
  }

  PeerFrame.FileReport report() {
    return report;
  }

  List<Condition> warnings() {
    return warnings;
  }

  // ---- the keeper's thread

  @Override
  public long step() throws InterruptedException {
    try {
      if (isDue(pollDue)) {
        poll();
      }
      boolean compared = compareNext();
      boolean worked = fetchUrgent() || compared || fetchMissing() || scrubNext();
      return worked ? 0 : Math.max(0, pollDue - System.nanoTime());
    } catch (IOException | RuntimeException e) {
      if (Thread.currentThread().isInterrupted()) {
        return DONE;
      }
      failureLog
          .next(System.nanoTime())
          .ifPresent(more ->
              log.warn(
                  "cannot fetch, verify or delete the files in {}; will retry{}",
                  directory.root(),
                  more,
                  e));
      close();
      return FAILURE_BACKOFF_NANOS;
    }
  }

  private static boolean isDue(long nanos) {
    return System.nanoTime() - nanos >= 0;
  }

  private void poll() throws IOException, InterruptedException {
    pollDue = System.nanoTime() + POLL_NANOS;
    long appliedId = reads.appliedId();
    if (isDue(sweepDue)) {
      dirty.addAll(reads.run(view -> view.files().prefixes()));
      dirty.addAll(directory.shards());
      deleteExpired();
      sweepDue = System.nanoTime() + leaseNanos();
    } else if (appliedId != followedId) {
      dirty.addAll(reads.run(view -> view.files().prefixesChangedAfter(followedId)));
    }
    followedId = appliedId;
    retryUnavailable();
    long slot = settings.clock().millis() / SCRUB_SHARD_MS;
    if (slot != scrubbedSlot && toScrub.isEmpty()) {
      // Choose the shard to scrub from the wall clock, so that the scrub does not begin again with
      // the first shard after a restart.
      scrubbedSlot = slot;
      toScrub.addAll(directory.list(HexFormat.of().toHexDigits((byte) (slot % SHARDS))));
    }
    publishReport();
    publishCoverage();
    warnings = currentWarnings();
  }

  private long leaseNanos() {
    return settings.unsentRetention().toNanos() / SWEEPS;
  }

  private void retryUnavailable() {
    List<ServerId> now = peers.linked();
    boolean hasNewPeer = !linked.containsAll(now);
    linked = now;
    if (hasNewPeer || unavailable.isEmpty()) {
      retries = 0;
    }
    if (hasNewPeer || (missing.isEmpty() && isDue(retryDue))) {
      missing.addAll(unavailable);
      unavailable.clear();
      retryDue = System.nanoTime() + RETRY.after(++retries).toNanos();
    }
  }

  private void publishReport() {
    if (dirty.isEmpty()) {
      report = new PeerFrame.FileReport(followedId, missing.size() + unavailable.size());
    }
  }

  /// Reports to `FileCoverage` the log index up to which this server has all files. Lost files are
  /// ignored: no server has a copy of them, so they do not affect how many server failures the
  /// cluster tolerates.
  private void publishCoverage() {
    if (!dirty.isEmpty()) {
      views.files().onFileSeen();
      return;
    }
    lost.retainAll(allMissing().map(MissingFile::file).collect(Collectors.toSet()));
    views
        .files()
        .onHeld(
            allMissing()
                .filter(one -> !lost.contains(one.file()))
                .mapToLong(one -> EntryId.indexOf(one.message()) - 1)
                .reduce(EntryId.indexOf(followedId), Math::min));
  }

  private Stream<MissingFile> allMissing() {
    return Stream.concat(missing.stream(), unavailable.stream());
  }

  private List<Condition> currentWarnings() {
    ServerId self = settings.self();
    List<Condition> found = new ArrayList<>();
    List<MissingFile> all = allMissing().filter(one -> !lost.contains(one.file())).toList();
    if (views.current().isPrimary() && !lost.isEmpty()) {
      Path example = directory.path(Collections.min(lost, Comparator.comparing(StoredFile::id)));
      found.add(new Condition.FilesLost(self, lost.size(), example));
    }
    boolean hasSpace = hasSpace(StoredFile.BYTES_MAX);
    if (all.isEmpty()) {
      completeNanos = System.nanoTime();
    } else if (isDue(completeNanos + MISSING_WARNING_DELAY_NANOS)) {
      long bytes = all.stream().mapToLong(one -> one.file().size()).sum();
      boolean isFetching =
          hasSpace && unavailable.stream().allMatch(one -> lost.contains(one.file()));
      found.add(new Condition.FilesMissing(self, all.size(), bytes, isFetching));
    }
    if (!quarantined.isEmpty()) {
      found.add(new Condition.FilesQuarantined(self, quarantined.size()));
    }
    if (!hasSpace && !sentBytes.isEmpty()) {
      found.add(new Condition.NoSpaceForFiles(self));
    }
    if (views.current().isPrimary() && settings.isNearlyFull(sentBytes())) {
      found.add(new Condition.FileLimitNear(self, 100 * sentBytes() / settings.limitBytes()));
    }
    return List.copyOf(found);
  }

  // ---- comparing with the database

  private boolean compareNext() throws IOException {
    Optional<String> shard = dirty.stream().findAny();
    if (shard.isEmpty()) {
      return false;
    }
    dirty.remove(shard.get());
    try {
      compare(shard.get());
    } catch (IOException | RuntimeException e) {
      dirty.add(shard.get());
      throw e;
    }
    publishReport();
    publishCoverage();
    return true;
  }

  private void compare(String shard) throws IOException {
    Map<String, SentFile> sent = sentFiles(shard);
    for (StoredFile file : directory.list(shard)) {
      SentFile row = sent.get(file.id());
      if (row == null) {
        unsent.putIfAbsent(file, System.nanoTime());
      } else if (!row.live().equals(Optional.of(file))) {
        deleteOrQuarantine(file, row);
      }
    }
    unsent.keySet().removeIf(file -> sent.containsKey(file.id()));
    missing.removeIf(one -> one.file().id().startsWith(shard));
    unavailable.removeIf(one -> one.file().id().startsWith(shard));
    long bytes = 0;
    for (SentFile row : sent.values()) {
      if (row.live().isPresent()) {
        bytes += StoredFile.charge(row.live().get().size());
        if (!directory.has(row.live().get())) {
          missing.add(new MissingFile(row.message(), row.live().get()));
        }
      }
    }
    sentBytes.put(shard, bytes);
    discardUnwanted();
  }

  /// Handles a file on disk that does not match the database row with the same id.
  ///
  /// No other message can refer to the file, because an id is used only once. However, the row may
  /// be corrupt, and the file may be the only copy. The file is therefore deleted only if its
  /// message was deleted, or if a file that does match the row is also present and intact.
  ///
  /// Otherwise, the file is quarantined: it stays on disk under its name but is never served. It
  /// becomes valid again if the row is repaired.
  private void deleteOrQuarantine(StoredFile file, SentFile row) throws IOException {
    boolean isObsolete =
        row.live().isPresent()
            ? directory.isIntact(row.live().get())
            : reads.run(view -> view.files().isDeleted(row));
    if (isObsolete) {
      directory.delete(file);
      quarantined.remove(file);
    } else {
      quarantine(file);
    }
  }

  private void quarantine(StoredFile file) {
    if (quarantined.add(file)) {
      log.warn(
          "file {} does not match its database rows; the rows may be corrupt, so the file is kept but not served",
          directory.path(file));
    }
  }

  private Map<String, SentFile> sentFiles(String shard) {
    Map<String, SentFile> sent = new HashMap<>();
    List<SentFile> page = List.of();
    do {
      String after = page.isEmpty() ? "" : page.getLast().id();
      page = reads.run(view -> view.files().page(shard, after, PAGE_ROWS));
      page.forEach(row -> sent.put(row.id(), row));
    } while (page.size() == PAGE_ROWS);
    return sent;
  }

  /// Deletes files that were uploaded more than a day ago and never sent. A file may have been sent
  /// even though the local database has no message for it. The SEND may be in log entries that this
  /// server has not received yet, or it may come from another timeline and still be replayed. This
  /// method deletes nothing until it has ruled out both cases.
  private void deleteExpired() throws IOException, InterruptedException {
    List<StoredFile> expired = unsent().stream().filter(this::isExpired).toList();
    if (expired.isEmpty()) {
      return;
    }
    try {
      consistency.confirm(ReadConsistency.CATCH_UP_TIMEOUT);
    } catch (RequestRejectedException e) {
      log.debug(
          "keeping expired unsent files, because no read index was confirmed: {}", e.getMessage());
      return;
    }
    // While requests are still recognized, they may be resubmitted, and need their files (DESIGN,
    // rule 33).
    long requestAgeMs = settings.unsentRetention().toMillis();
    Optional<Instant> cutoff =
        reads
            .run(view -> view.retention().loggedBefore(views.time(), requestAgeMs))
            .map(Instant::ofEpochMilli);
    if (views.hasRescuedWrites() || cutoff.isEmpty()) {
      return;
    }
    Set<StoredFile> named = reads.run(view -> view.files().referenced(Set.copyOf(expired)));
    for (StoredFile file : expired) {
      if (!directory.lastModified(file).isBefore(cutoff.get())
          || reads.run(view -> view.files().isSent(file.id()))) {
        continue;
      }
      if (named.contains(file)) {
        quarantine(file);
      } else {
        deleteUnlessLeased(file);
      }
    }
  }

  /// Returns true if both the file's lease and its retention period have expired. Leases use the
  /// monotonic clock, so a wrong wall clock cannot cause a file to be deleted while it is being
  /// sent.
  private boolean isExpired(StoredFile file) {
    return isDue(unsent.getOrDefault(file, System.nanoTime()) + leaseNanos())
        && directory
            .lastModified(file)
            .plus(settings.unsentRetention())
            .isBefore(settings.clock().instant());
  }

  private void deleteUnlessLeased(StoredFile file) throws IOException {
    leases.lock();
    try {
      if (isExpired(file)) {
        directory.delete(file);
        unsent.remove(file);
      }
    } finally {
      leases.unlock();
    }
  }

  private boolean scrubNext() throws IOException {
    if (toScrub.isEmpty() || !isDue(scrubDue)) {
      return false;
    }
    StoredFile file = toScrub.remove();
    hash(file);
    long delayNanos = TimeUnit.SECONDS.toNanos(file.size()) / SCRUB_BYTES_PER_SECOND;
    scrubDue = Math.max(scrubDue, System.nanoTime() - POLL_NANOS) + delayNanos;
    return true;
  }

  // ---- fetching

  /// Fetches a piece of an urgent file. Picks the file with the fewest bytes left, so that a small
  /// file such as a screenshot does not wait behind a large file.
  private boolean fetchUrgent() throws IOException, InterruptedException {
    Optional<StoredFile> next =
        urgent.keySet().stream().min(Comparator.comparingLong(this::bytesLeft));
    if (next.isEmpty()) {
      return false;
    }
    StoredFile file = next.get();
    Optional<ServerId> offeredBy = urgent.get(file);
    if (!fetchPiece(file, offeredBy)) {
      urgent.remove(file);
      if (lease(file)) {
        offeredBy.ifPresent(peer -> peers.send(peer, new PeerFrame.FileHeld(file)));
      }
    }
    return true;
  }

  private long bytesLeft(StoredFile file) {
    return file.size() - (fetches.containsKey(file) ? fetches.get(file).draft.length() : 0);
  }

  private boolean fetchMissing() throws IOException, InterruptedException {
    if (missing.isEmpty()) {
      return false;
    }
    MissingFile next = missing.getFirst();
    if (!fetchPiece(next.file(), Optional.empty())) {
      missing.remove(next);
      if (!directory.has(next.file())) {
        unavailable.add(next);
      }
      publishReport();
    }
    return true;
  }

  /// Fetches one piece. Only one piece is in flight to this server at a time. Returns false when
  /// the fetch has ended, successfully or not.
  private boolean fetchPiece(StoredFile file, Optional<ServerId> offeredBy)
      throws IOException, InterruptedException {
    if (!fetches.containsKey(file)) {
      if (directory.has(file) || !hasSpace(file.size())) {
        return false;
      }
      if (peers.linked().isEmpty()) {
        markIfLost(file, Set.of());
        return false;
      }
      fetches.put(file, new Fetch(file, offeredBy.or(() -> lastSource)));
    }
    if (fetches.get(file).advance()) {
      return true;
    }
    Fetch ended = fetches.remove(file);
    ended.draft.discard();
    markIfLost(file, ended.withoutCopy);
    return false;
  }

  /// Records a file as lost if none of the other members has a copy.
  ///
  /// @param withoutCopy the members that have just reported that they have no intact copy
  private void markIfLost(StoredFile file, Set<ServerId> withoutCopy) {
    // Do not record an urgent file as lost. Servers offer a file before its message is committed,
    // so an urgent file may not belong to any message yet.
    if (withoutCopy.containsAll(peers.others()) && !urgent.containsKey(file)) {
      lost.add(file);
    }
  }

  /// Cancels the fetches of files whose messages have been deleted.
  private void discardUnwanted() {
    Set<StoredFile> unwanted = new HashSet<>(fetches.keySet());
    unwanted.removeAll(urgent.keySet());
    if (!unwanted.isEmpty()) {
      missing.forEach(one -> unwanted.remove(one.file()));
      unwanted.forEach(file -> fetches.remove(file).draft.discard());
    }
  }

  /// The transfer of one file. Tries one source after another.
  private final class Fetch {
    private final StoredFile file;
    private final Deque<ServerId> sources = new ArrayDeque<>(peers.linked());

    /// The servers that were asked for the file and have no intact copy of it.
    private final Set<ServerId> withoutCopy = new HashSet<>();

    private FileDirectory.PartialFile draft = directory.createPartial();
    private int pieceBytes = PIECE_BYTES_MIN;
    private long fastestNanos = Long.MAX_VALUE;

    Fetch(StoredFile file, Optional<ServerId> preferred) throws IOException {
      this.file = file;
      preferred.filter(sources::remove).ifPresent(sources::addFirst);
    }

    /// Fetches the next piece. Returns false when the file is complete, or no source is left.
    boolean advance() throws IOException, InterruptedException {
      if (sources.isEmpty()) {
        return false;
      }
      long startNanos = System.nanoTime();
      Optional<byte[]> piece = peers.piece(sources.element(), file, draft.length(), pieceBytes);
      if (piece.isEmpty()) {
        return nextSource();
      }
      if (piece.get().length == 0) {
        withoutCopy.add(sources.element());
        return nextSource();
      }
      adaptPieceSize(System.nanoTime() - startNanos);
      draft.append(piece.get());
      if (draft.length() < file.size()) {
        return true;
      }
      if (draft.complete(file)) {
        onArrived(file);
        lastSource = Optional.of(sources.element());
        return false;
      }
      log.warn(
          "file {} from server {} has the wrong SHA-256; discarding this copy",
          file.id(),
          sources.element());
      draft.discard();
      draft = directory.createPartial();
      return nextSource();
    }

    private boolean nextSource() {
      sources.remove();
      pieceBytes = PIECE_BYTES_MIN;
      fastestNanos = Long.MAX_VALUE;
      return !sources.isEmpty();
    }

    private void adaptPieceSize(long tookNanos) {
      fastestNanos = Math.min(fastestNanos, tookNanos);
      boolean isQuick = tookNanos - fastestNanos <= PIECE_DELAY_NANOS_MAX;
      pieceBytes =
          Math.clamp(
              isQuick ? pieceBytes * 3L / 2 : pieceBytes * 2L / 3,
              PIECE_BYTES_MIN,
              ClientRequest.PIECE_BYTES_MAX);
    }
  }

  /// Discards the partially fetched files.
  @Override
  public void close() {
    fetches.values().forEach(fetch -> fetch.draft.discard());
    fetches.clear();
  }
}
