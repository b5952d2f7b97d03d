package holdfast.command;

import holdfast.config.ServerConfig;
import holdfast.operate.ExitStatus;
import holdfast.operate.LocalAddresses;
import holdfast.operate.LocalServers;
import holdfast.operate.OperatorLock;
import holdfast.operate.SupervisorSocket;
import holdfast.operate.supervise.ServerReplacement;
import holdfast.operate.supervise.Supervisor;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.util.FileOwner;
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
      "Servers that an earlier up has started are adopted; those of systemd or of a terminal are left alone. "
          + "While it runs, up, down and restart ask it, and a server keeps the build and options that they chose.",
      "With --replace-after, a voter that has lost its data directory or log is replaced by a new server "
          + "with an unused number. The config file is updated, so it must be writable, and N then selects the "
          + "successor. This cannot be combined with local.server or survivor.takeover.",
      "Exit status: 0 all were shut down, 1 a server could not be restarted, 3 a server has another supervisor.",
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
    List<Member> members = LocalAddresses.selected(config, current);
    Optional<String> owner = FileOwner.ownerForRoot(config.dataDir());
    if (owner.isPresent()) {
      printError(
          "%s belongs to user %s: run supervise as %2$s (sudo -u %2$s)"
              .formatted(config.dataDir(), owner.get()));
      return ExitStatus.FAILED;
    }
    for (SupervisorSocket.Row row : LocalServers.supervised(config)) {
      if (members.stream().anyMatch(member -> member.id().equals(row.id()))) {
        printError(
            "server %s already has a supervisor; `up %1$s` asks it to start the server"
                .formatted(row.id()));
        return ExitStatus.IN_USE;
      }
    }
    // A supervisor that has only just started has no socket yet.
    List<ServerId> local = members.stream().filter(config::isLocal).map(Member::id).toList();
    Optional<OperatorLock> lock = OperatorLock.supervise(config.dataDir(), local);
    if (lock.isEmpty()) {
      printError("one of the servers %s already has a supervisor".formatted(local));
      return ExitStatus.IN_USE;
    }
    Supervisor supervisor =
        new Supervisor(config, options.sets(), members, ids.isEmpty(), replaceAfter);
    try (OperatorLock _ = lock.get();
        ShutdownOnSignal _ = new ShutdownOnSignal(_ -> stop(supervisor))) {
      return supervisor.run() ? 0 : ExitStatus.FAILED;
    } finally {
      LogQueue.flush();
    }
  }

  private static void stop(Supervisor supervisor) {
    supervisor.stop();
    LogQueue.flush();
  }
}
