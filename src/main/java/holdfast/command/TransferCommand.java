package holdfast.command;

import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAdmin;
import holdfast.client.DirectClient;
import holdfast.config.ServerConfig;
import holdfast.operate.ClusterStatus;
import holdfast.operate.OperatorClient;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.Timeline;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// The `transfer` command: makes another server primary.
@Command(
    name = "transfer",
    description = "Make server N primary. No write fails; a few may be slower.",
    footer = {"", "Exit status: 0 success, 1 failed.", "Example: transfer 2"},
    mixinStandardHelpOptions = true)
final class TransferCommand extends ConfiguredCommand {
  private static final Duration STATUS_MAX = Duration.ofSeconds(1);
  private static final Duration TRANSFER_MAX = Duration.ofSeconds(20);

  @Parameters(
      paramLabel = "N",
      converter = ServerIdConverter.class,
      description = "The server's number.")
  private ServerId target = new ServerId(1);

  @Override
  public Integer call() throws Exception {
    ServerConfig config = options.load();
    PrintWriter out = spec.commandLine().getOut();
    ClusterStatus status = ClusterStatus.askCluster(config, STATUS_MAX);
    Optional<Member> primary = status.primary().map(ClusterStatus.Answer::member);
    if (primary.isEmpty()) {
      out.println("not done: there is no primary; see " + PrintedCommand.of(spec, "status"));
      return ExitStatus.FAILED;
    }
    if (primary.get().id().equals(target)) {
      out.println("server " + target + " is already primary");
      return 0;
    }
    try (DirectClient link = OperatorClient.connect(config, primary.get())) {
      OkPayload.PrimaryMoved moved =
          link.ask(
              new ServerAdmin.TransferPrimary(RequestHeader.PLAIN, target),
              OkPayload.PrimaryMoved.class,
              TRANSFER_MAX);
      out.println(
          "server %s is now primary in term %s; before, it was server %s"
              .formatted(moved.primary(), Timeline.termText(moved.term()), primary.get().id()));
      return 0;
    }
  }
}
