package holdfast.gateway.web;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class DownloadSlotsTest {
  @Test
  void addressWithManyAccountsLeavesSlotsForOtherAddresses() {
    DownloadSlots slots = new DownloadSlots(384);
    LongStream.range(0, 1_000).forEach(account -> slots.tryAcquire(account, "attacker"));
    assertFalse(slots.tryAcquire(1_000, "attacker"));
    for (long user = 2_000; user < 2_020; user++) {
      assertTrue(slots.tryAcquire(user, "office"));
    }
  }

  @Test
  void accountsThatTakeAllTheyCanLeaveSlotsForOthers() {
    DownloadSlots slots = new DownloadSlots(128);
    for (int round = 0; round < 128; round++) {
      LongStream.range(0, 16).forEach(account -> slots.tryAcquire(account, "office"));
    }
    assertFalse(slots.tryAcquire(1, "office"));
    for (long newcomer = 100; newcomer < 130; newcomer++) {
      assertTrue(slots.tryAcquire(newcomer, "office"));
    }
  }
}
