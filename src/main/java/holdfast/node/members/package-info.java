/// Cluster membership: bootstrapping ([BootstrapDecision]), changes ([MembershipManager]), the
/// choice of primary ([PrimaryTransfers]), the cluster time ([ClusterClock]), and the command
/// versions that all members can read ([CommandVersions]).
package holdfast.node.members;
