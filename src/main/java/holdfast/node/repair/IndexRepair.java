package holdfast.node.repair;

import holdfast.node.host.Workers;
import holdfast.node.status.Condition;
import holdfast.replication.log.ServerId;
import holdfast.storage.SqliteStore;
import holdfast.storage.index.IndexCorruption;
import holdfast.storage.snapshot.DatabaseTrust;
import holdfast.util.Backoff;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Restarts this server to rebuild a corrupt SQL index.
///
/// When an index disagrees with its table, either of the two may be corrupt. A scrub round must
/// therefore first confirm that the table's rows match those of the other servers. If they do not
/// match, the whole database is replaced by a snapshot. In a single-server cluster no comparison is
/// possible. That server restarts if a page is corrupt and its log can rebuild the database, and
/// otherwise only raises a warning.
public final class IndexRepair implements Workers.Work {
  private static final Duration POLL = Duration.ofMillis(500);

  /// The back-off between two requests for a scrub round. Requests must be retried, because a round
  /// fails during an election or while too many servers are down.
  private static final Backoff RETRY = new Backoff(Duration.ofSeconds(2), Duration.ofHours(1));

  private static final Logger log = LoggerFactory.getLogger(IndexRepair.class);

  private final ServerId self;
  private final SqliteStore store;
  private final IndexCorruption corruption;
  private final DatabaseTrust trust;
  private final Duration delay;
  private final Runnable restartIfTolerated;
  private final Runnable restart;

  /// Identifies this server's first request for a scrub round since it detected the corrupt index.
  /// Only a round that started after this request can confirm the rows.
  private OptionalLong request = OptionalLong.empty();

  private long requestDueNanos = System.nanoTime();
  private int requests;

  private volatile boolean isConfirmed;

  /// Whether the delay before the restart has begun.
  private boolean hasWaited;

  /// Whether `step` has asked the store if its log can repair a corrupt page.
  private boolean isReplayChecked;

  /// @param delay how long to wait before this server restarts. If an operator's `check` command
  ///   found the corruption, the delay lets that command finish.
  /// @param restartIfTolerated restarts this server if the cluster can accept writes without it
  public IndexRepair(
      ServerId self,
      SqliteStore store,
      Duration delay,
      Runnable restartIfTolerated,
      Runnable restart) {
    this.restart = restart;
    this.self = self;
    this.store = store;
    this.corruption = store.indexCorruption();
    this.trust = store.trust();
    this.delay = delay;
    this.restartIfTolerated = restartIfTolerated;
  }

  @Override
  public long step() {
    if (corruption.hasBadPage() && !isReplayChecked) {
      isReplayChecked = true;
      if (store.mayRebuildAlone()) {
        log.warn("restarting to rebuild the corrupt database");
        restart.run();
      }
    }
    if (corruption.fault().isPresent() && !isConfirmed) {
      awaitConfirmation();
    }
    // Skip the rebuild if the whole database is known to be corrupt. A snapshot will replace it,
    // including its indexes.
    if ((isConfirmed || store.isSearchIndexLost()) && trust.corruption().isEmpty()) {
      if (!hasWaited) {
        hasWaited = true;
        return delay.toNanos();
      }
      restartIfTolerated.run();
    }
    return POLL.toNanos();
  }

  private void awaitConfirmation() {
    if (System.nanoTime() - requestDueNanos >= 0) {
      long number = trust.requestComparison();
      request = OptionalLong.of(request.orElse(number));
      requestDueNanos = System.nanoTime() + RETRY.after(++requests).toNanos();
    }
    if (trust.isConfirmed(request.getAsLong()) && corruption.reindexAtNextStart()) {
      isConfirmed = true;
      log.info(
          "the table rows match those of the other servers, so only an index is corrupt: the indexes will be rebuilt at the next start");
    }
  }

  /// Returns the warnings for STATUS. May be called from any thread.
  ///
  /// @param isAlone whether the cluster has no other member
  public List<Condition> warnings(boolean isAlone) {
    List<Condition> warnings = new ArrayList<>();
    if (isConfirmed || store.isSearchIndexLost()) {
      warnings.add(new Condition.IndexCorrupt(self));
    }
    Optional<Path> restoreFrom = isAlone ? Optional.of(store.main.file()) : Optional.empty();
    corruption
        .fault()
        .filter(_ -> !isConfirmed && trust.corruption().isEmpty())
        .map(fault -> new Condition.IndexMismatch(self, fault, restoreFrom))
        .ifPresent(warnings::add);
    store.whyUnverified().ifPresent(why -> warnings.add(new Condition.NoPageChecksums(self, why)));
    return warnings;
  }

  @Override
  public void close() {}
}
