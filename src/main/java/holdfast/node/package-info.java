/// The replica thread. It drives the replication core, owns the store's write connection, and
/// tracks the pending writes of this server's clients. The simulation runs this code.
///
/// [Node] is the facade for the rest of the server. Other threads queue tasks through
/// [ReplicaExecutor], and use [ReadConsistency] before they read. To understand the thread itself,
/// start with [ReplicaLoop], then [ReplicaDriver]. This package may import `session`, but neither
/// `service` nor `gateway`.
package holdfast.node;
