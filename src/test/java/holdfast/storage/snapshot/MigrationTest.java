package holdfast.storage.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.Command;
import holdfast.chat.model.Account;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Identity;
import holdfast.chat.model.Message;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.RoomOptions;
import holdfast.replication.log.SnapshotPart;
import holdfast.storage.DatabaseCheck;
import holdfast.storage.SnapshotCourier;
import holdfast.storage.SqliteStore;
import holdfast.storage.StoreBench;
import holdfast.storage.TableDigests;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The migration to schema version 3, and everything that reads or copies a database across it.
final class MigrationTest {
  private static final long TIME = 1_790_000_000_000L;
  private static final long ORIGINAL_TIME = 1_500_000_000_000L;
  private static final Identity ANNA = new Identity("https://id.example", "a b\0ü");
  private static final Command MIGRATE = new Command.Members(TIME, false, Command.VERSION_1_2);
  private static final int OLD_MESSAGES = 40;

  @TempDir Path temp;

  private StoreBench bench;
  private long anna;
  private ConversationId room;
  private int requests;
  private long seq;

  /// Writes data as release 1.1 does: an identity in the password hash, and original times in
  /// request ids.
  @BeforeEach
  void writeWithVersion2() {
    bench = new StoreBench(temp.resolve("server"));
    bench.write(new Command.Found(TIME, "c0ffee", new byte[32], Command.VERSION_1_1));
    anna = done(register("anna", ANNA));
    room =
        ConversationId.room(
            done(
                new Command.ImportRoom(
                    TIME, key(0), 1, 1, "#old", "", false, RoomOptions.DEFAULT)));
    List<Command> messages = new ArrayList<>();
    for (int i = 0; i < OLD_MESSAGES; i++) {
      messages.add(imported(Message.importedRequestId(ORIGINAL_TIME, "n" + i), 0, false));
    }
    bench.write(messages);
  }

  @AfterEach
  void close() {
    bench.close();
  }

  @Test
  void openingADatabaseDoesNotMigrateIt() {
    bench.reopen();
    assertEquals(2, Schema.versionOf(bench.store.main));
    bench.write(MIGRATE);
    assertEquals(3, Schema.versionOf(bench.store.main));
    bench.reopen();
    Schema.MAIN.checkDefinitions(bench.store.main);
  }

  @Test
  void aNewClusterHasTheDefinitionsOfAMigratedOne() {
    bench.write(MIGRATE);
    try (StoreBench fresh = new StoreBench(temp.resolve("fresh"))) {
      fresh.write(new Command.Found(TIME, "beef", new byte[32], Command.VERSION_1_2));
      assertEquals(Schema.definitions(bench.store.main), Schema.definitions(fresh.store.main));
    }
  }

  @Test
  void anIdentityMovesToItsColumnAndItsAccountStaysTheSame() {
    Account before = bench.reads().accountOf(ANNA).orElseThrow();
    bench.write(MIGRATE);

    assertEquals(0, number("SELECT count(*) FROM account WHERE password_hash GLOB 'oidc*'"));
    assertEquals(1, number("SELECT count(*) FROM account WHERE identity <> ''"));
    assertEquals(Optional.of(before), bench.reads().accountOf(ANNA));
    assertEquals(Optional.of(before), bench.store.chat().accountOf(ANNA));
    assertTrue(before.isSso());
    assertFalse(before.isGuest());
    assertEquals(List.of(), bench.store.chat().guests());
    assertTrue(bench.store.chat().hasPasswords());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void commandsOfVersion2HaveTheSameOutcomesBeforeAndAfterTheMigration(boolean isMigrated) {
    if (isMigrated) {
      bench.write(MIGRATE);
    }
    refused(register("other", ANNA));
    refused(Command.DeleteAccount.ofGuestWhoLeft(anna));
    Digest verified = Digest.of(Digest.bytesOf("oidc https://id.example a b\0ü"));
    done(new Command.DeleteAccount(TIME, key(anna), verified));
    assertEquals(Optional.empty(), bench.reads().accountOf(ANNA));

    long second = done(register("second", ANNA));
    done(new Command.ResetPassword(TIME, key(0), second, "hash"));
    assertEquals(Optional.empty(), bench.reads().accountOf(ANNA));
    done(new Command.SsoLink(TIME, key(second), ANNA, Digest.of(Digest.bytesOf("hash"))));
    Account linked = bench.reads().accountOf(ANNA).orElseThrow();
    assertEquals(second, linked.id());
    assertFalse(linked.isReset());
  }

  @Test
  void aStatementPreparedBeforeTheMigrationReadsOldAndNewRows() throws Exception {
    Message old = bench.store.chat().messageAt(room, 1).orElseThrow();
    assertEquals(Optional.of(old), bench.reads().messageAt(room, 1));
    bench.write(MIGRATE);
    bench.write(newMessage());

    assertEquals(ORIGINAL_TIME, old.sentAt());
    assertEquals(Optional.of(old), bench.reads().messageAt(room, 1));
    Message added = bench.store.chat().messageAt(room, seq).orElseThrow();
    assertEquals(ORIGINAL_TIME + 1, added.sentAt());
    assertTrue(added.isImported() && added.broadcast());
    assertEquals(Optional.of(added), bench.reads().messageAt(room, seq));
  }

  @Test
  void aMigrationThatIsRolledBackLeavesNoTraceAndRunsAgain() {
    List<Schema.Definition> before = Schema.definitions(bench.store.main);
    bench.applyAndRollBack(List.of(MIGRATE, register("bob", new Identity("https://b", "1"))));
    assertEquals(before, Schema.definitions(bench.store.main));
    assertEquals(anna, bench.store.chat().accountOf(ANNA).orElseThrow().id());

    bench.write(List.of(MIGRATE, newMessage()));
    Schema.MAIN.checkDefinitions(bench.store.main);
    assertEquals(anna, bench.reads().accountOf(ANNA).orElseThrow().id());
  }

  @Test
  void theMigrationReadsNoMessage() throws Exception {
    Path file = backup();
    try (Sqlite sqlite = Sqlite.open(file, 64)) {
      // Makes every row invalid. ALTER TABLE would read them, and fail.
      sqlite.run("PRAGMA writable_schema=ON");
      sqlite.run("UPDATE sqlite_master SET sql = replace(sql, 'request_id ANY', 'request_id INT')");
    }
    try (Sqlite sqlite = Sqlite.open(file, 64)) {
      sqlite.inTransaction(() -> Schema.MAIN.migrate(sqlite, Command.VERSION_1_2));
      assertEquals(OLD_MESSAGES, sqlite.number("SELECT count(*) FROM message WHERE NOT broadcast"));
    }
  }

  @Test
  void messagesHaveTheSameDigestBeforeAndAfterTheMigration() throws Exception {
    long index = bench.store.appliedIndex();
    DatabaseCheck.Table before = bench.store.check().run(index).tables().getFirst();
    bench.write(List.of(MIGRATE, newMessage()));

    DatabaseCheck.Result after = bench.store.check().run(index);
    assertEquals("message", before.name());
    assertEquals(before, after.tables().getFirst());
    assertEquals(List.of(), after.faults());
  }

  @Test
  void aScrubConnectionFromBeforeTheMigrationHashesTheNewColumns() {
    try (TableDigests early = bench.store.check().digests()) {
      digests(early);
      bench.write(List.of(MIGRATE, newMessage()));
      assertEquals(digests(bench.store), digests(early));

      for (String flip :
          List.of(
              "message SET broadcast = 1 WHERE seq = 1",
              "message SET broadcast = 0, original_time = 1 WHERE seq = 1",
              "account SET identity = identity || 'x'")) {
        List<String> before = digests(early);
        bench.store.main.run("UPDATE " + flip);
        assertNotEquals(before, digests(early), flip);
      }
    }
  }

  @Test
  void aSnapshotInProgressStartsOverWithTheNewSchema() throws Exception {
    bench.store.snapshots().tableBytes = 500;
    List<SnapshotPart> parts = new ArrayList<>();
    try (SnapshotStore.Source source = bench.store.snapshots().source(1, false)) {
      parts.add(source.next("", true).orElseThrow());
      parts.add(source.next(parts.getLast().to(), true).orElseThrow());
      bench.write(List.of(MIGRATE, newMessage()));
      while (!parts.getLast().last()) {
        parts.add(source.next(parts.getLast().to(), true).orElseThrow());
      }
    }
    assertEquals(List.of(2, 0, 3, 0), parts.stream().limit(4).map(SnapshotPart::schema).toList());
    try (StoreBench receiver = receive(parts)) {
      assertEquals(digests(bench.store), digests(receiver.store));
    }
  }

  @Test
  void aSnapshotFromBeforeTheMigrationKeepsItsSchemaUntilTheLogMigratesIt() throws Exception {
    try (StoreBench receiver = receive(SnapshotCourier.snapshotOf(bench.store))) {
      assertEquals(2, Schema.versionOf(receiver.store.main));
      assertEquals(digests(bench.store), digests(receiver.store));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRestoredClusterNeedsTheCommandVersionOfItsSchema(boolean isMigrated) throws Exception {
    if (isMigrated) {
      bench.write(MIGRATE);
    }
    Path directory = temp.resolve("restored");
    DirectorySeeder.make(
        StateFile.verified(backup()),
        directory,
        DirectorySeeder.NewCluster.random(Instant.ofEpochMilli(TIME)));
    try (StoreBench restored = new StoreBench(directory)) {
      assertEquals(isMigrated ? 3 : 2, Schema.versionOf(restored.store.main));
      assertEquals(isMigrated ? 3 : 1, restored.store.chat().commandVersion());
      assertEquals(anna, restored.reads().accountOf(ANNA).orElseThrow().id());
    }
  }

  @Test
  void salvageFindsAMigrationThatIsOnlyInTheWriteAheadLog() throws Exception {
    bench.reopen();
    bench.write(List.of(MIGRATE, newMessage()));
    Path crashed = temp.resolve("crashed.db");
    SnapshotFiles.copyDatabase(bench.store.main.file(), crashed);
    assertEquals(2, Schema.MAIN.versionInHeader(crashed).orElseThrow());

    Path saved = temp.resolve("saved.db");
    assertEquals(List.of(), Salvage.run(crashed, saved));
    try (Sqlite sqlite = Sqlite.openUntouched(saved, 64)) {
      assertEquals(1, sqlite.number("SELECT count(*) FROM account WHERE identity <> ''"));
      assertEquals(1, sqlite.number("SELECT count(*) FROM message WHERE broadcast"));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aBitFlipInTheSchemaVersionLosesNoColumn(int flipped) throws Exception {
    bench.write(List.of(MIGRATE, newMessage()));
    List<String> before = digests(bench.store);
    bench.close();
    try (RandomAccessFile file =
        new RandomAccessFile(bench.directory.resolve(DataDirectory.MAIN).toFile(), "rw")) {
      file.seek(60); // user_version
      file.writeInt(flipped);
    }
    bench.reopen();
    assertEquals(3, Schema.versionOf(bench.store.main));
    assertEquals(before, digests(bench.store));
  }

  private StoreBench receive(List<SnapshotPart> parts) throws Exception {
    StoreBench receiver = new StoreBench(temp.resolve("receiver"));
    SnapshotCourier.receive(receiver.store, parts);
    receiver.reopen();
    return receiver;
  }

  private Path backup() throws Exception {
    Path file = temp.resolve("backup.db");
    bench.store.snapshots().copyTo(file);
    return file;
  }

  private static List<String> digests(SqliteStore store) {
    try (TableDigests tables = store.check().digests()) {
      return digests(tables);
    }
  }

  private static List<String> digests(TableDigests tables) {
    tables.begin();
    try {
      return SnapshotTables.ALL.stream()
          .map(table -> table + " " + tables.read(table, Long.MIN_VALUE).digest())
          .toList();
    } finally {
      tables.end();
    }
  }

  private long number(String sql) {
    return bench.store.main.number(sql);
  }

  private long done(Command command) {
    return assertInstanceOf(Outcome.Done.class, bench.write(command).outcome()).id();
  }

  private void refused(Command command) {
    assertInstanceOf(Outcome.Rejected.class, bench.write(command).outcome());
  }

  private RequestKey key(long account) {
    return new RequestKey(account, Optional.empty(), "r" + ++requests, new Digest(0, 0));
  }

  private Command register(String username, Identity identity) {
    RequestKey key = new RequestKey(0, Optional.of(username), "r" + ++requests, new Digest(0, 0));
    return new Command.SsoRegister(TIME, key, identity, "", "");
  }

  /// Returns an imported message that uses both new columns.
  private Command newMessage() {
    return imported(Message.importedRequestId("new"), ORIGINAL_TIME + 1, true);
  }

  private Command imported(String requestId, long originalTime, boolean broadcast) {
    return new Command.ImportMessage(
        TIME,
        new RequestKey(anna, Optional.empty(), requestId, new Digest(0, 0)),
        room,
        ++seq,
        "message " + seq,
        Optional.of(1L).filter(_ -> broadcast),
        0,
        false,
        false,
        List.of(),
        List.of(),
        originalTime,
        broadcast);
  }
}
