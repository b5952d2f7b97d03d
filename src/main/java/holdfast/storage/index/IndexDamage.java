package holdfast.storage.index;

import holdfast.storage.sqlite.DataDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Records that an index of a database cannot be read, or disagrees with the rows. The wrong bit
/// may be in either, so the indexes are rebuilt only from rows that other servers have confirmed.
/// Two empty files beside the database tell the next start what to do. Thread-safe.
public final class IndexDamage {
  /// The next start checks the whole database, whatever its size.
  private static final String SUSPECTED = "-suspected";

  /// The next start rebuilds all indexes.
  private static final String REINDEX = "-reindex";

  private static final Logger log = LoggerFactory.getLogger(IndexDamage.class);

  private final Path database;
  private final AtomicReference<String> first = new AtomicReference<>();

  public IndexDamage(Path database) {
    this.database = database;
  }

  /// Records a fault. Only the first one is logged and kept.
  public void report(String fault) {
    if (first.compareAndSet(null, fault)) {
      log.warn("{} is damaged: {}", database, fault);
      mark(SUSPECTED);
    }
  }

  /// Reports that a row and the index of conversations disagree about a message. Returns the fault.
  public String reportDisagreement(long low, long high, long seq) {
    String fault =
        "row and index disagree about message %d of conversation (%d, %d)"
            .formatted(seq, low, high);
    report(fault);
    return fault;
  }

  /// The first fault that was reported since the start.
  public Optional<String> fault() {
    return Optional.ofNullable(first.get());
  }

  /// Whether a fault was reported, perhaps before this start.
  public boolean isSuspected() {
    return Files.exists(DataDirectory.besides(database, SUSPECTED));
  }

  /// Has the next start rebuild all indexes from the rows. Returns whether it will.
  public boolean reindexAtNextStart() {
    return mark(REINDEX);
  }

  /// Whether other servers have confirmed the rows, and the indexes are yet to be rebuilt.
  public boolean isReindexDue() {
    return Files.exists(DataDirectory.besides(database, REINDEX));
  }

  /// Deletes the marks, which the start has dealt with.
  public void clearMarks() throws IOException {
    Files.deleteIfExists(DataDirectory.besides(database, REINDEX));
    Files.deleteIfExists(DataDirectory.besides(database, SUSPECTED));
  }

  private boolean mark(String suffix) {
    try {
      DataDirectory.create(DataDirectory.besides(database, suffix));
      return true;
    } catch (IOException e) {
      log.warn("cannot write {}{}: {}", database, suffix, e.getMessage());
      return false;
    }
  }
}
