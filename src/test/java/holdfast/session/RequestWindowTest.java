package holdfast.session;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.transport.budget.ConnectionBudget;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

final class RequestWindowTest {
  /// Far more requests than a window admits.
  private static final int OPEN_MAX = 100_000;

  private final ConnectionBudget budget = new ConnectionBudget(100 << 20, 100 << 20);
  private final ConnectionBudget.Reservation reservation = budget.open("home");
  private final AtomicBoolean isClosed = new AtomicBoolean();
  private final RequestWindow window = new RequestWindow(reservation, isClosed::get);

  private int fill(int lineBytes) {
    int open = 0;
    while (window.hasCapacity()) {
      assertTrue(open < OPEN_MAX, "the window never closes");
      window.beginRequest(lineBytes);
      open++;
    }
    return open;
  }

  @Test
  void unauthenticatedClientHasASmallWindow() {
    int open = fill(1_000);
    assertTrue(open < 30, "open " + open);
    reservation.markAuthenticated(1);
    assertTrue(window.hasCapacity());
    assertEquals(1_024, open + fill(1_000));
  }

  @Test
  void readerWaitsUntilARequestCompletesOrTheConnectionCloses() throws InterruptedException {
    for (Runnable end : List.<Runnable>of(() -> window.end(1), () -> isClosed.set(true))) {
      fill(1_000);
      Thread reader = Thread.startVirtualThread(window::awaitCapacity);
      await().until(() -> reader.getState() == Thread.State.TIMED_WAITING);
      end.run();
      reader.join();
    }
  }

  @Test
  void waitingReadsAreChargedForTheirThreads() {
    reservation.markAuthenticated(1);
    int open = 0;
    while (window.hasCapacity()) {
      assertTrue(open < OPEN_MAX, "the window never closes");
      window.beginRequest(100);
      window.beginRead();
      open++;
    }
    assertTrue(budget.used() > open * 3_000L, open + " reads use " + budget.used());
  }

  @Test
  void longRequestsHitTheByteLimitBeforeTheCountLimit() {
    reservation.markAuthenticated(1);
    int open = fill(100_000);
    assertTrue(open < 30, "open " + open);
    window.end(1);
    assertTrue(window.hasCapacity());
    window.end(open - 1);
    reservation.releaseUnused();
    assertTrue(budget.used() < 10_000, "used " + budget.used());
  }
}
