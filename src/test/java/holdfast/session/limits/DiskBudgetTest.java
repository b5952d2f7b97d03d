package holdfast.session.limits;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.Account;
import holdfast.chat.model.AccountKind;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

final class DiskBudgetTest {
  private static final int MESSAGE = 250;
  private static final int MB = 1_000_000;

  private long now = 1_700_000_000_000L;
  private long diskFree = DiskBudget.Limits.DISK_FREE - 1;
  private final DiskBudget budget = new DiskBudget(() -> now, () -> diskFree);

  private static Account guest(long id) {
    return new Account(
        id, "g" + id, "", 0, 1, 1, 0, 0, 0, true, Optional.empty(), AccountKind.ORDINARY);
  }

  private static Account member(long id, boolean uninvited) {
    return new Account(
        id, "m" + id, "hash", 0, 1, 1, 0, 0, 0, uninvited, Optional.empty(), AccountKind.ORDINARY);
  }

  private void write(Account account, int bytes) {
    budget.onApplied(account, false, bytes, now);
  }

  private static long rejectedForMs(Executable request) {
    RequestRejectedException rejected = assertThrows(RequestRejectedException.class, request);
    assertEquals(ErrorCode.LIMIT, rejected.code());
    return rejected.response().retryAfterMs().orElseThrow();
  }

  @Test
  void allGuestsShareOneBudget() {
    for (int i = 1; i <= 1_000; i++) {
      write(guest(i), MB / 10);
    }
    long waitMs = rejectedForMs(() -> budget.checkWrite(7));
    rejectedForMs(budget::checkGuest);
    // A guest who has written little may continue, and so may registered accounts.
    write(guest(2_000), MESSAGE);
    assertDoesNotThrow(() -> budget.checkWrite(2_000));
    write(member(3_000, true), MB);
    assertDoesNotThrow(() -> budget.checkWrite(3_000));
    now += waitMs + 1_000;
    assertDoesNotThrow(() -> budget.checkWrite(7));
  }

  @Test
  void heavyGuestsDoNotLockOutNewGuests() {
    for (int second = 0; second < 7_200; second++) {
      now += 1_000;
      for (int hog = 1; hog <= 3; hog++) {
        try {
          budget.checkWrite(hog);
          write(guest(hog), MB / 10);
        } catch (RequestRejectedException rejected) {
          assertEquals(ErrorCode.LIMIT, rejected.code());
        }
      }
      assertDoesNotThrow(budget::checkGuest);
    }
    write(guest(9), MESSAGE);
    assertDoesNotThrow(() -> budget.checkWrite(9));
  }

  @Test
  void accountsAreRejectedOnlyWhileDiskSpaceIsLow() {
    for (int i = 1; i <= 5_000; i++) {
      write(member(i, true), MB);
    }
    rejectedForMs(() -> budget.checkWrite(7));
    diskFree = DiskBudget.Limits.DISK_FREE;
    assertDoesNotThrow(() -> budget.checkWrite(7));
  }

  @Test
  void anEntryThatIsAheadOfThisServersTimeUsesUpNoBudget() {
    budget.onApplied(member(1, true), true, MESSAGE, now + TimeUnit.DAYS.toMillis(365));
    assertDoesNotThrow(() -> budget.checkWrite(1));
    assertDoesNotThrow(budget::checkUninvited);
  }

  @Test
  void inADayGuestsWriteNoMoreThanTheirBudget() throws Exception {
    long written = 0;
    long end = now + TimeUnit.DAYS.toMillis(1);
    write(guest(1), MESSAGE);
    while (now < end) {
      try {
        budget.checkWrite(1);
        write(guest(1), MB);
        written += MB;
      } catch (RequestRejectedException rejected) {
        now += rejected.response().retryAfterMs().orElseThrow();
      }
    }
    assertTrue(written > 200 * MB && written < 260 * MB, written + " bytes");
  }

  @Test
  void newAccountMayWriteAtFullSpeedForAMinute() {
    budget.onApplied(member(1, true), true, MESSAGE, now);
    for (int second = 0; second < 60; second++) {
      now += 1_000;
      write(member(1, true), 20_000 * MESSAGE);
    }
    assertDoesNotThrow(() -> budget.checkWrite(1));
  }

  @Test
  void invitedAccountsHaveNoLimit() {
    for (int i = 0; i < 10_000; i++) {
      write(member(1, true), MB);
      write(member(2, false), MB);
    }
    rejectedForMs(() -> budget.checkWrite(1));
    rejectedForMs(budget::checkUninvited);
    assertDoesNotThrow(() -> budget.checkWrite(2));
    write(member(1, false), MB);
    assertDoesNotThrow(() -> budget.checkWrite(1));
  }

  /// A restarted server applies the entries that it missed, which may have been written long ago.
  @Test
  void entriesOfYesterdayDoNotCount() {
    long today = now;
    now -= TimeUnit.DAYS.toMillis(2);
    for (int i = 0; i < 30; i++) {
      write(guest(1), MB);
    }
    now = today;
    for (int i = 0; i < 30; i++) {
      write(guest(1), MB);
    }
    assertDoesNotThrow(() -> budget.checkWrite(1));
  }
}
