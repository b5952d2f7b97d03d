package holdfast.chat;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.ConversationId;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Tests that a PURGE deletes only what the rules allow, whichever messages it lists.
final class PurgeTest {
  private final ChatBench chat = new ChatBench();
  private final long ann = chat.account("ann");
  private final long bob = chat.account("bob");
  private final long room = chat.create(ann, "#den").outcome().id();
  private final ConversationId den = ConversationId.room(room);
  private final ConversationId talk = ConversationId.direct(ann, bob);

  PurgeTest() {
    for (int i = 0; i < 3; i++) {
      chat.send(ann, den, "in the room");
      chat.send(ann, talk, "hello bob");
    }
  }

  /// Tries to purge all messages of the conversation, and returns how many remain.
  private long leftAfterPurge(ConversationId conversation) {
    List<Long> all = LongStream.rangeClosed(1, chat.lastId()).boxed().toList();
    chat.apply(new Command.Purge(chat.now(), conversation, all));
    return chat.state.messages().stream()
        .filter(message -> message.conversation().equals(conversation))
        .count();
  }

  @Test
  void aRoomIsKeptForADayAfterItWasClosed() {
    chat.pass(2 * ChatLimits.DAY_MS);
    assertEquals(3, leftAfterPurge(den));
    chat.leave(ann, room);
    chat.pass(ChatLimits.DAY_MS);
    assertEquals(3, leftAfterPurge(den));
    chat.pass(1);
    assertEquals(0, leftAfterPurge(den));
    assertEquals(3, leftAfterPurge(talk));
  }

  @Test
  void aDirectConversationIsKeptWhileOneOfItsAccountsExists() {
    chat.delete(ann);
    chat.pass(2 * ChatLimits.DAY_MS);
    assertEquals(3, leftAfterPurge(talk));
    chat.apply(
        new Command.DisableAccount(chat.now(), ChatBench.request(0, "disable", ""), bob, true));
    chat.pass(2 * ChatLimits.DAY_MS);
    assertEquals(3, leftAfterPurge(talk));
    chat.apply(
        new Command.DisableAccount(chat.now(), ChatBench.request(0, "enable", ""), bob, false));
    chat.delete(bob);
    chat.pass(ChatLimits.DAY_MS + 1);
    assertEquals(0, leftAfterPurge(talk));
  }

  /// The member may return with writes that refer to the messages.
  @Test
  void nothingIsDeletedWhileAMemberIsOutside() {
    chat.leave(ann, room);
    chat.apply(TestCommands.members(chat.now(), true));
    chat.pass(3 * ChatLimits.DAY_MS);
    assertEquals(3, leftAfterPurge(den));
    chat.apply(TestCommands.members(chat.now(), false));
    assertEquals(3, leftAfterPurge(den));
    chat.pass(ChatLimits.DAY_MS + 1);
    assertEquals(0, leftAfterPurge(den));
  }

  /// The requests of purged messages have expired, both before and after a restart.
  @Test
  void aPurgedMessageIsNotInTheDedupTable() {
    long id =
        chat.send(ChatBench.request(bob, "b", "x"), talk, "x", java.util.Optional.empty())
            .outcome()
            .id();
    chat.delete(ann);
    chat.delete(bob);
    chat.pass(ChatLimits.DAY_MS + 1);
    assertEquals(0, leftAfterPurge(talk));
    chat.restart();
    assertEquals(java.util.Optional.empty(), chat.remembered(ChatBench.request(bob, "b", "x")));
    assertEquals(java.util.Optional.empty(), chat.state.message(id));
  }
}
