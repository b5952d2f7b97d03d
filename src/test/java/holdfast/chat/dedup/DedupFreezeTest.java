package holdfast.chat.dedup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatBench;
import holdfast.chat.Command;
import holdfast.chat.TestCommands;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.ConversationId;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/// Deduplication while a member is outside.
final class DedupFreezeTest {
  private static final long AGE_MS = 1_000;
  private static final int KEPT = 40;

  private final ChatBench chat = new ChatBench(new ChatLimits(AGE_MS, KEPT, 10, 10));
  private final long alice = chat.account("alice");

  private Command.Send note(String requestId) {
    return TestCommands.send(
        chat.now(),
        ChatBench.request(alice, requestId, "x"),
        ConversationId.direct(alice, alice),
        "note",
        Optional.empty());
  }

  private boolean isInDedupTable(String requestId) {
    boolean before = chat.remembered(ChatBench.request(alice, requestId, "x")).isPresent();
    chat.restart();
    assertEquals(
        before,
        chat.remembered(ChatBench.request(alice, requestId, "x")).isPresent(),
        "the same after a restart");
    return before;
  }

  private void members(boolean outside) {
    chat.apply(TestCommands.members(chat.now(), outside));
  }

  private void others(int count) {
    for (int i = 0; i < count; i++) {
      chat.apply(note("other " + chat.lastId()));
    }
  }

  @Test
  void requestsDoNotExpireWhileAMemberIsOutside() {
    chat.apply(note("before"));
    members(true);
    chat.apply(note("meanwhile"));
    others(6);
    chat.pass(5 * AGE_MS);
    others(1);
    assertTrue(isInDedupTable("before"));
    assertTrue(isInDedupTable("meanwhile"));
    assertTrue(chat.apply(note("meanwhile")).duplicate());
  }

  @Test
  void requestsThatHadAlreadyExpiredStayExpired() {
    chat.apply(note("old"));
    chat.pass(AGE_MS + 1);
    members(true);
    assertFalse(isInDedupTable("old"));
  }

  @Test
  void expiryResumesAfterTheRequestAge() {
    members(true);
    chat.apply(note("meanwhile"));
    others(6);
    chat.pass(5 * AGE_MS);
    members(false);
    chat.pass(AGE_MS - 1);
    others(1);
    assertTrue(isInDedupTable("meanwhile"), "the returning member may still resubmit it");
    chat.pass(1);
    others(1);
    assertFalse(isInDedupTable("meanwhile"));
    assertFalse(chat.apply(note("meanwhile")).duplicate());
  }

  @Test
  void aMemberThatIsSoonOutsideAgainExtendsTheFreeze() {
    chat.apply(note("before"));
    members(true);
    chat.pass(5 * AGE_MS);
    members(false);
    chat.pass(AGE_MS / 2);
    members(true);
    chat.pass(5 * AGE_MS);
    others(1);
    assertTrue(isInDedupTable("before"));
  }

  @Test
  void aMembershipThatChangesNothingKeepsTheFreeze() {
    members(false);
    assertEquals(DedupFreeze.NONE, chat.state.dedupFreeze());
    members(true);
    DedupFreeze freeze = chat.state.dedupFreeze();
    assertEquals(new DedupFreeze(3, chat.now(), 0), freeze);
    assertEquals(
        OptionalLong.of(2), freeze.index(), "the last index at which all members were inside");
    chat.pass(10);
    members(true);
    assertEquals(freeze, chat.state.dedupFreeze());
    members(false);
    assertEquals(OptionalLong.empty(), chat.state.dedupFreeze().index());
  }

  @Test
  void theTableReportsFullBeforeFrozenRequestsAreLost() {
    chat.apply(note("just before"));
    others(KEPT);
    assertFalse(isFull());
    chat.apply(note("just before it was known"));
    members(true);
    others(3 * KEPT / 4 - 1);
    assertFalse(isFull());
    others(1);
    assertTrue(isFull());
    assertTrue(isInDedupTable("just before it was known"));
    assertTrue(isFull(), "after a restart as well");
    members(false);
    assertFalse(isFull(), "the freeze has ended");
    others(KEPT);
    assertFalse(isInDedupTable("just before it was known"), "the capacity still applies");
  }

  private boolean isFull() {
    return chat.machine().isDedupTableFull();
  }
}
