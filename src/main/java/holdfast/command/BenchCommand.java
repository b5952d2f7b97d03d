package holdfast.command;

import holdfast.config.ServerConfig;
import holdfast.console.TerminalWriter;
import holdfast.demo.ClusterDrill;
import holdfast.demo.DrillException;
import holdfast.demo.Narrator;
import holdfast.demo.WriteLoad;
import holdfast.operate.ClusterStatus;
import holdfast.replication.log.Member;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// The `bench` command: measures write throughput.
@Command(
    name = "bench",
    hidden = true,
    description = "Measure how many messages per second the servers acknowledge.",
    footer = {
      "",
      "A message counts once a majority of the servers has it on disk. Without --config, three "
          + "temporary servers are started on free ports and stopped afterwards.",
      "Examples: bench        bench --outstanding 1        bench --config servers.properties"
    },
    mixinStandardHelpOptions = true)
final class BenchCommand implements Callable<Integer> {
  private static final int SERVERS = 3;
  private static final int OUTSTANDING_MAX = 10_000;
  private static final Duration WARM_UP = Duration.ofSeconds(10);
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(2);

  @Option(
      names = "--outstanding",
      paramLabel = "N",
      defaultValue = "256",
      description = "Number of messages in flight (default: ${DEFAULT-VALUE}).")
  private int outstanding = 256;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      defaultValue = "15",
      description = "Duration after a warm-up of 10 seconds (default: ${DEFAULT-VALUE}).")
  private int seconds = 15;

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "Measure the running cluster that this config file describes.")
  private Optional<Path> config = Optional.empty();

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description = "Override a setting. May be repeated.")
  private List<String> sets = new ArrayList<>();

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      defaultValue = "${sys:java.io.tmpdir}",
      description =
          "Directory for the temporary servers; its disk affects the result (default: ${DEFAULT-VALUE}).")
  private Path directory = Path.of(".");

  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws Exception {
    if (outstanding < 1 || outstanding > OUTSTANDING_MAX || seconds < 1) {
      throw new ParameterException(
          spec.commandLine(),
          "--outstanding must be 1 to %d, and --seconds at least 1".formatted(OUTSTANDING_MAX));
    }
    if (config.isPresent()) {
      ServerConfig loaded = ServerConfig.load(config.get(), System.getenv(), sets);
      ClusterStatus status = ClusterStatus.queryCluster(loaded).requireOwn();
      List<Member> members =
          status.members(loaded).stream().filter(one -> !status.isForeign(one)).toList();
      measure(members.stream().map(loaded::dialed).toList());
      return 0;
    }
    Narrator narrator = Narrator.onTerminal(TerminalWriter.unfiltered(spec.commandLine().getOut()));
    try (ClusterDrill drill = ClusterDrill.in(directory, SERVERS, sets);
        var _ = drill.cluster().closeOnSignal(narrator)) {
      drill.startAll();
      drill.awaitAllUp();
      measure(drill.cluster().members());
      return 0;
    } catch (DrillException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private void measure(List<Member> members) throws IOException, InterruptedException {
    Member primary =
        ClusterStatus.query(members, STATUS_TIMEOUT)
            .primary()
            .map(ClusterStatus.Response::member)
            .orElseThrow(() -> new IOException("there is no primary"));
    List<Member> primaryFirst =
        Stream.concat(Stream.of(primary), members.stream().filter(one -> !one.equals(primary)))
            .toList();
    double rate = WriteLoad.run(primaryFirst, outstanding, WARM_UP, Duration.ofSeconds(seconds));
    PrintWriter out = spec.commandLine().getOut();
    out.printf(
        Locale.ROOT, "%.0f messages per second, %.1f ms each%n", rate, outstanding * 1e3 / rate);
    out.flush();
  }
}
