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

/// Whether a server without data may found a cluster with the other servers of its configuration
/// file. A majority that has no data is not enough: the others may have a cluster.
sealed interface FoundingDecision {
  /// All servers answer that they have no data, or an operator ordered it.
  record Found() implements FoundingDecision {}

  /// `peer` belongs to a cluster, or did when last heard. No order overrides that.
  record ClusterExists(ServerId peer, Founded founded) implements FoundingDecision {}

  /// `server` has no data, but older data is beside its directory.
  record PutAside(ServerId server, String what) implements FoundingDecision {}

  /// These servers are not linked, so they may have a cluster.
  record Missing(List<ServerId> servers) implements FoundingDecision {}

  /// A server that belongs to a cluster.
  ///
  /// @param refusal why it refuses this server; empty: it accepts it as a member
  record Founded(PeerIdentity identity, Optional<PeerLinks.Rejection> refusal) {}

  /// Why server `self` waits; empty if it does not.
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

  /// Decides.
  ///
  /// @param putAside older data beside this server's own directory
  /// @param others the other servers of the configuration file
  /// @param linked the servers linked now, and what they said
  /// @param founded the servers that have had a cluster since this process began
  /// @param ordered whether an operator ordered to found a cluster
  static FoundingDecision of(
      ServerId self,
      Optional<String> putAside,
      List<ServerId> others,
      Map<ServerId, PeerIdentity> linked,
      Map<ServerId, Founded> founded,
      boolean ordered) {
    if (!founded.isEmpty()) {
      // One that accepts this server sends it the data.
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
