/// The replica thread. It drives the replication core, owns the store's writing connection, and
/// tracks all unanswered writes of this server's clients.
///
/// Start with [ReplicaLoop], then [ReplicaDriver]. [PendingWrites] sends writes to the primary;
/// [Proposals] passes them to the core there. Other threads use [ReplicaExecutor], and
/// [ReadConsistency] before they read.
///
/// [PrimaryPlacement] moves the primary to where writes take least time.
package holdfast.server.replica;
