package holdfast.service.admin;

import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.service.RequestRejectedException;
import holdfast.node.status.ClusterViews;
import holdfast.replication.log.SnapshotPart;
import holdfast.session.ClientConnection;
import holdfast.storage.SqliteStore;
import holdfast.storage.snapshot.SnapshotStore;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskFullException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Sends the parts of a backup, which the operator's program puts together: this server needs no
/// room for a copy. One backup at a time. Its state belongs to the operator thread.
final class BackupRequests {
  private static final Logger log = LoggerFactory.getLogger(BackupRequests.class);

  private final SqliteStore store;
  private final ClusterViews views;
  private final OperatorThread thread;

  /// The open connections that have asked for a part. Only their end queues work for the thread,
  /// which may be busy for minutes. For any thread.
  private final Set<ClientConnection> requesters = ConcurrentHashMap.newKeySet();

  private Optional<Backup> current = Optional.empty();

  /// The part after the last one that was sent, read while that one was on its way.
  private Optional<SnapshotPart> readAhead = Optional.empty();

  private record Backup(ClientConnection connection, SnapshotStore.Source source) {}

  BackupRequests(SqliteStore store, ClusterViews views, OperatorThread thread) {
    this.store = store;
    this.views = views;
    this.thread = thread;
  }

  /// The part of the connection's backup that follows `after`; without it, a backup begins.
  OkPayload part(ClientConnection connection, Optional<String> after)
      throws RequestRejectedException, InterruptedException {
    if (views.current().clusterId().isEmpty()) {
      throw new RequestRejectedException(
          ErrorCode.BEHIND, "no backup: this server has not joined its cluster yet");
    }
    requesters.add(connection);
    if (connection.isClosed()) {
      onClosed(connection);
      throw RequestRejectedException.shuttingDown();
    }
    return thread.run(() -> {
      if (after.isEmpty()) {
        begin(connection);
      }
      if (!isOf(connection)) {
        throw new RequestRejectedException(
            ErrorCode.BAD_REQUEST,
            "no backup to continue; send BACKUP_DATABASE without `after` first");
      }
      String reached = after.orElse("");
      SnapshotPart part =
          readAhead.filter(ahead -> ahead.from().equals(reached)).orElseGet(() -> read(reached));
      readAhead = Optional.empty();
      if (!part.last()) {
        thread.later(() -> readAhead(connection, part.to()));
      }
      return new OkPayload.BackupPart(part);
    });
  }

  private SnapshotPart read(String reached) {
    return current.orElseThrow().source().next(reached, true).orElseThrow();
  }

  private void readAhead(ClientConnection connection, String reached) {
    try {
      if (isOf(connection)) {
        readAhead = Optional.of(read(reached));
      }
    } catch (DiskFailedException | DiskFullException e) {
      log.debug("cannot read ahead; the request for this part repeats the read", e);
    }
  }

  private boolean isOf(ClientConnection connection) {
    return current.map(backup -> backup.connection() == connection).orElse(false);
  }

  private void begin(ClientConnection connection) throws RequestRejectedException {
    if (!isOf(connection) && current.map(b -> !b.connection().isClosed()).orElse(false)) {
      throw new RequestRejectedException(
          ErrorCode.BUSY, "busy: another backup is being fetched from this server");
    }
    end();
    store.reads().awaitAnnounced();
    current = Optional.of(new Backup(connection, store.snapshots().source(0, false)));
  }

  /// The connection is closed: ends its backup.
  void onClosed(ClientConnection connection) {
    if (!requesters.remove(connection)) {
      return;
    }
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
    readAhead = Optional.empty();
  }
}
