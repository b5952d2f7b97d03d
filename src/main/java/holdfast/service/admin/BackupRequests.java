package holdfast.service.admin;

import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.service.RequestRefused;
import holdfast.node.status.ClusterViews;
import holdfast.replication.log.SnapshotPart;
import holdfast.session.ClientConnection;
import holdfast.storage.SqliteStore;
import holdfast.storage.snapshot.SnapshotStore;
import java.util.Optional;

/// Sends the parts of a backup, which the operator's program puts together: this server needs no
/// room for a copy. One backup at a time. Its state belongs to the operator thread.
final class BackupRequests {
  private final SqliteStore store;
  private final ClusterViews views;
  private final OperatorThread thread;
  private Optional<Backup> current = Optional.empty();

  private record Backup(ClientConnection connection, SnapshotStore.Source source) {}

  BackupRequests(SqliteStore store, ClusterViews views, OperatorThread thread) {
    this.store = store;
    this.views = views;
    this.thread = thread;
  }

  /// The part of the connection's backup that follows `after`; without it, a backup begins.
  OkPayload part(ClientConnection connection, Optional<String> after)
      throws RequestRefused, InterruptedException {
    if (views.current().clusterId().isEmpty()) {
      throw new RequestRefused(
          ErrorCode.BEHIND, "no backup: this server has not joined its cluster yet");
    }
    return thread.run(() -> {
      if (after.isEmpty()) {
        begin(connection);
      }
      if (!isOf(connection)) {
        throw new RequestRefused(
            ErrorCode.BAD_REQUEST,
            "no backup to continue; send BACKUP_DATABASE without `after` first");
      }
      SnapshotPart part = current.orElseThrow().source().next(after.orElse(""), true).orElseThrow();
      return new OkPayload.BackupPart(part);
    });
  }

  private boolean isOf(ClientConnection connection) {
    return current.map(backup -> backup.connection() == connection).orElse(false);
  }

  private void begin(ClientConnection connection) throws RequestRefused {
    if (!isOf(connection) && current.map(b -> !b.connection().isClosed()).orElse(false)) {
      throw new RequestRefused(
          ErrorCode.BUSY, "busy: another backup is being fetched from this server");
    }
    end();
    store.reads().awaitAnnounced();
    current = Optional.of(new Backup(connection, store.snapshots().source(0, false)));
  }

  /// The connection is closed: ends its backup.
  void onClosed(ClientConnection connection) {
    thread.later(() -> {
      if (isOf(connection)) {
        end();
      }
    });
  }

  /// Ends the backup. For the operator thread, or after its end.
  void end() {
    current.ifPresent(backup -> backup.source().close());
    current = Optional.empty();
  }
}
