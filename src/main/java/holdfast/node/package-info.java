/// The replica thread. It drives the replication core, owns the store's writing connection, and
/// tracks the unanswered writes of this server's clients. The simulation runs this code.
///
/// Start with [ReplicaLoop], then [ReplicaDriver]. Other threads use [ReplicaExecutor], and
/// [ReadConsistency] before they read. Imports `session`, and neither `service` nor a gateway.
package holdfast.node;
