package holdfast.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class AccountCountTest {
  /// Operators decide by it which of two databases they need.
  @Test
  void aServerWithDataNeverSaysThatItHasNoAccounts() {
    assertEquals(35, new AccountCount(() -> 35).last());
  }
}
