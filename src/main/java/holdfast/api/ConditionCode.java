package holdfast.api;

import java.util.Locale;

/// The stable code of a condition in STATUS. Programs decide from codes, never from messages, so a
/// released code keeps its name and meaning. docs/REFERENCE.md explains each one.
public enum ConditionCode {
  // ---- disk and database
  DATABASE_LOST(Level.ERROR),
  DISK_FULL(Level.ERROR),
  DISK_LOW(Level.WARNING),
  DISK_SLOW(Level.WARNING),
  LOG_CORRUPT(Level.WARNING),
  LOG_TAIL_CORRUPT(Level.ERROR),
  ROLLED_BACK(Level.ERROR),
  WRITES_LOST(Level.ERROR),
  LOG_UNREADABLE(Level.ERROR),
  LOG_TOO_NEW(Level.ERROR),
  DATABASE_CORRUPT(Level.ERROR),
  NO_INTACT_DATABASE(Level.ERROR),
  DATABASE_DIFFERS(Level.ERROR),
  NO_DATABASE_MAJORITY(Level.ERROR),
  INDEX_CORRUPT(Level.WARNING),
  INDEX_MISMATCH(Level.WARNING),
  NO_PAGE_CHECKSUMS(Level.WARNING),
  NO_IN_USE_MARKER(Level.WARNING),

  // ---- backups
  BACKUP_FAILED(Level.WARNING),
  BACKUP_SKIPPED(Level.WARNING),
  BACKUP_INCOMPLETE(Level.WARNING),
  BACKUP_CORRUPT(Level.WARNING),
  BACKUPS_NOT_PRUNED(Level.WARNING),
  BACKUP_OVERDUE(Level.WARNING),
  BACKUP_SHARES_FILES(Level.WARNING),
  BACKUPS_HOLD_SPACE(Level.WARNING),
  READ_ONLY(Level.WARNING),
  RETENTION_PAUSED(Level.WARNING),
  RETENTION_OVERDUE(Level.WARNING),
  ERASURE_OVERDUE(Level.WARNING),

  // ---- uploaded files
  FILES_LOST(Level.WARNING),
  FILES_MISSING(Level.WARNING),
  FILES_QUARANTINED(Level.WARNING),
  FILES_AWAITED(Level.INFO),
  NO_SPACE_FOR_FILES(Level.WARNING),
  FILE_LIMIT_NEAR(Level.WARNING),

  // ---- ports, external services and clocks
  PORT_CLOSED(Level.WARNING),
  EXTERNAL_PROBLEM(Level.WARNING),
  CLOCK_OFF(Level.WARNING),
  TIME_AHEAD(Level.WARNING),

  // ---- servers that lag
  COMMIT_STALLED(Level.ERROR),
  BEHIND(Level.WARNING),
  CATCHING_UP(Level.INFO),
  SNAPSHOT_NEEDED(Level.INFO),
  SNAPSHOT_FAILED(Level.ERROR),
  SNAPSHOT_REPEATED(Level.WARNING),
  SNAPSHOT_RECEIVING(Level.INFO),
  SNAPSHOT_REJECTED(Level.ERROR),

  // ---- upgrades
  UPGRADE_INCOMPLETE(Level.ERROR),

  // ---- the last survivor
  ALONE(Level.ERROR),
  VOTER_DEMOTED(Level.WARNING),
  TAKEOVER_PENDING(Level.WARNING),
  TAKEOVER_NEEDS_OPERATOR(Level.WARNING),
  WRITES_RESCUED(Level.INFO),
  WRITES_UNREPLAYABLE(Level.WARNING),

  // ---- no primary
  NO_QUORUM(Level.ERROR),
  ONE_WAY_LINKS(Level.ERROR),
  ELECTING(Level.ERROR),
  ABSTAINING(Level.ERROR),
  JOINING_TIMELINE(Level.ERROR),
  REPLICA_STALLED(Level.ERROR),

  // ---- no cluster yet, or a different cluster
  AWAITING_SERVERS(Level.ERROR),
  AWAITING_LINKS(Level.ERROR),
  OLD_DATA_PRESENT(Level.ERROR),
  SECRET_IS_COMMENT(Level.ERROR),
  AWAITING_DATA(Level.ERROR),
  NOT_ADMITTED(Level.ERROR),
  OTHER_CLUSTER(Level.WARNING),
  REJECTED_BY_PEER(Level.WARNING);

  /// How urgent a condition is.
  public enum Level {
    /// Needs action now, if it lasts.
    ERROR,
    /// Needs attention within a day.
    WARNING,
    /// Resolves itself.
    INFO;

    /// Returns the name that STATUS and the metrics use.
    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private final Level level;

  ConditionCode(Level level) {
    this.level = level;
  }

  public Level level() {
    return level;
  }
}
