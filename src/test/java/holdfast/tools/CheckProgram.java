package holdfast.tools;

import holdfast.demo.Narrator;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/// Runs a check from the command line: `[ROUNDS] [OPTION N] [--set KEY=VALUE]...`. The exit status
/// is 0 only if all rounds succeeded.
final class CheckProgram {
  private CheckProgram() {}

  /// A check that uses real servers. `amount` is the load of each round.
  @FunctionalInterface
  interface Check {
    boolean run(int rounds, int amount, List<String> sets, Narrator narrator) throws Exception;
  }

  /// Parses the arguments, runs the check and exits. `rounds` and `amount` are the defaults.
  ///
  /// @param option the name of the option that sets `amount`
  static void run(String[] arguments, int rounds, String option, int amount, Check check)
      throws Exception {
    int givenRounds = rounds;
    int givenAmount = amount;
    List<String> sets = new ArrayList<>();
    for (int i = 0; i < arguments.length; i++) {
      if (arguments[i].equals(option)) {
        givenAmount = Integer.parseInt(arguments[++i]);
      } else if (arguments[i].equals("--set")) {
        sets.add(arguments[++i]);
      } else {
        givenRounds = Integer.parseInt(arguments[i]);
      }
    }
    System.exit(check.run(givenRounds, givenAmount, sets, narrator()) ? 0 : 1);
  }

  /// Creates a narrator, and turns off logging so that log lines do not mix with its output.
  static Narrator narrator() {
    System.setProperty("holdfast.log", "OFF");
    return Narrator.onTerminal(new PrintWriter(System.out, true, StandardCharsets.UTF_8));
  }
}
