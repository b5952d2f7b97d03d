package holdfast.service.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Random;
import org.junit.jupiter.api.Test;

final class BackupSpaceTest {
  private static final long MIB = 1L << 20;
  private static final long GIB = 1L << 30;

  @Test
  void aBackupOnTheDataDiskLeavesRoomForTheDatabase() {
    assertFalse(new BackupSpace(GIB, 100 * GIB, 4 * GIB, true).isSufficient(0));
    assertTrue(new BackupSpace(GIB, 100 * GIB, 5 * GIB, true).isSufficient(0));
  }

  @Test
  void aBackupOnAnotherDiskNeedsLittleMoreThanItsOwnSize() {
    assertFalse(new BackupSpace(GIB, 100 * GIB, GIB, false).isSufficient(0));
    assertTrue(new BackupSpace(GIB, 100 * GIB, GIB + 128 * MIB, false).isSufficient(0));
  }

  @Test
  void aSmallDiskReservesATenthOfItsSizeForGrowth() {
    assertEquals((128 + 50 + 2) * MIB, new BackupSpace(MIB, 500 * MIB, 0, true).reserveBytes());
  }

  @Test
  void uploadsStopBeforeBackupsDo() {
    Random random = new Random(1);
    for (int i = 0; i < 1_000; i++) {
      long database = random.nextLong(MIB << random.nextInt(16));
      long disk = random.nextLong(GIB << random.nextInt(12));
      long left = new BackupSpace(database, disk, 0, true).uploadReserveBytes();
      assertTrue(new BackupSpace(database, disk, left - database, true).isSufficient(0));
    }
  }

  @Test
  void aBackupBorrowsOnlyTheSpaceForGrowthAgainstDeletedFiles() {
    BackupSpace space = new BackupSpace(GIB, 100 * GIB, 4 * GIB, true);
    assertFalse(space.isSufficient(127 * MIB));
    assertTrue(space.isSufficient(128 * MIB));
    assertFalse(new BackupSpace(GIB, 100 * GIB, 3 * GIB, true).isSufficient(50 * GIB));
  }

  @Test
  void backupsAreBlamedOnlyIfSpaceIsShortAndTheyHoldEnoughOfIt() {
    assertFalse(new BackupSpace(MIB, 100 * GIB, 2 * GIB, true).isHeldBy(50 * GIB));
    assertFalse(new BackupSpace(MIB, 100 * GIB, GIB, true).isHeldBy(7 * MIB));
    assertTrue(new BackupSpace(MIB, 100 * GIB, GIB, true).isHeldBy(200 * MIB));
  }
}
