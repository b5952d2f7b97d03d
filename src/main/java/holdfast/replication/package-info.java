/// The replication core, based on the Raft thesis: elections, log replication, membership changes
/// and read indexes. It is pure, with no clock, disk, network, thread or random source. Events go
/// in, and effects come out.
///
/// Start with [Replica]: `step` takes an [Event] and returns [Effects]. [Elections] and [VoteRules]
/// decide votes. [Primary] and [Progress] replicate the log, with flow control by [SendWindow].
/// [PeerMessage] lists the messages between replicas.
package holdfast.replication;
