package holdfast.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class CachedAccountCountTest {
  /// Operators use the count to decide which of two databases to keep.
  @Test
  void serverWithDataNeverReportsZeroAccounts() {
    assertEquals(35, new CachedAccountCount(() -> 35).last());
  }
}
