package holdfast.service.backup;

import holdfast.api.ServerStats;
import holdfast.service.backup.BackupDirectory.Backup;
import holdfast.storage.BackupFiles.Origin;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/// Decides which daily backups a server deletes. All times are in ms since the epoch.
///
/// A backup's age is the number of newer backups in the whole cluster, and it expires at the age of
/// `keep`. So backups also expire on a server whose turn has passed, and a jump of the clock or a
/// holiday takes no more than one. Incomplete backups count too, unless a later attempt of the same
/// day has superseded them.
///
/// These are never deleted:
///
/// - the cluster's newest complete backup;
/// - the newest complete backup of every other cluster that has accounts. After a reinstallation,
///   the empty backups of the new cluster would otherwise displace the last good one;
/// - a backup that cannot be read, because it may be such a backup;
/// - a backup that is dated in the future.
record BackupExpiry(String clusterId, int keep, BackupSchedule schedule) {
  /// A backup in this server's directory.
  ///
  /// @param isReadable false also if it is corrupt and has no newer, intact successor
  /// @param origin empty if it is unknown; the backup then counts as one of this cluster
  record Stored(Backup backup, boolean isReadable, Optional<Origin> origin) {
    long time() {
      return backup.startTime().toEpochMilli();
    }
  }

  /// The complete backups of this cluster in other directories.
  ///
  /// @param made their start times, including those that have been deleted or are out of reach
  /// @param newest the start time of the newest one on a running server, or 0 if there is none
  record Elsewhere(Set<Long> made, long newest) {}

  /// Returns the backups to delete.
  ///
  /// @param isSkipped whether today's backup is being skipped for lack of space. It then displaces
  ///   the oldest backup as if it had been made, provided that is older than `keep` days. Otherwise
  ///   a disk that the backups have filled would stay full
  List<Backup> expired(List<Stored> stored, Elsewhere elsewhere, long now, boolean isSkipped) {
    NavigableSet<Long> remote = new TreeSet<>(elsewhere.made);
    remote.removeIf(time -> BackupSchedule.isFuture(time, now));
    NavigableSet<Long> counted = new TreeSet<>(remote);
    Set<String> clusters = new HashSet<>(Set.of(clusterId));
    Set<Long> days = new HashSet<>();
    long newestComplete = BackupSchedule.isFuture(elsewhere.newest, now) ? 0 : elsewhere.newest;
    Optional<Stored> oldestSpare = Optional.empty();
    List<Backup> expired = new ArrayList<>();
    for (Stored one : newestFirst(stored, now)) {
      boolean isComplete = one.backup.isComplete();
      if (isComplete
          && one.origin.filter(Origin::hasAccounts).isPresent()
          && clusters.add(one.origin.get().clusterId())) {
        continue;
      }
      boolean isOwn = one.origin.map(Origin::clusterId).orElse(clusterId).equals(clusterId);
      boolean isSuperseded = isOwn && !days.add(schedule.due(one.time())) && !isComplete;
      if (isOwn && isComplete && one.time() >= newestComplete) {
        newestComplete = one.time();
        counted.add(one.time());
      } else if (isSuperseded || isOld(one.time(), counted, remote)) {
        expired.add(one.backup);
      } else {
        counted.add(one.time());
        oldestSpare = Optional.of(one);
      }
    }
    // Without a complete backup, even an incomplete one may be the best that exists.
    if (isSkipped && newestComplete > 0 && expired.isEmpty()) {
      oldestSpare
          .filter(one -> isKeepDaysOlder(one.time(), now))
          .ifPresent(one -> expired.add(one.backup));
    }
    return expired;
  }

  private static List<Stored> newestFirst(List<Stored> stored, long now) {
    return stored.stream()
        .filter(one -> one.isReadable && !BackupSchedule.isFuture(one.time(), now))
        .sorted(Comparator.comparing(Stored::backup, Backup.NEWEST_FIRST))
        .toList();
  }

  private boolean isOld(long time, NavigableSet<Long> counted, NavigableSet<Long> remote) {
    // Servers report only their newest backups. Beyond those, the calendar decides.
    return counted.tailSet(time, false).size() >= keep
        || (remote.tailSet(time, false).size() >= ServerStats.BACKUPS_MAX
            && isKeepDaysOlder(time, remote.last()));
  }

  private boolean isKeepDaysOlder(long time, long than) {
    return schedule.due(than) - schedule.due(time) >= keep * BackupSchedule.DAY_MS;
  }
}
