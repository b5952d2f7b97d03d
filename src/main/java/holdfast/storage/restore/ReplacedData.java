package holdfast.storage.restore;

import holdfast.chat.model.EntryId;
import holdfast.storage.log.LogFiles;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.StoreException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// What a new cluster takes over from the data directories that it replaces. Unreadable parts are
/// skipped, because corruption is a reason to restore.
///
/// @param clusters the ids of their clusters, and of the clusters that those have replaced
/// @param term their highest term, which the new cluster's timeline must exceed
/// @param disabled the accounts that the new cluster starts with as disabled
/// @param holds the rooms that it starts with on hold, besides those of the backup
public record ReplacedData(
    List<String> clusters,
    long term,
    List<AccessChanges.Lockout> disabled,
    LaterAccounts later,
    LaterNames names,
    List<Long> holds) {
  public static final ReplacedData NONE =
      new ReplacedData(List.of(), 0, List.of(), LaterAccounts.NONE, LaterNames.NONE, List.of());

  public ReplacedData {
    clusters = List.copyOf(clusters);
    disabled = List.copyOf(disabled);
    holds = List.copyOf(holds);
  }

  /// Reads `directories`, in which no server may be running.
  public static ReplacedData of(List<Path> directories, AccessChanges changes) {
    List<String> clusters = new ArrayList<>();
    long term = 0;
    for (Path directory : directories) {
      Optional<LogFiles> log = logOf(directory);
      log.ifPresent(files -> clusters.add(files.cluster().id()));
      term = Math.max(term, log.map(files -> files.hardState().term()).orElse(0L));
      summaryOf(directory)
          .ifPresent(summary -> {
            clusters.add(summary.clusterId());
            clusters.addAll(summary.replaces().ids());
          });
    }
    // A lost room keeps its id, which no new command may get, even if its log cannot be read.
    for (LaterNames.LostRoom room : changes.names().lost()) {
      term = Math.max(term, EntryId.timelineOf(room.id()) << EntryId.TERM_BITS);
    }
    return new ReplacedData(
        clusters,
        term,
        changes.lockouts(),
        changes.later(),
        changes.names(),
        List.copyOf(changes.holds().keySet()));
  }

  private static Optional<LogFiles> logOf(Path directory) {
    try {
      return LogFiles.existsIn(directory)
          ? Optional.of(LogFiles.inspect(directory, _ -> Optional.empty()))
          : Optional.empty();
    } catch (IOException | DiskFailedException e) {
      return Optional.empty();
    }
  }

  private static Optional<DirectorySummary> summaryOf(Path directory) {
    try {
      return DirectorySummary.inspect(directory);
    } catch (StoreException e) {
      return Optional.empty();
    }
  }
}
