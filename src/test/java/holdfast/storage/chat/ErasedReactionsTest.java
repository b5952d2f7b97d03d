package holdfast.storage.chat;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.chat.ChatEvent;
import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.Command;
import holdfast.chat.TestCommands;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.RequestKey;
import holdfast.storage.StoreFixture;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// One command erases an account's messages and its reactions to the messages of others.
final class ErasedReactionsTest {
  @TempDir Path temp;

  private long requests;

  private RequestKey key(long account, Optional<String> name) {
    requests++;
    return new RequestKey(account, name, "q" + requests, new Digest(1, requests));
  }

  private RequestKey key(long account) {
    return key(account, Optional.empty());
  }

  private static long id(ApplyResult result) {
    return result.outcome().id();
  }

  @ParameterizedTest
  @CsvSource({"5, 2, 1", "6, 0, 3"})
  void reactionsGoFromCommandVersion6OnAndResumingClientsGetTheSameEvents(
      int version, int reactionsLeft, int events) {
    try (StoreFixture fixture = new StoreFixture(temp)) {
      fixture.write(new Command.Members(1, false, version));
      long ann = id(fixture.write(TestCommands.register(1, key(0, Optional.of("ann")), "hash")));
      long bob = id(fixture.write(TestCommands.register(1, key(0, Optional.of("bob")), "hash")));
      ConversationId talk = ConversationId.direct(ann, bob);
      long hers = id(fixture.write(TestCommands.send(1, key(ann), talk, "a", Optional.empty())));
      long his = id(fixture.write(TestCommands.send(1, key(bob), talk, "b", Optional.empty())));
      fixture.write(new Command.React(1, key(ann), talk, his, "👍", false));
      fixture.write(new Command.React(1, key(ann), talk, his, "🐙", false));
      long before = id(fixture.write(new Command.RemoveAccount(1, key(0), ann, List.of(), true)));

      List<ChatEvent> live =
          fixture
              .write(new Command.RemoveMessages(1, key(0), ann, talk, List.of(hers, his)))
              .events();

      assertEquals(reactionsLeft, fixture.store.chat().reactions(his).size());
      assertEquals(events, live.size());
      MissedEvents missed =
          fixture.reads().missed(bob, before, MissedEvents.WHOLE_COMMAND, before + 1, 10);
      assertEquals(live, ((MissedEvents.Page) missed).events());
    }
  }
}
