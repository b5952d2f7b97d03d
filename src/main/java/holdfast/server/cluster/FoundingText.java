package holdfast.server.cluster;

import holdfast.config.MemberReader;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.transport.PeerLinks;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// The sentences that tell an operator why a server without data waits, and what to do.
final class FoundingText {
  private FoundingText() {}

  /// The reason for `status` and the log; empty if the server does not wait.
  ///
  /// @param conditions why there is no link to a server: founding a cluster without one that runs
  ///   would not mend that
  static Optional<String> waiting(
      ServerId self, Membership configured, FoundingDecision decision, PeerConditions conditions) {
    return switch (decision) {
      case FoundingDecision.Found _ -> Optional.empty();
      case FoundingDecision.ClusterExists exists -> Optional.of(of(self, configured, exists));
      case FoundingDecision.PutAside(var server, var what) ->
          Optional.of(
              "no cluster yet: server %s has no data, but on its machine there is %s. To begin without it: `found`"
                  .formatted(server, what));
      case FoundingDecision.Missing(var servers) ->
          Optional.of(
              conditions
                  .refusing(servers)
                  .map(which -> "no cluster yet: server %s waits: %s".formatted(self, which))
                  .orElseGet(() ->
                      "no cluster yet: server %s waits for %s. A cluster is founded when all servers of the file answer that they have no data. To found it without them: `found`"
                          .formatted(self, names(servers))));
    };
  }

  /// There is a cluster: how to get into it.
  static String of(ServerId self, Membership configured, FoundingDecision.ClusterExists exists) {
    ServerId peer = exists.peer();
    String there =
        "server %s belongs to %s".formatted(peer, exists.founded().identity().clusterText());
    Optional<PeerLinks.Refusal> refusal = exists.founded().refusal();
    if (refusal.isEmpty()) {
      return "server %s has no data yet: %s, and its primary will send a copy"
          .formatted(self, there);
    }
    if (!refusal.get().code().equals(ClusterFounding.NOT_A_MEMBER)) {
      return "server %s has no data and founds no cluster: %s, and refuses it: %s"
          .formatted(self, there, refusal.get().sentence());
    }
    return "server %s has no data and founds no cluster: %s. To add server %s to it: `add %s %s`"
        .formatted(
            self,
            there,
            self,
            self,
            configured.member(self).map(MemberReader::text).orElse("HOST:CLIENT_PORT:PEER_PORT"));
  }

  private static String names(List<ServerId> servers) {
    return (servers.size() == 1 ? "server " : "servers ")
        + servers.stream().map(ServerId::toString).collect(Collectors.joining(", "));
  }
}
