package holdfast.service.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

final class BackupSpaceTest {
  private static final long MIB = 1L << 20;
  private static final long GIB = 1L << 30;

  @Test
  void aBackupOnTheDataDiskLeavesRoomForTheDatabase() {
    assertFalse(new BackupSpace(GIB, 100 * GIB, 4 * GIB, true).isSufficient());
    assertTrue(new BackupSpace(GIB, 100 * GIB, 5 * GIB, true).isSufficient());
  }

  @Test
  void aBackupOnAnotherDiskNeedsLittleMoreThanItsOwnSize() {
    assertFalse(new BackupSpace(GIB, 100 * GIB, GIB, false).isSufficient());
    assertTrue(new BackupSpace(GIB, 100 * GIB, GIB + 128 * MIB, false).isSufficient());
  }

  @Test
  void aSmallDiskReservesATenthOfItsSizeForGrowth() {
    assertEquals((128 + 50 + 2) * MIB, new BackupSpace(MIB, 500 * MIB, 0, true).reserveBytes());
  }
}
