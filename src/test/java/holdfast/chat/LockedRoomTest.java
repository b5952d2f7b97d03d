package holdfast.chat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.RoomOptions;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The rules for a room that is being imported.
final class LockedRoomTest {
  private final MemoryChatState state = new MemoryChatState();
  private final ChatMachine machine = new ChatMachine(state, ChatLimits.defaults());
  private long id;

  @ParameterizedTest
  @CsvSource({"2, true", "3, false"})
  void fromVersion3OnALockedRoomStaysOpenWhenItsOnlyMemberIsDeleted(int version, boolean isClosed) {
    done(new Command.Found(1, "c", new byte[32], version));
    long anna = done(TestCommands.register(1, key(0, Optional.of("anna")), "hash"));
    long room =
        done(new Command.ImportRoom(1, key(0), 1, 1, "#old", "", false, RoomOptions.DEFAULT));
    done(new Command.ImportMember(1, key(0), ConversationId.room(room), anna, true));
    done(
        new Command.DeleteAccount(
            1, key(anna), state.account(anna).orElseThrow().passwordDigest()));
    assertEquals(isClosed, state.room(room).orElseThrow().closed());
  }

  private long done(Command command) {
    return assertInstanceOf(Outcome.Done.class, machine.apply(++id, command).outcome()).id();
  }

  private RequestKey key(long account) {
    return key(account, Optional.empty());
  }

  private RequestKey key(long account, Optional<String> username) {
    return new RequestKey(account, username, "r" + id, new Digest(0, 0));
  }
}
