package holdfast.storage.index;

import static java.nio.charset.StandardCharsets.UTF_8;

import holdfast.chat.dedup.DedupEntry;
import holdfast.chat.model.Digest;
import holdfast.chat.model.RequestKey;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.RawRow;
import holdfast.storage.sqlite.Sqlite;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.Consumer;

/// Loads the newest entries of the request deduplication table from the tables `message` and
/// `request`. Both are in log order, so SQLite merges them without sorting.
public final class DedupTableLoader {
  private DedupTableLoader() {}

  /// See `ChatState.newestRequests`.
  public static long load(Sqlite main, long since, int limit, Consumer<DedupEntry> into) {
    // A row with a higher id never has an earlier time, even if one row is in the table `message`
    // and the other in `request`.
    long recent = Math.max(firstSince(main, "message", since), firstSince(main, "request", since));
    // The id range is a cheap upper bound on the number of rows. Counting them exactly would need a
    // second scan.
    boolean allFit = newest(main, recent, Long.MAX_VALUE, 0) - oldest(main, recent) < limit;
    long from = allFit ? recent : Math.max(recent, newest(main, recent, Long.MAX_VALUE, limit) + 1);
    Consumer<DedupEntry> ordered = new InOrder(main.number("SELECT time FROM state"), into);
    main.query(
            """
            SELECT id, time, sender, payload_high, payload_low, 1, request_id, 0 FROM message
            WHERE id >= ?1
            UNION ALL
            SELECT id, time, principal, payload_high, payload_low, 0, key_high, key_low FROM request
            WHERE id >= ?1
            ORDER BY id
            """)
        .with(from)
        .visit(row -> {
          ordered.accept(RawRow.read(row, DedupTableLoader::requestOf));
          return true;
        });
    // The newest request that is left out may have lost its row to retention or to clearing.
    long deleted =
        Math.max(new ExpiredRows(main).newestId(), new ClearedRows(main).prefix().upTo());
    return Math.max(newest(main, 0, from - 1, 0), deleted);
  }

  /// Forces ids and times to ascend, as the deduplication table requires. An entry with an
  /// out-of-order id is skipped, and an out-of-order time is clamped. Otherwise one bit flip in a
  /// row would make every startup fail.
  private static final class InOrder implements Consumer<DedupEntry> {
    private final long timeMax;
    private final Consumer<DedupEntry> into;
    private long lastId;
    private long lastTime;

    /// @param clusterTime the time of the last command, or 0 if it is unknown
    InOrder(long clusterTime, Consumer<DedupEntry> into) {
      this.timeMax = clusterTime > 0 ? clusterTime : Long.MAX_VALUE;
      this.into = into;
    }

    @Override
    public void accept(DedupEntry request) {
      if (request.id() > lastId) {
        lastId = request.id();
        lastTime = Math.max(lastTime, Math.min(request.time(), timeMax));
        into.accept(
            new DedupEntry(
                lastId, lastTime, request.principal(), request.key(), request.payload()));
      }
    }
  }

  /// Returns the lowest id such that all rows from that id on have a time of at least `since`.
  private static long firstSince(Sqlite main, String table, long since) {
    PreparedQuery timeFrom =
        main.query("SELECT time FROM " + table + " WHERE id >= ? ORDER BY id LIMIT 1");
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

  /// Returns the lowest command id of at least `fromId` in the tables `message` and `request`, or 0
  /// if there is none.
  private static long oldest(Sqlite main, long fromId) {
    return main.query(
            """
            SELECT id FROM message WHERE id >= ?1 UNION ALL SELECT id FROM request WHERE id >= ?1
            ORDER BY id LIMIT 1
            """)
        .with(fromId)
        .first(row -> row.getLong(1))
        .orElse(0L);
  }

  /// Returns the highest command id between `fromId` and `toId` in the tables `message` and
  /// `request`, or 0 if there is none.
  ///
  /// @param skipped the number of ids to ignore at the top of the range; 1 selects the
  ///   second-highest id
  private static long newest(Sqlite main, long fromId, long toId, int skipped) {
    return main.query(
            """
            SELECT id FROM message WHERE id BETWEEN ?1 AND ?2
            UNION ALL SELECT id FROM request WHERE id BETWEEN ?1 AND ?2
            ORDER BY id DESC LIMIT 1 OFFSET ?3
            """)
        .with(fromId, toId, skipped)
        .first(row -> row.getLong(1))
        .orElse(0L);
  }

  private static DedupEntry requestOf(RawRow row) throws SQLException {
    long id = row.integer(1);
    long time = row.integer(2);
    long principal = row.integer(3);
    Digest payload = new Digest(row.integer(4), row.integer(5));
    boolean isMessage = row.integer(6) != 0;
    return isMessage
        ? DedupEntry.of(
            id,
            time,
            new RequestKey(principal, Optional.empty(), new String(row.bytes(7), UTF_8), payload))
        : new DedupEntry(id, time, principal, new Digest(row.integer(7), row.integer(8)), payload);
  }
}
