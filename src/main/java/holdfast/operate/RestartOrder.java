package holdfast.operate;

import holdfast.api.OkPayload;
import holdfast.api.ServerStatus;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// Decides which server can be stopped next without interrupting the cluster.
public final class RestartOrder {
  /// A cluster with at most this many voters loses its quorum whenever one voter restarts.
  private static final int SMALL_CLUSTER_VOTERS_MAX = 2;

  private RestartOrder() {}

  /// Returns a server from `remaining` that can be stopped now. Servers that the cluster does not
  /// currently depend on come first, and the primary comes last.
  ///
  /// @param members the cluster's members
  public static Optional<Member> next(
      List<Member> remaining, List<Member> members, ClusterStatus status) {
    if (members.size() == 1 && status.responses().isEmpty()) {
      // The only server does not respond, possibly because it still listens at its old address.
      // There is no other server to ask about it, so restart it.
      return Optional.of(remaining.getFirst());
    }
    Optional<Member> spare =
        remaining.stream().filter(member -> isSpare(member, status)).findFirst();
    return spare.or(() -> status.primary().flatMap(primary -> inSync(remaining, primary)));
  }

  /// Returns true if the cluster does not currently depend on `member`, so that stopping it does no
  /// harm. That is the case if the cluster has a quorum and does not count `member` as an in-sync
  /// voter. It is also the case if there is no primary and another server reports that it has no
  /// link to `member`.
  private static boolean isSpare(Member member, ClusterStatus status) {
    if (status.primary().isEmpty()) {
      return status.responses().stream()
          .filter(response -> !response.member().id().equals(member.id()))
          .anyMatch(response -> response.row(member).flatMap(ServerStatus::why).isPresent());
    }
    OkPayload.Status view = status.primary().get().status();
    boolean isNeeded =
        view.row(member.id()).map(row -> row.voter() && row.isInSync()).orElse(false);
    long others =
        view.servers().stream()
            .filter(row -> !row.serverId().equals(member.id().toString()))
            .filter(row -> row.voter() && row.isInSync())
            .count();
    return !isNeeded && others >= view.quorum();
  }

  /// Returns why a rolling restart must wait before it moves on to the next server, or empty if it
  /// can proceed.
  ///
  /// @param restarted the server that was restarted last
  /// @param committed the log index that `restarted` must have applied
  public static Optional<String> unfinished(
      Member restarted, long committed, ClusterStatus status) {
    if (status.outdated().contains(restarted.id())) {
      return Optional.of(
          "server %s knows only the old secret; see `status`".formatted(restarted.id()));
    }
    Set<ServerId> lockedOut = lockedOut(status);
    if (!lockedOut.isEmpty()) {
      return Optional.of(
          "server %s knows only the old secret, and this machine's secret file has only the new secret; see `status`"
              .formatted(lockedOut.iterator().next()));
    }
    if (status.primary().isEmpty()) {
      return Optional.of(reason(status));
    }
    OkPayload.Status view = status.primary().get().status();
    Optional<ServerStatus> row = view.row(restarted.id()).filter(ServerStatus::voter);
    if (row.isEmpty()) {
      return Optional.of("server %s is not a voter".formatted(restarted.id()));
    }
    if (!row.get().isInSync() || row.get().appliedIndex() < committed) {
      return Optional.of("server %s is down or has not caught up".formatted(restarted.id()));
    }
    long voters = view.servers().stream().filter(ServerStatus::voter).count();
    return voters > SMALL_CLUSTER_VOTERS_MAX && view.stopsTolerated() == 0
        ? Optional.of("the cluster cannot tolerate another failure: " + reason(status))
        : Optional.empty();
  }

  /// Returns the servers that would be unable to link with a server restarted on this machine.
  /// During a secret rotation, these are the servers that know only the old secret while this
  /// machine's configuration has only the new secret.
  public static Set<ServerId> lockedOut(ClusterStatus status) {
    Set<ServerId> lockedOut = new TreeSet<>(status.outdated());
    lockedOut.retainAll(status.mismatched());
    return lockedOut;
  }

  private static Optional<Member> inSync(List<Member> remaining, ClusterStatus.Response primary) {
    OkPayload.Status view = primary.status();
    boolean isSmall =
        view.servers().stream().filter(ServerStatus::voter).count() <= SMALL_CLUSTER_VOTERS_MAX;
    boolean may =
        view.stopsTolerated() > 0
            || (isSmall && view.servers().stream().allMatch(ServerStatus::up));
    ServerId last = primary.member().id();
    return may
        ? remaining.stream()
            .filter(member -> !member.id().equals(last))
            .findFirst()
            .or(() -> Optional.of(remaining.getFirst()))
        : Optional.empty();
  }

  /// Returns what the next restart is waiting for.
  public static String reason(ClusterStatus status) {
    if (status.responses().isEmpty()) {
      return "no server answers";
    }
    if (status.primary().isEmpty()) {
      return status.view().flatMap(view -> view.status().why()).orElse("there is no primary");
    }
    String missing =
        status.primary().get().status().servers().stream()
            .filter(row -> row.voter() && !row.isInSync())
            .map(ServerStatus::serverId)
            .collect(Collectors.joining(", "));
    return missing.isEmpty()
        ? "not all servers know the latest membership yet"
        : "server %s is down or has not caught up".formatted(missing);
  }
}
