package holdfast.service.admin;

import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.ServerAdmin;
import holdfast.api.service.RequestRejectedException;
import holdfast.node.Node;
import holdfast.replication.log.ServerId;
import holdfast.storage.SqliteStore;
import holdfast.storage.TableDigests;
import holdfast.storage.TableRows;
import holdfast.storage.sqlite.Tables;
import holdfast.util.FileOwner;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// Handles the requests with which an operator resolves a difference between databases: READ_SLICE
/// shows the rows, and ACCEPT_DATABASE chooses a database. Thread-safe; blocks the calling virtual
/// thread.
final class DifferenceRequests {
  /// Time allowed for this server to apply the log up to the requested index.
  private static final Duration APPLY_TIMEOUT = Duration.ofSeconds(2);

  private final Node node;
  private final SqliteStore store;
  private final OperatorThread operatorThread;

  DifferenceRequests(Node node, SqliteStore store, OperatorThread operatorThread) {
    this.node = node;
    this.store = store;
    this.operatorThread = operatorThread;
  }

  OkPayload slice(ServerAdmin.ReadSlice request)
      throws RequestRejectedException, InterruptedException {
    if (!Tables.REPLICATED.contains(request.table())) {
      throw new RequestRejectedException(
          ErrorCode.BAD_REQUEST, "`table` must be one of " + String.join(", ", Tables.REPLICATED));
    }
    node.consistency().awaitIndex(request.logIndex(), APPLY_TIMEOUT);
    return operatorThread.run(() -> read(request));
  }

  private OkPayload read(ServerAdmin.ReadSlice request) {
    store.reads().awaitAnnounced();
    long from = request.from().map(Long::parseLong).orElse(Long.MIN_VALUE);
    try (TableDigests tables = store.check().digests()) {
      long logIndex = tables.begin();
      TableDigests.Slice slice = tables.read(request.table(), from);
      long skip = request.skip().orElse(slice.rows());
      List<TableRows.Row> rows =
          new TableRows(tables).page(request.table(), from, skip, slice.rows());
      return new OkPayload.TableSlice(
          logIndex,
          slice.digest(),
          slice.next().stream().mapToObj(Long::toString).findFirst(),
          rows.stream().map(row -> new OkPayload.TableRow(row.key(), row.values())).toList(),
          skip + rows.size() < slice.rows());
    }
  }

  /// Handles ACCEPT_DATABASE, which declares the database of server `chosen` to be correct. If this
  /// server is `chosen`, it stops treating its database as corrupt. Any other server marks its own
  /// database as corrupt, but only if that database differs from the chosen database and checksum
  /// voting has found no majority.
  OkPayload accept(ServerId chosen) throws RequestRejectedException, InterruptedException {
    if (node.views().current().membership().member(chosen).isEmpty()) {
      throw new RequestRejectedException(
          ErrorCode.BAD_REQUEST, "server %s is not a member of this cluster".formatted(chosen));
    }
    if (chosen.equals(node.self())) {
      return operatorThread.run(() -> {
        clearCorruption();
        return new OkPayload.DatabaseAccepted(false);
      });
    }
    return new OkPayload.DatabaseAccepted(
        node.executor().call((driver, _) -> driver.yieldDatabaseTo(chosen)));
  }

  private void clearCorruption() throws RequestRejectedException {
    try {
      store.trust().clearCorruption();
    } catch (IOException e) {
      throw new RequestRejectedException(
          ErrorCode.INTERNAL, "cannot accept the database: " + FileOwner.describe(e));
    }
  }
}
