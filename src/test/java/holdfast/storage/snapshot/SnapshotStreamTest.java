package holdfast.storage.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatBench;
import holdfast.chat.Command;
import holdfast.chat.TestCommands;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.EntryId;
import holdfast.client.DirectClient;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.SnapshotPart;
import holdfast.storage.DatabaseCheck;
import holdfast.storage.RandomChat;
import holdfast.storage.SnapshotTransfer;
import holdfast.storage.SqliteStore;
import holdfast.storage.StoreFixture;
import holdfast.storage.StoreSettings;
import holdfast.storage.TimelineServer;
import holdfast.storage.chat.ChatModel;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.StoreException;
import holdfast.storage.sqlite.Tables;
import holdfast.util.Cases;
import holdfast.wire.ClientCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Snapshot transfers: parts from several servers that keep writing add up to one consistent copy.
final class SnapshotStreamTest {
  private static final int SEEDS = Cases.of(8);
  private static final int COMMANDS = 1_000;
  private static final StoreSettings SETTINGS = new StoreSettings(32, 32 << 10);

  @TempDir Path temp;

  /// A server that applies the shared log, possibly lagging behind the others.
  private final class Sender implements AutoCloseable {
    final StoreFixture fixture;
    final boolean withLog;
    SnapshotStore.Source source;
    private long term;

    Sender(String name, boolean withLog) {
      this.withLog = withLog;
      fixture = new StoreFixture(temp.resolve(name), SETTINGS);
      fixture.store.snapshots().tableBytes = 2_000;
      source = fixture.store.snapshots().source(0, withLog);
    }

    void follow(List<Command> log, long upTo) {
      long from = fixture.store.appliedIndex();
      if (from < upTo) {
        fixture.write(log.subList((int) from, (int) upTo));
      }
    }

    /// Compacts part of the log while it is being copied.
    void compact(RandomGenerator random) {
      fixture.store.compact(random.nextLong(fixture.store.appliedIndex() + 1), 0);
    }

    /// Restarts the transfer, as after an election.
    void restart() {
      source.close();
      source = fixture.store.snapshots().source(++term, withLog);
    }

    @Override
    public void close() {
      source.close();
      fixture.close();
    }
  }

  /// Covers elections, lost and duplicate parts, restarts of the receiver, and continuous writes.
  @Test
  void partsOfSeveralServersMakeOneConsistentCopy() throws Exception {
    for (long seed = 0; seed < SEEDS; seed++) {
      RandomGenerator random = new SplittableRandom(seed);
      Supplier<Command> chat = chat(random);
      List<Command> log = new ArrayList<>();
      boolean withLog = random.nextBoolean();
      try (Sender one = new Sender("one" + seed, withLog);
          Sender two = new Sender("two" + seed, withLog);
          Sender other = new Sender("other" + seed, withLog)) {
        Path directory = temp.resolve("receiver" + seed);
        int parts = copy(random, chat, log, List.of(one, two), directory);
        assertTrue(parts > 8, parts + " parts");
        try (StoreFixture installed = new StoreFixture(directory, SETTINGS)) {
          other.follow(log, installed.store.appliedIndex());
          // Both have applied the same commands, so all tables must be equal.
          assertEqualTables(other.fixture.store, installed.store, "seed " + seed);
          if (withLog) {
            assertEqualLogs(other.fixture.store, installed.store);
          }
        }
      }
    }
  }

  /// Returns a source of random commands. They are also applied to a model, without which a
  /// `RandomChat` would only register accounts.
  private static Supplier<Command> chat(RandomGenerator random) {
    ChatModel model = new ChatModel();
    RandomChat chat = new RandomChat(random, model);
    return () -> {
      Command command = chat.next();
      var _ = model.apply(command);
      return command;
    };
  }

  private static int copy(
      RandomGenerator random,
      Supplier<Command> chat,
      List<Command> log,
      List<Sender> senders,
      Path directory)
      throws Exception {
    int parts = 0;
    try (SqliteStore receiver = StoreFixture.open(directory, SETTINGS)) {
      Sender sender = senders.getFirst();
      while (true) {
        // Slow down the writes towards the end, so that the copy catches up.
        for (int i = random.nextInt(log.size() < COMMANDS ? 150 : 8); i > 0; i--) {
          log.add(chat.get());
        }
        for (Sender each : senders) {
          each.follow(log, log.size() - random.nextInt(Math.min(log.size(), 20) + 1));
        }
        if (random.nextInt(20) == 0) {
          sender = senders.get(random.nextInt(senders.size()));
          sender.restart();
        }
        if (random.nextInt(20) == 0) {
          sender.compact(random);
        }
        if (random.nextInt(20) == 0) {
          receiver.snapshots().pause();
        }
        // Every third part has several steps.
        long bytes = SnapshotStore.PART_BYTES * (random.nextInt(3) == 0 ? random.nextInt(2, 6) : 1);
        Optional<SnapshotPart> part =
            sender.source.next(receiver.snapshots().reached(), true, bytes);
        if (part.isEmpty() || random.nextInt(10) == 0) {
          // This sender is behind the other one, or the part was lost.
          continue;
        }
        parts++;
        boolean complete = receiver.snapshots().add(part.get());
        assertFalse(!complete && receiver.snapshots().add(part.get()), "twice");
        if (complete && log.size() >= COMMANDS) {
          receiver.snapshots().prepare(receiver.clusterId());
          receiver.snapshots().installAtNextStart();
          return parts;
        }
      }
    }
  }

  private static void assertEqualTables(SqliteStore expected, SqliteStore actual, String hint)
      throws InterruptedException {
    assertEquals(expected.appliedIndex(), actual.appliedIndex(), hint);
    DatabaseCheck.Result one = expected.check().run(expected.appliedIndex());
    DatabaseCheck.Result other = actual.check().run(actual.appliedIndex());
    assertEquals(List.of(), other.faults(), hint);
    assertEquals(one.tables(), other.tables(), hint);
  }

  private static void assertEqualLogs(SqliteStore expected, SqliteStore actual) {
    long first = actual.storedLog(StoreFixture.membership(0, 1)).compacted().index() + 1;
    assertEquals(expected.lastIndex(), actual.lastIndex());
    if (first <= actual.lastIndex()) {
      assertEquals(
          expected.read(first, Integer.MAX_VALUE, Long.MAX_VALUE),
          actual.read(first, Integer.MAX_VALUE, Long.MAX_VALUE));
    }
  }

  // ---- resuming

  @Test
  void onlyAServerWithTheSameHistoryResumesACopy() {
    try (StoreFixture source = new StoreFixture(temp.resolve("source"), SETTINGS)) {
      source.write(List.of(new Command.Noop(), new Command.Noop()));
      Map<Long, byte[]> digests = new HashMap<>();
      digests.put(2L, source.store.runningDigest());
      LongFunction<Optional<byte[]>> same = index -> Optional.ofNullable(digests.get(index));
      SnapshotCursor cursor =
          SnapshotCursor.parse(SnapshotTransfer.snapshotOf(source.store).getLast().to());
      assertTrue(cursor.canBeResumedBy("another", 1, same));
      assertFalse(cursor.canBeResumedBy("another", 1, _ -> Optional.of(new byte[32])));
      assertFalse(cursor.canBeResumedBy("another", 1, _ -> Optional.empty()));
      assertTrue(cursor.canBeResumedBy(source.store.memberKey(), 1, _ -> Optional.empty()));
      assertFalse(
          cursor.canBeResumedBy(source.store.memberKey(), 2, _ -> Optional.empty()),
          "it may have another history in a later term");
      assertFalse(SnapshotCursor.parse("").canBeResumedBy("another", 1, same));
      assertFalse(SnapshotCursor.parse("1 2 x 4 5 6 7 8 9 0").canBeResumedBy("another", 1, same));
    }
  }

  /// The key of an invite code is part of a digest, so it may be negative.
  @Test
  void smallTablesThatAreSentAgainReplaceRowsWithNegativeKeys() throws Exception {
    try (StoreFixture source = new StoreFixture(temp.resolve("source"), SETTINGS);
        SqliteStore receiver = StoreFixture.open(temp.resolve("receiver"), SETTINGS)) {
      Digest code = new Digest(-2, 0);
      source.write(
          List.of(new Command.SetInviteCode(1, ChatBench.request(0, "code", ""), code, 0, 9, 9)));
      assertTrue(source.store.chat().inviteCode(code).isPresent());
      for (SnapshotPart part : SnapshotTransfer.snapshotOf(source.store)) {
        receiver.snapshots().add(part);
      }
      source.write(List.of(new Command.Noop()));
      try (SnapshotStore.Source resumed = source.store.snapshots().source(1, false)) {
        SnapshotPart part = resumed.next(receiver.snapshots().reached(), true).orElseThrow();
        assertTrue(receiver.snapshots().add(part));
      }
    }
  }

  /// The second source has the same state and term as the first, but cuts the tail differently.
  @Test
  void anInterruptedTailIsCompletedOnAnIdleServer() throws Exception {
    int codes = 200;
    try (StoreFixture source = new StoreFixture(temp.resolve("source"), SETTINGS)) {
      List<Command> commands = new ArrayList<>();
      for (int i = 1; i <= codes; i++) {
        Digest code = new Digest(i, 1);
        commands.add(
            new Command.SetInviteCode(1, ChatBench.request(0, "c" + i, ""), code, 0, 9, 9));
      }
      source.write(commands);
      try (SqliteStore receiver = StoreFixture.open(temp.resolve("receiver"), SETTINGS)) {
        SnapshotStore copy = receiver.snapshots();
        try (SnapshotStore.Source first = source.store.snapshots().source(1, false)) {
          while (SnapshotCursor.parse(copy.reached()).chunk() == 0) {
            assertFalse(copy.add(first.next(copy.reached(), true, 500).orElseThrow()));
          }
        }
        try (SnapshotStore.Source second = source.store.snapshots().source(1, false)) {
          for (int parts = 0;
              !copy.add(second.next(copy.reached(), true, 300).orElseThrow());
              parts++) {
            assertTrue(parts < codes, "the tail does not end");
          }
        }
        copy.prepare(Optional.empty());
        copy.installAtNextStart();
      }
      try (SqliteStore installed = StoreFixture.open(temp.resolve("receiver"), SETTINGS)) {
        assertEquals(codes, installed.chat().inviteCodeCount(0));
      }
    }
  }

  @Test
  void aCopyOfAnotherHistoryStartsOver() throws Exception {
    try (StoreFixture wrong = new StoreFixture(temp.resolve("wrong"), SETTINGS);
        StoreFixture right = new StoreFixture(temp.resolve("right"), SETTINGS);
        SqliteStore receiver = StoreFixture.open(temp.resolve("receiver"), SETTINGS)) {
      RandomChat chat = new RandomChat(new SplittableRandom(1), new ChatModel());
      for (int i = 0; i < 300; i++) {
        wrong.write(chat.next());
      }
      right.write(List.of(new Command.Noop(), new Command.Noop()));
      for (SnapshotPart part : SnapshotTransfer.snapshotOf(wrong.store)) {
        receiver.snapshots().add(part);
      }
      try (SnapshotStore.Source source = right.store.snapshots().source(1, false)) {
        SnapshotPart part = source.next(receiver.snapshots().reached(), false).orElseThrow();
        assertTrue(receiver.snapshots().add(part));
      }
      assertEquals(
          new LogPosition(StoreFixture.TERM, 2), receiver.snapshots().prepare(Optional.empty()));
    }
  }

  /// The texts are random, so that compressing gains little.
  @Test
  void aPartFitsIntoItsFrameInBase64() throws Exception {
    try (StoreFixture source = new StoreFixture(temp.resolve("source"), SETTINGS)) {
      source.write(TimelineServer.register("alice", "r"));
      RandomGenerator random = new SplittableRandom(1);
      List<Command> sends = new ArrayList<>();
      for (int i = 0; i < 1_200; i++) {
        StringBuilder text = new StringBuilder();
        random.ints(random.nextInt(1, 4_000), '!', '~').forEach(text::appendCodePoint);
        sends.add(
            TestCommands.send(
                1,
                TimelineServer.request(1, "s" + i),
                ConversationId.direct(1, 1),
                text.toString(),
                Optional.empty()));
      }
      source.write(sends);
      int ordinary = largestPartInBase64(source.store, SnapshotStore.PART_BYTES);
      int large = largestPartInBase64(source.store, Long.MAX_VALUE);
      assertTrue(ordinary < ClientCodec.LINE_BYTES_MAX - 1_000, ordinary + " bytes");
      assertTrue(large < DirectClient.LINE_BYTES_MAX - 1_000, large + " bytes");
      assertTrue(large > 3 * ordinary, large + " and " + ordinary + " bytes");
    }
  }

  private static int largestPartInBase64(SqliteStore store, long wantedBytes) {
    try (SnapshotStore.Source source = store.snapshots().source(1, false)) {
      SnapshotPart part = source.next("", true, wantedBytes).orElseThrow();
      int largest = part.rows().length;
      while (!part.last()) {
        part = source.next(part.to(), true, wantedBytes).orElseThrow();
        largest = Math.max(largest, part.rows().length);
      }
      return Math.ceilDiv(largest, 3) * 4;
    }
  }

  // ---- receiving

  @Test
  void aCorruptPartIsRejectedAndTheCopyIsKept() throws Exception {
    try (StoreFixture source = new StoreFixture(temp.resolve("source"), SETTINGS);
        SqliteStore receiver = StoreFixture.open(temp.resolve("receiver"), SETTINGS)) {
      source.write(List.of(new Command.Noop(), new Command.Noop()));
      SnapshotPart part = SnapshotTransfer.snapshotOf(source.store).getFirst();
      byte[] rows = part.rows().clone();
      rows[rows.length / 2] ^= 1;
      SnapshotPart corrupt =
          new SnapshotPart(part.from(), part.to(), part.schema(), part.last(), part.bytes(), rows);
      assertThrows(IOException.class, () -> receiver.snapshots().add(corrupt));
      assertEquals("", receiver.snapshots().reached());
      assertTrue(receiver.snapshots().add(part));
    }
  }

  @Test
  void aMessageThatTheIndexContradictsIsCopiedOnlyOnceOthersConfirmTheRows() {
    try (StoreFixture source = new StoreFixture(temp.resolve("source"), SETTINGS)) {
      source.write(TimelineServer.register("alice", "r"));
      source.write(
          TestCommands.send(
              1,
              TimelineServer.request(1, "s"),
              ConversationId.direct(1, 1),
              "hi",
              Optional.empty()));
      source.reopen();
      source.store.main.run("UPDATE message_index SET last_seq = last_seq + 1000");
      assertThrows(DiskFailedException.class, () -> SnapshotTransfer.snapshotOf(source.store));
      assertTrue(source.store.indexCorruption().fault().isPresent());
      assertTrue(source.store.indexCorruption().reindexAtNextStart());
      assertTrue(SnapshotTransfer.snapshotOf(source.store).getLast().last());
    }
  }

  @Test
  void aSnapshotOfAnotherClusterIsRejected() throws Exception {
    try (StoreFixture source = new StoreFixture(temp.resolve("source"), SETTINGS);
        SqliteStore receiver = StoreFixture.open(temp.resolve("receiver"), SETTINGS)) {
      source.store.begin();
      StoreFixture.append(source.store, List.of(StoreFixture.entry(1, StoreFixture.TERM, "found")));
      source.store.chat().setClusterIdentity("one", new byte[32]);
      source.store.setApplied(1, EntryId.of(StoreFixture.TERM, 1), new byte[32]);
      source.store.commit();
      Snapshots snapshots = receiver.snapshots();
      SnapshotTransfer.snapshotOf(source.store)
          .forEach(part -> {
            try {
              snapshots.add(part);
            } catch (IOException | StoreException e) {
              throw new IllegalStateException(e);
            }
          });
      assertThrows(StoreException.class, () -> snapshots.prepare(Optional.of("two")));
      assertEquals(new LogPosition(StoreFixture.TERM, 1), snapshots.prepare(Optional.of("one")));
    }
  }

  // ---- tables

  @Test
  void tablesCopiedInPartsAreOnlyAppendedTo() throws IOException {
    try (Stream<Path> files = Files.walk(Path.of("src/main/java/holdfast/storage"))) {
      // Salvage modifies only a new file, which is not being copied. A migration restarts a copy.
      for (Path file :
          files
              .filter(Files::isRegularFile)
              .filter(one -> !one.toString().endsWith("Salvage.java"))
              .filter(one -> !one.endsWith("SchemaSteps.java"))
              .toList()) {
        String text = Files.readString(file);
        for (String table : Tables.names(Schema.MAIN.version(), Tables.Kind.APPEND_ONLY)) {
          for (String change : List.of("UPDATE ", "DELETE FROM ", "REPLACE INTO ")) {
            assertFalse(
                text.matches("(?s).*" + change + table + "\\b.*"), file + ": " + change + table);
          }
        }
        for (String table : Tables.names(Schema.MAIN.version(), Tables.Kind.CLEARED)) {
          assertFalse(text.matches("(?s).*(UPDATE|REPLACE INTO) " + table + "\\b.*"), table);
          boolean deletes = text.matches("(?s).*DELETE FROM " + table + "\\b.*");
          assertFalse(deletes && !file.endsWith("ClearedRows.java"), file + ": " + table);
        }
        for (String table : Tables.names(Schema.MAIN.version(), Tables.Kind.BY_MESSAGE)) {
          for (String change : List.of("UPDATE ", "DELETE FROM ", "REPLACE INTO ")) {
            boolean changes = text.matches("(?s).*" + change + table + "\\b.*");
            assertFalse(changes && !file.endsWith("SqliteChatState.java"), file + ": " + table);
          }
        }
      }
    }
  }
}
