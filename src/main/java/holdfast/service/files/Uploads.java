package holdfast.service.files;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.Account;
import holdfast.chat.model.StoredFile;
import holdfast.node.status.ClusterViews;
import holdfast.storage.FileDirectory;
import holdfast.storage.Reads;
import holdfast.storage.chat.FileRows;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/// Tracks the uploads in progress on this server, and enforces the quotas. The account's quota is
/// charged the full announced size of an upload. The cluster-wide `files.limit` is charged only the
/// bytes that have arrived. Servers check the quotas independently, so concurrent uploads can
/// exceed them slightly. Thread-safe.
final class Uploads {
  private static final long ACCOUNT_DAY_BYTES_MAX = 20 * StoredFile.BYTES_MAX;

  /// The divisor for an account's quota. An account's total storage is limited to `files.limit /
  /// ACCOUNT_SHARE` or the remaining free space, whichever is smaller. The quota therefore shrinks
  /// as free space runs out, and the accounts that store the most are the first to be rejected.
  private static final int ACCOUNT_SHARE = 10;

  /// Maximum number of concurrent uploads per account. A further upload cancels the account's
  /// longest-idle upload.
  private static final int ACCOUNT_UPLOADS_MAX = 4;

  /// Maximum number of unsent files per account. Only uploads in progress and files uploaded within
  /// the last day are counted.
  private static final int ACCOUNT_UNSENT_MAX = 200;

  /// The total number of uploads and unsent files at which this server counts as crowded. On a
  /// crowded server, each uninvited account is limited to `CROWDED_UNSENT_MAX` uploads and unsent
  /// files.
  private static final int UNINVITED_PENDING_MAX = 10_000;

  /// Maximum number of uploads and unsent files per uninvited account while this server is crowded.
  /// It is enough for the files of one message and their previews.
  private static final int CROWDED_UNSENT_MAX = 20;

  private static final long IDLE_NANOS_MAX = TimeUnit.MINUTES.toNanos(10);

  private final FileService.Settings settings;
  private final FileDirectory directory;
  private final Reads reads;
  private final ClusterViews views;
  private final FileKeeper keeper;
  private final Map<Key, Upload> uploads = new ConcurrentHashMap<>();

  /// Makes checking the quotas and registering a new upload atomic.
  private final ReentrantLock admission = new ReentrantLock();

  private record Key(long account, String id) {}

  /// An upload in progress. The draft is guarded by `this`, because an account can send pieces of
  /// one file on several connections.
  private static final class Upload {
    final Account account;
    final long size;
    final FileDirectory.PartialFile draft;
    volatile long activeNanos = System.nanoTime();
    volatile long arrivedBytes;

    Upload(Account account, long size, FileDirectory.PartialFile draft) {
      this.account = account;
      this.size = size;
      this.draft = draft;
    }
  }

  /// The progress of an upload.
  ///
  /// @param held the number of bytes that this server has
  /// @param complete the file, once all of it is on this server's disk
  record Progress(long held, Optional<StoredFile> complete) {}

  Uploads(FileService.Settings settings, Reads reads, ClusterViews views, FileKeeper keeper) {
    this.settings = settings;
    this.directory = FileDirectory.in(settings.dataDirectory());
    this.reads = reads;
    this.views = views;
    this.keeper = keeper;
  }

  /// Appends `piece` to an upload if the piece's offset `at` equals the number of bytes received so
  /// far. Otherwise ignores the piece, which makes retries idempotent.
  Progress append(long account, String id, long size, long at, byte[] piece, boolean isImported)
      throws RequestRejectedException, IOException {
    Key key = new Key(account, id);
    Upload upload = uploads.get(key);
    if (upload == null) {
      Optional<StoredFile> stored = directory.find(id, account);
      if (stored.isPresent()) {
        requireSize(stored.get().size(), size);
        return new Progress(size, stored);
      }
      if (reads.run(view -> view.files().isSent(id))) {
        // A message with this file has already been sent, so report the upload as complete without
        // storing anything. The bytes are not needed: a retry of that SEND is recognized as a
        // duplicate, and any other SEND with this file is rejected.
        return new Progress(size, Optional.empty());
      }
      upload = begin(key, size, isImported);
    }
    requireSize(upload.size, size);
    try {
      if (piece.length > 0) {
        checkSpace(upload.account, piece.length);
      }
      return append(key, upload, at, piece);
    } catch (IOException | RequestRejectedException e) {
      end(key);
      throw e;
    }
  }

  private Progress append(Key key, Upload upload, long at, byte[] piece) throws IOException {
    synchronized (upload) {
      FileDirectory.PartialFile draft = upload.draft;
      upload.activeNanos = System.nanoTime();
      if (!upload.equals(uploads.get(key))) {
        // The upload was completed or cancelled in the meantime. Report no progress: the client's
        // next UPLOAD either finds the complete file or starts over.
        return new Progress(0, Optional.empty());
      }
      if (at == draft.length()) {
        draft.append(piece);
        upload.arrivedBytes = draft.length();
      }
      if (draft.length() < upload.size) {
        return new Progress(draft.length(), Optional.empty());
      }
      StoredFile file = new StoredFile(key.id(), key.account(), upload.size, draft.sha256Hex());
      draft.complete(file);
      keeper.onArrived(file);
      keeper.lease(file);
      uploads.remove(key);
      return new Progress(upload.size, Optional.of(file));
    }
  }

  private static void requireSize(long known, long size) throws RequestRejectedException {
    if (known != size) {
      throw new RequestRejectedException(
          ErrorCode.BAD_REQUEST,
          "this `file` id is already in use for an upload with a different `size`, %d bytes; choose a new id"
              .formatted(known));
    }
  }

  private Upload begin(Key key, long size, boolean isImported)
      throws RequestRejectedException, IOException {
    Account account = reads.account(key.account()).orElseThrow();
    if (!isImported && (account.isGuest() || account.isDeleted())) {
      throw new RequestRejectedException(
          ErrorCode.FORBIDDEN, "guests cannot send files; sign up first");
    }
    long dayAgo = views.time() - TimeUnit.DAYS.toMillis(1);
    FileRows.Usage usage = reads.run(view -> view.files().usage(account.id(), dayAgo));
    List<StoredFile> unsent = unsentOf(account.id());
    admission.lock();
    try {
      Upload upload = uploads.get(key);
      if (upload == null) {
        endIdle(account.id());
        checkSpace(account, StoredFile.charge(size));
        if (!isImported) {
          checkQuotas(account, usage, unsent, StoredFile.charge(size));
        }
        upload = new Upload(account, size, directory.createPartial());
        uploads.put(key, upload);
      }
      return upload;
    } finally {
      admission.unlock();
    }
  }

  /// Returns the files that the account has uploaded but not sent. Checks the keeper's list against
  /// the database, because the keeper notices a SEND up to a second late.
  private List<StoredFile> unsentOf(long account) {
    List<StoredFile> own =
        keeper.unsent().stream()
            .filter(file -> file.account() == account && directory.has(file))
            .toList();
    return reads.run(view -> own.stream().filter(file -> !view.files().isSent(file.id())).toList());
  }

  private void endIdle(long account) {
    long now = System.nanoTime();
    List<Map.Entry<Key, Long>> own = new ArrayList<>();
    uploads.forEach((key, upload) -> {
      long idleNanos = now - upload.activeNanos;
      if (idleNanos > IDLE_NANOS_MAX) {
        end(key);
      } else if (key.account() == account) {
        own.add(Map.entry(key, idleNanos));
      }
    });
    if (own.size() >= ACCOUNT_UPLOADS_MAX) {
      end(own.stream().max(Comparator.comparing(Map.Entry::getValue)).orElseThrow().getKey());
    }
  }

  private void end(Key key) {
    Upload upload = uploads.remove(key);
    if (upload != null) {
      synchronized (upload) {
        upload.draft.discard();
      }
    }
  }

  /// The size and number of files that are uploaded, or being uploaded, but not yet sent.
  private static final class Pending {
    long bytes;
    int files;

    void add(long size) {
      bytes += StoredFile.charge(size);
      files++;
    }
  }

  private void checkQuotas(
      Account account, FileRows.Usage usage, List<StoredFile> unsent, long bytes)
      throws RequestRejectedException {
    Pending own = new Pending();
    uploads.forEach((key, upload) -> {
      if (key.account() == account.id()) {
        own.add(upload.size);
      }
    });
    // An unsent file can outlive the retention period for two reasons: its lease was renewed, or a
    // SEND that refers to it may still be replayed from another timeline. Files older than the
    // retention period count against the account's quota, but not against its daily limit.
    Instant recent = settings.clock().instant().minus(settings.unsentRetention());
    Pending older = new Pending();
    unsent.forEach(
        file -> (directory.lastModified(file).isAfter(recent) ? own : older).add(file.size()));
    long share = Math.min(settings.limitBytes() / ACCOUNT_SHARE, freeBytes(account));
    rejectIf(
        usage.stored() + older.bytes + own.bytes + bytes > share,
        "your files would exceed your share of the storage space, currently %d MiB; delete some of your messages with files"
            .formatted(share >> 20));
    rejectIf(
        account.uninvited()
            && own.files >= CROWDED_UNSENT_MAX
            && uploads.size() + keeper.unsent().size() >= UNINVITED_PENDING_MAX,
        "this server has too many unsent uploads; send the files that you have already uploaded first");
    rejectIf(
        own.files >= ACCOUNT_UNSENT_MAX,
        "you have too many unsent uploads; send some of them first, or try again tomorrow");
    rejectIf(
        usage.recent() + own.bytes + bytes > ACCOUNT_DAY_BYTES_MAX,
        "you have reached the limit for uploads in one day; try again tomorrow");
  }

  /// Throws unless there is room for `bytes` more bytes, both within `files.limit` and on the
  /// servers' disks.
  private void checkSpace(Account account, long bytes) throws RequestRejectedException {
    rejectIf(settings.limitBytes() == 0, "file uploads are disabled on this server");
    rejectIf(
        !keeper.hasSpaceOnQuorum(bytes),
        "the servers have no disk space for more files; ask an administrator");
    rejectIf(
        bytes > freeBytes(account),
        account.uninvited()
            ? "the space for files is nearly full, and the remaining space is reserved for invited accounts; ask an administrator"
            : "the space for files is full; ask an administrator");
    if (!keeper.hasSpace(bytes)) {
      throw new RequestRejectedException(
          ErrorCode.DISK_FULL, "this server has no disk space for files; upload to another server");
    }
  }

  /// Returns how many bytes of `files.limit` are still available to this account. Uninvited
  /// accounts may not use the last fifth of the limit. Otherwise, one person could fill all the
  /// space by creating many such accounts.
  private long freeBytes(Account account) {
    return (account.uninvited() ? settings.nearlyFullBytes() : settings.limitBytes())
        - keeper.sentBytes()
        - keeper.unsent().stream().mapToLong(file -> StoredFile.charge(file.size())).sum()
        - uploads.values().stream().mapToLong(upload -> upload.arrivedBytes).sum();
  }

  private static void rejectIf(boolean isExceeded, String message) throws RequestRejectedException {
    if (isExceeded) {
      throw new RequestRejectedException(ErrorCode.LIMIT, message);
    }
  }
}
