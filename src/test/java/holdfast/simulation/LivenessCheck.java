package holdfast.simulation;

import java.util.Arrays;
import java.util.Locale;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/// The liveness checks of the simulations, and the reasons that make one impossible. Runs report
/// them, so that a check that is usually skipped does not go unnoticed.
enum LivenessCheck {
  TOLERATED_FAILURES("the tolerated failures stop no writes"),
  NOTHING_TOLERATED("  skipped: no primary claims to tolerate a failure"),
  MAJORITY("a healed majority serves"),
  OUTDATED_VOTER("  with a voter whose membership was outdated"),
  UNKNOWN_VOTER("  with a voter that had never heard of the others"),
  NOT_BOOTSTRAPPED("  impossible: a bootstrap needs all servers"),
  NO_QUORUM("  impossible: no quorum of a membership that the most complete log needs"),
  LOST_ENTRIES("  impossible: a voter may have lost entries that no candidate has"),
  NO_DATABASE("  impossible: no database can be completed from the most complete log"),
  CONVERGENCE("all healed servers serve and converge"),
  EPILOGUE("an event in the idle cluster has a bounded cost"),
  TOO_FEW_SERVERS("  skipped: fewer than three servers tolerate no failure"),
  SOME_ROLLED_BACK("less than a quorum is rolled back, and nothing is lost"),
  ALL_ROLLED_BACK("all servers are rolled back, and elect the newest log"),
  LAST_SURVIVOR("the last survivor serves");

  private final String description;

  LivenessCheck(String description) {
    this.description = description;
  }

  /// Returns a table with the number of runs that reported each constant.
  static String summary(ToLongFunction<LivenessCheck> runs) {
    return Arrays.stream(values())
        .map(check ->
            String.format(Locale.ROOT, "%7d runs: %s", runs.applyAsLong(check), check.description))
        .collect(Collectors.joining("\n"));
  }
}
