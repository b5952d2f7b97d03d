package holdfast.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.server.SchedulerProbe.State;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SchedulerProbeTest {
  private final List<Runnable> waiting = new ArrayList<>();
  private Duration cpu = Duration.ZERO;
  private final SchedulerProbe probe = new SchedulerProbe(waiting::add, () -> cpu);

  /// Runs the given number of checks, and returns the last state.
  private State after(int checks, boolean threadsRun, Duration cpuEach) {
    State state = State.OK;
    for (int i = 0; i < checks; i++) {
      if (threadsRun) {
        waiting.forEach(Runnable::run);
        waiting.clear();
      }
      cpu = cpu.plus(cpuEach);
      state = probe.check();
    }
    return state;
  }

  @Test
  void schedulerIsHungOnlyIfTheProcessKeepsConsumingCpu() {
    Duration fifth = SchedulerProbe.CPU_MAX.dividedBy(5);
    assertEquals(State.OK, after(1_000, true, fifth), "under load");
    assertEquals(State.BUSY, after(1_000, false, Duration.ZERO), "without CPU time");
    assertEquals(State.OK, after(1, true, Duration.ZERO));
    assertEquals(State.BUSY, after(SchedulerProbe.BUSY_CHECKS + 4, false, fifth));
    assertEquals(State.HUNG, after(1, false, fifth));
  }
}
