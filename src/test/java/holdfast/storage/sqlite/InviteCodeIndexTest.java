package holdfast.storage.sqlite;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.Command;
import holdfast.chat.model.Digest;
import holdfast.chat.model.InviteCode;
import holdfast.storage.StoreFixture;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Any user can create many invite codes, so no write may scan all of them on the replica thread.
final class InviteCodeIndexTest {
  private static final int CODES = 10_000;
  private static final long CREATOR = 1;
  private static final long UNTIL = 1_000;

  /// SQLite calls the progress handler every few thousand steps, so a scan would call it.
  @Test
  void removingCodesByExpiryOrCreatorDoesNotScanTheOthers(@TempDir Path directory) {
    try (StoreFixture fixture = new StoreFixture(directory)) {
      fixture.write(new Command.Members(1, false, Command.VERSION_1_2));
      Sqlite main = fixture.store.main;
      main.begin();
      for (int i = 1; i <= CODES; i++) {
        fixture
            .store
            .chat()
            .putInviteCode(new InviteCode(new Digest(i, 1), i, CREATOR, 1, UNTIL, i));
      }
      AtomicInteger calls = new AtomicInteger();
      main.interruptIf(() -> calls.incrementAndGet() < 0);

      fixture.store.chat().removeInviteCodesUntil(UNTIL - 1, 1);
      fixture.store.chat().removeInviteCodesOf(CREATOR + 1);
      assertEquals(0, calls.get());

      assertEquals(CODES, main.number("SELECT count(*) FROM invite_code WHERE uses = 1"));
      assertTrue(calls.get() > 0, "a scan is noticed");
      main.clearInterruptCondition();
      main.rollBack();
    }
  }
}
