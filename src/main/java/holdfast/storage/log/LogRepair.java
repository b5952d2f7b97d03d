package holdfast.storage.log;

import holdfast.replication.log.LogPosition;
import holdfast.replication.log.MembershipReader;
import holdfast.storage.log.LogFiles.Cluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Opens the log at startup, and makes it consistent with the database if corruption has destroyed
/// entries. The repair preserves the server's identity, term and vote, which are stored in the
/// newest log file. If the server crashes during the repair, the next startup repeats the repair.
public final class LogRepair {
  private static final Logger log = LoggerFactory.getLogger(LogRepair.class);

  private LogRepair() {}

  /// The cluster of the database, and the position of the last entry that was durably applied to
  /// it.
  public record Applied(Cluster cluster, LogPosition position) {}

  /// Opens the log as `LogFiles.open` does, and verifies the older files that contain entries not
  /// yet applied to the database.
  ///
  /// @param verifyAll whether to verify all other files, too
  public static LogFiles open(
      Path directory,
      LogFiles.Settings settings,
      MembershipReader memberships,
      Applied database,
      boolean verifyAll)
      throws IOException {
    LogFiles entries = LogFiles.open(directory, settings, memberships);
    boolean staysOpen = false;
    try {
      LogPosition applied = LogPosition.NONE;
      if (database.position().index() > 0
          && List.of("", database.cluster().id()).contains(entries.cluster().id())) {
        applied = database.position();
        // Copy the database's cluster id and key salt to the log, but only if the id equals the
        // salt. Bootstrap sets both to the same value, so a difference means that one of them is
        // corrupt.
        if (entries.cluster().equals(Cluster.UNKNOWN)
            && database.cluster().keySalt().equals(database.cluster().id())) {
          entries.setCluster(database.cluster());
        }
      }
      entries.verifyAfter(verifyAll ? 0 : applied.index());
      staysOpen = !repair(entries, applied);
    } finally {
      if (!staysOpen) {
        entries.close();
      }
    }
    return staysOpen ? entries : LogFiles.open(directory, settings, memberships);
  }

  /// Repairs the log if necessary. Returns true if it was replaced, and must be opened again.
  private static boolean repair(LogFiles entries, LogPosition applied) throws IOException {
    LogSummary summary = entries.summary(Long.MAX_VALUE);
    boolean isKnown = summary.knows(applied);
    if (entries.lostTailTerm() > 0 && applied.index() > entries.commitIndex() && !isKnown) {
      log.warn(
          "the last log record was corrupt, but the database has already applied its entries; starting a new log after entry {}",
          applied);
      entries.quarantineFiles(applied.index(), applied.index());
      entries.resetWithLostTail(summary.continuedTo(applied));
      return true;
    }
    OptionalLong corruptUpTo = entries.corruptUpTo();
    if (corruptUpTo.isEmpty()) {
      return false;
    }
    long committed = Math.max(entries.commitIndex(), isKnown ? applied.index() : 0);
    if (corruptUpTo.getAsLong() > committed) {
      log.warn(
          "a corrupt log file may contain entries that are not known to be committed; starting a new log after the commit index {}",
          committed);
      entries.quarantineFiles(applied.index(), Long.MAX_VALUE);
      entries.resetWithLostTail(summary.upTo(committed));
      return true;
    }
    if (corruptUpTo.getAsLong() > applied.index()) {
      // The compaction below drops entries that the database has not applied, so the server will
      // need a snapshot. Keep a copy of the files with those entries.
      entries.quarantineFiles(applied.index(), corruptUpTo.getAsLong());
    }
    var _ = entries.compact(corruptUpTo.getAsLong(), 0, () -> {});
    entries.awaitBackground();
    return false;
  }
}
