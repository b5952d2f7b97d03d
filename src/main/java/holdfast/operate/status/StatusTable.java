package holdfast.operate.status;

import holdfast.api.ConditionCode;
import holdfast.api.NoLink;
import holdfast.api.OkPayload;
import holdfast.api.ServerStats;
import holdfast.api.ServerStatus;
import holdfast.api.StatusCondition;
import holdfast.chat.model.Registration;
import holdfast.client.HostPort;
import holdfast.config.ServerConfig;
import holdfast.operate.ClusterStatus;
import holdfast.operate.HumanUnits;
import holdfast.operate.LocalAddresses;
import holdfast.operate.UnreachableServers;
import holdfast.replication.log.Member;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Formats the cluster's status: one row of at most 80 characters per server, followed by messages
/// that explain what is wrong and what to do.
public final class StatusTable {
  private static final int COLUMNS = 80;
  private static final Pattern WORD = Pattern.compile("(?:`[^`]*+`|[^ ])++");

  /// The shortest round-trip time that is shown. Shorter times are omitted because a busy machine
  /// alone can cause them, so they do not indicate that a server is far away.
  private static final long DISTANT_MS = 30;

  /// A lag below this limit is shown in milliseconds. A longer lag is shown in seconds, minutes,
  /// hours or days.
  private static final long LAG_MS_SHOWN_MAX = 10_000;

  private StatusTable() {}

  /// Formats the table, using the most reliable STATUS response. If no server responded, the table
  /// lists the members that this machine knows.
  ///
  /// @param causes why servers are unreachable
  /// @param nowMs current time, in milliseconds since the epoch
  public static String of(
      ServerConfig config,
      ClusterStatus status,
      List<UnreachableServers.Cause> causes,
      long nowMs) {
    StringBuilder text = new StringBuilder();
    text.append(row("id", "address", "role", "up", "applied", "lag", "clients", "free"));
    Optional<ClusterStatus.Response> view = status.view();
    if (view.isEmpty()) {
      for (Member member : status.members(config)) {
        String state =
            status.busy().contains(member.id())
                ? "BUSY"
                : status.mismatched().contains(member.id()) ? "NO LINK" : "DOWN";
        text.append(downRow(member.id().toString(), member.host(), member.clientPort(), state));
      }
      return text.toString();
    }
    for (ServerStatus server : rows(view.get(), status)) {
      text.append(server.up() ? upRow(server, nowMs) : downRow(server, status, causes));
    }
    return text.toString();
  }

  /// Returns the messages shown below the table.
  ///
  /// @param causes why servers are unreachable; the caller prints these itself
  public static List<String> messages(
      ServerConfig config, ClusterStatus status, List<UnreachableServers.Cause> causes) {
    Optional<ClusterStatus.Response> view = status.view();
    if (view.isEmpty()) {
      return status.mismatched().isEmpty() && status.busy().isEmpty()
          ? List.of("no server answers")
          : List.of();
    }
    List<String> lines = new ArrayList<>();
    lines.add(summary(view.get().status()));
    if (status.primary().isPresent()) {
      addDown(lines, view.get().status(), status, causes);
      addNonMembers(lines, view.get(), status);
    }
    webUrlLine(config, view.get().status()).ifPresent(lines::add);
    ircLine(view.get().status()).ifPresent(lines::add);
    roundTripLine(view.get().status()).ifPresent(lines::add);
    signUpNote(config, view.get().status()).ifPresent(lines::add);
    BackupSummary.lines(config, view.get().status(), Instant.now()).forEach(lines::add);
    warnings(view.get().status()).forEach(warning -> lines.add("warning: " + warning));
    versions(view.get().status()).ifPresent(lines::add);
    return lines;
  }

  private static List<String> warnings(OkPayload.Status status) {
    return status.warning().stream().flatMap(all -> Stream.of(all.split("\n", -1))).toList();
  }

  /// Wraps a sentence between words, and indents the continuation. A command in backquotes stays on
  /// one line, so that it can be pasted.
  public static String wrap(String sentence) {
    StringBuilder text = new StringBuilder();
    for (String word : WORD.matcher(sentence).results().map(MatchResult::group).toList()) {
      int column = text.length() - text.lastIndexOf("\n") - 1;
      if (column > 0) {
        text.append(column + 1 + word.length() > COLUMNS ? "\n  " : " ");
      }
      text.append(word);
    }
    return text.toString();
  }

  /// Returns a line with the web client's URL. If the servers share one URL, the line shows it.
  /// Otherwise the line shows the URL of any running server.
  static Optional<String> webUrlLine(ServerConfig config, OkPayload.Status view) {
    return view.servers().stream()
        .filter(server -> server.up() && server.web().isPresent())
        .findFirst()
        .map(server ->
            config.web().url().isPresent()
                    || (config.web().isOpen() && config.web().servers().isEmpty())
                ? LocalAddresses.webUrl(config, server.member())
                : server.web().get())
        .map(address -> "chat in a browser: " + address);
  }

  /// Returns a note if anyone who can reach `web.url` can sign up. It is not a warning, because a
  /// public community may want that. Also explains a restriction that no operator has chosen.
  private static Optional<String> signUpNote(ServerConfig config, OkPayload.Status view) {
    if (!view.signUpChosen() && view.signUp().equals(Optional.of(Registration.TEAM.text()))) {
      return Optional.of(
          "note: this chat began on a single machine, or was restored from an older release, so signing up from elsewhere requires an invitation; `user invite` creates one, and `registration open` admits everyone");
    }
    return view.signUp()
        .flatMap(Registration::of)
        .filter(mode -> mode == Registration.OPEN || mode == Registration.GUESTS)
        .filter(_ -> config.web().url().isPresent())
        .map(mode ->
            "note: %s, and read the public rooms; `registration team` restricts that"
                .formatted(mode.description()));
  }

  /// Returns a line with the IRC address of every running server.
  private static Optional<String> ircLine(OkPayload.Status view) {
    String addresses =
        view.servers().stream()
            .filter(ServerStatus::up)
            .flatMap(server ->
                server.vitals().flatMap(ServerStats::ircPort).stream()
                    .map(port -> address(server.host(), port.intValue())))
            .collect(Collectors.joining(", "));
    return Optional.of("chat by IRC: " + addresses).filter(_ -> !addresses.isEmpty());
  }

  private static String upRow(ServerStatus server, long nowMs) {
    return row(
        server.serverId(),
        address(server.host(), server.clientPort()),
        server.voter() ? server.role() : "LEARNER",
        server.vitals().map(v -> HumanUnits.span(nowMs - v.upSince())).orElse("yes"),
        Long.toString(server.appliedIndex()),
        server.lagMs() < LAG_MS_SHOWN_MAX ? server.lagMs() + "ms" : HumanUnits.span(server.lagMs()),
        Integer.toString(server.clients()),
        server.vitals().map(ServerStats::diskFree).map(HumanUnits::size).orElse("-"));
  }

  /// Formats the row of a server that is down or disconnected. Its last known values are stale, so
  /// they are omitted.
  private static String downRow(
      ServerStatus server, ClusterStatus status, List<UnreachableServers.Cause> causes) {
    // Only the primary knows whether it has a link to a server.
    if (status.primary().isEmpty() && status.busy().contains(server.member().id())) {
      return downRow(server.serverId(), server.host(), server.clientPort(), "BUSY");
    }
    return downRow(
        server.serverId(),
        server.host(),
        server.clientPort(),
        runs(server, status, causes) ? "NO LINK" : "DOWN");
  }

  /// Returns true if there is any sign that `server` is running.
  static boolean runs(
      ServerStatus server, ClusterStatus status, List<UnreachableServers.Cause> causes) {
    return server.up()
        || status.of(server.member()).isPresent()
        || cause(server, causes).filter(UnreachableServers.Cause::runs).isPresent()
        || server.why().filter(why -> !why.meansDown()).isPresent();
  }

  private static Optional<UnreachableServers.Cause> cause(
      ServerStatus server, List<UnreachableServers.Cause> causes) {
    return causes.stream()
        .filter(cause -> cause.servers().contains(server.member().id()))
        .findFirst();
  }

  private static String downRow(String id, String host, int port, String state) {
    return row(id, address(host, port), state, "-", "-", "-", "-", "-");
  }

  /// Adds a line for each server that the primary cannot reach, with the reason and the remedy.
  private static void addDown(
      List<String> lines,
      OkPayload.Status view,
      ClusterStatus status,
      List<UnreachableServers.Cause> causes) {
    for (ServerStatus server : view.servers()) {
      if (!server.up() && cause(server, causes).isEmpty()) {
        lines.add(
            "server "
                + server.serverId()
                + " "
                + server.why().map(NoLink::text).orElseGet(() -> whyNotUp(server, view, status)));
      }
    }
  }

  /// Explains why the primary does not count `server` as up although it reports no error for the
  /// link to that server. The link is then either established, or the primary has not tried to
  /// connect yet.
  private static String whyNotUp(ServerStatus server, OkPayload.Status view, ClusterStatus status) {
    Optional<ClusterStatus.Response> response = status.of(server.member());
    if (response.isEmpty()) {
      return NoLink.DOWN.text();
    }
    OkPayload.Status own = response.get().status();
    // The primary's warnings are printed anyway, and normally include those of this server.
    String hint =
        view.warning().isPresent()
            ? "see the warnings, and its log"
            : own.warning().map(all -> all.replace("\n", "; ")).orElse("see its log");
    return "is running, but does not acknowledge the primary's messages: " + own.why().orElse(hint);
  }

  /// Adds a line for each server that responds but is not a member of the cluster.
  private static void addNonMembers(
      List<String> lines, ClusterStatus.Response view, ClusterStatus status) {
    for (ClusterStatus.Response response : status.responses()) {
      if (view.row(response.member()).isEmpty()) {
        response.status().why().ifPresent(lines::add);
      }
    }
  }

  /// Returns a line with the round-trip times to distant servers and the resulting election
  /// timeout.
  private static Optional<String> roundTripLine(OkPayload.Status view) {
    List<String> trips = new ArrayList<>();
    long timeoutMs = 0;
    for (ServerStatus server : view.servers()) {
      if (server.up() && server.distance().filter(d -> d.roundTripMs() >= DISTANT_MS).isPresent()) {
        ServerStatus.Distance distance = server.distance().get();
        trips.add(distance.roundTripMs() + " ms to server " + server.serverId());
        timeoutMs = Math.max(timeoutMs, distance.electionTimeoutMs());
      }
    }
    return trips.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "round trips from the primary: %s; an unresponsive primary is replaced after %d ms"
                .formatted(String.join(", ", trips), timeoutMs));
  }

  /// Returns a line that lists which release each server runs, or empty if all run the same one.
  private static Optional<String> versions(OkPayload.Status view) {
    Map<String, List<String>> servers = new LinkedHashMap<>();
    for (ServerStatus server : view.servers()) {
      if (server.up() && !server.version().isEmpty()) {
        servers.computeIfAbsent(server.version(), _ -> new ArrayList<>()).add(server.serverId());
      }
    }
    List<String> parts = new ArrayList<>();
    servers.forEach((version, ids) -> parts.add(version + " on server " + String.join(", ", ids)));
    return parts.size() < 2
        ? Optional.empty()
        : Optional.of("servers run different versions: " + String.join("; ", parts));
  }

  private static String row(String... cells) {
    return String.format(Locale.ROOT, "%2s  %-21s %-9s %6s %10s %6s %7s %6s%n", (Object[]) cells);
  }

  private static String address(String host, int port) {
    return new HostPort(host, port).toString();
  }

  /// Returns the rows to show. Without a primary, servers know only their own state, so each row
  /// comes from that server's own response.
  private static List<ServerStatus> rows(ClusterStatus.Response view, ClusterStatus status) {
    if (status.primary().isPresent()) {
      return view.status().servers();
    }
    List<ServerStatus> rows = new ArrayList<>();
    for (ServerStatus known : view.status().servers()) {
      rows.add(
          status.responses().stream()
              .flatMap(response -> response.own().stream())
              .filter(own -> own.serverId().equals(known.serverId()))
              .findFirst()
              .orElse(known));
    }
    return rows;
  }

  /// Returns the line that names the primary and the number of tolerated failures.
  public static String summary(OkPayload.Status status) {
    long voters = status.servers().stream().filter(ServerStatus::voter).count();
    if (status.primary().isEmpty()) {
      // This condition only points to `status`, where `ClusterAdvice` takes its place.
      String why =
          status
              .withCode(ConditionCode.TAKEOVER_NEEDS_OPERATOR)
              .map(StatusCondition::message)
              .reduce(
                  status.why().orElse("no server is elected"),
                  (all, one) -> all.replace("; " + one, ""));
      return "no primary, so no writes: "
          + why
          + " (quorum "
          + status.quorum()
          + " of "
          + voters
          + ")";
    }
    String tolerance = MemberAdvice.mayFail(status.failuresTolerated());
    return "server "
        + status.primary().get()
        + " is primary; quorum "
        + status.quorum()
        + " of "
        + voters
        + "; "
        + (status.commitStall().isPresent() ? "no writes are committed" : tolerance);
  }
}
