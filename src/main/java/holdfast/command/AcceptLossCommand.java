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
import holdfast.replication.log.ServerId;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/// The `check accept-loss` command. A server whose last log record was corrupt, or that was rolled
/// back, may have lost entries, so its part in elections is restricted. This command accepts the
/// loss and lifts the restriction.
@Command(
    name = "accept-loss",
    description = "Let server N vote again after its log was corrupted or rolled back.",
    footer = {
      "",
      "Such a server may have lost writes that it acknowledged, so it cannot become primary, or vote for a log that may lack them, until it has "
          + "caught up with a primary elected by the others. Use this command only if `status` "
          + "suggests it and the other servers cannot elect a primary, because their disks are lost "
          + "or there are no other servers.",
      "Exit status: 0 success, 1 cancelled or no response, 4 rejected.",
      "Example: check accept-loss 2"
    },
    mixinStandardHelpOptions = true)
final class AcceptLossCommand implements Callable<Integer> {
  /// How long to wait for the response. It exceeds the server's own timeout, so that the server's
  /// error message arrives first.
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(15);

  @ParentCommand private CheckCommand check;

  @Parameters(paramLabel = "N", description = "The server that has lost writes.")
  private ServerId server;

  @Option(names = "--yes", description = "Do not ask for confirmation.")
  private boolean yes;

  @Override
  public Integer call() throws Exception {
    ServerConfig config = check.options.load();
    Member member = ClusterStatus.member(config, server);
    ClusterStatus status = ClusterStatus.queryCluster(config).requireOwn();
    if (!yes) {
      printRisk(config, status);
      if (!check.isConfirmed("continue without the lost writes of server " + server)) {
        return ExitStatus.FAILED;
      }
    }
    try (DirectClient link = OperatorClient.connect(config, member, status.choice())) {
      link.ask(
          new ServerAdmin.AcceptLoss(RequestHeader.PLAIN), OkPayload.Empty.class, RESPONSE_TIMEOUT);
      check.printLine(
          "server %s can vote again; if its log was corrupt, check its disk".formatted(server));
      return 0;
    }
  }

  private void printRisk(ServerConfig config, ClusterStatus status) {
    check.printLine(
        "The writes that this server has lost are gone unless another running server has them.");
    for (Member member : status.members(config)) {
      if (status.of(member).isEmpty()) {
        check.printLine(
            "Server %s does not answer. If you can, cancel this command and start that server, because it may have the lost writes. If it has them and returns only after this command, you will have to replace it."
                .formatted(member.id()));
      }
    }
  }
}
