package holdfast.command;

import holdfast.console.TerminalWriter;
import holdfast.demo.ClusterDrill;
import holdfast.demo.KillTwo;
import holdfast.demo.LastSurvivor;
import holdfast.demo.Narrator;
import holdfast.demo.ProxyNetwork;
import holdfast.demo.ReplaceAll;
import holdfast.demo.SplitBrain;
import holdfast.operate.ExitStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/// The `drill` command, behind the scripts that kill or replace servers. It is part of the program
/// so that its servers inherit the launcher's jar, JVM flags and start-up cache.
@Command(
    name = "drill",
    hidden = true,
    description =
        "Kill or partition servers of a temporary cluster, and verify that nothing was lost.",
    footer = {"", "Used by the scripts in test-scripts.", "Example: drill kill-two-of-five 10"},
    mixinStandardHelpOptions = true)
final class DrillCommand extends ConfiguredCommand {
  private static final String NAMES =
      "kill-two-of-five, kill-two-of-three, split-brain or replace-all-machines";

  @Parameters(index = "0", paramLabel = "NAME", description = NAMES + ".")
  private String name = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "ROUNDS",
      description = "Default: as many as fit into about a minute.")
  private Optional<Integer> rounds = Optional.empty();

  @Option(names = "--writers", paramLabel = "N", description = "Not for split-brain (default: 10).")
  private int writers = 10;

  @Option(names = "--messages", paramLabel = "N", description = "For split-brain (default: 50).")
  private int messages = 50;

  @Override
  public Integer call() throws Exception {
    if (rounds.orElse(1) < 1 || writers < 1 || messages < 1) {
      throw new ParameterException(spec.commandLine(), "ROUNDS and N must be at least 1");
    }
    Narrator narrator = Narrator.onTerminal(TerminalWriter.unfiltered(spec.commandLine().getOut()));
    boolean isFive = name.equals("kill-two-of-five");
    boolean goesSolo = name.equals("kill-two-of-three") || name.equals("split-brain");
    List<String> sets = new ArrayList<>(goesSolo ? List.of(LastSurvivor.TAKEOVER) : List.of());
    sets.addAll(options.sets());
    try (ClusterDrill drill = ClusterDrill.of(isFive ? 5 : 3, sets)) {
      boolean passed =
          switch (name) {
            case "kill-two-of-five" -> new KillTwo(drill, narrator, writers).run(rounds);
            case "kill-two-of-three" -> new LastSurvivor(drill, narrator, writers).run(rounds);
            case "replace-all-machines" -> new ReplaceAll(drill, narrator, writers).run(rounds);
            case "split-brain" -> {
              try (ProxyNetwork network = ProxyNetwork.create(drill.cluster())) {
                yield new SplitBrain(drill, narrator, network, messages).run(rounds);
              }
            }
            default -> throw new ParameterException(spec.commandLine(), "NAME must be " + NAMES);
          };
      return passed ? 0 : ExitStatus.FAILED;
    }
  }
}
