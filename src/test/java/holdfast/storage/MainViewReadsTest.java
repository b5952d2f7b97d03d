package holdfast.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.Command;
import holdfast.chat.TestCommands;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.RequestKey;
import holdfast.storage.chat.ConversationReads.ConversationRow;
import holdfast.storage.chat.ConversationReads.MainViewPage;
import holdfast.storage.chat.MainViewReads;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The limit on the replies that one read of a main view skips. `ReadsModelTest` covers the rest.
final class MainViewReadsTest {
  private static final long ALICE = 1;
  private static final ConversationId ROOM = ConversationId.room(2);
  private static final long ROOT = 3;
  private static final int BATCH = 1_000;

  private int requests;

  private RequestKey key(long account, Optional<String> username) {
    return new RequestKey(account, username, "r" + requests++, Digest.of(new byte[0]));
  }

  private Command send(Optional<Long> parent) {
    return TestCommands.send(1, key(ALICE, Optional.empty()), ROOM, "text", parent);
  }

  private void reply(StoreFixture fixture, int count) {
    for (int sent = 0; sent < count; sent += BATCH) {
      fixture.write(IntStream.range(0, BATCH).mapToObj(_ -> send(Optional.of(ROOT))).toList());
    }
  }

  private static MainViewPage page(StoreFixture fixture, OptionalLong before) {
    return fixture
        .reads()
        .run(view -> view.conversations().mainView(ALICE, ROOM, before, OptionalLong.empty(), 50));
  }

  private static List<Long> seqs(MainViewPage page) {
    return page.messages().items().stream().map(shown -> shown.message().seq()).toList();
  }

  @Tag("slow")
  @Test
  void oneReadSkipsThousandsOfRepliesAndReturnsACursorAtItsLimit(@TempDir Path directory) {
    try (StoreFixture fixture = new StoreFixture(directory)) {
      fixture.write(TestCommands.register(1, key(0, Optional.of("alice")), "hash"));
      fixture.write(new Command.CreateRoom(1, key(ALICE, Optional.empty()), "#r", "", false));
      fixture.write(send(Optional.empty()));
      reply(fixture, 5_000);
      assertEquals(List.of(1L), seqs(page(fixture, OptionalLong.empty())));

      reply(fixture, 17_000);
      MainViewPage first = page(fixture, OptionalLong.empty());
      assertEquals(List.of(), seqs(first));
      assertTrue(first.messages().more());
      MainViewPage second = page(fixture, OptionalLong.of(first.next().orElseThrow()));
      assertEquals(List.of(1L), seqs(second));
      assertFalse(second.messages().more());

      fixture.write(
          new Command.SetPreference(
              1, key(ALICE, Optional.empty()), "unread.#r", Optional.of("1")));
      var marked = Optional.of(new MainViewReads.Filter(Set.of()));
      ConversationRow row =
          fixture
              .reads()
              .run(view -> view.conversations().page(ALICE, Optional.empty(), 1, marked))
              .items()
              .getFirst();
      assertEquals(Optional.of(List.of()), row.unreadSeqs());
      assertTrue(row.unsearchedSeq().isPresent());
    }
  }
}
