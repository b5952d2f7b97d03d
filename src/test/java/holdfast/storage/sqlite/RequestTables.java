package holdfast.storage.sqlite;

import holdfast.chat.dedup.RequestTable.RememberedRequest;
import holdfast.chat.model.Digest;
import holdfast.chat.model.EntryId;
import holdfast.chat.model.RequestKey;
import holdfast.storage.index.IndexFile;
import holdfast.storage.index.MemtableList;
import holdfast.storage.index.RequestBlock;
import holdfast.storage.index.RequestBlock.RequestPacker;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/// A main file with remembered requests, and an index with blocks of them.
public final class RequestTables implements AutoCloseable {
  /// More than any test stores.
  public static final int ALL = 10_000;

  private static final long TIMELINE_IDS = EntryId.of(1L << EntryId.TERM_BITS, 1) - 1;

  public final Sqlite main;
  public final IndexFile index;
  public final Sqlite indexReader;
  private final PreparedQuery addMessage;
  private final PreparedQuery addRequest;

  public RequestTables(Path temp) throws IOException {
    main = Sqlite.open(temp.resolve("main.db"), 1_024);
    main.run("PRAGMA synchronous=OFF");
    Schema.MAIN.create(main);
    index = IndexFile.create(temp.resolve("index.db"), "key");
    indexReader = Sqlite.open(temp.resolve("index.db"), 1_024);
    addMessage =
        main.prepare(
            "INSERT INTO message(id, low, high, seq, sender, time, text, reply_to, reply_to_seq,"
                + " request_id, payload_high, payload_low) VALUES (?, 1, 2, ?, ?, ?, '', 0, 0, ?, ?, ?)");
    addRequest =
        main.prepare(
            "INSERT INTO request(id, time, principal, key_high, key_low, payload_high, payload_low,"
                + " code, message) VALUES (?, ?, ?, ?, ?, ?, ?, '', '')");
  }

  @Override
  public void close() {
    indexReader.close();
    index.close();
    main.close();
  }

  /// Removes all rows and blocks.
  public void clear() {
    for (String table : List.of("message", "request")) {
      main.run("DELETE FROM " + table);
    }
    indexReader.run("DELETE FROM request_block");
  }

  private RememberedRequest message(long id, long time) {
    RequestKey key = new RequestKey(id % 5, Optional.empty(), "q" + id, new Digest(id, ~id));
    addMessage.with(id, id, key.account(), time).set(5, key.requestId());
    addMessage.set(6, key.payload().high()).set(7, key.payload().low()).update();
    return RememberedRequest.of(id, time, key);
  }

  private RememberedRequest request(long id, long time) {
    RememberedRequest made =
        new RememberedRequest(id, time, -id, new Digest(~id, id), new Digest(id, 7));
    addRequest
        .with(id, time, made.principal(), made.key().high(), made.key().low(), id, 7)
        .update();
    return made;
  }

  /// The blocks that a packer passes on while these are remembered in small transactions, some of
  /// which are rolled back.
  public List<RequestBlock> packed(
      List<RememberedRequest> all, int blockRequests, int lost, RandomGenerator random) {
    MemtableList memtableList = new MemtableList(16);
    RequestPacker packer = new RequestPacker(memtableList, blockRequests);
    packer.keep(ALL, 0);
    packer.follow(0);
    List<RequestBlock> blocks = new ArrayList<>();
    for (RememberedRequest request : all) {
      packer.add(request);
      if (random.nextInt(3) == 0) {
        packer.committed();
      }
      drain(memtableList, lost, random, blocks);
    }
    packer.committed();
    drain(memtableList, lost, random, blocks);
    return blocks;
  }

  private static void drain(
      MemtableList memtableList, int lost, RandomGenerator random, List<RequestBlock> into) {
    Optional<RequestPacker.Full> full = memtableList.takeBlock();
    while (full.isPresent()) {
      if (random.nextInt(100) >= lost) {
        into.add(full.get().block());
      }
      full = memtableList.takeBlock();
    }
  }

  /// The requests of these that must be kept.
  public static List<RememberedRequest> newest(List<RememberedRequest> all, long since, int limit) {
    List<RememberedRequest> recent = all.stream().filter(r -> r.time() >= since).toList();
    return recent.subList(Math.max(0, recent.size() - limit), recent.size());
  }

  /// Stores and returns random requests with ids a few apart and sometimes a new timeline. Several
  /// often have the same time.
  public List<RememberedRequest> stored(int count, RandomGenerator random) {
    List<RememberedRequest> all = new ArrayList<>();
    long id = 0;
    long time = random.nextInt(3);
    for (int i = 0; i < count; i++) {
      id += 1 + random.nextInt(3);
      if (random.nextInt(60) == 0) {
        id += TIMELINE_IDS * (1 + random.nextInt(5));
      }
      time += random.nextInt(3) == 0 ? random.nextInt(9) : 0;
      all.add(random.nextInt(3) == 0 ? request(id, time) : message(id, time));
    }
    return all;
  }

  public static List<RememberedRequest> requestsOf(RequestBlock block) {
    List<RememberedRequest> found = new ArrayList<>();
    for (int i = 0; i < block.count(); i++) {
      found.add(block.request(i));
    }
    return found;
  }
}
