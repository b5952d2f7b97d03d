package holdfast.gateway.web;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class DownloadSlotsTest {
  @Test
  void accountsThatTakeAllTheyCanLeaveSlotsForOthers() {
    DownloadSlots slots = new DownloadSlots(128);
    for (int round = 0; round < 128; round++) {
      LongStream.range(0, 16).forEach(slots::tryAcquire);
    }
    assertFalse(slots.tryAcquire(1));
    for (long newcomer = 100; newcomer < 130; newcomer++) {
      assertTrue(slots.tryAcquire(newcomer));
    }
  }
}
