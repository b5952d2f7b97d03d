package holdfast.storage.snapshot;

import holdfast.storage.sqlite.DataDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Tracks whether this server's database can be trusted. Two marks are stored in files, and survive
/// restarts:
///
/// - *Unconfirmed:* the rows came from a snapshot, and no comparison has confirmed them yet. They
///   would repeat any corruption of the sender, so the server is excluded from checksum voting. A
///   majority, or all voters, must confirm the rows; the previous database is kept at least until
///   then.
/// - *Corrupt:* the rows are unreadable, or a majority has different rows. The server is excluded
///   from checksum voting, transfers the primary role, sends no snapshots, and receives one.
///
/// If servers differ and there is no majority, no database is marked or replaced until an operator
/// chooses one. Servers that lag behind still get snapshots.
///
/// Thread-safe.
public final class DatabaseTrust {
  /// The database that a snapshot replaced because it was outdated. It is deleted once the snapshot
  /// is confirmed.
  static final String BEHIND = "behind.db";

  /// The last database that a snapshot replaced because it was corrupt. It may still turn out to be
  /// the correct one, so only an operator deletes it.
  static final String REPLACED = "replaced.db";

  private static final String UNCONFIRMED = "snapshot.unverified";

  /// The marker of a corrupt database, which contains the reason. Its name ensures that it moves
  /// with the database when an operator moves `holdfast.db*`.
  private static final String CORRUPT = DataDirectory.MAIN + "-untrusted";

  private static final Logger log = LoggerFactory.getLogger(DatabaseTrust.class);

  private final DataDirectory data;
  private final AtomicLong requested = new AtomicLong();
  private final AtomicLong confirmed = new AtomicLong();
  private volatile Optional<String> corruption;

  /// Reads the marks of a directory.
  public DatabaseTrust(DataDirectory data) throws IOException {
    this.data = data;
    Path marker = data.file(CORRUPT);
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
      DataDirectory.create(data.file(CORRUPT));
      Files.writeString(data.file(CORRUPT), reason);
      data.sync();
    } catch (IOException e) {
      log.warn("cannot write {}: {}", data.file(CORRUPT), e.getMessage());
    }
  }

  /// Removes the corruption mark, because the database was replaced or an operator has accepted it.
  public void clearCorruption() throws IOException {
    if (Files.deleteIfExists(data.file(CORRUPT))) {
      data.sync();
    }
    corruption = Optional.empty();
  }

  // ---- confirmation

  /// Returns whether the rows came from a snapshot that no comparison has confirmed.
  public boolean isUnconfirmed() {
    return Files.exists(data.file(UNCONFIRMED));
  }

  void markUnconfirmed() throws IOException {
    DataDirectory.create(data.file(UNCONFIRMED));
    data.sync();
  }

  /// Asks the primary to compare all rows now, and returns a request number for `isConfirmed`. Each
  /// call triggers a comparison, so call it once and then poll.
  public long requestComparison() {
    return requested.incrementAndGet();
  }

  /// Returns whether a comparison that began after the request has confirmed this server's rows.
  /// That never happens on a single server. If the majority has different rows, `corruption`
  /// reports it instead.
  public boolean isConfirmed(long request) {
    return confirmed.get() >= request && corruption.isEmpty();
  }

  /// Returns the number of the last request if it is not confirmed yet, and otherwise 0.
  public long pendingRequest() {
    long last = requested.get();
    return last > confirmed.get() ? last : 0;
  }

  /// Records that a comparison has confirmed the rows, and deletes the databases that were kept
  /// until then. That may take seconds. If it fails, the next confirmation tries again.
  ///
  /// @param request the value of `pendingRequest` when that comparison began
  public void confirm(long request) {
    confirmed.accumulateAndGet(request, Math::max);
    if (!isUnconfirmed()) {
      return;
    }
    try {
      DataDirectory.delete(data.file(BEHIND));
      // After a split, a corrupt database may contain messages that no other server has.
      if (!Files.exists(data.file(SqliteRescuedWrites.FILE))) {
        new SnapshotFiles(data).deleteAll(DataDirectory.QUARANTINE_PREFIX);
      }
      Files.delete(data.file(UNCONFIRMED));
    } catch (IOException e) {
      log.warn("cannot delete the old databases in {}: {}", data.directory(), e.getMessage());
    }
  }
}
