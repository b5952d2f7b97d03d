package holdfast.storage.index;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.model.ConversationId;
import holdfast.storage.StoreFixture;
import holdfast.storage.StoreSettings;
import holdfast.storage.sqlite.Sqlite;
import holdfast.util.Cases;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The index matches the rows at every stage of a merge: for the writer with its open transaction,
/// for readers without it, and after rollbacks and restarts.
final class ConversationIndexTest {
  private static final int SEEDS = Cases.of(12);
  private static final int TRANSACTIONS = 150;
  private static final int CONVERSATIONS = 6;

  @TempDir Path temp;

  private Sqlite main;
  private Sqlite reader;
  private ConversationIndex index;

  /// The messages and read marks. The id of each is its position in this list, starting at 1.
  private final List<Row> rows = new ArrayList<>();

  private record Row(ConversationId conversation, long seq, long account, boolean isMessage) {}

  private void open(String name, int weightMax) {
    StoreFixture.open(
            temp.resolve(name), StoreSettings.defaults().withClock(InstantSource.system(), false))
        .close();
    Path file = temp.resolve(name).resolve("holdfast.db");
    main = Sqlite.open(file, 1_024, "synchronous=OFF");
    reader = Sqlite.openQueryOnly(file, 1_024);
    index = ConversationIndex.open(main, weightMax);
    rows.clear();
  }

  @AfterEach
  void close() {
    reader.close();
    main.close();
  }

  private void add(Row row) {
    rows.add(row);
    long id = rows.size();
    main.query(
            row.isMessage
                ? "INSERT INTO message(id, low, high, seq, sender, time, text, reply_to, reply_to_seq,"
                    + " request_id, payload_high, payload_low) VALUES (?, ?, ?, ?, ?, 0, '', 0, 0, '', 0, 0)"
                : "INSERT INTO mark(id, low, high, seq, account) VALUES (?, ?, ?, ?, ?)")
        .with(id, row.conversation.low(), row.conversation.high(), row.seq, row.account)
        .update();
    if (row.isMessage) {
      index.addMessage(id, row.account, row.conversation, row.seq);
    } else {
      index.addMark(id, row.account, row.conversation, row.seq);
    }
  }

  private void commit() {
    main.query("UPDATE state SET applied_id = ?").with(rows.size()).update();
    main.run("COMMIT");
    index.committed();
  }

  /// Adds a random row. Most go to one conversation, so that it has several rows of ids in one
  /// memtable.
  private void addAny(RandomGenerator random) {
    long other = 2L + (random.nextInt(4) > 0 ? 0 : random.nextInt(CONVERSATIONS));
    ConversationId conversation = ConversationId.direct(1, other);
    long account = random.nextBoolean() ? 1 : other;
    long last = index.rows().lastSeq(conversation);
    boolean isMessage = last == 0 || random.nextInt(5) > 0;
    add(new Row(conversation, isMessage ? last + 1 : last, account, isMessage));
  }

  @Test
  void theIndexEqualsTheRowsAfterAnyCommitsRollbacksAndRestarts() {
    for (int seed = 0; seed < SEEDS; seed++) {
      RandomGenerator random = new SplittableRandom(seed);
      int weightMax = List.of(900, 100, 8).get(seed % 3);
      open("seed" + seed, weightMax);
      for (int i = 0; i < TRANSACTIONS; i++) {
        int committed = rows.size();
        main.begin();
        for (int left = random.nextInt(30); left > 0; left--) {
          addAny(random);
        }
        check(index.rows(), rows.size(), random);
        index.read(reader, seen -> check(seen, committed, random));
        if (random.nextInt(5) == 0) {
          main.rollBack();
          index.rolledBack();
          rows.subList(committed, rows.size()).clear();
        } else {
          commit();
        }
        if (random.nextInt(60) == 0) {
          ConversationIndex.build(main, () -> {});
          index = ConversationIndex.open(main, weightMax);
        } else if (random.nextInt(10) == 0) {
          index = ConversationIndex.open(main, weightMax);
        }
      }
      assertTrue(rows.size() - main.number("SELECT id FROM merge_point") < weightMax + 60);
      close();
    }
  }

  private boolean check(IndexRows seen, int upToId, RandomGenerator random) {
    for (long other = 2; other < 2 + CONVERSATIONS; other++) {
      ConversationId conversation = ConversationId.direct(1, other);
      List<Long> ids = new ArrayList<>();
      long readSeq = 0;
      for (int id = 1; id <= upToId; id++) {
        Row row = rows.get(id - 1);
        if (row.conversation.equals(conversation)) {
          readSeq = row.account == other ? row.seq : readSeq;
          if (row.isMessage) {
            ids.add((long) id);
          }
        }
      }
      assertEquals(ids.size(), seen.lastSeq(conversation));
      assertEquals(readSeq, seen.readSeq(other, conversation));
      assertEquals(ids.isEmpty() ? List.of() : List.of(conversation), seen.directs(other, 9));
      assertEquals(ids, seen.ids(conversation, 1, ids.size()));
      if (!ids.isEmpty()) {
        assertEquals(ids.getLast(), seen.head(conversation).orElseThrow().lastId());
        int from = random.nextInt(ids.size());
        int to = random.nextInt(from, ids.size()) + 1;
        assertEquals(ids.subList(from, to), seen.ids(conversation, from + 1, to));
      }
    }
    return true;
  }

  @Test
  void startupMergesALargeBacklogSoThatTheNextStartupNeedNotReadIt() {
    RandomGenerator random = new SplittableRandom(1);
    open("data", 1_000_000);
    main.begin();
    for (int i = 0; i < 10_000; i++) {
      addAny(random);
    }
    commit();
    index = ConversationIndex.open(main, 1_000_000);
    assertEquals(rows.size(), main.number("SELECT id FROM merge_point"));
    check(index.rows(), rows.size(), random);
  }

  @Test
  void aMessageMergesOnlyAFewRows() {
    open("data", 2_000);
    for (int room = 1; room <= 1_000; room++) {
      main.begin();
      long before = main.number("SELECT total_changes()");
      add(new Row(ConversationId.room(room), 1, 1, true));
      long changes = main.number("SELECT total_changes()") - before;
      assertTrue(changes <= 8, changes + " rows were written");
      commit();
    }
    assertTrue(main.number("SELECT id FROM merge_point") >= 600);
  }
}
