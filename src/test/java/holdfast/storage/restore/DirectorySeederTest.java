package holdfast.storage.restore;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatBench;
import holdfast.chat.Command;
import holdfast.chat.TestCommands;
import holdfast.chat.model.Digest;
import holdfast.chat.model.EntryId;
import holdfast.chat.model.RequestKey;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.StoredLog;
import holdfast.storage.DatabaseCheck;
import holdfast.storage.RandomChat;
import holdfast.storage.RawSql;
import holdfast.storage.SqliteStore;
import holdfast.storage.StoreFixture;
import holdfast.storage.StoreSettings;
import holdfast.storage.chat.ChatModel;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.StoreException;
import holdfast.storage.sqlite.Tables;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Backups, directories seeded from them, and directories of stopped servers.
final class DirectorySeederTest {
  private static final int COMMANDS = 300;
  private static final int MESSAGES_MIN = 10;

  /// Searched for, because some random chats end without messages.
  private static final long SEED =
      LongStream.range(0, 100)
          .filter(DirectorySeederTest::leavesMessages)
          .findFirst()
          .orElseThrow();

  private static final Instant NOW = Instant.parse("2026-12-22T03:10:00Z");

  @TempDir Path temp;

  private final ChatModel model = new ChatModel();
  private final RandomChat chat = new RandomChat(new SplittableRandom(SEED), model);

  private static boolean leavesMessages(long seed) {
    ChatModel trial = new ChatModel();
    RandomChat commands = new RandomChat(new SplittableRandom(seed), trial);
    var _ = trial.apply(TestCommands.bootstrap(1, "c0ffee", new byte[32]));
    while (trial.lastId() < COMMANDS) {
      var _ = trial.apply(commands.next());
    }
    return trial.state().messages().size() >= MESSAGES_MIN;
  }

  private StoreFixture source() {
    StoreFixture fixture = new StoreFixture(temp.resolve("source"));
    StoreFixture.save(
        fixture.store, new HardState(StoreFixture.TERM, Optional.of(new ServerId(2))));
    write(fixture, TestCommands.bootstrap(1, "c0ffee", new byte[32]));
    for (int i = 1; i < COMMANDS; i++) {
      write(fixture, chat.next());
    }
    return fixture;
  }

  private void write(StoreFixture fixture, Command command) {
    assertEquals(model.apply(command), fixture.write(command));
  }

  private StateFile backup(StoreFixture source) throws Exception {
    Path file = temp.resolve("backup");
    Files.deleteIfExists(file);
    source.store.snapshots().copyTo(file);
    return StateFile.verified(file);
  }

  @Test
  void aBackupReportsItsContent() throws Exception {
    try (StoreFixture source = source()) {
      StateFile stateFile = backup(source);
      assertEquals("c0ffee", stateFile.clusterId());
      assertEquals(new LogPosition(StoreFixture.TERM, COMMANDS), stateFile.position());
      assertEquals(source.store.chat().time(), stateFile.time());
      assertEquals(model.accountIds().size(), stateFile.accounts());
    }
  }

  @Test
  void aSeededDirectoryHasTheStateAndNewIdentities() throws Exception {
    try (StoreFixture source = source()) {
      StateFile stateFile = backup(source);
      DirectorySeeder.NewCluster cluster = DirectorySeeder.NewCluster.random(NOW);
      List<String> keys = new ArrayList<>();
      for (String name : new String[] {"one", "two"}) {
        DirectorySeeder.seed(stateFile, temp.resolve(name), cluster);
        try (SqliteStore store = StoreFixture.open(temp.resolve(name), StoreSettings.defaults())) {
          assertEquals(Optional.of(cluster.clusterId()), store.clusterId());
          assertNotEquals("c0ffee", cluster.clusterId());
          assertArrayEquals(source.store.runningDigest(), store.runningDigest());
          assertEquals(source.store.appliedId(), store.appliedId());
          StoredLog log = store.storedLog(StoreFixture.membership(0, 3));
          assertEquals(stateFile.position(), log.compacted());
          assertEquals(stateFile.position(), log.last());
          assertEquals(List.of(), log.memberships(), "the configured members apply");
          assertEquals(
              new HardState(EntryId.firstTermAfter(StoreFixture.TERM), Optional.empty()),
              log.hardState());
          assertEquals(model.accountIds().size(), accounts(temp.resolve(name)).size());
          keys.add(store.memberKey());
        }
      }
      assertNotEquals(keys.get(0), keys.get(1));
      assertFalse(keys.contains(source.store.memberKey()));
    }
  }

  /// The clocks of all old servers were ahead.
  @Test
  void futureTimesAreSetBackToTheStartOfTheNewCluster() throws Exception {
    try (StoreFixture source = source()) {
      source.store.main.run("INSERT INTO file SELECT applied_id, 0, 'a', 1, 1, time FROM state");
      source.store.main.run(
          "INSERT OR REPLACE INTO admin_action SELECT applied_id, time, 0, 'ANNOUNCE', 0, 0, '' FROM state");
      StateFile stateFile = backup(source);
      long middle = stateFile.time() / 2;
      DirectorySeeder.seed(
          stateFile,
          temp.resolve("new"),
          DirectorySeeder.NewCluster.random(Instant.ofEpochMilli(middle)));
      List<Long> before =
          times(temp.resolve("backup")).stream().map(time -> Math.min(middle, time)).toList();
      List<Long> after = times(temp.resolve("new/holdfast.db"));
      assertEquals(
          List.of(middle), RawSql.longs(temp.resolve("new/holdfast.db"), "SELECT time FROM state"));
      assertTrue(before.contains(middle), "some are later");
      assertEquals(before, after);
    }
  }

  @Test
  void aRestoreDisablesAccountsAsTheStateMachineDoes() throws Exception {
    try (StoreFixture source = source()) {
      addRoomWithAnHeir(source);
      StateFile stateFile = backup(source);
      List<Long> enabled =
          RawSql.longs(
              stateFile.file(),
              "SELECT id FROM account WHERE password_hash <> '' AND disabled = 0 ORDER BY id");
      List<AccessChanges.Lockout> lockouts = new ArrayList<>();
      for (long account : enabled) {
        long time = stateFile.time() + lockouts.size();
        lockouts.addFirst(new AccessChanges.Lockout(account, "", time));
        RequestKey key =
            new RequestKey(0, Optional.empty(), "disable-" + account, new Digest(0, account));
        write(source, new Command.DisableAccount(time, key, account, true));
      }

      DirectorySeeder.seed(
          stateFile,
          temp.resolve("new"),
          DirectorySeeder.NewCluster.random(NOW)
              .replacing(
                  new ReplacedData(
                      List.of(), 0, lockouts, LaterAccounts.NONE, LaterNames.NONE, List.of())));

      Path restored = temp.resolve("new/holdfast.db");
      assertNotEquals(
          access(stateFile.file()).getFirst(),
          access(restored).getFirst(),
          "some room gets another owner");
      assertEquals(access(temp.resolve("source/holdfast.db")), access(restored));
      String events = "SELECT count(*) FROM room_event";
      assertEquals(RawSql.longs(stateFile.file(), events), RawSql.longs(restored, events));
    }
  }

  private void addRoomWithAnHeir(StoreFixture source) {
    long time = model.state().time();
    long owner = model.lastId() + 1;
    for (String name : List.of("owner", "heir")) {
      write(
          source,
          new Command.CreateAccount(time, ChatBench.request(0, name, ""), name, "hash", false));
    }
    write(
        source,
        new Command.CreateRoom(
            time, ChatBench.request(owner, "create", ""), "#inherited", "", false));
    write(
        source,
        new Command.JoinRoom(time, ChatBench.request(owner + 1, "join", ""), model.lastId()));
  }

  private static List<List<String>> access(Path database) {
    return Stream.of(
            "room, account, role) FROM room_member",
            "room, account) FROM invitation",
            "high, low) FROM invite_code",
            "high, low) FROM webhook",
            "id, disabled, reset) FROM account")
        .map(rows -> RawSql.strings(database, "SELECT concat_ws(' ', " + rows + " ORDER BY 1"))
        .toList();
  }

  private static List<Long> times(Path database) {
    List<Long> times =
        new ArrayList<>(RawSql.longs(database, "SELECT time FROM message ORDER BY id"));
    times.addAll(RawSql.longs(database, "SELECT created FROM account ORDER BY id"));
    times.addAll(RawSql.longs(database, "SELECT time FROM file ORDER BY id, part"));
    times.addAll(RawSql.longs(database, "SELECT time FROM admin_action ORDER BY id"));
    return times;
  }

  private static List<String> accounts(Path directory) {
    return RawSql.strings(
        directory.resolve("holdfast.db"), "SELECT username FROM account ORDER BY username");
  }

  @Test
  void aRunningServersDatabaseOrACorruptFileIsRejectedAsABackup() throws Exception {
    try (StoreFixture source = source()) {
      backup(source);
      assertThrows(
          StoreException.class, () -> StateFile.verified(temp.resolve("source/holdfast.db")));
    }
    assertThrows(StoreException.class, () -> StateFile.verified(temp.resolve("nothing")));
    try (RandomAccessFile file = new RandomAccessFile(temp.resolve("backup").toFile(), "rw")) {
      file.seek(3 * Schema.PAGE_BYTES);
      file.write(new byte[2 * Schema.PAGE_BYTES]);
    }
    StoreException corrupt =
        assertThrows(StoreException.class, () -> StateFile.verified(temp.resolve("backup")));
    assertEquals(StoreException.Kind.REJECTED, corrupt.kind());
    assertTrue(corrupt.getMessage().contains("as a backup"), corrupt::getMessage);
  }

  @Test
  void aStoppedServersDirectoryIsReadWithoutChangingIt() throws Exception {
    Path directory = temp.resolve("source");
    try (StoreFixture source = source()) {
      StoreFixture.append(
          source.store, List.of(StoreFixture.entry(COMMANDS + 1, StoreFixture.TERM, "members 3")));
      StoreFixture.append(
          source.store, List.of(StoreFixture.entry(COMMANDS + 2, StoreFixture.TERM + 1, "more")));
      assertThrows(
          StoreException.class,
          () -> OfflineDirectory.inspect(directory, StoreFixture.MEMBERSHIPS),
          "it is open");
    }
    byte[] before = Files.readAllBytes(directory.resolve("holdfast.db"));
    OfflineDirectory survivor = OfflineDirectory.inspect(directory, StoreFixture.MEMBERSHIPS);
    assertEquals(new LogPosition(StoreFixture.TERM + 1, COMMANDS + 2), survivor.last());
    assertEquals(COMMANDS, survivor.appliedIndex());
    assertEquals(StoreFixture.membership(COMMANDS + 1, 3), survivor.membership());
    survivor.copyTo(temp.resolve("copy"));
    try (SqliteStore copy = StoreFixture.open(temp.resolve("copy"), StoreSettings.defaults())) {
      assertEquals(COMMANDS + 2, copy.lastIndex());
      assertEquals(survivor.memberKey(), copy.memberKey());
    }
    assertEquals(
        List.of(), differing(before, Files.readAllBytes(directory.resolve("holdfast.db"))));
  }

  @Test
  void aDirectoryWithoutItsLogRestoresOnlyTheDatabase() throws Exception {
    Path killed = Files.createDirectories(temp.resolve("killed"));
    try (StoreFixture _ = source()) {
      for (String name : List.of("holdfast.db", "holdfast.db-wal")) {
        Files.copy(temp.resolve("source").resolve(name), killed.resolve(name));
      }
    }
    StoreException rejected =
        assertThrows(
            StoreException.class, () -> OfflineDirectory.inspect(killed, StoreFixture.MEMBERSHIPS));
    Path database = killed.resolve("holdfast.db");
    assertTrue(rejected.getMessage().contains("restore from " + database), rejected::getMessage);
    DirectorySeeder.seed(
        StateFile.verified(database), temp.resolve("new"), DirectorySeeder.NewCluster.random(NOW));
    try (SqliteStore restored = StoreFixture.open(temp.resolve("new"), StoreSettings.defaults())) {
      assertEquals(COMMANDS, restored.appliedIndex());
    }
  }

  private static List<Integer> differing(byte[] one, byte[] other) {
    List<Integer> places = new ArrayList<>();
    for (int i = 0; i < Math.max(one.length, other.length); i++) {
      if (i >= one.length || i >= other.length || one[i] != other[i]) {
        places.add(i);
      }
    }
    return places;
  }

  @Test
  void aCheckFindsNoFaultsAndEqualDigestsInEqualDatabases() throws Exception {
    try (StoreFixture source = source()) {
      DatabaseCheck.Result all = source.store.check().run(COMMANDS);
      assertEquals(List.of(), all.faults());
      assertEquals(Tables.REPLICATED.size(), all.tables().size());
      DatabaseCheck.Result half = source.store.check().run(COMMANDS / 2);
      assertNotEquals(message(all), message(half));
      backup(source);
    }
    DirectorySeeder.seed(
        StateFile.verified(temp.resolve("backup")),
        temp.resolve("other"),
        DirectorySeeder.NewCluster.random(NOW));
    try (SqliteStore other = StoreFixture.open(temp.resolve("other"), StoreSettings.defaults());
        StoreFixture source = new StoreFixture(temp.resolve("source"))) {
      assertEquals(
          message(source.store.check().run(COMMANDS)), message(other.check().run(COMMANDS)));
    }
  }

  private static DatabaseCheck.Table message(DatabaseCheck.Result result) {
    return result.tables().stream()
        .filter(table -> table.name().equals("message"))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void aCheckFindsRowsChangedOutsideTheServer() throws Exception {
    try (StoreFixture source = source()) {
      DatabaseCheck.Table before = message(source.store.check().run(COMMANDS));
      source.store.main.run(
          "UPDATE message SET text = 'forged' WHERE id = (SELECT max(id) FROM message)");
      assertNotEquals(before, message(source.store.check().run(COMMANDS)));
      try (RandomAccessFile log =
          new RandomAccessFile(temp.resolve("source/log/0000000001").toFile(), "rw")) {
        log.seek(2 * Schema.PAGE_BYTES);
        log.writeBytes("forged");
      }
      source.store.main.run("UPDATE room SET members = members + 1, closed = 0, name = name || id");
      List<String> faults = source.store.check().run(COMMANDS).faults();
      assertTrue(
          faults.stream().anyMatch(fault -> fault.contains("log corruption")), faults::toString);
      assertTrue(
          faults.stream().anyMatch(fault -> fault.contains("member count")), faults::toString);
    }
  }

  @Test
  void documentedSqlQueriesWorkOnBackupsAndLiveDatabases() throws Exception {
    List<String> queries =
        Pattern.compile("sqlite3 .*\"(SELECT[^\"]+)\"")
            .matcher(Files.readString(Path.of("docs/REFERENCE.md")))
            .results()
            .map(match -> match.group(1))
            .toList();
    assertEquals(2, queries.size());
    try (StoreFixture source = source()) {
      StateFile backup = backup(source);
      for (Path database : List.of(backup.file(), temp.resolve("source/holdfast.db"))) {
        assertFalse(RawSql.strings(database, queries.getFirst()).isEmpty());
        List<String> conversations = RawSql.strings(database, queries.getLast());
        assertEquals(backup.messages(), conversations.size());
        assertTrue(conversations.stream().allMatch(name -> name.matches("#.+|@.+ @.+")));
      }
    }
  }
}
