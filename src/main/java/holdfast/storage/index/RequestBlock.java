package holdfast.storage.index;

import holdfast.chat.dedup.RequestTable.RememberedRequest;
import holdfast.chat.model.Digest;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;

/// A block of consecutive remembered requests as numbers. Reading it at the start takes a tenth of
/// the time of reading the rows. It has all requests with ids above `afterId` up to its last one,
/// and at least one.
///
/// @param bytes seven 64-bit numbers for each request, as written by `Packer`
public record RequestBlock(long afterId, byte[] bytes) {
  private static final int REQUEST_BYTES = 7 * Long.BYTES;
  private static final VarHandle NUMBER =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  /// The range of a block: all requests with ids above `afterId` up to `lastId`.
  record Span(long afterId, long lastId) {}

  /// Fills a block, one request at a time.
  static final class Packer {
    private final long afterId;
    private final byte[] bytes;
    private int used;

    /// @param room the array for the block, which is overwritten completely
    Packer(long afterId, byte[] room) {
      this.afterId = afterId;
      bytes = room;
    }

    void add(RememberedRequest request) {
      NUMBER.set(bytes, used, request.id());
      NUMBER.set(bytes, used + 8, request.time());
      NUMBER.set(bytes, used + 16, request.principal());
      NUMBER.set(bytes, used + 24, request.key().high());
      NUMBER.set(bytes, used + 32, request.key().low());
      NUMBER.set(bytes, used + 40, request.payload().high());
      NUMBER.set(bytes, used + 48, request.payload().low());
      used += REQUEST_BYTES;
    }

    int count() {
      return used / REQUEST_BYTES;
    }

    boolean isFull() {
      return used == bytes.length;
    }

    /// The full block; nothing may be added afterwards.
    RequestBlock block() {
      return new RequestBlock(afterId, bytes);
    }
  }

  /// Allocates the array for a block of this many requests.
  static byte[] room(int requests) {
    return new byte[REQUEST_BYTES * requests];
  }

  /// Creates the block from stored bytes. Empty if the checksum is wrong.
  static Optional<RequestBlock> read(long afterId, long checksum, byte[] bytes) {
    RequestBlock block = new RequestBlock(afterId, bytes);
    boolean sound =
        bytes.length > 0 && bytes.length % REQUEST_BYTES == 0 && block.checksum() == checksum;
    return sound ? Optional.of(block) : Optional.empty();
  }

  /// CRC-32C over `afterId` and all requests.
  long checksum() {
    CRC32C crc = new CRC32C();
    crc.update(ByteBuffer.allocate(Long.BYTES).putLong(afterId).flip());
    crc.update(bytes);
    return crc.getValue();
  }

  public int count() {
    return bytes.length / REQUEST_BYTES;
  }

  long lastId() {
    return id(count() - 1);
  }

  long id(int place) {
    return number(REQUEST_BYTES * place);
  }

  private long number(int at) {
    return (long) NUMBER.get(bytes, at);
  }

  public RememberedRequest request(int place) {
    int at = REQUEST_BYTES * place;
    return new RememberedRequest(
        number(at),
        number(at + 8),
        number(at + 16),
        new Digest(number(at + 24), number(at + 32)),
        new Digest(number(at + 40), number(at + 48)));
  }

  /// The number of requests with ids below `id`.
  int countBelow(long id) {
    int from = 0;
    int to = count();
    while (from < to) {
      int middle = (from + to) / 2;
      if (id(middle) < id) {
        from = middle + 1;
      } else {
        to = middle;
      }
    }
    return from;
  }

  /// Packs requests into blocks as they are remembered, and passes full and committed blocks to the
  /// thread that writes the index. It never waits; a lost block only makes the next start a little
  /// slower. Owned by the replica thread.
  public static final class RequestPacker {
    /// The number of blocks kept in addition to those that the kept requests fill. The oldest and
    /// the newest may be needed only in part, and blocks that were packed later may overlap.
    private static final int BLOCKS_EXTRA = 8;

    private final MemtableList memtableList;
    private final int blockRequests;

    /// The full blocks of the open transaction.
    private final List<RequestBlock> full = new ArrayList<>();

    /// The array of a dropped block, for reuse. With very many writes all blocks are dropped after
    /// waiting for a while, and by then they are in the garbage collector's old generation, whose
    /// collection would pause the server.
    private Optional<byte[]> spare = Optional.empty();

    private RequestBlock.Packer filling;

    /// The number of committed requests in `filling`.
    private int committed;

    /// Whether `filling` has every request since its beginning. False until `follow` is called.
    private boolean following;

    private Kept kept = new Kept(0, 0);

    /// The number of blocks to keep, and the lowest id of a request that is needed.
    record Kept(int blocks, long oldestId) {}

    /// A full block with the limits for keeping blocks.
    public record Full(RequestBlock block, Kept kept) {}

    /// @param blockRequests the number of requests in a block
    public RequestPacker(MemtableList memtableList, int blockRequests) {
      this.memtableList = memtableList;
      this.blockRequests = blockRequests;
      filling = new RequestBlock.Packer(0, RequestBlock.room(blockRequests));
    }

    /// Sets the limits: at most `requests` requests are kept, and none with an id below `oldestId`.
    public void keep(int requests, long oldestId) {
      kept = new Kept(requests / blockRequests + BLOCKS_EXTRA, oldestId);
    }

    /// Starts a new block. From now on every request with an id above `afterId` will be added. An
    /// unfinished block is dropped.
    public void follow(long afterId) {
      full.clear();
      begin(afterId);
      following = true;
    }

    private void begin(long afterId) {
      filling =
          new RequestBlock.Packer(afterId, spare.orElseGet(() -> RequestBlock.room(blockRequests)));
      spare = Optional.empty();
      committed = 0;
    }

    /// Adds the newest request. Called for every request that is remembered.
    public void add(RememberedRequest request) {
      if (following) {
        filling.add(request);
        if (filling.isFull()) {
          full.add(filling.block());
          begin(request.id());
        }
      }
    }

    /// Everything added was committed.
    public void committed() {
      committed = filling.count();
      if (!full.isEmpty()) {
        for (RequestBlock block : full) {
          memtableList
              .offer(new Full(block, kept))
              .ifPresent(old -> spare = Optional.of(old.block().bytes()));
        }
        full.clear();
      }
    }

    /// Everything added since the last commit was rolled back. If there was anything, the requests
    /// will be loaded again, which calls `follow`.
    public void rolledBack() {
      if (filling.count() != committed || !full.isEmpty()) {
        full.clear();
        begin(0);
        following = false;
      }
    }
  }
}
