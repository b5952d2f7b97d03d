package holdfast.command;

import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAdmin;
import holdfast.client.DirectClient;
import holdfast.config.ServerConfig;
import holdfast.operate.ClusterStatus;
import holdfast.operate.ExitStatus;
import holdfast.operate.OperatorClient;
import holdfast.replication.log.Member;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// The `bootstrap` command: creates a new cluster without waiting for all configured servers.
@Command(
    name = "bootstrap",
    description = "Create a new, empty cluster without waiting for all configured servers.",
    footer = {
      "",
      "Servers without data bootstrap a cluster automatically once every server in the config file "
          + "has confirmed that it has no data. Until then, `status` lists the missing servers. Use this "
          + "command if they will never start, or if their quarantined data is not needed. It is "
          + "rejected if a reachable server already belongs to a cluster, or if no majority is reachable.",
      "Exit status: 0 success, 1 cancelled or failed, 4 rejected.",
      "Example: bootstrap"
    },
    mixinStandardHelpOptions = true)
final class BootstrapCommand extends ConfiguredCommand {
  /// How long to wait for the response. It exceeds the server's own timeout, so that the server's
  /// error message arrives first.
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(15);

  @Option(names = "--yes", description = "Do not ask for confirmation.")
  private boolean yes;

  @Override
  public Integer call() throws Exception {
    ServerConfig config = options.load();
    ClusterStatus status = ClusterStatus.queryCluster(config).requireOwn();
    if (status.responses().isEmpty()) {
      printLine("no server answers: start the servers first with `up`");
      return ExitStatus.FAILED;
    }
    Optional<ClusterStatus.Response> full =
        Stream.concat(status.responses().stream(), status.choice().others().stream())
            .filter(response -> !isEmpty(response))
            .findFirst();
    if (full.isPresent()) {
      printLine(
          "not done: server %s already belongs to a cluster; see `status`"
              .formatted(id(full.get())));
      return ExitStatus.REJECTED;
    }
    if (!yes) {
      printRisk(config, status);
      if (!isConfirmed("bootstrap a new, empty cluster")) {
        return ExitStatus.FAILED;
      }
    }
    try (DirectClient link =
        OperatorClient.connect(config, status.responses().getFirst().member())) {
      link.ask(
          new ServerAdmin.FoundCluster(RequestHeader.PLAIN),
          OkPayload.Empty.class,
          RESPONSE_TIMEOUT);
      printLine(
          "bootstrapped a new cluster; configured servers that start later join it automatically");
      return 0;
    }
  }

  private static boolean isEmpty(ClusterStatus.Response response) {
    return response.own().map(own -> own.lastIndex() == 0).orElse(false);
  }

  private static String id(ClusterStatus.Response response) {
    return response.member().id().toString();
  }

  private void printRisk(ServerConfig config, ClusterStatus status) {
    List<Member> silent =
        status.members(config).stream().filter(member -> status.of(member).isEmpty()).toList();
    status.responses().getFirst().status().why().ifPresent(this::printLine);
    printLine(
        silent.isEmpty()
            ? "all configured servers are reachable"
            : "no answer from "
                + silent.stream()
                    .map(member -> "server " + member.id())
                    .collect(Collectors.joining(", "))
                + ". An unreachable server that has data from an existing cluster will not be able to join the new cluster");
  }
}
