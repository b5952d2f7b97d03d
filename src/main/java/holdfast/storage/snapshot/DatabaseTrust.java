package holdfast.storage.snapshot;

import static holdfast.storage.sqlite.CorruptionMarker.UNCONFIRMED;
import static holdfast.storage.sqlite.CorruptionMarker.UNTRUSTED;

import holdfast.storage.rescue.SqliteRescuedWrites;
import holdfast.storage.sqlite.DataDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Tracks whether this server's database can be trusted. Two marks survive restarts, each as a
/// `CorruptionMarker`:
///
/// - *Unconfirmed:* the rows came from a snapshot, and have not yet been compared with those of
///   other servers. Any corruption in the sender's rows would have been copied, so this server is
///   excluded from checksum voting. The mark is removed once a majority, or all voters, have
///   confirmed the rows. The previous database is kept at least until then.
/// - *Corrupt:* the rows are unreadable, or a majority has different rows. The server is excluded
///   from checksum voting, transfers the primary role, and sends no snapshots. Its database is
///   replaced with a snapshot from another server.
///
/// If the servers' rows differ and no majority agrees, no database is marked or replaced until an
/// operator chooses the correct one. Servers that lag behind still get snapshots in the meantime.
///
/// Thread-safe.
public final class DatabaseTrust {
  /// The file name under which an outdated database is kept after a snapshot has replaced it. The
  /// file is deleted once the snapshot's rows are confirmed.
  static final String BEHIND = "behind.db";

  /// The file name under which the most recent corrupt database is kept after a snapshot has
  /// replaced it. The file is never deleted automatically, because its rows may still turn out to
  /// be correct.
  static final String REPLACED = "replaced.db";

  private static final Logger log = LoggerFactory.getLogger(DatabaseTrust.class);

  private final DataDirectory data;
  private final AtomicLong requested = new AtomicLong();
  private final AtomicLong confirmed = new AtomicLong();
  private volatile Optional<String> corruption;

  /// Reads the corruption markers in the data directory.
  public DatabaseTrust(DataDirectory data) throws IOException {
    this.data = data;
    Path marker = UNTRUSTED.file(data.main());
    corruption =
        Files.exists(marker)
            ? Optional.of(new String(Files.readAllBytes(marker), StandardCharsets.UTF_8))
            : Optional.empty();
  }

  // ---- corruption

  /// Returns why the database is marked as corrupt, or empty if it is not.
  public Optional<String> corruption() {
    return corruption;
  }

  /// Marks the rows as corrupt, until a snapshot replaces them or an operator accepts them. Only
  /// the first reason is kept. If the marker file cannot be written, the mark lasts until the
  /// process exits.
  public void markCorrupt(String reason) {
    if (corruption.isPresent()) {
      return;
    }
    corruption = Optional.of(reason);
    try {
      UNTRUSTED.create(data.main());
      Files.writeString(UNTRUSTED.file(data.main()), reason);
      data.sync();
    } catch (IOException e) {
      log.warn("cannot write {}: {}", UNTRUSTED.file(data.main()), e.getMessage());
    }
  }

  /// Removes the corruption mark, because the database was replaced or an operator has accepted it.
  public void clearCorruption() throws IOException {
    if (UNTRUSTED.delete(data.main())) {
      data.sync();
    }
    corruption = Optional.empty();
  }

  // ---- confirmation

  /// Returns whether the rows came from a snapshot and have not yet been confirmed by comparing
  /// them with other servers.
  public boolean isUnconfirmed() {
    return UNCONFIRMED.exists(data.main());
  }

  void markUnconfirmed() throws IOException {
    UNCONFIRMED.create(data.main());
    data.sync();
  }

  /// Asks the primary to compare the checksums of all rows across servers now. Returns a request
  /// number to pass to `isConfirmed`. Each call triggers another comparison, so call this once and
  /// then poll `isConfirmed`.
  public long requestComparison() {
    return requested.incrementAndGet();
  }

  /// Returns whether this server's rows were confirmed by a checksum comparison that began after
  /// the given `requestComparison` call. In a single-server cluster, this is never true. If the
  /// majority has different rows, this stays false and `corruption` returns the reason.
  public boolean isConfirmed(long request) {
    return confirmed.get() >= request && corruption.isEmpty();
  }

  /// Returns the request number that `requestComparison` returned last. Returns 0 if no comparison
  /// was requested, or if the rows have been confirmed since the last request.
  public long pendingRequest() {
    long last = requested.get();
    return last > confirmed.get() ? last : 0;
  }

  /// Records that a checksum comparison with other servers has confirmed the rows, and deletes the
  /// old databases that were kept until then. Deleting them may take seconds. If it fails, the next
  /// confirmation tries again.
  ///
  /// @param request the value of `pendingRequest` when that comparison began
  public void confirm(long request) {
    confirmed.accumulateAndGet(request, Math::max);
    if (!isUnconfirmed()) {
      return;
    }
    try {
      DataDirectory.delete(data.file(BEHIND));
      // Keep the quarantined databases if this server has ever left a timeline. They may contain
      // messages that were sent during the network partition and exist on no other server.
      if (!Files.exists(data.file(SqliteRescuedWrites.FILE))) {
        new SnapshotFiles(data).deleteAll(DataDirectory.QUARANTINE_PREFIX);
      }
      UNCONFIRMED.delete(data.main());
    } catch (IOException e) {
      log.warn("cannot delete the old databases in {}: {}", data.directory(), e.getMessage());
    }
  }
}
