package holdfast.storage.sqlite;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.Command;
import holdfast.chat.SearchQuery;
import holdfast.chat.TestCommands;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.Room;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomRole;
import holdfast.replication.log.Timeline;
import holdfast.storage.StoreFixture;
import holdfast.storage.chat.ConversationReads.ShownMessage;
import holdfast.storage.chat.SearchReads.SearchPage;
import holdfast.storage.index.SearchIndexer;
import holdfast.storage.index.SearchTerms;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Searches with the full-text index, without it, and with both. User input is never interpreted as
/// query syntax.
final class SearchTest {
  private static final long ALICE = 1;
  private static final long BOB = 2;
  private static final ConversationId TALK = ConversationId.direct(ALICE, BOB);

  @TempDir Path temp;
  private StoreFixture fixture;
  private long time = 1_000;
  private int requests;

  @BeforeEach
  void open() {
    fixture = new StoreFixture(temp.resolve("data"));
    for (String name : List.of("alice", "bob", "carol")) {
      RequestKey key = new RequestKey(0, Optional.of(name), "r", Digest.of(new byte[0]));
      fixture.write(TestCommands.register(time, key, "hash"));
    }
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private RequestKey request(long account) {
    requests++;
    return new RequestKey(account, Optional.empty(), "q" + requests, Digest.of(new byte[0]));
  }

  private long send(ConversationId conversation, String text) {
    return fixture
        .write(TestCommands.send(++time, request(ALICE), conversation, text, Optional.empty()))
        .outcome()
        .id();
  }

  private void edit(long message, String text) {
    fixture.write(new Command.Edit(++time, request(ALICE), TALK, message, text));
  }

  private void delete(long message) {
    fixture.write(TestCommands.delete(++time, request(ALICE), TALK, List.of(message), false));
  }

  private SearchPage search(long account, String query, long before, int limit) {
    SearchQuery parsed = SearchQuery.parse(query).orElseThrow();
    return fixture.reads().search(account, parsed, Optional.empty(), before, limit);
  }

  /// Searches like `search`, but continues a page that ended early because its time was up.
  private SearchPage fullPage(long account, String query, long before, int limit) {
    SearchPage page = search(account, query, before, limit);
    List<ShownMessage> messages = new ArrayList<>(page.messages());
    while (messages.size() < limit && page.next().isPresent()) {
      page = search(account, query, page.next().getAsLong(), limit - messages.size());
      messages.addAll(page.messages());
    }
    return new SearchPage(messages, page.next());
  }

  /// Returns all matching messages, read page by page.
  private List<Long> found(long account, String query) {
    List<Long> ids = new ArrayList<>();
    OptionalLong before = OptionalLong.of(Long.MAX_VALUE);
    while (before.isPresent()) {
      SearchPage page = search(account, query, before.getAsLong(), 7);
      page.messages().forEach(shown -> ids.add(shown.message().id()));
      before = page.next();
    }
    return ids;
  }

  /// Waits until all applied messages are indexed. The indexer runs a step as soon as it starts.
  private void awaitIndexed() {
    fixture.reopen();
    try (Sqlite index = Sqlite.openQueryOnly(temp.resolve("data/search.db"), 100)) {
      await().until(() -> index.number("SELECT id FROM searched") >= fixture.store.appliedId());
    }
  }

  @Test
  void aMessageIsFoundAtOnceInTheIndexAndAfterARestart() {
    long first = send(TALK, "an octopus");
    assertEquals(List.of(first), found(BOB, "octopus"));
    awaitIndexed();
    long second = send(TALK, "octopus again");
    assertEquals(List.of(second, first), found(BOB, "octo*"));
    assertEquals(List.of(first), found(BOB, "\"an octopus\""));
    fixture.reopen();
    assertEquals(List.of(second, first), found(ALICE, "octopus"));
  }

  @Test
  void aSearchSkipsTheIdsBetweenTwoTimelines() {
    long old = send(TALK, "an octopus");
    fixture.term = new Timeline(1, 0).firstTerm();
    send(TALK, "after a restore");
    awaitIndexed();
    // However slow the machine, a page covers one range of ids.
    SearchPage page = search(BOB, "octopus", Long.MAX_VALUE, 7);
    for (int i = 0; i < 2 && page.messages().isEmpty(); i++) {
      page = search(BOB, "octopus", page.next().orElseThrow(), 7);
    }
    assertEquals(old, page.messages().getFirst().message().id());
  }

  @Test
  void onlyMessagesOfTheAccountAreFound() {
    send(TALK, "secret");
    long carol = 3;
    assertEquals(List.of(), found(carol, "secret"));
    awaitIndexed();
    assertEquals(List.of(), found(carol, "secret"));
    assertEquals(List.of(), found(carol, "s*"));
  }

  @Test
  void editedAndDeletedMessagesAreFoundInTheirCurrentState() {
    long one = send(TALK, "first squid");
    long two = send(TALK, "second squid");
    awaitIndexed();
    edit(one, "first octopus");
    delete(two);
    // The index still has the old words and lacks the new ones.
    assertEquals(List.of(), found(BOB, "squid"));
    assertEquals(List.of(one), found(BOB, "octopus"));
    awaitIndexed();
    assertEquals(List.of(), found(BOB, "squid"));
    assertEquals(List.of(one), found(BOB, "octopus"));
    try (Sqlite index = Sqlite.openQueryOnly(temp.resolve("data/search.db"), 100)) {
      assertEquals(
          0, index.number("SELECT count(*) FROM message_words WHERE message_words MATCH 'squid'"));
    }
  }

  /// Changes messages that an earlier read of the same step returned, that the same read returned,
  /// and that lie on the boundary between two reads.
  @Test
  void messagesChangedDuringIndexingAreFoundInTheirCurrentState() {
    List<Long> sent = new ArrayList<>();
    List<Long> edited = new ArrayList<>();
    for (int i = 0; i < 3 * SearchIndexer.READ_ROWS; i++) {
      sent.add(send(TALK, "squid"));
      if (i % 50 == 49) {
        long changed = sent.get(i / 2);
        edit(changed, "octopus");
        edited.add(changed);
        delete(sent.get(i - 1));
      }
    }
    int changes = edited.size();
    awaitIndexed();
    try (Sqlite index = Sqlite.openQueryOnly(temp.resolve("data/search.db"), 100)) {
      String count = "SELECT count(*) FROM message_words WHERE message_words MATCH '%s'";
      assertEquals(
          sent.size() - 2 * changes, index.number(count.formatted("squid")), "squids in the index");
      assertEquals(changes, index.number(count.formatted("octopus")), "octopuses in the index");
    }
    assertEquals(edited.reversed(), found(BOB, "octopus"));
    assertEquals(sent.size() - 2 * changes, found(BOB, "squid").size());
  }

  @Test
  void aMissingIndexHidesNothing() throws Exception {
    List<Long> ids = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      ids.addFirst(send(TALK, "word number " + i));
    }
    awaitIndexed();
    fixture.store.close();
    Files.delete(temp.resolve("data/search.db"));
    fixture.reopen();
    assertEquals(ids, found(BOB, "number"));
    awaitIndexed();
    assertEquals(ids, found(BOB, "number"));
  }

  @Test
  void anIndexOfAnotherVersionIsRebuilt() {
    long street = send(TALK, "in der Straße");
    awaitIndexed();
    fixture.store.close();
    try (Sqlite index = Sqlite.open(temp.resolve("data/search.db"), 100)) {
      index.run(
          "INSERT OR REPLACE INTO message_words(rowid, words) VALUES (%d, 'in der straße _a1 _a2')"
              .formatted(street));
      index.run("PRAGMA user_version=4");
    }
    fixture.reopen();
    assertEquals(List.of(street), found(BOB, "STRASSE"));
    awaitIndexed();
    assertEquals(List.of(street), found(BOB, "STRASSE"));
  }

  @Test
  void anIndexAheadOfTheMessagesIsCorrected() {
    long first = send(TALK, "an octopus");
    awaitIndexed();
    fixture.store.close();
    try (Sqlite index = Sqlite.open(temp.resolve("data/search.db"), 100)) {
      index.run("UPDATE searched SET id = 1000");
      index.run(
          "INSERT INTO message_words(rowid, words) VALUES (%d, 'squid _a1 _a2')"
              .formatted(first + 1));
    }
    fixture.reopen();
    long second = send(TALK, "octopus again");
    assertEquals(first + 1, second);
    assertEquals(List.of(second, first), found(BOB, "octopus"));
    awaitIndexed();
    assertEquals(List.of(second, first), found(BOB, "octopus"));
    assertEquals(List.of(), found(BOB, "squid"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "a\" OR \"b", "NEAR(a b)", "words:a", "{words} : a", "a AND NOT b", "-a", "^a", "a;b",
        "'; DROP TABLE message_words; --", "_a2", "_r1", "-wor a", "\u0000a", "a*b*", "(a", "a)",
        "+ a", "a\\", "%a%", "\ud800a", "ａ\"", "a\u2028b"
      })
  void anyInputIsTreatedAsWords(String query) {
    awaitIndexed();
    send(TALK, "nothing to see");
    assertTrue(search(BOB, query, Long.MAX_VALUE, 5).messages().size() <= 1);
    awaitIndexed();
    assertTrue(search(BOB, query, Long.MAX_VALUE, 5).messages().size() <= 1);
  }

  @Test
  void aPageContinuesAfterItsLastMessage() {
    List<Long> ids = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      ids.addFirst(send(TALK, "again"));
    }
    awaitIndexed();
    for (int i = 0; i < 5; i++) {
      ids.addFirst(send(TALK, "again"));
    }
    SearchPage page = fullPage(BOB, "again", Long.MAX_VALUE, 5);
    assertEquals(5, page.messages().size());
    assertEquals(OptionalLong.of(ids.get(4)), page.next());
    assertEquals(ids, found(BOB, "again"));
    assertEquals(OptionalLong.empty(), fullPage(BOB, "again", ids.getLast(), 5).next());
  }

  /// Creates a room with alice in it, bypassing the lower limits of these tests.
  private long room(String name) {
    fixture.store.begin();
    fixture.appendCommands(List.of(new Command.Noop()));
    long id = fixture.appended();
    fixture.applyUpTo(id);
    fixture.store.chat().addRoom(new Room(id, name, "", false, false));
    fixture.store.chat().addMember(new RoomMember(id, ALICE, RoomRole.OWNER, id));
    fixture.store.commit();
    return id;
  }

  @Test
  void anAccountInVeryManyRoomsFindsAllMessages() {
    List<Long> ids = new ArrayList<>();
    for (int i = 0; i <= SearchTerms.ROOMS_MAX; i++) {
      ids.addFirst(send(ConversationId.room(room("#r" + i)), "in a room"));
    }
    awaitIndexed();
    assertEquals(ids, found(ALICE, "room"));
    assertEquals(ids, found(ALICE, "r*"));
    assertEquals(List.of(), found(BOB, "room"));
  }
}
