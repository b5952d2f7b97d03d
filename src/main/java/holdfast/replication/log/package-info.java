/// The core's view of the replicated log, and its value types: positions, entries, terms, timelines
/// and memberships.
///
/// Start with [ReplicatedLog].
package holdfast.replication.log;
