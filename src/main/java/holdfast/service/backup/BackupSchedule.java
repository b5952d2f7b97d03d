package holdfast.service.backup;

import holdfast.api.ServerStats;
import holdfast.api.ServerStatus;
import holdfast.node.status.Condition;
import holdfast.replication.log.ServerId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// Decides when a backup is due and which server makes it. All times are in ms since the epoch.
///
/// Each server decides independently, based on the list of servers that STATUS shows. The servers
/// take turns: the first starts when the backup is due. If there is still no backup `TURN_MS`
/// later, the second starts, and so on. Up-to-date servers other than the primary come first, then
/// the primary and lagging servers, and finally servers whose database may be corrupt.
///
/// @param hour the hour of the day at which a backup is due, in UTC
/// @param upSince when this server started
record BackupSchedule(ServerId self, int hour, long upSince) {
  /// Time allowed for a server to complete a backup before the next server tries.
  static final long TURN_MS = TimeUnit.HOURS.toMillis(2);

  /// STATUS warns if the last backup is older than this.
  static final long AGE_MAX_MS = TimeUnit.HOURS.toMillis(26);

  /// Grace period after startup in which STATUS does not warn about an overdue backup.
  static final long STARTUP_GRACE_MS = TimeUnit.HOURS.toMillis(1);

  /// Maximum replication lag at which a server still counts as up to date. Up-to-date servers get
  /// their turn to make the backup before lagging servers.
  private static final long LAG_MAX_MS = TimeUnit.SECONDS.toMillis(10);

  /// How long a server waits after its start for the other members to connect. Without the wait, a
  /// newly elected primary could see no other server yet, and take the first turn itself.
  static final long CONNECT_WAIT_MS = TimeUnit.SECONDS.toMillis(15);

  static final long DAY_MS = TimeUnit.DAYS.toMillis(1);

  /// Returns the most recent time at which a backup was due.
  long due(long now) {
    long shift = TimeUnit.HOURS.toMillis(hour);
    return (now - shift) / DAY_MS * DAY_MS + shift;
  }

  /// Returns true if this server should start a backup now.
  ///
  /// @param last the start time of the newest complete backup in this server's directory, or 0 if
  ///   there is none
  /// @param suspects the servers whose rows may be corrupt; see `SnapshotManager.suspects`
  boolean isOurTurn(
      long now,
      long last,
      Optional<String> primary,
      List<ServerStatus> servers,
      List<ServerId> suspects) {
    List<ServerStatus> up = servers.stream().filter(ServerStatus::up).toList();
    // Do not start a backup until there is a primary and every running server has reported its
    // statistics. One of those servers may already have made the backup.
    boolean isKnown = primary.isPresent() && up.stream().allMatch(row -> row.vitals().isPresent());
    long due = due(now);
    boolean isConnecting = up.size() < servers.size() && now - upSince < CONNECT_WAIT_MS;
    if (!isKnown || isConnecting || newest(now, last, servers) >= due) {
      return false;
    }
    List<String> turns = new ArrayList<>();
    up.stream()
        .filter(row -> row.vitals().flatMap(ServerStats::lastBackup).isPresent())
        .sorted(
            Comparator.<ServerStatus, Boolean>comparing(row -> suspects.contains(row.member().id()))
                .thenComparing(
                    row -> primary.equals(Optional.of(row.serverId())) || row.lagMs() > LAG_MAX_MS)
                .thenComparingInt(row -> Integer.parseInt(row.serverId())))
        .forEach(row -> turns.add(row.serverId()));
    int turn = turns.indexOf(self.toString());
    return turn >= 0 && now - Math.max(due, upSince) >= turn * TURN_MS;
  }

  /// Returns true if an incomplete backup should keep waiting for its missing files. It waits for
  /// at most `TURN_MS`, after which a new backup is made. The files may never arrive, because their
  /// messages may have been deleted in the meantime.
  boolean waitsForFiles(long now, long startTime) {
    return startTime >= due(now) && now - startTime < TURN_MS;
  }

  /// Returns the start time of the newest known backup on any server, or 0 if there is none.
  static long newest(long now, long last, List<ServerStatus> servers) {
    return servers.stream()
        .flatMap(row -> row.vitals().flatMap(ServerStats::lastBackup).stream())
        .filter(time -> !isFuture(time, now))
        .reduce(last, Math::max);
  }

  /// Returns whether a backup is dated more than a day ahead, which means that some clock was
  /// wrong. Such a backup is ignored. It would otherwise stop all backups until its date.
  static boolean isFuture(long startTime, long now) {
    return startTime - now > DAY_MS;
  }

  /// Returns a warning if there is no backup, or only an old one.
  Optional<Condition> warning(long now, long last, List<ServerStatus> servers) {
    long newest = newest(now, last, servers);
    if (now - newest <= AGE_MAX_MS || now - upSince <= STARTUP_GRACE_MS) {
      return Optional.empty();
    }
    Optional<Duration> age =
        newest == 0 ? Optional.empty() : Optional.of(Duration.ofMillis(now - newest));
    return Optional.of(new Condition.BackupOverdue(self, age, hour));
  }
}
