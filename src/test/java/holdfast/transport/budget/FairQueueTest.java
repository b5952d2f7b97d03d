package holdfast.transport.budget;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Optional;
import org.junit.jupiter.api.Test;

final class FairQueueTest {
  private final FairQueue<String> queue = new FairQueue<>(4);

  @Test
  void addressesTakeTurns() {
    queue.add("a", "a1");
    queue.add("a", "a2");
    queue.add("a", "a3");
    queue.add("b", "b1");
    StringBuilder order = new StringBuilder();
    while (!queue.isEmpty()) {
      order.append(queue.poll().orElseThrow());
    }
    assertEquals("a1b1a2a3", order.toString());
  }

  @Test
  void fullQueueRejectsTheAddressThatFillsIt() {
    for (int i = 1; i <= 4; i++) {
      assertEquals(Optional.empty(), queue.add("a", "a" + i));
    }
    assertEquals(Optional.of("a5"), queue.add("a", "a5"));
    assertEquals(Optional.of("a4"), queue.add("b", "b1"));
    assertEquals(Optional.of("a3"), queue.add("c", "c1"));
    assertEquals(Optional.of("c2"), queue.add("c", "c2"), "no other address has more items");
    assertEquals(4, queue.size());
  }

  @Test
  void aRemovedItemLeavesTheQueue() {
    queue.add("a", "a1");
    queue.remove("a", "a1");
    queue.remove("b", "b1");
    assertTrue(queue.isEmpty());
    assertEquals(0, queue.size());
  }
}
