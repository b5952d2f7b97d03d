package holdfast.storage.sqlite;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.Command;
import holdfast.chat.TestCommands;
import holdfast.chat.model.Audience;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.MessageContent;
import holdfast.chat.model.MessageFlag;
import holdfast.chat.model.RequestKey;
import holdfast.storage.StoreFixture;
import holdfast.storage.chat.ThreadReads;
import holdfast.storage.index.ConversationIndex;
import holdfast.storage.index.IndexCheck;
import holdfast.storage.salvage.Salvage;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The table that finds a thread's replies: which rows it reads, how an upgrade fills it, and how
/// corruption is handled.
final class ThreadIndexTest {
  private static final long ALICE = 1;
  private static final long BOB = 2;
  private static final ConversationId ROOM = ConversationId.room(3);
  private static final Digest DIGEST = Digest.of(new byte[0]);

  /// The id of the room's message with seq 0.
  private static final long BEFORE_FIRST = 4;

  @TempDir Path temp;
  private StoreFixture fixture;
  private int requests;

  @BeforeEach
  void open() {
    fixture = new StoreFixture(temp.resolve("data"));
    for (String name : List.of("alice", "bob")) {
      fixture.write(
          TestCommands.register(1, new RequestKey(0, Optional.of(name), "r", DIGEST), "h"));
    }
    fixture.write(new Command.CreateRoom(1, request(ALICE), "#room", "", false));
    fixture.write(new Command.JoinRoom(1, request(BOB), ROOM.roomId()));
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private RequestKey request(long account) {
    return new RequestKey(account, Optional.empty(), "q" + requests++, DIGEST);
  }

  /// @param parentSeq 0 for a message that is not a reply
  private Command send(long sender, long parentSeq) {
    Optional<Long> parent = Optional.of(BEFORE_FIRST + parentSeq).filter(_ -> parentSeq > 0);
    return TestCommands.send(1, request(sender), ROOM, "text", parent);
  }

  private void writeRandomThreads(int count) {
    Random random = new Random(1);
    List<Command> commands = new ArrayList<>();
    for (int before = 0; before < count; before++) {
      commands.add(
          send(1 + random.nextInt(2), random.nextInt(4) == 0 ? 0 : random.nextInt(before + 1)));
    }
    fixture.write(commands);
  }

  private static List<String> rows(Sqlite database) {
    return database
        .prepare("SELECT concat_ws(' ', low, high, seq, root_seq, sender) FROM reply ORDER BY seq")
        .list(row -> row.getString(1));
  }

  private List<Long> thread(long seq) {
    return fixture
        .reads()
        .run(view ->
            view.threads().page(ALICE, ROOM, seq, OptionalLong.empty(), OptionalLong.empty(), 50))
        .orElseThrow()
        .replies()
        .items()
        .stream()
        .map(shown -> shown.message().seq())
        .toList();
  }

  /// SQLite calls the progress handler every few thousand steps. A statement that scanned the other
  /// messages or replies would therefore call it.
  @Test
  void openingAThreadReadsOnlyThatThread() {
    List<Command> commands = new ArrayList<>(List.of(send(ALICE, 0), send(BOB, 1), send(BOB, 0)));
    while (commands.size() < 20_000) {
      commands.add(send(ALICE, commands.size() % 2 * 3L));
    }
    commands.add(send(ALICE, 2));
    fixture.write(commands);
    fixture.reopen();
    Sqlite main = fixture.store.main;
    ThreadReads threads = new ThreadReads(main, ConversationIndex.open(main, 1_000).rows());
    AtomicInteger asked = new AtomicInteger();
    main.interruptIf(() -> asked.incrementAndGet() < 0);

    ThreadReads.ThreadPage page =
        threads.page(ALICE, ROOM, 1, OptionalLong.empty(), OptionalLong.empty(), 50).orElseThrow();
    assertEquals(2, page.replies().items().size());
    assertEquals(0, asked.get());

    assertEquals(1, main.number("SELECT count(*) FROM reply NOT INDEXED WHERE sender = 2"));
    assertTrue(asked.get() > 0, "a scan is noticed");
    main.clearInterruptCondition();
  }

  @Test
  void theSchemaUpgradeBuildsTheSameIndexAsWritingDoes() throws Exception {
    writeRandomThreads(300);
    List<String> written = rows(fixture.store.main);
    Path copy = copyAsVersion1();
    try (Sqlite old = Sqlite.open(copy, 1_024)) {
      Schema.MAIN.upgrade(old, copy);
      assertEquals(written, rows(old));
      assertEquals(0, old.number("SELECT count(*) FROM message_flag"));
    }
  }

  @Test
  void aDatabaseOfVersion1IsCheckedAndSalvaged() throws Exception {
    writeRandomThreads(50);
    Path copy = copyAsVersion1();
    assertFalse(Salvage.isNeeded(copy));
    assertEquals(List.of(), Salvage.run(copy, temp.resolve("saved.db")));
  }

  private Path copyAsVersion1() throws Exception {
    Path copy = temp.resolve("old.db");
    PageFaults.runWithoutChecksums(fixture.store.main.file(), "VACUUM INTO '%s'".formatted(copy));
    try (Sqlite old = Sqlite.open(copy, 1_024)) {
      old.run("DROP TABLE reply");
      old.run("DROP TABLE message_flag");
      old.run("DROP TABLE administrator");
      old.run("DROP TABLE admin_action");
      old.run("DROP TABLE room_option");
      old.run("DROP TABLE import_item");
      old.run("DROP INDEX account_by_identity");
      old.run("PRAGMA user_version=1");
    }
    return copy;
  }

  @Test
  void aCorruptRowPutsNoMessageIntoAThreadAndIsRebuilt() {
    fixture.write(List.of(send(ALICE, 0), send(ALICE, 0), send(BOB, 1), send(BOB, 2)));
    Sqlite main = fixture.store.main;
    main.run("UPDATE reply SET root_seq = 1 WHERE seq = 4");
    assertEquals(List.of(3L), thread(1));
    assertTrue(fixture.store.indexCorruption().fault().isPresent());
    assertFalse(IndexCheck.faults(main).isEmpty());

    ConversationIndex.build(main, () -> {});
    assertEquals(List.of(), IndexCheck.faults(main));
    assertEquals(List.of(4L), thread(2));
  }

  @Test
  void anAccountKeepsItsNewestUnreadMarks() {
    int max = MessageFlag.UNSEEN.messagesMax();
    Optional<Audience> toBob = Optional.of(new Audience(List.of(BOB), false));
    List<Command> commands = new ArrayList<>();
    while (commands.size() < max + 2) {
      commands.add(
          new Command.Send(
              1, request(ALICE), ROOM, MessageContent.plain("@bob"), Optional.empty(), toBob));
    }
    fixture.write(commands);
    assertEquals(max, fixture.store.main.number("SELECT count(*) FROM message_flag"));
    assertEquals(
        BEFORE_FIRST + 3, fixture.store.main.number("SELECT min(message) FROM message_flag"));
  }

  @Test
  void aBusyThreadDisplacesOnlyItsOwnUnreadMarks() {
    int max = MessageFlag.UNSEEN.messagesMax();
    fixture.write(List.of(toBob(0, false), toBob(0, false)));
    fixture.write(new Command.Members(1, false, Command.VERSION_1_2));
    long quiet = BEFORE_FIRST + 1;
    long busy = BEFORE_FIRST + 2;
    fixture.write(List.of(toBob(quiet, false), toBob(quiet, false)));
    fixture.write(List.of(toBob(busy, false), toBob(busy, true), toBob(busy, true)));
    fixture.write(Stream.generate(() -> toBob(busy, false)).limit(max).toList());
    fixture.write(toBob(0, false));

    List<Long> expected = new ArrayList<>(LongStream.rangeClosed(1, max + 8).boxed().toList());
    expected.subList(7, 15).clear();
    assertEquals(expected, unseenSeqs());

    // Replies that name the account do not displace other marks, either.
    fixture.write(Stream.generate(() -> toBob(busy, true)).limit(2L * max).toList());
    assertEquals(max, unseenSeqs().size());
    assertEquals(List.of(1L, 2L, 4L, 6L, max + 7L, max + 8L), unseenSeqs().subList(0, 6));
  }

  /// Returns a message that notifies bob. It is a reply to the message `root`, unless that is 0.
  private Command toBob(long root, boolean isNamed) {
    Audience audience = new Audience(List.of(BOB), false, root, isNamed ? List.of(BOB) : List.of());
    return new Command.Send(
        1,
        request(ALICE),
        ROOM,
        MessageContent.plain("text"),
        Optional.of(root).filter(id -> id != 0),
        Optional.of(audience));
  }

  private List<Long> unseenSeqs() {
    return fixture
        .store
        .main
        .query("SELECT seq FROM message_flag JOIN message ON id = message ORDER BY seq")
        .list(row -> row.getLong(1));
  }
}
