package holdfast.command;

import holdfast.api.ConditionCode;
import holdfast.config.ServerConfig;
import holdfast.operate.ClusterStatus;
import holdfast.operate.ExitStatus;
import holdfast.operate.Systemd;
import holdfast.operate.UnreachableServers;
import holdfast.operate.status.ClusterAdvice;
import holdfast.operate.status.StatusChangeLog;
import holdfast.operate.status.StatusTable;
import holdfast.replication.log.Member;
import holdfast.util.StandardOutput;
import holdfast.wire.peer.PeerIdentity;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/// The `status` command: prints the cluster's status. Exits with 0 if there is a primary that
/// commits writes, and with 1 otherwise.
@Command(
    name = "status",
    description =
        "Show the servers, the primary, and how many more failures the cluster tolerates.",
    footer = {
      "",
      "Exit status: 0 if this machine's cluster has a primary that commits writes, and has lost none; otherwise 1. With --watch, the last update counts.",
      "Columns: up is the uptime; applied is the index of the last applied log entry; lag is the "
          + "time since the server was last up to date; clients is the number of connections; free is the "
          + "space left on its disk. --json shows more.",
      "Examples: status        status --watch        status --json"
    },
    mixinStandardHelpOptions = true)
final class StatusCommand extends ConfiguredCommand {
  private static final Duration KEY_TIMEOUT = Duration.ofSeconds(3);

  @Option(
      names = "--json",
      description =
          "Print the STATUS payload of the primary, or of another server if there is none.")
  private boolean json;

  @Option(
      names = "--watch",
      description = {"Update every second until q or Ctrl-C, and show recent changes."})
  private boolean watch;

  @Override
  public Integer call() throws Exception {
    ServerConfig config = options.load();
    warnOfSecret(config);
    if (watch) {
      return watch(config);
    }
    ClusterStatus status = json ? queryToRead(config) : ClusterStatus.queryCluster(config);
    PrintWriter out = spec.commandLine().getOut();
    out.print(text(config, status));
    if (!json) {
      key(config, status)
          .ifPresent(key ->
              out.println(
                  StatusTable.wrap("connections are encrypted; the cluster's key is " + key)));
    }
    out.flush();
    return exitStatus(status);
  }

  /// Returns the fingerprint of the cluster's key. If several clusters answered, `status` may have
  /// that of any of them.
  private static Optional<String> key(ServerConfig config, ClusterStatus status)
      throws InterruptedException {
    List<Member> own = status.responses().stream().map(ClusterStatus.Response::member).toList();
    return status.choice().others().isEmpty()
        ? status.key()
        : ClusterStatus.query(config, own, KEY_TIMEOUT).key();
  }

  private int watch(ServerConfig config) throws IOException, InterruptedException {
    StandardOutput.exitOnFailure();
    try (RefreshingOutput screen = RefreshingOutput.open(spec.commandLine().getOut(), json)) {
      StatusChangeLog changes = new StatusChangeLog();
      while (true) {
        ClusterStatus status = ClusterStatus.queryCluster(config);
        String below = json ? "" : changes.update(status, Instant.now());
        if (!screen.show(text(config, status) + below)) {
          return exitStatus(status);
        }
      }
    }
  }

  private String text(ServerConfig config, ClusterStatus status) {
    if (!json) {
      return text(spec, config, status);
    }
    return status
            .view()
            .map(ClusterStatus.Response::json)
            .orElse("{\"servers\":[],\"primary\":null,\"why\":\"no server answers\"}")
        + System.lineSeparator();
  }

  /// Returns the table, followed by the summary, warnings, and any known reasons why servers are
  /// unreachable.
  static String text(CommandSpec spec, ServerConfig config, ClusterStatus status) {
    // The file may add servers that are not members, such as one that exited after its removal.
    List<Member> servers = new ArrayList<>(status.members(config));
    servers.removeIf(one -> config.servers().stream().map(Member::id).anyMatch(one.id()::equals));
    servers.addAll(0, config.servers());
    List<UnreachableServers.Cause> causes = UnreachableServers.causes(config, servers, status);
    List<String> reports = new ArrayList<>(StatusTable.messages(config, status, causes));
    causes.forEach(cause -> reports.add(cause.sentence()));
    reports.replaceAll(report -> PrintedCommand.in(spec, report));
    List<String> sentences = new ArrayList<>(new ClusterAdvice(config, status, causes).lines());
    UnreachableServers.withOldSecret(status).ifPresent(sentences::add);
    if (status.responses().isEmpty() && causes.isEmpty()) {
      sentences.add(
          "start the servers on their machines (%s), or check the network connection to them"
              .formatted(
                  Systemd.manages(config.file()) ? "`sudo systemctl start holdfast`" : "`up`"));
    }
    return status
            .choice()
            .conflict()
            .map(why ->
                StatusTable.wrap(
                        "warning: %s.%s"
                            .formatted(
                                why,
                                status
                                    .choice()
                                    .id()
                                    .map(id -> " The table shows " + PeerIdentity.nameOf(id) + ".")
                                    .orElse("")))
                    + "\n")
            .orElse("")
        + StatusTable.of(config, status, causes, System.currentTimeMillis())
        + Stream.concat(
                reports.stream(), sentences.stream().map(one -> PrintedCommand.in(spec, one)))
            .distinct()
            .map(sentence -> StatusTable.wrap(sentence) + "\n")
            .collect(Collectors.joining());
  }

  private static int exitStatus(ClusterStatus status) {
    boolean hasLostWrites =
        status.view().filter(view -> view.status().has(ConditionCode.WRITES_LOST)).isPresent();
    return status.acceptsWrites() && status.choice().conflict().isEmpty() && !hasLostWrites
        ? 0
        : ExitStatus.FAILED;
  }
}
