package holdfast.command;

import holdfast.config.ServerConfig;
import holdfast.operate.BackgroundProcess;
import holdfast.operate.ExitStatus;
import holdfast.operate.LocalAddresses;
import holdfast.operate.LocalServers;
import holdfast.operate.OperatorLock;
import holdfast.operate.PidFile;
import holdfast.operate.status.StartupMonitor;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.storage.sqlite.LockHolder;
import holdfast.util.FileOwner;
import java.io.IOException;
import java.net.BindException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The `up` command: starts the servers on this machine in the background and waits for a primary.
@Command(
    name = "up",
    description = "Start the servers on this machine in the background.",
    footer = {
      "",
      "Returns when the servers are ready: there is a primary, and they have caught up. Each server "
          + "logs to data/server-N/server.log. Without --wait, a new cluster that only lacks other machines is not waited for.",
      "Exit status: 0 ready or such a new cluster, 1 not ready in time, or the status of a server that failed to start (3: its port "
          + "or directory is in use; 4: it was rejected).",
      "Examples: up        up 2 3        up --wait 0"
    },
    mixinStandardHelpOptions = true)
final class UpCommand extends ConfiguredCommand {
  static final int WAIT_SECONDS = 60;

  @Parameters(
      paramLabel = "N",
      arity = "0..*",
      description = "Only these servers (default: all on this machine).")
  private List<ServerId> ids = new ArrayList<>();

  @Option(
      names = "--wait",
      paramLabel = "SECONDS",
      description = "Maximum time to wait until the servers are ready (default: 60).")
  private Optional<Integer> waitSeconds = Optional.empty();

  /// Exit status so far, from servers that failed to start.
  private int exitStatus;

  @Override
  public Integer call() throws Exception {
    ServerConfig config = options.load();
    List<Member> members = LocalAddresses.localServers(config, ids);
    Map<Member, Optional<BackgroundProcess.Started>> servers;
    try (OperatorLock _ = OperatorLock.take(config.dataDir())) {
      LoopbackData.check(config, members.getFirst().id()).ifPresent(this::printLine);
      servers = start(config, members);
    }
    if (waitSeconds.equals(Optional.of(0)) || servers.isEmpty()) {
      return exitStatus;
    }
    StartupMonitor watch =
        new StartupMonitor(
            config,
            this::printLine,
            status -> StatusCommand.text(spec, config, status),
            exitStatus);
    servers.forEach(watch::add);
    return watch.await(Duration.ofSeconds(waitSeconds.orElse(WAIT_SECONDS)), waitSeconds.isEmpty());
  }

  /// Starts the servers that are not running. Returns a map from each running server to its new
  /// process, or to empty if the server was already running.
  private Map<Member, Optional<BackgroundProcess.Started>> start(
      ServerConfig config, List<Member> members) throws InterruptedException {
    Map<Member, Optional<BackgroundProcess.Started>> servers = new LinkedHashMap<>();
    for (Member member : members) {
      try {
        if (isRunning(config, member)) {
          servers.put(member, Optional.empty());
        } else {
          start(config, member).ifPresent(started -> servers.put(member, Optional.of(started)));
        }
      } catch (IOException e) {
        printError("server " + member.id() + " failed to start: " + FileOwner.describe(e));
        exitStatus = ExitStatus.FAILED;
      }
    }
    return servers;
  }

  private boolean isRunning(ServerConfig config, Member member) throws IOException {
    PidFile file = PidFile.of(config, member.id());
    Optional<ProcessHandle> running = file.running();
    if (running.isPresent()) {
      printLine("server " + member.id() + " is already running (pid " + running.get().pid() + ")");
      return true;
    }
    Optional<LockHolder> other = file.startedElsewhere();
    if (other.isPresent()) {
      printLine(
          "server %s is already running: %s was not started by up"
              .formatted(member.id(), other.get()));
    }
    return other.isPresent();
  }

  /// Starts a server. Returns empty if its ports are in use.
  private Optional<BackgroundProcess.Started> start(ServerConfig config, Member member)
      throws IOException, InterruptedException {
    try {
      BackgroundProcess.checkPorts(config.listening(member));
    } catch (BindException e) {
      printLine("server %s was not started: %s".formatted(member.id(), e.getMessage()));
      exitStatus = Math.max(exitStatus, ExitStatus.IN_USE);
      return Optional.empty();
    }
    BackgroundProcess.Started server =
        LocalServers.start(config, member, options.sets(), this::printLine);
    printLine(
        String.format(
            "server %s started: pid %d, clients on %s port %d, log %s",
            member.id(), server.pid(), member.host(), member.clientPort(), server.log()));
    return Optional.of(server);
  }
}
