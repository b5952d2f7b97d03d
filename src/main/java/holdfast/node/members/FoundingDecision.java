package holdfast.node.members;

import holdfast.node.status.Condition;
import holdfast.node.status.PeerConditions;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.transport.PeerLinks;
import holdfast.wire.peer.PeerIdentity;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Decides whether a server without data may bootstrap a cluster with the other servers in its
/// config file. A majority without data is not enough, because the remaining servers may already
/// have a cluster.
sealed interface FoundingDecision {
  /// Bootstrap now: all servers report that they have no data, or an operator requested it.
  record Found() implements FoundingDecision {}

  /// `peer` belongs to a cluster, or did when it was last seen. An operator cannot override this.
  record ClusterExists(ServerId peer, Founded founded) implements FoundingDecision {}

  /// `server` has no data, but there is older data next to its directory.
  record PutAside(ServerId server, String what) implements FoundingDecision {}

  /// These servers are not connected, so they may have a cluster.
  record Missing(List<ServerId> servers) implements FoundingDecision {}

  /// A server that belongs to a cluster.
  ///
  /// @param rejection why it rejects this server, or empty if it accepts this server as a member
  record Founded(PeerIdentity identity, Optional<PeerLinks.Rejection> refusal) {}

  /// Returns why server `self` has to wait, or empty if it may bootstrap.
  default Optional<Condition> condition(
      ServerId self, Membership configured, PeerConditions peers) {
    return switch (this) {
      case Found _ -> Optional.empty();
      case ClusterExists(ServerId peer, Founded(var identity, var refusal)) ->
          Optional.of(
              new Condition.ClusterExists(self, configured.member(self), peer, identity, refusal));
      case PutAside(ServerId server, String what) ->
          Optional.of(new Condition.DataPutAside(server, what));
      case Missing(var servers) ->
          Optional.of(new Condition.AwaitsFounders(self, servers, peers.refusing(servers)));
    };
  }

  /// Makes the decision.
  ///
  /// @param oldData describes older data next to this server's directory
  /// @param others the other servers in the config file
  /// @param linked the identities of the connected servers
  /// @param clusterPeers the servers that have reported a cluster since this process started
  /// @param forced whether an operator requested the bootstrap
  static FoundingDecision of(
      ServerId self,
      Optional<String> putAside,
      List<ServerId> others,
      Map<ServerId, PeerIdentity> linked,
      Map<ServerId, Founded> founded,
      boolean ordered) {
    if (!founded.isEmpty()) {
      // Prefer a peer that accepts this server, because its cluster will send the data.
      Map.Entry<ServerId, Founded> first =
          founded.entrySet().stream()
              .filter(entry -> entry.getValue().refusal().isEmpty())
              .findFirst()
              .orElseGet(() -> founded.entrySet().iterator().next());
      return new ClusterExists(first.getKey(), first.getValue());
    }
    if (ordered) {
      return new Found();
    }
    if (putAside.isPresent()) {
      return new PutAside(self, putAside.get());
    }
    List<ServerId> missing = others.stream().filter(id -> !linked.containsKey(id)).toList();
    if (!missing.isEmpty()) {
      return new Missing(missing);
    }
    return others.stream()
        .flatMap(
            id -> linked.get(id).content().putAside().stream().map(what -> new PutAside(id, what)))
        .map(FoundingDecision.class::cast)
        .findFirst()
        .orElseGet(Found::new);
  }
}
