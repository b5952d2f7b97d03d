package holdfast.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.EventCursor;
import holdfast.chat.ChatEvent;
import holdfast.chat.model.ConversationId;
import holdfast.storage.chat.MissedEvents;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

/// Events are returned unchanged, and the ring holds as many as it should.
final class EventRingTest {
  private static final int EVENTS = 64;
  private static final int CHARACTERS = 4_000;

  /// Characters inside and outside the Basic Multilingual Plane, and unpaired surrogates.
  private static final List<String> LETTERS = List.of("a", "Z", " ", "ß", "語", "🦜", "\ud83e");

  private final RandomGenerator random = new SplittableRandom(17);
  private final EventRing ring =
      new EventRing(EVENTS, CHARACTERS, new EventCursor.Position(0, MissedEvents.WHOLE_COMMAND));
  private final List<ChatEvent> all = new ArrayList<>();

  private String text(int lettersMax) {
    StringBuilder text = new StringBuilder();
    for (int i = random.nextInt(lettersMax + 1); i > 0; i--) {
      text.append(LETTERS.get(random.nextInt(LETTERS.size())));
    }
    return text.toString();
  }

  private ChatEvent event(int lettersMax) {
    long id = all.size() + 1L;
    long account = random.nextLong(1, Long.MAX_VALUE);
    ConversationId conversation =
        random.nextBoolean()
            ? ConversationId.room(account)
            : ConversationId.direct(account, random.nextLong(1, 9));
    ChatEvent.MessageSent sent =
        new ChatEvent.MessageSent(
            id,
            random.nextInt(3),
            conversation,
            random.nextLong(1, Long.MAX_VALUE),
            account,
            random.nextLong(),
            text(lettersMax),
            random.nextBoolean() ? Optional.empty() : Optional.of(random.nextLong(1, 9)),
            text(lettersMax / 8));
    return switch (random.nextInt(8)) {
      case 0 -> new ChatEvent.ReadMoved(id, 0, conversation, account, 1);
      case 1 -> sent.withText(text(lettersMax), 5);
      case 2 -> sent.asTombstone();
      default -> sent;
    };
  }

  private void add(ChatEvent event) {
    all.add(event);
    ring.add(event);
  }

  /// Returns at least the characters that count towards the capacity.
  private static int characters(ChatEvent event) {
    return event instanceof ChatEvent.MessageSent m
        ? m.content().text().length() + m.requestId().length()
        : 0;
  }

  private void check() {
    assertEquals(all.size(), ring.next());
    for (long n = ring.first(); n < ring.next(); n++) {
      ChatEvent event = all.get((int) n);
      assertEquals(event, ring.at(n));
      assertEquals(new EventCursor.Position(event.id(), event.part()), ring.position(n));
      assertEquals(event.audience(), ring.parties(n));
    }
    if (ring.first() > 0) {
      ChatEvent gone = all.get((int) ring.first() - 1);
      assertEquals(new EventCursor.Position(gone.id(), gone.part()), ring.floor());
    }
  }

  @Test
  void shortMessagesAreLimitedByCount() {
    for (int i = 0; i < 10 * EVENTS; i++) {
      add(event(8));
      check();
      assertEquals(Math.min(EVENTS, all.size()), ring.next() - ring.first());
    }
  }

  @Test
  void longMessagesAreLimitedByCharacters() {
    int fewest = EVENTS;
    for (int i = 0; i < 10 * EVENTS; i++) {
      add(event(300));
      check();
      if (ring.first() == 0) {
        continue;
      }
      fewest = Math.min(fewest, (int) (ring.next() - ring.first()));
      int kept = all.stream().skip(ring.first() - 1).mapToInt(EventRingTest::characters).sum();
      // Allow for the unused end of the array, which is shorter than one message.
      int longest = all.stream().mapToInt(EventRingTest::characters).max().orElseThrow();
      assertTrue(
          ring.next() - ring.first() == EVENTS || kept + 2 * longest > CHARACTERS,
          "only " + kept + " characters are kept");
    }
    assertTrue(fewest < EVENTS / 2, "never short of characters: " + fewest);
  }

  @Test
  void largeMessageEvictsOnlyItsShare() {
    for (int i = 0; i < 3 * EVENTS; i++) {
      add(event(i % 5 == 0 ? 2 * CHARACTERS : 8));
      check();
      assertTrue(ring.next() - ring.first() >= Math.min(EVENTS / 4, all.size()));
    }
  }

  @Test
  void editsAreLimitedByCharacters() {
    String text = "a".repeat(CHARACTERS / 10);
    for (long id = 1; id <= EVENTS; id++) {
      add(new ChatEvent.MessageEdited(id, 0, ConversationId.room(1), 1, 1, text, 1));
      check();
    }
    assertEquals(10, ring.next() - ring.first());
  }

  @Test
  void replacedEventStaysReplaced() {
    for (int i = 0; i < 3 * EVENTS; i++) {
      add(event(40));
      long number = ring.next() - 1;
      if (ring.at(number) instanceof ChatEvent.MessageSent sent && random.nextBoolean()) {
        ChatEvent.MessageSent changed = sent.asTombstone();
        ring.replace(number, changed);
        all.set((int) number, changed);
      }
      check();
    }
  }
}
