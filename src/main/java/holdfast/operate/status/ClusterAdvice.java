package holdfast.operate.status;

import holdfast.api.ConditionCode;
import holdfast.api.OkPayload;
import holdfast.api.ServerStatus;
import holdfast.config.ServerConfig;
import holdfast.operate.ClusterChoice;
import holdfast.operate.ClusterStatus;
import holdfast.operate.ClusterStatus.Response;
import holdfast.operate.UnreachableServers;
import holdfast.replication.log.Member;
import holdfast.replication.log.Timeline;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/// The only source of advice that needs a comparison of servers: to remove or replace one, to let
/// one continue alone, or to set its data aside. It decides from codes, ids and numbers, and never
/// reads a message.
///
/// @param causes why servers are unreachable
public record ClusterAdvice(
    ServerConfig config, ClusterStatus status, List<UnreachableServers.Cause> causes) {
  /// Returns the lines with which `status` ends.
  public List<String> lines() {
    List<String> lines = new ArrayList<>(otherClusters());
    if (status.choice().conflict().isEmpty()) {
      Optional<String> splitBrain = splitBrain();
      splitBrain.ifPresent(lines::add);
      if (splitBrain.isEmpty() && status.acceptsWrites()) {
        lines.addAll(memberSteps(_ -> true));
      } else if (status.primary().isEmpty()) {
        // Continuing alone could revive a cluster that a restored one has succeeded.
        if (displaced(status).isEmpty()) {
          status.view().flatMap(this::survivorStep).ifPresent(lines::add);
        }
        status.view().flatMap(this::lostMajority).ifPresent(lines::add);
      }
    }
    return lines;
  }

  /// Returns the membership changes that lead back to a healthy cluster. There must be a primary.
  ///
  /// @param mayBeGone selects the members whose removal may be advised if they are down
  public List<String> memberSteps(Predicate<ServerStatus> mayBeGone) {
    MemberAdvice advice = new MemberAdvice(config, status.view().orElseThrow().status());
    List<String> lines =
        new ArrayList<>(advice.steps(mayBeGone.and(row -> !StatusTable.runs(row, status, causes))));
    lines.addAll(advice.unreadableLogs());
    return lines;
  }

  /// Returns a warning if another cluster answers beside this machine's.
  public static Optional<String> otherCluster(ClusterChoice choice) {
    return choice.conflict().isPresent() || choice.others().isEmpty()
        ? Optional.empty()
        : Optional.of(
            "warning: another cluster is running: %s. Commands on this machine ignore it, but users may reach it; see %s"
                .formatted(ClusterChoice.describe(choice.others()), ClusterChoice.SECTION));
  }

  private List<String> otherClusters() {
    List<String> lines = new ArrayList<>(otherCluster(status.choice()).stream().toList());
    List<ServerStatus> taken = displaced(status);
    if (!taken.isEmpty()) {
      lines.add(
          "this cluster has no primary, and another runs in place of its %s. If one was restored to succeed the other, keep the restored one: stop the old one's servers, and run the join lines that the restore printed, which rename the old data. Delete nothing"
              .formatted(MemberAdvice.names(taken)));
    }
    return lines;
  }

  /// Returns the members at whose addresses another cluster answers, if this one has no primary.
  private static List<ServerStatus> displaced(ClusterStatus status) {
    return status.view().filter(view -> view.status().primary().isEmpty()).stream()
        .flatMap(view -> view.status().servers().stream())
        .filter(row -> status.isForeign(row.member()))
        .toList();
  }

  /// Detects primaries on different timelines. Uses the backups' responses too, because the query
  /// may not have reached their primary.
  private Optional<String> splitBrain() {
    List<OkPayload.Status> led =
        status.responses().stream()
            .map(Response::status)
            .filter(one -> one.primary().isPresent())
            .toList();
    List<String> primaries =
        led.stream().flatMap(one -> one.primary().stream()).distinct().toList();
    return primaries.size() > 1
            && led.stream().map(one -> Timeline.of(one.term())).distinct().count() > 1
        ? Optional.of(
            "warning: split brain: servers %s are each primary, and accept different writes. If that lasts although the network works, see \"A split brain does not heal\" in REFERENCE.md"
                .formatted(primaries))
        : Optional.empty();
  }

  /// @param best the running server with the most data, if any server can continue alone
  private Optional<String> survivorStep(Response best) {
    if (best.willContinueAlone()) {
      return Optional.of("if you cannot start the other voter, wait: no command is needed");
    }
    if (!best.offersToContinue() || !status.bestSurvivor().equals(Optional.of(best))) {
      return Optional.empty();
    }
    boolean isOneSilent =
        best.status().servers().stream()
            .anyMatch(
                row -> status.of(row.member()).isEmpty() && StatusTable.runs(row, status, causes));
    if (isOneSilent) {
      return Optional.of(
          "a running server that does not answer may have more data: wait for it, or stop it, before you let another continue alone");
    }
    return Optional.of(
        withMoreData(status, best)
            .map(better ->
                "server %s has more recent data than server %s, but cannot continue: repair it first (see its warning, and \"A database is lost\" in REFERENCE.md). Only if that is impossible, and the other servers cannot be started, `survivor continue %2$s` continues without those writes"
                    .formatted(better.member().id(), best.member().id()))
            .orElse(
                "if the other servers cannot be started, `survivor continue %s` lets server %1$s continue with the data it has, which is the most among the running servers"
                    .formatted(best.member().id())));
  }

  /// Returns the running server with the most data, usable or not, if it has more than `than`.
  private static Optional<Response> withMoreData(ClusterStatus status, Response than) {
    return status.responses().stream()
        .max(status.byData())
        .filter(best -> status.byData().compare(best, than) > 0);
  }

  /// Points to `restore` if the responding voters that have data are no quorum.
  private Optional<String> lostMajority(Response view) {
    boolean isOneSilent = view.members().stream().anyMatch(member -> status.of(member).isEmpty());
    if (view.status().has(ConditionCode.AWAITING_SERVERS)
        || (view.status().has(ConditionCode.OLD_DATA_PRESENT) && isOneSilent)) {
      return Optional.of(
          "if this is not a new cluster, do not bootstrap: start the servers that still have their data, and see \"No majority is left\" in REFERENCE.md");
    }
    List<ServerStatus> voters =
        view.status().servers().stream().filter(ServerStatus::voter).toList();
    List<ServerStatus> missing =
        voters.stream()
            .filter(row -> status.of(row.member()).filter(ClusterAdvice::hasData).isEmpty())
            .toList();
    if (!hasData(view)
        || view.status().primary().isPresent()
        || voters.size() - missing.size() >= view.status().quorum()) {
      return Optional.empty();
    }
    return Optional.of(
        "if a restore has just printed join lines, run them. Otherwise, if %sthe data of %s is gone for good, keep every remaining data directory, and see \"No majority is left\" in REFERENCE.md%s"
            .formatted(
                status.choice().others().isEmpty() ? "" : "nothing was restored yet, and ",
                MemberAdvice.names(missing),
                view.willContinueAlone() || view.offersToContinue()
                    ? ""
                    : ": `restore` creates a new cluster from them"));
  }

  private static boolean hasData(Response response) {
    return response.own().filter(row -> row.lastIndex() > 0).isPresent();
  }

  /// Returns the warnings for an operator who lets `survivor` continue alone. It may have missed
  /// the query, and still accept the request.
  public static List<String> beforeContinuing(ClusterStatus status, Member survivor) {
    Optional<Response> chosen = status.of(survivor);
    if (chosen.filter(one -> one.status().primary().isPresent()).isPresent()) {
      return List.of();
    }
    List<String> lines = new ArrayList<>();
    status
        .primary()
        .or(() ->
            chosen.isPresent()
                ? withMoreData(status, chosen.get())
                : status.responses().stream().max(status.byData()))
        .map(best ->
            "warning: server %s is running, and %s. Writes that server %s lacks are taken back, and replayed with new times; `status` shows the safer step."
                .formatted(
                    best.member().id(),
                    best.isPrimary()
                        ? "is primary"
                        : (chosen.isPresent() ? "has" : "may have") + " more recent data",
                    survivor.id()))
        .ifPresent(lines::add);
    if (!displaced(status).isEmpty()) {
      lines.add(
          "warning: another cluster runs in place of %s. If it was restored to succeed this one, do not continue: users would write to both; see %s."
              .formatted(MemberAdvice.names(displaced(status)), ClusterChoice.SECTION));
    }
    return lines;
  }
}
