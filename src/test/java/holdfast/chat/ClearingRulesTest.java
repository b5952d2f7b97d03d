package holdfast.chat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.dedup.ClearedPrefix;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RequestKey;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Which requests CLEAR deletes. `ClearedRowsTest` checks the rows that remain.
final class ClearingRulesTest {
  private final ChatBench chat = new ChatBench();
  private long alice;
  private ConversationId notes;

  @BeforeEach
  void register() {
    chat.apply(new Command.Members(chat.now(), false, Command.VERSION_1_6));
    alice = chat.account("alice");
    notes = ConversationId.direct(alice, alice);
  }

  private long write(RequestKey key) {
    return chat.apply(new Command.MarkRead(chat.now(), key, notes, 0)).outcome().id();
  }

  private long write() {
    return write(chat.own(alice));
  }

  /// Returns the end of the cleared prefix.
  private long clear(int requests) {
    assertEquals(List.of(), chat.apply(new Command.Clear(chat.now(), requests)).events());
    return chat.state.cleared().upTo();
  }

  @Test
  void aRequestStaysAsLongAsARetryMustFindIt() {
    RequestKey key = chat.own(alice);
    long id = write(key);
    chat.pass(ChatLimits.DAY_MS);
    assertEquals(0, clear(9));
    chat.restart();
    assertEquals(id, write(key));
    chat.pass(1);
    long newer = write();
    assertEquals(id, clear(9));
    assertEquals(Optional.empty(), chat.state.requestOutcome(id));
    assertEquals(Optional.of(new Outcome.Done(newer)), chat.state.requestOutcome(newer));
  }

  @Test
  void aStepClearsABoundedNumberOfRequests() {
    for (int i = 0; i < Command.Clear.REQUESTS_MAX + 9; i++) {
      write();
    }
    chat.pass(ChatLimits.DAY_MS + 1);
    assertEquals(0, clear(-1));
    assertEquals(alice + 2, clear(3));
    assertEquals(alice + 2 + Command.Clear.REQUESTS_MAX, clear(Integer.MAX_VALUE));
  }

  @Test
  void nothingIsClearedWhileAMemberMayReturnWithWrites() {
    long expired = write();
    chat.pass(ChatLimits.DAY_MS + 1);
    long frozen = write();
    chat.apply(new Command.Members(chat.now(), true, Command.VERSION_1_6));
    chat.pass(3 * ChatLimits.DAY_MS);
    assertEquals(0, clear(9));
    chat.apply(new Command.Members(chat.now(), false, Command.VERSION_1_6));
    assertEquals(expired, clear(9));
    chat.pass(ChatLimits.DAY_MS);
    assertEquals(frozen, clear(9));
  }

  @Test
  void aSinceBeforeAClearedRequestIsRejectedAlsoAfterARestart() {
    long id = write();
    chat.pass(ChatLimits.DAY_MS + 1);
    clear(9);
    chat.restart();
    assertTrue(chat.machine().checkForgotten(chat.own(alice).withSince(id - 1)).isPresent());
    assertEquals(Optional.empty(), chat.machine().checkForgotten(chat.own(alice).withSince(id)));
  }

  @Test
  void thePrefixHoldsTheIdsOfAnyTimeline() {
    ClearedPrefix late = new ClearedPrefix(Long.MAX_VALUE - 1, Long.MAX_VALUE);
    assertEquals(late, ClearedPrefix.ofPreference(Optional.of(late.text())));
    assertEquals(ClearedPrefix.NONE, ClearedPrefix.ofPreference(Optional.of("8000000000000000 1")));
  }
}
