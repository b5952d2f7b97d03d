package holdfast.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.chat.ChatBench;
import holdfast.chat.ChatEvent;
import holdfast.chat.Command;
import holdfast.chat.TestCommands;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.RequestKey;
import holdfast.storage.chat.MissedEvents;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.Sqlite;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that the reason for a deletion expires with the deleted messages.
final class DeletionReasonTest {
  private StoreFixture fixture;
  private long time = 1;
  private int requests;
  private long ann;

  private long write(Command command) {
    return fixture.write(command).outcome().id();
  }

  private RequestKey request(long account) {
    return ChatBench.request(account, "r" + ++requests, "");
  }

  private void delete(ConversationId room, List<Long> messages, String reason) {
    write(new Command.Delete(time, request(ann), room, messages, false, Optional.of(reason)));
  }

  /// Checks the reasons that a resuming client gets, and that the tables have no others.
  private void assertReasons(String... expected) {
    MissedEvents.Page page =
        (MissedEvents.Page) fixture.reads().missed(ann, ann, 0, fixture.store.appliedId(), 100);
    assertEquals(
        List.of(expected),
        page.events().stream()
            .filter(ChatEvent.MessagesDeleted.class::isInstance)
            .map(event -> ((ChatEvent.MessagesDeleted) event).reason())
            .toList());
    try (Sqlite main = Sqlite.openQueryOnly(fixture.directory.resolve(DataDirectory.MAIN), 64)) {
      assertEquals(
          List.of(expected),
          main.query(
                  "SELECT reason FROM deletion_reason"
                      + " UNION ALL SELECT emoji FROM message_change WHERE emoji <> ''")
              .list(row -> row.getString(1)));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {Command.VERSION_1_5, Command.VERSION_1_6})
  void aReasonStaysUntilItsLastMessageExpires(int version, @TempDir Path directory) {
    try (StoreFixture store = new StoreFixture(directory)) {
      fixture = store;
      write(new Command.Members(time, false, version));
      RequestKey signUp = new RequestKey(0, Optional.of("ann"), "r", new Digest(1, 1));
      ann = write(TestCommands.register(time, signUp, "hash"));
      ConversationId den =
          ConversationId.room(write(new Command.CreateRoom(time, request(ann), "#den", "", false)));
      List<Long> ids =
          Stream.of("a", "b", "c")
              .map(
                  text -> write(TestCommands.send(time, request(ann), den, text, Optional.empty())))
              .toList();
      delete(den, ids.subList(0, 1), "first");
      delete(den, ids.subList(1, 3), "others");
      write(new Command.SetRetention(time, request(0), 1));
      time += StoreFixture.LIMITS.requestAgeMs() + 1;

      write(new Command.Expire(time, ids.subList(0, 2)));
      write(new Command.Members(time, false, Command.VERSION_1_6));
      assertReasons("others");
      write(new Command.Expire(time, ids));
      assertReasons();
    }
  }
}
