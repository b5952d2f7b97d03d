package holdfast.storage.index;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.chat.dedup.DedupEntry;
import holdfast.chat.model.Digest;
import holdfast.chat.model.EntryId;
import holdfast.chat.model.RequestKey;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.util.Cases;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DedupTableLoaderTest {
  private static final int SEEDS = Cases.of(120);
  private static final long TIMELINE_IDS = EntryId.of(1L << EntryId.TERM_BITS, 1) - 1;

  @TempDir Path temp;

  @Test
  void theNewestRequestsAreLoadedForAnyLimitAndAge() {
    try (Sqlite main = Sqlite.open(temp.resolve("main.db"), 1_024)) {
      main.begin();
      Schema.MAIN.create(main);
      for (long seed = 0; seed < SEEDS; seed++) {
        RandomGenerator random = new SplittableRandom(seed);
        main.run("DELETE FROM message");
        main.run("DELETE FROM request");
        check(main, stored(main, random.nextInt(150), random), random, "seed " + seed);
      }
    }
  }

  private static void check(
      Sqlite main, List<DedupEntry> all, RandomGenerator random, String where) {
    long lastTime = all.isEmpty() ? 0 : all.getLast().time();
    for (int i = 0; i < 8; i++) {
      long since = i == 0 ? Long.MIN_VALUE : random.nextLong(lastTime + 2);
      int limit = i < 2 ? Integer.MAX_VALUE : 1 + random.nextInt(all.size() + 2);
      int old = (int) all.stream().filter(request -> request.time() < since).count();
      int first = Math.max(old, all.size() - limit);
      List<DedupEntry> found = new ArrayList<>();
      long before = DedupTableLoader.load(main, since, limit, found::add);
      assertEquals(all.subList(first, all.size()), found, where);
      assertEquals(first == 0 ? 0 : all.get(first - 1).id(), before, where);
    }
  }

  /// Stores and returns random requests. Their ids have small gaps, and sometimes start a new
  /// timeline. Many share a timestamp.
  private static List<DedupEntry> stored(Sqlite main, int count, RandomGenerator random) {
    List<DedupEntry> all = new ArrayList<>();
    long id = 0;
    long time = random.nextInt(3);
    for (int i = 0; i < count; i++) {
      id += 1 + random.nextInt(3);
      if (random.nextInt(60) == 0) {
        id += TIMELINE_IDS * (1 + random.nextInt(5));
      }
      time += random.nextInt(3) == 0 ? random.nextInt(9) : 0;
      all.add(random.nextInt(3) == 0 ? request(main, id, time) : message(main, id, time));
    }
    return all;
  }

  private static DedupEntry message(Sqlite main, long id, long time) {
    RequestKey key = new RequestKey(id % 5, Optional.empty(), "q" + id, new Digest(id, ~id));
    main.query(
            "INSERT INTO message(id, sender, time, payload_high, payload_low, request_id, low, high,"
                + " seq, text, reply_to, reply_to_seq) VALUES (?, ?, ?, ?, ?, ?, 1, 2, 1, '', 0, 0)")
        .with(id, key.account(), time, id, ~id)
        .set(6, key.requestId())
        .update();
    return DedupEntry.of(id, time, key);
  }

  private static DedupEntry request(Sqlite main, long id, long time) {
    main.query(
            "INSERT INTO request(id, time, principal, key_high, key_low, payload_high, payload_low,"
                + " code, message) VALUES (?, ?, ?, ?, ?, ?, ?, '', '')")
        .with(id, time, -id, ~id, id, id, 7)
        .update();
    return new DedupEntry(id, time, -id, new Digest(~id, id), new Digest(id, 7));
  }
}
