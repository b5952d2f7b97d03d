package holdfast.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.transport.budget.ConnectionBudget;
import org.junit.jupiter.api.Test;

final class RequestWindowTest {
  /// Far more requests than a window takes.
  private static final int OPEN_MAX = 100_000;

  private final ConnectionBudget budget = new ConnectionBudget(100 << 20, 100 << 20);
  private final ConnectionBudget.Account account = budget.open("home");
  private final RequestWindow window = new RequestWindow(account, false);

  private int fill(int lineBytes) {
    int open = 0;
    while (window.allowMore()) {
      assertTrue(open < OPEN_MAX, "the window never closes");
      window.beginRequest(lineBytes);
      open++;
    }
    return open;
  }

  @Test
  void aStrangerMayHaveLittleOpen() {
    int open = fill(1_000);
    assertTrue(open < 30, "open " + open);
    account.trust(1);
    assertTrue(window.allowMore());
    assertEquals(1_024, open + fill(1_000));
  }

  @Test
  void readsThatWaitCountWithTheirThreads() {
    account.trust(1);
    int open = 0;
    while (window.allowMore()) {
      assertTrue(open < OPEN_MAX, "the window never closes");
      window.beginRequest(100);
      window.beginRead();
      open++;
    }
    assertTrue(budget.used() > open * 3_000L, open + " reads use " + budget.used());
  }

  @Test
  void longRequestsFillTheWindowBeforeTheirNumberDoes() {
    account.trust(1);
    int open = fill(100_000);
    assertTrue(open < 30, "open " + open);
    assertTrue(window.end(1));
    assertFalse(window.end(open - 1), "reading goes on already");
    account.settle();
    assertTrue(budget.used() < 10_000, "used " + budget.used());
  }
}
