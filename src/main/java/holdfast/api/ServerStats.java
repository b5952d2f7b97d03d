package holdfast.api;

import java.util.List;
import java.util.Optional;

/// Statistics that a server reports about itself. Replication never depends on them.
///
/// @param upSince when its process started serving, by its own clock, in ms since the epoch
/// @param diskUsed the size of its data directory, in bytes
/// @param diskFree the free space on that disk, in bytes
/// @param lastBackup when its newest complete backup was started, in ms since the epoch; 0 if there
///   is none yet, and empty if it makes no scheduled backups
/// @param backups the start times of its newest complete backups of this cluster, newest first;
///   empty if there are none
/// @param web the URL of its web client, such as `http://127.0.0.1:8191`, if it has one
/// @param ircPort its IRC port, if it has one
public record ServerStats(
    long upSince,
    long diskUsed,
    long diskFree,
    Optional<Long> lastBackup,
    Optional<List<Long>> backups,
    Optional<String> web,
    Optional<Long> ircPort) {
  /// The maximum length of `backups`.
  public static final int BACKUPS_MAX = 32;
}
