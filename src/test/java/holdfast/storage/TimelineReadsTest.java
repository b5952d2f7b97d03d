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
import holdfast.storage.chat.ConversationReads.TimelinePage;
import holdfast.storage.chat.TimelineReads;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The limit on the replies that one read of a timeline skips. `ReadsModelTest` covers the rest.
final class TimelineReadsTest {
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

  private void reply(StoreBench bench, int count) {
    for (int sent = 0; sent < count; sent += BATCH) {
      bench.write(IntStream.range(0, BATCH).mapToObj(_ -> send(Optional.of(ROOT))).toList());
    }
  }

  private static TimelinePage page(StoreBench bench, OptionalLong before) {
    return bench.reads().timeline(ALICE, ROOM, before, OptionalLong.empty(), 50);
  }

  private static List<Long> seqs(TimelinePage page) {
    return page.messages().items().stream().map(shown -> shown.message().seq()).toList();
  }

  @Tag("slow")
  @Test
  void oneReadSkipsThousandsOfRepliesAndReturnsACursorAtItsLimit(@TempDir Path directory) {
    try (StoreBench bench = new StoreBench(directory)) {
      bench.write(TestCommands.register(1, key(0, Optional.of("alice")), "hash"));
      bench.write(new Command.CreateRoom(1, key(ALICE, Optional.empty()), "#r", "", false));
      bench.write(send(Optional.empty()));
      reply(bench, 5_000);
      assertEquals(List.of(1L), seqs(page(bench, OptionalLong.empty())));

      reply(bench, 17_000);
      TimelinePage first = page(bench, OptionalLong.empty());
      assertEquals(List.of(), seqs(first));
      assertTrue(first.messages().more());
      TimelinePage second = page(bench, OptionalLong.of(first.next().orElseThrow()));
      assertEquals(List.of(1L), seqs(second));
      assertFalse(second.messages().more());

      var marked = Optional.of(new TimelineReads.Filter(Set.of(), Map.of(ROOM, 1L)));
      ConversationRow row =
          bench.reads().conversations(ALICE, Optional.empty(), 1, marked).items().getFirst();
      assertEquals(Optional.of(List.of()), row.unreadSeqs());
      assertTrue(row.unsearchedSeq().isPresent());
    }
  }
}
