package holdfast.node.status;

import holdfast.api.ConditionCode;
import holdfast.api.StatusCondition;
import holdfast.chat.model.Retention;
import holdfast.config.ConfigParsers;
import holdfast.config.MemberReader;
import holdfast.node.log.Applier;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.transport.PeerLinks;
import holdfast.util.Durations;
import holdfast.wire.peer.PeerIdentity;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.event.Level;

/// A state that an operator should know about, as structured data: its kind, the server, and the
/// relevant numbers. The code that detects a condition only creates the record. This file contains
/// the messages and remedies, which are the same in STATUS, in the web client and in the log
/// (`WarningLog`).
///
/// A message gives only advice that is safe whatever the other servers' state is. Advice that needs
/// a comparison comes from `ClusterAdvice`, which decides from [#code].
public sealed interface Condition {
  /// Returns the server that the condition concerns.
  ServerId server();

  /// Returns a message that describes the state and what to do about it.
  String text();

  /// A condition that only the primary can observe.
  sealed interface SeenByPrimary extends Condition {}

  /// A condition whose text does not start with the server's name. The name is prepended when the
  /// warning is sent to other servers; see [Warning].
  sealed interface Unattributed extends Condition {}

  default ConditionCode code() {
    return switch (this) {
      case DatabaseLost _ -> ConditionCode.DATABASE_LOST;
      case DiskFull _ -> ConditionCode.DISK_FULL;
      case DiskLow _ -> ConditionCode.DISK_LOW;
      case DiskSlow _ -> ConditionCode.DISK_SLOW;
      case LogCorrupt _ -> ConditionCode.LOG_CORRUPT;
      case LogTailCorrupt _ -> ConditionCode.LOG_TAIL_CORRUPT;
      case RolledBack _ -> ConditionCode.ROLLED_BACK;
      case WritesLost _ -> ConditionCode.WRITES_LOST;
      case NoInUseMarker _ -> ConditionCode.NO_IN_USE_MARKER;
      case LogUnreadable one ->
          one.entry().isNewer() ? ConditionCode.LOG_TOO_NEW : ConditionCode.LOG_UNREADABLE;
      case DatabaseCorrupt one ->
          one.isLast() ? ConditionCode.NO_INTACT_DATABASE : ConditionCode.DATABASE_CORRUPT;
      case DatabaseDiffers one ->
          one.isDecided() ? ConditionCode.DATABASE_DIFFERS : ConditionCode.NO_DATABASE_MAJORITY;
      case IndexCorrupt _ -> ConditionCode.INDEX_CORRUPT;
      case IndexMismatch _ -> ConditionCode.INDEX_MISMATCH;
      case NoPageChecksums _ -> ConditionCode.NO_PAGE_CHECKSUMS;
      case BackupFailed _ -> ConditionCode.BACKUP_FAILED;
      case BackupSkipped _ -> ConditionCode.BACKUP_SKIPPED;
      case BackupLacksFiles _, BackupFilesFailed _ -> ConditionCode.BACKUP_INCOMPLETE;
      case BackupsCorrupt _ -> ConditionCode.BACKUP_CORRUPT;
      case BackupsNotPruned _ -> ConditionCode.BACKUPS_NOT_PRUNED;
      case BackupOverdue _ -> ConditionCode.BACKUP_OVERDUE;
      case BackupSharesFiles _ -> ConditionCode.BACKUP_SHARES_FILES;
      case BackupsHoldSpace _ -> ConditionCode.BACKUPS_HOLD_SPACE;
      case ReadOnly _ -> ConditionCode.READ_ONLY;
      case RetentionPaused _ -> ConditionCode.RETENTION_PAUSED;
      case RetentionOverdue _ -> ConditionCode.RETENTION_OVERDUE;
      case ErasureOverdue _ -> ConditionCode.ERASURE_OVERDUE;
      case FilesLost _ -> ConditionCode.FILES_LOST;
      case FilesMissing _ -> ConditionCode.FILES_MISSING;
      case FilesQuarantined _ -> ConditionCode.FILES_QUARANTINED;
      case FilesAwaited _ -> ConditionCode.FILES_AWAITED;
      case NoSpaceForFiles _ -> ConditionCode.NO_SPACE_FOR_FILES;
      case FileLimitNear _ -> ConditionCode.FILE_LIMIT_NEAR;
      case PortClosed _ -> ConditionCode.PORT_CLOSED;
      case ExternalProblem _ -> ConditionCode.EXTERNAL_PROBLEM;
      case ClockOff _ -> ConditionCode.CLOCK_OFF;
      case TimeAhead _ -> ConditionCode.TIME_AHEAD;
      case CommitStalled _ -> ConditionCode.COMMIT_STALLED;
      case Behind _ -> ConditionCode.BEHIND;
      case CatchingUp _ -> ConditionCode.CATCHING_UP;
      case SnapshotNeeded _ -> ConditionCode.SNAPSHOT_NEEDED;
      case SnapshotFailed _ -> ConditionCode.SNAPSHOT_FAILED;
      case SnapshotRepeated _ -> ConditionCode.SNAPSHOT_REPEATED;
      case SnapshotReceiving _ -> ConditionCode.SNAPSHOT_RECEIVING;
      case SnapshotRejected _ -> ConditionCode.SNAPSHOT_REJECTED;
      case Alone _ -> ConditionCode.ALONE;
      case WithoutVote _ -> ConditionCode.VOTER_DEMOTED;
      case TakeoverPending _ -> ConditionCode.TAKEOVER_PENDING;
      case TakeoverNeedsOperator _ -> ConditionCode.TAKEOVER_NEEDS_OPERATOR;
      case WritesRescued _ -> ConditionCode.WRITES_RESCUED;
      case WritesUnreplayable _ -> ConditionCode.WRITES_UNREPLAYABLE;
      case NoQuorum _ -> ConditionCode.NO_QUORUM;
      case OneWayLinks _ -> ConditionCode.ONE_WAY_LINKS;
      case Electing _ -> ConditionCode.ELECTING;
      case Abstaining _, AwaitingAllVoters _ -> ConditionCode.ABSTAINING;
      case JoiningTimeline _ -> ConditionCode.JOINING_TIMELINE;
      case ReplicaStalled _ -> ConditionCode.REPLICA_STALLED;
      case AwaitingBootstrap one ->
          one.areAllDown() ? ConditionCode.AWAITING_SERVERS : ConditionCode.AWAITING_LINKS;
      case SecretIsComment _ -> ConditionCode.SECRET_IS_COMMENT;
      case OldDataPresent _ -> ConditionCode.OLD_DATA_PRESENT;
      case ClusterExists one ->
          one.rejection().isEmpty() ? ConditionCode.AWAITING_DATA : ConditionCode.NOT_ADMITTED;
      case OtherCluster _, Replaced _ -> ConditionCode.OTHER_CLUSTER;
      case RejectedByPeer _ -> ConditionCode.REJECTED_BY_PEER;
      case UpgradeIncomplete _ -> ConditionCode.UPGRADE_INCOMPLETE;
      case NoPrimary one -> one.reason().code();
    };
  }

  /// Returns this condition as STATUS reports it.
  default StatusCondition reported() {
    return StatusCondition.of(code(), server(), text());
  }

  /// Returns the level at which this condition is logged.
  default Level level() {
    return switch (code().level()) {
      case ERROR -> Level.ERROR;
      case WARNING -> Level.WARN;
      case INFO -> Level.INFO;
    };
  }

  /// Returns true if this condition replaces `earlier` because the same problem has become worse,
  /// as when a nearly full disk becomes full.
  default boolean supersedes(Condition earlier) {
    return server().equals(earlier.server())
        && switch (earlier) {
          case DiskLow _ -> this instanceof DiskFull;
          case SnapshotReceiving _ -> this instanceof SnapshotRejected;
          case SnapshotNeeded _ -> this instanceof SnapshotFailed;
          case Condition _ -> false;
        };
  }

  // ---- disk and database

  record DatabaseLost(ServerId server) implements Condition {
    @Override
    public String text() {
      return "server %s has lost its database, and serves no clients until it has received a snapshot (it still votes); start any server that is down, and check the disk"
          .formatted(server);
    }
  }

  record DiskFull(ServerId server) implements Condition {
    @Override
    public String text() {
      return "disk full at server %s: it accepts no writes and sends its clients to other servers. Free some space; the server resumes automatically"
          .formatted(server);
    }
  }

  record DiskLow(ServerId server, long freeBytes) implements Condition {
    @Override
    public String text() {
      return "the disk of server %s is nearly full, with %d MiB left; free some space"
          .formatted(server, freeBytes >> 20);
    }
  }

  record DiskSlow(ServerId server, long syncMs) implements Condition {
    @Override
    public String text() {
      return "the disk of server %s is slow: fsync takes %d ms; check the disk and any other programs that use it"
          .formatted(server, syncMs);
    }
  }

  /// The server has quarantined corrupt parts of its log.
  record LogCorrupt(ServerId server, Path evidence) implements Condition {
    @Override
    public String text() {
      return "server %s found corruption in its log, and moved the corrupt part to %s: check its disk, then delete that directory"
          .formatted(server, evidence);
    }
  }

  /// The last record of the server's log was corrupt, so it may have lost entries.
  record LogTailCorrupt(ServerId server) implements Condition {
    @Override
    public String text() {
      return "the end of the log of server %s was corrupt, so the server may have lost acknowledged writes. Until it has caught up with a primary, it cannot become primary, and does not vote for candidates that may also lack those writes. Start all servers. If they still cannot elect a primary, run `check accept-loss %s` to accept the loss"
          .formatted(server, server);
    }
  }

  /// The server has forgotten committed entries that another server saw it hold.
  record RolledBack(ServerId server) implements Condition {
    @Override
    public String text() {
      return "server %s has forgotten acknowledged writes: its data directory was rolled back to an older copy. It catches up by itself once there is a primary. Until then, it does not continue alone, and its vote counts only if all voters are present, so start all servers. If that is impossible and there is no primary, `check accept-loss %s` continues without the writes that no running server has"
          .formatted(server, server);
    }
  }

  /// The server has committed entries that the primary lacks.
  record WritesLost(ServerId server) implements SeenByPrimary {
    @Override
    public String text() {
      return "server %s has acknowledged writes that the running servers lack, and may have the only copy: servers were rolled back, or a loss was accepted. It cannot rejoin. To get those messages back, keep its data directory, make a `backup`, stop all servers, and run `restore` on its machine with only that directory; what was written since is then only in the backup. See \"A server was rolled back\" in REFERENCE.md"
          .formatted(server);
    }
  }

  /// The server has found no place outside `data.dir` for its marker against lost data.
  record NoInUseMarker(ServerId server, Path marker) implements Condition {
    @Override
    public String text() {
      return "server %s cannot write %s outside data.dir. If its data is ever missing, as after a failed mount, it may start an empty cluster in which anyone can sign up. Set backup.dir to an existing directory outside data.dir that the server can write"
          .formatted(server, marker);
    }
  }

  /// A primary of release 1.5 waits for this member before it raises the command version.
  record UpgradeIncomplete(ServerId server) implements Condition {
    @Override
    public String text() {
      return "server %s is down or runs a release before 1.5, so the cluster still has the rules of that release, and servers of later releases than 1.5 accept no writes. Upgrade and start server %s, or remove it"
          .formatted(server, server);
    }
  }

  /// The server has stopped applying its log.
  record LogUnreadable(ServerId server, Applier.UnreadableEntry entry) implements Condition {
    @Override
    public String text() {
      return "server %s has stopped applying its log, because %s. %s"
          .formatted(
              server,
              entry.text(),
              entry.isNewer()
                  ? "Install the newer version of Holdfast on this server"
                  : "A restart does not help. If other servers have applied the entry, check this machine's memory and disk, and see `status`. Otherwise report the bug, and restore a backup");
    }
  }

  /// The server knows that its database is corrupt.
  ///
  /// @param isLast whether no repair is possible, because the server is primary and no in-sync
  ///   voter has a better database
  record DatabaseCorrupt(ServerId server, String reason, boolean isLast) implements Condition {
    @Override
    public String text() {
      return "the database of server %s is corrupt (%s): %s"
          .formatted(
              server,
              reason,
              isLast
                  ? "it cannot be repaired, because no in-sync voter has an intact database. Start the servers that are down, restore a backup, or keep this database as it is with `check --accept %s`"
                      .formatted(server)
                  : "it will be replaced by a snapshot from an intact server; check the disk");
    }
  }

  /// The primary `server` has found that databases differ.
  ///
  /// @param differing the servers that differ from the majority. If there is no majority, these are
  ///   the servers that may differ from the primary.
  /// @param isDecided whether a majority of the voters has equal databases
  record DatabaseDiffers(ServerId server, List<ServerId> differing, boolean isDecided)
      implements SeenByPrimary {
    @Override
    public String text() {
      return isDecided
          ? "the database of %s differs from the majority, and will be replaced by a snapshot"
              .formatted(names(differing, " and "))
          : "the databases of the primary and of %s differ, and no majority shows which database is correct, so automatic repair is not possible. Start any server that is down. Alternatively, run `check` to list the rows that differ, and then `check --accept N` to keep the database of server N"
              .formatted(names(differing, " and "));
    }
  }

  record BackupFailed(ServerId server, Duration retryAfter, String reason) implements Condition {
    @Override
    public String text() {
      return "server %s could not make the daily backup and retries every %s: %s"
          .formatted(server, Durations.format(retryAfter.toNanos()), reason);
    }
  }

  /// The daily backup was skipped, because it would have left too little free disk space.
  record BackupSkipped(ServerId server, Path directory, long requiredBytes, long freeBytes)
      implements Condition {
    @Override
    public String text() {
      return "server %s skipped the daily backup: it needs %d MiB of free space in %s, including a reserve for the database, but only %d MiB are free. Free some space, or set backup.dir to a directory on another disk"
          .formatted(server, requiredBytes >> 20, directory, freeBytes >> 20);
    }
  }

  record BackupLacksFiles(ServerId server, Path backup, int files) implements Unattributed {
    @Override
    public String text() {
      return "the backup %s lacks %d files, because server %s has no intact copy of them yet; they will be added to the backup when they arrive"
          .formatted(backup, files, server);
    }
  }

  record BackupFilesFailed(ServerId server, Path backup, String reason) implements Unattributed {
    @Override
    public String text() {
      return "the backup %s lacks files, because they could not be copied: %s"
          .formatted(backup, reason);
    }
  }

  /// Daily backups do not match their checksums.
  record BackupsCorrupt(ServerId server, List<Path> backups) implements Unattributed {
    @Override
    public String text() {
      return "these backups do not match their checksums: %s. Check the disk and your copies of them, and then delete them"
          .formatted(backups.stream().map(Path::toString).collect(Collectors.joining(", ")));
    }
  }

  /// The server could not delete its old backups, or could not delete the uploaded files that only
  /// those backups contain.
  record BackupsNotPruned(ServerId server, String reason) implements Condition {
    @Override
    public String text() {
      return "server %s could not delete old backups or their files, and will retry: %s"
          .formatted(server, reason);
    }
  }

  /// The daily backup is overdue.
  ///
  /// @param age the age of the newest backup on any server, or empty if there is none
  /// @param hour the hour (UTC) at which the daily backup is due
  record BackupOverdue(ServerId server, Optional<Duration> age, int hour) implements Unattributed {
    @Override
    public String text() {
      return age.isPresent()
          ? "the daily backup is overdue: the last complete backup is %d h old. Backups are scheduled for %02d:00 UTC; check the servers' logs for the cause"
              .formatted(age.get().toHours(), hour)
          : "the daily backup is overdue: there is no complete backup. Backups are scheduled for %02d:00 UTC; check the servers' logs for the cause"
              .formatted(hour);
    }
  }

  /// The only server had no space to copy some files into its backups, and linked them instead.
  record BackupSharesFiles(ServerId server, Path directory, int files, long bytes)
      implements Condition {
    @Override
    public String text() {
      return "server %s has only one copy of %d uploaded file%s: the backups in %s link to the server's copy, because a second one (%d MiB) does not fit. Free some space, or set backup.dir to a directory on another disk"
          .formatted(server, files, plural(files), directory, Math.ceilDiv(bytes, 1 << 20));
    }
  }

  /// Disk space is short, and deleting the daily backups would free `bytes`.
  record BackupsHoldSpace(ServerId server, Path directory, long bytes, int keep)
      implements Condition {
    @Override
    public String text() {
      return "server %s is short of disk space, and its backups in %s hold %d MiB. The space of deleted files is free only after %d more daily backups; to free it sooner, lower backup.keep, or move the backups to another disk and set backup.dir"
          .formatted(server, directory, bytes >> 20, keep);
    }
  }

  record ReadOnly(ServerId server) implements SeenByPrimary {
    @Override
    public String text() {
      return "all writes are stopped, because an operator requested the last backup of this cluster (`backup --last`); run `restore` to create a new cluster from that backup, or `backup --resume` to let this cluster accept writes again";
    }
  }

  record RetentionPaused(ServerId server, Retention.Pause reason, long days)
      implements SeenByPrimary {
    @Override
    public String text() {
      return "retention is paused, because %s; run `retention %d` to see what would be deleted and to resume it, or `retention off`"
          .formatted(
              switch (reason) {
                case RESTORE -> "this cluster was restored";
                case TIME_JUMP -> "the cluster's time jumped by more than a week";
              },
              days);
    }
  }

  /// Retention must keep messages for days beyond their age.
  ///
  /// @param isVoterExcluded whether it waits for a member, rather than for running time
  record RetentionOverdue(ServerId server, long days, boolean isVoterExcluded)
      implements SeenByPrimary {
    @Override
    public String text() {
      return "retention is overdue: messages that are older than %d days are still kept, because %s"
          .formatted(
              days,
              isVoterExcluded
                  ? "a server without a vote may return with writes that refer to them. Start that server, or remove it"
                  : "the cluster has run for less than 24 hours since they were sent, and must still recognize their retries. Keep the servers running");
    }
  }

  /// The server must keep log entries whose text should have been erased.
  record ErasureOverdue(ServerId server) implements Condition {
    @Override
    public String text() {
      return "the log of server %s may contain text that was deleted more than four days ago, because another server still needs those entries; start or remove the servers that are down"
          .formatted(server);
    }
  }

  /// An SQL index is corrupt, but the rows of its table are intact.
  record IndexCorrupt(ServerId server) implements Condition {
    @Override
    public String text() {
      return "server %s has a corrupt index in its database, and will rebuild the index at its next start. The server restarts automatically as soon as the cluster can accept writes without it"
          .formatted(server);
    }
  }

  /// An SQL index disagrees with the rows of its table, and it is not yet known whether the index
  /// or the table is corrupt.
  ///
  /// @param restoreFrom the database file if the cluster has no other member, otherwise empty
  record IndexMismatch(ServerId server, String fault, Optional<Path> restoreFrom)
      implements Condition {
    @Override
    public String text() {
      return "server %s has a corrupt database (%s) and may not show some messages: %s"
          .formatted(
              server,
              fault,
              restoreFrom
                  .map(
                      "restart the server, with free space of twice the database's size. If this warning returns, stop the server and run `restore %s`; if the server exits, follow its log"
                          ::formatted)
                  .orElse(
                      "the database will be repaired once a majority of the servers have compared their rows"));
    }
  }

  record NoPageChecksums(ServerId server, String reason) implements Condition {
    @Override
    public String text() {
      return "the database of server %s has no page checksums, so corruption may go unnoticed: %s. The server tries again to add them at its next start"
          .formatted(server, reason);
    }
  }

  // ---- uploaded files

  /// No member has an intact copy of some files.
  record FilesLost(ServerId server, int files, Path example) implements Condition {
    @Override
    public String text() {
      return "server %s reports %d lost file%s, such as %s: no member has an intact copy. Copy each file from a backup to its original path, with `cp -p` so that it keeps its owner, or delete their messages"
          .formatted(server, files, plural(files), example);
    }
  }

  record FilesMissing(ServerId server, int files, long bytes, boolean isFetching)
      implements Condition {
    @Override
    public String text() {
      return String.format(
          Locale.ROOT,
          "server %s lacks %d file%s (%.1f MB), %s",
          server,
          files,
          plural(files),
          bytes / 1e6,
          isFetching ? "and is fetching them" : "and cannot fetch them now");
    }
  }

  record FilesQuarantined(ServerId server, int files) implements Condition {
    @Override
    public String text() {
      return "server %s has quarantined %d file%s that did not match its database; see its log, and run `check`"
          .formatted(server, files, plural(files));
    }
  }

  record NoSpaceForFiles(ServerId server) implements Condition {
    @Override
    public String text() {
      return "server %s cannot store more files because its disk is nearly full: at least 1 GiB plus twice the size of its database must stay free for the log and the backups"
          .formatted(server);
    }
  }

  record FileLimitNear(ServerId server, long percent) implements Unattributed {
    @Override
    public String text() {
      return "uploaded files use %d%% of files.limit; raise the limit on all servers, or run `user files` to see who uses the space"
          .formatted(percent);
    }
  }

  // ---- ports and external services

  /// An optional port (web, IRC or metrics) is not open.
  record PortClosed(ServerId server, String reason) implements Condition {
    @Override
    public String text() {
      return "server %s: %s".formatted(server, reason);
    }
  }

  /// A problem with the public certificate, push notifications or single sign-on.
  ///
  /// @param text written by the component that talks to the external service
  record ExternalProblem(ServerId server, String text) implements Unattributed {}

  // ---- clocks

  record ClockOff(ServerId server, long aheadMs) implements SeenByPrimary {
    @Override
    public String text() {
      return "the clock of server %s is %s %s the other servers' clocks: correct it (is NTP running?)"
          .formatted(server, roughly(Math.abs(aheadMs)), aheadMs > 0 ? "ahead of" : "behind");
    }
  }

  record TimeAhead(ServerId server, long aheadMs) implements SeenByPrimary {
    @Override
    public String text() {
      return "the cluster time is %s ahead of the servers' clocks, and is slowed down until the clocks catch up"
          .formatted(roughly(aheadMs));
    }
  }

  // ---- servers that lag

  /// The primary `server` has had uncommitted entries for `age`, and has committed none.
  record CommitStalled(ServerId server, Duration age) implements SeenByPrimary {
    @Override
    public String text() {
      return "writes time out: the primary, server %s, has committed nothing for %d s, because too few voters store its entries. Start the servers that are down, or wait for those that are catching up"
          .formatted(server, age.toSeconds());
    }
  }

  /// The server lags and is not catching up.
  ///
  /// @param saturatedBitsPerSecond the bandwidth of its link if that is saturated, otherwise 0
  record Behind(ServerId server, long entries, Duration oldest, double saturatedBitsPerSecond)
      implements SeenByPrimary {
    @Override
    public String text() {
      return "server %s is behind: it lacks %d entries of the log, the oldest of which was committed %d s ago%s"
          .formatted(
              server,
              entries,
              oldest.toSeconds(),
              saturatedBitsPerSecond > 0
                  ? saturated(saturatedBitsPerSecond)
                  : "; check its disk and its network");
    }
  }

  /// The server lags, but is catching up.
  ///
  /// @param saturatedBitsPerSecond as in `Behind`
  record CatchingUp(ServerId server, long percent, long entries, double saturatedBitsPerSecond)
      implements SeenByPrimary {
    @Override
    public String text() {
      return "server %s is catching up from the log: %d %% done, %d entries left%s"
          .formatted(
              server,
              percent,
              entries,
              saturatedBitsPerSecond > 0 ? saturated(saturatedBitsPerSecond) : "");
    }
  }

  /// The cluster tolerates fewer failures than usual, because the members listed in `incomplete`
  /// may lack uploaded files.
  record FilesAwaited(ServerId server, List<ServerId> incomplete) implements SeenByPrimary {
    @Override
    public String text() {
      return "the cluster tolerates fewer failures than usual until all uploaded files have been copied to %s"
          .formatted(names(incomplete, ", "));
    }
  }

  /// The server cannot catch up from the log.
  ///
  /// @param percent how much of the snapshot it has received, or empty while it waits for its turn
  record SnapshotNeeded(ServerId server, Cause cause, Optional<Long> percent)
      implements SeenByPrimary {
    public enum Cause {
      TOO_FAR_BEHIND,
      EARLIER_TIMELINE,
      NO_DATABASE,
      CORRUPT
    }

    @Override
    public String text() {
      String problem =
          switch (cause) {
            case NO_DATABASE -> "has lost its database";
            case TOO_FAR_BEHIND -> "is too far behind to catch up from the log";
            case EARLIER_TIMELINE -> "is in an earlier timeline";
            case CORRUPT -> "has a corrupt database";
          };
      String state =
          percent.isPresent()
              ? "server %s %s and is being sent a snapshot (%d %% received)"
                  .formatted(server, problem, percent.get())
              : "server %s %s and is waiting for a snapshot".formatted(server, problem);
      return cause == Cause.CORRUPT
          ? state
          : state + "; until it has caught up, it is not in sync and adds no fault tolerance";
    }
  }

  record SnapshotFailed(ServerId server, ServerId sender, String reason) implements SeenByPrimary {
    @Override
    public String text() {
      return "server %s needs a snapshot, but server %s cannot send one: %s"
          .formatted(server, sender, reason);
    }
  }

  record SnapshotRepeated(ServerId server, int times) implements SeenByPrimary {
    @Override
    public String text() {
      return "server %s has not caught up after %d snapshots; check its disk and its network, or raise log.keep"
          .formatted(server, times);
    }
  }

  record SnapshotReceiving(ServerId server) implements Condition {
    @Override
    public String text() {
      return "server %s is receiving a snapshot".formatted(server);
    }
  }

  record SnapshotRejected(ServerId server, String reason) implements Condition {
    @Override
    public String text() {
      return "server %s cannot use the snapshot it received: %s".formatted(server, reason);
    }
  }

  // ---- the last survivor

  /// The server is the only voter left.
  ///
  /// @param learners the members without a vote
  /// @param absent the learners that are down
  record Alone(ServerId server, List<ServerId> learners, List<ServerId> absent)
      implements SeenByPrimary {
    private String remedy() {
      if (absent.isEmpty()) {
        return learners.isEmpty()
            ? "add another server"
            : "wait for %s to catch up".formatted(names(learners, " and "));
      }
      return absent.size() == 1
          ? "bring back %s with its disk".formatted(names(absent, " and "))
          : "bring back %s with their disks".formatted(names(absent, " and "));
    }

    @Override
    public String text() {
      return "server %s continues alone: new writes are on its disk only, and would be lost with that disk; %s"
          .formatted(server, remedy());
    }
  }

  /// Only two voters are left, because the members listed in `absent` are down and have been
  /// demoted to learners.
  record WithoutVote(
      ServerId server, List<ServerId> absent, List<ServerId> voters, Duration takeover)
      implements SeenByPrimary {
    @Override
    public String text() {
      return "%s no vote while %s down; if one of %s also fails, the other continues alone after %s"
          .formatted(
              have(absent),
              absent.size() == 1 ? "it is" : "they are",
              names(voters, " and "),
              ConfigParsers.durationText(takeover.toMillis()));
    }
  }

  record TakeoverPending(ServerId server, List<ServerId> others, Duration takeover)
      implements Condition {
    @Override
    public String text() {
      return "server %s will continue alone once it has had no contact with %s for %s"
          .formatted(
              server, names(others, " and "), ConfigParsers.durationText(takeover.toMillis()));
    }
  }

  /// The server cannot continue alone automatically, because it may lack acknowledged writes. An
  /// operator must decide.
  record TakeoverNeedsOperator(ServerId server) implements Condition {
    @Override
    public String text() {
      return "if the other servers cannot be started, `status` shows whether `survivor continue N` is safe";
    }
  }

  record WritesRescued(ServerId server, long writes) implements Condition {
    @Override
    public String text() {
      return "%d writes that server %s accepted while the cluster was split are being replayed"
          .formatted(writes, server);
    }
  }

  record WritesUnreplayable(ServerId server, long writes) implements Condition {
    @Override
    public String text() {
      return "%d writes that server %s accepted while the cluster was split could not be replayed: `survivor unreplayable %s` lists them"
          .formatted(writes, server, server);
    }
  }

  // ---- no primary

  /// The server knows no primary.
  ///
  /// @param reason the condition that explains why, such as `NoQuorum`
  /// @param advice how the server can continue alone, if `survivor.takeover` allows that
  record NoPrimary(Condition reason, Optional<Condition> advice) implements Condition {
    @Override
    public ServerId server() {
      return reason.server();
    }

    @Override
    public String text() {
      return "no primary: " + explanation(parts());
    }

    /// Returns the reason, followed by the advice.
    List<Condition> parts() {
      return Stream.concat(Stream.of(reason), advice.stream()).toList();
    }

    /// Joins the messages of `parts`, as `why` in STATUS shows them.
    static String explanation(List<Condition> parts) {
      return parts.stream().map(Condition::text).collect(Collectors.joining("; "));
    }
  }

  record ReplicaStalled(ServerId server, Duration age) implements Condition {
    @Override
    public String text() {
      return "the replica thread of server %s has been blocked for %d s; check its disk"
          .formatted(server, age.toSeconds());
    }
  }

  /// The server reaches too few voters for an election.
  ///
  /// @param silent the voters that do not respond
  /// @param rejecting the voters that are running but have no usable link to the server, each with
  ///   the reason
  record NoQuorum(
      ServerId server,
      int reachable,
      int voters,
      int quorum,
      List<ServerId> silent,
      SortedMap<ServerId, String> rejecting)
      implements Condition {
    private String remedy() {
      int needed = quorum - reachable;
      return switch (silent.size()) {
        case 0 -> "";
        case 1 -> ": start server %s or repair the network to it".formatted(silent.getFirst());
        default ->
            needed == 1
                ? ": start server %s, or repair the network to one of them"
                    .formatted(ids(silent, " or "))
                : ": start %d of the servers %s, or repair the network to them"
                    .formatted(Math.min(needed, silent.size()), ids(silent, ", "));
      };
    }

    @Override
    public String text() {
      return "server %s reaches %d of %d voters, but an election needs %d%s%s"
          .formatted(
              server,
              reachable,
              voters,
              quorum,
              remedy(),
              rejecting.isEmpty() ? "" : "; " + reasons(rejecting));
    }
  }

  /// The server can connect to the voters listed in `peers`, but they cannot connect to the server
  /// at `address`.
  record OneWayLinks(ServerId server, Member address, List<ServerId> peers) implements Condition {
    @Override
    public String text() {
      return "server %s receives nothing from server %s, because connections to %s port %d do not get through; correct that address in servers.properties on all machines, or open that port to the other servers"
          .formatted(server, ids(peers, ", "), address.host(), address.peerPort());
    }
  }

  /// The server has links to a quorum. They are not counted as reachable voters, because the link
  /// to a stalled or partitioned server can still be open.
  record Electing(ServerId server, int quorum) implements Condition {
    @Override
    public String text() {
      return "an election is in progress, and needs %d votes; if this lasts, look for a voter that is stalled or cut off"
          .formatted(quorum);
    }
  }

  /// The server does not take part in the election, because the end of its log was corrupt; see
  /// `LogTailCorrupt`.
  record Abstaining(ServerId server) implements Condition {
    @Override
    public String text() {
      return "server %s does not vote, because the end of its log was corrupt, and the available candidates may lack the writes that were stored there; start all servers, or see `check accept-loss %s`"
          .formatted(server, server);
    }
  }

  /// A quorum is reachable only with the vote of `server`, which was rolled back.
  ///
  /// @param absent the voters that are not reachable
  record AwaitingAllVoters(ServerId server, List<ServerId> absent) implements Condition {
    @Override
    public String text() {
      return "server %s was rolled back to an older copy, so its vote counts only if all voters are present. %s, see `check accept-loss %s`"
          .formatted(
              server,
              absent.isEmpty()
                  ? "If this lasts, no voter has the forgotten writes"
                  : absent.stream()
                      .map(id -> "server " + id)
                      .collect(
                          Collectors.joining(
                              " and ", "Start ", ", if you can. If there is still no primary")),
              server);
    }
  }

  record JoiningTimeline(ServerId server, ServerId primary) implements Condition {
    @Override
    public String text() {
      return "server %s is primary of a later timeline, and server %s is joining that timeline"
          .formatted(primary, server);
    }
  }

  // ---- no cluster yet, or a different cluster

  /// The server has no data and cannot bootstrap a cluster yet.
  ///
  /// @param missing the configured servers that are not connected
  /// @param rejecting the servers in `missing` that are running, each with the reason why it is not
  ///   connected. If this map is not empty, the message lists those reasons and does not suggest a
  ///   forced bootstrap.
  /// @param areAllDown whether each server in `missing` has been dialled, and did not respond
  record AwaitingBootstrap(
      ServerId server,
      List<ServerId> missing,
      SortedMap<ServerId, String> rejecting,
      boolean areAllDown)
      implements Condition {
    @Override
    public String text() {
      return rejecting.isEmpty()
          ? "no cluster yet: server %s cannot reach %s, and bootstraps a cluster only after every server in the config file has confirmed that it has no data. Start the missing servers, or run `bootstrap` to proceed without them"
              .formatted(server, names(missing, ", "))
          : "no cluster yet: server %s cannot bootstrap a cluster until it is connected to every server in the config file; %s"
              .formatted(server, reasons(rejecting));
    }
  }

  /// The server has no data, and a new cluster would get a comment as its secret.
  record SecretIsComment(ServerId server) implements Condition {
    @Override
    public String text() {
      return "no cluster yet: the secret of server %s is a comment. The first line of cluster.secret must be the secret: delete the comment on all machines, and start the servers again"
          .formatted(server);
    }
  }

  /// The server's data directory is empty, but there is older data on its machine.
  ///
  /// @param data describes the older data, which was found next to the data directory
  ///   (`DirectoryContent`)
  record OldDataPresent(ServerId server, String data) implements Condition {
    @Override
    public String text() {
      return "no cluster yet: the data directory of server %s is empty, but its machine has %s. To bootstrap a new cluster without that data, run `bootstrap`"
          .formatted(server, data);
    }
  }

  /// The server has no data, and another server, `peer`, already belongs to a cluster.
  ///
  /// @param address the address of `server`, if it is in the config file
  /// @param rejection why `peer` rejects `server`, or empty if `peer` accepts `server` as a member
  record ClusterExists(
      ServerId server,
      Optional<Member> address,
      ServerId peer,
      PeerIdentity identity,
      Optional<PeerLinks.Rejection> rejection)
      implements Condition {
    @Override
    public String text() {
      String there = "server %s belongs to %s".formatted(peer, identity.clusterText());
      if (rejection.isEmpty()) {
        return "server %s has no data yet: %s, and the primary of that cluster will send the data"
            .formatted(server, there);
      }
      if (!rejection.get().code().equals(PeerLinks.Rejection.NOT_A_MEMBER)) {
        return "server %s has no data and will not bootstrap a cluster: %s, and rejects this server: %s"
            .formatted(server, there, rejection.get().sentence());
      }
      return "server %s has no data and will not bootstrap a cluster: %s. To add server %s to that cluster, run `add %s %s`"
          .formatted(
              server,
              there,
              server,
              server,
              address.map(MemberReader::text).orElse("HOST:CLIENT_PORT:PEER_PORT"));
    }
  }

  /// The server belongs to a different cluster from `self`.
  record OtherCluster(ServerId server, PeerIdentity identity, ServerId self, PeerIdentity own)
      implements Condition {
    @Override
    public String text() {
      return "server %s belongs to %s, but server %s belongs to %s. Keep both data directories; see `status`, and \"Two clusters\" in REFERENCE.md"
          .formatted(server, identity.clusterText(), self, own.clusterText());
    }
  }

  /// A cluster that was restored to replace this one answers at the address of `server`.
  record Replaced(ServerId server, String successor) implements Condition {
    @Override
    public String text() {
      return "server %s runs %s, which a restore created to replace this cluster. It will lack what this cluster accepts, and this cluster's servers retire once they have no primary. Stop the one that you do not want; see \"Two clusters\" in REFERENCE.md"
          .formatted(server, PeerIdentity.nameOf(successor));
    }
  }

  /// The peer `server` rejects the local server, although other members accept the local server.
  record RejectedByPeer(ServerId server, PeerLinks.Rejection rejection) implements Condition {
    @Override
    public String text() {
      return rejection.sentence();
    }
  }

  // ---- phrases

  private static String plural(int count) {
    return count == 1 ? "" : "s";
  }

  private static String ids(List<ServerId> servers, String separator) {
    return servers.stream().map(ServerId::toString).collect(Collectors.joining(separator));
  }

  private static String names(List<ServerId> servers, String separator) {
    return (servers.size() == 1 ? "server " : "servers ") + ids(servers, separator);
  }

  private static String have(List<ServerId> servers) {
    return names(servers, " and ") + (servers.size() == 1 ? " has" : " have");
  }

  /// Lists each reason once, with the servers that it applies to.
  private static String reasons(SortedMap<ServerId, String> byServer) {
    Map<String, List<String>> servers = new LinkedHashMap<>();
    byServer.forEach(
        (id, why) -> servers.computeIfAbsent(why, _ -> new ArrayList<>()).add("server " + id));
    List<String> clauses = new ArrayList<>();
    servers.forEach((why, all) -> {
      String others = String.join(", ", all.subList(1, all.size()));
      clauses.add(
          "%s %s%s"
              .formatted(
                  all.getFirst(), why, others.isEmpty() ? "" : " (likewise " + others + ")"));
    });
    return String.join("; ", clauses);
  }

  private static String saturated(double bitsPerSecond) {
    return String.format(
        Locale.ROOT, "; the link to it is saturated at %.1f Mbit/s", bitsPerSecond / 1_000_000);
  }

  /// Formats a duration as a whole number of days, hours, minutes or seconds, rounded down. Uses
  /// the largest unit that gives a number of at least 2.
  private static String roughly(long ms) {
    Duration duration = Duration.ofMillis(ms);
    if (duration.toDays() > 1) {
      return duration.toDays() + " days";
    }
    if (duration.toHours() > 1) {
      return duration.toHours() + " hours";
    }
    return duration.toMinutes() > 1
        ? duration.toMinutes() + " minutes"
        : duration.toSeconds() + " s";
  }
}
