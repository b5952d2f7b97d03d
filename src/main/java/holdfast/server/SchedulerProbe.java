package holdfast.server;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Detects starvation of the virtual threads that serve clients. It starts a trivial virtual
/// thread, the probe, and checks whether that thread has run. Not thread-safe.
///
/// Virtual threads are not preempted, so if every CPU is running an infinite loop, no other virtual
/// thread can run. The probe is also delayed on a paused or overloaded machine. CPU time tells the
/// two cases apart: with infinite loops, the process keeps consuming CPU time while the probe
/// waits.
final class SchedulerProbe {
  enum State {
    OK,
    BUSY,
    HUNG
  }

  /// The scheduler counts as busy after this many consecutive checks find the probe still waiting.
  static final int BUSY_CHECKS = 10;

  /// The scheduler counts as hung if the process consumes this much CPU time while a probe is
  /// waiting.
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

  /// @param cpu supplies the CPU time of the process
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
      return State.OK;
    }
    checks++;
    if (checks < BUSY_CHECKS) {
      return State.OK;
    }
    if (checks == BUSY_CHECKS) {
      cpuWhenBusy = cpu.get();
    }
    return cpu.get().minus(cpuWhenBusy).compareTo(CPU_MAX) < 0 ? State.BUSY : State.HUNG;
  }
}
