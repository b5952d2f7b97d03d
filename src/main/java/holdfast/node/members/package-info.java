/// The members of the cluster: its founding ([FoundingDecision]), changes ([MembershipManager]),
/// which member should be primary, the time they agree on ([ClusterClock]), and the versions of
/// commands that all of them can read ([CommandVersions]).
package holdfast.node.members;
