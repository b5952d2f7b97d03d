package holdfast.command;

import holdfast.api.ServerStatus;
import holdfast.config.ServerConfig;
import holdfast.node.status.ServerHealth;
import holdfast.operate.ClusterStatus;
import holdfast.operate.ExitStatus;
import holdfast.operate.LocalAddresses;
import holdfast.operate.Poll;
import holdfast.operate.RestartOrder;
import holdfast.operate.UnreachableServers;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReference;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/// The `health` command: reports whether a server can serve clients, for systemd, containers and
/// load balancers.
@Command(
    name = "health",
    description = "Check whether server N can serve clients.",
    footer = {
      "",
      "A server is healthy if it responds, knows the primary, is at most 10 s behind and does not send its clients elsewhere, and the cluster commits writes. Restart it only "
          + "if --live fails: a restart does not help a server that is starting or waiting for a majority.",
      "Exit status: 0 healthy, 1 unhealthy.",
      "Examples: health 2        health 2 --live",
      "Rolling restart, one machine at a time: systemctl restart holdfast && holdfast health --wait 2m"
    },
    mixinStandardHelpOptions = true)
final class HealthCommand extends ConfiguredCommand {
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(2);

  @Parameters(
      paramLabel = "N",
      arity = "0..1",
      description = "The server's number (default: the one on this machine).")
  private Optional<ServerId> id = Optional.empty();

  @Option(
      names = "--live",
      description = "Only check that the server responds or is still starting.")
  private boolean live;

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      description = {
        "Wait up to this long (for example 2m) until the server votes and has caught up, and a "
            + "cluster of three or more can tolerate another failure."
      })
  private Optional<Duration> waitTimeout = Optional.empty();

  /// The primary's commit index at the time when `--wait` first found a primary. The server being
  /// checked counts as caught up once it has applied this index.
  private OptionalLong committed = OptionalLong.empty();

  @Override
  public Integer call() throws Exception {
    ServerConfig config = options.load();
    warnOfSecret(config);
    Member member =
        id.isPresent() ? ClusterStatus.member(config, id.get()) : onlyLocalServer(config);
    AtomicReference<ServerHealth> last = new AtomicReference<>();
    Poll.until(
        waitTimeout.orElse(Duration.ZERO),
        () -> {
          last.set(health(config, member));
          return Optional.of(last.get()).filter(ServerHealth::healthy);
        });
    PrintWriter out = spec.commandLine().getOut();
    out.println(last.get().message());
    out.flush();
    return last.get().healthy() ? 0 : ExitStatus.FAILED;
  }

  private ServerHealth health(ServerConfig config, Member member) throws InterruptedException {
    if (live && UnreachableServers.isStarting(config, member)) {
      // Report a starting server as live. A failed liveness check would get the server restarted,
      // and it would then have to prepare its data again, which can take minutes.
      return new ServerHealth(true, "server %s is starting".formatted(member.id()));
    }
    ClusterStatus own = ClusterStatus.query(config, List.of(member), RESPONSE_TIMEOUT);
    ServerHealth health =
        ServerHealth.of(member, own.of(member).map(ClusterStatus.Response::status), live);
    if (own.responses().isEmpty()) {
      return UnreachableServers.causes(config, List.of(member), own).stream()
          .findFirst()
          .map(cause -> new ServerHealth(false, health.message() + "; " + cause.sentence()))
          .orElse(health);
    }
    if (live || !health.healthy()) {
      return health;
    }
    if (own.choice().conflict().isPresent()) {
      return new ServerHealth(false, own.choice().conflict().get());
    }
    // `/readyz` omits this check: a stall affects all servers, and they can still serve reads.
    Optional<String> stall = own.responses().getFirst().status().commitStall();
    if (stall.isPresent() || waitTimeout.isEmpty()) {
      return stall.map(why -> new ServerHealth(false, why)).orElse(health);
    }
    ClusterStatus all = ClusterStatus.queryCluster(config, RESPONSE_TIMEOUT);
    if (committed.isEmpty()) {
      committed =
          all.primary().flatMap(ClusterStatus.Response::own).stream()
              .mapToLong(ServerStatus::commitIndex)
              .findFirst();
    }
    return RestartOrder.unfinished(member, committed.orElse(0), all)
        .map(why -> new ServerHealth(false, "not healthy yet: " + why))
        .orElse(health);
  }

  private Member onlyLocalServer(ServerConfig config) {
    List<Member> here = LocalAddresses.localServers(config);
    if (here.size() != 1) {
      throw new ParameterException(
          spec.commandLine(),
          here.size() + " configured servers run on this machine: specify a server number");
    }
    return here.getFirst();
  }
}
