package holdfast.command;

import holdfast.config.ServerConfig;
import holdfast.operate.LocalAddresses;
import holdfast.replication.log.ServerId;
import holdfast.util.LogQueue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The `supervise` command: keeps the servers on this machine running.
@Command(
    name = "supervise",
    description = "Run the servers on this machine, and restart them if they crash.",
    footer = {
      "",
      "A server that crashes is restarted after 1 s, then 2 s, and so on up to one minute.",
      "A server that was shut down (down, SIGTERM) is not restarted, nor is one that was rejected (exit "
          + "status 2 or 4): it needs an operator. SIGTERM and Ctrl-C shut down all servers.",
      "Servers that an earlier up or a later restart starts are adopted. Stop them with down: SIGTERM counts as a crash. One that loses its directory is not replaced.",
      "With --replace-after, a voter that has lost its data directory or log is replaced by a new server "
          + "with an unused number. The config file is updated, so it must be writable, and N then selects the "
          + "successor. This cannot be combined with local.server or survivor.takeover.",
      "Exit status: 0 all were shut down, 1 a server could not be restarted.",
      "Examples: supervise        supervise 2 3        supervise --replace-after 10m"
    },
    mixinStandardHelpOptions = true)
final class SuperviseCommand extends ConfiguredCommand {
  @Parameters(
      paramLabel = "N",
      arity = "0..*",
      description = "Only these servers (default: all on this machine).")
  private List<ServerId> ids = new ArrayList<>();

  @Option(
      names = "--replace-after",
      paramLabel = "TIME",
      description =
          "Replace a server that has lost its data after this time, at least 10s (default: never).")
  private Optional<Duration> replaceAfter = Optional.empty();

  @Override
  public Integer call() throws Exception {
    ServerConfig config = options.load();
    if (replaceAfter.isPresent()) {
      ServerReplacement.check(config, options.sets());
    }
    List<ServerId> current = new ArrayList<>();
    for (ServerId id : ids) {
      current.addAll(ServerReplacement.current(config, id, replaceAfter.isPresent()));
    }
    Supervisor supervisor = new Supervisor(config, options, replaceAfter);
    try (ShutdownOnSignal _ = new ShutdownOnSignal(() -> stop(supervisor))) {
      return supervisor.run(LocalAddresses.selected(config, current)) ? 0 : ExitStatus.FAILED;
    } finally {
      LogQueue.flush();
    }
  }

  private static void stop(Supervisor supervisor) {
    supervisor.stop();
    LogQueue.flush();
  }
}
