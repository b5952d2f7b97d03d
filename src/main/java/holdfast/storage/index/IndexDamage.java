package holdfast.storage.index;

import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Records that an index of a database disagrees with the rows. The wrong bit may be in either.
/// Thread-safe.
public final class IndexDamage {
  private static final Logger log = LoggerFactory.getLogger(IndexDamage.class);

  private final Path database;
  private final AtomicReference<String> first = new AtomicReference<>();

  IndexDamage(Path database) {
    this.database = database;
  }

  /// Records a disagreement. Only the first one is logged and kept.
  public void report(String fault) {
    if (first.compareAndSet(null, fault)) {
      log.warn("{} is damaged: {}", database, fault);
    }
  }

  /// The first disagreement that was reported.
  public Optional<String> fault() {
    return Optional.ofNullable(first.get());
  }
}
