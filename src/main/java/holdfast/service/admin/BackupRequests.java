package holdfast.service.admin;

import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.ServerAdmin;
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

/// Sends a backup of the database in parts. The operator's command-line tool assembles the parts,
/// so this server needs no disk space for a copy. Only one backup can be in progress at a time, and
/// its state is owned by the operator thread.
final class BackupRequests {
  private static final Logger log = LoggerFactory.getLogger(BackupRequests.class);

  private final SqliteStore store;
  private final ClusterViews views;
  private final OperatorThread thread;

  /// The open connections that have requested a part of a backup. Only these connections need a
  /// cleanup task on the operator thread when they close. Queuing a task for every closed
  /// connection would let tasks pile up, because the operator thread can be busy for minutes.
  /// Thread-safe.
  private final Set<ClientConnection> requesters = ConcurrentHashMap.newKeySet();

  private Optional<Backup> current = Optional.empty();

  /// The next part, which is read while the previous one is in flight.
  private Optional<ReadAhead> readAhead = Optional.empty();

  /// @param bytes the size that was asked for
  private record ReadAhead(SnapshotPart part, long bytes) {}

  private record Backup(ClientConnection connection, SnapshotStore.Source source) {}

  BackupRequests(SqliteStore store, ClusterViews views, OperatorThread thread) {
    this.store = store;
    this.views = views;
    this.thread = thread;
  }

  /// Returns the part of the connection's backup that follows the request's `after`. Starts a new
  /// backup if that is empty.
  OkPayload part(ClientConnection connection, ServerAdmin.BackupDatabase request)
      throws RequestRejectedException, InterruptedException {
    if (views.current().clusterId().isEmpty()) {
      throw new RequestRejectedException(
          ErrorCode.BEHIND, "cannot back up: this server has not joined its cluster yet");
    }
    requesters.add(connection);
    if (connection.isClosed()) {
      onClosed(connection);
      throw RequestRejectedException.shuttingDown();
    }
    return thread.run(() -> {
      if (request.after().isEmpty()) {
        begin(connection);
      }
      if (!isOwnedBy(connection)) {
        throw new RequestRejectedException(
            ErrorCode.BAD_REQUEST,
            "this connection has no backup to continue; send BACKUP_DATABASE without `after` first");
      }
      String reached = request.after().orElse("");
      long bytes = request.large() ? Long.MAX_VALUE : SnapshotStore.PART_BYTES;
      SnapshotPart part =
          readAhead
              .filter(ahead -> ahead.part().from().equals(reached) && ahead.bytes() <= bytes)
              .map(ReadAhead::part)
              .orElseGet(() -> read(reached, bytes));
      readAhead = Optional.empty();
      if (!part.last()) {
        thread.post(() -> readAhead(connection, part.to(), bytes));
      }
      return new OkPayload.BackupPart(part);
    });
  }

  private SnapshotPart read(String reached, long bytes) {
    return current.orElseThrow().source().next(reached, true, bytes).orElseThrow();
  }

  private void readAhead(ClientConnection connection, String reached, long bytes) {
    try {
      if (isOwnedBy(connection)) {
        readAhead = Optional.of(new ReadAhead(read(reached, bytes), bytes));
      }
    } catch (DiskFailedException | DiskFullException e) {
      log.debug("cannot read ahead; the request for this part will retry the read", e);
    }
  }

  private boolean isOwnedBy(ClientConnection connection) {
    return current.map(backup -> backup.connection() == connection).orElse(false);
  }

  private void begin(ClientConnection connection) throws RequestRejectedException {
    if (!isOwnedBy(connection) && current.map(b -> !b.connection().isClosed()).orElse(false)) {
      throw new RequestRejectedException(
          ErrorCode.BUSY, "busy: another backup is being fetched from this server");
    }
    end();
    store.reads().awaitAnnounced();
    current = Optional.of(new Backup(connection, store.snapshots().source(0, false)));
  }

  /// Handles a closed connection. If the connection was fetching a backup, ends that backup.
  void onClosed(ClientConnection connection) {
    if (!requesters.remove(connection)) {
      return;
    }
    thread.post(() -> {
      if (isOwnedBy(connection)) {
        end();
      }
    });
  }

  /// Ends the current backup. Call this on the operator thread, or after that thread has exited.
  void end() {
    current.ifPresent(backup -> backup.source().close());
    current = Optional.empty();
    readAhead = Optional.empty();
  }
}
