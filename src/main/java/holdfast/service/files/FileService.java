package holdfast.service.files;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.Attachment;
import holdfast.chat.model.StoredFile;
import holdfast.node.ReadConsistency;
import holdfast.node.host.WorkerThread;
import holdfast.node.host.Workers;
import holdfast.node.status.ClusterView;
import holdfast.node.status.ClusterViews;
import holdfast.node.status.Condition;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.replication.member.MemberRules;
import holdfast.session.limits.WorkerPool;
import holdfast.storage.FileDirectory;
import holdfast.storage.Reads;
import holdfast.util.FileOwner;
import holdfast.wire.peer.PeerFrame;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Manages the files of one server: accepts uploads, replicates them to a majority before their
/// message is proposed, and serves the other servers. Thread-safe. Most methods block the calling
/// virtual thread while a pool does the I/O, and throw BUSY if that pool is full or times out.
public final class FileService {
  private static final Logger log = LoggerFactory.getLogger(FileService.class);

  /// Maximum total number of pixels in the images of one message. A browser needs 100 MB of memory
  /// to decode that many. Images beyond the limit are attached as plain files.
  private static final long MESSAGE_PIXELS_MAX = 25_000_000;

  /// Matches runs of spaces and invisible characters, which can push a file's extension out of
  /// view.
  private static final Pattern PADDING =
      Pattern.compile("[\\p{Z}\\p{Cf}\\u115f\\u1160\\u2800\\u3164\\uffa0]{2,}");

  /// How long UPLOAD waits for a majority of the voters to store a complete file. After that time,
  /// it responds with the number of copies made so far.
  private static final Duration UPLOAD_WAIT = Duration.ofSeconds(1);

  /// How long SEND waits for a majority of the voters to have its files. Later writes on the same
  /// connection wait too.
  private static final Duration SEND_WAIT = Duration.ofSeconds(2);

  /// How long a download waits for this server to fetch the file.
  private static final Duration FETCH_WAIT = Duration.ofSeconds(10);

  /// How long the removal of a member waits for the other servers to fetch the newest files.
  private static final Duration REMOVAL_WAIT = Duration.ofSeconds(3);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

  /// Number of threads in each I/O-bound pool.
  private static final int DISK_THREADS = 4;

  /// Maximum number of queued tasks in each pool that serves clients. It exceeds the maximum number
  /// of downloads, so that no download is rejected after it has started.
  private static final int CLIENT_TASKS_MAX = 512;

  /// Maximum number of queued requests from other servers. Further requests are dropped, and their
  /// senders retry.
  private static final int PEER_TASKS_MAX = 64;

  /// Timeouts for file writes and file reads. A read gets more time, because it may have to hash
  /// the whole file first.
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(10);

  private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

  /// The owner name for the `WorkerPool` tasks of backups and imports. A pool queues its tasks by
  /// owner.
  private static final String OPERATOR = "operator";

  private static final int NEARLY_FULL_PERCENT = 80;

  private final Settings settings;
  private final FileDirectory directory;
  private final Reads reads;
  private final ReadConsistency consistency;
  private final ClusterViews views;
  private final FilePeers peers;
  private final FileKeeper keeper;
  private final Uploads uploads;

  // Separate pools, so that uploads, downloads and replication do not wait for each other.
  private final WorkerPool writers =
      new WorkerPool("file-write", DISK_THREADS, CLIENT_TASKS_MAX, WRITE_TIMEOUT);
  private final WorkerPool readers =
      new WorkerPool("file-read", DISK_THREADS, CLIENT_TASKS_MAX, READ_TIMEOUT);
  private final WorkerPool copiers =
      new WorkerPool("file-copy", DISK_THREADS, PEER_TASKS_MAX, READ_TIMEOUT);

  /// Verifies large files before they are downloaded. It has a single thread, so that hashing
  /// cannot occupy more than one CPU.
  private final WorkerPool hasher = new WorkerPool("file-hash", 1, CLIENT_TASKS_MAX, READ_TIMEOUT);

  private volatile Optional<Workers.Worker> worker = Optional.empty();

  /// The settings of a server's files.
  ///
  /// @param limitBytes the setting `files.limit`; 0 disables uploads
  /// @param unsentRetention how long a file is kept if no message refers to it
  /// @param survivor whether `survivor.takeover` is on
  /// @param hasBackupsOnDisk whether the daily backups are on the disk of the data directory
  public record Settings(
      ServerId self,
      Path dataDirectory,
      long limitBytes,
      Duration unsentRetention,
      InstantSource clock,
      boolean survivor,
      boolean hasBackupsOnDisk) {
    boolean isNearlyFull(long bytes) {
      return limitBytes > 0 && bytes >= nearlyFullBytes();
    }

    long nearlyFullBytes() {
      return limitBytes * NEARLY_FULL_PERCENT / 100;
    }
  }

  /// The links to the other servers.
  public interface Links {
    /// Returns true if there is a link to `peer`.
    boolean isLinked(ServerId peer);

    /// Sends a frame immediately if there is a link to `peer`. Never blocks.
    void sendNow(ServerId peer, PeerFrame.FileFrame frame);
  }

  /// The number of voters that have confirmed a durable copy, and the number required.
  record Copies(int held, int needed) {
    boolean isMajority() {
      return held >= needed;
    }
  }

  /// The pending response to an UPLOAD whose piece has been stored.
  public interface Receipt {
    /// Returns the response. If the file is complete, first waits up to a second for a majority of
    /// the voters to store it.
    OkPayload.Uploaded await() throws InterruptedException;
  }

  public FileService(
      Settings settings,
      Reads reads,
      ReadConsistency consistency,
      ClusterViews views,
      Links links) {
    this.settings = settings;
    this.directory = FileDirectory.in(settings.dataDirectory());
    this.reads = reads;
    this.consistency = consistency;
    this.views = views;
    this.peers = new FilePeers(settings.self(), views, links);
    this.keeper = new FileKeeper(settings, reads, consistency, views, peers);
    this.uploads = new Uploads(settings, reads, views, keeper);
  }

  /// Hashes this server's copy of `file` on the calling thread, even if it has been verified. A
  /// corrupt copy is fetched again.
  public void verifyAgain(StoredFile file) throws IOException {
    var _ = keeper.hash(file);
  }

  /// Starts the keeper's thread. Call it before clients can connect.
  public void start() throws IOException {
    directory.deletePartialFiles();
    if (!directory.shards().isEmpty()) {
      views.files().onFileSeen();
    }
    worker = Optional.of(WorkerThread.start("files", keeper));
  }

  public void close() {
    worker.ifPresent(running -> running.close(CLOSE_TIMEOUT));
  }

  /// Returns the warnings for STATUS. Does not block.
  public List<Condition> warnings() {
    return keeper.warnings();
  }

  // ---- clients

  /// Stores the piece of a file that an UPLOAD request carries.
  public Receipt upload(long account, ClientRequest.Upload request)
      throws RequestRejectedException, InterruptedException {
    return upload(account, request, false);
  }

  /// Stores a piece of an imported file. Only `files.limit` and the free disk space apply, not the
  /// account's quotas.
  public Receipt uploadImported(long account, ClientRequest.Upload request)
      throws RequestRejectedException, InterruptedException {
    return upload(account, request, true);
  }

  /// Returns the number of bytes that can still be stored before `files.limit` is reached.
  public long bytesBelowLimit() {
    return Math.max(0, settings.limitBytes() - keeper.sentBytes());
  }

  /// Returns the free disk space, minus the reserve for the log and a snapshot.
  public long bytesOnDisk() throws RequestRejectedException, InterruptedException {
    return Math.max(0, readers.call(OPERATOR, keeper::freeBytes));
  }

  private Receipt upload(long account, ClientRequest.Upload request, boolean isImported)
      throws RequestRejectedException, InterruptedException {
    Uploads.Progress progress;
    try {
      progress =
          writers.call(
              owner(account),
              () ->
                  uploads.append(
                      account,
                      request.file(),
                      request.size(),
                      request.at(),
                      request.piece(),
                      isImported));
    } catch (IOException e) {
      throw diskFailure(e);
    }
    return () -> {
      int quorum = views.current().membership().quorum();
      boolean isSent = progress.held() == request.size();
      Copies copies =
          progress.complete().isPresent()
              ? peers.replicate(progress.complete().get(), deadline(UPLOAD_WAIT))
              : new Copies(isSent ? quorum : 0, quorum);
      return new OkPayload.Uploaded(
          progress.held(), ClientRequest.PIECE_BYTES_MAX, copies.held(), copies.needed());
    };
  }

  /// Returns the attachments for the files of a SEND by `account`. First waits until a majority of
  /// the voters has the files on disk. Those voters keep the files long enough for the message to
  /// be committed.
  public List<Attachment> attach(long account, List<ClientRequest.SentFile> files)
      throws RequestRejectedException, InterruptedException {
    List<Attachment> attachments;
    try {
      attachments = attachments(account, files);
    } catch (IOException e) {
      throw diskFailure(e);
    }
    List<StoredFile> all = Attachment.stored(attachments);
    long deadline = deadline(SEND_WAIT);
    for (StoredFile file : all) {
      // Offer all files before waiting for any, so that they share one round trip.
      peers.replicate(file, System.nanoTime());
    }
    for (StoredFile file : all) {
      Copies copies = peers.replicate(file, deadline);
      if (!copies.isMajority()) {
        throw new RequestRejectedException(
            ErrorCode.BUSY,
            "file %s has reached only %d of the %d servers needed; retry the request"
                .formatted(file.id(), copies.held(), copies.needed()));
      }
    }
    return attachments;
  }

  private List<Attachment> attachments(long account, List<ClientRequest.SentFile> files)
      throws RequestRejectedException, IOException, InterruptedException {
    List<Attachment> attachments = new ArrayList<>();
    String owner = owner(account);
    long pixelsLeft = MESSAGE_PIXELS_MAX;
    for (ClientRequest.SentFile file : files) {
      // Submit each step as its own task. A single task for all files could exceed the pool's
      // timeout if there are many.
      StoredFile content = writers.call(owner, () -> uploaded(account, file.file()));
      MediaType type = writers.call(owner, () -> detectType(content));
      MediaType displayed = type;
      Optional<StoredFile> preview = Optional.empty();
      if (file.preview().isPresent()) {
        StoredFile small = writers.call(owner, () -> uploaded(account, file.preview().get()));
        preview = Optional.of(small);
        displayed = writers.call(owner, () -> detectType(small));
        if (!type.isImage() || !displayed.isImage()) {
          throw new RequestRejectedException(
              ErrorCode.BAD_REQUEST,
              "if a file has a `preview`, both the file and the preview must be images of at most %d megapixels"
                  .formatted(MediaType.PIXELS_MAX / 1_000_000));
        }
      }
      String name = PADDING.matcher(file.name()).replaceAll(" ");
      if (displayed.pixels() <= pixelsLeft) {
        pixelsLeft -= displayed.pixels();
        attachments.add(
            new Attachment(content, name, type.name(), preview, file.width(), file.height()));
      } else {
        attachments.add(new Attachment(content, name, MediaType.OTHER.name(), preview, 0, 0));
      }
    }
    return attachments;
  }

  private StoredFile uploaded(long account, String id)
      throws RequestRejectedException, IOException {
    if (reads.run(view -> view.files().isSent(id))) {
      throw new RequestRejectedException(ErrorCode.BAD_REQUEST, Attachment.SENT_ALREADY);
    }
    Optional<StoredFile> file = directory.find(id, account);
    if (file.isEmpty() || !keeper.lease(file.get())) {
      throw new RequestRejectedException(
          ErrorCode.FILE_MISSING,
          "you have not completely uploaded file %s to this server; UPLOAD the file to this server first"
              .formatted(id));
    }
    return file.get();
  }

  private MediaType detectType(StoredFile file) throws IOException {
    try (InputStream in = directory.open(file)) {
      return MediaType.of(in);
    }
  }

  /// Returns the media type of a local file. It is detected from the file's first bytes, and never
  /// taken from the sender.
  public MediaType typeOf(long account, StoredFile file)
      throws IOException, RequestRejectedException, InterruptedException {
    return readers.call(owner(account), () -> detectType(file));
  }

  /// Prepares a download by `account`: waits until this server has a verified copy of the file. If
  /// the local copy is missing or corrupt, fetches the file from another server. Returns false if
  /// that takes too long.
  public boolean awaitVerified(long account, StoredFile file)
      throws IOException, RequestRejectedException, InterruptedException {
    String owner = owner(account);
    WorkerPool pool = readers.call(owner, () -> keeper.isSlowToVerify(file)) ? hasher : readers;
    if (pool.call(owner, () -> keeper.verify(file))) {
      return true;
    }
    long deadline = deadline(FETCH_WAIT);
    while (!readers.call(owner, () -> directory.has(file))) {
      if (System.nanoTime() - deadline >= 0) {
        return false;
      }
      prioritize(file, Optional.empty());
      Thread.sleep(POLL_INTERVAL);
    }
    return true;
  }

  /// Reads up to `length` bytes from the offset `at`, for a download by `account`.
  public byte[] read(long account, StoredFile file, long at, int length)
      throws IOException, RequestRejectedException, InterruptedException {
    return readers.call(owner(account), () -> directory.read(file, at, length));
  }

  private static String owner(long account) {
    return Long.toString(account);
  }

  private void prioritize(StoredFile file, Optional<ServerId> offeredBy) {
    keeper.prioritize(file, offeredBy);
    worker.ifPresent(Workers.Worker::wake);
  }

  private RequestRejectedException diskFailure(IOException e) {
    log.warn("cannot store a file in {}: {}", directory.root(), FileOwner.describe(e));
    return new RequestRejectedException(
        ErrorCode.INTERNAL, "the file cannot be stored; see the server log");
  }

  private static long deadline(Duration timeout) {
    return System.nanoTime() + timeout.toNanos();
  }

  // ---- operators

  /// Returns the setting `files.limit`.
  public long limitBytes() {
    return settings.limitBytes();
  }

  /// Reads a piece for a backup. Returns an empty array if the copy is missing or corrupt.
  public byte[] piece(StoredFile file, long at, int length)
      throws RequestRejectedException, InterruptedException {
    return copiers.call(OPERATOR, () -> readPiece(file, at, length));
  }

  private byte[] readPiece(StoredFile file, long at, int length) {
    try {
      boolean isThere = at == 0 ? keeper.verify(file) : directory.has(file);
      return isThere
          ? directory.read(file, at, Math.min(length, ClientRequest.PIECE_BYTES_MAX))
          : new byte[0];
    } catch (IOException e) {
      log.warn("cannot read {}: {}", directory.path(file), FileOwner.describe(e));
      return new byte[0];
    }
  }

  /// Rejects the removal of the member `leaving` unless a majority of the other voters has every
  /// file.
  public void checkRemoval(ServerId leaving) throws RequestRejectedException, InterruptedException {
    Membership before = views.current().membership();
    Membership after = before.without(leaving);
    if (before.member(leaving).isEmpty() || after.voters().isEmpty() || !hasFiles()) {
      return;
    }
    long asOf = reads.appliedId();
    long deadline = deadline(REMOVAL_WAIT);
    while (true) {
      Map<ServerId, PeerFrame.FileReport> reports = new TreeMap<>();
      for (ServerId voter : after.voters()) {
        reportOf(voter).ifPresent(report -> reports.put(voter, report));
      }
      List<String> gaps =
          after.voters().stream()
              .flatMap(
                  voter -> gapOf(voter, Optional.ofNullable(reports.get(voter)), asOf).stream())
              .toList();
      if (after.voters().size() - gaps.size() >= after.quorum()) {
        return;
      }
      if (System.nanoTime() - deadline >= 0) {
        reportOf(leaving).ifPresent(report -> reports.put(leaving, report));
        throw new RequestRejectedException(
            ErrorCode.BAD_REQUEST,
            missingQuorum(before, leaving, reports)
                .orElse(
                    "server %s may have the last copy of a file: %s. Run the command again when `status` shows no missing files, or accept the loss with --lose-files"
                        .formatted(leaving, String.join(", ", gaps))));
      }
      TimeUnit.NANOSECONDS.sleep(POLL_INTERVAL.toNanos());
    }
  }

  /// Returns why `leaving` could not be removed even if no file were missing. The primary is not
  /// asked, because it would remove the server unchecked if a voter returned meanwhile.
  ///
  /// @param reports those of the servers that respond
  private Optional<String> missingQuorum(
      Membership members, ServerId leaving, Map<ServerId, PeerFrame.FileReport> reports) {
    ClusterView view = views.current();
    if (view.primary().isEmpty()) {
      return Optional.of(
          "server %s cannot be removed while there is no primary; see `status`".formatted(leaving));
    }
    Predicate<ServerId> inSync =
        id ->
            reports.containsKey(id)
                && view.servers().stream()
                    .anyMatch(row -> row.member().id().equals(id) && row.isInSync());
    MemberRules rules =
        new MemberRules(
            settings.self(), members, reports::containsKey, inSync, inSync, settings.survivor());
    return rules.nextStep(new MemberChange.Remove(leaving))
            instanceof MemberRules.ChangeStep.Rejected(String reason)
        ? Optional.of(reason)
        : Optional.empty();
  }

  private Optional<PeerFrame.FileReport> reportOf(ServerId server) throws InterruptedException {
    return server.equals(settings.self()) ? Optional.of(keeper.report()) : peers.report(server);
  }

  /// Returns true if any message has a file. If there is a primary, confirms a read index first.
  /// Without a primary, the result may be stale. That is harmless, because the caller is about to
  /// remove a member, and the removal will then fail anyway with an error about the missing
  /// primary.
  private boolean hasFiles() throws InterruptedException {
    if (views.current().primary().isPresent()) {
      try {
        consistency.confirm(ReadConsistency.CATCH_UP_TIMEOUT);
      } catch (RequestRejectedException e) {
        log.debug(
            "cannot confirm a read index before removing a member; using the local database: {}",
            e.getMessage());
      }
    }
    return !reads.run(view -> view.files().prefixes()).isEmpty();
  }

  /// Checks whether `server` has the files of all commands whose id is at most `asOf`. Returns
  /// empty if it has them all. Otherwise, returns a description of the problem for an error
  /// message.
  private static Optional<String> gapOf(
      ServerId server, Optional<PeerFrame.FileReport> report, long asOf) {
    if (report.isEmpty()) {
      return Optional.of("server %s does not respond".formatted(server));
    }
    long missing = report.get().lacking();
    if (missing > 0) {
      return Optional.of(
          "server %s is missing %d file%s".formatted(server, missing, missing == 1 ? "" : "s"));
    }
    return Optional.of("server %s has not caught up".formatted(server))
        .filter(_ -> report.get().asOf() < asOf);
  }

  // ---- other servers

  /// Handles a frame on the replica thread. Disk I/O is handed to a pool.
  public void onFrame(ServerId from, PeerFrame.FileFrame frame) {
    switch (frame) {
      case PeerFrame.FileOffer(StoredFile file) -> serve(from, () -> onOffer(from, file));
      case PeerFrame.FileHeld(StoredFile file) -> peers.onHeld(from, file);
      case PeerFrame.FileAsk(StoredFile file, long at, int length) ->
          serve(
              from,
              () ->
                  peers.send(from, new PeerFrame.FilePiece(file, at, readPiece(file, at, length))));
      case PeerFrame.FilePiece piece -> peers.onPiece(from, piece);
      case PeerFrame.FileQuery _ -> serve(from, () -> peers.send(from, keeper.report()));
      case PeerFrame.FileReport report -> peers.onReport(from, report);
    }
  }

  private void serve(ServerId from, Runnable work) {
    if (worker.isPresent()) {
      copiers.post(from.toString(), work);
    }
  }

  private void onOffer(ServerId from, StoredFile file) {
    try {
      if (keeper.lease(file)) {
        peers.send(from, new PeerFrame.FileHeld(file));
      } else {
        prioritize(file, Optional.of(from));
      }
    } catch (IOException e) {
      log.warn(
          "cannot fsync {}, so this server does not acknowledge its copy of the file: {}",
          directory.path(file),
          FileOwner.describe(e));
    }
  }
}
