package holdfast.server;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Tells whether virtual threads, which serve the clients, get their turn. They have no time
/// slices: as many endless loops as there are processors stop all of them. Only such loops spend
/// processor time without end; a paused or overloaded machine gives none. Owned by one thread.
final class SchedulerProbe {
  enum State {
    WORKS,
    BUSY,
    HANGS
  }

  /// Checks in a row that find the probe still waiting before the scheduler counts as busy.
  static final int BUSY_CHECKS = 10;

  /// No probe waits while the process spends this much processor time.
  static final Duration CPU_MAX = Duration.ofSeconds(60);

  private final Executor threads;
  private final Supplier<Duration> cpu;
  private volatile boolean isWaiting;
  private int checks;
  private Duration cpuWhenBusy = Duration.ZERO;

  SchedulerProbe() {
    this(
        Thread::startVirtualThread,
        () -> ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO));
  }

  /// @param cpu the processor time of the process
  SchedulerProbe(Executor threads, Supplier<Duration> cpu) {
    this.threads = threads;
    this.cpu = cpu;
  }

  /// Checks whether the last probe has run, and if so starts the next.
  State check() {
    if (!isWaiting) {
      isWaiting = true;
      checks = 0;
      threads.execute(() -> isWaiting = false);
      return State.WORKS;
    }
    checks++;
    if (checks < BUSY_CHECKS) {
      return State.WORKS;
    }
    if (checks == BUSY_CHECKS) {
      cpuWhenBusy = cpu.get();
    }
    return cpu.get().minus(cpuWhenBusy).compareTo(CPU_MAX) < 0 ? State.BUSY : State.HANGS;
  }
}
