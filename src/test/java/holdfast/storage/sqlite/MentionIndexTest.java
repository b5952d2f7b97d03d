package holdfast.storage.sqlite;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.Command;
import holdfast.chat.TestCommands;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.RequestKey;
import holdfast.storage.StoreFixture;
import holdfast.storage.chat.MentionReads;
import holdfast.storage.index.ConversationIndex;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Which rows a page of mentions reads. `ReadsModelTest` covers the results.
final class MentionIndexTest {
  private static final long ALICE = 1;
  private static final long BOB = 2;
  private static final ConversationId ROOM = ConversationId.room(3);
  private static final Digest DIGEST = Digest.of(new byte[0]);

  /// The id of the room's message with seq 0.
  private static final long BEFORE_FIRST = 4;

  private int requests;

  private RequestKey request(long account) {
    return new RequestKey(account, Optional.empty(), "q" + requests++, DIGEST);
  }

  /// SQLite calls the progress handler every few thousand steps. A statement that scanned the newer
  /// mentions would therefore call it.
  @Test
  void anOldPageDoesNotScanTheNewerMentions(@TempDir Path directory) {
    try (StoreFixture fixture = new StoreFixture(directory)) {
      for (String name : List.of("alice", "bob")) {
        fixture.write(
            TestCommands.register(1, new RequestKey(0, Optional.of(name), "r", DIGEST), "h"));
      }
      fixture.write(new Command.CreateRoom(1, request(ALICE), "#room", "", false));
      fixture.write(new Command.JoinRoom(1, request(BOB), ROOM.roomId()));
      fixture.write(
          IntStream.range(0, 4_000)
              .<Command>mapToObj(
                  _ -> TestCommands.send(1, request(ALICE), ROOM, "@bob", Optional.empty()))
              .toList());
      fixture.reopen();
      Sqlite main = fixture.store.main;
      MentionReads mentions =
          new MentionReads(main, ConversationIndex.open(main, 1_000).rows(), BOB);
      AtomicInteger asked = new AtomicInteger();
      main.interruptIf(() -> asked.incrementAndGet() < 0);

      MentionReads.MentionPage page = mentions.page(false, BEFORE_FIRST + 4, 2);
      assertEquals(
          List.of(3L, 2L), page.messages().stream().map(shown -> shown.message().seq()).toList());
      assertEquals(0, asked.get());

      assertEquals(1, main.number("SELECT count(*) FROM mention NOT INDEXED WHERE +seq = 2"));
      assertTrue(asked.get() > 0, "a scan is noticed");
      main.clearInterruptCondition();
    }
  }
}
