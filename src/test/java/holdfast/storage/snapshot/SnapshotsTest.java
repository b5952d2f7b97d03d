package holdfast.storage.snapshot;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import holdfast.chat.Command;
import holdfast.chat.dedup.DedupEntry;
import holdfast.chat.model.ConversationId;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.StoredLog;
import holdfast.storage.RandomChat;
import holdfast.storage.SnapshotTransfer;
import holdfast.storage.SqliteStore;
import holdfast.storage.StoreFixture;
import holdfast.storage.StoreSettings;
import holdfast.storage.chat.ChatModel;
import holdfast.storage.sqlite.Sqlite;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.concurrent.FutureTask;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Snapshot installation. It leaves either the old state or the new one, and preserves the
/// receiver's identity, term and vote.
final class SnapshotsTest {
  @TempDir Path temp;

  private final RandomGenerator random = new SplittableRandom(11);
  private final ChatModel model = new ChatModel();
  private final RandomChat chat = new RandomChat(random, model);

  /// Returns a store that has applied `commands` random commands, which are also applied to
  /// `model`.
  private StoreFixture source(int commands) {
    StoreFixture fixture = new StoreFixture(temp.resolve("source"), new StoreSettings(32, 1 << 20));
    writeSome(fixture, commands);
    return fixture;
  }

  private void writeSome(StoreFixture fixture, int commands) {
    for (int i = 0; i < commands; i++) {
      Command command = chat.next();
      assertEquals(model.apply(command), fixture.write(command));
    }
  }

  private SqliteStore receiver() {
    return StoreFixture.open(temp.resolve("receiver"), StoreSettings.defaults());
  }

  private static LogPosition receive(SqliteStore receiver, SqliteStore source) throws Exception {
    return SnapshotTransfer.receive(receiver, SnapshotTransfer.snapshotOf(source));
  }

  private void assertHoldsTheModel(SqliteStore store) {
    OptionalLong none = OptionalLong.empty();
    for (ConversationId conversation : model.readable()) {
      assertEquals(
          model.history(1, conversation, none, none, 200),
          store
              .reads()
              .run(view -> view.conversations().history(1, conversation, none, none, 200)));
    }
    for (long account : model.readers()) {
      assertEquals(
          model.unreadOf(account), store.reads().run(view -> view.conversations().unread(account)));
      assertEquals(
          model.conversationsOf(account),
          store
              .reads()
              .run(view ->
                  view.conversations().page(account, Optional.empty(), 200, Optional.empty()))
              .items());
      assertEquals(
          model.state().roomsOf(account), store.reads().run(view -> view.rows().roomsOf(account)));
    }
    List<DedupEntry> remembered = new ArrayList<>();
    store.chat().newestRequests(model.retentionStart(), 1_000, remembered::add);
    List<DedupEntry> expected = new ArrayList<>();
    model.state().newestRequests(model.retentionStart(), 1_000, expected::add);
    assertEquals(expected, remembered);
  }

  @Test
  void anInstalledSnapshotHasTheSendersStateAndTheReceiversIdentity() throws Exception {
    try (StoreFixture source = source(400)) {
      StoreFixture.save(source.store, new HardState(9, Optional.of(new ServerId(2))));
      SqliteStore receiver = receiver();
      StoreFixture.save(receiver, new HardState(7, Optional.of(new ServerId(3))));
      String memberKey = receiver.memberKey();
      assertEquals(new LogPosition(StoreFixture.TERM, 400), receive(receiver, source.store));
      assertEquals(0, receiver.appliedIndex(), "nothing changes before the next start");
      receiver.close();
      try (SqliteStore installed = receiver()) {
        assertHoldsTheModel(installed);
        assertArrayEquals(source.store.runningDigest(), installed.runningDigest());
        assertEquals(source.store.appliedId(), installed.appliedId());
        assertEquals(memberKey, installed.memberKey());
        assertNotEquals(source.store.memberKey(), installed.memberKey());
        StoredLog log = installed.storedLog(StoreFixture.membership(0, 1));
        assertEquals(new HardState(7, Optional.of(new ServerId(3))), log.hardState());
        assertEquals(new LogPosition(StoreFixture.TERM, 400), log.compacted());
        assertEquals(log.compacted(), log.last());
        assertEquals(
            List.of("ballast", "holdfast.db", "lock", "log", "search.db", "snapshot.unverified"),
            mainFiles());
      }
    }
  }

  @Test
  void installationWaitsForAReaderOfTheOldDatabase() throws Exception {
    try (StoreFixture source = source(50);
        SqliteStore receiver = receiver()) {
      receive(receiver, source.store);
    }
    FutureTask<SqliteStore> start = new FutureTask<>(this::receiver);
    try (Sqlite reader = Sqlite.openReadOnly(temp.resolve("receiver/holdfast.db"), 100)) {
      reader.number("SELECT count(*) FROM account");
      Thread starter = Thread.ofPlatform().start(start);
      await()
          .until(() ->
              start.isDone()
                  || (starter.getState() == Thread.State.TIMED_WAITING
                      && Arrays.toString(starter.getStackTrace()).contains("awaitUnused")));
    }
    try (SqliteStore installed = start.get()) {
      assertHoldsTheModel(installed);
    }
  }

  @Test
  void theIndexesOfTheOldStateAreDropped() throws Exception {
    ChatModel own = new ChatModel();
    RandomChat ownChat = new RandomChat(new SplittableRandom(12), own);
    StoreSettings settings = new StoreSettings(32, 0).withClock(InstantSource.system(), false);
    Path search = temp.resolve("receiver/search.db");
    try (StoreFixture source = source(400);
        StoreFixture receiver = new StoreFixture(temp.resolve("receiver"), settings);
        Sqlite words = Sqlite.open(search, 100)) {
      for (int i = 0; i < 100; i++) {
        Command command = ownChat.next();
        assertEquals(own.apply(command), receiver.write(command));
      }
      words.run("UPDATE searched SET id = 100");
      receive(receiver.store, source.store);
    }
    try (SqliteStore installed = StoreFixture.open(temp.resolve("receiver"), settings);
        Sqlite words = Sqlite.openQueryOnly(search, 100)) {
      assertEquals(0, words.number("SELECT id FROM searched"));
      assertHoldsTheModel(installed);
    }
  }

  /// Returns the files in the receiver's directory, without SQLite's companion files.
  private List<String> mainFiles() throws IOException {
    try (Stream<Path> files = Files.list(temp.resolve("receiver"))) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> !name.endsWith("-wal") && !name.endsWith("-shm"))
          .sorted()
          .toList();
    }
  }

  // ---- the receiver's log

  private static void append(SqliteStore store, LogEntry... entries) {
    StoreFixture.append(store, List.of(entries));
  }

  private static LogEntry[] entries(long from, long to, long term) {
    List<LogEntry> entries = new ArrayList<>();
    for (long index = from; index <= to; index++) {
      entries.add(StoreFixture.entry(index, term, index + " of " + term));
    }
    return entries.toArray(LogEntry[]::new);
  }

  private StoredLog installedOver(LogEntry... entries) throws Exception {
    try (StoreFixture source = source(50)) {
      try (SqliteStore receiver = receiver()) {
        append(receiver, entries);
        receive(receiver, source.store);
      }
      // Restart from the same state: an interrupted installation must do no harm.
      try (SqliteStore installed = receiver()) {
        assertEquals(50, installed.appliedIndex());
        assertHoldsTheModel(installed);
        return installed.storedLog(StoreFixture.membership(0, 1));
      }
    }
  }

  @Test
  void aLogThatContinuesAfterTheSnapshotIsKept() throws Exception {
    List<LogEntry> mine = new ArrayList<>(List.of(entries(1, 60, StoreFixture.TERM)));
    mine.add(StoreFixture.entry(61, 5, "members 4"));
    StoredLog log = installedOver(mine.toArray(LogEntry[]::new));
    assertEquals(new LogPosition(5, 61), log.last());
    assertEquals(LogPosition.NONE, log.compacted());
    assertEquals(50, log.appliedIndex());
    assertEquals(4, log.memberships().getLast().members().size());
    try (SqliteStore installed = receiver()) {
      assertEquals(mine, installed.read(1, 100, Long.MAX_VALUE));
    }
  }

  @Test
  void aLogThatEndsAtTheSnapshotIsKept() throws Exception {
    assertEquals(
        new LogPosition(StoreFixture.TERM, 50),
        installedOver(entries(1, 50, StoreFixture.TERM)).last());
  }

  @Test
  void aLogThatEndsBeforeTheSnapshotIsDropped() throws Exception {
    StoredLog log = installedOver(entries(1, 49, StoreFixture.TERM));
    assertEquals(new LogPosition(StoreFixture.TERM, 50), log.compacted());
    assertEquals(log.compacted(), log.last());
  }

  @Test
  void aLogThatDiffersAtTheSnapshotIsDropped() throws Exception {
    StoredLog log = installedOver(entries(1, 60, StoreFixture.TERM - 1));
    assertEquals(new LogPosition(StoreFixture.TERM, 50), log.last());
    assertEquals(StoreFixture.TERM, log.hardState().term(), "no entry is of a later term");
  }

  @Test
  void aSnapshotOlderThanTheLogIsIgnored() throws Exception {
    try (StoreFixture source = source(50)) {
      try (SqliteStore receiver =
          StoreFixture.open(temp.resolve("receiver"), new StoreSettings(64, 0))) {
        append(receiver, entries(1, 55, StoreFixture.TERM));
        append(receiver, entries(56, 60, StoreFixture.TERM));
        receiver.begin();
        receiver.setApplied(60, 60, new byte[32]);
        receiver.commit();
        receive(receiver, source.store);
        receiver.compact(60, 1);
      }
      try (SqliteStore same = receiver()) {
        assertEquals(60, same.appliedIndex());
        assertEquals(
            new LogPosition(StoreFixture.TERM, 55),
            same.storedLog(StoreFixture.membership(0, 1)).compacted());
      }
    }
  }

  /// The snapshot ends in the term in which the log continues, so no entry starts a new one.
  @Test
  void aLogContinuedAfterASnapshotSurvivesEveryRestart() throws Exception {
    assertEquals(50, installedOver(entries(1, 1, 1)).last().index());
    List<LogPosition> terms = new ArrayList<>();
    for (long term : new long[] {StoreFixture.TERM, StoreFixture.TERM, 7}) {
      try (SqliteStore receiver = receiver()) {
        long last = receiver.lastIndex();
        append(receiver, entries(last + 1, last + 10, term));
        if (terms.isEmpty() || terms.getLast().term() != term) {
          terms.add(new LogPosition(term, last + 1));
        }
      }
      try (SqliteStore receiver = receiver()) {
        assertEquals(terms, receiver.storedLog(StoreFixture.membership(0, 1)).terms());
      }
    }
  }

  @Test
  void aSecondSnapshotKeepsTheLogContinuedAfterTheFirst() throws Exception {
    try (StoreFixture source = source(50)) {
      try (SqliteStore receiver = receiver()) {
        receive(receiver, source.store);
      }
      writeSome(source, 5);
      try (SqliteStore receiver = receiver()) {
        append(receiver, entries(51, 60, StoreFixture.TERM));
        receive(receiver, source.store);
      }
    }
    try (SqliteStore installed = receiver()) {
      StoredLog log = installed.storedLog(StoreFixture.membership(0, 1));
      assertEquals(55, log.appliedIndex());
      assertEquals(new LogPosition(StoreFixture.TERM, 60), log.last());
    }
  }

  // ---- crashes

  /// Every state of the directory that a crash during the install can leave.
  @Test
  void anInterruptedInstallationIsCompletedAtTheNextStartup() throws Exception {
    for (int step = 0; step <= 3; step++) {
      Path directory = temp.resolve("cut" + step);
      String memberKey;
      try (StoreFixture source = new StoreFixture(temp.resolve("source" + step));
          SqliteStore receiver = StoreFixture.open(directory, StoreSettings.defaults())) {
        source.write(List.of(new Command.Noop(), new Command.Noop(), new Command.Noop()));
        append(receiver, entries(1, 2, StoreFixture.TERM));
        memberKey = receiver.memberKey();
        receive(receiver, source.store);
      }
      SnapshotTransfer.interruptInstall(
          directory, step, done -> StoreFixture.open(done, StoreSettings.defaults()).close());
      try (SqliteStore installed = StoreFixture.open(directory, StoreSettings.defaults())) {
        assertEquals(3, installed.appliedIndex(), "interrupted at step " + step);
        assertEquals(memberKey, installed.memberKey());
      }
    }
  }

  @Test
  void aCorruptReadySnapshotChangesNothing() throws Exception {
    try (StoreFixture source = source(50)) {
      try (SqliteStore receiver = receiver()) {
        append(receiver, entries(1, 2, StoreFixture.TERM));
        receive(receiver, source.store);
      }
      Path ready = temp.resolve("receiver/snapshot-ready.db");
      try (RandomAccessFile file = new RandomAccessFile(ready.toFile(), "rw")) {
        file.write(new byte[100]);
      }
      try (SqliteStore same = receiver()) {
        assertEquals(0, same.appliedIndex());
        assertEquals(2, same.storedLog(StoreFixture.membership(0, 1)).last().index());
      }
      assertFalse(Files.exists(ready));
    }
  }
}
