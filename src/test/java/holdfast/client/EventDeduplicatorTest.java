package holdfast.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ServerEvent;
import holdfast.api.TestPayloads;
import holdfast.util.RecordShape;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class EventDeduplicatorTest {
  private final EventDeduplicator deduplicator = new EventDeduplicator();

  private static ServerEvent message(String conversation, long seq, String cursor) {
    return new ServerEvent.Message(
        conversation, seq, "bob", "hi", 0, Optional.empty(), Optional.empty(), cursor);
  }

  @Test
  void cursorIsThatOfLastEvent() {
    deduplicator.restart("c0");
    assertEquals(Optional.of("c0"), deduplicator.cursor());
    deduplicator.admit(message("#a", 1, "c1"));
    deduplicator.admit(new ServerEvent.Read("#a", "bob", 1, "c2"));
    assertEquals(Optional.of("c2"), deduplicator.cursor());
    deduplicator.admit(new ServerEvent.Cluster(Optional.empty(), 1, List.of(), false));
    assertEquals(Optional.of("c2"), deduplicator.cursor());
  }

  @Test
  void messagesAreDeduplicatedPerConversation() {
    assertTrue(deduplicator.admit(message("#a", 5, "c1")));
    assertTrue(deduplicator.admit(message("#b", 5, "c2")));
    assertFalse(deduplicator.admit(message("#a", 5, "c3")));
    assertFalse(deduplicator.admit(message("#a", 4, "c4")));
    assertTrue(deduplicator.admit(message("#a", 6, "c5")));
  }

  @Test
  void duplicateEventDoesNotMoveCursor() {
    deduplicator.admit(message("#a", 1, "c1"));
    deduplicator.admit(message("#a", 2, "c2"));
    assertFalse(deduplicator.admit(message("#a", 1, "c1")));
    assertEquals(Optional.of("c2"), deduplicator.cursor());
  }

  @Test
  void reusedNameMayStartANewConversation() {
    deduplicator.admit(message("@anna", 7, "c1"));
    assertTrue(
        deduplicator.admit(
            new ServerEvent.Message(
                "@anna", 1, "anna", "hi", 5, Optional.empty(), Optional.empty(), "c2")));
    assertFalse(deduplicator.admit(message("@anna", 1, "c3")));
  }

  @Test
  void otherEventsAreDeduplicatedByCursor() {
    assertTrue(
        deduplicator.admit(
            TestPayloads.roomEvent(
                "#a", "joined", "bob", "bob", Optional.empty(), Optional.empty(), "c1")));
    assertFalse(
        deduplicator.admit(
            TestPayloads.roomEvent(
                "#a", "joined", "bob", "bob", Optional.empty(), Optional.empty(), "c1")));
    assertTrue(
        deduplicator.admit(
            TestPayloads.roomEvent(
                "#a", "left", "bob", "bob", Optional.empty(), Optional.empty(), "c2")));
  }

  @Test
  void newStreamMayStartWithLowerSeq() {
    deduplicator.admit(message("#a", 9, "c9"));
    deduplicator.restart("d0");
    assertTrue(deduplicator.admit(message("#a", 3, "d1")));
  }

  @Test
  void rememberedConversationsAreBounded() {
    deduplicator.admit(message("#first", 1, "x"));
    for (int i = 0; i < EventDeduplicator.CONVERSATIONS_MAX - 1; i++) {
      deduplicator.admit(message("#room" + i, 1, "c" + i));
    }
    assertFalse(deduplicator.admit(message("#first", 1, "y")), "dropped before the limit");
    for (int i = 0; i < EventDeduplicator.CONVERSATIONS_MAX; i++) {
      deduplicator.admit(message("#other" + i, 1, "d" + i));
    }
    assertTrue(
        deduplicator.admit(message("#first", 1, "z")), "nothing was dropped beyond the limit");
  }

  @Test
  void everyEventWithACursorIsResumable() {
    for (Class<?> type : RecordShape.records(ServerEvent.class)) {
      assertEquals(
          RecordShape.of(type).components().stream().anyMatch(c -> c.name().equals("cursor")),
          ServerEvent.Resumable.class.isAssignableFrom(type),
          type.getSimpleName());
    }
  }
}
