package holdfast.service.purge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyLong;
import static org.mockito.Mockito.RETURNS_DEEP_STUBS;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import holdfast.chat.Command;
import holdfast.chat.model.ChatLimits;
import holdfast.node.status.ClusterViews;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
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

/// When the primary proposes to clear, and how much.
final class RequestPurgeTest {
  private final ClusterViews views = mock(ClusterViews.class, RETURNS_DEEP_STUBS);
  private final List<Integer> steps = new ArrayList<>();
  private long now = ChatLimits.DAY_MS;
  private long cleared;
  private long applied;
  private RequestPurge purge;

  @BeforeEach
  void becomePrimary() {
    when(views.current().isPrimary()).thenReturn(true);
    when(views.mayLog(Command.VERSION_1_6)).thenReturn(true);
    when(views.time()).thenAnswer(_ -> now);
    setSecondVoter(true);
    RetentionReads rows = mock(RetentionReads.class);
    when(rows.clearable(anyLong(), anyLong()))
        .thenAnswer(_ -> Optional.of(new RetentionReads.Clearable(cleared, applied)));
    Reads reads = mock(Reads.class);
    ReadView view = mock(ReadView.class);
    when(view.retention()).thenReturn(rows);
    when(reads.run(any()))
        .thenAnswer(call -> call.<Function<ReadView, ?>>getArgument(0).apply(view));
    purge =
        new RequestPurge(
            reads, views, ChatLimits.DAY_MS, step -> steps.add(((Command.Clear) step).requests()));
  }

  private void setSecondVoter(boolean isVoter) {
    Membership members = new Membership(1, List.of(member(1, true), member(2, isVoter)));
    when(views.current().membership()).thenReturn(members);
  }

  private static Member member(int id, boolean isVoter) {
    return new Member(new ServerId(id), "localhost", id, id, isVoter, Optional.empty());
  }

  /// Applies the last step and `writes` other commands. Returns the pause after the next step.
  private Duration stepAfter(int writes) {
    cleared++;
    applied += 1 + writes;
    return Duration.ofNanos(purge.step());
  }

  @Test
  void nothingIsProposedWhileAMemberHasNoVote() {
    setSecondVoter(false);
    purge.step();
    assertEquals(List.of(), steps);
    setSecondVoter(true);
    purge.step();
    assertEquals(1, steps.size());
  }

  @Test
  void oneStepIsInFlightUntilItTimesOut() {
    purge.step();
    now += RequestPurge.STEP_TIMEOUT.toMillis() - 1;
    purge.step();
    assertEquals(1, steps.size());
    now++;
    purge.step();
    assertEquals(2, steps.size());
  }

  @Test
  void stepsAreRareWhileClientsWriteButOutpaceThem() {
    assertEquals(RequestPurge.QUIET_INTERVAL, stepAfter(0));
    assertEquals(RequestPurge.BUSY_INTERVAL, stepAfter(1));
    assertEquals(RequestPurge.HEAVY_INTERVAL, stepAfter(500));
    assertEquals(RequestPurge.BUSY_INTERVAL, stepAfter(0));
    now += RequestPurge.QUIET_AFTER.toMillis();
    assertEquals(RequestPurge.QUIET_INTERVAL, stepAfter(0));
    int quiet = RequestPurge.QUIET_REQUESTS;
    int busy = RequestPurge.BUSY_REQUESTS;
    assertEquals(List.of(quiet, busy, 1_000, busy, quiet), steps);
  }
}
