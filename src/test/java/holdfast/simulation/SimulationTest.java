package holdfast.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.util.Cases;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs in isolation, because it uses all cores and would make tests with real sockets time out. CI
/// runs it at the lowest priority, so its own timeout is long.
@Isolated
@Tag("simulation")
@Timeout(value = 55, unit = TimeUnit.MINUTES)
final class SimulationTest {
  private static final int SEEDS = Cases.of(300);
  private static final int MORE_SEEDS = Cases.of(3_000);
  private static final int FURTHER_SEEDS = 300;

  private static final Set<String> MUST_TAKE_EFFECT =
      Set.of(
          Invariants.MIGRATION,
          "Withdraw",
          "SetAdministrator",
          "SetExternal",
          "RenameAccount",
          "RenameRoom",
          "CreateAccount",
          "ResetPassword",
          "DisableAccount",
          "GiveRoom",
          "AddAccounts",
          "SetDefaultRoom",
          "SetInviteCode",
          "SetRegistration",
          "SetRetention",
          "SetHold",
          "Expire",
          "Clear",
          "DeleteRoom",
          "RemoveRoom",
          "RemoveAccount",
          "SsoRegister",
          "SsoLink",
          "ImportAccount",
          "ImportRoom",
          "ImportDirect",
          "ImportMessage",
          "ImportMember",
          "EndImport");

  @Test
  void noSeedViolatesAnInvariant() {
    assertCoverage(assertInvariantsHold(1, SEEDS));
  }

  @Tag("slow")
  @Test
  void noneOfManySeedsViolatesAnInvariant() {
    assertCoverage(assertInvariantsHold(SEEDS + 1, MORE_SEEDS));
  }

  /// Does not check coverage, which fresh seeds could miss by chance.
  @Tag("nightly")
  @Test
  void noFurtherSeedViolatesAnInvariant() {
    assertInvariantsHold(SEEDS + MORE_SEEDS + Cases.seed(), FURTHER_SEEDS);
  }

  /// Seeds that once failed. Each covers its scenario only until the simulation's random choices
  /// change.
  @ParameterizedTest
  @ValueSource(
      longs = {
        146,
        1098,
        2445,
        2858,
        3342,
        813_735_646,
        827_844_608,
        827_844_765,
        1_798_900_098,
        1_798_901_047
      })
  void seedsThatOnceFailedPass(long seed) {
    Queue<String> failures = new ConcurrentLinkedQueue<>();
    assertTrue(run(seed, failures).isPresent(), failures::toString);
  }

  /// Searches for such runs, so that the test survives changes of the random choices.
  @Tag("slow")
  @Test
  void majorityServesAlthoughAVoterHasNeverHeardOfTheOthers() {
    long runs =
        LongStream.rangeClosed(1, 300)
            .filter(seed -> seed % Simulation.SURVIVORS_EVERY != 0 && !Simulation.isOnFiles(seed))
            .mapToObj(seed -> Simulation.run(seed, new Trace(false)))
            .filter(report -> report.checks().contains(LivenessCheck.UNKNOWN_VOTER))
            .limit(2)
            .count();
    assertEquals(2, runs);
  }

  /// Searches for such runs, as above.
  @Tag("slow")
  @Test
  void rolledBackServersLoseNoEntryThatAnotherServerHas() {
    Set<LivenessCheck> unmet =
        EnumSet.of(LivenessCheck.SOME_ROLLED_BACK, LivenessCheck.ALL_ROLLED_BACK);
    LongStream.rangeClosed(1, 300)
        .filter(Simulation::rollsBack)
        .limit(6)
        .forEach(seed -> unmet.removeAll(Simulation.run(seed, new Trace(false)).checks()));
    assertEquals(Set.of(), unmet);
  }

  private static List<Simulation.Report> assertInvariantsHold(long from, long count) {
    Queue<String> failures = new ConcurrentLinkedQueue<>();
    List<Simulation.Report> reports =
        LongStream.range(from, from + count)
            .parallel()
            .mapToObj(seed -> run(seed, failures))
            .flatMap(Optional::stream)
            .toList();
    assertEquals("", String.join("\n", failures));
    return reports;
  }

  /// Checks that the runs have exercised snapshots, the commands and the liveness checks.
  private static void assertCoverage(List<Simulation.Report> reports) {
    int count = reports.size();
    long installs = reports.stream().mapToLong(Simulation.Report::installs).sum();
    assertTrue(installs > count / 3, installs + " snapshots were installed");
    Set<String> unmet = new TreeSet<>(MUST_TAKE_EFFECT);
    reports.forEach(report -> unmet.removeAll(report.effective()));
    assertEquals(Set.of(), unmet, "commands that never took effect");
    ToLongFunction<LivenessCheck> runs =
        check -> reports.stream().filter(report -> report.checks().contains(check)).count();
    String summary = LivenessCheck.summary(runs);
    System.out.println(summary);
    assertTrue(runs.applyAsLong(LivenessCheck.MAJORITY) > count / 2, summary);
    assertTrue(runs.applyAsLong(LivenessCheck.UNKNOWN_VOTER) > count / 100, summary);
  }

  private static Optional<Simulation.Report> run(long seed, Queue<String> failures) {
    try {
      return Optional.of(Simulation.run(seed, new Trace(false)));
    } catch (RuntimeException e) {
      failures.add(SimulationRunner.failure(seed, e));
      return Optional.empty();
    }
  }

  @Test
  void thereIsNeverASecondCluster() {
    StringBuilder failures = new StringBuilder();
    for (long seed = 1; seed <= SEEDS; seed++) {
      try {
        BootstrapSimulation.run(seed, new Trace(false));
      } catch (RuntimeException e) {
        failures.append("bootstrap, seed %d: %s%n".formatted(seed, e.getMessage()));
      }
    }
    assertEquals("", failures.toString());
  }

  @Test
  void runsAreDeterministic() {
    for (long seed = 1; seed <= Cases.of(20); seed++) {
      Trace first = new Trace(true);
      Trace second = new Trace(true);
      assertEquals(Simulation.run(seed, first), Simulation.run(seed, second));
      assertTrue(first.text().length() > 1_000, "seed " + seed + " has a trace");
      assertEquals(first.text(), second.text(), "seed " + seed);
    }
  }
}
