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

/// Decides when a backup is due and which server makes it. Every server decides for itself, from
/// the table that STATUS shows: the first in turn begins when the backup is due, the next one
/// `TURN_MS` later if there is still none, and so on. The primary's turn comes last, but before
/// that of a server whose rows may be wrong. All times are ms since the epoch.
///
/// @param hour the hour of the day, UTC
/// @param upSince when this server started
record BackupSchedule(ServerId self, int hour, long upSince) {
  /// How long a server has for a backup before the next one tries.
  static final long TURN_MS = TimeUnit.HOURS.toMillis(2);

  /// The age at which the last backup is too old.
  static final long AGE_MAX_MS = TimeUnit.HOURS.toMillis(26);

  /// How long a server that starts has for a first backup before it warns.
  static final long FIRST_MAX_MS = TimeUnit.HOURS.toMillis(1);

  /// A server further behind is asked after the others.
  private static final long LAG_MAX_MS = TimeUnit.SECONDS.toMillis(10);

  private static final long DAY_MS = TimeUnit.DAYS.toMillis(1);

  /// When the last backup was due.
  long due(long now) {
    long shift = TimeUnit.HOURS.toMillis(hour);
    return (now - shift) / DAY_MS * DAY_MS + shift;
  }

  /// Whether this server should begin a backup now.
  ///
  /// @param last when the newest complete backup in its own folder was begun; 0: there is none
  /// @param suspects see `SnapshotManager.suspects`
  boolean isOurTurn(
      long now,
      long last,
      Optional<String> primary,
      List<ServerStatus> servers,
      List<ServerId> suspects) {
    List<ServerStatus> up = servers.stream().filter(ServerStatus::up).toList();
    // What is not known yet may be a backup.
    boolean isKnown = primary.isPresent() && up.stream().allMatch(row -> row.vitals().isPresent());
    long due = due(now);
    if (!isKnown || newest(last, servers) >= due) {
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

  /// Whether a backup that lacks files may still get them. After a turn it is made again, since its
  /// files may have been deleted with their messages.
  boolean waitsForFiles(long now, long begun) {
    return begun >= due(now) && now - begun < TURN_MS;
  }

  /// When the newest backup that is known was begun; 0: there is none.
  static long newest(long last, List<ServerStatus> servers) {
    return Math.max(
        last,
        servers.stream()
            .flatMap(row -> row.vitals().flatMap(ServerStats::lastBackup).stream())
            .mapToLong(time -> time)
            .max()
            .orElse(0));
  }

  /// Says that there is no backup, or only an old one.
  Optional<Condition> warning(long now, long last, List<ServerStatus> servers) {
    long newest = newest(last, servers);
    if (now - newest <= AGE_MAX_MS || now - upSince <= FIRST_MAX_MS) {
      return Optional.empty();
    }
    Optional<Duration> age =
        newest == 0 ? Optional.empty() : Optional.of(Duration.ofMillis(now - newest));
    return Optional.of(new Condition.BackupOverdue(self, age, hour));
  }
}
