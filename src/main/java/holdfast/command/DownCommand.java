package holdfast.command;

import holdfast.config.ServerConfig;
import holdfast.operate.BackgroundProcess;
import holdfast.operate.ExitStatus;
import holdfast.operate.LocalServers;
import holdfast.operate.OperatorLock;
import holdfast.operate.PidFile;
import holdfast.operate.Systemd;
import holdfast.operate.supervise.Supervisor;
import holdfast.replication.log.ServerId;
import holdfast.storage.sqlite.LockHolder;
import holdfast.util.FileOwner;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// The `down` command: stops the servers that `up` or `supervise` started. It finds them in the
/// data directory, because their lines in the config file may have changed since.
@Command(
    name = "down",
    description = "Stop the servers that `up` or `supervise` started.",
    footer = {
      "",
      "Each server receives SIGTERM, hands over the primary role and completes pending requests. A "
          + "server that is still running after 20 s is killed, with a warning. Data is kept.",
      "Exit status: 0 all stopped; 1 a server had to be killed, or was not started by up.",
      "Examples: down        down 2"
    },
    mixinStandardHelpOptions = true)
final class DownCommand extends ConfiguredCommand {
  @Parameters(
      paramLabel = "N",
      arity = "0..*",
      description = "Only these servers (default: all that are running).")
  private List<ServerId> ids = new ArrayList<>();

  /// Exit status so far.
  private int exitStatus;

  @Override
  public Integer call() throws Exception {
    ServerConfig config = ServerConfig.loadDataDir(options.file(), System.getenv(), options.sets());
    for (ServerId id : ids) {
      if (!Files.exists(config.directory(id))) {
        options.load().server(id); // rejects a mistyped number
      }
    }
    boolean isLost = !Files.exists(config.dataDir());
    try (OperatorLock _ = OperatorLock.take(config.dataDir())) {
      if (isLost) {
        // A supervisor listens again once the directory is back.
        Thread.sleep(Supervisor.POLL_INTERVAL.multipliedBy(2));
      }
      List<String> stopped = new ArrayList<>();
      boolean isGraceful = LocalServers.stopSupervised(config, ids, stopped::add);
      stopped.forEach(this::printLine);
      Map<ServerId, ProcessHandle> running = running(config);
      if (running.isEmpty() && stopped.isEmpty()) {
        printLine("no server started by up is running");
      }
      isGraceful &= BackgroundProcess.stop(config, running, this::printLine);
      return isGraceful ? exitStatus : ExitStatus.FAILED;
    }
  }

  /// Returns the processes to stop, and reports the servers that this command cannot stop.
  private Map<ServerId, ProcessHandle> running(ServerConfig config) {
    Map<ServerId, ProcessHandle> running = new TreeMap<>();
    for (ServerId id : IntStream.rangeClosed(1, ServerId.MAX).mapToObj(ServerId::new).toList()) {
      try {
        if ((ids.isEmpty() || ids.contains(id)) && Files.exists(config.directory(id))) {
          running(config, id).ifPresent(process -> running.put(id, process));
        }
      } catch (IOException e) {
        printError("server " + id + " was not stopped: " + FileOwner.describe(e));
        exitStatus = ExitStatus.FAILED;
      }
    }
    return running;
  }

  private Optional<ProcessHandle> running(ServerConfig config, ServerId id) throws IOException {
    PidFile file = PidFile.of(config, id);
    Optional<ProcessHandle> process = file.running();
    Optional<LockHolder> other = file.startedElsewhere();
    if (other.isPresent()) {
      printLine(
          "server %s is still running: %s was not started by up; %s"
              .formatted(id, other.get(), Systemd.instructions("stop", other.get())));
      exitStatus = ExitStatus.FAILED;
    } else if (process.isEmpty() && file.exists()) {
      printLine("server " + id + " had already stopped");
      file.delete();
    }
    return process;
  }
}
