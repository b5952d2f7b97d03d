/// The replica thread. It drives the replication core, owns the store's writing connection, and
/// tracks the unanswered writes of this server's clients. The simulation runs this code.
///
/// [Node] assembles it, and is all that the rest of a server is given. Other threads queue tasks
/// with [ReplicaExecutor], and use [ReadConsistency] before they read. For the thread itself, start
/// with [ReplicaLoop], then [ReplicaDriver]. Imports `session`, and neither `service` nor a
/// gateway.
package holdfast.node;
