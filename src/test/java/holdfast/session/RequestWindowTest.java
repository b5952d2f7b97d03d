package holdfast.session;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.transport.budget.ConnectionBudget;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RequestWindowTest {
  /// Far more requests than a window admits.
  private static final int OPEN_MAX = 100_000;

  private final ConnectionBudget budget = new ConnectionBudget(100 << 20, 100 << 20);
  private final ConnectionBudget.Reservation reservation = budget.open("home");

  private final RequestWindow window = new RequestWindow(reservation, reservation.lifeCycle());

  private int fill(int bytes) {
    int open = 0;
    while (window.hasCapacity()) {
      assertTrue(open < OPEN_MAX, "the window never closes");
      window.add(1, 0, bytes);
      open++;
    }
    return open;
  }

  @Test
  void unauthenticatedClientHasASmallWindow() {
    int open = fill(2_500);
    assertTrue(open < 30, "open " + open);
    reservation.markAuthenticated(1);
    assertTrue(window.hasCapacity());
    assertEquals(1_024, open + fill(2_500));
  }

  @Test
  void readerWaitsUntilARequestCompletesOrTheConnectionCloses() throws InterruptedException {
    for (Runnable end : List.<Runnable>of(() -> window.add(-1, 0, -2_500), reservation::close)) {
      fill(2_500);
      Thread reader = Thread.startVirtualThread(window::awaitCapacity);
      await().until(() -> reader.getState() == Thread.State.TIMED_WAITING);
      end.run();
      reader.join();
    }
  }

  @Test
  void longRequestsHitTheByteLimitBeforeTheCountLimit() {
    reservation.markAuthenticated(1);
    int open = fill(300_000);
    assertTrue(open < 30, "open " + open);
    window.add(-1, 0, -300_000);
    reservation.releaseUnused();
    assertTrue(window.hasCapacity());
    window.add(1 - open, 0, (1 - open) * 300_000L);
    reservation.releaseUnused();
    assertTrue(budget.used() < 10_000, "used " + budget.used());
  }
}
