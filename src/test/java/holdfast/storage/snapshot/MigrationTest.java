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
import holdfast.storage.SnapshotTransfer;
import holdfast.storage.SqliteStore;
import holdfast.storage.StoreFixture;
import holdfast.storage.TableDigests;
import holdfast.storage.restore.DirectorySeeder;
import holdfast.storage.restore.StateFile;
import holdfast.storage.salvage.Salvage;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.PageFaults;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.Tables;
import holdfast.wire.CommandCodec;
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

/// The migrations of release 1.2, and everything that reads or copies a database across them.
final class MigrationTest {
  private static final long TIME = 1_790_000_000_000L;
  private static final long ORIGINAL_TIME = 1_500_000_000_000L;
  private static final Identity ANNA = new Identity("https://id.example", "a b\0ü");
  private static final Command MIGRATE = new Command.Members(TIME, false, Command.VERSION_1_2);
  private static final int OLD_MESSAGES = 40;

  @TempDir Path temp;

  private StoreFixture fixture;
  private long anna;
  private ConversationId room;
  private int requests;
  private long seq;

  /// Writes data as release 1.1 does: an identity in the password hash, and original times in
  /// request ids.
  @BeforeEach
  void writeWithVersion2() {
    fixture = new StoreFixture(temp.resolve("server"));
    fixture.write(new Command.Found(TIME, "c0ffee", new byte[32], Command.VERSION_1_1));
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
    fixture.write(messages);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void openingADatabaseDoesNotMigrateIt() {
    fixture.reopen();
    assertEquals(2, Schema.versionOf(fixture.store.main));
    fixture.write(MIGRATE);
    assertEquals(3, Schema.versionOf(fixture.store.main));
    fixture.reopen();
    Schema.MAIN.checkDefinitions(fixture.store.main);
  }

  /// A migration runs only when the command version is raised. A second migration for one command
  /// version would therefore be skipped by the clusters that have already reached that version.
  @Test
  void noCommandVersionHasTwoMigrations() {
    for (int version = Command.VERSION_1_2; version <= CommandCodec.VERSION; version++) {
      int before = Schema.versionOf(fixture.store.main);
      fixture.write(new Command.Members(TIME, false, version));
      assertTrue(Schema.versionOf(fixture.store.main) <= before + 1, "command version " + version);
    }
  }

  @Test
  void aNewClusterHasTheDefinitionsOfAMigratedOne() {
    fixture.write(MIGRATE);
    try (StoreFixture fresh = new StoreFixture(temp.resolve("fresh"))) {
      fresh.write(new Command.Found(TIME, "beef", new byte[32], Command.VERSION_1_2));
      assertEquals(Schema.definitions(fixture.store.main), Schema.definitions(fresh.store.main));
    }
  }

  @Test
  void anIdentityMovesToItsColumnAndItsAccountStaysTheSame() {
    Account before = fixture.reads().run(view -> view.rows().accountOf(ANNA)).orElseThrow();
    fixture.write(MIGRATE);

    assertEquals(0, number("SELECT count(*) FROM account WHERE password_hash GLOB 'oidc*'"));
    assertEquals(1, number("SELECT count(*) FROM account WHERE identity <> ''"));
    assertEquals(Optional.of(before), fixture.reads().run(view -> view.rows().accountOf(ANNA)));
    assertEquals(Optional.of(before), fixture.store.chat().accountOf(ANNA));
    assertTrue(before.isSso());
    assertFalse(before.isGuest());
    assertEquals(List.of(), fixture.store.chat().guests());
    assertTrue(fixture.store.chat().hasPasswords());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void commandsOfVersion2HaveTheSameOutcomesBeforeAndAfterTheMigration(boolean isMigrated) {
    if (isMigrated) {
      fixture.write(MIGRATE);
    }
    rejected(register("other", ANNA));
    rejected(Command.DeleteAccount.ofGuestWhoLeft(anna));
    Digest verified = Digest.of(Digest.bytesOf("oidc https://id.example a b\0ü"));
    done(new Command.DeleteAccount(TIME, key(anna), verified));
    assertEquals(Optional.empty(), fixture.reads().run(view -> view.rows().accountOf(ANNA)));

    long second = done(register("second", ANNA));
    done(new Command.ResetPassword(TIME, key(0), second, "hash"));
    assertEquals(Optional.empty(), fixture.reads().run(view -> view.rows().accountOf(ANNA)));
    done(new Command.SsoLink(TIME, key(second), ANNA, Digest.of(Digest.bytesOf("hash"))));
    Account linked = fixture.reads().run(view -> view.rows().accountOf(ANNA)).orElseThrow();
    assertEquals(second, linked.id());
    assertFalse(linked.isReset());
  }

  @Test
  void aStatementPreparedBeforeTheMigrationReadsOldAndNewRows() throws Exception {
    Message old = fixture.store.chat().messageAt(room, 1).orElseThrow();
    assertEquals(Optional.of(old), fixture.reads().run(view -> view.messages().at(room, 1)));
    fixture.write(MIGRATE);
    fixture.write(newMessage());

    assertEquals(ORIGINAL_TIME, old.sentAt());
    assertEquals(Optional.of(old), fixture.reads().run(view -> view.messages().at(room, 1)));
    Message added = fixture.store.chat().messageAt(room, seq).orElseThrow();
    assertEquals(ORIGINAL_TIME + 1, added.sentAt());
    assertTrue(added.isImported() && added.content().broadcast());
    assertEquals(Optional.of(added), fixture.reads().run(view -> view.messages().at(room, seq)));
  }

  @Test
  void aMigrationThatIsRolledBackLeavesNoTraceAndRunsAgain() {
    List<Schema.Definition> before = Schema.definitions(fixture.store.main);
    fixture.applyAndRollBack(List.of(MIGRATE, register("bob", new Identity("https://b", "1"))));
    assertEquals(before, Schema.definitions(fixture.store.main));
    assertEquals(anna, fixture.store.chat().accountOf(ANNA).orElseThrow().id());

    fixture.write(List.of(MIGRATE, newMessage()));
    Schema.MAIN.checkDefinitions(fixture.store.main);
    assertEquals(anna, fixture.reads().run(view -> view.rows().accountOf(ANNA)).orElseThrow().id());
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
    long index = fixture.store.appliedIndex();
    DatabaseCheck.Table before = fixture.store.check().run(index).tables().getFirst();
    fixture.write(List.of(MIGRATE, newMessage()));

    DatabaseCheck.Result after = fixture.store.check().run(index);
    assertEquals("message", before.name());
    assertEquals(before, after.tables().getFirst());
    assertEquals(List.of(), after.faults());
  }

  @Test
  void aScrubConnectionFromBeforeTheMigrationHashesTheNewColumns() {
    try (TableDigests early = fixture.store.check().digests()) {
      digests(early);
      fixture.write(List.of(MIGRATE, newMessage()));
      assertEquals(digests(fixture.store), digests(early));

      for (String flip :
          List.of(
              "message SET broadcast = 1 WHERE seq = 1",
              "message SET broadcast = 0, original_time = 1 WHERE seq = 1",
              "account SET identity = identity || 'x'")) {
        List<String> before = digests(early);
        fixture.store.main.run("UPDATE " + flip);
        assertNotEquals(before, digests(early), flip);
      }
    }
  }

  @Test
  void aSnapshotInProgressStartsOverWithTheNewSchema() throws Exception {
    fixture.store.snapshots().tableBytes = 500;
    List<SnapshotPart> parts = new ArrayList<>();
    try (SnapshotStore.Source source = fixture.store.snapshots().source(1, false)) {
      parts.add(source.next("", true).orElseThrow());
      parts.add(source.next(parts.getLast().to(), true).orElseThrow());
      fixture.write(List.of(MIGRATE, newMessage()));
      while (!parts.getLast().last()) {
        parts.add(source.next(parts.getLast().to(), true).orElseThrow());
      }
    }
    assertEquals(List.of(2, 0, 3, 0), parts.stream().limit(4).map(SnapshotPart::schema).toList());
    try (StoreFixture receiver = receive(parts)) {
      assertEquals(digests(fixture.store), digests(receiver.store));
    }
  }

  @Test
  void aSnapshotFromBeforeTheMigrationKeepsItsSchemaUntilTheLogMigratesIt() throws Exception {
    try (StoreFixture receiver = receive(SnapshotTransfer.snapshotOf(fixture.store))) {
      assertEquals(2, Schema.versionOf(receiver.store.main));
      assertEquals(digests(fixture.store), digests(receiver.store));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRestoredClusterNeedsTheCommandVersionOfItsSchema(boolean isMigrated) throws Exception {
    if (isMigrated) {
      fixture.write(MIGRATE);
    }
    Path directory = temp.resolve("restored");
    DirectorySeeder.seed(
        StateFile.verified(backup()),
        directory,
        DirectorySeeder.NewCluster.random(Instant.ofEpochMilli(TIME)));
    try (StoreFixture restored = new StoreFixture(directory)) {
      assertEquals(isMigrated ? 3 : 2, Schema.versionOf(restored.store.main));
      assertEquals(isMigrated ? 3 : 1, restored.store.chat().commandVersion());
      assertEquals(
          anna, restored.reads().run(view -> view.rows().accountOf(ANNA)).orElseThrow().id());
    }
  }

  @Test
  void salvageFindsAMigrationThatIsOnlyInTheWriteAheadLog() throws Exception {
    fixture.reopen();
    fixture.write(List.of(MIGRATE, newMessage()));
    Path crashed = temp.resolve("crashed.db");
    SnapshotFiles.copyDatabase(fixture.store.main.file(), crashed);
    assertEquals(2, Schema.MAIN.versionInHeader(crashed).orElseThrow());

    Path saved = temp.resolve("saved.db");
    assertEquals(List.of(), Salvage.run(crashed, saved));
    try (Sqlite sqlite = Sqlite.openReadOnly(saved, 64)) {
      assertEquals(1, sqlite.number("SELECT count(*) FROM account WHERE identity <> ''"));
      assertEquals(1, sqlite.number("SELECT count(*) FROM message WHERE broadcast"));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aBitFlipInTheSchemaVersionLosesNoColumn(int flipped) throws Exception {
    fixture.write(List.of(MIGRATE, newMessage()));
    List<String> before = digests(fixture.store);
    fixture.close();
    Path database = fixture.directory.resolve(DataDirectory.MAIN);
    // Clears the checksums, with which the log would be replayed instead.
    PageFaults.runWithoutChecksums(database, "VACUUM");
    try (RandomAccessFile file = new RandomAccessFile(database.toFile(), "rw")) {
      file.seek(60); // user_version
      file.writeInt(flipped);
    }
    fixture.reopen();
    assertEquals(3, Schema.versionOf(fixture.store.main));
    assertEquals(before, digests(fixture.store));
  }

  private StoreFixture receive(List<SnapshotPart> parts) throws Exception {
    StoreFixture receiver = new StoreFixture(temp.resolve("receiver"));
    SnapshotTransfer.receive(receiver.store, parts);
    receiver.reopen();
    return receiver;
  }

  private Path backup() throws Exception {
    Path file = temp.resolve("backup.db");
    fixture.store.snapshots().copyTo(file);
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
      return Tables.REPLICATED.stream()
          .map(table -> table + " " + tables.read(table, Long.MIN_VALUE).digest())
          .toList();
    } finally {
      tables.end();
    }
  }

  private long number(String sql) {
    return fixture.store.main.number(sql);
  }

  private long done(Command command) {
    return assertInstanceOf(Outcome.Done.class, fixture.write(command).outcome()).id();
  }

  private void rejected(Command command) {
    assertInstanceOf(Outcome.Rejected.class, fixture.write(command).outcome());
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
