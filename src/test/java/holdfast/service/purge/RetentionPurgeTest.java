package holdfast.service.purge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyLong;
import static org.mockito.Mockito.RETURNS_DEEP_STUBS;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.Retention;
import holdfast.node.status.ClusterViews;
import holdfast.storage.Reads;
import holdfast.storage.chat.ReadView;
import holdfast.storage.chat.RetentionReads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// When the primary looks for old messages.
final class RetentionPurgeTest {
  private static final long START = 100 * ChatLimits.DAY_MS;
  private static final long HOUR = Duration.ofHours(1).toMillis();

  private final List<Long> passes = new ArrayList<>();
  private long now = START;
  private RetentionPurge purge;

  @BeforeEach
  void becomePrimary() {
    ClusterViews views = mock(ClusterViews.class, RETURNS_DEEP_STUBS);
    when(views.current().isPrimary()).thenReturn(true);
    when(views.retention()).thenReturn(new Retention(7 * ChatLimits.DAY_MS, Optional.empty()));
    when(views.time()).thenAnswer(_ -> now);
    RetentionReads rows = mock(RetentionReads.class);
    when(rows.loggedBefore(anyLong(), anyLong()))
        .thenAnswer(_ -> {
          passes.add(now);
          return Optional.of(now);
        });
    Reads reads = mock(Reads.class);
    ReadView view = mock(ReadView.class);
    when(view.retention()).thenReturn(rows);
    when(reads.run(any()))
        .thenAnswer(call -> call.<Function<ReadView, ?>>getArgument(0).apply(view));
    purge = new RetentionPurge(reads, views, ChatLimits.DAY_MS, _ -> {});
  }

  private void runAt(long time) {
    now = time;
    for (int i = 0; i < 5; i++) {
      purge.step();
    }
  }

  @Test
  void aPassStartsEveryHour() {
    runAt(START);
    runAt(START + HOUR - 1);
    runAt(START + HOUR);
    assertEquals(List.of(START, START + HOUR), passes);
  }

  @Test
  void whatBecameDueDuringAPassDoesNotWaitForAnotherHour() {
    purge.step();
    runAt(START + 11 * HOUR);
    assertEquals(List.of(START, START + 11 * HOUR), passes);
  }
}
