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

/// What a server knows about the quality of its own database. Two marks survive restarts:
///
/// - *Unconfirmed:* the rows came from a snapshot, and no comparison has confirmed them yet. They
///   would repeat the sender's damage, so they count towards no majority.
/// - *Damaged:* the rows are known to be wrong or unreadable. The server takes no part in
///   comparisons, sends no snapshot, and gets one.
///
/// Thread-safe.
public final class DatabaseTrust {
  /// The database that a snapshot replaced because it was behind. Deleted once the snapshot is
  /// confirmed.
  static final String BEHIND = "behind.db";

  /// The last database that a snapshot replaced because it was damaged. It may yet prove to be the
  /// right one, so only an operator deletes it.
  static final String REPLACED = "replaced.db";

  private static final String UNCONFIRMED = "snapshot.unverified";

  /// Holds the reason. The name makes it go with the database when an operator moves
  /// `holdfast.db*`.
  private static final String DAMAGED = DataDirectory.MAIN + "-untrusted";

  private static final Logger log = LoggerFactory.getLogger(DatabaseTrust.class);

  private final DataDirectory data;
  private final AtomicLong requested = new AtomicLong();
  private final AtomicLong confirmed = new AtomicLong();
  private volatile Optional<String> damage;

  /// Reads the marks of a directory.
  public DatabaseTrust(DataDirectory data) throws IOException {
    this.data = data;
    Path mark = data.file(DAMAGED);
    damage =
        Files.exists(mark)
            ? Optional.of(new String(Files.readAllBytes(mark), StandardCharsets.UTF_8))
            : Optional.empty();
  }

  // ---- damage

  /// Why the database is known to be damaged, if it is.
  public Optional<String> damage() {
    return damage;
  }

  /// Marks the rows as damaged, until a snapshot replaces them or an operator accepts them. The
  /// first reason stays. If the mark cannot be written, it lasts until the process ends.
  public void markDamaged(String reason) {
    if (damage.isPresent()) {
      return;
    }
    damage = Optional.of(reason);
    try {
      DataDirectory.create(data.file(DAMAGED));
      Files.writeString(data.file(DAMAGED), reason);
      data.sync();
    } catch (IOException e) {
      log.warn("cannot write {}: {}", data.file(DAMAGED), e.getMessage());
    }
  }

  /// Removes the mark of damage: the database is gone, or an operator accepts it as it is.
  public void clearDamage() throws IOException {
    if (Files.deleteIfExists(data.file(DAMAGED))) {
      data.sync();
    }
    damage = Optional.empty();
  }

  // ---- confirmation

  /// Whether the rows came from a snapshot that no comparison has confirmed.
  public boolean isUnconfirmed() {
    return Files.exists(data.file(UNCONFIRMED));
  }

  void markUnconfirmed() throws IOException {
    DataDirectory.create(data.file(UNCONFIRMED));
    data.sync();
  }

  /// Asks the primary to compare all rows now, and returns the number of the request for
  /// `isConfirmed`. Each call costs a comparison: ask once, then poll.
  public long requestComparison() {
    return requested.incrementAndGet();
  }

  /// Whether a comparison that began after the request has confirmed this server's rows. That never
  /// happens on a single server. If the majority has other rows, `damage` says so instead.
  public boolean isConfirmed(long request) {
    return confirmed.get() >= request && damage.isEmpty();
  }

  /// The number of the last request if it is not confirmed yet, otherwise 0.
  public long openRequest() {
    long last = requested.get();
    return last > confirmed.get() ? last : 0;
  }

  /// Records that a comparison has confirmed the rows, and deletes the databases that were kept
  /// until then. That may take seconds. After a failure the next confirmation tries again.
  ///
  /// @param request the `openRequest` when that comparison began
  public void confirm(long request) {
    confirmed.accumulateAndGet(request, Math::max);
    if (!isUnconfirmed()) {
      return;
    }
    try {
      DataDirectory.delete(data.file(BEHIND));
      // After a split, a damaged database may have messages that no other server has.
      if (!Files.exists(data.file(SqliteRescuedWrites.FILE))) {
        new SnapshotFiles(data).deleteAll(DataDirectory.DAMAGED);
      }
      Files.delete(data.file(UNCONFIRMED));
    } catch (IOException e) {
      log.warn("cannot delete the old databases in {}: {}", data.directory(), e.getMessage());
    }
  }
}
