package holdfast.transport.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class HandshakeSlotsTest {
  private final HandshakeSlots slots = new HandshakeSlots();
  private final List<String> begun = new ArrayList<>();

  private HandshakeSlots.Slot slot(String origin) {
    return slots.slot(origin, () -> begun.add(origin));
  }

  private List<HandshakeSlots.Slot> takeAll() {
    List<HandshakeSlots.Slot> taken = new ArrayList<>();
    for (int i = 0; i < HandshakeSlots.SLOTS; i++) {
      taken.add(slot("attacker"));
    }
    assertTrue(taken.stream().allMatch(HandshakeSlots.Slot::isTaken));
    return taken;
  }

  @Test
  void furtherHandshakesWaitAndAddressesTakeTurns() {
    List<HandshakeSlots.Slot> taken = takeAll();
    slot("attacker");
    slot("attacker");
    HandshakeSlots.Slot home = slot("home");
    assertFalse(home.isTaken());
    taken.get(0).release();
    taken.get(0).release();
    taken.get(1).release();
    assertEquals(List.of("attacker", "home"), begun);
    assertTrue(home.isTaken());
  }

  @Test
  void aConnectionThatEndsWhileItWaitsGetsNoSlot() {
    List<HandshakeSlots.Slot> taken = takeAll();
    slot("gone").release();
    slot("home");
    taken.getFirst().release();
    assertEquals(List.of("home"), begun);
  }

  @Test
  void aHandshakeHasLessTimeWhileOthersWait() {
    HandshakeSlots.Slot first = takeAll().getFirst();
    long later = System.nanoTime() + TimeUnit.SECONDS.toNanos(3);
    assertFalse(first.isOverdue(later));
    slot("home");
    assertTrue(first.isOverdue(later));
    first.awaitClient(later);
    assertFalse(first.isOverdue(later));
    first.release();
    assertFalse(first.isOverdue(later));
  }

  @Test
  void timeSpentOnOtherConnectionsDoesNotExpireAHandshake() {
    HandshakeSlots.Slot honest = takeAll().getFirst();
    slot("home");
    long begin = System.nanoTime();
    honest.awaitClient(begin + TimeUnit.SECONDS.toNanos(9));
    assertFalse(honest.isOverdue(begin + TimeUnit.MILLISECONDS.toNanos(9_500)));
    assertTrue(honest.isOverdue(begin + TimeUnit.MILLISECONDS.toNanos(10_100)));
  }
}
