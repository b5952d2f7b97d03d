package holdfast.storage.sqlite;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.Command;
import holdfast.chat.TestCommands;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.RequestKey;
import holdfast.storage.StoreFixture;
import holdfast.storage.chat.ChatModel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A temporarily full disk, simulated with SQLite's page limit, which causes the same error.
final class DiskFullTest {
  private static final OptionalLong NONE = OptionalLong.empty();

  @TempDir Path temp;

  private final ChatModel model = new ChatModel();
  private int sent;

  private Command register(String name) {
    RequestKey request = new RequestKey(0, Optional.of(name), "r", new Digest(1, 1));
    return TestCommands.register(1, request, "hash");
  }

  private Command longMessage() {
    sent++;
    RequestKey request = new RequestKey(1, Optional.empty(), "q" + sent, new Digest(1, 1));
    String text = "long ".repeat(1_000);
    return TestCommands.send(1, request, ConversationId.direct(1, 2), text, Optional.empty());
  }

  private List<ApplyResult> applyToModel(List<Command> batch) {
    List<ApplyResult> applied = new ArrayList<>();
    batch.forEach(command -> applied.add(model.apply(command)));
    return applied;
  }

  @Test
  void aFullDiskLosesNothingAndWritesContinueOnceThereIsSpace() {
    try (StoreFixture fixture = new StoreFixture(temp.resolve("data"))) {
      List<Command> first = List.of(register("ann"), register("bob"), longMessage());
      assertEquals(applyToModel(first), fixture.write(first));
      long pages = fixture.store.main.number("PRAGMA page_count");
      fixture.store.main.number("PRAGMA max_page_count=" + (pages + 20));

      List<Command> waiting = new ArrayList<>();
      for (int i = 0; i < 20; i++) {
        List<Command> batch = List.of(longMessage(), longMessage());
        waiting.addAll(batch);
        try {
          fixture.write(batch);
          applyToModel(waiting);
          waiting.clear();
        } catch (DiskFullException e) {
          fixture.rollback();
        }
        assertEquals(fixture.appended(), fixture.store.lastIndex());
        check(fixture);
      }
      assertTrue(waiting.size() > 10 && waiting.size() < 40, waiting.size() + " wait");

      fixture.store.main.number("PRAGMA max_page_count=1000000");
      assertEquals(applyToModel(waiting), fixture.write(List.of()));
      check(fixture);
      fixture.reopen();
      check(fixture);
    }
  }

  private void check(StoreFixture fixture) {
    ConversationId talk = ConversationId.direct(1, 2);
    assertEquals(model.lastId(), fixture.store.appliedIndex());
    assertEquals(model.lastId(), fixture.reads().appliedId());
    assertEquals(model.state().lastSeq(talk), fixture.store.chat().lastSeq(talk));
    assertEquals(
        model.history(1, talk, NONE, NONE, 200),
        fixture.reads().run(view -> view.conversations().history(1, talk, NONE, NONE, 200)));
    assertEquals(model.unreadOf(2), fixture.reads().run(view -> view.conversations().unread(2)));
  }
}
