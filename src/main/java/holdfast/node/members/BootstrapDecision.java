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
/// config file. All of those servers must report that they have no data. A majority is not enough,
/// because the remaining servers may already have a cluster.
sealed interface BootstrapDecision {
  /// Bootstrap now: all servers report that they have no data, or an operator requested it.
  record Proceed() implements BootstrapDecision {}

  /// `peer` belongs to a cluster, or did when it was last seen. An operator cannot override this.
  record ClusterExists(ServerId peer, ClusterPeer state) implements BootstrapDecision {}

  /// The data directory of `server` is empty, but its machine has quarantined data or an unfinished
  /// restore, or has lost its data.
  record OldDataPresent(ServerId server, String what) implements BootstrapDecision {}

  /// A new cluster would get a secret that is easy to guess. An operator cannot override this.
  record SecretIsComment() implements BootstrapDecision {}

  /// These servers are not connected, so it is unknown whether they already belong to a cluster.
  record PeersMissing(List<ServerId> servers) implements BootstrapDecision {}

  /// A server that belongs to a cluster.
  ///
  /// @param rejection why it rejects this server, or empty if it accepts this server as a member
  record ClusterPeer(PeerIdentity identity, Optional<PeerLinks.Rejection> rejection) {}

  /// Returns why server `self` has to wait, or empty if it may bootstrap.
  default Optional<Condition> condition(
      ServerId self, Membership configured, PeerConditions peers) {
    return switch (this) {
      case Proceed _ -> Optional.empty();
      case ClusterExists(ServerId peer, ClusterPeer(var identity, var rejection)) ->
          Optional.of(
              new Condition.ClusterExists(
                  self, configured.member(self), peer, identity, rejection));
      case OldDataPresent(ServerId server, String what) ->
          Optional.of(new Condition.OldDataPresent(server, what));
      case SecretIsComment _ -> Optional.of(new Condition.SecretIsComment(self));
      case PeersMissing(var servers) ->
          Optional.of(
              new Condition.AwaitingBootstrap(
                  self, servers, peers.rejecting(servers), peers.areAllSilent(servers)));
    };
  }

  /// Makes the decision.
  ///
  /// @param oldData describes older data next to this server's directory
  /// @param others the other servers in the config file
  /// @param linked the identities of the connected servers
  /// @param clusterPeers the servers that have reported a cluster since this process started
  /// @param forced whether an operator requested the bootstrap
  static BootstrapDecision of(
      ServerId self,
      Optional<String> oldData,
      List<ServerId> others,
      Map<ServerId, PeerIdentity> linked,
      Map<ServerId, ClusterPeer> clusterPeers,
      boolean forced) {
    if (!clusterPeers.isEmpty()) {
      // Prefer a peer that accepts this server as a member, because that peer's cluster will send
      // its data to this server.
      Map.Entry<ServerId, ClusterPeer> first =
          clusterPeers.entrySet().stream()
              .filter(entry -> entry.getValue().rejection().isEmpty())
              .findFirst()
              .orElseGet(() -> clusterPeers.entrySet().iterator().next());
      return new ClusterExists(first.getKey(), first.getValue());
    }
    if (forced) {
      return new Proceed();
    }
    if (oldData.isPresent()) {
      return new OldDataPresent(self, oldData.get());
    }
    List<ServerId> missing = others.stream().filter(id -> !linked.containsKey(id)).toList();
    if (!missing.isEmpty()) {
      return new PeersMissing(missing);
    }
    return others.stream()
        .flatMap(id ->
            linked.get(id).content().putAside().stream().map(what -> new OldDataPresent(id, what)))
        .map(BootstrapDecision.class::cast)
        .findFirst()
        .orElseGet(Proceed::new);
  }
}
