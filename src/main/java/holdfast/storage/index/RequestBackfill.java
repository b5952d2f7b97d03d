package holdfast.storage.index;

import holdfast.storage.index.DedupTableLoader.RequestRows;
import holdfast.storage.index.RequestBlock.RequestPacker.Kept;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.Sqlite;
import java.util.Optional;

/// Packs older requests that are in no block, because the index had more urgent work when they were
/// remembered. Reads them from their rows, newest first, one block at a time with pauses. Otherwise
/// a start after many writes would have to read all these rows before it can serve clients.
///
/// The rows are committed, but a power failure may undo them; the next start then deletes the block
/// (see `IndexFile.open`). Owned by the thread that writes the index.
public final class RequestBackfill {
  private final Sqlite main;
  private final RequestRows rows;
  private final IndexFile index;
  private final int blockRequests;
  private final BackgroundThrottle throttle;

  /// Present while there may be work.
  private Optional<Kept> kept = Optional.empty();

  private long restUntil = System.nanoTime();

  /// @param main a connection for this thread only
  /// @param blockRequests the number of requests in a block
  public RequestBackfill(
      Sqlite main, IndexFile index, int blockRequests, BackgroundThrottle throttle) {
    this.main = main;
    this.throttle = throttle;
    rows = new RequestRows(main);
    this.index = index;
    this.blockRequests = blockRequests;
  }

  /// A block was stored; earlier ones may be missing.
  void onPut(Kept of) {
    kept = Optional.of(of);
  }

  /// How long to wait for more urgent work before the next step; `Long.MAX_VALUE` if there is no
  /// work.
  long restNanos() {
    return kept.isPresent() ? Math.max(0, restUntil - System.nanoTime()) : Long.MAX_VALUE;
  }

  /// Stores the newest missing block.
  void step() {
    throttle.begin();
    Kept wanted = kept.orElseThrow();
    // Messages may be purged meanwhile.
    Optional<RequestBlock> missing =
        PreparedQuery.inTransaction(
            main.query("BEGIN"), main.query("COMMIT"), () -> newestMissing(wanted));
    if (missing.isPresent()) {
      index.putRequests(missing.get(), wanted.blocks());
      index.checkpointIfLong();
    } else {
      kept = Optional.empty();
    }
    restUntil = System.nanoTime() + throttle.restNanos();
  }

  /// Creates the newest missing block. It ends a range of ids with a request that is in no block,
  /// older than the newest block and not older than what is kept.
  private Optional<RequestBlock> newestMissing(Kept wanted) {
    long toId = Long.MAX_VALUE;
    int blocks = 0;
    for (RequestBlock.Span span : index.requestSpans(wanted.blocks())) {
      if (blocks > 0 && hasRows(span.lastId() + 1, toId, wanted)) {
        return Optional.of(packed(toId, wanted));
      }
      toId = Math.min(toId, span.afterId());
      blocks++;
    }
    boolean more = blocks > 0 && blocks < wanted.blocks();
    return more && hasRows(0, toId, wanted) ? Optional.of(packed(toId, wanted)) : Optional.empty();
  }

  private boolean hasRows(long fromId, long toId, Kept wanted) {
    long from = Math.max(fromId, wanted.oldestId());
    return from <= toId && rows.newest(from, toId, 1).count() > 0;
  }

  /// Packs the newest requests up to `toId` into a full block, even if some are in another one,
  /// too. So the kept blocks always have enough requests.
  private RequestBlock packed(long toId, Kept wanted) {
    RequestRows.Newest newest = rows.newest(wanted.oldestId(), toId, blockRequests);
    boolean full = newest.count() == blockRequests;
    long afterId = (full ? newest.firstId() : wanted.oldestId()) - 1;
    RequestBlock.Packer packer =
        new RequestBlock.Packer(afterId, RequestBlock.room(newest.count()));
    rows.read(
        newest.firstId(),
        toId,
        request -> {
          packer.add(request);
          throttle.breathe();
        });
    return packer.block();
  }
}
