package holdfast.storage.snapshot;

import holdfast.replication.log.LogPosition;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.Sqlite;

/// The cluster and the applied position of a database.
///
/// @param clusterId empty if the cluster has not been bootstrapped
/// @param position the position of the last applied command
/// @param appliedId that command's id
public record SnapshotState(
    String clusterId, String keySalt, LogPosition position, long appliedId) {
  public static SnapshotState of(Sqlite sqlite) {
    return sqlite
        .query("SELECT cluster_id, key_salt, applied_term, applied_index, applied_id FROM state")
        .first(row ->
            new SnapshotState(
                row.getString(1),
                row.getString(2),
                new LogPosition(row.getLong(3), row.getLong(4)),
                row.getLong(5)))
        .orElseThrow(() -> new DiskFailedException(sqlite.file(), "the state row is missing"));
  }
}
