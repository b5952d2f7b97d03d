package holdfast.storage.index;

import holdfast.storage.sqlite.CorruptionMarker;
import holdfast.storage.sqlite.DiskFailedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Records that an index of a database is unreadable, or disagrees with the rows. The fault may be
/// in the rows rather than the index, so the indexes are rebuilt only after other servers have
/// confirmed the rows. A [CorruptionMarker] tells the next startup what to do. Thread-safe.
public final class IndexCorruption {
  private static final Logger log = LoggerFactory.getLogger(IndexCorruption.class);

  private final Path database;
  private final AtomicReference<String> firstFault = new AtomicReference<>();

  private volatile boolean hasBadPage;

  public IndexCorruption(Path database) {
    this.database = database;
  }

  /// Records a fault. Only the first one is logged and kept.
  public void report(String fault) {
    if (firstFault.compareAndSet(null, fault)) {
      log.warn("{} is corrupt: {}", database, fault);
      writeMarker(CorruptionMarker.SUSPECTED);
    }
  }

  /// Records a failed read, if it shows that this database is corrupt.
  public void onFailure(DiskFailedException failure) {
    if (failure.corruptFile().equals(Optional.of(database))) {
      report(failure.getMessage());
      if (failure.isBadPage()) {
        hasBadPage = true;
      }
    }
  }

  /// Returns whether `onFailure` has seen a page that is malformed or fails its checksum.
  public boolean hasBadPage() {
    return hasBadPage;
  }

  /// Reports that a row and the conversation index disagree about a message. Returns the
  /// description of the fault.
  public String reportDisagreement(long low, long high, long seq) {
    String fault =
        "row and index disagree about message %d of conversation (%d, %d)"
            .formatted(seq, low, high);
    report(fault);
    return fault;
  }

  /// Returns the first fault that was reported since startup.
  public Optional<String> fault() {
    return Optional.ofNullable(firstFault.get());
  }

  /// Schedules a rebuild of all indexes for the next startup. Returns false if the marker cannot be
  /// written.
  public boolean reindexAtNextStart() {
    return writeMarker(CorruptionMarker.REINDEX);
  }

  /// Returns whether a rebuild of the indexes is scheduled. It is scheduled once other servers have
  /// confirmed the rows.
  public boolean isReindexDue() {
    return CorruptionMarker.REINDEX.exists(database);
  }

  private boolean writeMarker(CorruptionMarker marker) {
    try {
      marker.create(database);
      return true;
    } catch (IOException e) {
      log.warn("cannot write {}: {}", marker.file(database), e.getMessage());
      return false;
    }
  }
}
