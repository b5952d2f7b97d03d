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

/// The `restart` command: restarts the servers of this machine one after the other, the primary
/// last, and each only when the cluster can do without it.
@Command(
    name = "restart",
    description = "Restart or upgrade the servers of this machine, one after the other.",
    footer = {
      "",
      "Nobody notices: backups come first, the primary hands over, and each server has all data "
          + "again before the next one stops. They start with the program that is installed now. Only "
          + "servers that up has started; systemctl restart holdfast does the same for the service.",
      "Exit status: 0 all are restarted, 1 the cluster cannot do without the next one, or one "
          + "does not serve again: the others were left alone.",
      "Examples: restart        restart 2"
    },
    mixinStandardHelpOptions = true)
final class RestartCommand extends ConfiguredCommand {

  /// Time for the others to get in sync before a server stops, and for each to serve again.
  private static final Duration SYNC_MAX = Duration.ofMinutes(2);

  /// A longer wait is explained.
  private static final Duration SILENT_MAX = Duration.ofSeconds(5);

  @Parameters(
      paramLabel = "N",
      arity = "0..*",
      description = "Only these servers (default: all that up has started).")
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
          say("not restarted: the cluster cannot do without another server now; see `status`");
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
            "server %s is left alone: %s was not started by up; %s"
                .formatted(member.id(), other.get(), Systemd.way("restart", other.get())));
      }
    }
    return running;
  }

  /// Waits until one of `left` may stop, and says what for if that takes a while.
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
            say("the next restart waits, %d s at most: %s".formatted(SYNC_MAX.toSeconds(), reason));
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
