package holdfast.transport.budget;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// Tests a flood of connections at the connection limit. A search for a connection to evict runs on
/// the accepting thread, and scans all reservations. It allocates memory for each, so the allocated
/// bytes count the searches.
final class ConnectionFloodTest {
  private static final int CONNECTIONS = 1_000;
  private static final long SEARCH_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private static ConnectionBudget full() {
    ConnectionBudget budget = new ConnectionBudget(1L << 30, 1L << 30);
    for (int i = 0; i < CONNECTIONS; i++) {
      budget.open("attacker").onEvict(() -> {});
    }
    return budget;
  }

  private static long bytesToConnect(ConnectionBudget budget, int times) {
    long before = THREADS.getCurrentThreadAllocatedBytes();
    for (int i = 0; i < times; i++) {
      budget.makeRoom("attacker");
    }
    return THREADS.getCurrentThreadAllocatedBytes() - before;
  }

  @Test
  void rejectedConnectionsOfOneAddressShareASearch() {
    // The very first search also loads classes.
    long first = bytesToConnect(full(), 1);
    long bytesPerSearch = Math.min(first, bytesToConnect(full(), 1));
    ConnectionBudget budget = full();
    long startNanos = System.nanoTime();
    long searches = bytesToConnect(budget, CONNECTIONS) / bytesPerSearch;
    long intervals = (System.nanoTime() - startNanos) / SEARCH_INTERVAL_NANOS + 1;
    assertTrue(searches <= 2 * intervals, searches + " searches in " + intervals + " intervals");
  }
}
