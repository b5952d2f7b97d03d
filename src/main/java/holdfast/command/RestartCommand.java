package holdfast.command;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.client.DirectClient;
import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.operate.ClusterStatus;
import holdfast.operate.ExitStatus;
import holdfast.operate.LocalAddresses;
import holdfast.operate.LocalServers;
import holdfast.operate.OperatorClient;
import holdfast.operate.OperatorLock;
import holdfast.operate.PidFile;
import holdfast.operate.Poll;
import holdfast.operate.RestartOrder;
import holdfast.operate.Systemd;
import holdfast.operate.UnreachableServers;
import holdfast.operate.status.StartupMonitor;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.storage.sqlite.LockHolder;
import holdfast.util.ProcessEnd;
import holdfast.wire.peer.PeerIdentity;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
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
          + "to servers started by up or supervise; for the systemd service, use systemctl restart holdfast.",
      "Exit status: 0 all restarted; 1 no server runs, this user may not start them, the cluster cannot tolerate "
          + "stopping the next one, or a server did not come back; 2 a setting is invalid; 3 a port or directory "
          + "is in use; 4 the cluster rejected a server, or another cluster answers. The remaining servers are "
          + "then left running.",
      "Examples: restart        restart 2"
    },
    mixinStandardHelpOptions = true)
final class RestartCommand extends ConfiguredCommand {

  /// How long to wait for the other servers to catch up before a server is stopped. The same
  /// timeout applies to waiting for the restarted server to become ready, once it has prepared its
  /// data.
  private static final Duration SYNC_TIMEOUT = Duration.ofMinutes(2);

  /// How long the command waits before it prints what it is waiting for.
  private static final Duration REASON_DELAY = Duration.ofSeconds(5);

  private static final Duration HELLO_TIMEOUT = Duration.ofSeconds(5);

  @Parameters(
      paramLabel = "N",
      arity = "0..*",
      description = "Only these servers (default: all that were started by up or supervise).")
  private List<ServerId> ids = new ArrayList<>();

  @Override
  public Integer call() throws Exception {
    ServerConfig config = options.load();
    warnOfSecret(config);
    try (OperatorLock _ = OperatorLock.take(config.dataDir())) {
      List<Member> remaining = running(config);
      if (remaining.isEmpty()) {
        printLine("no server started by up is running: `up` starts them");
        return ExitStatus.FAILED;
      }
      LocalServers.checkRestart(config, remaining);
      if (isEarlierUpgradeIncomplete(config)) {
        printLine(
            "not restarted: the cluster has not completed its upgrade to 1.5, and upgraded servers would accept no writes. Start or remove the members that are down, and retry; or "
                + PeerIdentity.FULL_UPGRADE);
        return ExitStatus.FAILED;
      }
      List<ServerId> supervised = LocalServers.active(config);
      for (Member member : LocalAddresses.selected(config, ids)) {
        if (supervised.contains(member.id()) && !remaining.contains(member)) {
          // It would return from its crash with the previous build.
          var _ = LocalServers.start(config, member, options.sets(), this::printLine);
          printLine("server %s was down, and has been started".formatted(member.id()));
        }
      }
      while (!remaining.isEmpty()) {
        ClusterStatus before = ClusterStatus.queryCluster(config).requireOwn();
        Set<ServerId> lockedOut = RestartOrder.lockedOut(before);
        remaining.forEach(member -> lockedOut.remove(member.id()));
        if (!lockedOut.isEmpty()
            || (before.responses().isEmpty() && !before.mismatched().isEmpty())) {
          UnreachableServers.causes(config, remaining, before)
              .forEach(cause -> printLine(cause.sentence()));
          return ExitStatus.FAILED;
        }
        Optional<Member> next = next(config, remaining);
        if (next.isEmpty()) {
          printLine(
              "not restarted: the cluster cannot tolerate stopping another server now; see `status`");
          return ExitStatus.FAILED;
        }
        ServerId id = next.get().id();
        if (supervised.contains(id) && !LocalServers.active(config).contains(id)) {
          printLine("not restarted: the supervisor no longer runs server " + id);
          return ExitStatus.FAILED;
        }
        remaining.remove(next.get());
        int status = restart(config, next.get(), supervised.contains(id));
        if (status != 0) {
          return status;
        }
      }
      return 0;
    }
  }

  /// Returns whether all servers that respond say that their log has the rules of a release before
  /// 1.5. Servers of later releases never say so.
  private static boolean isEarlierUpgradeIncomplete(ServerConfig config)
      throws ConfigException, InterruptedException {
    var hello = new ClientRequest.Hello(RequestHeader.PLAIN, Optional.empty(), Optional.empty());
    Set<Boolean> keepsRooms = new HashSet<>();
    for (ClusterStatus.Response one : ClusterStatus.queryCluster(config).requireOwn().responses()) {
      if (one.cluster().isPresent()) {
        try (DirectClient client = OperatorClient.connect(config, one.member())) {
          keepsRooms.add(client.ask(hello, OkPayload.Hello.class, HELLO_TIMEOUT).keepsRooms());
        } catch (IOException _) {
          // The restart itself reports servers that do not respond.
        }
      }
    }
    return keepsRooms.equals(Set.of(false));
  }

  private List<Member> running(ServerConfig config) throws ConfigException, IOException {
    List<Member> running = new ArrayList<>();
    for (Member member : LocalAddresses.selected(config, ids)) {
      PidFile file = PidFile.of(config, member.id());
      Optional<LockHolder> other = file.startedElsewhere();
      if (file.running().isPresent()) {
        running.add(member);
      } else if (other.isPresent()) {
        printLine(
            "server %s is skipped: %s was not started by up; %s"
                .formatted(member.id(), other.get(), Systemd.instructions("restart", other.get())));
      }
    }
    return running;
  }

  /// Waits until one of `remaining` can be stopped safely, and prints the reason if that takes a
  /// while.
  private Optional<Member> next(ServerConfig config, List<Member> remaining)
      throws InterruptedException {
    long reportAfter = System.nanoTime() + REASON_DELAY.toNanos();
    AtomicReference<String> lastReason = new AtomicReference<>("");
    return Poll.until(
        SYNC_TIMEOUT,
        () -> {
          ClusterStatus status = ClusterStatus.queryCluster(config).requireOwn();
          Optional<Member> next = RestartOrder.next(remaining, status.members(config), status);
          String reason = RestartOrder.reason(status);
          if (next.isEmpty()
              && System.nanoTime() - reportAfter >= 0
              && !lastReason.getAndSet(reason).equals(reason)) {
            printLine(
                "waiting up to %d s before the next restart: %s"
                    .formatted(SYNC_TIMEOUT.toSeconds(), reason));
          }
          return next;
        });
  }

  private int restart(ServerConfig config, Member member, boolean isSupervised) throws Exception {
    StartupMonitor watch =
        new StartupMonitor(
            config, this::printLine, status -> StatusCommand.text(spec, config, status), 0);
    String interrupted =
        isSupervised
            ? "interrupted; the supervisor completes the restart of server " + member.id()
            : "interrupted while server %s was stopped. Start it: %s"
                .formatted(member.id(), PrintedCommand.of(spec, "up " + member.id()));
    try (var _ = ProcessEnd.onShutdown("interruption", () -> printLine(interrupted))) {
      watch.add(
          member, Optional.of(LocalServers.start(config, member, options.sets(), this::printLine)));
    }
    return watch.awaitPrepared(SYNC_TIMEOUT);
  }
}
