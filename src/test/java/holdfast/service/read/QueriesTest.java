package holdfast.service.read;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyInt;
import static org.mockito.ArgumentMatchers.anyLong;
import static org.mockito.Mockito.RETURNS_DEEP_STUBS;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.Command;
import holdfast.chat.SearchQuery;
import holdfast.chat.TestCommands;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomRole;
import holdfast.service.request.NameResolver;
import holdfast.session.Login;
import holdfast.session.NameCache;
import holdfast.session.Presence;
import holdfast.storage.Reads;
import holdfast.storage.StoreFixture;
import holdfast.storage.chat.ConversationReads.ShownMessage;
import holdfast.storage.chat.Page;
import holdfast.storage.chat.ReadView;
import holdfast.storage.chat.SearchReads.SearchPage;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class QueriesTest {
  private static final Login BOB = new Login(2, "bob", 0);

  /// The number of messages in the conversation. One in `RARE` contains the search word.
  private static final int HISTORY = 100_000;

  private static final int RARE = 2_000;
  private static final int BATCH = 1_000;
  private static final int PAGE = 20;

  @TempDir Path temp;
  private final Reads reads = mock(Reads.class);

  /// Each storage call scans only a few messages. A page that is not full must say whether it is
  /// the last one or the search is unfinished.
  @Tag("slow")
  @Test
  void everyPageIsFullUnfinishedOrTheLast() throws Exception {
    List<Integer> sizes = new ArrayList<>();
    try (StoreFixture bench = new StoreFixture(temp.resolve("data"))) {
      for (String name : List.of("alice", "bob")) {
        RequestKey key = new RequestKey(0, Optional.of(name), "r", Digest.of(new byte[0]));
        bench.write(TestCommands.register(1, key, "hash"));
      }
      for (int i = 0; i < HISTORY; i += BATCH) {
        bench.write(batch(i));
      }
      Queries real =
          new Queries(
              bench.reads(),
              mock(NameCache.class),
              mock(NameResolver.class),
              mock(Presence.class),
              new PageBudget(1 << 18));
      Optional<String> before = Optional.empty();
      int collected = 0;
      OkPayload.SearchResults page;
      do {
        page = search(real, before, PAGE - collected);
        collected += page.messages().size();
        before = page.next();
        if (!page.unfinished() || collected == PAGE) {
          sizes.add(collected);
          collected = 0;
        }
        assertEquals(page.more(), before.isPresent());
      } while (page.more());
    }
    assertEquals(List.of(PAGE, PAGE, HISTORY / RARE - 2 * PAGE), sizes);
  }

  private static List<Command> batch(int from) {
    List<Command> batch = new ArrayList<>();
    for (int i = from; i < from + BATCH; i++) {
      RequestKey key = new RequestKey(1, Optional.empty(), "q" + i, Digest.of(new byte[0]));
      String text = (i % RARE == 0 ? "the hotel, " : "the train, ") + i;
      batch.add(TestCommands.send(2, key, ConversationId.direct(1, 2), text, Optional.empty()));
    }
    return batch;
  }

  /// A page of 200 long messages would take megabytes, and a client can request many pages at once.
  @Test
  void pageOfLongMessagesIsAlsoBoundedInMemory() {
    String text = "é".repeat(16_000);
    ConversationId talk = ConversationId.direct(1, 2);
    try (StoreFixture bench = new StoreFixture(temp.resolve("data"))) {
      for (String name : List.of("alice", "bob")) {
        RequestKey key = new RequestKey(0, Optional.of(name), "r", Digest.of(new byte[0]));
        bench.write(TestCommands.register(1, key, "hash"));
      }
      for (int i = 0; i < 40; i++) {
        RequestKey key = new RequestKey(1, Optional.empty(), "q" + i, Digest.of(new byte[0]));
        bench.write(TestCommands.send(2, key, talk, text, Optional.empty()));
      }
      OptionalLong none = OptionalLong.empty();
      Page<ShownMessage> newest =
          bench.reads().run(view -> view.conversations().history(2, talk, none, none, 200));
      Page<ShownMessage> first =
          bench
              .reads()
              .run(view -> view.conversations().history(2, talk, none, OptionalLong.of(0), 200));
      SearchPage found =
          bench.reads().search(2, SearchQuery.parse("é*").orElseThrow(), Optional.empty(), 99, 200);
      assertEquals(LongStream.rangeClosed(24, 40).boxed().toList(), seqs(newest.items()));
      assertEquals(LongStream.rangeClosed(1, 17).boxed().toList(), seqs(first.items()));
      assertTrue(newest.more() && first.more() && found.next().isPresent());
      assertTrue(found.messages().size() <= 17, "found " + found.messages().size());
    }
  }

  private static List<Long> seqs(List<ShownMessage> messages) {
    return messages.stream().map(shown -> shown.message().seq()).toList();
  }

  @Test
  void accountRemovedDuringReadGetsNoMessagesOfTheRoom() {
    Optional<RoomMember> member = Optional.of(new RoomMember(3, BOB.account(), RoomRole.MEMBER, 4));
    NameCache nameCache = mock(NameCache.class);
    when(nameCache.cachedRoomId("#r")).thenReturn(Optional.of(3L));
    when(reads.member(3, BOB.account())).thenReturn(member);
    ReadView view = mock(ReadView.class, RETURNS_DEEP_STUBS);
    when(reads.run(any()))
        .thenAnswer(call -> call.<Function<ReadView, ?>>getArgument(0).apply(view));
    when(view.conversations().history(anyLong(), any(), any(), any(), anyInt()))
        .thenAnswer(call -> {
          when(reads.member(3, BOB.account())).thenReturn(Optional.empty());
          return new Page<>(List.of(), false);
        });
    Queries real =
        new Queries(
            reads,
            nameCache,
            new NameResolver(nameCache, reads),
            mock(Presence.class),
            new PageBudget(1_000));
    ClientRequest.History history =
        new ClientRequest.History(RequestHeader.PLAIN, "#r", Optional.empty(), Optional.empty(), 5);
    RequestRejectedException rejected =
        assertThrows(RequestRejectedException.class, () -> real.handle(history, BOB));
    assertEquals(ErrorCode.NOT_A_MEMBER, rejected.code());
  }

  private static OkPayload.SearchResults search(Queries queries, Optional<String> before, int limit)
      throws RequestRejectedException {
    ClientRequest.Search search =
        new ClientRequest.Search(RequestHeader.PLAIN, "hotel", Optional.empty(), before, limit);
    return (OkPayload.SearchResults) queries.handle(search, BOB);
  }
}
