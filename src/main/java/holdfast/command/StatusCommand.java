package holdfast.command;

import holdfast.config.ServerConfig;
import holdfast.operate.ClusterStatus;
import holdfast.operate.Systemd;
import holdfast.operate.UnreachableServers;
import holdfast.replication.log.Member;
import holdfast.replication.log.Timeline;
import holdfast.util.StandardOutput;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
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
      "Exit status: 0 if there is a primary that commits writes, otherwise 1. With --watch, the last update counts.",
      "Columns: up is the uptime; applied is the index of the last applied log entry; lag is the "
          + "time since the server was last up to date; clients is the number of connections; free is the "
          + "space left on its disk. --json shows more.",
      "Examples: status        status --watch        status --json"
    },
    mixinStandardHelpOptions = true)
final class StatusCommand extends ConfiguredCommand {
  /// Matches a server's own advice to remove a member. It may date from when there was a primary,
  /// or come from an older release, so [MemberAdvice] supersedes it.
  private static final Pattern REMOVAL_ADVICE =
      Pattern.compile(
          "\\. If [a-z ]*the disk is lost, [a-z ]*`replace [^`]*`(, where M is an unused id)?|, or remove (it|them) and add (a new server|new servers)");

  /// Matches advice that was given without knowing of the primary, and could now discard data.
  private static final Pattern OUTDATED_ADVICE =
      Pattern.compile(
          "\\. If the cluster was restored from a backup, server .*? and restart it(?!\\. Otherwise)|\\. If a majority of the servers is running, replace this server .*?`restore`");

  /// Matches a server's offer to continue alone, which it makes without knowing the others' state.
  private static final Pattern SURVIVOR_ADVICE =
      Pattern.compile("; if the other servers cannot be started, `survivor continue .*? it has");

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
    if (watch) {
      return watch(config);
    }
    ClusterStatus status = ClusterStatus.queryCluster(config);
    PrintWriter out = spec.commandLine().getOut();
    out.print(text(config, status));
    if (!json) {
      status
          .key()
          .ifPresent(key ->
              out.println(
                  StatusTable.wrap("connections are encrypted; the cluster's key is " + key)));
    }
    out.flush();
    return exitStatus(status);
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
    List<String> sentences = new ArrayList<>(StatusTable.messages(config, status, causes));
    causes.forEach(cause -> sentences.add(cause.sentence()));
    sentences.replaceAll(one -> REMOVAL_ADVICE.matcher(one).replaceAll(""));
    if (status.primary().isPresent()) {
      sentences.replaceAll(one -> SURVIVOR_ADVICE.matcher(one).replaceAll(""));
      sentences.replaceAll(one -> OUTDATED_ADVICE.matcher(one).replaceAll(""));
    } else if (causes.stream().anyMatch(UnreachableServers.Cause::runs)) {
      String wait =
          "; a running server that does not answer may have more data: wait for it, or stop it, before you let another continue alone";
      sentences.replaceAll(one -> SURVIVOR_ADVICE.matcher(one).replaceAll(wait));
    }
    var primaries = status.responses().stream().filter(ClusterStatus.Response::isPrimary).toList();
    if (primaries.stream().map(one -> Timeline.of(one.status().term())).distinct().count() > 1) {
      sentences.add(
          "warning: split brain: servers %s are each primary, and accept different writes. If that lasts although they reach each other, see \"Known limitations\" in OPERATING.md"
              .formatted(primaries.stream().map(one -> one.member().id()).toList()));
    } else if (status.acceptsWrites()) {
      MemberAdvice advice = new MemberAdvice(config, status.view().orElseThrow().status());
      sentences.addAll(advice.steps(row -> !StatusTable.runs(row, status, causes)));
    }
    UnreachableServers.withOldSecret(status).ifPresent(sentences::add);
    if (status.responses().isEmpty() && causes.isEmpty()) {
      sentences.add(
          "start the servers on their machines (%s), or check the network connection to them"
              .formatted(
                  Systemd.manages(config.file()) ? "`sudo systemctl start holdfast`" : "`up`"));
    }
    return StatusTable.of(config, status, causes, System.currentTimeMillis())
        + sentences.stream()
            .distinct()
            .map(sentence -> StatusTable.wrap(PrintedCommand.in(spec, sentence)) + "\n")
            .collect(Collectors.joining());
  }

  private static int exitStatus(ClusterStatus status) {
    return status.acceptsWrites() ? 0 : ExitStatus.FAILED;
  }
}
