package holdfast.command;

import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAdmin;
import holdfast.client.DirectClient;
import holdfast.config.ServerConfig;
import holdfast.operate.ClusterStatus;
import holdfast.operate.ExitStatus;
import holdfast.operate.OperatorClient;
import holdfast.server.acme.AcmeOrders;
import java.util.Optional;
import picocli.CommandLine.Command;

/// The `certificate` command: asks the primary to order the public certificate now.
@Command(
    name = "certificate",
    description = "Order the web client's TLS certificate from Let's Encrypt now.",
    footer = {
      "",
      "The cluster orders and renews the certificate automatically, but waits up to a day after a "
          + "failure. Run this command once you have fixed the cause. Let's Encrypt allows five "
          + "failures per name per hour, and five identical certificates per week.",
      "Exit status: 0 issued, 4 rejected or failed, 1 result unknown or no primary."
    },
    mixinStandardHelpOptions = true)
final class CertificateCommand extends ConfiguredCommand {
  @Override
  public Integer call() throws Exception {
    ServerConfig config = options.load();
    ClusterStatus status = ClusterStatus.queryCluster(config).requireOwn();
    Optional<ClusterStatus.Response> primary = status.primary();
    if (primary.isEmpty()) {
      printLine("not done: there is no primary; see `status`");
      return ExitStatus.FAILED;
    }
    printLine(
        "waiting for server %s to order the certificate".formatted(primary.get().member().id()));
    try (DirectClient link =
        OperatorClient.connect(config, primary.get().member(), status.choice())) {
      link.ask(
          new ServerAdmin.OrderCertificate(RequestHeader.PLAIN),
          OkPayload.Empty.class,
          AcmeOrders.ORDER_TIMEOUT.multipliedBy(2));
    }
    printLine("the certificate was issued; all servers will use it within a few seconds");
    return 0;
  }
}
