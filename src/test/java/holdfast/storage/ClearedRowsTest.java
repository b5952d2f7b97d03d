package holdfast.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatEvent;
import holdfast.chat.ChatMachine;
import holdfast.chat.Command;
import holdfast.chat.TestCommands;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.EntryId;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RequestKey;
import holdfast.replication.log.SnapshotPart;
import holdfast.replication.log.Timeline;
import holdfast.storage.chat.AppliedState;
import holdfast.storage.chat.ChatModel;
import holdfast.storage.chat.MissedEvents;
import holdfast.storage.chat.SqliteChatState;
import holdfast.storage.index.ClearedRows;
import holdfast.storage.index.ConversationIndex;
import holdfast.storage.index.IndexCheck;
import holdfast.storage.salvage.Salvage;
import holdfast.storage.snapshot.SnapshotCursor;
import holdfast.storage.snapshot.SnapshotStore;
import holdfast.storage.sqlite.PageFaults;
import holdfast.storage.sqlite.Sqlite;
import holdfast.util.Cases;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// What depended on cleared requests and read marks survives restarts, copies and repairs.
final class ClearedRowsTest {
  private static final int CACHE_KIB = 100;
  private static final int MESSAGES = 5;

  enum Rebuild {
    CRASH,
    NEW_INDEX,
    SALVAGE,
    SALVAGE_WITHOUT_STATE
  }

  private Path directory;
  private StoreFixture fixture;
  private long time = 1;
  private int requests;
  private long alice;
  private long bob;
  private ConversationId talk;
  private long lastMark;

  /// Alice creates a room at the time 1. Bob reads each of her direct messages. A day passes.
  @BeforeEach
  void read(@TempDir Path temp) {
    directory = temp;
    fixture = new StoreFixture(directory.resolve("data"));
    fixture.write(new Command.Members(time, false, Command.VERSION_1_6));
    alice = write(TimelineServer.register("alice", "r"));
    bob = write(TimelineServer.register("bob", "r"));
    talk = ConversationId.direct(alice, bob);
    write(new Command.CreateRoom(time, request(alice), "#den", "", false));
    for (int i = 0; i < MESSAGES; i++) {
      long sent = write(TestCommands.send(time, request(alice), talk, "text", Optional.empty()));
      lastMark = write(new Command.MarkRead(time, request(bob), talk, sent));
    }
    time += StoreFixture.LIMITS.requestAgeMs() + 1;
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private RequestKey request(long account) {
    return new RequestKey(account, Optional.empty(), "r" + ++requests, new Digest(1, 1));
  }

  private long write(Command command) {
    return fixture.write(command).outcome().id();
  }

  private long clear() {
    return write(new Command.Clear(time, Command.Clear.REQUESTS_MAX));
  }

  private long count(String rows) {
    return fixture.store.main.number("SELECT count(*) FROM " + rows);
  }

  private static List<ChatEvent> missed(StoreFixture from, long account, long after) {
    List<ChatEvent> events = new ArrayList<>();
    MissedEvents.Page page =
        new MissedEvents.Page(List.of(), after, MissedEvents.WHOLE_COMMAND, true);
    while (page.more()) {
      page =
          (MissedEvents.Page)
              from.reads()
                  .missed(account, page.lastId(), page.lastPart(), from.store.appliedId(), 20);
      events.addAll(page.events());
    }
    return events;
  }

  @Test
  void oneMarkPerReaderRemainsAndStillReachesAnOldCursor() {
    clear();
    assertEquals(List.of(0L, 1L), List.of(count("mark"), count("last_mark")));
    assertEquals(
        List.of(new ChatEvent.ReadMoved(lastMark, 0, talk, bob, MESSAGES)),
        missed(fixture, alice, 0).stream().filter(ChatEvent.ReadMoved.class::isInstance).toList());
  }

  @Test
  void onlyTheRequestsThatDateRoomEventsRemain() {
    clear();
    assertEquals(0, count("request WHERE id NOT IN (SELECT id FROM room_event)"));
    assertEquals(
        List.of(1L),
        missed(fixture, alice, 0).stream()
            .flatMap(event ->
                event instanceof ChatEvent.RoomChanged changed
                    ? Stream.of(changed.time())
                    : Stream.empty())
            .distinct()
            .toList());
  }

  @ParameterizedTest
  @EnumSource
  void readPositionsAndSinceSurvive(Rebuild how) throws Exception {
    clear();
    try (Sqlite sqlite = Sqlite.open(rebuilt(how), CACHE_KIB)) {
      ConversationIndex index = ConversationIndex.open(sqlite, 1_000);
      assertEquals(MESSAGES, index.rows().readSeq(bob, talk));
      AppliedState applied = new AppliedState(sqlite);
      assertEquals(fixture.store.appliedId(), applied.appliedId());
      ChatMachine machine =
          new ChatMachine(new SqliteChatState(sqlite, applied, index), StoreFixture.LIMITS);
      assertEquals(
          List.of(true, false),
          Stream.of(lastMark - 1, lastMark)
              .map(since -> machine.checkForgotten(request(alice).withSince(since)).isPresent())
              .toList());
      index.mergeAll();
      assertEquals(List.of(), IndexCheck.faults(sqlite));
    }
  }

  private Path rebuilt(Rebuild how) throws Exception {
    if (how != Rebuild.CRASH) {
      fixture.reopen();
    }
    Path copy = directory.resolve("copy.db");
    PageFaults.runWithoutChecksums(fixture.store.main.file(), "VACUUM INTO '%s'".formatted(copy));
    try (Sqlite sqlite = Sqlite.open(copy, CACHE_KIB)) {
      switch (how) {
        case NEW_INDEX -> ConversationIndex.build(sqlite, () -> {});
        case SALVAGE_WITHOUT_STATE -> sqlite.run("DELETE FROM state");
        case CRASH, SALVAGE -> {}
      }
    }
    if (how == Rebuild.CRASH || how == Rebuild.NEW_INDEX) {
      return copy;
    }
    Path salvaged = directory.resolve("salvaged.db");
    assertEquals(how == Rebuild.SALVAGE ? 0 : 1, Salvage.run(copy, salvaged).size());
    return salvaged;
  }

  /// `restore` sets times back that lie in the future, so rows that were kept seem new again.
  @Test
  void aRestartChangesNoOutcomeAfterTimesWereCorrected() {
    clear();
    fixture.store.main.run("UPDATE request SET time = " + time);
    fixture.store.main.run("DELETE FROM message");
    fixture.rollback();
    time += StoreFixture.LIMITS.requestAgeMs() + 1;
    write(new Command.LogoutAll(time, request(alice)));
    Command late = new Command.LogoutAll(time, request(bob).withSince(lastMark - 1));
    assertTrue(fixture.write(late).outcome() instanceof Outcome.Rejected);
  }

  /// `check` compares two servers directly only if they name the same log index.
  @Test
  void aDigestNamesTheLastCommandThatClearedItsTable() throws Exception {
    List<DatabaseCheck.Table> before = fixture.store.check().run(lastMark).tables();
    long by = clear();
    DatabaseCheck.Result after = fixture.store.check().run(lastMark);
    assertEquals(List.of(), after.faults());
    for (int i = 0; i < before.size(); i++) {
      DatabaseCheck.Table table = after.tables().get(i);
      assertTrue(table.logIndex() == by || table.equals(before.get(i)), table::name);
    }
    assertNotEquals(before, after.tables());
  }

  /// The copy is interrupted after it has all marks. More than one part's worth is then cleared, in
  /// two timelines, and another source resumes.
  @Test
  void aSnapshotInFlightLosesTheRowsThatAreClearedMeanwhile() throws Exception {
    fixture.write(Stream.<Command>generate(Command.Noop::new).limit(9_000).toList());
    fixture.term = new Timeline(1, 1).firstTerm();
    for (int i = 0; i < 40; i++) {
      long sent = write(TestCommands.send(time, request(alice), talk, "text", Optional.empty()));
      write(new Command.MarkRead(time, request(bob), talk, sent));
      write(new Command.CreateRoom(time, request(alice), "#r" + i, "", false));
    }
    time += StoreFixture.LIMITS.requestAgeMs() + 1;
    Path target = directory.resolve("receiver");
    try (SqliteStore receiver = StoreFixture.open(target, StoreSettings.defaults())) {
      SnapshotStore copy = receiver.snapshots();
      try (SnapshotStore.Source first = fixture.store.snapshots().source(1, false)) {
        while (SnapshotCursor.parse(copy.reached()).chunk() == 0) {
          assertFalse(copy.add(first.next(copy.reached(), true, 100).orElseThrow()));
        }
      }
      assertEquals(9, copy.reached().split(" ", -1).length, "release 1.5 could resume");
      clear();
      int parts = 0;
      try (SnapshotStore.Source second = fixture.store.snapshots().source(2, false)) {
        SnapshotPart part;
        do {
          part = second.next(copy.reached(), true).orElseThrow();
          assertEquals(0, part.schema(), "the copy starts over");
          parts++;
        } while (!copy.add(part));
      }
      assertEquals(2, parts);
      copy.prepare(Optional.empty());
      copy.installAtNextStart();
    }
    try (SqliteStore installed = StoreFixture.open(target, StoreSettings.defaults())) {
      long index = EntryId.indexOf(fixture.store.appliedId());
      assertEquals(fixture.store.check().run(index), installed.check().run(index));
    }
  }

  @Test
  void marksAreReadInOrderWithoutSorting() {
    Sqlite main = fixture.store.main;
    String marks =
        new ClearedRows(main)
            .allMarks(
                "SELECT id, seq FROM %s WHERE id BETWEEN 1 AND 9 AND (low = 2 OR high = 2 OR account = 2)");
    main.query("EXPLAIN QUERY PLAN " + marks + " ORDER BY id LIMIT 9")
        .list(row -> row.getString(4))
        .forEach(step -> assertFalse(step.matches(".*(SCAN|TEMP B-TREE).*"), step));
  }

  /// Compares a store that clears and restarts with one that does neither.
  @Tag("slow")
  @Test
  void clearingChangesNoOutcomeAndNothingThatAResumedClientEndsUpWith() {
    long cleared = 0;
    for (long seed = 0; seed < Cases.of(10); seed++) {
      RandomGenerator random = new SplittableRandom(seed);
      ChatModel model = new ChatModel();
      RandomChat chat = new RandomChat(random, model);
      try (StoreFixture clearing = new StoreFixture(directory.resolve("clearing" + seed));
          StoreFixture keeping = new StoreFixture(directory.resolve("keeping" + seed))) {
        for (int i = 0; i < 600; i++) {
          Command command = chat.next();
          var _ = model.apply(command);
          Command instead =
              command instanceof Command.Clear clear
                  ? new Command.Seen(clear.time(), List.of())
                  : command;
          assertEquals(keeping.write(instead), clearing.write(command), "seed " + seed);
          if (random.nextInt(100) == 0) {
            clearing.reopen();
          } else if (random.nextInt(10) == 0) {
            clearing.rollback();
          }
        }
        for (long account : model.readers()) {
          long cursor = random.nextLong(model.lastId());
          assertEquals(
              withoutSuperseded(missed(keeping, account, cursor)),
              withoutSuperseded(missed(clearing, account, cursor)),
              "seed " + seed);
        }
        cleared += clearing.store.chat().cleared().upTo();
      }
    }
    assertTrue(cleared > 0);
  }

  private static List<ChatEvent> withoutSuperseded(List<ChatEvent> events) {
    List<ChatEvent> kept = new ArrayList<>();
    for (ChatEvent event : events) {
      kept.removeIf(earlier ->
          earlier instanceof ChatEvent.ReadMoved old
              && event instanceof ChatEvent.ReadMoved read
              && old.account() == read.account()
              && old.conversation().equals(read.conversation()));
      kept.add(event);
    }
    return kept;
  }
}
