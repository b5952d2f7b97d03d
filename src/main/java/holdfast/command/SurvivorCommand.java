package holdfast.command;

import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAdmin;
import holdfast.client.DirectClient;
import holdfast.config.ServerConfig;
import holdfast.operate.ClusterStatus;
import holdfast.operate.ExitStatus;
import holdfast.operate.HumanUnits;
import holdfast.operate.OperatorClient;
import holdfast.operate.status.ClusterAdvice;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.Timeline;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;

/// The `survivor` commands, which apply only to clusters with `survivor.takeover`.
@Command(
    name = "survivor",
    description = "Continue on one server, or list unmerged writes (needs survivor.takeover).",
    footer = {
      "",
      "Exit status: 0 success, 1 cancelled or no response, 4 rejected.",
      "Examples: survivor continue 3        survivor unreplayable 1"
    },
    scope = ScopeType.INHERIT,
    mixinStandardHelpOptions = true)
final class SurvivorCommand extends ConfiguredCommand {

  /// How long to wait for the response. It exceeds the server's own timeout, so that the server's
  /// error message arrives first.
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(15);

  @Override
  public Integer call() {
    throw missingSubcommand();
  }

  @Command(
      name = "continue",
      description = {
        "Let server N continue alone when there is no majority.",
        "Use this when, for example, two of three servers failed at once. Writes that only the other servers "
            + "have are invisible until those servers return. They are then replayed, after the writes made "
            + "in the meantime."
      })
  int continueAlone(
      @Parameters(paramLabel = "N") ServerId survivor,
      @Option(names = "--yes", description = "Do not ask for confirmation.") boolean yes)
      throws Exception {
    ServerConfig config = options.load();
    Member member = ClusterStatus.member(config, survivor);
    ClusterStatus status = ClusterStatus.queryCluster(config).requireOwn();
    ClusterAdvice.beforeContinuing(status, member).forEach(this::printLine);
    if (!yes) {
      printPossibleLosses(config, status, survivor);
      if (!isConfirmed("let server " + survivor + " continue alone")) {
        return ExitStatus.FAILED;
      }
    }
    try (DirectClient link = OperatorClient.connect(config, member, status.choice())) {
      OkPayload.PrimaryMoved moved =
          link.ask(
              new ServerAdmin.Survive(RequestHeader.PLAIN),
              OkPayload.PrimaryMoved.class,
              RESPONSE_TIMEOUT);
      printLine(
          "server %s continues alone in term %s. Restart the other servers with their existing data: until then, new writes are on one disk only"
              .formatted(moved.primary(), Timeline.termText(moved.term())));
      return 0;
    }
  }

  private void printPossibleLosses(ServerConfig config, ClusterStatus status, ServerId survivor) {
    String silent =
        status.members(config).stream()
            .filter(member -> status.of(member).isEmpty())
            .map(member -> "server " + member.id())
            .collect(Collectors.joining(", "));
    printLine("no answer from: " + (silent.isEmpty() ? "none; all servers are reachable" : silent));
    printLine(
        "If you can start an unreachable server, do that instead: a majority of the servers continues without any loss.");
    printLine(
        "Writes acknowledged without server %s are not visible until the others are back. If their disks are lost, these writes are lost."
            .formatted(survivor));
  }

  @Command(
      description = {
        "List writes that server N could not replay after a split of the cluster.",
        "For example, two users registered the same name on both sides. `status` shows which server "
            + "has such writes. They are kept on its disk until --forget."
      })
  int unreplayable(
      @Parameters(paramLabel = "N") ServerId server,
      @Option(names = "--json", description = "Print the logged commands as JSON lines.")
          boolean json,
      @Option(
              names = "--forget",
              description = "Delete the listed writes. Inform the affected users first.")
          boolean forget,
      @Option(names = "--yes", description = "Do not ask for confirmation.") boolean yes)
      throws Exception {
    ServerConfig config = options.load();
    ClusterStatus status =
        forget ? ClusterStatus.queryCluster(config).requireOwn() : queryToRead(config);
    try (DirectClient link =
        OperatorClient.connect(config, ClusterStatus.member(config, server), status.choice())) {
      long last = list(link, server, json);
      if (!forget || last == 0) {
        return 0;
      }
      if (!yes && !isConfirmed("delete the listed writes permanently")) {
        return ExitStatus.FAILED;
      }
      OkPayload.Unreplayables left = ask(link, last, Optional.of(last));
      printLine("server %s: deleted; %d writes remain".formatted(server, left.count()));
      return 0;
    }
  }

  /// Prints all unreplayable writes. Returns the position of the last one, or 0 if there are none.
  private long list(DirectClient link, ServerId server, boolean json) throws IOException {
    PrintWriter out = spec.commandLine().getOut();
    long last = 0;
    OkPayload.Unreplayables page;
    do {
      page = ask(link, last, Optional.empty());
      for (OkPayload.UnreplayableCommand one : page.commands()) {
        out.println(
            json
                ? one.command()
                : "%s  %s%n    %s"
                    .formatted(HumanUnits.utc(one.time()), one.reason(), one.command()));
        last = one.position();
      }
    } while (page.more());
    if (!json) {
      out.println(
          "server %s: %d writes could not be replayed, and %d are still waiting to be replayed"
              .formatted(server, page.count(), page.waiting()));
    }
    out.flush();
    return last;
  }

  private static OkPayload.Unreplayables ask(DirectClient link, long after, Optional<Long> forget)
      throws IOException {
    return link.ask(
        new ServerAdmin.Unreplayable(RequestHeader.PLAIN, Optional.of(after), forget),
        OkPayload.Unreplayables.class,
        RESPONSE_TIMEOUT);
  }
}
