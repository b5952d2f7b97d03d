package holdfast.storage.snapshot;

import holdfast.replication.log.LogPosition;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import holdfast.storage.sqlite.StoreException.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// A file with a complete copy of a cluster's state, such as a backup or a snapshot. It has no
/// vote, no identity and usually no log.
///
/// @param file the path
/// @param clusterId the id of its cluster
/// @param position the position of the last applied command
/// @param time the time of that command, ms since the epoch
/// @param accounts the number of accounts
/// @param messages the number of messages
public record StateFile(
    Path file, String clusterId, LogPosition position, long time, long accounts, long messages) {
  private static final int CACHE_KIB = 8 * 1024;
  private static final int FAULTS_MAX = 3;

  /// The same copy after it has been moved.
  StateFile at(Path moved) {
    return new StateFile(moved, clusterId, position, time, accounts, messages);
  }

  /// Opens `file` and checks all of it.
  ///
  /// @throws StoreException if it is no such copy, of an unknown version, or damaged
  public static StateFile verified(Path file) throws IOException, StoreException {
    if (!Files.isRegularFile(file)) {
      throw new StoreException(Kind.REFUSED, file + " does not exist or is not a file");
    }
    try (Sqlite sqlite = Sqlite.openUntouched(file, CACHE_KIB)) {
      Schema.MAIN.verifyKnown(sqlite, file);
      if (sqlite.number("SELECT count(*) FROM identity") > 0) {
        throw new StoreException(
            Kind.REFUSED,
            file
                + " is a server's own database, not a backup: it has that server's identity, and copied while the server ran it may be torn. Use what `backup` made, or the whole directory of a stopped server");
      }
      List<String> faults = new ArrayList<>();
      sqlite
          .prepare("PRAGMA quick_check(" + FAULTS_MAX + ")")
          .visit(row -> faults.add(row.getString(1)));
      if (!faults.equals(List.of("ok"))) {
        throw new StoreException(Kind.REFUSED, file + " is damaged: " + String.join("; ", faults));
      }
      SnapshotState state = SnapshotState.of(sqlite, "main");
      return new StateFile(
          file,
          state.clusterId(),
          state.position(),
          sqlite.number("SELECT time FROM state"),
          sqlite.number("SELECT count(*) FROM account"),
          sqlite.number("SELECT count(*) FROM message"));
    } catch (DiskFailedException e) {
      throw new StoreException(
          Kind.REFUSED, "%s cannot be read as a backup: %s".formatted(file, e.getMessage()), e);
    }
  }

  /// The position of the state in a database, and of its log.
  ///
  /// @param compacted the position before the first log entry
  /// @param position the position of the last applied command
  /// @param appliedId that command's id
  record SnapshotState(
      String clusterId, LogPosition compacted, LogPosition position, long appliedId) {
    /// Reads the state of the database attached as `schema`.
    static SnapshotState of(Sqlite sqlite, String schema) {
      return sqlite
          .prepare(
              """
              SELECT cluster_id, start.term, start.log_index, applied_index, applied_id,
                CASE WHEN applied_index = start.log_index THEN start.term
                ELSE coalesce((SELECT term FROM %1$s.term_run WHERE first_index <= applied_index
                  ORDER BY first_index DESC LIMIT 1), start.term) END
              FROM %1$s.state, %1$s.log_start AS start
              """
                  .formatted(schema))
          .first(row ->
              new SnapshotState(
                  row.getString(1),
                  new LogPosition(row.getLong(2), row.getLong(3)),
                  new LogPosition(row.getLong(6), row.getLong(4)),
                  row.getLong(5)))
          .orElseThrow(() -> new DiskFailedException(sqlite.file(), "the state row is missing"));
    }
  }
}
