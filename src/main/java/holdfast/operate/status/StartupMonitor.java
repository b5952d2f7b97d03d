package holdfast.operate.status;

import holdfast.api.ConditionCode;
import holdfast.api.OkPayload;
import holdfast.api.ServerStatus;
import holdfast.config.MemberReader;
import holdfast.config.ServerConfig;
import holdfast.operate.BackgroundProcess;
import holdfast.operate.ClusterStatus;
import holdfast.operate.ExitStatus;
import holdfast.operate.LocalServers;
import holdfast.operate.Poll;
import holdfast.operate.UnreachableServers;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Waits until servers are ready to serve clients. If they are slow to become ready, prints the
/// reason. Used by `up` and `restart`.
public final class StartupMonitor {
  private static final Duration STATUS_TIMEOUT = Duration.ofMillis(500);

  /// How long a reason for waiting must persist before it is printed. Short waits are normal,
  /// because servers do not all start at the same moment.
  private static final Duration REASON_DELAY = Duration.ofMillis(1_500);

  /// How long to wait before printing that a server does not respond or is still catching up. It is
  /// longer than `REASON_DELAY`, because both are normal during startup.
  private static final Duration DEFAULT_REASON_DELAY = Duration.ofSeconds(5);

  /// How long a new process may be silent before that is reported as a possible fault.
  private static final Duration START_TIME_MAX = Duration.ofSeconds(30);

  private static final Duration PREPARATION_INTERVAL = Duration.ofMillis(50);

  /// The additional time between two polls while a server receives a snapshot. Frequent polls would
  /// take CPU time from the copy, and the restart that follows it takes longer than this.
  private static final Duration COPY_INTERVAL = Duration.ofMillis(400);

  private static final int LINES_SHOWN = 5;

  private final ServerConfig config;
  private final Consumer<String> printer;
  private final Function<ClusterStatus, String> table;

  private final List<Member> servers = new ArrayList<>();

  /// Maps each server that is not ready yet to its process, or to empty if this command did not
  /// start the server.
  private final Map<Member, Optional<BackgroundProcess.Started>> waiting = new LinkedHashMap<>();

  private Optional<String> reason = Optional.empty();
  private long reasonNanos;
  private boolean isReasonPrinted;
  private boolean isFirstPoll = true;
  private final long startNanos = System.nanoTime();

  /// Exit status so far.
  private int exitStatus;

  /// @param printer prints a line
  /// @param table formats a status
  public StartupMonitor(
      ServerConfig config,
      Consumer<String> printer,
      Function<ClusterStatus, String> table,
      int exitStatus) {
    this.config = config;
    this.printer = printer;
    this.table = table;
    this.exitStatus = exitStatus;
  }

  public void add(Member member, Optional<BackgroundProcess.Started> started) {
    servers.add(member);
    waiting.put(member, started);
  }

  /// Waits until all servers are ready or `timeout` expires, and returns the exit status.
  ///
  /// @param mayLackMachines whether to succeed as soon as [#lacksOnlyMachines] holds
  public int await(Duration timeout, boolean mayLackMachines)
      throws IOException, InterruptedException {
    Optional<ClusterStatus> settled = Poll.until(timeout, () -> poll(mayLackMachines));
    Optional<String> obstacle = settled.flatMap(this::needsOperator);
    if (obstacle.isPresent()) {
      if (!isReasonPrinted || !obstacle.equals(reason)) {
        printer.accept(obstacle.get());
      }
      return Math.max(exitStatus, ExitStatus.FAILED);
    }
    if (settled.isPresent() && !waiting.isEmpty()) {
      printer.accept(
          "the cluster is not ready yet: it forms once you start %s, with the same config file and secret. This machine keeps waiting in the background; see `status`"
              .formatted(silentMachines(settled.get())));
      return exitStatus;
    }
    Optional<String> primary = settled.flatMap(StartupMonitor::primary);
    if (primary.isPresent()) {
      printer.accept(
          "server %s is primary: %s"
              .formatted(
                  primary.get(),
                  exitStatus == 0
                      ? "the cluster is ready"
                      : "some servers are not running, for the reasons above"));
      settled
          .flatMap(ClusterStatus::view)
          .flatMap(view -> StatusTable.webUrlLine(config, view.status()))
          .ifPresent(printer);
      return exitStatus;
    }
    ClusterStatus last = ClusterStatus.queryCluster(config, STATUS_TIMEOUT);
    printer.accept(table.apply(last).stripTrailing());
    for (Map.Entry<Member, Optional<BackgroundProcess.Started>> entry : waiting.entrySet()) {
      ServerId id = entry.getKey().id();
      printer.accept(
          last.primary().isPresent() && last.of(entry.getKey()).isPresent()
              ? "server %s is running but has not caught up yet. It continues in the background; to keep waiting: `up %s`"
                  .formatted(id, id)
              : "server %s is not ready yet. To keep waiting: `up %s`".formatted(id, id));
    }
    return Math.max(exitStatus, ExitStatus.FAILED);
  }

  /// Like [#await], but `timeout` begins once the servers have prepared their data. That takes time
  /// in proportion to its size, for example if an upgrade converts the database.
  public int awaitPrepared(Duration timeout) throws IOException, InterruptedException {
    while (waiting.keySet().stream().anyMatch(one -> UnreachableServers.isStarting(config, one))) {
      var _ = poll(/* mayLackMachines= */ false);
      Thread.sleep(PREPARATION_INTERVAL);
    }
    return await(timeout, /* mayLackMachines= */ false);
  }

  /// Returns the primary's ID. Normally the primary reports itself as primary. If it responded just
  /// before it was elected, its own response does not show that yet, so the ID is taken from
  /// another server's response.
  private static Optional<String> primary(ClusterStatus status) {
    return status
        .primary()
        .map(response -> response.member().id().toString())
        .or(() ->
            status.responses().stream()
                .flatMap(response -> response.status().primary().stream())
                .findFirst());
  }

  /// Polls once. Returns the cluster's status if the wait is over, and empty otherwise.
  private Optional<ClusterStatus> poll(boolean mayLackMachines)
      throws IOException, InterruptedException {
    // This machine may be moving to another cluster, so its other servers and data decide nothing.
    ClusterStatus status = ClusterStatus.queryAll(config, STATUS_TIMEOUT).withClustersOf(servers);
    for (Member member : List.copyOf(waiting.keySet())) {
      Optional<BackgroundProcess.Started> started = waiting.get(member);
      Optional<ClusterStatus.Response> response = status.of(member);
      if (started.isPresent() && started.get().exit().status().isPresent()) {
        waiting.remove(member);
        onExited(started.get());
      } else if (response.isPresent() && isReady(response.get())) {
        waiting.remove(member);
      } else if (response.isPresent() && isNonMember(response.get(), status)) {
        waiting.remove(member);
        onNonMember(member, started);
      }
    }
    if (waiting.isEmpty()) {
      // Wait for every server, and not just for a primary. The primary may be on another machine
      // while the servers on this machine are not ready yet.
      return Optional.of(status);
    }
    // Only once, because finding the members may read the logs.
    String machines = isFirstPoll && primary(status).isEmpty() ? silentMachines(status) : "";
    isFirstPoll = false;
    if (!machines.isEmpty()) {
      printer.accept("waiting for other machines: " + machines);
    }
    printReason(status);
    if (waiting.keySet().stream()
        .flatMap(one -> status.of(one).stream())
        .anyMatch(one -> one.status().has(ConditionCode.SNAPSHOT_RECEIVING))) {
      Thread.sleep(COPY_INTERVAL);
    }
    return Optional.of(status)
        .filter(_ ->
            needsOperator(status).isPresent()
                || (mayLackMachines && lacksOnlyMachines(config, waiting.keySet(), status)));
  }

  /// Returns the reason if all servers run, and will not bootstrap without an operator.
  private Optional<String> needsOperator(ClusterStatus status) {
    boolean isStuck =
        config.servers().stream()
            .map(status::of)
            .allMatch(one ->
                one.filter(it -> it.status().has(ConditionCode.OLD_DATA_PRESENT)).isPresent());
    return isStuck ? reasonOf(status) : Optional.empty();
  }

  private String silentMachines(ClusterStatus status) {
    return status.members(config).stream()
        .filter(one -> status.of(one).isEmpty() && !config.isLocal(one))
        .map(one -> "server %s on %s".formatted(one.id(), one.host()))
        .collect(Collectors.joining(", "));
  }

  /// Returns true if `servers` wait to bootstrap a cluster, and the only obstacle is that servers
  /// on other machines are not running. Each of those must have been dialled, because it might
  /// reject this machine, or already have a cluster.
  public static boolean lacksOnlyMachines(
      ServerConfig config, Collection<Member> servers, ClusterStatus status) {
    return status.mismatched().isEmpty()
        && servers.stream()
            .map(server -> status.of(server).map(ClusterStatus.Response::status))
            .allMatch(own -> own.filter(view -> awaitsMachines(config, view, status)).isPresent());
  }

  private static boolean awaitsMachines(
      ServerConfig config, OkPayload.Status view, ClusterStatus status) {
    return view.has(ConditionCode.AWAITING_SERVERS)
        && view.servers().stream()
            .filter(row -> row.why().isPresent())
            .map(ServerStatus::member)
            .allMatch(one -> status.of(one).isEmpty() && !config.isLocal(one));
  }

  /// Returns true if the server is a voter, knows the primary and has caught up with it.
  private static boolean isReady(ClusterStatus.Response server) {
    return server.status().primary().isPresent()
        && server
            .own()
            .map(own -> own.lagMs() == 0 && own.appliedIndex() > 0 && own.voter())
            .orElse(false);
  }

  /// Returns true if `server` has never been a member of the cluster: the primary does not list it,
  /// and its log is empty. A server that was removed need not be detected here, because it exits
  /// and reports the reason itself.
  private static boolean isNonMember(ClusterStatus.Response server, ClusterStatus status) {
    return status.primary().isPresent()
        && status.primary().get().row(server.member()).isEmpty()
        && server.own().map(own -> own.lastIndex() == 0).orElse(false);
  }

  /// Reports a server that is in the config file but not in the cluster, and stops it if this
  /// command started it.
  private void onNonMember(Member member, Optional<BackgroundProcess.Started> started)
      throws IOException, InterruptedException {
    exitStatus = Math.max(exitStatus, ExitStatus.REJECTED);
    if (started.isPresent()) {
      LocalServers.stop(config, List.of(member), _ -> {});
    }
    printer.accept(
        "server %s is in the config file but not a member of the cluster; it %s. To add it: `add %s %s`"
            .formatted(
                member.id(),
                started.isPresent() ? "was stopped" : "is still running",
                member.id(),
                MemberReader.text(member)));
  }

  private void onExited(BackgroundProcess.Started server) throws IOException {
    int status = server.exit().status().orElseThrow();
    exitStatus = Math.max(exitStatus, Math.max(ExitStatus.FAILED, status));
    printer.accept("server " + server.id() + " failed to start, exit status " + status + ":");
    for (String line : server.lastLines(LINES_SHOWN)) {
      printer.accept("  " + line);
    }
  }

  /// Prints why the servers are not ready, once per reason, if the reason persists.
  private void printReason(ClusterStatus status) {
    boolean allAnswer = waiting.keySet().stream().allMatch(one -> status.of(one).isPresent());
    Optional<String> certain = allAnswer ? reasonOf(status) : Optional.empty();
    Optional<String> now = certain.or(() -> Optional.of(defaultReason(status)));
    Duration min = certain.isPresent() ? REASON_DELAY : DEFAULT_REASON_DELAY;
    long nanos = System.nanoTime();
    if (!now.equals(reason)) {
      reason = now;
      reasonNanos = nanos;
      isReasonPrinted = false;
    } else if (!isReasonPrinted && nanos - reasonNanos >= min.toNanos()) {
      isReasonPrinted = true;
      printer.accept(now.get());
    }
  }

  private String defaultReason(ClusterStatus status) {
    List<Member> silent =
        waiting.keySet().stream().filter(one -> status.of(one).isEmpty()).toList();
    if (silent.stream().anyMatch(one -> waiting.get(one).isPresent())
        && System.nanoTime() - startNanos < START_TIME_MAX.toNanos()) {
      return "still starting";
    }
    List<String> known =
        UnreachableServers.causes(config, silent, status).stream()
            .map(UnreachableServers.Cause::sentence)
            .toList();
    String ids =
        (silent.isEmpty() ? waiting.keySet() : silent)
            .stream().map(one -> one.id().toString()).collect(Collectors.joining(", "));
    return !known.isEmpty()
        ? String.join("\n", known)
        : silent.isEmpty()
            ? "server %s is catching up".formatted(ids)
            : "server %s does not answer yet".formatted(ids);
  }

  private Optional<String> reasonOf(ClusterStatus status) {
    if (status.primary().isEmpty()) {
      return status.view().flatMap(view -> view.status().why());
    }
    Member first = waiting.keySet().iterator().next();
    boolean isLearner = status.primary().get().row(first).map(row -> !row.voter()).orElse(false);
    return isLearner
        ? Optional.of(
            "server %s is copying the cluster's data, and will then become a voter"
                .formatted(first.id()))
        : Optional.empty();
  }
}
