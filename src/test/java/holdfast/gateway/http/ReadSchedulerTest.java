package holdfast.gateway.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class ReadSchedulerTest {
  private final ReadScheduler scheduler = new ReadScheduler("test-io", 1, () -> {});
  private final CompletableFuture<Void> allQueued = new CompletableFuture<>();
  private final BlockingQueue<String> ran = new LinkedBlockingQueue<>();

  @BeforeEach
  void occupyTheThread() {
    scheduler.evict(allQueued::join);
  }

  @AfterEach
  void close() {
    scheduler.close();
  }

  private Runnable submit(String origin, boolean isFirst) {
    Runnable turn = () -> ran.add(origin);
    scheduler.submit(origin, turn, isFirst);
    return turn;
  }

  private List<String> run(int count) throws InterruptedException {
    allQueued.complete(null);
    List<String> order = new ArrayList<>();
    while (order.size() < count) {
      order.add(ran.take());
    }
    return order;
  }

  @Test
  void addressesTakeTurns() throws Exception {
    for (int i = 0; i < 100; i++) {
      submit("flood", false);
    }
    submit("other", false);
    assertEquals(List.of("flood", "other", "flood"), run(3));
  }

  @Test
  void newConnectionsWaitForEstablishedOnesButAreNotStarved() throws Exception {
    submit("new", true);
    for (int i = 0; i < 100; i++) {
      submit("started", false);
    }
    int position = run(101).indexOf("new");
    assertTrue(position > 0 && position < 10, "position " + position);
  }

  @Test
  void evictionsRunFirstAndCancelledTurnsNever() throws Exception {
    scheduler.cancel("closed", submit("closed", false));
    submit("open", false);
    scheduler.evict(() -> ran.add("evicted"));
    assertEquals(List.of("evicted", "open"), run(2));
  }
}
