package holdfast.storage.sqlite;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatEvent;
import holdfast.chat.dedup.RequestTable.RememberedRequest;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.EntryId;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Refusal;
import holdfast.chat.model.RoomRole;
import holdfast.chat.model.Timelines;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Membership;
import holdfast.replication.log.Membership.MembershipReader;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.SnapshotPart;
import holdfast.replication.log.StoredLog;
import holdfast.replication.log.Timeline;
import holdfast.storage.Reads;
import holdfast.storage.SqliteStore;
import holdfast.storage.StoreBench;
import holdfast.storage.StoreSettings;
import holdfast.storage.chat.ConversationReads.Unread;
import holdfast.storage.chat.MissedEventsScan.MissedEvents;
import holdfast.storage.sqlite.StoreException.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Databases of older versions, kept as files, are upgraded. `holdfast.protocol.KeptDatabase`
/// creates them.
final class OldVersionsTest {
  /// Ids, which equal log indexes in the first timeline.
  private static final long ALICE = 2;

  private static final long BOB = 3;
  private static final long CAROL = 4;
  private static final long HALL = 9;
  private static final long INNER = 15;
  private static final long LAST = 19;
  private static final ConversationId TALK = ConversationId.direct(ALICE, BOB);

  private static final MembershipReader MEMBERSHIPS =
      entry ->
          new String(entry.command(), StandardCharsets.UTF_8).contains("\"FOUND\"")
              ? Optional.of(StoreBench.membership(entry.index(), 1))
              : Optional.empty();

  @TempDir Path temp;

  static IntStream olderVersions() {
    return IntStream.range(1, Schema.MAIN.version());
  }

  private Path data() {
    return temp.resolve("data");
  }

  private Path main() {
    return data().resolve("holdfast.db");
  }

  private SqliteStore open() throws StoreException {
    return SqliteStore.open(data(), StoreSettings.defaults(), MEMBERSHIPS, StoreBench.WRITES);
  }

  /// Copies the kept database of that version to `file`.
  private static void restore(int version, Path file) throws IOException {
    String name = "/holdfast/storage/version-%d.db.gz".formatted(version);
    try (InputStream kept = OldVersionsTest.class.getResourceAsStream(name)) {
      assertTrue(kept != null, "keep a database of each version: " + name);
      Files.createDirectories(file.getParent());
      Files.copy(new GZIPInputStream(kept), file);
    }
  }

  private static List<String> schemaOf(Path file) {
    try (Sqlite sqlite = Sqlite.openToRead(file, 100)) {
      List<String> schema = new ArrayList<>();
      schema.add("version " + sqlite.number("PRAGMA user_version"));
      schema.addAll(
          sqlite
              .prepare(
                  "SELECT type || ' ' || name || ': ' || coalesce(sql, '') FROM sqlite_master ORDER BY name")
              .list(row -> row.getString(1)));
      return schema;
    }
  }

  private static void change(Path file, String... statements) {
    try (Sqlite sqlite = Sqlite.open(file, 100)) {
      for (String statement : statements) {
        sqlite.run(statement);
      }
    }
  }

  @ParameterizedTest
  @MethodSource("olderVersions")
  void anOldDatabaseIsOpenedWithAllItsContent(int version) throws Exception {
    restore(version, main());
    try (SqliteStore store = open()) {
      assertHoldsTheLog(store);
      assertHoldsTheChat(store);
    }
    // Opens it again, without anything to upgrade.
    try (SqliteStore store = open()) {
      assertHoldsTheLog(store);
      assertHoldsTheChat(store);
    }
  }

  private static void assertHoldsTheLog(SqliteStore store) {
    StoredLog log = store.storedLog(StoreBench.membership(0, 5));
    assertEquals(new HardState(1, Optional.of(new ServerId(1))), log.hardState());
    assertEquals(new LogPosition(1, LAST), log.last());
    assertEquals(
        List.of(1), log.memberships().stream().map(Membership::members).map(List::size).toList());
    assertEquals(LAST, store.read(1, 100, Long.MAX_VALUE).size());
    assertEquals(LAST, store.appliedIndex());
    assertTrue(store.clusterId().isPresent());
    assertEquals(32, store.tokenKey().orElseThrow().length);
    assertTrue(store.memberKey().matches("[0-9a-f]{32}"), store.memberKey());
  }

  private static void assertHoldsTheChat(SqliteStore store) {
    Reads reads = store.reads();
    assertEquals(ALICE, reads.accountNamed("alice").orElseThrow().id());
    assertEquals(1, reads.account(CAROL).orElseThrow().generation(), "logged out everywhere");
    assertEquals(
        List.of("hello bob", "hello alice", "two lines\nand a \ud83d\ude00"), texts(reads, TALK));
    assertEquals(List.of("anybody here?", "I am"), texts(reads, ConversationId.room(HALL)));
    assertEquals(3, reads.readSeq(BOB, TALK));
    assertEquals(new Unread(2, 1), reads.unread(ALICE), "two in the hall");
    assertEquals("all of us", reads.room(HALL).orElseThrow().topic());
    assertTrue(reads.room(INNER).orElseThrow().isPrivate());
    assertEquals(Optional.empty(), reads.roomNamed("#gone"));
    assertEquals(List.of(HALL, INNER), reads.roomsOf(BOB));
    assertEquals(RoomRole.OWNER, reads.member(HALL, ALICE).orElseThrow().role());
    assertEquals(Optional.empty(), reads.member(HALL, CAROL));
    List<RememberedRequest> remembered = new ArrayList<>();
    store.chat().newestRequests(0, 100, remembered::add);
    assertEquals(LAST - 1, remembered.size(), "all but the founding");
    Outcome refused = store.chat().requestOutcome(LAST - 1).orElseThrow();
    assertEquals(Refusal.ROOM_EXISTS, refused instanceof Outcome.Refused r ? r.code() : refused);
    MissedEvents.Page missed = (MissedEvents.Page) reads.missed(BOB, 1, 0, LAST, 100);
    assertEquals(
        "MessageSent MessageSent MessageSent ReadMoved RoomChanged RoomChanged MessageSent"
            + " MessageSent RoomChanged RoomChanged",
        String.join(
            " ", missed.events().stream().map(event -> event.getClass().getSimpleName()).toList()));
    ChatEvent last = missed.events().getLast();
    assertEquals(INNER, last instanceof ChatEvent.RoomChanged changed ? changed.room() : -1);
  }

  private static List<String> texts(Reads reads, ConversationId conversation) {
    return reads
        .history(BOB, conversation, OptionalLong.empty(), OptionalLong.empty(), 100)
        .items()
        .stream()
        .map(shown -> shown.message().text())
        .toList();
  }

  @ParameterizedTest
  @MethodSource("olderVersions")
  void anUpgradedDatabaseHasTheSchemaOfANewOne(int version) throws Exception {
    restore(version, main());
    open().close();
    SqliteStore.open(temp.resolve("new"), StoreSettings.defaults(), MEMBERSHIPS, StoreBench.WRITES)
        .close();
    assertEquals(schemaOf(temp.resolve("new/holdfast.db")), schemaOf(main()));
  }

  /// Restored or recovered by a version that did not record the start of a timeline.
  @Test
  void theTimelinesOfAnOldDatabaseAreDerivedFromItsRows() throws Exception {
    restore(3, main());
    long second = EntryId.of(new Timeline(1, 0).firstTerm(), 13);
    long third = EntryId.of(new Timeline(2, 0).firstTerm(), LAST);
    for (String table : List.of("message", "request")) {
      change(
          main(),
          "UPDATE %s SET id = id + %d WHERE id BETWEEN 13 AND 18".formatted(table, second - 13),
          "UPDATE %s SET id = id + %d WHERE id = 19".formatted(table, third - LAST));
    }
    change(main(), "UPDATE state SET applied_id = " + third);
    try (SqliteStore store = open()) {
      assertEquals(new Timelines(List.of(second, third)), store.reads().timelines());
      assertEquals(store.reads().timelines(), store.chat().timelines());
    }
  }

  @Test
  void anInterruptedUpgradeStepLeavesTheDatabaseUnchanged() throws Exception {
    restore(1, main());
    // Makes the last statement of the step fail.
    change(main(), "CREATE TABLE preference(x)");
    List<String> before = schemaOf(main());
    assertEquals("version 1", before.getFirst());
    assertEquals(Kind.DISK, assertThrows(StoreException.class, this::open).kind());
    assertEquals(before, schemaOf(main()));
    change(main(), "DROP TABLE preference");
    try (SqliteStore store = open()) {
      assertHoldsTheChat(store);
    }
  }

  // ---- snapshots of servers with another version

  /// The snapshot that a server of that version would send with the kept database.
  private byte[] oldSnapshot(int version) throws IOException {
    Path file = temp.resolve("snapshot");
    restore(version, file);
    change(
        file,
        "PRAGMA journal_mode=DELETE",
        "UPDATE log_start SET term = 1, log_index = " + LAST,
        "DELETE FROM identity",
        "DELETE FROM hard_state",
        "DELETE FROM log",
        "DELETE FROM term_run");
    return Files.readAllBytes(file);
  }

  @ParameterizedTest
  @MethodSource("olderVersions")
  void aSnapshotFromAnOlderServerIsUpgraded(int version) throws Exception {
    try (SqliteStore receiver = open()) {
      Path arriving = data().resolve("snapshot-arriving.db");
      Files.write(arriving, oldSnapshot(version));
      change(arriving, "CREATE TABLE progress AS SELECT 'all' AS reached");
      assertEquals("all", receiver.snapshots().reached());
      assertEquals(new LogPosition(1, LAST), receiver.snapshots().prepare(Optional.empty()));
      receiver.snapshots().installAtNextStart();
    }
    try (SqliteStore installed = open()) {
      assertEquals(LAST, installed.snapshots().installed());
      assertHoldsTheChat(installed);
    }
    SqliteStore.open(temp.resolve("new"), StoreSettings.defaults(), MEMBERSHIPS, StoreBench.WRITES)
        .close();
    assertEquals(schemaOf(temp.resolve("new/holdfast.db")), schemaOf(main()));
  }

  @Test
  void aSnapshotFromANewerServerIsRefused() throws Exception {
    try (SqliteStore receiver = open()) {
      SnapshotPart part =
          new SnapshotPart("", "on", Schema.MAIN.version() + 1, false, 1, new byte[0]);
      StoreException refused =
          assertThrows(StoreException.class, () -> receiver.snapshots().add(part));
      assertEquals(Kind.REFUSED, refused.kind());
    }
  }

  /// The program was upgraded between the snapshot's arrival and the start that installs it.
  @ParameterizedTest
  @MethodSource("olderVersions")
  void aWaitingOldSnapshotIsInstalledIntoAnOldDirectory(int version) throws Exception {
    byte[] snapshot = oldSnapshot(version);
    restore(version, main());
    Files.write(data().resolve("snapshot-ready.db"), snapshot);
    try (SqliteStore installed = open()) {
      assertEquals(LAST, installed.snapshots().installed());
      assertHoldsTheLog(installed);
      assertHoldsTheChat(installed);
    }
  }
}
