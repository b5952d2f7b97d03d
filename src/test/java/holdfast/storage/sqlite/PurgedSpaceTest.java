package holdfast.storage.sqlite;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.Command;
import holdfast.chat.TestCommands;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RequestKey;
import holdfast.replication.log.SnapshotPart;
import holdfast.storage.SnapshotTransfer;
import holdfast.storage.StoreFixture;
import holdfast.storage.StoreSettings;
import holdfast.storage.chat.ConversationReads.Ended;
import holdfast.storage.index.ConversationIndex;
import holdfast.storage.snapshot.SnapshotStore;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Messages that are no longer readable are found and deleted, and their space is reused.
final class PurgedSpaceTest {
  private static final long ALICE = 1;
  private static final int MESSAGES = 2_000;
  private static final int SLICE = 200;

  @TempDir Path temp;
  private StoreFixture fixture;
  private long time = 1_000;
  private int requests;

  @BeforeEach
  void open() {
    fixture = new StoreFixture(temp.resolve("data"), new StoreSettings(400, 0));
    RequestKey key = new RequestKey(0, Optional.of("alice"), "r", Digest.of(new byte[0]));
    fixture.write(TestCommands.register(time, key, "hash"));
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private RequestKey request(Optional<Long> since) {
    requests++;
    return new RequestKey(ALICE, Optional.empty(), "q" + requests, Digest.of(new byte[0]), since);
  }

  private Command.Send send(ConversationId conversation, Optional<Long> since) {
    String text = "squid " + "and more ".repeat(100);
    return TestCommands.send(++time, request(since), conversation, text, Optional.empty());
  }

  /// Fills a room and closes it. Returns the id of its last message.
  private long closedRoom(String name) {
    long room =
        fixture
            .write(new Command.CreateRoom(time, request(Optional.empty()), name, "", false))
            .outcome()
            .id();
    List<Command> commands = new ArrayList<>();
    for (int i = 0; i < MESSAGES; i++) {
      commands.add(send(ConversationId.room(room), Optional.empty()));
    }
    commands.add(TestCommands.leaveRoom(time, request(Optional.empty()), room));
    return fixture.write(commands).getLast().outcome().id() - 1;
  }

  private void purge() {
    time += StoreFixture.LIMITS.requestAgeMs() + 1;
    for (Ended ended :
        fixture.reads().run(view -> view.conversations().ended(Ended.NONE, time, 100))) {
      for (ConversationId conversation : ended.conversations()) {
        List<Long> slice =
            fixture.reads().run(view -> view.conversations().oldest(conversation, SLICE));
        while (!slice.isEmpty()) {
          fixture.write(new Command.Purge(time, conversation, slice));
          slice = fixture.reads().run(view -> view.conversations().oldest(conversation, SLICE));
        }
      }
    }
  }

  private static long number(Path file, String query) {
    try (Sqlite sqlite = Sqlite.openQueryOnly(file, 100)) {
      return sqlite.number(query);
    }
  }

  private long inMain(String query) {
    return number(temp.resolve("data/holdfast.db"), query);
  }

  private void awaitIndexed() {
    fixture.reopen();
    Path index = temp.resolve("data/search.db");
    await().until(() -> number(index, "SELECT id FROM searched") >= fixture.store.appliedId());
  }

  @Test
  void theSpaceOfAClosedRoomIsReused() throws Exception {
    closedRoom("#one");
    awaitIndexed();
    long full = inMain("PRAGMA page_count");
    assertTrue(inMain("SELECT count(*) FROM message_index") > 10);
    purge();
    assertEquals(0, inMain("SELECT count(*) FROM message"));
    assertTrue(inMain("PRAGMA freelist_count") > full / 3, "free pages of " + full);
    awaitIndexed();
    Path index = temp.resolve("data/search.db");
    assertEquals(
        0, number(index, "SELECT count(*) FROM message_words WHERE message_words MATCH 'squid'"));
    assertTrue(inMain("SELECT count(*) FROM message_index") <= 1);
    closedRoom("#two");
    assertEquals(List.of(), fixture.store.check().run(fixture.store.appliedIndex()).faults());
    // A rebuilt index contains only the remaining messages.
    purge();
    fixture.store.close();
    try (Sqlite main = Sqlite.open(temp.resolve("data/holdfast.db"), 100)) {
      ConversationIndex.build(main, () -> {});
    }
    fixture.reopen();
    assertEquals(
        List.of(),
        fixture.reads().run(view -> view.conversations().oldest(ConversationId.room(2), SLICE)));
  }

  /// Whether a request was forgotten is derived from the rows, and all servers must agree on it.
  @Test
  void forgottenRequestsStayForgottenAfterARestart() {
    long last = closedRoom("#one");
    purge();
    ConversationId notes = ConversationId.direct(ALICE, ALICE);
    for (int i = 0; i < 2; i++) {
      Outcome.Rejected rejected =
          assertInstanceOf(
              Outcome.Rejected.class, fixture.write(send(notes, Optional.of(last - 1))).outcome());
      assertEquals(RejectionCode.FORGOTTEN, rejected.code());
      fixture.reopen();
    }
  }

  @Test
  void aSnapshotInProgressDropsThePurgedMessagesToo() throws Exception {
    closedRoom("#one");
    List<SnapshotPart> parts = new ArrayList<>();
    try (SnapshotStore.Source source = fixture.store.snapshots().source(1, false)) {
      parts.add(source.next("", true, 10_000).orElseThrow());
      purge();
      while (!parts.getLast().last()) {
        parts.add(source.next(parts.getLast().to(), true, 1 << 20).orElseThrow());
      }
    }
    Path other = temp.resolve("other");
    try (StoreFixture receiver = new StoreFixture(other)) {
      SnapshotTransfer.receive(receiver.store, parts);
      receiver.reopen();
      assertEquals(0, number(other.resolve("holdfast.db"), "SELECT count(*) FROM message"));
      assertTrue(number(other.resolve("holdfast.db"), "SELECT count(*) FROM room") > 0);
    }
  }
}
