package holdfast.storage;

import static holdfast.chat.ChatBench.request;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.chat.Command;
import holdfast.chat.TestCommands;
import holdfast.chat.model.AdminAction;
import holdfast.chat.model.AdminAction.Kind;
import holdfast.chat.model.ChatLimits;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// How long the audit log keeps its entries in SQLite.
final class AdminActionsTest {
  private static final long START_MS = 1_000;
  private static final long YEAR_MS = 365 * ChatLimits.DAY_MS;
  private static final long FIRST_ID = -20_000;
  private static final int EXCESS = 3;

  @TempDir Path temp;

  /// Stores a permanent action, followed by `EXCESS` more actions than the number that is always
  /// kept.
  private StoreFixture flooded(int version) {
    StoreFixture fixture = new StoreFixture(temp);
    fixture.write(new Command.Members(START_MS, false, version));
    fixture.store.begin();
    for (long i = 0; i <= AdminAction.NEWEST_KEPT + EXCESS; i++) {
      Kind kind = i == 0 ? Kind.RESET_PASSWORD : Kind.ANNOUNCE;
      fixture
          .store
          .chat()
          .addAdminAction(new AdminAction(FIRST_ID + i, START_MS, 1, kind, 0, 0, ""));
    }
    fixture.store.commit();
    return fixture;
  }

  /// Records one more action, and returns which of the first six remain.
  private static List<Long> oldestAfterAction(StoreFixture fixture, long time) {
    fixture.write(TestCommands.announce(time, request(0, "at " + time, ""), "hello"));
    return fixture
        .reads()
        .run(view -> view.admin().actions(FIRST_ID + 6, 6))
        .items()
        .reversed()
        .stream()
        .map(action -> action.id() - FIRST_ID)
        .toList();
  }

  @Test
  void newActionsEvictNothingForAYearAndNeverAPermanentAction() {
    try (StoreFixture fixture = flooded(Command.VERSION_1_2)) {
      assertEquals(
          LongStream.range(0, 6).boxed().toList(), oldestAfterAction(fixture, START_MS + YEAR_MS));
      assertEquals(List.of(0L), oldestAfterAction(fixture, START_MS + 2 * YEAR_MS));
      assertEquals(
          AdminAction.NEWEST_KEPT + 1,
          fixture.reads().run(view -> view.admin().actions(Long.MAX_VALUE, 20_000)).items().size());
    }
  }

  @Test
  void version2EvictsOneActionAsRelease11Does() {
    try (StoreFixture fixture = flooded(Command.VERSION_1_1)) {
      assertEquals(List.of(0L, 1L, 2L, 3L, 5L), oldestAfterAction(fixture, START_MS));
    }
  }
}
