package holdfast.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatMachine;
import holdfast.chat.Command;
import holdfast.chat.TestCommands;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.RequestKey;
import holdfast.storage.chat.AppliedState;
import holdfast.storage.chat.BackupContent;
import holdfast.storage.chat.SqliteChatState;
import holdfast.storage.chat.ThreadReads;
import holdfast.storage.index.ConversationIndex;
import holdfast.storage.index.IndexCheck;
import holdfast.storage.index.IndexRows;
import holdfast.storage.salvage.Salvage;
import holdfast.storage.sqlite.PageFaults;
import holdfast.storage.sqlite.Sqlite;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// What depended on the rows of expired messages survives every way of rebuilding a database.
final class ExpiredMessagesTest {
  private static final int CACHE_KIB = 100;

  enum Rebuild {
    CRASH,
    NEW_INDEX,
    SALVAGE,
    SALVAGE_WITHOUT_PREFIXES,
    SALVAGE_WITH_WRONG_PREFIXES
  }

  @TempDir Path directory;
  private StoreFixture fixture;
  private long time = 1;
  private int requests;
  private long alice;
  private long bob;
  private ConversationId den;
  private ConversationId talk;

  // The newer replies in the thread of the room's first message.
  private final List<Long> replies = new ArrayList<>();

  private long lastExpired;

  /// Leaves the direct conversation empty, and the room with the seqs 3 to 5.
  @BeforeEach
  void expireTheOldMessages() {
    fixture = new StoreFixture(directory.resolve("data"));
    fixture.write(new Command.Members(time, false, Command.VERSION_1_5));
    alice = register("alice");
    bob = register("bob");
    talk = ConversationId.direct(alice, bob);
    den =
        ConversationId.room(write(new Command.CreateRoom(time, request(alice), "#den", "", false)));
    write(new Command.SetRetention(time, request(0), 1));
    long root = write(send(den, Optional.empty()));
    long reply = write(send(den, Optional.of(root)));
    long first = write(send(talk, Optional.empty()));
    lastExpired = write(send(talk, Optional.empty()));
    time += StoreFixture.LIMITS.requestAgeMs() + 1;
    replies.add(write(send(den, Optional.of(reply))));
    replies.add(write(send(den, Optional.of(root))));
    replies.add(write(send(den, Optional.of(replies.getFirst()))));
    write(new Command.Expire(time, List.of(root, reply, first, lastExpired)));
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private long register(String name) {
    return write(
        TestCommands.register(
            time, new RequestKey(0, Optional.of(name), "r", new Digest(1, 1)), "hash"));
  }

  private RequestKey request(long account) {
    return new RequestKey(account, Optional.empty(), "r" + ++requests, new Digest(1, 1));
  }

  private Command send(ConversationId conversation, Optional<Long> replyTo) {
    return TestCommands.send(time, request(alice), conversation, "text ".repeat(40), replyTo);
  }

  private long write(Command command) {
    return fixture.write(command).outcome().id();
  }

  /// Returns a copy of the running database, whose index is still in memory.
  private Path copy() throws Exception {
    Path copy = directory.resolve("copy.db");
    PageFaults.runWithoutChecksums(fixture.store.main.file(), "VACUUM INTO '%s'".formatted(copy));
    return copy;
  }

  private Path rebuilt(Rebuild how) throws Exception {
    if (how != Rebuild.CRASH) {
      fixture.reopen();
    }
    Path copy = copy();
    try (Sqlite sqlite = Sqlite.open(copy, CACHE_KIB)) {
      switch (how) {
        case NEW_INDEX -> ConversationIndex.build(sqlite, () -> {});
        case SALVAGE_WITHOUT_PREFIXES -> sqlite.run("DELETE FROM expired_prefix");
        case SALVAGE_WITH_WRONG_PREFIXES -> sqlite.run("UPDATE expired_prefix SET seq = seq + 64");
        case CRASH, SALVAGE -> {}
      }
    }
    if (how == Rebuild.CRASH || how == Rebuild.NEW_INDEX) {
      return copy;
    }
    Path salvaged = directory.resolve("salvaged.db");
    assertEquals(List.of(), Salvage.run(copy, salvaged));
    return salvaged;
  }

  private static List<String> prefixes(Sqlite sqlite) {
    return sqlite
        .query(
            "SELECT concat_ws(' ', low, high, seq, message, id, part) FROM expired_prefix ORDER BY 1")
        .list(row -> row.getString(1));
  }

  @ParameterizedTest
  @EnumSource
  void seqsThreadsReadPositionsAndSinceSurvive(Rebuild how) throws Exception {
    try (Sqlite sqlite = Sqlite.open(rebuilt(how), CACHE_KIB)) {
      ConversationIndex index = ConversationIndex.open(sqlite, 1_000);
      IndexRows rows = index.rows();
      assertEquals(prefixes(fixture.store.main), prefixes(sqlite));
      assertEquals(Optional.of(new IndexRows.Head(2, lastExpired)), rows.head(talk));
      assertEquals(List.of(talk), rows.directs(bob, 9));
      assertEquals(List.of(2L, 2L), List.of(rows.readSeq(alice, talk), rows.readSeq(bob, talk)));
      ThreadReads.ThreadPage thread =
          new ThreadReads(sqlite, rows)
              .page(alice, den, 1, OptionalLong.empty(), OptionalLong.empty(), 9)
              .orElseThrow();
      assertEquals(Optional.empty(), thread.root());
      assertEquals(
          List.of(3L, 4L, 5L),
          thread.replies().items().stream().map(one -> one.message().seq()).toList());
      ChatMachine machine =
          new ChatMachine(
              new SqliteChatState(sqlite, new AppliedState(sqlite), index), StoreFixture.LIMITS);
      assertEquals(
          List.of(true, false),
          Stream.of(lastExpired - 1, lastExpired)
              .map(since -> machine.checkForgotten(request(alice).withSince(since)).isPresent())
              .toList());
      index.mergeAll();
      assertEquals(List.of(), IndexCheck.faults(sqlite));
    }
  }

  @Test
  void anExportKeepsTheRepliesOfAnExpiredRootInOneThread() throws Exception {
    try (BackupContent content = BackupContent.open(copy())) {
      assertEquals(replies.subList(0, 1), Arrays.stream(content.roots(den)).boxed().toList());
      assertEquals(replies.subList(1, 3), content.replies(replies.getFirst()));
    }
  }

  @Test
  void newMessagesReuseTheSpace() {
    long empty = pages();
    List<Long> old = fill();
    long full = pages();
    time += StoreFixture.LIMITS.requestAgeMs() + 1;
    fixture.write(
        old.stream()
            .gather(Gatherers.windowFixed(32))
            .<Command>map(ids -> new Command.Expire(time, ids))
            .toList());
    fill();
    assertTrue(
        pages() - full < (full - empty) / 5, "%d, %d, %d pages".formatted(empty, full, pages()));
  }

  private List<Long> fill() {
    return fixture
        .write(Stream.generate(() -> send(talk, Optional.empty())).limit(2_000).toList())
        .stream()
        .map(sent -> sent.outcome().id())
        .toList();
  }

  private long pages() {
    return fixture.store.main.number("PRAGMA page_count");
  }
}
