package holdfast.command;

import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAdmin;
import holdfast.client.DirectClient;
import holdfast.config.ServerConfig;
import holdfast.operate.ClusterStatus;
import holdfast.operate.OperatorClient;
import holdfast.replication.log.Member;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// The `found` command: founds a cluster although not all servers answer.
@Command(
    name = "found",
    description = "Found a new, empty cluster although not all servers of the file answer.",
    footer = {
      "",
      "Servers without data found a cluster by themselves as soon as all servers of the file answer "
          + "that they have none. Until then `status` names those that are missing. Use this command if "
          + "they will not come, or if data that was put aside is not needed. It is refused if a server "
          + "that answers has a cluster, or if fewer than a majority answer.",
      "Exit status: 0 success, 1 cancelled or failed, 4 refused.",
      "Example: found"
    },
    mixinStandardHelpOptions = true)
final class FoundCommand extends ConfiguredCommand {

  /// Longer than the server takes to refuse.
  private static final Duration ANSWER_MAX = Duration.ofSeconds(15);

  @Option(names = "--yes", description = "Do not ask for confirmation.")
  private boolean yes;

  @Override
  public Integer call() throws Exception {
    ServerConfig config = options.load();
    ClusterStatus status = ClusterStatus.askCluster(config);
    if (status.answers().isEmpty()) {
      say("no server answers: start the servers first (up)");
      return ExitStatus.FAILED;
    }
    Optional<ClusterStatus.Answer> full =
        status.answers().stream().filter(answer -> !isEmpty(answer)).findFirst();
    if (full.isPresent()) {
      say("not done: server %s has a cluster already; see `status`".formatted(id(full.get())));
      return ExitStatus.REFUSED;
    }
    if (!yes) {
      printRisk(config, status);
      if (!isConfirmed("found a new, empty cluster")) {
        return ExitStatus.FAILED;
      }
    }
    try (DirectClient link = OperatorClient.connect(config, status.answers().getFirst().member())) {
      link.ask(
          new ServerAdmin.FoundCluster(RequestHeader.PLAIN), OkPayload.Empty.class, ANSWER_MAX);
      say("a new cluster is founded; servers of the file that start later join it by themselves");
      return 0;
    }
  }

  private static boolean isEmpty(ClusterStatus.Answer answer) {
    return answer.own().map(own -> own.lastIndex() == 0).orElse(false);
  }

  private static String id(ClusterStatus.Answer answer) {
    return answer.member().id().toString();
  }

  private void printRisk(ServerConfig config, ClusterStatus status) {
    List<Member> silent =
        config.servers().stream().filter(member -> status.of(member).isEmpty()).toList();
    status.answers().getFirst().status().why().ifPresent(this::say);
    say(
        silent.isEmpty()
            ? "all servers of the file answer"
            : "no answer from "
                + silent.stream()
                    .map(member -> "server " + member.id())
                    .collect(Collectors.joining(", "))
                + ". If one of them has data, its cluster and the new one will refuse each other");
  }
}
