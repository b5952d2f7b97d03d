package holdfast.command;

import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.operate.BackgroundProcess;
import holdfast.operate.ClusterStatus;
import holdfast.operate.LocalAddresses;
import holdfast.operate.OperatorLock;
import holdfast.operate.PidFile;
import holdfast.operate.Poll;
import holdfast.operate.RestartOrder;
import holdfast.operate.SilentServers;
import holdfast.operate.Systemd;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.storage.sqlite.LockHolder;
import holdfast.util.ProcessEnd;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// The `restart` command: a rolling restart of the servers on this machine. The primary goes last,
/// and each server is stopped only when the cluster can tolerate its absence.
@Command(
    name = "restart",
    description = "Restart or upgrade the servers on this machine, one at a time.",
    footer = {
      "",
      "Users are not interrupted: backups restart first, the primary hands over, and each server catches "
          + "up before the next one stops. Servers start with the currently installed version. This applies only "
          + "to servers started by up; for the systemd service, use systemctl restart holdfast.",
      "Exit status: 0 all restarted; 1 the cluster cannot tolerate stopping the next server, or a "
          + "server did not come back. The remaining servers are then left running.",
      "Examples: restart        restart 2"
    },
    mixinStandardHelpOptions = true)
final class RestartCommand extends ConfiguredCommand {

  /// Timeout for the other servers to catch up before one is stopped, and for each restarted server
  /// to become ready.
  private static final Duration SYNC_MAX = Duration.ofMinutes(2);

  /// The reason for waiting is printed after this delay.
  private static final Duration SILENT_MAX = Duration.ofSeconds(5);

  @Parameters(
      paramLabel = "N",
      arity = "0..*",
      description = "Only these servers (default: all that were started by up).")
  private List<ServerId> ids = new ArrayList<>();

  @Override
  public Integer call() throws Exception {
    ServerConfig config = options.load();
    try (OperatorLock _ = OperatorLock.take(config.dataDir())) {
      List<Member> left = running(config);
      if (left.isEmpty()) {
        say("no server started by up is running: `up` starts them");
        return ExitStatus.FAILED;
      }
      while (!left.isEmpty()) {
        ClusterStatus before = ClusterStatus.askCluster(config);
        Set<ServerId> lockedOut = RestartOrder.lockedOut(before);
        left.forEach(member -> lockedOut.remove(member.id()));
        if (!lockedOut.isEmpty() || (before.answers().isEmpty() && !before.strangers().isEmpty())) {
          SilentServers.causes(config, left, before).forEach(cause -> say(cause.sentence()));
          return ExitStatus.FAILED;
        }
        Optional<Member> next = next(config, left);
        if (next.isEmpty()) {
          say(
              "not restarted: the cluster cannot tolerate stopping another server now; see `status`");
          return ExitStatus.FAILED;
        }
        left.remove(next.get());
        int status = restart(config, next.get());
        if (status != 0) {
          return status;
        }
      }
      return 0;
    }
  }

  private List<Member> running(ServerConfig config) throws ConfigException, IOException {
    List<Member> running = new ArrayList<>();
    for (Member member : LocalAddresses.wanted(config, ids)) {
      PidFile file = PidFile.of(config, member.id());
      Optional<LockHolder> other = file.startedElsewhere();
      if (file.running().isPresent()) {
        running.add(member);
      } else if (other.isPresent()) {
        say(
            "server %s is skipped: %s was not started by up; %s"
                .formatted(member.id(), other.get(), Systemd.way("restart", other.get())));
      }
    }
    return running;
  }

  /// Waits until one of `remaining` can be stopped safely, and prints the reason if that takes a
  /// while.
  private Optional<Member> next(ServerConfig config, List<Member> left)
      throws InterruptedException {
    long silentUntil = System.nanoTime() + SILENT_MAX.toNanos();
    AtomicReference<String> said = new AtomicReference<>("");
    return Poll.until(
        SYNC_MAX,
        () -> {
          ClusterStatus status = ClusterStatus.askCluster(config);
          Optional<Member> next = RestartOrder.next(left, config.servers(), status);
          String reason = RestartOrder.reason(status);
          if (next.isEmpty()
              && System.nanoTime() - silentUntil >= 0
              && !said.getAndSet(reason).equals(reason)) {
            say(
                "waiting up to %d s before the next restart: %s"
                    .formatted(SYNC_MAX.toSeconds(), reason));
          }
          return next;
        });
  }

  private int restart(ServerConfig config, Member member) throws Exception {
    Optional<ProcessHandle> process = PidFile.of(config, member.id()).running();
    StartWatch watch =
        new StartWatch(config, this::say, status -> StatusCommand.text(spec, config, status), 0);
    String interrupted =
        "interrupted while server %s was stopped. Start it: %s"
            .formatted(member.id(), PrintedCommand.of(spec, "up " + member.id()));
    try (var _ = ProcessEnd.onShutdown("interruption", () -> say(interrupted))) {
      if (process.isPresent()) {
        BackgroundProcess.stop(config, Map.of(member.id(), process.get()), this::say);
      }
      watch.add(member, Optional.of(BackgroundProcess.start(config, member.id(), options.sets())));
    }
    return watch.await(SYNC_MAX);
  }
}
