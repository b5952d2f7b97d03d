package holdfast.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongUnaryOperator;

/// Runs the simulation from the command line, and exits with status 1 if any seed violates an
/// invariant.
///
/// - `--seed N` runs one seed and prints its trace.
/// - `--seeds FROM COUNT [--threads T]` runs many seeds.
/// - `--survivors` selects the seeds with survivor mode: 4 × FROM, 4 × FROM + 4 and so on.
/// - `--files` selects the seeds that use the real store.
/// - `--founding N` runs one seed of the bootstrap simulation.
public final class SimulationRunner {
  private static final long PROGRESS_EVERY = 10_000;

  private SimulationRunner() {}

  public static void main(String[] arguments) throws InterruptedException {
    // Server logs would obscure the trace, and take longer than the run itself.
    System.setProperty("holdfast.log", "OFF");
    long from = 1;
    long count = 1;
    int threads = 2;
    LongUnaryOperator seeds = number -> number;
    boolean one = false;
    for (int i = 0; i < arguments.length; i++) {
      switch (arguments[i]) {
        case "--seed" -> {
          one = true;
          from = Long.parseLong(arguments[++i]);
        }
        case "--seeds" -> {
          from = Long.parseLong(arguments[++i]);
          count = Long.parseLong(arguments[++i]);
        }
        case "--founding" -> System.exit(replayBootstrap(Long.parseLong(arguments[++i])) ? 0 : 1);
        case "--survivors" -> seeds = number -> number * Simulation.SURVIVORS_EVERY;
        case "--files" -> seeds = Simulation::onFiles;
        case "--threads" -> threads = Integer.parseInt(arguments[++i]);
        default -> throw new IllegalArgumentException("unknown argument " + arguments[i]);
      }
    }
    boolean clean = one ? replay(from) : runAll(from, count, seeds, threads);
    System.exit(clean ? 0 : 1);
  }

  private static boolean replayBootstrap(long seed) {
    Trace trace = new Trace(true);
    try {
      BootstrapSimulation.run(seed, trace);
      return true;
    } catch (RuntimeException e) {
      e.printStackTrace(System.out);
      return false;
    } finally {
      System.out.print(trace.text());
    }
  }

  private static boolean replay(long seed) {
    Trace trace = new Trace(true);
    try {
      Simulation.Report report = Simulation.run(seed, trace);
      System.out.print(trace.text());
      System.out.println("seed " + seed + ": " + report);
      return true;
    } catch (RuntimeException e) {
      System.out.print(trace.text());
      System.out.println("seed " + seed + " violates an invariant");
      e.printStackTrace(System.out);
      return false;
    }
  }

  private static boolean runAll(long from, long count, LongUnaryOperator seeds, int threads)
      throws InterruptedException {
    AtomicLong next = new AtomicLong(from);
    AtomicLong violations = new AtomicLong();
    AtomicLong events = new AtomicLong();
    AtomicLong timelines = new AtomicLong();
    AtomicLong installs = new AtomicLong();
    AtomicLong rescued = new AtomicLong();
    Map<LivenessCheck, Long> checks = new ConcurrentHashMap<>();
    long start = System.nanoTime();
    List<Thread> workers = new ArrayList<>();
    for (int i = 0; i < threads; i++) {
      workers.add(
          Thread.ofPlatform()
              .start(() -> {
                for (long number = next.getAndIncrement();
                    number < from + count;
                    number = next.getAndIncrement()) {
                  long seed = seeds.applyAsLong(number);
                  try {
                    Simulation.Report report = Simulation.run(seed, new Trace(false));
                    events.addAndGet(report.events());
                    timelines.addAndGet(report.timelines());
                    installs.addAndGet(report.installs());
                    rescued.addAndGet(report.rescued());
                    report.checks().forEach(check -> checks.merge(check, 1L, Long::sum));
                  } catch (RuntimeException e) {
                    violations.incrementAndGet();
                    System.out.println(failure(seed, e));
                  }
                  long done = number - from + 1;
                  if (done % PROGRESS_EVERY == 0) {
                    System.out.println(done + " of " + count + " seeds");
                  }
                }
              }));
    }
    for (Thread worker : workers) {
      worker.join();
    }
    System.out.println(LivenessCheck.summary(check -> checks.getOrDefault(check, 0L)));
    double ms = (System.nanoTime() - start) / 1e6;
    System.out.printf(
        Locale.ROOT,
        "%d seeds, %d violations (%.2f ms per seed, %d events per seed; %d snapshots installed, %d timelines created, %d writes rescued)%n",
        count,
        violations.get(),
        ms / count,
        events.get() / count,
        installs.get(),
        timelines.get(),
        rescued.get());
    return violations.get() == 0;
  }

  /// Returns the report for a failing seed, including the command that reproduces it.
  static String failure(long seed, RuntimeException e) {
    return "SEED="
        + seed
        + " COMMIT="
        + System.getProperty("holdfast.commit", "unknown")
        + " test-scripts/simulate.sh --seed "
        + seed
        + "\n  "
        + e.getMessage();
  }
}
