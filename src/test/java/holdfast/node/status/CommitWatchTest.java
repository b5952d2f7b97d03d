package holdfast.node.status;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ServerStatus;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// When a primary counts as unable to commit. `StatusCommandTest` tests `status` and `health`.
final class CommitWatchTest {
  private final CommitWatch watch = new CommitWatch();

  private boolean isStalled(long second, long term, long last, long commit) {
    ServerStatus row =
        new ServerStatus(
            "1",
            "h",
            1,
            2,
            "PRIMARY",
            term,
            true,
            last,
            commit,
            commit,
            true,
            0,
            0,
            "",
            Optional.empty(),
            Optional.empty(),
            Optional.empty());
    return watch.update(Optional.of(row), TimeUnit.SECONDS.toNanos(second)).isPresent();
  }

  @Test
  void stallLastsFromTenSecondsAfterTheFirstUncommittedEntryUntilAnyCommit() {
    assertFalse(isStalled(0, 1, 5, 5));
    assertFalse(isStalled(100, 1, 6, 5));
    assertFalse(isStalled(109, 1, 7, 5));
    assertTrue(isStalled(110, 1, 8, 5));
    assertFalse(isStalled(111, 1, 8, 6));
  }

  @Test
  void primaryThatAlwaysHasEntriesInFlightIsNotStalled() {
    for (int second = 0; second < 30; second++) {
      assertFalse(isStalled(second, 1, second + 10, second));
    }
  }

  @Test
  void electionPausesTheCountButDoesNotRestartIt() {
    assertFalse(isStalled(0, 1, 6, 5));
    assertFalse(isStalled(6, 1, 6, 5));
    assertFalse(watch.update(Optional.empty(), TimeUnit.SECONDS.toNanos(7)).isPresent());
    assertFalse(isStalled(60, 2, 7, 5));
    assertTrue(isStalled(64, 2, 7, 5));
  }
}
