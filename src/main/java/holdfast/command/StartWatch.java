package holdfast.command;

import holdfast.config.MemberReader;
import holdfast.config.ServerConfig;
import holdfast.operate.BackgroundProcess;
import holdfast.operate.ClusterStatus;
import holdfast.operate.PidFile;
import holdfast.operate.Poll;
import holdfast.operate.SilentServers;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Waits until servers are ready to serve clients, and prints what they are waiting for once that
/// is known. Used by `up` and `restart`.
final class StartWatch {
  private static final Duration STATUS_TIMEOUT = Duration.ofMillis(500);

  /// A reason for waiting is printed only after it has lasted this long, because servers do not all
  /// start at the same moment.
  private static final Duration REASON_MIN = Duration.ofMillis(1_500);

  /// A server that is unreachable or has no data is reported only after this long, because both are
  /// normal during startup.
  private static final Duration SILENT_MAX = Duration.ofSeconds(5);

  private static final int LINES_SHOWN = 5;

  private final ServerConfig config;
  private final Consumer<String> say;
  private final Function<ClusterStatus, String> table;

  /// The servers that are not ready yet. The value is present if this command started the server.
  private final Map<Member, Optional<BackgroundProcess.Started>> waiting = new LinkedHashMap<>();

  private Optional<String> reason = Optional.empty();
  private long reasonNanos;
  private boolean isSaid;

  /// Exit status so far.
  private int worst;

  /// @param say prints a line
  /// @param table formats a status
  StartWatch(
      ServerConfig config, Consumer<String> say, Function<ClusterStatus, String> table, int worst) {
    this.config = config;
    this.say = say;
    this.table = table;
    this.worst = worst;
  }

  void add(Member member, Optional<BackgroundProcess.Started> started) {
    waiting.put(member, started);
  }

  /// Waits until all servers are ready or `timeout` expires, and returns the exit status.
  int await(Duration max) throws IOException, InterruptedException {
    Optional<ClusterStatus> settled = Poll.until(max, this::look);
    Optional<String> primary = settled.flatMap(StartWatch::primary);
    if (primary.isPresent()) {
      say.accept(
          "server %s is primary: %s"
              .formatted(
                  primary.get(),
                  worst == 0
                      ? "the cluster is ready"
                      : "but some servers are not running, see above"));
      settled
          .flatMap(ClusterStatus::view)
          .flatMap(view -> StatusTable.page(config, view.status()))
          .ifPresent(say);
      return worst;
    }
    ClusterStatus last = ClusterStatus.askCluster(config, STATUS_TIMEOUT);
    say.accept(table.apply(last).stripTrailing());
    for (Map.Entry<Member, Optional<BackgroundProcess.Started>> entry : waiting.entrySet()) {
      ServerId id = entry.getKey().id();
      say.accept(
          last.primary().isPresent() && last.of(entry.getKey()).isPresent()
              ? "server %s is running but has not caught up yet. It continues in the background; to keep waiting: `up %s`"
                  .formatted(id, id)
              : "server %s is not ready yet. To keep waiting: `up %s`".formatted(id, id));
    }
    return Math.max(worst, ExitStatus.FAILED);
  }

  /// Returns the primary's ID as reported by the primary itself, or else by another server: the
  /// primary may have responded just before it was elected.
  private static Optional<String> primary(ClusterStatus status) {
    return status
        .primary()
        .map(answer -> answer.member().id().toString())
        .or(() ->
            status.answers().stream()
                .flatMap(answer -> answer.status().primary().stream())
                .findFirst());
  }

  /// Polls once. Returns the cluster's status if every server is ready or has exited, and empty
  /// otherwise.
  private Optional<ClusterStatus> look() throws IOException, InterruptedException {
    ClusterStatus status = ClusterStatus.askCluster(config, STATUS_TIMEOUT);
    for (Member member : List.copyOf(waiting.keySet())) {
      Optional<BackgroundProcess.Started> started = waiting.get(member);
      Optional<ClusterStatus.Answer> answer = status.of(member);
      if (started.isPresent() && !started.get().process().isAlive()) {
        waiting.remove(member);
        onEnded(started.get());
      } else if (answer.isPresent() && serves(answer.get())) {
        waiting.remove(member);
      } else if (answer.isPresent() && isNoMember(answer.get(), status)) {
        waiting.remove(member);
        onNoMember(member, started);
      }
    }
    if (waiting.isEmpty()) {
      // Finish only when no server is pending: a primary elsewhere does not mean that the servers
      // on this machine are ready.
      return Optional.of(status);
    }
    sayReason(status);
    return Optional.empty();
  }

  /// Returns true if the server is a voter, knows the primary and has caught up with it.
  private static boolean serves(ClusterStatus.Answer server) {
    return server.status().primary().isPresent()
        && server
            .own()
            .map(own -> own.lagMs() == 0 && own.appliedIndex() > 0 && own.voter())
            .orElse(false);
  }

  /// Returns true if the primary does not know this server and the server has never been a member.
  /// A removed server needs no such check: it exits and reports the reason itself.
  private static boolean isNoMember(ClusterStatus.Answer server, ClusterStatus status) {
    return status.primary().isPresent()
        && status.primary().get().row(server.member()).isEmpty()
        && server.own().map(own -> own.lastIndex() == 0).orElse(false);
  }

  /// Reports a server that is in the config file but not in the cluster, and stops it if this
  /// command started it.
  private void onNoMember(Member member, Optional<BackgroundProcess.Started> started)
      throws IOException {
    worst = Math.max(worst, ExitStatus.REFUSED);
    if (started.isPresent()) {
      started.get().process().destroy();
      PidFile.of(config, member.id()).delete();
    }
    say.accept(
        "server %s is in the config file but not a member of the cluster; it %s. To add it: `add %s %s`"
            .formatted(
                member.id(),
                started.isPresent() ? "was stopped" : "is still running",
                member.id(),
                MemberReader.text(member)));
  }

  private void onEnded(BackgroundProcess.Started server) throws IOException {
    PidFile.of(config, server.id()).delete();
    int status = server.process().exitValue();
    worst = Math.max(worst, Math.max(ExitStatus.FAILED, status));
    say.accept("server " + server.id() + " failed to start, exit status " + status + ":");
    for (String line : server.lastLines(LINES_SHOWN)) {
      say.accept("  " + line);
    }
  }

  /// Prints why the servers are not ready, once per reason, if the reason persists.
  private void sayReason(ClusterStatus status) {
    boolean allAnswer = waiting.keySet().stream().allMatch(one -> status.of(one).isPresent());
    Optional<String> certain = allAnswer ? reasonOf(status) : Optional.empty();
    Optional<String> now = certain.or(() -> Optional.of(usual(status)));
    Duration min = certain.isPresent() ? REASON_MIN : SILENT_MAX;
    long nanos = System.nanoTime();
    if (!now.equals(reason)) {
      reason = now;
      reasonNanos = nanos;
      isSaid = false;
    } else if (!isSaid && nanos - reasonNanos >= min.toNanos()) {
      isSaid = true;
      say.accept(now.get());
    }
  }

  private String usual(ClusterStatus status) {
    List<Member> silent =
        waiting.keySet().stream().filter(one -> status.of(one).isEmpty()).toList();
    List<String> known =
        SilentServers.causes(config, silent, status).stream()
            .map(SilentServers.Cause::sentence)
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
