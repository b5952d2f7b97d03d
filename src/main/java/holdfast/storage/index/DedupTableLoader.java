package holdfast.storage.index;

import holdfast.chat.dedup.RequestTable.RememberedRequest;
import holdfast.chat.model.Digest;
import holdfast.chat.model.RequestKey;
import holdfast.storage.index.RequestBlock.RequestPacker;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.Sqlite;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Loads the newest remembered requests at the start. Stored messages and other requests have rows,
/// but most requests are also in blocks of the index, which are read ten times as fast. The result
/// depends on the rows alone: a block has all requests of a range of ids, and where a block is
/// missing or invalid, the rows are read.
///
/// The ranges are planned from the newest to the oldest and then read in the opposite order, one at
/// a time. Two million requests at once would take more memory than the resulting table.
public final class DedupTableLoader {
  private static final Logger log = LoggerFactory.getLogger(DedupTableLoader.class);

  /// A load that takes longer than this is logged.
  private static final Duration REPORTED_FROM = Duration.ofSeconds(1);

  private final Sqlite index;
  private final RequestPacker packer;
  private final RequestRows rows;

  /// A range of ids, both ends included, and the last id of the block that has these requests, if
  /// there is one.
  private record Stretch(long fromId, long toId, Optional<Long> block) {}

  /// The ranges to read, oldest first. They are added from the newest on.
  private final class Plan {
    private final long oldestId;
    private final Deque<Stretch> stretches = new ArrayDeque<>();
    private long toId = Long.MAX_VALUE;
    private int left;
    private int rows;

    Plan(long oldestId, int limit) {
      this.oldestId = oldestId;
      left = limit;
    }

    boolean isComplete() {
      return left == 0 || toId < oldestId;
    }

    /// Adds rows from `fromId` up to the planned ranges. The newest range is added even if it has
    /// no rows, because the following requests continue it.
    void addRows(long fromId) {
      RequestRows.Newest newest = DedupTableLoader.this.rows.newest(fromId, toId, left);
      long from = newest.count() == left ? newest.firstId() : fromId;
      if (newest.count() > 0 || stretches.isEmpty()) {
        stretches.addFirst(new Stretch(from, toId, Optional.empty()));
      }
      left -= newest.count();
      rows += newest.count();
      toId = from - 1;
    }

    /// Adds all requests of this block that are not planned yet.
    void addBlock(RequestBlock added) {
      int end = added.countBelow(toId + 1);
      int first = Math.max(added.countBelow(oldestId), end - left);
      if (first < end) {
        stretches.addFirst(new Stretch(added.id(first), toId, Optional.of(added.lastId())));
        left -= end - first;
      }
      toId = added.afterId();
    }
  }

  public DedupTableLoader(Sqlite main, Sqlite index, RequestPacker packer) {
    this.index = index;
    this.packer = packer;
    rows = new RequestRows(main);
  }

  /// See `ChatState.newestRequests`. Blocks after `appliedId` belong to data that was lost, and are
  /// ignored.
  public long read(long since, int limit, long appliedId, Consumer<RememberedRequest> into) {
    long begun = System.nanoTime();
    Plan plan = planned(since, limit, appliedId);
    packer.keep(limit, plan.oldestId);
    for (Stretch stretch : plan.stretches) {
      Optional<RequestBlock> found = stretch.block().flatMap(this::block);
      if (found.isPresent()) {
        RequestBlock stored = found.get();
        for (int i = stored.countBelow(stretch.fromId()); i < stored.count(); i++) {
          if (stored.id(i) > stretch.toId()) {
            break;
          }
          into.accept(stored.request(i));
        }
      } else {
        readRows(stretch, into);
      }
    }
    Duration taken = Duration.ofNanos(System.nanoTime() - begun);
    if (taken.compareTo(REPORTED_FROM) > 0) {
      log.info(
          "loaded {} remembered requests in {} ms, {} of them row by row",
          limit - plan.left,
          taken.toMillis(),
          plan.rows);
    }
    return rows.newest(0, plan.stretches.getFirst().fromId() - 1, 1).firstId();
  }

  private void readRows(Stretch stretch, Consumer<RememberedRequest> into) {
    packer.follow(stretch.fromId() - 1);
    rows.read(
        stretch.fromId(),
        stretch.toId(),
        request -> {
          into.accept(request);
          packer.add(request);
          packer.committed();
        });
  }

  private Plan planned(long since, int limit, long appliedId) {
    long oldestId = rows.firstSince(since);
    Plan plan = new Plan(oldestId, limit);
    int useless = 0;
    for (RequestBlock.Span span : spans(appliedId)) {
      if (plan.isComplete() || span.lastId() < oldestId) {
        break;
      }
      if (span.afterId() >= plan.toId) {
        continue;
      }
      Optional<RequestBlock> found = block(span.lastId()).filter(this::isOfTheseRows);
      if (found.isEmpty()) {
        useless++;
        continue;
      }
      if (span.lastId() < plan.toId) {
        plan.addRows(Math.max(oldestId, span.lastId() + 1));
      }
      if (!plan.isComplete()) {
        plan.addBlock(found.get());
      }
    }
    if (!plan.isComplete()) {
      plan.addRows(oldestId);
    }
    if (useless > 0) {
      log.warn("{}: ignoring {} invalid request blocks", index.file(), useless);
    }
    return plan;
  }

  private List<RequestBlock.Span> spans(long appliedId) {
    try {
      return index
          .query(
              "SELECT after_id, last_id FROM request_block WHERE last_id <= ? ORDER BY last_id DESC")
          .with(appliedId)
          .list(row -> new RequestBlock.Span(row.getLong(1), row.getLong(2)));
    } catch (DiskFailedException e) {
      log.warn("request blocks cannot be read: {}", e.getMessage());
      IndexFile.condemnIfDamaged(index.file(), e);
      return List.of();
    }
  }

  private Optional<RequestBlock> block(long lastId) {
    try {
      return index
          .query("SELECT after_id, checksum, requests FROM request_block WHERE last_id = ?")
          .with(lastId)
          .first(row -> RequestBlock.read(row.getLong(1), row.getLong(2), row.getBytes(3)))
          .flatMap(found -> found)
          .filter(found -> found.lastId() == lastId);
    } catch (DiskFailedException e) {
      IndexFile.condemnIfDamaged(index.file(), e);
      return Optional.empty();
    }
  }

  /// Whether the block belongs to this database: its last request must have an equal row.
  private boolean isOfTheseRows(RequestBlock found) {
    RememberedRequest last = found.request(found.count() - 1);
    return rows.at(last.id()).equals(Optional.of(last));
  }

  /// The remembered requests as rows of the main file: stored messages, and the rows of other
  /// requests. Owned by the thread that owns the connection.
  static final class RequestRows {
    private final PreparedQuery messageTime;
    private final PreparedQuery requestTime;
    private final PreparedQuery newestOf;
    private final PreparedQuery requests;

    /// The number of rows in a range, up to the given limit, and the lowest id among them.
    record Newest(int count, long firstId) {}

    RequestRows(Sqlite main) {
      messageTime = main.prepare("SELECT time FROM message WHERE id >= ? ORDER BY id LIMIT 1");
      requestTime = main.prepare("SELECT time FROM request WHERE id >= ? ORDER BY id LIMIT 1");
      // Both tables are in log order, so SQLite merges them without sorting.
      newestOf =
          main.prepare(
              """
              SELECT count(*), coalesce(min(id), 0) FROM (
              SELECT id FROM message WHERE id BETWEEN ?1 AND ?2
              UNION ALL
              SELECT id FROM request WHERE id BETWEEN ?1 AND ?2
              ORDER BY id DESC LIMIT ?3)
              """);
      requests =
          main.prepare(
              """
              SELECT id, time, sender, 1, request_id, payload_high, payload_low, 0, 0 FROM message
              WHERE id BETWEEN ?1 AND ?2
              UNION ALL
              SELECT id, time, principal, 0, '', payload_high, payload_low, key_high, key_low FROM request
              WHERE id BETWEEN ?1 AND ?2
              ORDER BY id
              """);
    }

    /// The lowest id from which on every row has a time of at least `since`.
    long firstSince(long since) {
      // Times never decrease with ascending ids, across both tables.
      return Math.max(firstSince(messageTime, since), firstSince(requestTime, since));
    }

    private static long firstSince(PreparedQuery timeFrom, long since) {
      long from = 0;
      long to = Long.MAX_VALUE;
      while (from < to) {
        long middle = from + (to - from) / 2;
        if (timeFrom.with(middle).first(row -> row.getLong(1) < since).orElse(false)) {
          from = middle + 1;
        } else {
          to = middle;
        }
      }
      return from;
    }

    /// The newest `limit` rows with ids from `fromId` to `toId`, both included.
    Newest newest(long fromId, long toId, int limit) {
      return newestOf
          .with(fromId, toId, limit)
          .first(row -> new Newest(row.getInt(1), row.getLong(2)))
          .orElseThrow();
    }

    /// Passes on all requests with ids from `fromId` to `toId`, both included, in order.
    void read(long fromId, long toId, Consumer<RememberedRequest> into) {
      requests
          .with(fromId, toId)
          .visit(row -> {
            into.accept(requestOf(row));
            return true;
          });
    }

    Optional<RememberedRequest> at(long id) {
      return requests.with(id, id).first(RequestRows::requestOf);
    }

    private static RememberedRequest requestOf(ResultSet row) throws SQLException {
      long id = row.getLong(1);
      long time = row.getLong(2);
      long principal = row.getLong(3);
      boolean isMessage = row.getBoolean(4);
      Digest payload = new Digest(row.getLong(6), row.getLong(7));
      if (isMessage) {
        String requestId = RequestIdColumn.read(row, 5);
        return RememberedRequest.of(
            id, time, new RequestKey(principal, Optional.empty(), requestId, payload));
      }
      return new RememberedRequest(
          id, time, principal, new Digest(row.getLong(8), row.getLong(9)), payload);
    }
  }
}
