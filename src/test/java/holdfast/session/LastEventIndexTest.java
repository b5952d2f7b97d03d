package holdfast.session;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.EventCursor;
import holdfast.chat.ChatEvent;
import holdfast.chat.Party;
import holdfast.chat.model.ConversationId;
import holdfast.storage.chat.MissedEvents;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class LastEventIndexTest {
  private final LastEventIndex newest = new LastEventIndex(new EventCursor.Position(0, 0));

  private static EventCursor.Position at(long id, int part) {
    return new EventCursor.Position(id, part);
  }

  /// Adds an event that concerns two accounts: a read position in their direct conversation.
  private void talk(long id, int part, long one, long other) {
    newest.add(new ChatEvent.ReadMoved(id, part, ConversationId.direct(one, other), one, 1));
  }

  @Test
  void bothAccountsOfAConversationHaveANewerEvent() {
    talk(5, 1, 8, 9);
    for (Party party : new Party[] {Party.account(8), Party.account(9)}) {
      assertFalse(newest.hasNoneAfter(at(4, 0), party));
      assertFalse(newest.hasNoneAfter(at(5, 0), party), "an earlier part of the command");
      assertTrue(newest.hasNoneAfter(at(5, 1), party));
      assertTrue(newest.hasNoneAfter(at(5, MissedEvents.WHOLE_COMMAND), party));
    }
    assertTrue(newest.hasNoneAfter(at(0, 0), Party.account(7)), "an account without events");
    assertTrue(newest.hasNoneAfter(at(0, 0), Party.room(8)), "a room with the same id");
  }

  @Test
  void manyAccountsAreDistinguished() {
    SplittableRandom random = new SplittableRandom(1);
    Map<Long, Long> expected = new HashMap<>();
    for (long id = 1; id <= 50_000; id++) {
      long one = random.nextLong(1, 20_000);
      long other = random.nextLong(1, 20_000);
      talk(id, 0, one, other);
      expected.put(one, id);
      expected.put(other, id);
    }
    for (long account = 1; account < 20_000; account++) {
      long last = expected.getOrDefault(account, 0L);
      assertTrue(newest.hasNoneAfter(at(last, 0), Party.account(account)));
      if (last > 0) {
        assertFalse(newest.hasNoneAfter(at(last - 1, 0), Party.account(account)));
      }
    }
  }

  @Test
  void fullIndexIsClearedAndOlderPositionsBecomeUnknown() {
    long id = 1;
    for (long account = 1; account <= LastEventIndex.PARTIES_MAX; account += 2) {
      talk(id++, 0, account, account + 1);
    }
    assertTrue(newest.hasNoneAfter(at(id, 0), Party.account(1)));
    assertTrue(newest.hasNoneAfter(at(1, 0), Party.account(1)), "still known");
    long last = LastEventIndex.PARTIES_MAX + 1L;
    talk(id, 0, last, last + 1);
    assertFalse(newest.hasNoneAfter(at(1, 0), Party.account(1)), "before the floor");
    assertTrue(newest.hasNoneAfter(at(id, 0), Party.account(1)));
    talk(id + 1, 0, 1, 2);
    assertFalse(newest.hasNoneAfter(at(id, 0), Party.account(1)));
  }
}
