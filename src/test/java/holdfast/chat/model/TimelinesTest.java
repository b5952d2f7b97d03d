package holdfast.chat.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatMachine;
import holdfast.chat.Command;
import holdfast.chat.MemoryChatState;
import holdfast.chat.TestCommands;
import holdfast.replication.log.Timeline;
import holdfast.util.Check;
import java.util.List;
import org.junit.jupiter.api.Test;

final class TimelinesTest {
  /// A history with three timelines: the first up to index 99, timeline 1 of server 3 from 100, and
  /// timeline 2 of an operator from 140.
  private static final Timelines HISTORY = new Timelines(List.of(id(1, 3, 100), id(2, 0, 140)));

  private static long id(int number, int creator, long index) {
    return EntryId.of(new Timeline(number, creator).firstTerm(), index);
  }

  @Test
  void anIdIsLostIfAnotherTimelineCoversItsIndex() {
    assertFalse(HISTORY.isLost(id(0, 0, 1)));
    assertFalse(HISTORY.isLost(id(0, 0, 99)));
    assertTrue(HISTORY.isLost(id(0, 0, 100)), "where the next one begins");
    assertTrue(HISTORY.isLost(id(0, 0, 1_000)));
    assertTrue(HISTORY.isLost(id(1, 2, 120)), "created by another server");
    assertTrue(HISTORY.isLost(id(1, 4, 120)));
    assertFalse(HISTORY.isLost(id(1, 3, 139)));
    assertTrue(HISTORY.isLost(id(1, 3, 140)));
    assertFalse(HISTORY.isLost(id(2, 0, 140)));
    assertFalse(HISTORY.isLost(id(2, 0, 1_000)), "it may still be applied");
    assertTrue(HISTORY.isLost(id(2, 0, 120)), "its timeline began later");
    assertFalse(HISTORY.isLost(id(2, 1, 150)), "a later timeline is not lost");
    assertFalse(HISTORY.isLost(0), "0 identifies no command");
  }

  @Test
  void theIndexToWaitForIsTheCommandsOrThatOfItsReplacement() {
    assertEquals(99, HISTORY.indexOf(id(0, 0, 99)));
    assertEquals(100, HISTORY.indexOf(id(0, 0, 1_000)), "where its timeline ended");
    assertEquals(100, HISTORY.indexOf(id(1, 2, 120)));
    assertEquals(140, HISTORY.indexOf(id(1, 4, 120)), "the first later one");
    assertEquals(140, HISTORY.indexOf(id(1, 3, 150)));
    assertEquals(150, HISTORY.indexOf(id(2, 0, 150)));
    assertEquals(140, HISTORY.indexOf(id(2, 0, 120)));
    assertEquals(Long.MAX_VALUE, HISTORY.indexOf(id(2, 1, 1)), "its timeline has not been reached");
  }

  @Test
  void everyIndexHasOneIdInAHistory() {
    assertEquals(id(0, 0, 99), HISTORY.idAt(99));
    assertEquals(id(1, 3, 100), HISTORY.idAt(100));
    assertEquals(id(2, 0, 500), HISTORY.idAt(500));
    assertEquals(7, Timelines.FIRST.idAt(7));
    assertEquals(EntryId.timelineOf(id(2, 0, 1)), HISTORY.latest());
  }

  @Test
  void timelinesMustAscend() {
    assertEquals(HISTORY, new Timelines(List.of(id(1, 3, 100))).with(id(2, 0, 140)));
    assertThrows(Check.InvariantException.class, () -> HISTORY.with(id(2, 0, 150)));
    assertThrows(Check.InvariantException.class, () -> HISTORY.with(id(3, 0, 140)));
  }

  @Test
  void theMachineRecordsTheStartOfEachTimeline() {
    MemoryChatState state = new MemoryChatState();
    ChatMachine machine = new ChatMachine(state, ChatLimits.defaults());
    machine.apply(1, new Command.Noop());
    machine.apply(id(1, 3, 2), TestCommands.members(5, true));
    machine.apply(id(1, 3, 3), new Command.Noop());
    machine = new ChatMachine(state, ChatLimits.defaults());
    machine.apply(id(1, 3, 4), new Command.Noop());
    machine.apply(id(2, 0, 5), TestCommands.members(5, true));
    assertEquals(List.of(id(1, 3, 2), id(2, 0, 5)), state.timelines().firstIds());
  }
}
