package holdfast.session.limits;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import org.junit.jupiter.api.Test;

/// Tests the fixed rate limits, which no setting changes.
final class RateLimitsTest {
  private static final int MANY = 1_000;

  private final RateLimits limits = new RateLimits();

  private static void assertLimited(Limited limited) {
    RequestRejectedException rejected =
        assertThrows(
            RequestRejectedException.class,
            () -> {
              for (int i = 0; i < MANY; i++) {
                limited.run();
              }
            });
    assertEquals(ErrorCode.RATE_LIMITED, rejected.code());
  }

  private interface Limited {
    void run() throws RequestRejectedException;
  }

  @Test
  void everyResponseThatRevealsANameCountsAsExists() throws Exception {
    RateLimits.Allowance prober = limits.allowance("home");
    assertLimited(() -> {
      limits.checkNames(prober);
      prober.onNameRevealed();
    });
    assertThrows(RequestRejectedException.class, () -> limits.onExists(prober));
    limits.onExists(limits.allowance("home"));
  }

  @Test
  void probingForNamesThrottlesSignUpsFromThatAddressOnly() throws Exception {
    assertLimited(() -> {
      RateLimits.Allowance oneOfMany = limits.allowance("attacker");
      limits.checkNames(oneOfMany);
      oneOfMany.onNameRevealed();
    });
    limits.checkNames(limits.allowance("home"));
  }

  @Test
  void invitationsOfOneAccountAreLimited() throws Exception {
    assertLimited(() -> limits.onInvitations(7, 1));
    limits.onInvitations(8, 1);
  }

  @Test
  void rejectedRequestForSeveralUsersCountsNothing() throws Exception {
    limits.onInvitations(7, 90);
    assertThrows(RequestRejectedException.class, () -> limits.onInvitations(7, 40));
    limits.onInvitations(7, 10);
  }
}
