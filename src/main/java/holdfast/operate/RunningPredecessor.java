package holdfast.operate;

import holdfast.api.ConditionCode;
import holdfast.config.ServerConfig;
import holdfast.operate.ClusterStatus.Response;
import holdfast.replication.log.Member;
import holdfast.storage.sqlite.StoreException;
import java.time.Duration;
import java.util.List;

/// Keeps `restore` from taking the place of a cluster that would go on accepting writes. Its
/// servers have a primary, so they would not retire.
public final class RunningPredecessor {
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private RunningPredecessor() {}

  /// Fails if one of `servers` has the address of a member of a cluster whose majority runs
  /// elsewhere, unless `backup --last` has made that cluster read-only.
  ///
  /// @param servers the servers of the new cluster
  public static void check(ServerConfig config, List<Member> servers)
      throws StoreException, InterruptedException {
    List<Response> all = ClusterStatus.queryAll(config, servers, TIMEOUT).responses();
    for (Response one : all) {
      List<Response> cluster =
          all.stream()
              .filter(other -> one.cluster().isPresent() && one.cluster().equals(other.cluster()))
              .toList();
      List<Response> votersElsewhere =
          cluster.stream()
              .filter(other -> other.own().filter(row -> row.voter()).isPresent())
              .filter(other -> !isStoppedByRestore(config, other.member()))
              .toList();
      if (votersElsewhere.size() >= one.status().quorum()
          && one.members().stream().anyMatch(old -> servers.stream().anyMatch(old::collidesWith))
          && cluster.stream().noneMatch(other -> other.status().has(ConditionCode.READ_ONLY))) {
        throw new StoreException(
            StoreException.Kind.IN_USE,
            "nothing was changed: %s, and would go on accepting writes. To replace that cluster, stop those servers first. If it has only lost this machine's data, use `replace` instead. For a drill, give the new cluster only addresses that are not the old one's"
                .formatted(ClusterChoice.describe(votersElsewhere)));
      }
    }
  }

  /// Servers at different addresses may share `data.dir`, so its lock alone does not tell.
  private static boolean isStoppedByRestore(ServerConfig config, Member server) {
    return config.isLocal(server) && ClusterChoice.runsHere(config, server);
  }
}
